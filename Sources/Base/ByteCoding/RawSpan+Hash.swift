internal import CChecksum

extension RawSpan {
  /// A hash of the bytes for hash tables, with a random seed in each process.
  ///
  /// The random seed prevents crafted files from causing hash collisions. It also makes the order
  /// of the hashes random, so never iterate over a table in this order.
  ///
  /// - Complexity: O(*n*)
  package var tableHash: UInt64 {
    var hasher = Hasher()
    unsafe withUnsafeBytes { buffer in
      guard let start = buffer.baseAddress, buffer.count >= Self.foldedByteCountMin else {
        return unsafe hasher.combine(bytes: buffer)
      }
      let folded = unsafe checksum_fold(Self.secret, start, buffer.count)
      hasher.combine(folded.first)
      hasher.combine(folded.second)
      hasher.combine(buffer.count)
    }
    return UInt64(truncatingIfNeeded: hasher.finalize())
  }

  /// The first eight bytes of the SHA-256, for names: nobody can make up one that has a given hash.
  ///
  /// - Complexity: O(*n*)
  package var sha256Prefix: UInt64 {
    unsafe withUnsafeBytes { buffer in
      guard let start = buffer.baseAddress else { return unsafe checksum_sha256_prefix([0], 0) }
      return unsafe checksum_sha256_prefix(start, buffer.count)
    }
  }

  /// The XXH64 with seed 0, for long contents; it finds damage, but not forgery.
  ///
  /// - Complexity: O(*n*)
  package var xxh64: UInt64 {
    unsafe withUnsafeBytes { buffer in
      guard let start = buffer.baseAddress else { return unsafe checksum_xxh64([0], 0) }
      return unsafe checksum_xxh64(start, buffer.count)
    }
  }

  /// Below this size, `Hasher` alone is as fast.
  private static let foldedByteCountMin = 96
  private static let secret = checksum_pair(
    first: UInt64(truncatingIfNeeded: 1.hashValue),
    second: UInt64(truncatingIfNeeded: 2.hashValue)
  )
}
