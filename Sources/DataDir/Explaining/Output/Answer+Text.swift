internal import ByteCoding
internal import Findings

/// The text form of answers: the message, its meaning, how to confirm it, and what to do.
extension Answer {
  /// Returns the answer as text.
  ///
  /// - Parameters:
  ///   - told: Advice that was already printed; its commands are not repeated.
  ///   - form: Width of the lines and colors of the severities.
  /// - Returns: Lines without line ends.
  func lines(told: inout Set<String>, _ form: ReportForm) -> [String] {
    switch subject {
    case .messages(let explanation) where isGuess:
      [
        "line \(lastLine) says what failed, but its cause is not known:",
        "  " + printable(line, limit: 300),
        "  'assay explain \(explanation.id)' has one possible cause.",
      ]
    case .messages(let explanation):
      head(of: explanation, form)
        + Self.lines(of: explanation.advice, references: explanation.threads, told: &told, form)
    case .finding(let id, let rows):
      head(of: rows, id: id, form)
        + Self.lines(of: Advice.list(for: rows), references: rows.references, told: &told, form)
    }
  }

  /// The place of the message in the log; nil for a text of one line.
  private var place: String? {
    guard lastLine > 1 || lineCount > 1 else { return nil }
    return lineCount == 1
      ? "line \(lastLine)" : "line \(lastLine), \(lineCount) times since line \(firstLine)"
  }

  private func head(of explanation: Explanation, _ form: ReportForm) -> [String] {
    var lines: [String] = []
    let message = message ?? explanation.messages.first
    if let message {
      lines += form.wrap(message.text, after: "", then: "  ")
      lines[0] = form.paint(lines[0], explanation.severity)
    }
    let source = [message?.source, place].compactMap { $0 }.joined(separator: " · ")
    lines.append("  (\(source))")
    lines += form.wrap(explanation.meaning, after: "  ", then: "  ")
    if !explanation.findings.isEmpty || explanation.check != nil { lines.append("") }
    let ids = either(explanation.findings)
    if let check = explanation.check {
      lines.append("  confirm  \(check)")
      if !ids.isEmpty { lines.append("           'assay verify DIR' may also report \(ids)") }
    } else if !ids.isEmpty {
      lines.append("  confirm  assay verify DIR")
      lines += form.wrap(
        "look for \(ids); it also prints the commands for that directory",
        after: "           "
      )
    }
    return lines
  }

  private func head(of rows: [Problem], id: String, _ form: ReportForm) -> [String] {
    var lines: [String] = []
    for row in rows {
      let severity = form.paint(row.severity.rawValue, row.severity)
      lines.append("\(id) \(severity): \(row.title) (\(row.name))")
      lines += form.wrap(row.consequence, after: "  ", then: "  ")
    }
    let messages = Catalogue.explanations(with: id)
    if !messages.isEmpty {
      lines.append("")
      let names = messages.map(\.id).joined(separator: ", ")
      lines += form.wrap("explanations of etcd's messages: \(names)", after: "  ", then: "  ")
    }
    return lines
  }

  private static func lines(
    of advice: [Advice],
    references: [String],
    told: inout Set<String>,
    _ form: ReportForm
  ) -> [String] {
    var lines = [""]
    for (place, advice) in advice.enumerated() {
      let mark = advice.text == Advice.nothing.text ? "  " : "  \(place + 1). "
      let indent = String(repeating: " ", count: mark.count)
      guard advice.commands.isEmpty || told.insert(advice.text).inserted else {
        let start = advice.text.prefix { $0 != "." && $0 != ":" }
        lines += form.wrap("\(start), as above.", after: mark, then: indent)
        continue
      }
      lines += form.wrap(advice.text, after: mark, then: indent)
      let commands = advice.commands.flatMap { commandLines($0, indent: indent + "  ") }
      lines += advice.isBlock ? shellBlock(commands, indent: indent + "  ") : commands
      if let loss = advice.loss {
        lines += form.wrap("Loses \(loss).", after: indent, then: indent)
      } else if !advice.commands.isEmpty {
        lines.append("\(indent)Loses nothing.")
      }
    }
    if !references.isEmpty {
      lines += [""] + form.wrap(references.joined(separator: " "), after: "  see ", then: "      ")
    }
    return lines
  }
}

/// Joins words: `W2`, `W2 or C1`, `W2, C1 or S5`.
private func either(_ words: [String]) -> String {
  guard let last = words.last, words.count > 1 else { return words.first ?? "" }
  return words.dropLast().joined(separator: ", ") + " or " + last
}

extension [Problem] {
  /// Issues and pull requests about the findings, each once.
  fileprivate var references: [String] {
    var threads: [String] = []
    for thread in flatMap(\.references) where !threads.contains(thread) { threads.append(thread) }
    return threads
  }
}

/// Breaks a long command before its options, so that it can still be copied to a shell.
func commandLines(_ command: String, indent: String) -> [String] {
  let parts = command.split(separator: " --")
  var lines: [String] = []
  var line = indent + String(parts.first ?? "")
  for part in parts.dropFirst() {
    if line.count + part.count > 94 {
      lines.append(line + " \\")
      line = indent + " "
    }
    line += " --\(part)"
  }
  return lines + [line]
}
