internal import ByteCoding
internal import DataDirCheck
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
    /// The revision ranges of the sources, and those of them in which all deletions are known.
    private var shown: [ClosedRange<Int64>] = []
    private var proven: [ClosedRange<Int64>] = []
    /// The last revision of any source.
    private var end: Int64 = 0
    /// The raft index after which the last replay starts.
    var replayedIndex = UInt64.max

    /// The first range of revisions after the last deletion that no source covers; nil for none.
    var gap: ClosedRange<Int64>? { firstGap(in: shown) }

    /// A warning if only a damaged or unproven database shows that no later deletion follows.
    var doubt: String? {
      firstGap(in: proven).map {
        "a later deletion may be among revisions \($0.lowerBound) to \($0.upperBound), which only a "
          + "damaged or unproven database has"
      }
    }

    private func firstGap(in ranges: [ClosedRange<Int64>]) -> ClosedRange<Int64>? {
      guard let last = rows.max()?.main, last < end else { return nil }
      return (last + 1...end).subtracting(ranges.merged()).first
    }

    /// Records a revision range of a source; only a proven one has all deletions in it.
    mutating func show(after first: Int64, through last: Int64, isProven: Bool) {
      end = max(end, last)
      guard first < last else { return }
      shown.append(first + 1...last)
      if isProven { proven.append(first + 1...last) }
    }
  }

  /// Returns the index or the revision just before a key was deleted for the last time.
  ///
  /// A database shows the deletions since its compaction, and a replay those since its first state.
  /// The log may also have one that neither covers.
  ///
  /// - Returns: The moment, and a warning if damage may hide a later deletion.
  /// - Throws: ``LogMomentError``, ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func moment(beforeDeletionOf key: [UInt8]) throws -> (moment: LogMoment, doubt: String?) {
    let found = try allDeletions(in: .key(key))
    guard let last = found.rows.max()?.main else {
      let index = try lastRequest(deleting: key, through: found.replayedIndex)
      throw try index.map { LogMomentError.deletedEarly(index: $0, try reach()) }
        ?? .neverDeleted(reach())
    }
    if let gap = found.gap { throw LogMomentError.deletedBeforeGap(revision: last, gap: gap) }
    return (found.indexes[last].map { .index($0 - 1) } ?? .revision(last - 1), found.doubt)
  }

  /// Returns the revisions at which keys of an interval were deleted, each with the number of keys.
  ///
  /// - Returns: The deletions, and a warning if damage may hide one after the last.
  /// - Throws: ``LogMomentError`` if no file has the revisions after the last; ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func deletions(in interval: KeyInterval) throws
    -> (all: [(revision: Int64, keyCount: Int)], doubt: String?)
  {
    let found = try allDeletions(in: interval)
    if let gap = found.gap, let last = found.rows.max()?.main {
      throw LogMomentError.deletedBeforeGap(revision: last, gap: gap)
    }
    let counts = Dictionary(found.rows.map { ($0.main, 1) }, uniquingKeysWith: +)
    return (counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }, found.doubt)
  }

  private func allDeletions(in interval: KeyInterval) throws -> Deletions {
    var found = Deletions()
    for stretch in try ReplayedState.stretches(of: interval, through: .max, in: self) {
      found.replayedIndex = stretch.baseIndex
      found.show(
        after: stretch.revisions.lowerBound,
        through: stretch.revisions.upperBound,
        isProven: stretch.basePath.map(isProven) ?? true
      )
      for change in stretch.changes where change.at.isTombstone {
        found.rows.insert(change.at.revision)
        found.indexes[change.at.revision.main] = change.index
      }
    }
    for database in try layouts.flatMap({ try directory($0).databases() }) {
      var rows: RowStream
      // Skip a database whose `key` bucket cannot be read.
      do { rows = try RowStream(database.browser) } catch is BoltBrowserError { continue }
      try rows.forEach(progress: progress) { row, value in
        if row.at.isTombstone, interval.contains(value.extracting(row.view.key)) {
          found.rows.insert(row.at.revision)
        }
        return true
      }
      found.show(
        after: rows.compactRevision,
        through: rows.currentRevision,
        isProven: isProven(database.browser.path) && rows.damage.isEmpty
      )
    }
    return found
  }

  private func isProven(_ path: String) -> Bool {
    !damagedPaths.contains(path) && !unprovenPaths.contains(path)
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
    return request.deletes.contains { $0.keys.contains(key.rawSpan) }
  }
}
