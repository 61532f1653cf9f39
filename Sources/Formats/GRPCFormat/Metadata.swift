/// The value of the field `grpc-timeout`.
package enum RPCTimeout {
  /// Writes a timeout, which has at most eight digits.
  package static func text(milliseconds: Int64) -> String {
    let limit: Int64 = 99_999_999
    return milliseconds <= limit
      ? "\(max(1, milliseconds))m" : "\(min(limit, milliseconds / 1000))S"
  }

  /// Reads a timeout such as `5S` or `100m`; nil if it is not one.
  ///
  /// > Source: `doc/PROTOCOL-HTTP2.md`, "Timeout", in grpc/grpc.
  package static func milliseconds(of text: String) -> Int64? {
    let digits = text.utf8.dropLast()
    guard let unit = text.utf8.last, (1...8).contains(digits.count) else { return nil }
    var value: Int64 = 0
    for digit in digits {
      guard (0x30...0x39).contains(digit) else { return nil }
      value = value * 10 + Int64(digit - 0x30)
    }
    switch unit {
    case UInt8(ascii: "H"): return value * 3_600_000
    case UInt8(ascii: "M"): return value * 60_000
    case UInt8(ascii: "S"): return value * 1_000
    case UInt8(ascii: "m"): return value
    case UInt8(ascii: "u"): return value / 1_000
    case UInt8(ascii: "n"): return value / 1_000_000
    default: return nil
    }
  }
}

extension String {
  /// The text with everything but printable ASCII, and the percent sign, written as `%XX`.
  ///
  /// > Source: `doc/PROTOCOL-HTTP2.md`, "Percent-Encoded", in grpc/grpc.
  package var percentEncoded: String {
    func isPlain(_ byte: UInt8) -> Bool { (0x20...0x7e).contains(byte) && byte != 0x25 }
    if utf8.allSatisfy(isPlain) { return self }
    let digits = Array("0123456789ABCDEF".utf8)
    var bytes: [UInt8] = []
    for byte in utf8 {
      if isPlain(byte) {
        bytes.append(byte)
      } else {
        bytes += [0x25, digits[Int(byte >> 4)], digits[Int(byte & 15)]]
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Reads what ``percentEncoded`` writes; a percent sign without two digits stays as it is.
  package init(percentEncoded text: String) {
    var rest = Array(text.utf8)[...]
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
      let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
      if byte == 0x25, digits.count == 2 {
        bytes.append(UInt8(digits[0] << 4 | digits[1]))
        rest.removeFirst(2)
      } else {
        bytes.append(byte)
      }
    }
    self.init(decoding: bytes, as: UTF8.self)
  }
}
