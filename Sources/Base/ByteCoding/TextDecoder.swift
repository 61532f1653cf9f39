/// Turns text as an editor or shell saves it into UTF-8 with line feeds, piece by piece.
///
/// Lines may end in LF, CR LF or CR. A byte-order mark is dropped, and is the only sign of UTF-16. All
/// other bytes pass unchanged, and invalid UTF-16 becomes the byte 0xFF, so a reader that needs valid
/// UTF-8 can tell.
///
/// - Invariant: the result does not depend on where the pieces end.
package struct TextDecoder: Sendable {
  /// The byte-order marks; the last, which is none, stands for bytes that pass unchanged.
  private static let marks: [[UInt8]] = [[0xEF, 0xBB, 0xBF], [0xFF, 0xFE], [0xFE, 0xFF], []]

  private var mark: [UInt8]?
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
    var bytes = waiting.isEmpty ? piece : exchange(&waiting, with: []) + piece
    if mark == nil {
      guard isLast || !Self.marks.contains(where: { $0.starts(with: bytes) }) else {
        waiting = bytes
        return []
      }
      mark = Self.marks.first(where: bytes.starts)
      bytes.removeFirst(mark?.count ?? 0)
    }
    return withLineFeeds(mark?.count == 2 ? fromUTF16(bytes, isLast: isLast) : bytes)
  }

  private mutating func fromUTF16(_ bytes: [UInt8], isLast: Bool) -> [UInt8] {
    let high = mark == [0xFF, 0xFE] ? 1 : 0
    var units = (0..<bytes.count / 2).map {
      UInt16(bytes[2 * $0 + high]) << 8 | UInt16(bytes[2 * $0 + 1 - high])
    }
    if units.last.map(UTF16.isLeadSurrogate) == true { units.removeLast() }
    waiting = Array(bytes[(2 * units.count)...])
    var (codec, rest, text) = (UTF16(), units.makeIterator(), [UInt8]())
    while true {
      switch codec.decode(&rest) {
      case .scalarValue(let scalar): text += scalar.utf8
      case .error: text.append(0xFF)
      case .emptyInput: return isLast && !waiting.isEmpty ? text + [0xFF] : text
      }
    }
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
