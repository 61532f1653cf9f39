/// Base64 as Go's `StdEncoding` reads it: with padding, and ignoring line breaks.
///
/// > Source: RFC 4648 §4; `encoding/base64`, `StdEncoding`, in Go.
package enum Base64 {
  /// The symbol for each value.
  private static let symbols = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8
  )

  /// Encodes bytes, with padding.
  ///
  /// - Complexity: O(*n*)
  package static func encode(_ bytes: [UInt8]) -> String {
    String(decoding: ascii(of: bytes), as: UTF8.self)
  }

  /// Encodes bytes for URLs and tokens: other last symbols, and no padding.
  ///
  /// > Source: RFC 4648 §5; RFC 7515 §2.
  package static func encodeForURL(_ bytes: [UInt8]) -> String {
    String(encode(bytes).filter { $0 != "=" }.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
  }

  /// Returns the bytes of the text that ``encode(_:)`` returns.
  static func ascii(of bytes: [UInt8]) -> [UInt8] {
    let (groupCount, rest) = bytes.count.quotientAndRemainder(dividingBy: 3)
    var text = [UInt8](repeating: UInt8(ascii: "="), count: (bytes.count + 2) / 3 * 4)
    let symbols = symbols
    func symbol(_ position: Int, of bits: Int) -> UInt8 {
      symbols[bits &>> (18 &- 6 &* position) & 63]
    }
    for group in 0..<groupCount {
      let (from, to) = (3 &* group, 4 &* group)
      let bits = Int(bytes[from]) << 16 | Int(bytes[from &+ 1]) << 8 | Int(bytes[from &+ 2])
      for position in 0..<4 { text[to &+ position] = symbol(position, of: bits) }
    }
    guard rest > 0 else { return text }
    let bits = bytes.suffix(rest).reduce(0) { $0 << 8 | Int($1) } << (8 * (3 - rest))
    for position in 0...rest { text[4 * groupCount + position] = symbol(position, of: bits) }
    return text
  }

  /// Decodes the output of ``encodeForURL(_:)``; nil if it is not valid.
  package static func decodeFromURL(_ text: String) -> [UInt8]? {
    var symbols: [UInt8] = []
    for symbol in text.utf8 {
      switch symbol {
      case UInt8(ascii: "-"): symbols.append(UInt8(ascii: "+"))
      case UInt8(ascii: "_"): symbols.append(UInt8(ascii: "/"))
      case UInt8(ascii: "+"), UInt8(ascii: "/"), UInt8(ascii: "="), 0x0a, 0x0d: return nil
      default: symbols.append(symbol)
      }
    }
    guard symbols.count % 4 != 1 else { return nil }
    let padding = (4 - symbols.count % 4) % 4
    return decode(String(decoding: symbols, as: UTF8.self) + String(repeating: "=", count: padding))
  }

  /// Decodes a text; nil if it is not valid base64.
  ///
  /// - Complexity: O(*n*)
  package static func decode(_ text: String) -> [UInt8]? {
    let symbols = text.utf8.filter { $0 != 0x0a && $0 != 0x0d }
    guard symbols.count.isMultiple(of: 4) else { return nil }
    let padding = symbols.reversed().prefix(2).prefix { $0 == UInt8(ascii: "=") }.count
    var bytes: [UInt8] = []
    var bits: UInt32 = 0
    for (position, symbol) in symbols.dropLast(padding).enumerated() {
      guard let value = value(of: symbol) else { return nil }
      bits = bits << 6 | value
      switch position % 4 {
      case 1: bytes.append(UInt8(truncatingIfNeeded: bits >> 4))
      case 2: bytes.append(UInt8(truncatingIfNeeded: bits >> 2))
      case 3: bytes.append(UInt8(truncatingIfNeeded: bits))
      default: break
      }
    }
    return bytes
  }

  private static func value(of symbol: UInt8) -> UInt32? {
    switch symbol {
    case UInt8(ascii: "A")...UInt8(ascii: "Z"): UInt32(symbol - UInt8(ascii: "A"))
    case UInt8(ascii: "a")...UInt8(ascii: "z"): UInt32(symbol - UInt8(ascii: "a")) + 26
    case UInt8(ascii: "0")...UInt8(ascii: "9"): UInt32(symbol - UInt8(ascii: "0")) + 52
    case UInt8(ascii: "+"): 62
    case UInt8(ascii: "/"): 63
    default: nil
    }
  }
}
