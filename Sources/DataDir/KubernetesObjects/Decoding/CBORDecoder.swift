internal import ByteCoding

/// Converts a custom resource that is stored as CBOR to JSON, as an API server does.
///
/// The server writes texts as byte strings, and bytes with the tag that asks for base64.
///
/// > Source: RFC 8949; Kubernetes KEP-4222, "CBOR Serializer".
struct CBORDecoder {
  /// The tag "self-described CBOR", with which every stored object begins.
  static let magic: [UInt8] = [0xd9, 0xd9, 0xf7]

  private let bytes: [UInt8]
  private var offset = 0

  /// Decodes a whole value.
  ///
  /// - Complexity: O(*n*)
  static func object(_ bytes: [UInt8]) throws(ObjectError) -> JSONValue {
    var decoder = CBORDecoder(bytes: bytes)
    let value = try decoder.value(depth: 0)
    guard decoder.offset == bytes.count else { throw decoder.invalid("the end of the value") }
    return value
  }

  private func invalid(_ expected: String) -> ObjectError {
    .invalidCBOR(at: offset, expected: expected)
  }

  private mutating func take(_ count: UInt64) throws(ObjectError) -> ArraySlice<UInt8> {
    guard count <= bytes.count - offset else { throw invalid("\(count) more bytes") }
    defer { offset += Int(count) }
    return bytes[offset..<offset + Int(count)]
  }

  /// Reads the major type, the additional information and the argument of an item.
  private mutating func head() throws(ObjectError) -> (type: UInt8, info: UInt8, argument: UInt64) {
    let first = try take(1).reduce(0, |)
    let info = first & 31
    guard info < 28 else { throw invalid("an item of definite length") }
    let argument =
      info < 24 ? UInt64(info) : try take(1 << (info - 24)).reduce(0) { $0 << 8 | UInt64($1) }
    return (first >> 5, info, argument)
  }

  private mutating func value(depth: Int) throws(ObjectError) -> JSONValue {
    guard depth < JSONValue.depthMax else { throw invalid("at most \(JSONValue.depthMax) levels") }
    let (type, info, argument) = try head()
    switch type {
    case 0: return .number(String(argument))
    case 1: return .number(argument == .max ? "-18446744073709551616" : "-\(argument + 1)")
    case 2, 3: return .string(String(decoding: try take(argument), as: UTF8.self))
    case 4:
      var items: [JSONValue] = []
      for _ in 0..<argument { items.append(try value(depth: depth + 1)) }
      return .array(items)
    case 5:
      var members: [JSONMember] = []
      for _ in 0..<argument {
        guard case .string(let name) = try value(depth: depth + 1) else { throw invalid("a name") }
        members.append(JSONMember(name: name, value: try value(depth: depth + 1)))
      }
      return .object(members)
    case 6 where argument == 22:
      let (inner, _, count) = try head()
      guard inner == 2 else { throw invalid("a byte string") }
      return .string(Base64.encode(Array(try take(count))))
    case 6: return try value(depth: depth + 1)
    case _: return try simple(info, argument)
    }
  }

  private func simple(_ info: UInt8, _ bits: UInt64) throws(ObjectError) -> JSONValue {
    let number: Double
    switch info {
    case 20, 21: return .bool(info == 21)
    case 22: return .null
    case 25: number = Double(Float16(bitPattern: UInt16(bits)))
    case 26: number = Double(Float(bitPattern: UInt32(bits)))
    case 27: number = Double(bitPattern: bits)
    case _: throw invalid("a Boolean, null or a number")
    }
    guard number.isFinite else { throw invalid("a finite number") }
    return .number(Int64(exactly: number).map { String($0) } ?? "\(number)")
  }
}
