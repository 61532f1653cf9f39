internal import ByteCoding

/// Finds the zeros that a lost block of the file leaves in a value, which has no checksum.
enum LostBlock {
  /// The size of a file system block.
  static let byteCount = 4096
  /// Ordinary values end with up to so many zeros: an empty field of protobuf, or an integer.
  private static let ordinaryEndByteCount = 8

  /// Returns the range of zeros in a value that looks like a lost block; nil if there is none.
  ///
  /// - Parameters:
  ///   - value: The place of the value.
  ///   - leaf: The leaf with its overflow pages.
  /// - Returns: A part of `value`.
  static func zeros(in value: Range<Int>, of leaf: RawSpan) -> Range<Int>? {
    inside(value, of: leaf) ?? atEnd(of: value, of: leaf)
  }

  /// A whole block may begin at any offset: bbolt moves a value whenever it writes its leaf again.
  private static func inside(_ value: Range<Int>, of leaf: RawSpan) -> Range<Int>? {
    // So many zeros in a row include one of these bytes.
    for probe in stride(from: value.lowerBound, to: value.upperBound, by: byteCount) {
      var (start, end) = (probe, probe)
      while end < value.upperBound, leaf.byte(at: end) == 0 { end += 1 }
      while end > probe, start > value.lowerBound, leaf.byte(at: start - 1) == 0 { start -= 1 }
      if end - start >= byteCount { return start..<end }
    }
    return nil
  }

  /// Fewer zeros count only if they begin exactly with the last block, and that has nothing else.
  private static func atEnd(of value: Range<Int>, of leaf: RawSpan) -> Range<Int>? {
    let start = value.upperBound / byteCount * byteCount
    guard start > value.lowerBound, value.upperBound - start > ordinaryEndByteCount,
      leaf.byte(at: start - 1) != 0, leaf.isZero(start..<min(start + byteCount, leaf.byteCount))
    else { return nil }
    return start..<value.upperBound
  }
}
