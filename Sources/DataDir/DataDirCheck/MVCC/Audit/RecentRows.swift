/// The newest rows of bucket `key`, to compare them with the last entries of the log.
package struct RecentRows: Sendable {
  /// Number of rows that are kept.
  static let keptCountMax = 8192

  private struct Row: Sendable {
    var main: Int64
    var keyHash: UInt64
    var valueByteCount: Int
    var isTombstone: Bool
  }

  private var rows: [Row] = []
  private var next = 0

  /// Main revision of the oldest row kept; nil without rows.
  package var oldest: Int64? { rows.isEmpty ? nil : rows[next % rows.count].main }

  /// Adds the next row in revision order.
  ///
  /// - Complexity: O(1)
  mutating func append(main: Int64, keyHash: UInt64, valueByteCount: Int, isTombstone: Bool) {
    let row = Row(
      main: main,
      keyHash: keyHash,
      valueByteCount: valueByteCount,
      isTombstone: isTombstone
    )
    if rows.count < Self.keptCountMax {
      rows.append(row)
    } else {
      rows[next] = row
      next = (next + 1) % Self.keptCountMax
    }
  }

  /// Whether there is a put of a key at or above a revision, with a value of this size.
  ///
  /// - Complexity: O(*n*) in the rows that are kept
  func holdsPut(of keyHash: UInt64, valueByteCount: Int, from revision: Int64) -> Bool {
    rows.contains { row in
      row.keyHash == keyHash && row.main >= revision && !row.isTombstone
        && row.valueByteCount == valueByteCount
    }
  }
}
