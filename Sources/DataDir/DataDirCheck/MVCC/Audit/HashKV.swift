internal import ByteCoding
internal import SchemaFormat

/// HashKV of a store at its current revision, from checksums of its rows in revision order.
///
/// All rows above the compact revision count. A row at or below it counts only if the index keeps
/// it for its key at the current revision. That is known only after the last row, so the checksums
/// of old rows are stored until then, in 20 bytes each.
///
/// > Source: formats.md §8.2; upstream `server/storage/mvcc/hash.go`, `kvHasher`.
package struct HashKV: Sendable {
  /// A row at or below the compact revision.
  private struct OldRow: Sendable {
    var keyNumber: UInt32
    var crc: UInt32
    var byteCount: UInt32
    var ordinal: UInt32
    var isTombstone: Bool
    var isAtCompaction: Bool
  }

  /// Rules for rows at the compact revision, which depend on the release.
  private enum Rules: Sendable {
    /// Up to 3.4.33 and 3.5.15.
    case old
    /// From 3.4.34, 3.5.16 and 3.6.0 on.
    case new
  }

  /// Rows at or below this are compacted.
  package let compactRevision: Int64
  private var oldRows: [OldRow] = []
  private var newRowsCRC: UInt32 = 0
  private var newRowsByteCount = 0

  /// Creates the hash of a store compacted at a revision.
  package init(compactRevision: Int64) { self.compactRevision = compactRevision }

  /// Reserves memory for rows at or below the compact revision.
  mutating func reserveCapacity(oldRowCount: Int) { oldRows.reserveLargeCapacity(oldRowCount) }

  /// Adds a run of rows above the compact revision.
  package mutating func add(newRows crc: UInt32, byteCount: Int) {
    newRowsCRC = CRC32C.combine(newRowsCRC, crc, secondByteCount: byteCount)
    newRowsByteCount += byteCount
  }

  /// Adds a row at or below the compact revision.
  package mutating func add(oldRow row: ScannedRow, keyNumber: Int, ordinal: UInt32) {
    oldRows.append(
      OldRow(
        keyNumber: UInt32(keyNumber),
        crc: row.crc,
        byteCount: UInt32(truncatingIfNeeded: row.byteCount),
        ordinal: ordinal,
        isTombstone: row.at.isTombstone,
        isAtCompaction: row.main == compactRevision
      )
    )
  }

  /// The hash by the old and by the new rules, after every row was added.
  ///
  /// - Parameters:
  ///   - states: Last state of each key, by number.
  ///   - revision: Current revision.
  /// - Returns: The hashes that servers with those rules return.
  /// - Complexity: O(*n*) in the keys and in the rows at or below the compact revision
  func values(states: [KeyState], revision: Int64) -> (old: UInt32, new: UInt32) {
    (value(states, revision, .old), value(states, revision, .new))
  }

  private func value(_ states: [KeyState], _ revision: Int64, _ rules: Rules) -> UInt32 {
    var hash = CRC32C.checksum(Array("key".utf8).rawSpan)
    let isKeepEmpty = !states.contains { Self.isKept($0, revision: revision, rules: rules) }
    for row in oldRows {
      let state = states[Int(row.keyNumber)]
      let counts =
        isKeepEmpty
        ? rules == .old || !(row.isTombstone && row.isAtCompaction)
        : state.ordinal == row.ordinal && Self.isKept(state, revision: revision, rules: rules)
      guard counts else { continue }
      hash = CRC32C.combine(hash, row.crc, secondByteCount: Int(row.byteCount))
    }
    return CRC32C.combine(hash, newRowsCRC, secondByteCount: newRowsByteCount)
  }

  /// Whether the index keeps the key's last row at the current revision.
  private static func isKept(_ state: KeyState, revision: Int64, rules: Rules) -> Bool {
    guard !state.isDeleted else { return false }
    // etcd#22376: if the current revision deletes the key and puts it again, the new rules drop it.
    return !(rules == .new && state.hasTombstone && state.main == revision)
  }
}
