/// A line for a POSIX shell, as a list of words.
///
/// Words stay as they are until ``text`` quotes them, so a path or a name never becomes syntax.
package struct ShellCommand: Equatable, Sendable, ExpressibleByArrayLiteral {
  /// What joins two programs, or a program and a file.
  package enum Operator: String, Sendable {
    /// Output of one program is input of the next.
    case pipe = "|"
    /// The next program runs if this one succeeds.
    case and = "&&"
    /// Input comes from a file.
    case input = "<"
    /// Output goes to a file.
    case output = ">"
  }

  private enum Part: Equatable, Sendable {
    case word(String)
    case syntax(Operator)
  }

  private var parts: [Part]

  /// Creates a command from a program and its arguments.
  package init(_ words: [String]) { parts = words.map(Part.word) }

  /// Creates a command from a program and its arguments.
  package init(arrayLiteral words: String...) { self.init(words) }

  /// Returns the command with more arguments.
  package func adding(_ words: [String]) -> ShellCommand {
    var command = self
    command.parts += words.map(Part.word)
    return command
  }

  /// Returns the command followed by an operator and a program or a file.
  package func followed(by syntax: Operator, _ next: ShellCommand) -> ShellCommand {
    var command = self
    command.parts += [.syntax(syntax)] + next.parts
    return command
  }

  /// Returns the command with a word in the place of a placeholder.
  package func replacing(_ placeholder: String, with word: String) -> ShellCommand {
    mappingWords { $0 == placeholder ? word : $0 }
  }

  /// Returns the command with each word changed.
  package func mappingWords(_ change: (String) -> String) -> ShellCommand {
    var command = self
    command.parts = parts.map { if case .word(let word) = $0 { .word(change(word)) } else { $0 } }
    return command
  }

  /// The words of all its programs.
  package var allWords: [String] {
    parts.compactMap { if case .word(let word) = $0 { word } else { nil } }
  }

  /// The program and its arguments; nil if the line has an operator.
  package var words: [String]? { allWords.count == parts.count ? allWords : nil }

  /// Returns the command without a word.
  package func removing(_ word: String) -> ShellCommand {
    var command = self
    command.parts.removeAll { $0 == .word(word) }
    return command
  }

  /// Whether it is a list with `&&`, whose failure `set -e` may ignore.
  package var isList: Bool { parts.contains(.syntax(.and)) }

  /// The first program; nil for an empty command.
  package var program: String? {
    if case .word(let word) = parts.first { word } else { nil }
  }

  /// The line to paste.
  package var text: String {
    parts.map { part in
      switch part {
      case .word(let word): shellWord(word)
      case .syntax(let syntax): syntax.rawValue
      }
    }.joined(separator: " ")
  }
}

/// Quotes a word for a POSIX shell, unless it needs no quotes.
package func shellWord(_ word: String) -> String { shellWord(bytes: word.systemBytes) }

/// Quotes any bytes but zero for a POSIX shell.
///
/// It goes by bytes, as a shell does: an apostrophe and a combining mark are one `Character`. A word
/// with bytes that a terminal would act on is made by `printf`, because not every shell has `$'…'`.
/// Of `--name=value` only the value is quoted.
///
/// - Complexity: O(*n*)
package func shellWord(bytes: [UInt8]) -> String {
  if !bytes.isEmpty, bytes.allSatisfy(isPlain), bytes.suffix(1) != [ascii("=")] {
    return String(decoding: bytes, as: UTF8.self)
  }
  if bytes.starts(with: "--".utf8), let equals = bytes.firstIndex(of: ascii("=")),
    bytes[..<equals].allSatisfy(isPlain)
  {
    return String(decoding: bytes[...equals], as: UTF8.self) + quoted(Array(bytes[(equals + 1)...]))
  }
  return quoted(bytes)
}

private func quoted(_ bytes: [UInt8]) -> String {
  let others = bytes.filter { $0 != ascii("\\") }
  guard printable(others, limit: .max).utf8.elementsEqual(others), isUTF8(bytes) else {
    return printed(bytes)
  }
  let parts = bytes.split(separator: ascii("'"), omittingEmptySubsequences: false)
  return "'" + String(decoding: Array(parts.joined(separator: #"'\''"#.utf8)), as: UTF8.self) + "'"
}

private func printed(_ bytes: [UInt8]) -> String {
  // A substitution drops line feeds at its end, so these follow it in quotes.
  let end = bytes.lastIndex { $0 != ascii("\n") }.map { $0 + 1 } ?? 0
  let format = bytes[..<end].enumerated().map { place, byte in
    if isPlain(byte) || byte == ascii(" "), place > 0 || byte != ascii("-") {
      return String(UnicodeScalar(byte))
    }
    return "\\\(byte >> 6)\(byte >> 3 & 7)\(byte & 7)"
  }
  let feeds = end < bytes.count ? "'\(String(decoding: bytes[end...], as: UTF8.self))'" : ""
  return "\"$(printf '\(format.joined())')\"" + feeds
}

private func isUTF8(_ bytes: [UInt8]) -> Bool {
  String(decoding: bytes, as: UTF8.self).utf8.elementsEqual(bytes)
}

private func isPlain(_ byte: UInt8) -> Bool {
  switch byte {
  case ascii("a")...ascii("z"), ascii("A")...ascii("Z"), ascii("0")...ascii("9"): true
  case _: "/.-_+:=,".utf8.contains(byte)
  }
}

private func ascii(_ scalar: Unicode.Scalar) -> UInt8 { UInt8(ascii: scalar) }
