internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire

/// The start of a frame, by which a search finds it: header, type, checksum and length of the data.
///
/// All releases write the type and the checksum first, and the data up to the end of the record. So
/// other bytes very rarely look like a frame whose lengths are consistent. ``isSound(in:at:)`` then
/// also checks the payload.
struct RecordPrefix {
  /// Maximum length in bytes: header, type, checksum, and the tag and length of the data.
  static let byteCountMax = FrameHeader.byteCount + 2 + 6 + 1 + 10

  /// Type of the record.
  private var type: RecordKind
  /// The stored checksum.
  let checksum: UInt32
  /// Position of the data, relative to the start of the frame; nil if the record has no data.
  private var data: Range<Int>?
  /// Length of the record in bytes, without padding.
  private var recordByteCount: Int
  /// Length of the whole frame in bytes.
  private(set) var frameByteCount: Int

  /// Decodes the prefix in a range of a window; nil if no server writes such bytes.
  init?(_ window: RawSpan, _ range: Range<Int>, remaining: Int, mayBeUnpadded: Bool) {
    guard range.count > FrameHeader.byteCount else { return nil }
    let header = FrameHeader(word: window.littleEndian(at: range.lowerBound))
    guard header.recordByteCount >= 4 else { return nil }
    guard header.isCanonical || (mayBeUnpadded && header.isUnpadded) else { return nil }
    let available = remaining - FrameHeader.byteCount - header.paddingByteCount
    guard available >= 0, header.recordByteCount <= UInt64(available),
      header.recordByteCount <= UInt64(RecordDecoder.recordByteCountMax)
    else { return nil }
    recordByteCount = Int(header.recordByteCount)
    frameByteCount = FrameHeader.byteCount + recordByteCount + header.paddingByteCount

    var at = range.lowerBound + FrameHeader.byteCount
    let recordEnd = at + recordByteCount
    let end = min(range.upperBound, recordEnd)
    guard end - at >= 4, window.byte(at: at) == 0x08, window.byte(at: at + 2) == 0x10,
      let type = RecordKind(rawValue: Int64(window.byte(at: at + 1)))
    else { return nil }
    self.type = type
    at += 3
    guard let crc = Self.varint(window, &at, end), crc <= UInt64(UInt32.max) else { return nil }
    checksum = UInt32(crc)
    guard at < recordEnd else {
      data = nil
      return
    }
    guard at < end, window.byte(at: at) == 0x1a else { return nil }
    at += 1
    guard let byteCount = Self.varint(window, &at, end),
      byteCount == UInt64(recordEnd - at)
    else { return nil }
    data = at - range.lowerBound..<recordEnd - range.lowerBound
  }

  /// Whether the padding is zero, and the payload is a valid message of the record's type.
  func isSound(in window: RawSpan, at: Int) -> Bool {
    let recordEnd = at + FrameHeader.byteCount + recordByteCount
    guard window.isZero(recordEnd..<at + frameByteCount) else { return false }
    guard let data else { return type == .crc }
    let payload = window.extracting(at + data.lowerBound..<at + data.upperBound)
    do throws(ProtoError) {
      switch type {
      case .metadata: _ = try MemberMetadata(decoding: payload)
      case .entry: _ = try EntryView(decoding: payload)
      case .state: _ = try HardState(decoding: payload)
      case .snapshot: _ = try WALSnapshot(decoding: payload)
      case .crc: return false
      }
      return true
    } catch {
      return false
    }
  }

  /// Whether a range contains the start of a record that servers append to a segment.
  ///
  /// The bytes after the range are unknown: these sectors were not written, or the file ends there.
  static func mayBegin(_ window: RawSpan, _ range: Range<Int>, mayBeUnpadded: Bool) -> Bool {
    let header = FrameHeader(word: window.littleEndian(at: range.lowerBound))
    let start = range.lowerBound + FrameHeader.byteCount
    let end = range.upperBound
    // If the header is cut off, high bytes of the length are missing, so it may be too small.
    guard header.isCanonical || (mayBeUnpadded && header.isUnpadded),
      header.recordByteCount >= 4 || end < start,
      header.recordByteCount <= UInt64(RecordDecoder.recordByteCountMax)
    else { return false }
    for (at, byte) in [(start, 0x08 as UInt8), (start + 2, 0x10)] where at < end {
      guard window.byte(at: at) == byte else { return false }
    }
    if start + 1 < end {
      switch RecordKind(rawValue: Int64(window.byte(at: start + 1))) {
      case .entry, .state, .snapshot: break
      case .metadata, .crc, nil: return false
      }
    }
    var at = start + 3
    guard at < end, let crc = varint(window, &at, end) else { return true }
    guard crc <= UInt64(UInt32.max) else { return false }
    guard at < end else { return true }
    guard window.byte(at: at) == 0x1a else { return false }
    at += 1
    guard at < end, let byteCount = varint(window, &at, end) else { return true }
    return byteCount == header.recordByteCount - UInt64(at - start)
  }

  /// Whether the tags of the type and of the checksum follow the header at the start of a range.
  static func hasTags(_ window: RawSpan, _ range: Range<Int>) -> Bool {
    let start = range.lowerBound + FrameHeader.byteCount
    return start + 2 < range.upperBound && window.byte(at: start) == 0x08
      && window.byte(at: start + 2) == 0x10
  }

  /// Returns what stands in the place of the checksum, in the frame at the start of a range.
  static func checksum(ofDamagedFrame range: Range<Int>, in window: RawSpan) -> UInt32? {
    var at = range.lowerBound + FrameHeader.byteCount + 3
    return varint(window, &at, range.upperBound).flatMap { UInt32(exactly: $0) }
  }

  /// Returns the type in the frame at the start of a range, whatever follows it.
  static func kind(ofDamagedFrame range: Range<Int>, in window: RawSpan) -> RecordKind? {
    let at = range.lowerBound + FrameHeader.byteCount + 1
    return at < range.upperBound ? RecordKind(rawValue: Int64(window.byte(at: at) & 0x7f)) : nil
  }

  /// Returns the length of that frame by its header, and by the length of its data.
  static func lengths(ofDamagedFrame range: Range<Int>, in window: RawSpan) -> [Int] {
    guard range.count > FrameHeader.byteCount else { return [] }
    let header = FrameHeader(word: window.littleEndian(at: range.lowerBound))
    var lengths = header.isCanonical && header.word != 0 ? [header.recordByteCount] : []
    let start = range.lowerBound + FrameHeader.byteCount
    var at = start + 3
    if hasTags(window, range), varint(window, &at, range.upperBound) != nil {
      at += 1
      if let count = varint(window, &at, range.upperBound) {
        lengths.append(count &+ UInt64(at - start))
      }
    }
    return lengths.filter { $0 <= RecordDecoder.recordByteCountMax }.map {
      FrameHeader.byteCount + (Int($0) + 7) / 8 * 8
    }
  }

  /// Finds the data of a record whose first fields do not decode: their length leads to its end.
  static func data(ofDamagedRecord range: Range<Int>, in window: RawSpan) -> Range<Int>? {
    for tag in range.prefix(byteCountMax - FrameHeader.byteCount) where window.byte(at: tag) == 0x1a
    {
      var at = tag + 1
      if let count = varint(window, &at, range.upperBound), count == UInt64(range.upperBound - at) {
        return at..<range.upperBound
      }
    }
    return nil
  }

  private static func varint(_ window: RawSpan, _ at: inout Int, _ end: Int) -> UInt64? {
    var value: UInt64 = 0
    var shift: UInt64 = 0
    while at < end, shift < 64 {
      let byte = window.byte(at: at)
      at += 1
      value |= UInt64(byte & 0x7f) << shift
      if byte < 0x80 { return value }
      shift += 7
    }
    return nil
  }
}
