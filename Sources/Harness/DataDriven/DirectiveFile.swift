/// A file of commands, each with the answer it is expected to give.
///
///     # a comment
///     command argument key=value key=(several,values)
///     input
///     ----
///     answer
///
/// An answer ends at a blank line. One that has blank lines stands between `----` twice.
///
/// > Source: raft-interaction.md §1; cockroachdb/datadriven v1.0.2.
package struct DirectiveFile: Sendable {
  /// One part of the file.
  enum Part: Equatable, Sendable {
    /// A blank line, a comment or a `subtest` line.
    case prose(String)
    /// A command, with its lines up to and including `----` as they stand in the file.
    case directive(Directive, lines: [String])
  }

  /// All parts, in order.
  private(set) var parts: [Part] = []
  private var lines: [String]
  private var next = 0

  /// The commands, in order.
  package var directives: [Directive] {
    parts.compactMap { part in
      switch part {
      case .prose: nil
      case .directive(let directive, _): directive
      }
    }
  }

  /// Parses a file.
  ///
  /// - Parameters:
  ///   - text: The contents of the file.
  ///   - takesBareLines: Whether a file without any `----` line has one command on each line.
  /// - Throws: ``DirectiveFault`` for the first line that makes no sense
  /// - Complexity: O(*n*)
  package init(parsing text: String, takesBareLines: Bool = false) throws(DirectiveFault) {
    // The line end at the end of the file does not start another line.
    lines = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).map { bytes in
      let line = String(decoding: bytes, as: UTF8.self)
      // With a blank after it, a separator would make the next command the input of this one.
      return line.hasPrefix("----") && trimmed(line) == "----" ? "----" : line
    }
    if lines.last == "" { lines.removeLast() }
    if takesBareLines, !lines.contains("----") {
      lines = lines.flatMap { line in
        trimmed(line).isEmpty || trimmed(line).hasPrefix("#") ? [line] : [line, "----", ""]
      }
    }
    while next < lines.count {
      let line = lines[next]
      let words = trimmed(line)
      if words.isEmpty || words.hasPrefix("#") || words == "subtest" || words.hasPrefix("subtest ")
      {
        parts.append(.prose(line))
        next += 1
      } else {
        parts.append(try directive())
      }
    }
  }

  // MARK: Commands

  private mutating func directive() throws(DirectiveFault) -> Part {
    let start = next
    var words = trimmed(lines[next])
    while words.hasSuffix("\\"), next + 1 < lines.count {
      next += 1
      words = String(words.dropLast()) + " " + trimmed(lines[next])
    }
    next += 1
    var parser = DirectiveParser(String(words), line: start + 1)
    let (command, arguments) = try parser.parse()
    let inputStart = next
    while next < lines.count, lines[next] != "----" { next += 1 }
    guard next < lines.count else {
      throw DirectiveFault(line: start + 1, "the command has no line ---- after it")
    }
    let input = trimmed(lines[inputStart..<next].joined(separator: "\n"))
    let shown = Array(lines[start...next])
    next += 1
    let directive = Directive(
      line: start + 1,
      command: command,
      arguments: arguments,
      input: String(input),
      expected: try answer()
    )
    return .directive(directive, lines: shown)
  }

  private mutating func answer() throws(DirectiveFault) -> String {
    let start = next
    if next < lines.count, lines[next] == "----" {
      next += 1
      let first = next
      while next + 1 < lines.count, lines[next] != "----" || lines[next + 1] != "----" { next += 1 }
      guard next + 1 < lines.count else {
        throw DirectiveFault(line: start + 1, "the answer has no two lines ---- after it")
      }
      defer { next += 2 }
      return joined(lines[first..<next])
    }
    while next < lines.count, !trimmed(lines[next]).isEmpty {
      guard lines[next] != "----" else {
        throw DirectiveFault(line: next, "a blank line must stand between an answer and a command")
      }
      next += 1
    }
    return joined(lines[start..<next])
  }

  private func joined(_ lines: ArraySlice<String>) -> String {
    lines.map { $0 + "\n" }.joined()
  }

  // MARK: Running

  /// Runs all commands, in order.
  ///
  /// - Parameter answer: Runs a command and returns its answer.
  /// - Returns: The file with the new answers, and which of them are new.
  package func run(
    _ answer: (Directive) throws(DirectiveFault) -> String
  ) -> DirectiveRun {
    var run = DirectiveRun()
    for part in parts {
      switch part {
      case .prose(let line): run.text += line + "\n"
      case .directive(let directive, let lines):
        var found: String
        do throws(DirectiveFault) {
          found = try answer(directive)
        } catch {
          run.faults.append(error)
          found = error.reason
        }
        found = Self.terminated(found)
        if found != directive.expected { run.changes.append((directive, found)) }
        run.text += lines.map { $0 + "\n" }.joined() + Self.framed(found)
      }
    }
    return run
  }

  /// Returns an answer with a line end after its last line, as answers are compared.
  private static func terminated(_ answer: String) -> String {
    answer.isEmpty || answer.hasSuffix("\n") ? answer : answer + "\n"
  }

  /// Returns an answer as a file contains it: framed by `----` lines if it has blank lines.
  private static func framed(_ answer: String) -> String {
    let lines = answer.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
    let hasBlankLine = lines.contains { trimmed(String($0)).isEmpty }
    return hasBlankLine ? "----\n\(answer)----\n----\n" : answer
  }
}

/// The result of running the commands of a file.
package struct DirectiveRun: Sendable {
  /// The file with the new answers.
  package var text = ""
  /// Commands whose answer is not the one in the file.
  package var changes: [(directive: Directive, answer: String)] = []
  /// Errors of invalid commands; each is also the answer to its command.
  package var faults: [DirectiveFault] = []
}

/// Returns a text without the white space around it.
private func trimmed(_ text: String) -> Substring {
  let tail = text.drop { $0.isWhitespace }
  let end = tail.lastIndex { !$0.isWhitespace }
  return end.map { tail[...$0] } ?? ""
}
