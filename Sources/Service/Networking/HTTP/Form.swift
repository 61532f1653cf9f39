/// Parameters as they are encoded in a query, or in a body of the type ``contentType``.
///
/// > Source: the WHATWG URL standard, section 5.
package struct Form: Sendable {
  /// Content type of a body that holds a form.
  package static let contentType = "application/x-www-form-urlencoded"

  /// A `%` that is not followed by two hexadecimal digits.
  package struct InvalidEscape: Error, Equatable {
    /// The `%` and up to two bytes after it.
    package let text: String
  }

  private var values: [String: String] = [:]

  /// Decodes the parameters with some names; of a repeated one, the first value counts.
  package init(decoding bytes: [UInt8], names: Set<String>) throws(InvalidEscape) {
    var rest = bytes[...]
    while !rest.isEmpty {
      let pair = rest.prefix { $0 != UInt8(ascii: "&") }
      rest = rest.dropFirst(pair.count + 1)
      let left = pair.prefix { $0 != UInt8(ascii: "=") }
      let name = try Self.unescaped(left, plusIsSpace: true)
      let value = try Self.unescaped(pair.dropFirst(left.count + 1), plusIsSpace: true)
      if names.contains(name), values[name] == nil { values[name] = value }
    }
  }

  /// The value of a parameter; nil if it is missing.
  package subscript(name: String) -> String? { values[name] }

  /// Replaces each `%XX` by its byte; invalid UTF-8 becomes U+FFFD.
  package static func unescaped(
    _ bytes: ArraySlice<UInt8>,
    plusIsSpace: Bool
  ) throws(InvalidEscape) -> String {
    var rest = bytes
    var result: [UInt8] = []
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "%") else {
        result.append(plusIsSpace && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
        continue
      }
      let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
      guard digits.count == 2 else {
        throw InvalidEscape(text: "%" + String(decoding: rest.prefix(2), as: UTF8.self))
      }
      result.append(UInt8(digits[0] << 4 | digits[1]))
      rest = rest.dropFirst(2)
    }
    return String(decoding: result, as: UTF8.self)
  }

  /// Escapes a path or the value of a parameter.
  package static func escaped(_ text: String) -> String {
    text.utf8.reduce(into: "") { result, byte in
      let letter = Character(Unicode.Scalar(byte))
      if letter.isASCII, letter.isLetter || letter.isNumber || "/-._~".contains(letter) {
        result.append(letter)
      } else {
        result += (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
      }
    }
  }
}
