package import ByteCoding
package import Findings

/// The text and JSON forms of everything that was recognized in a text.
extension Reading {
  /// Whether there is no answer, not even a guess.
  package var isEmpty: Bool { answers.isEmpty && guesses.isEmpty }

  /// Returns all answers as text.
  ///
  /// - Parameter form: Width of the lines and colors of the severities.
  /// - Returns: Lines without line ends.
  package func lines(_ form: ReportForm) -> [String] {
    var parts: [[String]] = []
    var told: Set<String> = []
    if let unknownEnd {
      let line = printable(unknownEnd.text, limit: 300)
      parts.append([
        "line \(unknownEnd.line) ended the program, but its message is not known:", "  \(line)",
      ])
    }
    if let guess = guesses.first {
      let last = parts.popLast() ?? ["This message is not known."]
      parts.append(last + ["The most similar known message follows; this is only a guess:"])
      parts.append(guess.lines(told: &told, form))
      let others = guesses.dropFirst().map { "'assay explain \($0.subject.id)'" }
      if !others.isEmpty {
        let text = "Other similar messages: " + others.joined(separator: ", ")
        parts.append(form.wrap(text, after: "", then: "  "))
      }
    }
    // In a log, harmless messages are only listed; a single message is always explained.
    let isLog = lineCount > 1
    let shown = answers.filter { $0.subject.severity > .notice || !isLog }
    for answer in shown { parts.append(answer.lines(told: &told, form)) }
    if shown.isEmpty, !answers.isEmpty, unknownEnd == nil {
      parts.append(["nothing in \(lineCount) lines needs attention"])
    }
    if shown.count < answers.count {
      let harmless = answers.filter { $0.subject.severity == .notice }
        .map { "\($0.subject.id) (\($0.lineCount))" }
      let text = "harmless, with the number of lines: " + harmless.joined(separator: ", ")
      parts.append(form.wrap(text, after: "", then: "  "))
    }
    if isEmpty {
      parts.append([
        "no known message in \(lineCount) line\(lineCount == 1 ? "" : "s").",
        "Try the whole log, 'assay explain etcd.log', or the data directory, 'assay verify DIR'.",
      ])
    }
    return Array(parts.joined(separator: [""]))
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
    writer.values("answers", guesses + answers) { $1.write(to: &$0) }
    writer.endObject()
  }
}
