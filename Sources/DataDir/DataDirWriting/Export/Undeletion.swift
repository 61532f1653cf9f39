internal import ByteCoding
package import EtcdMessages
internal import Replay
internal import SchemaFormat

/// Which keys of an earlier state can come back without the loss of a later write.
package struct Undeletion {
  /// The keys that existed then, and are gone now.
  package let missing: [ExportedKeys.Key]
  /// The keys that existed then, and were written since.
  package let rewritten: [[UInt8]]

  private let then: ExportedKeys
  private let now: ExportedKeys

  /// Compares the keys of an earlier state with those of the last one.
  ///
  /// - Complexity: O(*n*) in the keys
  package init(from then: ExportedKeys, to now: ExportedKeys) {
    (self.then, self.now) = (then, now)
    let current = Dictionary(now.keys.map { ($0.bytes, $0.modified) }) { $1 }
    missing = then.keys.filter { current[$0.bytes] == nil }
    rewritten = then.keys.filter { current[$0.bytes] ?? $0.modified != $0.modified }.map(\.bytes)
  }

  /// Returns those of the rewritten keys that were deleted, and then created again.
  ///
  /// - Throws: `FileError` if a row cannot be read.
  package func recreated() throws -> [[UInt8]] {
    let keys = Set(rewritten)
    return try now.keys.filter {
      try keys.contains($0.bytes) && now.pair(of: $0).createRevision > then.revision
    }.map(\.bytes)
  }

  /// Calls a body with each missing key, and with whether its lease has ended.
  ///
  /// - Throws: What the body throws, or `FileError` if a row cannot be read.
  package func forEachMissing(_ body: (KeyValue, _ hasLeaseEnded: Bool) throws -> Void) throws {
    let rows = try now.buckets()[.lease] ?? []
    let leases = Set(
      rows.filter { $0.key.count == 8 }.map { Int64(bitPattern: $0.key.rawSpan.bigEndian(at: 0)) }
    )
    for key in missing {
      let pair = try then.pair(of: key)
      try body(pair, pair.lease != 0 && !leases.contains(pair.lease))
    }
  }
}
