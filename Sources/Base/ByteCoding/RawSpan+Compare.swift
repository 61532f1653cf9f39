/// Bytewise order and equality, the order in which bbolt and etcd sort keys.
extension RawSpan {
  /// Compares two spans byte by byte; a prefix sorts before the longer span.
  ///
  /// - Returns: A negative number if this span sorts first, zero if both are equal, otherwise a
  ///   positive number.
  /// - Complexity: O(*n*), where *n* is the length of the shorter span.
  @inlinable
  package func compare(_ other: RawSpan) -> Int {
    let common = Swift.min(byteCount, other.byteCount)
    var offset = 0
    while offset &+ 8 <= common {
      let left: UInt64 = bigEndian(at: offset)
      let right: UInt64 = other.bigEndian(at: offset)
      if left != right { return left < right ? -1 : 1 }
      offset &+= 8
    }
    while offset < common {
      let left = byte(at: offset)
      let right = other.byte(at: offset)
      if left != right { return left < right ? -1 : 1 }
      offset &+= 1
    }
    return byteCount &- other.byteCount
  }

  /// Whether both spans hold the same bytes.
  @inlinable
  package func isEqual(to other: RawSpan) -> Bool {
    byteCount == other.byteCount && compare(other) == 0
  }

  /// Whether every byte of a range is zero.
  ///
  /// - Precondition: `range` lies inside the span.
  /// - Complexity: O(*n*)
  @inlinable
  package func isZero(_ range: Range<Int>) -> Bool {
    var offset = range.lowerBound
    while offset &+ 64 <= range.upperBound {
      let words = unsafe unsafeLoadUnaligned(fromByteOffset: offset, as: SIMD8<UInt64>.self)
      if words != .zero { return false }
      offset &+= 64
    }
    while offset &+ 8 <= range.upperBound {
      if littleEndian(at: offset, as: UInt64.self) != 0 { return false }
      offset &+= 8
    }
    while offset < range.upperBound {
      if byte(at: offset) != 0 { return false }
      offset &+= 1
    }
    return true
  }
}
