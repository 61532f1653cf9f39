internal import ByteCoding
internal import DataDirReading
internal import Environment
package import EtcdMessages
internal import Histories
internal import ProtoWire
internal import SchemaFormat

extension ClusterHistory {
  /// The deletions of some keys that the sources show.
  private struct Deletions {
    var rows: Set<Revision> = []
    /// For each main revision, the entry that has made it, if a replay shows that.
    var indexes: [Int64: UInt64] = [:]
    /// The revision ranges in which all deletions are known.
    private var shown: [ClosedRange<Int64>] = []
    /// The last revision of any source.
    private var end: Int64 = 0
    /// The raft index after which the last replay starts.
    var replayedIndex = UInt64.max

    /// The first range of revisions after the last deletion that no source covers; nil for none.
    var gap: ClosedRange<Int64>? {
      guard let last = rows.max()?.main, last < end else { return nil }
      return (last + 1...end).subtracting(shown.merged()).first
    }

    /// Records that all deletions in a revision range are known.
    mutating func show(after first: Int64, through last: Int64) {
      end = max(end, last)
      if first < last { shown.append(first + 1...last) }
    }
  }

  /// Returns the index or the revision just before a key was deleted for the last time.
  ///
  /// A database shows the deletions since its compaction, and a replay those since its first state.
  /// The log may also have one that neither covers.
  ///
  /// - Throws: ``LogMomentError``, ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func moment(beforeDeletionOf key: [UInt8]) throws -> LogMoment {
    let found = try allDeletions(in: .key(key))
    guard let last = found.rows.max()?.main else {
      let index = try lastRequest(deleting: key, through: found.replayedIndex)
      throw try index.map { LogMomentError.deletedEarly(index: $0, try reach()) }
        ?? .neverDeleted(reach())
    }
    if let gap = found.gap { throw LogMomentError.deletedBeforeGap(revision: last, gap: gap) }
    return found.indexes[last].map { .index($0 - 1) } ?? .revision(last - 1)
  }

  /// Returns the revisions at which keys of an interval were deleted, each with the number of keys.
  ///
  /// No deletion is missing after the last one that is returned.
  ///
  /// - Throws: ``LogMomentError`` if one may be; ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func deletions(in interval: KeyInterval) throws -> [(revision: Int64, keyCount: Int)] {
    let found = try allDeletions(in: interval)
    if let gap = found.gap, let last = found.rows.max()?.main {
      throw LogMomentError.deletedBeforeGap(revision: last, gap: gap)
    }
    let counts = Dictionary(found.rows.map { ($0.main, 1) }, uniquingKeysWith: +)
    return counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  private func allDeletions(in interval: KeyInterval) throws -> Deletions {
    var found = Deletions()
    for stretch in try ReplayedState.stretches(of: interval, through: .max, in: self) {
      found.replayedIndex = stretch.baseIndex
      found.show(after: stretch.revisions.lowerBound, through: stretch.revisions.upperBound)
      for change in stretch.changes where change.at.isTombstone {
        found.rows.insert(change.at.revision)
        found.indexes[change.at.revision.main] = change.index
      }
    }
    for database in try layouts.flatMap({ try directory($0).databases() }) {
      var rows = try RowStream(database.browser)
      try rows.forEach(progress: progress) { row, value in
        if row.at.isTombstone, interval.contains(value.extracting(row.view.key)) {
          found.rows.insert(row.at.revision)
        }
        return true
      }
      found.show(after: rows.compactRevision, through: rows.currentRevision)
    }
    return found
  }

  /// Returns the last entry up to an index that deletes a key, if its conditions hold.
  private func lastRequest(deleting key: [UInt8], through last: UInt64) throws -> UInt64? {
    var found: UInt64?
    for log in try logs() {
      try log.forEachEntry(from: 0) { entry, data, _ in
        guard entry.index <= last else { return false }
        if entry.type == .normal, Self.deletes(key, data) { found = max(found ?? 0, entry.index) }
        return true
      }
    }
    return found
  }

  private static func deletes(_ key: [UInt8], _ data: RawSpan) -> Bool {
    var (namesKey, hasRange) = (false, false)
    LoggedWrite.visit(data) { write in
      if case .deletion(let own) = write, data.extracting(own).isEqual(to: key.rawSpan) {
        namesKey = true
      }
      if write == .deletions { hasRange = true }
    }
    guard hasRange, !namesKey, let request = InternalRaftRequest(ifValid: data.array()) else {
      return namesKey
    }
    var ranges: [DeleteRangeRequest] = []
    if case .deleteRange(let range) = request.request { ranges = [range] }
    if case .txn(let txn) = request.request {
      for case .deleteRange(let range) in txn.operations { ranges.append(range) }
    }
    return ranges.contains { range in
      !key.lexicographicallyPrecedes(range.key)
        && (range.rangeEnd == [0] || key.lexicographicallyPrecedes(range.rangeEnd))
    }
  }
}
