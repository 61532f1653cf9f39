internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import Replay
internal import SchemaFormat

/// Keeps additions from bringing back what a compaction has removed.
///
/// At or below the compact revision only the last row of each key is left, and no tombstone. So the
/// tree does not show that a key was deleted there, and an old row of it would revive the key.
///
/// > Source: formats.md §7.4.
extension RowHistory {
  /// Removes the additions that were overwritten or deleted before the compact revision.
  ///
  /// - Parameters:
  ///   - leases: The leases that exist; nil if that is not known.
  ///   - runs: The logs, each without a gap.
  ///   - last: Index of the last entry that the history includes.
  /// - Throws: `FileError` if a file cannot be read.
  mutating func removeCompacted(
    leases: Set<Int64>?,
    _ runs: [(log: EntryLog, survey: LogSurvey)],
    through last: UInt64
  ) throws {
    let boundary = compactRevision
    guard additions.keys.contains(where: { $0.main <= boundary }) else { return }
    var latest: [[UInt8]: (revision: Revision, pair: KeyValue)] = [:]
    let (before, standing) = (self, try keysAwaitingCompaction())
    try before.forEachRow { at, view, value, _ in
      let revision = at.revision
      let isAdded =
        revision.main <= boundary && additions[revision] != nil && tree.isMissing(revision)
      guard isAdded || !latest.isEmpty else { return }
      let key = value.array(view.key)
      if let older = latest.removeValue(forKey: key)?.revision {
        if revision.main <= boundary || !at.isTombstone && view.version == 1 {
          additions[older] = nil
        } else if additions[older]?.origin == .olderSource, view.createRevision <= older.main,
          view.version == 2, !at.isTombstone
        {
          additions[older]?.origin = .page
        }
      }
      guard isAdded else { return }
      if at.isTombstone {
        if !standing.contains(key) { additions[revision] = nil }
      } else {
        latest[key] = (revision, try KeyValue(decoding: value))
      }
    }
    // A database that is not older than the compaction has the tombstones, or has compacted, too.
    let open = latest.filter { additions[$0.value.revision]?.origin != .page }
    var deleted = Set(
      open.filter { $1.pair.lease != 0 && leases?.contains($1.pair.lease) == false }.keys
    )
    deleted.formUnion(try deletedKeys(of: open.mapValues(\.pair), runs, through: last))
    for key in deleted { if let revision = open[key]?.revision { additions[revision] = nil } }
  }

  /// Replaces the compacted rows of old leaves by the later rows of their keys on free pages.
  ///
  /// A compaction never deletes a newer revision of a key while it keeps an older one.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func replaceOutdated(from source: Witnesses) throws {
    let boundary = compactRevision
    var (kept, taken) = ([UInt64: [Revision]](), Set<Revision>())
    try forEachRow { at, view, value, _ in
      guard at.revision.main <= boundary else { return }
      kept[value.extracting(view.key).tableHash, default: []].append(at.revision)
      taken.insert(at.revision)
    }
    var later: [UInt64: (at: RevisionKey, value: [UInt8])] = [:]
    try source.forEachRow { row, _, value in
      let key = row.content.key
      guard row.isIntact, row.sum.main <= boundary, !taken.contains(row.revision),
        let last = later[key]?.at.revision ?? kept[key]?.last, last < row.revision
      else { return }
      later[key] = (row.sum.at, value.array())
    }
    for (key, row) in later {
      superseded.formUnion(kept[key] ?? [])
      guard !row.at.isTombstone else { continue }
      additions[row.at.revision] = Addition(place: .made(row.at, row.value), origin: .freePage)
    }
  }

  /// Makes the rows of each key fit each other, as those that a compaction has partly removed do.
  ///
  /// Where rows are missing, the versions of those from the log are guesses. The newest row of a key
  /// stays, and earlier ones give way.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func mendChains() throws {
    var lives: [UInt64: (rows: [Revision], create: Int64, version: Int64)] = [:]
    let before = self
    try before.forEachRow { at, view, value, origin in
      let (key, main) = (value.extracting(view.key).tableHash, at.revision.main)
      var (create, version): (Int64, Int64) =
        at.isTombstone ? (0, 0) : (view.createRevision, view.version)
      if !at.isTombstone, !view.key.isEmpty,
        create < 1 || create > main || version < 1 || (version == 1) != (create == main)
      {
        var pair = try KeyValue(decoding: value)
        (create, version) = (1..<main).contains(create) ? (create, max(version, 2)) : (main, 1)
        (pair.createRevision, pair.version) = (create, version)
        additions[at.revision] = Addition(place: .made(at, pair.encoded(as: .gogo)), origin: origin)
      }
      let last = lives.removeValue(forKey: key) ?? ([], 0, 0)
      // A compaction removes the rows of a key in order, so it leaves no gap between them.
      let isNext =
        at.isTombstone
        ? last.create > 0
        : create == (last.create > 0 ? last.create : main) && version == last.version &+ 1
      let isLater =
        create == last.create ? version > last.version : create >= last.rows.last?.main ?? 0
      let isReadable = main > before.compactRevision
      if isReadable, !isNext { firstBreak = firstBreak ?? main }
      var rows = last.rows
      if !isNext, !at.isTombstone, !isReadable || !isLater {
        superseded.formUnion(rows)
        rows = []
      }
      rows.append(at.revision)
      lives[key] = (rows, create, version)
    }
  }

  /// Returns the keys of added tombstones that have older rows in the tree.
  ///
  /// An unfinished compaction leaves such rows; without the tombstone the key would come back.
  private func keysAwaitingCompaction() throws -> Set<[UInt8]> {
    var (deleted, standing) = (Set<[UInt8]>(), Set<[UInt8]>())
    let boundary = compactRevision
    try forEachRow { at, view, value, _ in
      guard at.isTombstone, at.revision.main <= boundary, additions[at.revision] != nil else {
        return
      }
      deleted.insert(value.array(view.key))
    }
    guard !deleted.isEmpty else { return [] }
    try forEachRow { at, view, value, _ in
      guard at.revision.main <= boundary, !tree.isMissing(at.revision) else { return }
      let key = value.array(view.key)
      if deleted.contains(key) { standing.insert(key) }
    }
    return standing
  }

  /// Returns the keys that an entry deletes after the last one that writes their row.
  private func deletedKeys(
    of rows: [[UInt8]: KeyValue],
    _ runs: [(log: EntryLog, survey: LogSurvey)],
    through last: UInt64
  ) throws(FileError) -> Set<[UInt8]> {
    guard !rows.isEmpty else { return [] }
    var keys = KeyStates()
    keys.pairs = rows
    var seen: UInt64 = 0
    for (log, survey) in runs.sorted(by: { $0.survey.baseIndex < $1.survey.baseIndex }) {
      try log.forEach(of: survey) { entry, data, _ in
        guard entry.index > seen, entry.type == .normal else { return true }
        guard entry.index <= last else { return false }
        seen = entry.index
        var mayDelete = false
        LoggedWrite.visit(data) { write in
          switch write {
          case .put(let key, let value, _):
            guard let row = rows[data.array(key)], row.value == data.array(value) else { return }
            keys.pairs[row.key] = row
          case .deletion(let key): mayDelete = mayDelete || rows[data.array(key)] != nil
          case .deletions: mayDelete = true
          case .update: break
          }
        }
        guard mayDelete, let request = InternalRaftRequest(entry, data)?.request else {
          return true
        }
        for change in keys.apply(request, at: 0) where !change.isTombstone {
          keys.pairs[change.pair.key] = rows[change.pair.key]
        }
        return true
      }
    }
    return Set(rows.keys.filter { keys.pairs[$0] == nil })
  }
}
