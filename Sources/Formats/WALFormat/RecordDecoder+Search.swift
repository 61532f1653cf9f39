internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire

/// Finding the next valid frame after damage.
extension RecordDecoder {
  /// Skips a damaged frame if a valid frame, zeros or the end of the file follow; else searches.
  mutating func stepOver(_ damage: Damage, _ window: RawSpan, _ start: Int) -> DecoderStep {
    let lowest = damage.offset + FrameHeader.byteCount
    if case .bytesAfterEnd(let firstNonzero) = damage.kind {
      forgetChain()
      let position = max(lowest, firstNonzero - firstNonzero % 8)
      mode = .search(position: position, nonzeroEnd: position)
      return next(in: window, at: start)
    }
    if let frameEnd = damage.frameEnd {
      switch looksSound(after: frameEnd, window, start) {
      case .needs(let range): return .needs(range)
      case .yes: return skip(to: frameEnd)
      case .no: break
      }
    }
    forgetChain()
    alternatives.add(damagedCRC)

    mode = .search(position: lowest, nonzeroEnd: lowest)
    return next(in: window, at: start)
  }

  /// Makes the chain unknown, because the skipped bytes may have had any number of records.
  private mutating func forgetChain() {
    alternatives.add(runningCRC)
    runningCRC = nil
  }

  /// Searches for the next bytes that are certainly a valid frame.
  mutating func search(
    from first: Int,
    nonzeroEnd known: Int,
    _ window: RawSpan,
    _ start: Int
  ) -> DecoderStep {
    let stride = isUnpadded ? 1 : 8
    var position = first
    var nonzeroEnd = known
    while fileByteCount - position > FrameHeader.byteCount {
      switch isFrame(at: position, window, start) {
      case .no(let isZero):
        position += stride
        if !isZero { nonzeroEnd = position }
      case .yes:
        return skip(to: position)
      case .needs(let range):
        mode = .search(position: position, nonzeroEnd: nonzeroEnd)
        return .needs(range)
      }
    }
    // The rest is too short for a frame. Zeros at the end of the file do not count as skipped,
    // unless they are shorter than a header.
    let end = position - nonzeroEnd < FrameHeader.byteCount ? fileByteCount : nonzeroEnd
    let skipped = offset..<min(end, fileByteCount)
    offset = skipped.upperBound
    mode = .finished(.damaged)
    return .skipped(skipped)
  }

  /// Checks that the rest of the file is zero, like preallocated space.
  mutating func checkZeros(
    from position: Int,
    _ window: RawSpan,
    _ start: Int
  ) -> DecoderStep {
    guard position < fileByteCount else { return finish(.zeros) }
    // After a hole, the position lies behind the window.
    let rest = position..<max(position, min(fileByteCount, start + window.byteCount))
    guard !rest.isEmpty, let at = window.position(of: rest, windowStart: start) else {
      mode = .zeros(position: position)
      return .needs(position..<position + 1)
    }
    guard window.isZero(at..<at + rest.count) else {
      var nonzero = at
      while window.byte(at: nonzero) == 0 { nonzero += 1 }
      let firstNonzero = position + nonzero - at
      // After a torn write, the sector of the zero header is missing, so it contains only zeros.
      let isTorn = firstNonzero / Self.sectorByteCount != offset / Self.sectorByteCount
      return damaged(.bytesAfterEnd(firstNonzero: firstNonzero), frameEnd: nil, isTorn: isTorn)
    }
    mode = .zeros(position: rest.upperBound)
    return next(in: window, at: start)
  }

  private mutating func skip(to end: Int) -> DecoderStep {
    let skipped = offset..<end
    offset = end
    mode = .records
    return .skipped(skipped)
  }

  /// Whether there is a valid frame at an offset, or which bytes are needed to decide that.
  private enum Outlook {
    case yes
    case no(isZero: Bool)
    case needs(Range<Int>)
  }

  /// Whether the bytes after a damaged frame show that its length is correct.
  private mutating func looksSound(
    after end: Int,
    _ window: RawSpan,
    _ start: Int
  ) -> Outlook {
    if end == fileByteCount { return .yes }
    guard fileByteCount - end >= FrameHeader.byteCount else { return .no(isZero: false) }
    let header = end..<end + FrameHeader.byteCount
    guard let at = window.position(of: header, windowStart: start) else { return .needs(header) }
    if window.isZero(at..<at + FrameHeader.byteCount) { return .yes }
    return isFrame(at: end, window, start)
  }

  /// Whether there is a valid frame at an offset.
  private mutating func isFrame(
    at position: Int,
    _ window: RawSpan,
    _ start: Int
  ) -> Outlook {
    let head = position..<min(fileByteCount, position + RecordPrefix.byteCountMax)
    guard let headAt = window.position(of: head, windowStart: start) else { return .needs(head) }
    guard
      let prefix = RecordPrefix(
        window,
        headAt..<headAt + head.count,
        remaining: fileByteCount - position,
        mayBeUnpadded: isUnpadded
      )
    else {
      let bytes = headAt..<headAt + head.count
      if RecordPrefix.hasTags(window, bytes) {
        alternatives.add(RecordPrefix.checksum(ofDamagedFrame: bytes, in: window))
      }
      return .no(isZero: window.littleEndian(at: headAt, as: UInt64.self) == 0)
    }
    let frame = position..<position + prefix.frameByteCount
    guard let at = window.position(of: frame, windowStart: start) else {
      guard searchBudget >= frame.count else { return .no(isZero: false) }
      searchBudget -= frame.count
      return .needs(frame)
    }
    if prefix.isSound(in: window, at: at) { return .yes }
    alternatives.add(prefix.checksum)
    return .no(isZero: false)
  }
}

extension RawSpan {
  /// Returns the position of a file range in this window; nil if the window does not contain it.
  func position(of range: Range<Int>, windowStart: Int) -> Int? {
    guard range.lowerBound >= windowStart, range.upperBound - windowStart <= byteCount else {
      return nil
    }
    return range.lowerBound - windowStart
  }
}
