import ByteCoding

extension [UInt8] {
  /// The number of bytes before the zeros at the end.
  ///
  /// Tests are not optimized, so a loop over the 64 MB of a real segment would take many seconds.
  var countBeforeZeros: Int {
    var end = count
    for step in [1 << 16, 1 << 8, 1] {
      while end >= step, rawSpan.isZero(end - step..<end) { end -= step }
    }
    return end
  }
}
