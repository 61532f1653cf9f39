extension FixedWidthInteger {
  /// The bytes of the value, the most significant first.
  @inlinable
  package var bigEndianBytes: [UInt8] {
    (1...Self.bitWidth / 8).map { UInt8(truncatingIfNeeded: self >> (Self.bitWidth - 8 * $0)) }
  }
}
