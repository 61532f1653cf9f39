/// Writes a JSON document piece by piece.
///
///     var json = JSONWriter(layout: .indented)
///     json.beginObject()
///     json.key("schema")
///     json.number(1)
///     json.endObject()
///
/// Strings are written as UTF-8; ``Escaping`` says which characters are escaped.
/// Calls in a wrong order, such as a value without a key in an object, are a bug in the caller and
/// stop the program.
package struct JSONWriter: Sendable {
  /// How the document is laid out.
  package enum Layout: Equatable, Sendable {
    /// No spaces or line breaks.
    case compact
    /// One member or element per line, indented by two spaces per level.
    case indented
  }

  /// Which characters of a string are escaped.
  package enum Escaping: Sendable {
    /// Quotes, backslashes and control characters.
    case minimal
    /// As Go's `encoding/json`, for bytes that etcd compares and hashes.
    ///
    /// It also escapes `<`, `>`, `&`, U+2028 and U+2029, and has no `\b` or `\f`.
    ///
    /// > Source: formats.md §3.3 and §6.1, "Go JSON escaping".
    case go
  }

  /// An array or object that is not closed yet.
  private struct Container {
    var isObject: Bool
    var isEmpty = true
  }

  /// The document so far.
  package private(set) var bytes: [UInt8] = []
  private let layout: Layout
  private let escaping: Escaping
  private var open: [Container] = []
  private var followsKey = false

  /// Creates a writer with an empty document.
  package init(layout: Layout = .compact, escaping: Escaping = .minimal) {
    self.layout = layout
    self.escaping = escaping
  }

  /// Opens an object.
  package mutating func beginObject() { begin(Container(isObject: true), UInt8(ascii: "{")) }

  /// Closes the innermost object.
  package mutating func endObject() { end(isObject: true, UInt8(ascii: "}")) }

  /// Opens an array.
  package mutating func beginArray() { begin(Container(isObject: false), UInt8(ascii: "[")) }

  /// Closes the innermost array.
  package mutating func endArray() { end(isObject: false, UInt8(ascii: "]")) }

  /// Writes the name of the member whose value comes next.
  package mutating func key(_ name: String) {
    precondition(!followsKey, "key \(name) follows a key")
    precondition(open.last?.isObject == true, "key \(name) outside an object")
    separate()
    quote(name)
    bytes.append(UInt8(ascii: ":"))
    if layout == .indented { bytes.append(UInt8(ascii: " ")) }
    followsKey = true
  }

  /// Writes a string.
  package mutating func string(_ text: String) {
    beginValue()
    quote(text)
  }

  /// Writes a field with its bytes encoded in base64, as etcdctl does.
  package mutating func base64(_ name: String, _ value: [UInt8]) {
    key(name)
    beginValue()
    bytes.append(UInt8(ascii: "\""))
    bytes.append(contentsOf: Base64.ascii(of: value))
    bytes.append(UInt8(ascii: "\""))
  }

  /// Writes an integer.
  @_specialize(where Value == UInt64)
  package mutating func number<Value: BinaryInteger>(_ value: Value) { raw(String(value)) }

  /// Writes `true` or `false`.
  package mutating func bool(_ value: Bool) { raw(value ? "true" : "false") }

  /// Writes `null`.
  package mutating func null() { raw("null") }

  /// Writes a JSON value with everything in it.
  ///
  /// - Complexity: O(*n*); the recursion is at most ``JSONValue/depthMax`` deep for parsed values.
  package mutating func value(_ value: JSONValue) {
    switch value {
    case .null: null()
    case .bool(let value): bool(value)
    case .number(let text): raw(text)
    case .string(let text): string(text)
    case .array(let values):
      beginArray()
      for value in values { self.value(value) }
      endArray()
    case .object(let members):
      beginObject()
      for member in members {
        key(member.name)
        self.value(member.value)
      }
      endObject()
    }
  }

  private mutating func begin(_ container: Container, _ byte: UInt8) {
    beginValue()
    bytes.append(byte)
    open.append(container)
  }

  private mutating func end(isObject: Bool, _ byte: UInt8) {
    precondition(!followsKey, "a key without a value")
    guard let container = open.popLast(), container.isObject == isObject else {
      preconditionFailure("\(Unicode.Scalar(byte)) does not match an open array or object")
    }
    if !container.isEmpty { breakLine() }
    bytes.append(byte)
  }

  /// Writes the separator before a value, unless the value follows its key.
  private mutating func beginValue() {
    if followsKey {
      followsKey = false
      return
    }
    precondition(open.last?.isObject != true, "a value without a key")
    precondition(!open.isEmpty || bytes.isEmpty, "a value after the end of the document")
    if !open.isEmpty { separate() }
  }

  /// Writes the comma and the line break before a member or element.
  private mutating func separate() {
    let innermost = open.count - 1
    if !open[innermost].isEmpty { bytes.append(UInt8(ascii: ",")) }
    open[innermost].isEmpty = false
    breakLine()
  }

  private mutating func breakLine() {
    guard layout == .indented else { return }
    bytes.append(UInt8(ascii: "\n"))
    bytes.append(contentsOf: repeatElement(UInt8(ascii: " "), count: 2 * open.count))
  }

  private mutating func raw(_ text: String) {
    beginValue()
    bytes.append(contentsOf: text.utf8)
  }

  private mutating func quote(_ text: String) {
    bytes.append(UInt8(ascii: "\""))
    if text.utf8.allSatisfy(Self.isPlain) {
      bytes.append(contentsOf: text.utf8)
    } else {
      appendEscaped(text)
    }
    bytes.append(UInt8(ascii: "\""))
  }

  /// Whether a byte is ASCII that no kind of escaping changes.
  private static func isPlain(_ byte: UInt8) -> Bool {
    switch byte {
    case 0x22, 0x26, 0x3c, 0x3e, 0x5c: false
    default: (0x20..<0x80).contains(byte)
    }
  }

  private mutating func appendEscaped(_ text: String) {
    let isGo = escaping == .go
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\"", "\\": bytes.append(contentsOf: [0x5c, UInt8(scalar.value)])
      case "\t": bytes.append(contentsOf: "\\t".utf8)
      case "\n": bytes.append(contentsOf: "\\n".utf8)
      case "\r": bytes.append(contentsOf: "\\r".utf8)
      case "\u{8}" where !isGo: bytes.append(contentsOf: "\\b".utf8)
      case "\u{c}" where !isGo: bytes.append(contentsOf: "\\f".utf8)
      case _ where scalar < " ": appendEscape(of: scalar)
      case "<", ">", "&", "\u{2028}", "\u{2029}":
        if isGo { appendEscape(of: scalar) } else { bytes.append(contentsOf: scalar.utf8) }
      case _ where scalar.isASCII: bytes.append(UInt8(scalar.value))
      default: bytes.append(contentsOf: scalar.utf8)
      }
    }
  }

  private mutating func appendEscape(of scalar: Unicode.Scalar) {
    bytes.append(contentsOf: "\\u\(hexadecimal(UInt64(scalar.value), digits: 4))".utf8)
  }
}

extension JSONWriter {
  /// Writes a string member; writes nothing if the value is nil.
  package mutating func field(_ name: String, _ value: String?) {
    guard let value else { return }
    key(name)
    string(value)
  }

  /// Writes an integer member; writes nothing if the value is nil.
  @_specialize(where Value == UInt64)
  package mutating func field<Value: BinaryInteger>(_ name: String, _ value: Value?) {
    guard let value else { return }
    key(name)
    number(value)
  }

  /// Writes a Boolean member.
  package mutating func field(_ name: String, _ value: Bool) {
    key(name)
    bool(value)
  }

  /// Writes a member that is an array of strings.
  package mutating func strings(_ name: String, _ texts: some Sequence<String>) {
    key(name)
    beginArray()
    for text in texts { string(text) }
    endArray()
  }

  /// Writes a member that is an array of objects; `write` writes the members of each object.
  package mutating func objects<Elements: Sequence>(
    _ name: String,
    _ elements: Elements,
    _ write: (inout JSONWriter, Elements.Element) throws -> Void
  ) rethrows {
    try values(name, elements) { writer, element in
      writer.beginObject()
      try write(&writer, element)
      writer.endObject()
    }
  }

  /// Writes a field with an array; `write` writes each element as a whole value.
  package mutating func values<Elements: Sequence>(
    _ name: String,
    _ elements: Elements,
    _ write: (inout JSONWriter, Elements.Element) throws -> Void
  ) rethrows {
    key(name)
    beginArray()
    for element in elements { try write(&self, element) }
    endArray()
  }
}
