internal import CChecksum

/// The CRC-32C checksum, as Go's `hash/crc32` computes it with the Castagnoli table.
///
/// Checksums are the values that Go returns and etcd stores, with the final inversion done. Each of
/// them can be passed to ``update(_:_:)`` again to add more bytes.
///
/// > Source: `hash/crc32`, `Update` and `Castagnoli`; `wal/encoder.go` and `snap/snapshotter.go`.
package enum CRC32C {
  /// Adds bytes to a checksum.
  ///
  /// - Parameters:
  ///   - crc: Checksum of the previous bytes; 0 if there are none.
  ///   - bytes: The bytes that follow.
  /// - Returns: Checksum of the previous bytes and the new ones together.
  /// - Complexity: O(*n*), about 20 bytes per nanosecond with the processor's CRC-32C instruction.
  package static func update(_ crc: UInt32, _ bytes: RawSpan) -> UInt32 {
    bytes.crc32c(continuing: crc)
  }

  /// Computes the checksum of a byte sequence.
  ///
  /// - Complexity: O(*n*)
  package static func checksum(_ bytes: RawSpan) -> UInt32 { update(0, bytes) }

  /// Computes the checksum of two concatenated byte sequences from the checksum of each.
  ///
  /// This makes it possible to read the segments of a WAL in parallel and to verify the checksum
  /// chain between them afterwards.
  ///
  /// - Parameters:
  ///   - first: Checksum of the first sequence.
  ///   - second: Checksum of the second sequence, started from 0.
  ///   - secondByteCount: Length of the second sequence in bytes.
  /// - Returns: Checksum of the first sequence followed by the second.
  /// - Precondition: `secondByteCount` is not negative.
  /// - Complexity: O(1): at most four polynomial multiplications.
  package static func combine(
    _ first: UInt32,
    _ second: UInt32,
    secondByteCount: Int
  ) -> UInt32 {
    checksum_crc32c_combine(first, second, UInt64(secondByteCount))
  }

  /// Returns how two checksums differed before the same bytes were appended to both inputs.
  ///
  /// - Parameters:
  ///   - difference: The XOR of the two final checksums.
  ///   - byteCount: Number of appended bytes.
  /// - Returns: The XOR of the checksums without these bytes.
  package static func difference(_ difference: UInt32, beforeLast byteCount: Int) -> UInt32 {
    // The CRC register repeats after `period` zero bytes, so advancing by the rest undoes the bytes.
    let period = 1 << 31 - 1
    return combine(difference, 0, secondByteCount: period - byteCount % period)
  }
}
