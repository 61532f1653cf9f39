package import KeyIndexing

/// The fixes about tombstones and compaction that a release has.
///
/// The laws use this table and not ``KeyIndexRules``, which they judge.
///
/// > Source: formats.md §7.2, §7.4, §8.2.
package struct ReleaseFixes {
  /// Number of fixes; every release line got them in the same order.
  private let count: Int

  /// Looks up the fixes of a release.
  package init(_ release: KeyIndexRules.Release) {
    count =
      switch release {
      case .v3_4_0, .v3_5_0: 0
      case .v3_4_32, .v3_5_14: 1
      case .v3_4_34, .v3_5_16: 2
      case .v3_4_36, .v3_5_18, .v3_6_0: 3
      }
  }

  /// After a restart, the current revision includes a compaction that was only scheduled.
  package var countsScheduledCompaction: Bool { count >= 1 }
  /// A compaction keeps a tombstone exactly at its revision, and HashKV leaves it out.
  package var keepsTombstoneAtCompaction: Bool { count >= 2 }
  /// After a restart, a key of which only a tombstone is left is indexed.
  package var restoresTombstones: Bool { count >= 3 }
}
