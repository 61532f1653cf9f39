internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages

/// The range deletions and lease revocations of some entries, which do not name their keys.
package struct WideDeletions {
  private let ranges: KeyRanges
  private let leases: Set<Int64>

  /// Collects those of the selected entries; nil if there are none.
  package init?(of log: HashedLog, at isSelected: (_ index: UInt64) -> Bool) {
    ranges = KeyRanges(log.ranges.filter { isSelected($0.index) }.map(\.keys))
    let revocations = log.writes.filter { $0.kind == .revocation && isSelected($0.index) }
    leases = Set(revocations.map(\.lease)).subtracting([0])
    if ranges.isEmpty, leases.isEmpty { return nil }
  }

  /// Returns whether one of them deletes a key; `lease` is its lease ID, or 0.
  package func delete(_ key: RawSpan, lease: Int64) -> Bool {
    leases.contains(lease) || ranges.contains(key)
  }
}

extension HashedLog {
  /// Returns whether an entry after an index deletes a range with a key.
  package func deletesRange(with key: [UInt8], after index: UInt64) -> Bool {
    ranges.reversed().prefix { $0.index > index }.contains { $0.keys.contains(key.rawSpan) }
  }
}
