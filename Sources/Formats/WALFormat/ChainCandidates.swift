internal import ByteCoding

/// The checksums from which the first record after damage may continue the chain.
///
/// They are what the damaged records have stored, and what their data give. A record that continues
/// one of them is as well verified as any other, but for the few more chances of a collision.
///
/// > Source: formats.md §2.5.
struct ChainCandidates: Sendable {
  /// Limits the work in a long stretch of damage; the newest ones are kept.
  private static let countMax = 16

  private var checksums: [UInt32] = []

  var isEmpty: Bool { checksums.isEmpty }

  func contains(_ checksum: UInt32) -> Bool { checksums.contains(checksum) }

  mutating func add(_ checksum: UInt32?) {
    guard let checksum, !contains(checksum) else { return }
    if checksums.count == Self.countMax { checksums.removeFirst() }
    checksums.append(checksum)
  }

  /// Continues each of them with the data of a record.
  mutating func update(with data: RawSpan) {
    for position in checksums.indices {
      checksums[position] = CRC32C.update(checksums[position], data)
    }
  }
}
