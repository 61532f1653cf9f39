internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

extension ReplayContext {
  /// Compares a database that is older than the log with the entries that may have written its
  /// rows.
  func replayLater(than stored: StoredDatabase, _ early: EarlyReplay? = nil) throws -> ReplayReport
  {
    var report = ReplayReport(firstIndex: stored.consistentIndex &+ 1)
    let last = stored.consistentIndex
    let search = try search(in: stored, early)
    let (origins, lost) = (search.origins, search.lost)
    let isReached = survey.indexes?.contains(last) ?? false
    let admitsAll =
      stored.buckets[.alarm, default: []].isEmpty
      && stored.value(AuthKey.authEnabled.rawValue, in: .auth) != [1]
    let verdict = origins.verdict(
      revision: isReached ? origins.revision(of: stored) : nil,
      isFounding: survey.reachesBack,
      admitsAll: admitsAll
    )
    report.provenIndex = last
    report.logFirstIndex = survey.baseIndex &+ 1
    report.logFirstRevision = verdict.firstMain
    report.rows.proven = verdict.proven
    report.rows.unproven = verdict.unproven
    report.rows.different = verdict.damaged.count
    report.differences = try differences(
      Array(verdict.damaged.prefix(RowProof.listedCountMax)),
      by: lost
    )
    // Up to 3.4 the database can have changes of later entries, which damage would hide.
    if isReached, stored.term != nil || survey.ending == .log || survey.isTorn {
      let areRowsSound = origins.isWhole && verdict.damaged.isEmpty
      report.lostWrites =
        (areRowsSound ? try lost.ofKeys(origins, self) : [])
        + lost.ofSmallBuckets(isForced: !survey.entries.droppedByForce.isEmpty)
      report.isRestoreUnused = survey.isRestored && verdict.proven == 0
      // An alarm rejects every put. So a matching row is an older one with the same value.
      if verdict.proven == 0 || lost.alarms.isOlderThanLog, report.lostWrites.isEmpty, !admitsAll {
        // A few puts may come from one client without permission; an alarm refuses all clients.
        let count = lost.countKeysWithoutPut(origins)
        if count >= 8 || stored.buckets[.alarm]?.isEmpty == false { report.deniedKeyCount = count }
      }
    }
    report.hasUntracedEnd = origins.attempts.suffix(8).contains {
      !$0.isDeletion && origins.writeCount - $0.write < 8
    }
    let tail = origins.unmadeTail(isFounding: survey.reachesBack, admitsAll: admitsAll)
    if isReached, let later = try lastEntry(making: tail, after: last, &search.origins) {
      (report.staleIndex, report.provenIndex) = (last, later)
    } else {
      report.hasUnmadeTail = isReached && !tail.isEmpty
    }
    return report
  }

  /// Matches the remaining entries with the rows; the WAL scan may have matched the first ones.
  private func search(in stored: StoredDatabase, _ early: EarlyReplay?) throws -> OriginSearch {
    let (search, cursor) =
      try early?.takeSearch(for: survey) ?? (
        OriginSearch(RowOrigins(of: stored.file, runner, progress: progress), of: stored),
        EntryLog.Cursor()
      )
    guard cursor.isBehind(survey) else { return search }
    var start = cursor.start
    let isAsSurveyed = try log.forEach(of: survey, from: &start, progress: progress) {
      if $0.index > cursor.lastIndex { search.take($0, $1, at: $2) }
      return true
    }
    if !isAsSurveyed { throw UnexpectedEntries() }
    return search
  }

  /// Returns the entry up to which the log writes some rows that no applied entry writes.
  ///
  /// - Returns: nil if there are no such rows, or if the later entries do not write all of them.
  private func lastEntry(
    making positions: [Int],
    after applied: UInt64,
    _ origins: inout RowOrigins
  ) throws(FileError) -> UInt64? {
    guard !positions.isEmpty else { return nil }
    var unmade = positions[...]
    var found: UInt64?
    try log.forEach(of: survey, progress: progress) { entry, data, _ in
      guard entry.index > applied, entry.type == .normal else { return true }
      origins.take(data)
      unmade = unmade.drop { origins.isMade(origins.rows[$0]) }
      if unmade.isEmpty { found = entry.index }
      return found == nil
    }
    return found
  }

  /// Reads the contents of damaged rows, and finds their originals in the log.
  private func differences(
    _ searches: [RowOrigins.Search],
    by lost: LostWrites
  ) throws -> [ReplayDifference] {
    var finds = try searches.map { RowFind($0, try lost.stored.value(of: $0.at)) }
    for number in searches.map(\.writes).merged().joined()
    where lost.writes.indices.contains(Int(number) - 1) {
      let (index, place) = lost.writes[Int(number) - 1]
      guard let data = try log.entry(at: place)?.data else { throw UnexpectedEntries() }
      for position in finds.indices where finds[position].search.writes.contains(number) {
        finds[position].take(data.rawSpan, index, place)
      }
    }
    return try finds.map { find in
      let kind = find.original == nil ? RowMismatch.Kind.extra : .changed
      let size = find.original?.value.count ?? find.stored.count
      var difference = ReplayDifference(
        RowMismatch(at: find.search.at, kind: kind, isResized: size != find.stored.count),
        stored: find.stored,
        original: find.original
      )
      difference.request = try find.original.flatMap {
        try log.payload(at: $0.place)?.textWithoutValues
      }
      return difference
    }
  }
}

extension RowOrigins {
  /// Returns the revision with which a server would start.
  fileprivate func revision(of stored: StoredDatabase) -> Int64 {
    max(rows.last?.main ?? 0, stored.scheduledCompactRevision, stored.finishedCompactRevision, 1)
  }
}

/// A damaged row, and the put that must have written it.
private struct RowFind {
  /// The row, and the writes to search.
  let search: RowOrigins.Search
  /// Contents of the row in the database.
  let stored: [UInt8]
  /// The row as the log has it; nil until it is found.
  private(set) var original: ReplayedRows.Original?
  /// Whether that put has the key of the row.
  private var isOfKey = false

  init(_ search: RowOrigins.Search, _ stored: [UInt8]) {
    self.search = search
    self.stored = stored
  }

  /// Searches an entry for the put that wrote the row.
  ///
  /// The last put of the row's key is taken. If there is none, the key itself may be damaged: then,
  /// if only one entry is possible, its put of the same value is taken, or else any of its puts.
  mutating func take(_ data: RawSpan, _ index: UInt64, _ place: EntryPlace) {
    guard let view = KeyValueView(ifValid: stored.rawSpan) else { return }
    let (stored, isAlone) = (stored, search.writes.count == 1)
    var (found, isOfKey) = (original, isOfKey)
    LoggedWrite.visit(data) { write in
      guard case .put(let key, let value, let lease) = write else { return }
      let isSame = data.extracting(key).isEqual(to: stored.rawSpan.extracting(view.key))
      if !isSame {
        let user = stored.rawSpan.extracting(view.value)
        let isLikely = found == nil || data.extracting(value).isEqual(to: user)
        guard !isOfKey, isAlone, isLikely else { return }
      }
      isOfKey = isSame
      let row = KeyValue.with {
        $0.key = data.array(key)
        $0.createRevision = view.createRevision
        $0.modRevision = view.modRevision
        $0.version = view.version
        $0.value = data.array(value)
        $0.lease = lease
      }
      found = ReplayedRows.Original(value: row.encoded(as: .gogo), index: index, place: place)
    }
    (original, self.isOfKey) = (found, isOfKey)
  }
}
