package import ProtoWire

/// The result of checking a record's checksum against the checksum chain.
package enum CRCState: String, Equatable, Sendable {
  /// The stored checksum matches the chain.
  case verified
  /// The record is a crc record, which starts the chain or matches it.
  case seed
  /// The chain was unknown after damage, so the stored checksum was accepted without a check.
  case reseeded
}

/// A valid record, with its position in the segment and in the window.
package struct DecodedRecord: Equatable, Sendable {
  /// Byte offset of the frame in the segment.
  package var offset: Int
  /// Length of the frame in bytes: header, record and padding.
  package var frameByteCount: Int
  /// Type of the record.
  package var kind: RecordKind
  /// Checksum of the chain, including this record.
  package var crc: UInt32
  /// Result of checking the checksum.
  package var crcState: CRCState
  /// Position of the data in the window; nil if the record has no data.
  package var data: Range<Int>?
  /// An error in the header or padding, which no checksum covers; nil if there is none.
  package var framingError: FramingError?

  /// Byte offset of the end of the frame.
  package var end: Int { offset + frameByteCount }
}

/// An error in a frame that servers ignore when they read the record.
package enum FramingError: Equatable, Sendable {
  /// The padding is not zero; `offset` is that of the first such byte.
  case nonzeroPadding(offset: Int)
  /// The flags give the correct padding, but no server writes them in this way.
  case flags(found: UInt8, expected: UInt8)
}

/// The reason why the bytes at an offset are not a valid record.
package enum RecordDamage: Equatable, Sendable {
  /// The segment ends inside a frame header.
  case partialHeader(found: Int)
  /// The record is longer than the rest of the segment.
  case beyondEnd(recordByteCount: UInt64, remaining: Int)
  /// The record fits in the file, but is longer than ``RecordDecoder/recordByteCountMax``.
  case tooLong(recordByteCount: UInt64)
  /// The flags give the wrong padding, so that a server does not find the next frame.
  case wrongPadding(found: UInt8, expected: UInt8)
  /// The record is not a valid protobuf message.
  case undecodable(ProtoError)
  /// The stored checksum does not match the chain.
  case crcMismatch(kind: RecordKind?, stored: UInt32, computed: UInt32)
  /// The checksum of a crc record does not match the chain before it.
  case chainBreak(stored: UInt32, computed: UInt32)
  /// The checksum is correct, but the record type is unknown.
  case unknownType(Int64)
  /// Bytes that are not zero follow a header of zero, which should end the records.
  case bytesAfterEnd(firstNonzero: Int)
}

/// A damaged frame in a segment.
package struct Damage: Equatable, Sendable {
  /// Byte offset of the damaged frame.
  package var offset: Int
  /// Byte offset of the end of the frame according to its header; nil if the length may be wrong.
  package var frameEnd: Int?
  /// The reason why the frame is not valid.
  package var kind: RecordDamage
  /// Whether all bytes of the frame in one 512-byte sector are zero, as after a torn write.
  package var hasZeroSector: Bool
  /// Whether a torn write can cause this damage: missing sectors, or a file that ends too early.
  ///
  /// This is stricter than ``isUnexpectedEnd``, which follows the rule of the servers. For example,
  /// a header with random bytes is an unexpected end for them, but a torn write cannot cause it.
  package var isTorn: Bool
  /// Whether the frame begins as that of a record which is no entry.
  package var isOfOtherKind = false
  /// Whether only one bit of its header is set, as if that had flipped in the preallocated zeros.
  package var hasOneBit = false
  /// The end of the frame by its header, and by the length of its data; a single fault leaves one right.
  package var claimedEnds: [Int] = []

  /// Returns how many entries the skipped bytes can have held; nil if only their size tells.
  ///
  /// - Parameter end: The offset after these bytes.
  /// - Returns: 0 or 1 if they were at most one record; otherwise nil.
  package func hiddenEntryCount(upTo end: Int) -> Int? {
    // Sectors or segments that are missing altogether have left no bytes to judge by.
    guard !isTorn else { return nil }
    if case .chainBreak = kind { return nil }
    let frameCountMax = (end - offset) / FrameHeader.frameByteCountMin
    if isOfOtherKind, frameCountMax <= 1 { return 0 }
    // Zeros at the end of the last record are not skipped.
    if claimedEnds.contains(end) || claimedEnds.count == 2 && claimedEnds.allSatisfy({ end <= $0 })
    {
      return 1
    }
    guard frameCountMax == 0 else { return nil }
    // Only the header is left. Unless a flipped bit explains it, its record has become zeros.
    return hasOneBit ? 0 : 1
  }

  /// Whether servers report an unexpected end in the last segment, which `wal.Repair` truncates.
  package var isUnexpectedEnd: Bool {
    switch kind {
    case .partialHeader, .beyondEnd: true
    case .undecodable, .crcMismatch: hasZeroSector
    case .tooLong, .wrongPadding, .chainBreak, .unknownType, .bytesAfterEnd: false
    }
  }
}

/// What follows the last valid record of a segment.
package enum SegmentEnd: Equatable, Sendable {
  /// The end of the file.
  case endOfFile
  /// Only zeros up to the end of the file.
  case zeros
  /// Damage up to the end of the file.
  case damaged
}
