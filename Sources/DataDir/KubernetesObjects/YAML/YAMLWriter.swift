package import ByteCoding

/// Writes JSON values as YAML, byte for byte as `kubectl -o yaml` does.
///
/// `kubectl` writes YAML 1.1 through Go's `sigs.k8s.io/yaml`: members in natural order, lists at
/// the column of their key, long texts broken after column 80.
///
/// > Deviation: the text `<<` is quoted, and the line separators U+0085, U+2028 and U+2029 are
/// > escaped. `kubectl` writes them in a form that it does not read back as the same text.
package struct YAMLWriter: Sendable {
  /// The document so far.
  package private(set) var bytes: [UInt8] = []
  /// Number of characters in the last line.
  private var column = 0

  /// Column after which a text is continued on the next line.
  private static let columnMax = 80

  /// Creates a writer with an empty document.
  package init() {}

  /// Returns a value as a YAML document that ends with a new line.
  ///
  /// - Complexity: O(*n* log *n*); the recursion is as deep as the value
  package static func document(_ value: JSONValue) -> [UInt8] {
    var writer = YAMLWriter()
    writer.node(value, indent: 0, isInline: true)
    writer.endLine()
    return writer.bytes
  }

  /// Writes a list or an object.
  ///
  /// - Parameters:
  ///   - value: The value.
  ///   - indent: Column of its entries.
  ///   - isInline: Whether the first entry stands where the writer is, as after `- `.
  private mutating func node(_ value: JSONValue, indent: Int, isInline: Bool) {
    switch value {
    case .array(let values) where !values.isEmpty:
      for (position, value) in values.enumerated() {
        if position > 0 || !isInline { startLine(indent) }
        write("- ")
        node(value, indent: indent + 2, isInline: true)
      }
    case .object(let members) where !members.isEmpty:
      for (position, member) in members.inNaturalOrder().enumerated() {
        if position > 0 || !isInline { startLine(indent) }
        self.member(member, indent: indent)
      }
    case .null, .bool, .number, .string, .array, .object: scalar(value, indent: indent)
    }
  }

  private mutating func member(_ member: JSONMember, indent: Int) {
    let name = member.name
    // A longer key, or one of several lines, needs the long form.
    guard name.utf8.count <= 128, !name.unicodeScalars.contains(where: { $0 == "\n" || $0 == "\r" })
    else {
      write("? ")
      text(name, indent: indent + 2, isKey: false)
      startLine(indent)
      write(": ")
      node(member.value, indent: indent + 2, isInline: true)
      return
    }
    text(name, indent: indent + 2, isKey: true)
    write(":")
    switch member.value {
    case .array(let values) where !values.isEmpty:
      node(member.value, indent: indent, isInline: false)
    case .object(let members) where !members.isEmpty:
      node(member.value, indent: indent + 2, isInline: false)
    case .null, .bool, .number, .string, .array, .object:
      write(" ")
      scalar(member.value, indent: indent + 2)
    }
  }

  /// Writes a value on the current line; `indent` is the column of further lines.
  private mutating func scalar(_ value: JSONValue, indent: Int) {
    switch value {
    case .null: write("null")
    case .bool(let value): write(value ? "true" : "false")
    case .number(let text): write(Self.number(text))
    case .string(let text): self.text(text, indent: indent, isKey: false)
    case .array: write("[]")
    case .object: write("{}")
    }
  }

  /// Returns a JSON number as YAML has it.
  private static func number(_ text: String) -> String {
    if let number = Int64(text) { return String(number) }
    if let number = UInt64(text) { return String(number) }
    return Double(text).flatMap { ShortestDecimal($0)?.yaml } ?? text
  }
}

/// Texts and their lines.
extension YAMLWriter {
  private mutating func text(_ text: String, indent: Int, isKey: Bool) {
    let scalars = Array(text.unicodeScalars)
    switch YAMLStyle(of: text, scalars) {
    case .plain: folded(scalars, indent, isKey) { $0.write($1) }
    case .singleQuoted:
      write("'")
      folded(scalars, indent, isKey) { writer, scalar in
        writer.write(scalar)
        if scalar == "'" { writer.write(scalar) }
      }
      write("'")
    case .doubleQuoted:
      write("\"")
      folded(scalars, indent, isKey, marksSpaces: true) { $0.write($1.yamlEscape) }
      write("\"")
    case .literal: literal(scalars, indent: indent)
    }
  }

  /// Writes characters, and breaks the line at a space when it has become too long.
  private mutating func folded(
    _ scalars: [Unicode.Scalar],
    _ indent: Int,
    _ isKey: Bool,
    marksSpaces: Bool = false,
    _ body: (inout YAMLWriter, Unicode.Scalar) -> Void
  ) {
    for (position, scalar) in scalars.enumerated() {
      let isInside = position > 0 && position < scalars.count - 1
      guard scalar == " ", column > Self.columnMax, !isKey, isInside,
        scalars[position - 1] != " ", marksSpaces || scalars[position + 1] != " "
      else {
        body(&self, scalar)
        continue
      }
      startLine(indent)
      // A space at the beginning of a line would be skipped.
      if scalars[position + 1] == " " { write("\\") }
    }
  }

  /// Writes a text of several lines after `|`, with the marks for its beginning and end.
  private mutating func literal(_ scalars: [Unicode.Scalar], indent: Int) {
    write("|")
    if scalars.first == " " || scalars.first == "\n" { write("2") }
    if scalars.last != "\n" {
      write("-")
    } else if scalars.count == 1 || scalars[scalars.count - 2] == "\n" {
      write("+")
    }
    endLine()
    for scalar in scalars {
      if scalar == "\n" {
        bytes.append(UInt8(ascii: "\n"))
        column = 0
      } else {
        if column == 0 { write(String(repeating: " ", count: indent)) }
        write(scalar)
      }
    }
  }

  private mutating func write(_ text: String) {
    bytes.append(contentsOf: text.utf8)
    column += text.unicodeScalars.count
  }

  private mutating func write(_ scalar: Unicode.Scalar) {
    bytes.append(contentsOf: UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter)
    column += 1
  }

  private mutating func startLine(_ indent: Int) {
    endLine()
    write(String(repeating: " ", count: indent))
  }

  private mutating func endLine() {
    if column > 0 { bytes.append(UInt8(ascii: "\n")) }
    column = 0
  }
}

extension Unicode.Scalar {
  /// The character as it stands between double quotes.
  fileprivate var yamlEscape: String {
    switch self {
    case "\"": "\\\""
    case "\\": "\\\\"
    case "\0": "\\0"
    case "\u{7}": "\\a"
    case "\u{8}": "\\b"
    case "\t": "\\t"
    case "\n": "\\n"
    case "\u{b}": "\\v"
    case "\u{c}": "\\f"
    case "\r": "\\r"
    case "\u{1b}": "\\e"
    case _ where !needsYAMLEscape: String(self)
    case _ where value <= 0xff: "\\x" + hexadecimal(UInt64(value), digits: 2).uppercased()
    case _ where value <= 0xffff: "\\u" + hexadecimal(UInt64(value), digits: 4).uppercased()
    default: "\\U" + hexadecimal(UInt64(value), digits: 8).uppercased()
    }
  }
}
