/// Turns text as any editor or shell saves it into UTF-8 with line feeds, piece by piece.
///
/// Lines may end in LF, CR LF or CR. A byte-order mark is dropped. UTF-16 is recognized by its mark,
/// or by the zero bytes of its first two characters. All other bytes pass unchanged, and half of a
/// UTF-16 character becomes the byte 0xFF, so a reader that needs valid UTF-8 can tell.
///
/// - Invariant: the result does not depend on where the pieces end.
package struct TextDecoder: Sendable {
  private enum Encoding {
    case bytes
    case utf16(isLittleEndian: Bool)
  }

  private var encoding: Encoding?
  /// Bytes that cannot be decoded before more have arrived.
  private var waiting: [UInt8] = []
  private var isAfterCarriageReturn = false

  /// Creates a decoder at the beginning of a text.
  package init() {}

  /// Decodes the next bytes.
  ///
  /// - Parameters:
  ///   - piece: The bytes; a character may continue in the next piece.
  ///   - isLast: Whether the text ends with them.
  /// - Returns: All text that is complete.
  /// - Complexity: O(*n*)
  package mutating func decode(_ piece: [UInt8], isLast: Bool) -> [UInt8] {
    var bytes = waiting.isEmpty ? piece : waiting + piece
    waiting = []
    if encoding == nil {
      // Somebody who has typed a short line waits for its answer.
      let isShortLine =
        bytes.count > 1 && bytes.last == 0x0A && !bytes.contains(0) && bytes[0] < 0xEF
      guard bytes.count >= 4 || isLast || isShortLine else {
        waiting = bytes
        return []
      }
      encoding = Self.encoding(removingMarkFrom: &bytes)
    }
    if case .utf16(let isLittleEndian) = encoding {
      bytes = transcoded(bytes, isLittleEndian: isLittleEndian, isLast: isLast)
    }
    return withLineFeeds(bytes)
  }

  private static func encoding(removingMarkFrom bytes: inout [UInt8]) -> Encoding {
    let marks: [([UInt8], Encoding)] = [
      ([0xEF, 0xBB, 0xBF], .bytes), ([0xFF, 0xFE], .utf16(isLittleEndian: true)),
      ([0xFE, 0xFF], .utf16(isLittleEndian: false)),
    ]
    for (mark, encoding) in marks where bytes.starts(with: mark) {
      bytes.removeFirst(mark.count)
      return encoding
    }
    switch bytes.prefix(4).map({ $0 == 0 }) {
    case [false, true, false, true]:
      return .utf16(isLittleEndian: true)
    case [true, false, true, false]: return .utf16(isLittleEndian: false)
    default: return .bytes
    }
  }

  private mutating func transcoded(_ bytes: [UInt8], isLittleEndian: Bool, isLast: Bool) -> [UInt8]
  {
    func unit(at offset: Int) -> UInt32 {
      let (first, second) = (UInt32(bytes[offset]), UInt32(bytes[offset + 1]))
      return isLittleEndian ? second << 8 | first : first << 8 | second
    }
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count / 2)
    var offset = 0
    while offset + 2 <= bytes.count {
      var value = unit(at: offset)
      if (0xD800..<0xDC00).contains(value) {
        guard offset + 4 <= bytes.count else { break }
        let low = unit(at: offset + 2)
        if (0xDC00..<0xE000).contains(low) {
          value = 0x1_0000 + (value - 0xD800) << 10 + (low - 0xDC00)
          offset += 2
        }
      }
      offset += 2
      if let scalar = Unicode.Scalar(value) { text += scalar.utf8 } else { text.append(0xFF) }
    }
    waiting = Array(bytes[offset...])
    if isLast, !waiting.isEmpty { text.append(0xFF) }
    return text
  }

  private mutating func withLineFeeds(_ bytes: [UInt8]) -> [UInt8] {
    guard isAfterCarriageReturn || bytes.contains(0x0D) else { return bytes }
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count)
    for byte in bytes {
      if byte != 0x0A || !isAfterCarriageReturn { text.append(byte == 0x0D ? 0x0A : byte) }
      isAfterCarriageReturn = byte == 0x0D
    }
    return text
  }
}
