internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Histories

/// The entries of a log that count, by their hashes; of a stored digest, only the last ones.
///
/// Records, checksums and segments are not compared, because they differ between members.
struct ComparedLog: Sendable {
  /// The entries, without a gap.
  private let entries: ArraySlice<HashedEntry>
  private let all: HashedLog

  init(_ all: HashedLog, _ wal: WALReport) {
    let valid = wal.entries.indexes
    // Only a digest that contradicts itself has a gap among the entries that count.
    let run = all.runs.last { valid?.overlaps($0) == true }.flatMap { valid?.clamped(to: $0) }
    let first = all.entries.partitioningIndex { $0.index >= run?.lowerBound ?? .max }
    (self.all, entries) = (all, all.entries[first...].prefix(run?.count ?? 0))
  }

  /// The indexes of the entries; nil without entries.
  var indexes: ClosedRange<UInt64>? {
    entries.first.map { $0.index...$0.index + UInt64(entries.count - 1) }
  }

  /// Whether two logs have the same entry at an index that both have.
  func agrees(with other: ComparedLog, at index: UInt64) -> Bool {
    let (own, theirs) = (self[index], other[index])
    return own.term == theirs.term && own.hash == theirs.hash
  }

  /// Whether a damaged part of the WAL may have overwritten the entry at `index`.
  func mayBeReplaced(at index: UInt64) -> Bool { all.mayBeReplaced(at: index) }

  private subscript(index: UInt64) -> HashedEntry {
    entries[entries.startIndex + Int(index - entries[entries.startIndex].index)]
  }

  /// The leases that are granted or revoked after an index.
  func leases(changedAfter index: UInt64) -> [Int64] {
    all.grants.filter { $0.index > index }.map(\.lease)
      + all.writes.filter { $0.index > index && $0.kind == .revocation }.map(\.lease)
  }

  /// The least and the greatest number of revisions that the entries between two indexes make.
  ///
  /// The least holds unless an alarm or a missing permission has refused some.
  func revisionCount(after start: UInt64, through end: UInt64) -> (fewest: Int64, most: Int64) {
    let certain = entries.count { $0.isCertainPut && $0.index > start && $0.index <= end }
    let writing = Set(all.writes.lazy.map(\.index).filter { $0 > start && $0 <= end })
    return (Int64(certain), Int64(writing.count))
  }
}
