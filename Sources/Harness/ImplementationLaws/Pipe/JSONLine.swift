internal import ByteCoding

/// A line that breaks the protocol.
package struct MalformedLine: Error, Equatable, CustomStringConvertible {
  /// What is wrong with it.
  package let description: String
}

/// An object in a line of the protocol.
///
/// As Go and others omit them, a missing field is zero or empty.
struct JSONLine {
  let value: JSONValue

  /// Reads a whole line.
  static func read<Value>(_ bytes: [UInt8], _ body: (JSONLine) throws -> Value) throws -> Value {
    func quoted(_ reason: String) -> MalformedLine {
      MalformedLine(
        description: harmless(
          "\(reason), in the line \(String(decoding: bytes.prefix(200), as: UTF8.self))"
        )
      )
    }
    do {
      return try body(try JSONLine(try JSONValue(parsing: bytes.rawSpan)))
    } catch let error as JSONError {
      throw quoted(error.message)
    } catch let error as MalformedLine {
      throw quoted(error.description)
    }
  }

  init(_ value: JSONValue) throws {
    guard value.objectValue != nil else { throw MalformedLine(description: "expected an object") }
    self.value = value
  }

  func has(_ name: String) -> Bool { value[name].map { $0 != .null } ?? false }

  private func field<Value>(
    _ name: String,
    _ kind: String,
    or zero: Value,
    _ read: (JSONValue) throws -> Value?
  ) throws -> Value {
    guard let field = value[name], field != .null else { return zero }
    guard let found = try read(field) else {
      throw MalformedLine(description: "`\(name)` must be \(kind)")
    }
    return found
  }

  /// Returns a whole number; it is small enough for any sum of two.
  func number(_ name: String) throws -> UInt64 {
    try field(name, "a whole number below 2^53", or: 0) {
      $0.uint64Value.flatMap { $0 < 1 << 53 ? $0 : nil }
    }
  }

  /// Returns a whole number that must be there.
  func required(_ name: String) throws -> UInt64 {
    guard has(name) else { throw MalformedLine(description: "`\(name)` is missing") }
    return try number(name)
  }

  func flag(_ name: String) throws -> Bool {
    try field(name, "true or false", or: false, \.boolValue)
  }

  func text(_ name: String) throws -> String { try field(name, "a string", or: "", \.stringValue) }

  func object(_ name: String) throws -> JSONLine? {
    try field(name, "an object", or: nil) { $0.objectValue == nil ? nil : try JSONLine($0) }
  }

  func objects(_ name: String) throws -> [JSONLine] {
    try field(name, "a list of objects", or: []) { try $0.arrayValue?.map(JSONLine.init) }
  }

  func texts(_ name: String) throws -> [String] {
    try field(name, "a list of strings", or: []) { field in
      let texts = field.arrayValue?.compactMap(\.stringValue)
      return texts?.count == field.arrayValue?.count ? texts : nil
    }
  }

  func numbers(_ name: String) throws -> [UInt64] {
    try field(name, "a list of whole numbers", or: []) { field in
      let numbers = field.arrayValue?.compactMap(\.uint64Value)
      return numbers?.count == field.arrayValue?.count ? numbers : nil
    }
  }
}

extension JSONWriter {
  /// Returns one object as a line.
  static func line(_ fields: (inout JSONWriter) -> Void) -> [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    fields(&writer)
    writer.endObject()
    return writer.bytes + [10]
  }

  mutating func object(_ name: String, _ fields: (inout JSONWriter) -> Void) {
    key(name)
    beginObject()
    fields(&self)
    endObject()
  }
}
