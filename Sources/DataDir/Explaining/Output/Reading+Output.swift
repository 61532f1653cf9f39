package import ByteCoding
package import Findings

/// The text and JSON forms of everything that was recognized in a text.
extension Reading {
  /// Returns all answers as text.
  ///
  /// - Parameter form: Width of the lines and colors of the severities.
  /// - Returns: Lines without line ends.
  package func lines(_ form: ReportForm) -> [String] {
    var parts: [[String]] = []
    var told: Set<String> = []
    let lastEnd = unknownEnd?.line ?? answers.first(where: \.endsProgram)?.lastLine
    if let lastEnd, let readyLine, readyLine > lastEnd {
      parts.append(["etcd ended in line \(lastEnd), but has started since: see line \(readyLine)."])
    }
    if let unknownEnd {
      parts.append([
        "line \(unknownEnd.line) ended the program, but its message is not known:",
        "  " + printable(unknownEnd.text, limit: 300),
      ])
    }
    // In a log, harmless messages are only listed; a single message is always explained.
    let isLog = lineCount > 1
    let shown = answers.filter { $0.subject.severity > .notice || !isLog }
    if let unfinishedStart, shown.isEmpty, unknownEnd == nil {
      parts.append([
        "the start in line \(unfinishedStart) has not finished, and the reason is not known."
      ])
    }
    for answer in shown { parts.append(answer.lines(told: &told, form)) }
    if let unknownErrors, isLog {
      parts.append([
        "errors that are not known: \(unknownErrors.count), the last in line \(unknownErrors.line):",
        "  " + printable(unknownErrors.text, limit: 300),
      ])
    }
    if shown.isEmpty, isUnderstood {
      parts.append(["nothing in \(lineCount) lines needs attention"])
    }
    if shown.count < answers.count {
      let harmless = answers.filter { $0.subject.severity == .notice }
        .map { "\($0.subject.id) (\($0.lineCount))" }
      let text = "harmless, with the number of lines: " + harmless.joined(separator: ", ")
      parts.append(form.wrap(text, after: "", then: "  "))
    }
    if !isUnderstood { parts.append(waysOn(form)) }
    return Array(parts.joined(separator: [""]))
  }

  /// Says what to try with a text that is not understood.
  private func waysOn(_ form: ReportForm) -> [String] {
    let similar = guesses.flatMap { guess in
      let text = "\(guess.message?.text ?? guess.subject.id): 'assay explain \(guess.subject.id)'"
      return form.wrap(text, after: "  ", then: "    ")
    }
    let none = "no known message in \(lineCount) line\(lineCount == 1 ? "" : "s")."
    let log = lineCount > 1 ? "Try" : "Try the whole log, 'assay explain etcd.log', or"
    return (answers.isEmpty ? [none] : [])
      + (similar.isEmpty ? [] : ["If it was mistyped or cut short, it may be:"] + similar)
      + ["\(log) the data directory, 'assay verify DIR'."]
  }

  /// Writes all answers as one object.
  ///
  /// - Parameters:
  ///   - version: Version of the tool.
  ///   - writer: Receives the object.
  package func write(version: String, to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("schema", ReportForm.schemaVersion)
    writer.field("tool", "assay")
    writer.field("version", version)
    writer.field("lines", lineCount)
    if let unknownEnd {
      writer.key("unknown")
      writer.beginObject()
      writer.field("line", unknownEnd.line)
      writer.field("text", printable(unknownEnd.text, limit: 4096))
      writer.endObject()
    }
    if let unknownErrors {
      writer.key("unknownErrors")
      writer.beginObject()
      writer.field("count", unknownErrors.count)
      writer.field("line", unknownErrors.line)
      writer.field("text", printable(unknownErrors.text, limit: 4096))
      writer.endObject()
    }
    writer.field("readyLine", readyLine)
    writer.values("answers", guesses + answers) { $1.write(to: &$0) }
    writer.endObject()
  }
}
