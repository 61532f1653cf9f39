internal import DataDirCheck
internal import Histories

/// What the entries between two databases can have changed.
extension HashedLog {
  /// The leases that are granted or revoked after an index.
  func leases(changedAfter index: UInt64) -> [Int64] {
    grants.filter { $0.index > index }.map(\.lease)
      + writes.filter { $0.index > index && $0.kind == .revocation }.map(\.lease)
  }

  /// The least and the greatest number of revisions that the entries between two indexes make.
  ///
  /// The least holds unless an alarm or a missing permission has refused some.
  func revisionCount(after start: UInt64, through end: UInt64) -> (fewest: Int64, most: Int64) {
    let certain = entries.count { $0.isCertainPut && $0.index > start && $0.index <= end }
    let writing = Set(writes.lazy.map(\.index).filter { $0 > start && $0 <= end })
    return (Int64(certain), Int64(writing.count))
  }
}
