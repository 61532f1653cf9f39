/// Paths are bytes, and a `String` holds only Unicode.
///
/// So a byte of a path that is a control character, or no part of valid UTF-8, is kept as the
/// private-use scalar U+10FF00 plus its value. Every path survives the way into a `String` and
/// back, and none can end a line of output. A combining mark next to a slash or another sign of ASCII
/// is kept in the same way, so that code which goes by `Character` still finds the sign.
extension String {
  /// Scalars that stand for something else; in a path, their own bytes are kept one by one.
  ///
  /// Those from U+10FF00 on stand for bytes. Those before are free for marks of the output.
  package static let reservedScalars: ClosedRange<UInt32> = 0x10_FE00...0x10_FFFF

  /// Creates the text that stands for a path or a word of the command line.
  ///
  /// - Complexity: O(*n*)
  package init(systemBytes bytes: [UInt8]) {
    if bytes.allSatisfy({ (0x20..<0x7f).contains($0) }) {
      self.init(decoding: bytes, as: UTF8.self)
      return
    }
    var scalars = UnicodeScalarView()
    var offset = 0
    while offset < bytes.count {
      if let scalar = bytes.rawSpan.scalar(at: offset), scalar.value >= 0x20, scalar.value != 0x7f,
        !Self.reservedScalars.contains(scalar.value)
      {
        scalars.append(scalar)
        offset += UTF8.width(scalar)
      } else {
        scalars.append(Unicode.Scalar(keeping: bytes[offset]))
        offset += 1
      }
    }
    // A name gets slashes around it when it becomes part of a path.
    let separate = "/\(String(scalars))/".flatMap { character -> [Unicode.Scalar] in
      let parts = Array(character.unicodeScalars)
      guard parts.count > 1, parts.contains(where: { $0.isASCII && !$0.properties.isAlphabetic })
      else { return parts }
      return parts.flatMap { part in
        part.isASCII || part.keptByte != nil ? [part] : part.utf8.map(Unicode.Scalar.init(keeping:))
      }
    }
    self.init(UnicodeScalarView(separate.dropFirst().dropLast()))
  }

  /// The bytes that the text stands for, as the system takes them.
  ///
  /// - Complexity: O(*n*)
  package var systemBytes: [UInt8] {
    guard utf8.contains(0xF4) else { return Array(utf8) }
    return unicodeScalars.flatMap { scalar in scalar.keptByte.map { [$0] } ?? Array(scalar.utf8) }
  }
}

extension Unicode.Scalar {
  fileprivate init(keeping byte: UInt8) {
    self = Unicode.Scalar(0x10_FF00 + UInt32(byte)) ?? "\u{FFFD}"
  }

  /// The byte of a path that the scalar stands for; nil for an ordinary scalar.
  package var keptByte: UInt8? { value >= 0x10_FF00 ? UInt8(value - 0x10_FF00) : nil }
}
