internal import CChecksum

extension RawSpan {
  /// A hash of the bytes for hash tables, with a random seed in each process.
  ///
  /// The random seed prevents crafted files from causing hash collisions. It also makes the order
  /// of the hashes random, so never iterate over a table in this order.
  ///
  /// - Complexity: O(*n*)
  package var tableHash: UInt64 {
    unsafe withUnsafeBytes { buffer in
      guard let start = buffer.baseAddress else { return unsafe checksum_fold(secret, [0], 0) }
      return unsafe checksum_fold(secret, start, buffer.count)
    }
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
}

extension UInt64 {
  /// A hash for tables, with a random seed in each process.
  package var tableHash: UInt64 { checksum_fold_word(secret, self) }
}

private let secret = checksum_pair(
  first: UInt64(truncatingIfNeeded: 1.hashValue),
  second: UInt64(truncatingIfNeeded: 2.hashValue)
)
