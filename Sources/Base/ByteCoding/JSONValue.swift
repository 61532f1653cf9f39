/// A JSON value, as defined by RFC 8259.
///
/// Numbers are kept as text, so that 64-bit ids lose no digits. Objects keep the order of their
/// members, and also keep members with the same name.
package enum JSONValue: Equatable, Sendable {
  /// `null`.
  case null
  /// `true` or `false`.
  case bool(Bool)
  /// The text of a number, as written in the document.
  case number(String)
  /// A string with its escapes decoded.
  case string(String)
  /// An array.
  case array([JSONValue])
  /// An object, with its members in the order of the document.
  case object([JSONMember])
}

/// A name and its value in a JSON object.
package struct JSONMember: Equatable, Sendable {
  /// The member's name with its escapes decoded.
  package var name: String
  /// The member's value.
  package var value: JSONValue

  /// Creates a member.
  package init(name: String, value: JSONValue) {
    self.name = name
    self.value = value
  }
}

extension JSONValue {
  /// Maximum nesting depth of arrays and objects.
  package static let depthMax = 128

  /// Parses a JSON document; blanks before and after it are allowed.
  ///
  /// - Parameter bytes: The document's text; may be damaged.
  /// - Throws: ``JSONError``, with the offset of the first invalid byte.
  /// - Complexity: O(*n*)
  package init(parsing bytes: RawSpan) throws(JSONError) {
    var parser = JSONParser()
    self = try parser.document(bytes)
  }

  /// Lends a document that may be nested as deeply as Go's decoder allows, 10,000 levels.
  ///
  /// - Parameters:
  ///   - bytes: The document's text; may be damaged.
  ///   - body: Receives the value or the error; it must neither keep the value nor recurse into it.
  /// - Returns: The result of `body`.
  /// - Throws: The error of `body`.
  /// - Complexity: O(*n*)
  package static func withDeepDocument<Value, Failure>(
    _ bytes: RawSpan,
    _ body: (Result<JSONValue, JSONError>) throws(Failure) -> Value
  ) throws(Failure) -> Value {
    var parser = JSONParser(depthMax: 10_000)
    defer { parser.release() }
    return try body(parser.result(of: bytes))
  }

  /// The string; nil if the value is of another type.
  package var stringValue: String? {
    if case .string(let text) = self { text } else { nil }
  }

  /// The number; nil if the value is not an integer or does not fit in 64 unsigned bits.
  package var uint64Value: UInt64? {
    if case .number(let text) = self { UInt64(text) } else { nil }
  }

  /// The number; nil if the value is not an integer or does not fit in 64 signed bits.
  package var int64Value: Int64? {
    if case .number(let text) = self { Int64(text) } else { nil }
  }

  /// The Boolean; nil if the value is of another type.
  package var boolValue: Bool? {
    if case .bool(let value) = self { value } else { nil }
  }

  /// The elements of an array; nil if the value is of another type.
  package var arrayValue: [JSONValue]? {
    if case .array(let values) = self { values } else { nil }
  }

  /// The members of an object; nil if the value is of another type.
  package var objectValue: [JSONMember]? {
    if case .object(let members) = self { members } else { nil }
  }

  /// Returns the value of the last member with a name, as Go's decoder does.
  ///
  /// - Complexity: O(members)
  package subscript(name: String) -> JSONValue? {
    objectValue?.last { $0.name == name }?.value
  }

  /// Returns the object with another value of a member, or with one more; nil removes the member.
  ///
  /// - Complexity: O(members)
  package func setting(_ name: String, to value: JSONValue?) -> JSONValue {
    guard var members = objectValue else { return self }
    let place = members.firstIndex { $0.name == name } ?? members.count
    members.removeAll { $0.name == name }
    if let value { members.insert(JSONMember(name: name, value: value), at: place) }
    return .object(members)
  }
}

/// An error in a JSON document, with its byte offset.
package enum JSONError: Error, Equatable, Sendable {
  /// The bytes end inside the document.
  case truncated(at: Int)
  /// A byte differs from what is expected at that position.
  case unexpected(at: Int, found: UInt8, expected: String)
  /// A byte is not part of well-formed UTF-8.
  case invalidUTF8(at: Int, found: UInt8)
  /// A `\u` escape is one half of a surrogate pair, and the other half is missing.
  case loneSurrogate(at: Int)
  /// Arrays and objects are nested deeper than the reader allows.
  case tooDeep(at: Int)

  /// Byte offset of the error.
  package var offset: Int {
    switch self {
    case .truncated(let at), .loneSurrogate(let at), .tooDeep(let at): at
    case .unexpected(let at, _, _), .invalidUTF8(let at, _): at
    }
  }

  /// One-line error message.
  package var message: String {
    switch self {
    case .truncated(let at):
      "json ends at byte \(at), inside a value"
    case .unexpected(let at, let found, let expected):
      "json byte \(at) is \(printable([found])), expected \(expected)"
    case .invalidUTF8(let at, let found):
      "json byte \(at) is \(printable([found])), which is not valid utf-8 here"
    case .loneSurrogate(let at):
      "json byte \(at) starts an incomplete surrogate pair"
    case .tooDeep(let at):
      "json at byte \(at) is nested too deeply"
    }
  }
}
