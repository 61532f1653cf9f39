internal import RaftCore

/// The output of a command: its own text and the events of the nodes, in order.
struct CommandOutput {
  /// Lowest level of events that are printed; nil to print nothing.
  var level: LogLevel? = .debug
  private(set) var text = ""

  /// Names of the levels, as used in commands and messages.
  static let levelNames = ["DEBUG", "INFO", "WARN", "ERROR", "FATAL", "NONE"]

  /// Clears the output.
  mutating func reset() { text = "" }

  /// Appends text.
  mutating func write(_ text: String) {
    if level != nil { self.text += text }
  }

  /// Appends an event of a node if its level is high enough.
  mutating func write(_ event: RaftEvent, of id: UInt64) {
    guard let level, event.level >= level else { return }
    text += "\(event.level) \(event.text(of: id))\n"
  }

  /// Indents all lines from a position on.
  ///
  /// - Complexity: O(*n*) in the length of these lines
  mutating func indent(from mark: Int) {
    let start = text.utf8.index(text.utf8.startIndex, offsetBy: mark)
    let indented = Self.indented(text[start...])
    text.removeSubrange(start...)
    text += indented
  }

  // The slice must be released before the text changes; otherwise the whole text is copied.
  private static func indented(_ lines: Substring) -> String {
    guard !lines.isEmpty else { return "" }
    let body = lines.hasSuffix("\n") ? lines.dropLast() : lines
    return body.split(separator: "\n", omittingEmptySubsequences: false)
      .map { "  \($0)\n" }.joined()
  }

  /// The current end of the text, for ``indent(from:)``.
  var mark: Int { text.utf8.count }
}
