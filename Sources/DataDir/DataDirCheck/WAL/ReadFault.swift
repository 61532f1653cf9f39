internal import ByteCoding
internal import Environment
internal import EtcdMessages
package import ProtoWire
internal import WALFormat

/// Why a server stops reading the log in the middle of a segment.
package enum ReadFault: Equatable, Sendable {
  /// The segment ends inside a frame.
  case unexpectedEnd
  /// A frame that is longer than the rest of the segment; both sizes are without the frame header.
  case beyondEnd(byteCount: UInt64, remaining: Int)
  /// A record that does not decode; `isTorn` if a whole sector of it is zero.
  case malformed(ProtoError, isTorn: Bool)
  /// A record whose checksum does not continue the chain.
  case checksum(isTorn: Bool)
  /// A crc record that disagrees with the chain before it.
  case chain
  /// A valid record of a type that no server knows.
  case unknownType(Int64)
  /// A valid record whose message does not decode.
  case undecodableMessage

}

/// Reads on in a damaged segment as a server does, to find out which error stops it.
///
/// Servers trust the frame headers. ``RecordDecoder`` also rejects frames that no server writes, so
/// it can stop earlier. With most damage both stop at the same byte.
///
/// > Source: formats.md §2.10; upstream `server/storage/wal/decoder.go`, `decodeRecord`.
struct FaultReader {
  private let file: any ReadableFile
  private var offset: Int
  /// Checksum so far; nil if the segment's first record is damaged, which then counts as continuing
  /// the chain.
  private var crc: UInt32?

  /// Creates a reader at the end of the last sound record, with the checksum up to there.
  init(_ file: any ReadableFile, from offset: Int, crc: UInt32?) {
    self.file = file
    self.offset = offset
    self.crc = crc
  }

  /// Reads up to the fault; returns nil if a server finds none before the end of the segment.
  ///
  /// - Complexity: O(*n*) in the size of the segment, because any number of valid frames can follow
  mutating func run() throws(FileError) -> ReadFault? {
    while true {
      let remaining = file.byteCount - offset
      guard remaining > 0 else { return nil }
      guard remaining >= FrameHeader.byteCount else { return .unexpectedEnd }
      let word = try file.bytes(at: offset, byteCount: FrameHeader.byteCount)
      let header = FrameHeader(word: word.rawSpan.littleEndian(at: 0))
      guard header.word != 0 else { return nil }
      let byteCount = header.recordByteCount + UInt64(header.paddingByteCount)
      let room = remaining - FrameHeader.byteCount
      guard byteCount <= UInt64(room), byteCount <= UInt64(RecordDecoder.recordByteCountMax) else {
        return .beyondEnd(byteCount: byteCount, remaining: room)
      }
      let frame = try file.bytes(at: offset + FrameHeader.byteCount, byteCount: Int(byteCount))
      if let fault = take(frame, recordByteCount: Int(header.recordByteCount)) { return fault }
      offset += FrameHeader.byteCount + frame.count
    }
  }

  /// Reads a record; returns the fault if servers reject it.
  private mutating func take(_ frame: [UInt8], recordByteCount: Int) -> ReadFault? {
    let span = frame.rawSpan
    let record: RecordView
    do throws(ProtoError) {
      record = try RecordView(decoding: span.extracting(0..<recordByteCount))
    } catch {
      return .malformed(error, isTorn: hasZeroSector(span))
    }
    let kind = RecordKind(rawValue: record.type.rawValue)
    if kind == .crc {
      guard crc ?? 0 == 0 || crc == record.crc else { return .chain }
      crc = record.crc
      return nil
    }
    if let last = crc {
      let computed = record.data.map { CRC32C.update(last, span.extracting($0)) } ?? last
      guard computed == record.crc else { return .checksum(isTorn: hasZeroSector(span)) }
    }
    crc = record.crc
    return kind == nil ? .unknownType(record.type.rawValue) : nil
  }

  /// Whether the part of the frame in some 512-byte sector of the file is all zero.
  private func hasZeroSector(_ frame: RawSpan) -> Bool {
    var start = 0
    while start < frame.byteCount {
      let sectorEnd = RecordDecoder.sectorByteCount
      let inSector = (offset + FrameHeader.byteCount + start) % sectorEnd
      let end = min(frame.byteCount, start + sectorEnd - inSector)
      if frame.isZero(start..<end) { return true }
      start = end
    }
    return false
  }
}
