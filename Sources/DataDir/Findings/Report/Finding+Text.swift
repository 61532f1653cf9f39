internal import ByteCoding

extension Finding {
  /// Indentation of explanations, which puts them below the place of the finding.
  static let margin = String(repeating: " ", count: 12)

  /// Returns a first line that is complete without the others, then what was observed and expected,
  /// and the consequence.
  package func lines(_ form: ReportForm) -> [String] {
    [firstLine(form)] + detailLines(form)
  }

  /// Id, severity, place and title.
  func firstLine(_ form: ReportForm) -> String {
    head(form) + (place.text.isEmpty ? "" : "\(place.text): ") + problem.title
  }

  /// Id and severity, in columns of their own.
  func head(_ form: ReportForm) -> String {
    let pad = String(repeating: " ", count: max(1, 8 - severity.rawValue.count))
    return ReportForm.padded(problem.id, 4) + form.paint(severity.rawValue, severity) + pad
  }

  /// What was observed and expected, and what etcd does.
  func detailLines(_ form: ReportForm) -> [String] {

    let both = "observed \(observed), expected \(expected)"
    let texts =
      Self.margin.count + both.count <= form.columnCount
      ? [both] : ["observed \(observed)", "expected \(expected)"]
    return (texts + [consequence]).flatMap { form.wrap($0, after: Self.margin) }
  }
}

extension Place {
  /// The place as text, from the file to the key.
  package var text: String {
    var parts: [String] = []
    // File names can contain control characters, which would break or hide a line.
    if let file { parts.append(printable(file.systemBytes, limit: 4096)) }
    if let page { parts.append("page \(page)") }
    if let offset { parts.append("offset \(offset)") }
    if let bucket { parts.append("bucket \"\(bucket)\"") }
    if let item { parts.append("item \(item)") }
    if let index { parts.append("index \(index)") }
    if let revision { parts.append("revision \(revision)") }
    if let key { parts.append("key \(key)") }
    return parts.joined(separator: " ")
  }
}
