/// The keys that a user may read, or write, according to all roles of the user.
///
/// - Invariant: `merged` is sorted, and its ranges neither overlap nor touch.
///
/// > Source: `server/auth/range_perm_cache.go`, `unifiedRangePermissions`, in etcd.
package struct RangePermissions: Equatable, Sendable {
  /// The granted ranges, merged where they overlap or touch.
  private(set) var merged: [KeyRange] = []

  /// Merges the ranges of several permissions.
  ///
  /// Permissions with an empty range, which older releases accept, are ignored.
  ///
  /// - Complexity: O(*n* log *n*)
  init(_ ranges: [KeyRange]) {
    let intervals = ranges.filter { !$0.isEmpty }.sorted { KeyRange.precedes($0.begin, $1.begin) }
    for interval in intervals {
      guard let last = merged.last, joins(last, interval) else {
        merged.append(interval)
        continue
      }
      if KeyRange.precedes(last.end, interval.end) { merged[merged.count - 1].end = interval.end }
    }
  }

  private func joins(_ last: KeyRange, _ next: KeyRange) -> Bool {
    !KeyRange.precedes(last.end, next.begin)
  }

  /// Whether every key of a range is allowed.
  ///
  /// A request whose end is not above its key contains no key. Upstream still needs a permission
  /// for its key.
  ///
  /// - Complexity: O(log *n*)
  package func contains(_ range: KeyRange) -> Bool {
    guard let interval = interval(at: range.begin) else { return false }
    return range.isPoint || !KeyRange.precedes(interval.end, range.end)
  }

  /// Whether a range of several keys begins at or before a key.
  ///
  /// That is all that 3.1 checks of a request with the range end 0, which sorts below any other end.
  ///
  /// > Source: `auth/range_perm_cache.go`, `isSubset`, in etcd v3.1.20.
  func hasRange(from key: [UInt8]) -> Bool {
    merged.contains { !$0.isPoint && !KeyRange.precedes(key, $0.begin) }
  }

  /// Returns the merged range that contains a key.
  private func interval(at key: [UInt8]) -> KeyRange? {
    var low = 0
    var high = merged.count
    while low < high {
      let middle = (low + high) / 2
      if KeyRange.precedes(key, merged[middle].begin) { high = middle } else { low = middle + 1 }
    }
    guard low > 0, KeyRange.precedes(key, merged[low - 1].end) else { return nil }
    return merged[low - 1]
  }
}

/// The keys that a user may read and write.
package struct UserPermissions: Equatable, Sendable {
  /// Keys that may be read.
  package var read: RangePermissions
  /// Keys that may be written.
  package var write: RangePermissions
}
