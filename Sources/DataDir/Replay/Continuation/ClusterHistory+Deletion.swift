internal import ByteCoding
internal import DataDirReading
internal import Environment
package import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

extension ClusterHistory {
  /// The last deletion of a key that one source shows.
  private struct Deletion {
    var revision: Int64
    /// The moment before it.
    var before: LogMoment
    /// The source shows that there is no later deletion up to this entry.
    var throughIndex: UInt64
  }

  /// Returns the index or the revision just before a key was deleted for the last time.
  ///
  /// A database shows the deletions since its compaction, and a replay those since its first state.
  /// The log may also have one that neither covers.
  ///
  /// - Throws: ``LogMomentError``, ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func moment(beforeDeletionOf key: [UInt8]) throws -> LogMoment {
    var found: [Deletion] = []
    // Entries after this one are covered by a replay.
    var replayedIndex = UInt64.max
    if let state = try ReplayedState.earliest(in: self) {
      replayedIndex = state.index
      if let (revision, index) = try state.lastDeletion(of: key) {
        found.append(Deletion(revision: revision, before: .index(index - 1), throughIndex: .max))
      }
    }
    for layout in layouts {
      guard let database = try directory(layout).ownDatabase() else { continue }
      found += try [lastDeletion(of: key, in: database)].compactMap { $0 }
    }
    let last = found.ordered { $0.revision > $1.revision }.first
    if last?.throughIndex ?? 0 < replayedIndex,
      let index = try lastRequest(deleting: key, through: replayedIndex),
      index > last?.throughIndex ?? 0
    {
      throw LogMomentError.deletedEarly(index: index, try reach())
    }
    guard let last else { throw LogMomentError.neverDeleted(try reach()) }
    return last.before
  }

  /// Returns the revisions at which keys of an interval were deleted, each with the number of keys.
  ///
  /// The first database shows those since its compaction, and a replay those since its first state.
  /// So no deletion is missing after the first one that is returned.
  ///
  /// - Throws: ``ReplayError`` or `FileError`.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func deletions(in interval: KeyInterval) throws -> [(revision: Int64, keyCount: Int)] {
    let logged = try ReplayedState.changes(of: interval, through: .max, in: self)
    var rows = Set(logged.map(\.at).filter(\.isTombstone).map(\.revision))
    if let database = try directory(layouts[0]).ownDatabase() {
      var stream = try RowStream(database.browser)
      try stream.forEach(progress: progress) { row, value in
        if row.at.isTombstone, interval.contains(value.extracting(row.view.key)) {
          rows.insert(row.at.revision)
        }
        return true
      }
    }
    let counts = Dictionary(rows.map { ($0.main, 1) }, uniquingKeysWith: +)
    return counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  private func lastDeletion(of key: [UInt8], in database: StoredDatabase) throws -> Deletion? {
    var revision: Int64?
    var rows = try RowStream(database.browser)
    try rows.forEach(progress: progress) { row, value in
      if row.at.isTombstone, value.extracting(row.view.key).isEqual(to: key.rawSpan) {
        revision = row.main
      }
      return true
    }
    return revision.map {
      Deletion(revision: $0, before: .revision($0 - 1), throughIndex: database.consistentIndex)
    }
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
