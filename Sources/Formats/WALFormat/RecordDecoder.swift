internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire

/// Reads the records of one WAL segment from a window of bytes that the caller moves.
///
/// The decoder stores no bytes. Each call to ``next(in:at:)`` reads from the window and returns one
/// step. If the window is too short, this step says which range the window must contain. The
/// decoder reports damage, skips it, and continues at the next frame that is certainly valid. So it
/// reaches ``DecoderStep/end(_:)`` for any input.
///
/// In a damaged record, either the data or the stored checksum is usually intact. So the next record
/// may continue the checksum chain from the stored or from the computed value, and is verified if it
/// does. If skipped bytes have left neither, its checksum is taken without a check.
///
/// - Invariant: `offset` never decreases and never exceeds `fileByteCount`.
///
/// > Source: formats.md §2.10; `server/storage/wal/decoder.go` in etcd@c34dc7e.
/// > Deviation: servers stop at the first damage. This decoder continues, so that a torn write can
/// > be distinguished from corruption.
package struct RecordDecoder: Sendable {
  /// Maximum length of a record in bytes; limits the size of the window.
  package static let recordByteCountMax = 256 << 20
  /// Length of a sector in bytes; a disk writes a sector completely or not at all.
  package static let sectorByteCount = 512

  /// What the next call does.
  enum Mode: Sendable {
    /// Reads the record at `offset`.
    case records
    /// Skips a damaged frame, or starts a search for the next valid one.
    case stepOver(Damage)
    /// Searches for a frame from `position` on; the bytes from `nonzeroEnd` to there are zero.
    case search(position: Int, nonzeroEnd: Int)
    /// Checks that the file is zero from `position` to its end.
    case zeros(position: Int)
    /// Returns the end again.
    case finished(SegmentEnd)
  }

  /// Size of the segment file in bytes.
  package let fileByteCount: Int
  /// Byte offset of the next frame, or of the damage that is being skipped.
  package internal(set) var offset = 0
  /// Checksum of the chain so far; nil if unknown.
  package internal(set) var runningCRC: UInt32?
  /// After damage, further checksums from which the next record may continue the chain.
  var alternatives = ChainCandidates()
  /// What stands in the place of the checksum in the last damaged frame.
  var damagedCRC: UInt32?
  var mode = Mode.records
  /// Whether the segment has frames without padding, as up to 2.3; frames then start at any offset.
  var isUnpadded = false
  /// Whether the segment has frames with padding, as since 3.0.
  var isPadded = false
  /// Number of bytes that the search may still request; limits its time.
  var searchBudget: Int

  /// Creates a decoder at the start of a segment.
  ///
  /// - Parameters:
  ///   - fileByteCount: Size of the segment file in bytes.
  ///   - seed: Checksum at the end of the previous segment; 0 for the first segment, nil to accept
  ///     the crc record of this segment without a check.
  package init(fileByteCount: Int, seed: UInt32?) {
    self.fileByteCount = max(fileByteCount, 0)
    runningCRC = seed
    searchBudget = 4 * self.fileByteCount + (64 << 20)
  }

  /// Reads up to the next record, damage or end.
  ///
  /// - Parameters:
  ///   - window: Bytes of the segment; may be damaged.
  ///   - start: Byte offset of the window in the segment.
  /// - Returns: A record, damage, skipped bytes or the end; or the range that the window must
  ///   contain in the next call.
  package mutating func next(in window: RawSpan, at start: Int) -> DecoderStep {
    switch mode {
    case .records: readRecord(window, start)
    case .stepOver(let damage): stepOver(damage, window, start)
    case .search(let position, let nonzeroEnd):
      search(from: position, nonzeroEnd: nonzeroEnd, window, start)
    case .zeros(let position): checkZeros(from: position, window, start)
    case .finished(let end): .end(end)
    }
  }
}

/// The result of one call to a decoder.
package enum DecoderStep: Equatable, Sendable {
  /// The next record.
  case record(DecodedRecord)
  /// The next call needs a window that contains this range; the range lies within the file.
  case needs(Range<Int>)
  /// The next frame is damaged; ``skipped(_:)`` follows.
  case damage(Damage)
  /// These bytes were skipped because of damage; reading continues after them.
  case skipped(Range<Int>)
  /// The end of the segment.
  case end(SegmentEnd)
}

extension RecordDecoder {
  private mutating func readRecord(_ window: RawSpan, _ start: Int) -> DecoderStep {
    let step = readFrame(window, start)
    guard case .damage(var damage) = step else { return step }
    if !damage.isTorn, lacksStartOfHeader(window, start) {
      damage.frameEnd = nil
      damage.isTorn = true
    }
    let head = offset..<min(fileByteCount, offset + RecordPrefix.byteCountMax)
    if let at = window.position(of: head, windowStart: start) {
      let bytes = at..<at + head.count
      damage.claimedEnds = RecordPrefix.lengths(ofDamagedFrame: bytes, in: window).map {
        offset + $0
      }
      let header = bytes.prefix(FrameHeader.byteCount)
      damage.hasOneBit = header.reduce(0) { $0 + window.byte(at: $1).nonzeroBitCount } == 1
      damagedCRC = RecordPrefix.checksum(ofDamagedFrame: bytes, in: window)
      let kind = RecordPrefix.kind(ofDamagedFrame: bytes, in: window)
      if kind ?? .entry != .entry { damage.isOfOtherKind = true }
    }
    mode = .stepOver(damage)
    return .damage(damage)
  }

  private mutating func readFrame(_ window: RawSpan, _ start: Int) -> DecoderStep {
    let remaining = fileByteCount - offset
    guard remaining > 0 else { return finish(.endOfFile) }
    guard remaining >= FrameHeader.byteCount else {
      return damaged(.partialHeader(found: remaining), frameEnd: nil, isTorn: true)
    }
    let headerRange = offset..<offset + FrameHeader.byteCount
    let head = offset..<offset + min(remaining, RecordPrefix.byteCountMax)
    guard let headerAt = window.position(of: head, windowStart: start) else { return .needs(head) }
    let header = FrameHeader(word: window.littleEndian(at: headerAt))
    guard header.word != 0 else {
      mode = .zeros(position: headerRange.upperBound)
      return next(in: window, at: start)
    }
    let padding = header.isUnpadded ? 0 : Int(header.canonicalFlags & 7)
    let available = remaining - FrameHeader.byteCount - padding
    guard available >= 0, header.recordByteCount <= UInt64(available) else {
      let kind = RecordDamage.beyondEnd(
        recordByteCount: header.recordByteCount,
        remaining: remaining - FrameHeader.byteCount
      )
      return damaged(
        kind,
        frameEnd: nil,
        isTorn: mayBegin(window, headerAt..<headerAt + head.count)
      )
    }
    guard header.recordByteCount <= UInt64(Self.recordByteCountMax) else {
      return damaged(.tooLong(recordByteCount: header.recordByteCount), frameEnd: nil)
    }
    let recordByteCount = Int(header.recordByteCount)
    guard header.paddingByteCount == padding else {
      return damaged(
        .wrongPadding(found: header.flags, expected: header.canonicalFlags),
        frameEnd: nil
      )
    }
    let frame = offset..<headerRange.upperBound + recordByteCount + padding
    let needed = offset..<max(frame.upperBound, head.upperBound)
    guard let frameAt = window.position(of: needed, windowStart: start) else {
      return .needs(needed)
    }
    return decode(header, frame: frame, at: frameAt, window)
  }

  private mutating func decode(
    _ header: FrameHeader,
    frame: Range<Int>,
    at frameAt: Int,
    _ window: RawSpan
  ) -> DecoderStep {
    let recordAt = frameAt + FrameHeader.byteCount
    let recordEnd = recordAt + Int(header.recordByteCount)
    let view: RecordView
    do throws(ProtoError) {
      view = try RecordView(decoding: window.extracting(recordAt..<recordEnd))
    } catch {
      if let data = RecordPrefix.data(ofDamagedRecord: recordAt..<recordEnd, in: window) {
        alternatives.add(runningCRC)
        alternatives.update(with: window.extracting(data))
        runningCRC = nil
      }
      let hasZeroSector = Self.hasZeroSector(frame: frame, at: frameAt, window)
      return damaged(
        .undecodable(error),
        frameEnd: nil,
        hasZeroSector: hasZeroSector,
        isTorn: hasZeroSector && mayBegin(window, frameAt..<frameAt + frame.count)
      )
    }
    let data = view.data.map { $0.lowerBound + recordAt..<$0.upperBound + recordAt }
    let kind = RecordKind(rawValue: view.type.rawValue)
    switch checkChain(view, kind: kind, data: data, window) {
    case .broken(let damage):
      // The length of the frame and the stored checksum are reliable only if the data field ends
      // exactly at the end of the record.
      let isExact = data.map { $0.upperBound == recordEnd } ?? (kind == .crc)
      let hasZeroSector = kind != .crc && Self.hasZeroSector(frame: frame, at: frameAt, window)
      return damaged(
        damage,
        frameEnd: isExact ? frame.upperBound : nil,
        hasZeroSector: hasZeroSector,
        isTorn: hasZeroSector && mayBegin(window, frameAt..<frameAt + frame.count)
      )
    case .sound(let state):
      guard let kind else {
        // The data are intact. They begin with the term in a hard state, and with 0 in most entries.
        let hasTerm = data.map { $0.count > 1 && window.byte(at: $0.lowerBound + 1) != 0 } ?? false
        let type = RecordDamage.unknownType(view.type.rawValue)
        return damaged(type, frameEnd: frame.upperBound, isOfOtherKind: hasTerm)
      }
      if header.isUnpadded { isUnpadded = true }
      if header.paddingByteCount > 0 { isPadded = true }
      let framingError = Self.framingError(
        of: header,
        padding: recordEnd..<frameAt + frame.count,
        frame: frame,
        at: frameAt,
        window
      )
      offset = frame.upperBound
      return .record(
        DecodedRecord(
          offset: frame.lowerBound,
          frameByteCount: frame.count,
          kind: kind,
          crc: view.crc,
          crcState: state,
          data: data,
          framingError: framingError
        )
      )
    }
  }

  /// Whether a record's checksum matches the chain.
  private enum ChainVerdict {
    case sound(CRCState)
    case broken(RecordDamage)
  }

  /// Checks a record's checksum against the chain, and updates the chain.
  private mutating func checkChain(
    _ view: RecordView,
    kind: RecordKind?,
    data: Range<Int>?,
    _ window: RawSpan
  ) -> ChainVerdict {
    let running = runningCRC
    runningCRC = view.crc
    if kind == .crc {
      defer { alternatives = ChainCandidates() }
      // A checksum of zero means that no record was read before; servers then accept any value.
      guard let running, running != 0, running != view.crc, !alternatives.contains(view.crc) else {
        return .sound(.seed)
      }
      return .broken(.chainBreak(stored: view.crc, computed: running))
    }
    let bytes = window.extracting(data ?? 0..<0)
    let computed = running.map { CRC32C.update($0, bytes) }
    if computed == view.crc, alternatives.isEmpty { return .sound(.verified) }
    alternatives.update(with: bytes)
    alternatives.add(computed)
    if alternatives.contains(view.crc) {
      alternatives = ChainCandidates()
      return .sound(.verified)
    }
    guard let computed else { return .sound(.reseeded) }
    return .broken(.crcMismatch(kind: kind, stored: view.crc, computed: computed))
  }

  /// Reports damage at `offset`; the next call skips it.
  mutating func damaged(
    _ kind: RecordDamage,
    frameEnd: Int?,
    hasZeroSector: Bool = false,
    isTorn: Bool = false,
    isOfOtherKind: Bool = false
  ) -> DecoderStep {
    let damage = Damage(
      offset: offset,
      frameEnd: frameEnd,
      kind: kind,
      hasZeroSector: hasZeroSector,
      isTorn: isTorn,
      isOfOtherKind: isOfOtherKind
    )
    mode = .stepOver(damage)
    return .damage(damage)
  }

  /// Ends the segment; all later calls return the same end.
  mutating func finish(_ end: SegmentEnd) -> DecoderStep {
    mode = .finished(end)
    return .end(end)
  }
}

/// Checks of frames for torn writes, and for errors in headers and padding.
extension RecordDecoder {
  /// Whether all bytes of a frame's body in one 512-byte sector are zero.
  ///
  /// A disk writes a sector completely or not at all, and a sector that was not written reads as
  /// the zeros of the preallocation. In the last segment, servers use this rule to distinguish a
  /// torn write from corruption.
  ///
  /// > Source: formats.md §2.10 rule 6; `decoder.isTornEntry` in etcd@c34dc7e.
  static func hasZeroSector(frame: Range<Int>, at frameAt: Int, _ window: RawSpan) -> Bool {
    var position = frame.lowerBound + FrameHeader.byteCount
    while position < frame.upperBound {
      let sectorEnd = position - position % sectorByteCount + sectorByteCount
      let end = min(sectorEnd, frame.upperBound)
      let at = frameAt + position - frame.lowerBound
      if window.isZero(at..<at + end - position) { return true }
      position = end
    }
    return false
  }

  /// Returns an error in the flags or the padding; nil if there is none.
  static func framingError(
    of header: FrameHeader,
    padding: Range<Int>,
    frame: Range<Int>,
    at frameAt: Int,
    _ window: RawSpan
  ) -> FramingError? {
    if !header.isCanonical, !header.isUnpadded {
      return .flags(found: header.flags, expected: header.canonicalFlags)
    }
    guard !window.isZero(padding) else { return nil }
    var nonzero = padding.lowerBound
    while window.byte(at: nonzero) == 0 { nonzero += 1 }
    return .nonzeroPadding(offset: frame.lowerBound + nonzero - frameAt)
  }

  /// Whether the header at `offset` begins with the zeros of a sector that was not written.
  ///
  /// Without padding, a header can cross a sector boundary. If the disk wrote only the second sector,
  /// the low bytes of the length are missing, and the record seems to be shorter than it is.
  private func lacksStartOfHeader(_ window: RawSpan, _ start: Int) -> Bool {
    let sectorEnd = (offset / Self.sectorByteCount + 1) * Self.sectorByteCount
    guard !isPadded, sectorEnd - offset < FrameHeader.byteCount,
      let at = window.position(of: offset..<sectorEnd, windowStart: start)
    else { return false }
    return window.isZero(at..<at + sectorEnd - offset)
  }

  /// Whether the bytes at `offset` can be the start of a frame that was written only in part.
  ///
  /// A disk writes a sector completely or not at all. So the bytes in the sector of the header must
  /// be the start of a valid record, but later sectors may be missing.
  func mayBegin(_ window: RawSpan, _ range: Range<Int>) -> Bool {
    // Without padding, the header itself can cross a sector boundary.
    let sectorEnd = (offset / Self.sectorByteCount + 1) * Self.sectorByteCount
    let head = range.prefix(RecordPrefix.byteCountMax)
    var end = head.upperBound
    let share = min(end, range.lowerBound + sectorEnd - offset)
    if window.isZero(share..<end) { end = share }
    return RecordPrefix.mayBegin(window, head.lowerBound..<end, mayBeUnpadded: !isPadded)
  }
}

/// Skipping the holes of sparse files without reading them.
///
/// Servers preallocate the last segment, and most file systems store its unused part as a hole. If
/// the size of the file is wrong, the hole can be very large.
extension RecordDecoder {
  /// Tells the decoder that all bytes from its current position up to an offset are zero.
  ///
  /// - Parameter end: End of the hole, or of the file.
  /// - Returns: Whether the decoder skipped bytes; if false, it must read the zeros.
  /// - Complexity: O(1)
  package mutating func passHole(upTo end: Int) -> Bool {
    switch mode {
    case .zeros(let position):
      guard end > position else { return false }
      mode = .zeros(position: min(end, fileByteCount))
      return true
    case .search(let position, let nonzeroEnd):
      // The header of the next frame can start in the last bytes of the hole.
      let stride = isUnpadded ? 1 : FrameHeader.byteCount
      let steps = (end - FrameHeader.byteCount - position) / stride
      guard steps > 0 else { return false }
      mode = .search(position: position + steps * stride, nonzeroEnd: nonzeroEnd)
      return true
    case .records, .stepOver, .finished: return false
    }
  }
}
