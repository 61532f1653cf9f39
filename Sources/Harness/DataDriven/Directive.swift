/// One command of a datadriven file.
package struct Directive: Equatable, Sendable {
  /// An argument: `key`, `key=value` or `key=(value,value)`.
  package struct Argument: Equatable, Sendable {
    /// The text before the equals sign; the whole argument if there is none.
    package var key: String
    /// The text after the equals sign; empty if there is none.
    package var values: [String]
  }

  /// Line of the file on which the command starts, counted from 1.
  package var line: Int
  /// Name of the command: the first word of its line.
  package var command: String
  /// Arguments after the name, in order.
  package var arguments: [Argument]
  /// Lines between the command and `----`, without white space around them.
  package var input: String
  /// Answer that the file expects.
  package var expected: String
}

/// An error in a datadriven file; the run stops there.
package struct DirectiveFault: Error, Equatable, Sendable, CustomStringConvertible {
  /// Line of the file, counted from 1.
  package var line: Int
  /// What is wrong.
  package var reason: String

  /// Creates an error.
  package init(line: Int, _ reason: String) {
    self.line = line
    self.reason = reason
  }

  package var description: String { "line \(line): \(reason)" }
}

extension Directive {
  /// Returns the first argument with a key; nil if there is none.
  package func argument(_ key: String) -> Argument? { arguments.first { $0.key == key } }

  /// Returns an error at the line of this command.
  package func fault(_ reason: String) -> DirectiveFault { DirectiveFault(line: line, reason) }

  /// Throws if the command has an argument with a value, or input, that it would not look at.
  package func refuseAll(but keys: Set<String>, takesInput: Bool = false) throws(DirectiveFault) {
    if let other = arguments.first(where: { !$0.values.isEmpty && !keys.contains($0.key) }) {
      throw fault("\(command) has no argument \(other.key)")
    }
    guard takesInput || input.isEmpty else {
      throw fault("\(command) takes no input; is a line ---- missing after it?")
    }
  }

  /// Returns the answer to an unknown command, which is an error unless the file expects it.
  package func answerAsUnknown() throws(DirectiveFault) -> String {
    guard expected == "unknown command\n" else { throw fault("unknown command") }
    return "unknown command"
  }

  /// Reads a number.
  package func number<N: FixedWidthInteger>(_ text: String) throws(DirectiveFault) -> N {
    guard let number = N(text) else { throw fault("'\(text)' is no number") }
    return number
  }

  /// Reads the only value of an argument; nil if there is no such argument.
  package func value(_ key: String) throws(DirectiveFault) -> String? {
    guard let argument = argument(key) else { return nil }
    guard argument.values.count == 1 else { throw fault("\(key) needs one value") }
    return argument.values[0]
  }

  /// Reads an argument that is a number; nil if there is no such argument.
  package func number<N: FixedWidthInteger>(
    for key: String,
    as type: N.Type = N.self
  ) throws(DirectiveFault) -> N? {
    guard let text = try value(key) else { return nil }
    return try number(text)
  }

  /// Reads an argument that is true or false; nil if there is no such argument.
  ///
  /// > Source: raft-interaction.md §1.3; Go's `strconv.ParseBool`.
  package func bool(for key: String) throws(DirectiveFault) -> Bool? {
    guard let text = try value(key) else { return nil }
    switch text {
    case "1", "t", "T", "TRUE", "true", "True": return true
    case "0", "f", "F", "FALSE", "false", "False": return false
    default: throw fault("'\(text)' is neither true nor false")
    }
  }
}
