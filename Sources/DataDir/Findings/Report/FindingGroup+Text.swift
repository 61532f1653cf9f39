internal import DataDirReading

extension FindingGroup {
  /// Maximum number of places that are listed for similar findings.
  private static var listedPlaceCountMax: Int { 3 }

  /// Returns the cause, what follows from it, and what helps, as lines without line ends.
  package func lines(_ form: ReportForm) -> [String] {
    var lines =
      form.listsAll || causes.count == 1 ? causes.flatMap { $0.lines(form) } : alikeLines(form)
    if !consequences.isEmpty { lines += consequenceLines(form) }
    let help = form.isPlanned(first) ? "by the plan below" : first.repairText
    return lines + form.wrap("repair: \(help)", after: Finding.margin)
  }

  /// Returns the cause in one line.
  package func firstLine(_ form: ReportForm) -> String {
    causes.count == 1
      ? first.firstLine(form) : first.head(form) + "\(first.problem.title), \(count) times"
  }

  /// Returns a remark on it, which is indented below that line.
  package func remark(_ text: String, _ form: ReportForm) -> [String] {
    form.wrap(text, after: Finding.margin)
  }

  /// Text for several findings that differ only in their places.
  private func alikeLines(_ form: ReportForm) -> [String] {
    var places: [String] = []
    for text in causes.map(\.place.text) where !text.isEmpty && !places.contains(text) {
      places.append(text)
    }
    var lines = [firstLine(form)]
    let listed = places.prefix(Self.listedPlaceCountMax)
    if !listed.isEmpty {
      let rest = count - causes.count + places.count - listed.count
      let more = rest > 0 ? " and \(rest) more" : ""
      lines += form.wrap("at " + listed.joined(separator: ", ") + more, after: Finding.margin)
    }
    return lines + first.detailLines(form)
  }

  /// What follows from the causes: counted by kind, such as `28 × B3, 46 × M3`, or listed.
  private func consequenceLines(_ form: ReportForm) -> [String] {
    let count = consequences.reduce(0) { $0 + $1.count }
    let text = "\(counted(count, "finding")) \(count == 1 ? "follows" : "follow") from this"
    if form.listsAll {
      let inner = form.narrowed(by: 2)
      return form.wrap(text + ":", after: Finding.margin)
        + consequences.flatMap { $0.lines(inner) }.map { "  " + $0 }
    }
    var kinds: [(id: String, count: Int)] = []
    for finding in consequences {
      if let kind = kinds.firstIndex(where: { $0.id == finding.problem.id }) {
        kinds[kind].count += finding.count
      } else {
        kinds.append((finding.problem.id, finding.count))
      }
    }
    let list = kinds.map { "\($0.count) × \($0.id)" }.joined(separator: ", ")
    return form.wrap("\(text): \(list) (--all lists them)", after: Finding.margin)
  }
}

extension [FindingGroup] {
  /// Returns the number of causes that have a severity.
  package func count(_ severity: Severity) -> Int {
    filter { $0.first.severity == severity }.reduce(0) { $0 + $1.count }
  }

  /// The number of causes by severity, such as `1 error, 2 warnings`, or `clean`.
  package var verdictText: String {
    let parts = [Severity.error, .warning, .notice].compactMap { severity in
      count(severity) == 0 ? nil : counted(count(severity), severity.rawValue)
    }
    return parts.isEmpty ? "clean" : parts.joined(separator: ", ")
  }
}
