internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat
internal import SnapFormat
internal import WALFormat

/// Compares the end of a result with the marks: signs that an entry once existed.
extension LossAudit {
  /// Returns the losses of entries.
  func entryLosses(of result: RepairResult) throws -> [HashedLoss] {
    let losses = try lostEntries(of: result)
    let lacksEntries = losses.contains { DataLoss($0.kind, $0.subject).isOfEntries }
    return try lostV2Keys(in: result, lacksEntries: lacksEntries) + losses
  }

  private func lostEntries(of result: RepairResult) throws -> [HashedLoss] {
    var losses: [HashedLoss] = []
    if case .earlier(_, let index?) = result.claim { losses += try bucketChanges(after: index) }
    guard result.claim == .latest else { return losses }
    let reached = max(try lastValidIndex(of: result), result.consistentIndex)
    // The last root may lie on a free page.
    let root =
      try result.isAlone && !lineage.own.isRootSuspect() ? lineage.own.consistentIndex ?? 0 : 0
    let overwritten = try own.parts?.wal?.isWhole == true ? lineage.firstOverwrittenIndex() : nil
    let marks =
      try own.marks(isAlone: result.isAlone && overwritten == nil) + [root]
      + (result.isAlone ? marksOfOthers() : [commitWithoutQuorum])
    let known = max(marks.filter { $0 < WALReport.indexBound }.max() ?? 0, reached)
    if known > reached {
      let range = reached + 1...known
      let writes = try lineage.logs.flatMap { try $0.log().writes }.filter { write in
        range.contains(write.index) && !write.isWide
      }
      let all = try min(firstIndexAfterLoss(in: result), range.lowerBound)...known
      losses.append(HashedLoss(.lost, .entries(all), keys: Set(writes.map(\.content.key))))
      if result.isAlone { losses += try bucketChanges(in: range) }
    } else if result.isAlone, let replaced = replacedEntries {
      losses += [
        HashedLoss(.mayBeLost, .entries(replaced)),
        HashedLoss(.mayBeLost, .truncatedWrites(after: replaced.upperBound)),
      ]
    }
    let isProven = isEveryQuorumNamed(for: result)
    if !isProven,
      try own.isEndMissing(in: result, root: root) || endsWithCopy || hasCommitBehindTear(result)
    {
      losses.append(HashedLoss(.mayBeLost, .entriesAfter(known)))
    }
    if result.isAlone {
      losses += writesOfOthers + rowsOnFreePages(after: result)
      losses += try laterCommitsOfOthers(than: result, after: known)
      losses += try entriesAfterLastRow(of: result) + rowsAfterStaleTree(of: result)
    } else if losses.isEmpty {
      losses = try laterCommitsOfMember(than: result)
    }
    return losses
  }

  /// Returns the marks of the other sources with this log.
  ///
  /// The member's files from before an earlier repair show entries that this repair has given up.
  private func marksOfOthers() throws -> [UInt64] {
    try lineage.relatives.filter { $0.use == .everything }.map(\.source).filter { source in
      try source.report?.facts.memberID != own.facts.memberID
        || !lineage.own.isRepaired(since: source)
    }.flatMap { $0.report?.marks(isAlone: false) ?? [] }
  }

  /// The applied entries that only a free page still shows, because etcd has gone on without them.
  private var replacedEntries: ClosedRange<UInt64>? {
    guard let wal = own.parts?.wal, !lineage.own.damage.hasOtherHistory else { return nil }
    return own.parts?.backend?.replacedEntries(in: wal)
  }

  /// Returns the first index that etcd may have used again, at a start after the WAL had lost its end.
  private func firstIndexAfterLoss(in result: RepairResult) throws -> UInt64 {
    // No index is lost by reuse if the database is ahead of a new WAL without client requests.
    if case let log = try lineage.own.log(), log.isUnused,
      result.consistentIndex > log.runs.last?.upperBound ?? .max
    {
      return .max
    }
    let runs = own.parts?.wal?.termRuns ?? []
    let indexes = own.findings.filter { $0.problem == .snapshotAhead }.map(\.place.index)
    let ahead = own.parts?.snap?.candidates.compactMap(\.metadata)
    let term = ahead?.filter { indexes.contains($0.index) }.map(\.term).max() ?? .max
    // Restarts after the last client write add empty entries, which may reuse lost indexes.
    let written = try lineage.own.log().writes.last?.index ?? .max
    let first = runs.first { $0.term > term || $0.firstIndex > written }?.firstIndex
    return min(first ?? .max, replacedEntries?.lowerBound ?? .max)
  }

  /// Returns the last entry of a result before the first that a later leader has overwritten.
  private func lastValidIndex(of result: RepairResult) throws -> UInt64 {
    guard !lineage.relatives.isEmpty else { return result.lastIndex }
    let runs = result.termRuns
    let overwritten = try lineage.logs.compactMap { source in
      let log = try source.log()
      return log.entries.first { entry in
        let run = runs[..<runs.partitioningIndex { $0.firstIndex > entry.index }].last
        return entry.index > result.consistentIndex && log.committed.contains(entry.index)
          && entry.term > run?.term ?? .max
      }?.index
    }
    return overwritten.map { $0 - 1 }.reduce(result.lastIndex, min)
  }

  /// The entries up to a root page that may be from before a restore, or else shows a cut WAL.
  func entriesOfSuspectRoot(after result: RepairResult) throws -> [HashedLoss] {
    guard result.claim == .latest, let root = lineage.own.consistentIndex, root > result.lastIndex,
      try lineage.own.isRootSuspect()
    else { return [] }
    return [HashedLoss(.mayBeLost, .entries(result.lastIndex + 1...root))]
  }

  /// Returns the buckets other than `key` that some lost entries have changed.
  func bucketChanges(in range: ClosedRange<UInt64>) throws -> [HashedLoss] {
    var buckets = try lineage.own.log().buckets(changedBy: range.contains)
    for entry in own.parts?.wal?.keptEntries ?? [] where range.contains(entry.index) {
      if entry.payload.kind == .confChange { buckets.append(.members) }
    }
    return EtcdBucket.allCases.filter(buckets.contains).map { HashedLoss(.mayBeLost, .bucket($0)) }
  }

  /// Adds the names of the users or roles whose changes are in the WAL, but not in the result.
  func withChangedNames(_ loss: DataLoss, in result: RepairResult) throws -> DataLoss {
    guard loss.kind == .mayBeLost, case .bucket(let bucket) = loss.subject,
      bucket == .authUsers || bucket == .authRoles, let last = try lastEntry(in: bucket, of: result)
    else { return loss }
    let changes = try lineage.logs.flatMap { try $0.log().authChanges }.filter { change in
      let isPending = change.index > result.consistentIndex && change.index <= result.lastIndex
      return change.bucket == bucket && change.index > last
        && !(result.claim == .latest && isPending)
    }
    return DataLoss(loss.kind, loss.subject, keys: loss.keys + changes.compactMap(\.name))
  }

  /// Returns the last entry whose changes are in a bucket of the result; nil if that is unknown.
  private func lastEntry(in bucket: EtcdBucket, of result: RepairResult) throws -> UInt64? {
    if case .earlier(_, let index?) = result.claim { return index }
    let kept = result.buckets[bucket] ?? [:]
    let sources = [lineage.own] + lineage.relatives.filter { $0.use == .everything }.map(\.source)
    var indexes = try sources.filter { try $0.pairs(of: bucket).pairs == kept }
      .map { $0.consistentIndex ?? 0 }
    if let replay, replay.buckets[bucket] ?? [:] == kept { indexes.append(replay.index) }
    return indexes.max()
  }

  /// The changes of leases, users and roles that an earlier state gives up; they have no revision.
  private func bucketChanges(after index: UInt64) throws -> [HashedLoss] {
    let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles]
    let all = buckets.map { HashedLoss(.mayBeLost, .bucket($0)) }
    let last = ([own] + others).flatMap { $0.marks(isAlone: true) }.max() ?? 0
    guard index < .max, own.parts?.wal?.isWhole == true,
      try lineage.own.log().runs.contains(where: {
        $0.lowerBound <= index + 1 && $0.upperBound >= last
      })
    else { return all }
    let logged = try bucketChanges(in: index + 1 ... .max).map(\.subject)
    return all.filter { logged.contains($0.subject) }
  }

  /// The rows that a stale branch page may hide, if the disk has lost writes and no WAL checks them.
  private func rowsAfterStaleTree(of result: RepairResult) -> [HashedLoss] {
    guard own.findings.contains(where: { $0.problem == .metaStale }),
      let backend = own.parts?.backend, result.revision == backend.revision, result.revision < .max,
      backend.consistentIndex ?? 0 > own.parts?.wal?.lastValidIndex ?? 0
    else { return [] }
    return [HashedLoss(.mayBeLost, .unreadableRows([result.revision + 1 ... .max]))]
  }

  /// The last entries of a WAL that is dropped, if only the consistent index lies beyond it.
  ///
  /// No row then shows that they were applied, and the index itself may be damaged.
  private func entriesAfterLastRow(of result: RepairResult) throws -> [HashedLoss] {
    guard let end = own.parts?.wal?.lastValidIndex, result.consistentIndex > end,
      result.consistentIndex == lineage.own.consistentIndex,
      let last = try lineage.own.lastPut(), case let writes = try lineage.own.log().writes,
      case let candidates = writes.filter({ $0.content == last.content }).map(\.index),
      let first = candidates.first, first < end
    else { return [] }
    // If clients repeat a value, the last row may come from any such put after the last tie.
    let tied = try lineage.own.lastTiedIndex()
    let made = candidates.first { $0 >= tied } ?? first
    let lacksRows = made < end && end - made > result.revision - last.sum.main
    // If the rows of these entries had to be added, their other changes may be missing.
    let changes =
      try lacksRows || result.revision > lineage.own.revision()
      ? bucketChanges(in: first + 1...end) : []
    // Free pages and other sources may have given the result later rows than the tree has.
    guard lacksRows,
      try isOwn(result)
        || result.rows().last(where: { !$0.isTombstone })?.sum.main ?? 0 <= last.sum.main
    else { return changes }
    let keys = writes.filter { $0.index > made && !$0.isWide }
    return [HashedLoss(.mayBeLost, .entries(made + 1...end), keys: Set(keys.map(\.content.key)))]
      + changes
  }

  /// Without a WAL, nothing tells whether later rows are of an unfinished commit, or the tree is old.
  private func rowsOnFreePages(after result: RepairResult) -> [HashedLoss] {
    guard own.kind == .dataDir, own.parts?.wal?.segments.isEmpty ?? true,
      own.findings.contains(where: { $0.problem == .uncommittedRows }),
      result.revision == own.parts?.backend?.revision, result.revision < .max
    else { return [] }
    return [HashedLoss(.mayBeLost, .unreadableRows([result.revision + 1 ... .max]))]
  }

  /// Whether a hard state behind a torn write says that later entries were committed.
  ///
  /// It may be a part of that write, or the disk has lost a sector of writes that it had synced.
  private func hasCommitBehindTear(_ result: RepairResult) throws -> Bool {
    guard result.isAlone, own.parts?.wal?.hasRecordsBehindTear == true else { return false }
    return try lineage.own.log().committed.upperBound - 1 > result.lastIndex
  }

  /// Whether the log has lost its end, and now ends as a copy of the member, which may be older.
  private var endsWithCopy: Bool {
    guard let known = lastIndexBeforeMending, let wal = own.parts?.wal, known < wal.lastValidIndex
    else { return false }
    return others.compactMap(\.parts?.wal).contains {
      $0.metadata == wal.metadata && $0.lastValidIndex >= wal.lastValidIndex
    }
  }

  /// The entries that a server is still to apply, to leases, users or alarms that may be wrong.
  func pendingEntries(of result: RepairResult, after losses: [DataLoss]) throws -> [HashedLoss] {
    let buckets: [DataLoss.Subject] = [
      .bucket(.lease), .bucket(.auth), .bucket(.authUsers), .bucket(.authRoles), .bucket(.alarm),
    ]
    guard result.claim == .latest, result.consistentIndex < result.lastIndex,
      losses.contains(where: { buckets.contains($0.subject) })
    else { return [] }
    let range = result.consistentIndex + 1...result.lastIndex
    let log = try lineage.own.log()
    let writes = log.writes.filter { range.contains($0.index) }
    // No loss if these entries change no key, lease, user, role or alarm.
    if writes.isEmpty, log.runs.covers(range), log.buckets(changedBy: range.contains).isEmpty {
      return []
    }
    return [HashedLoss(.mayBeLost, .entries(range), keys: Set(writes.map(\.content.key)))]
  }

  /// Reports unapplied requests that etcd may have rejected, and that succeed once their lease is added.
  func refusedWrites(in result: RepairResult) throws -> [HashedLoss] {
    guard result.claim == .latest, let missing = own.parts?.backend?.missingLeases.map(\.lease),
      own.findings.contains(where: { $0.problem == .leaseMissing && $0.severity == .error })
    else { return [] }
    let keys = try lineage.own.keysOfRequests(refusedFor: Set(missing))
    return keys.isEmpty ? [] : [HashedLoss(.doubtful, .keptRows(.refused), keys: keys)]
  }

  /// The snapshot of a new log must have the v2 requests of all entries before it.
  private func lostV2Keys(in result: RepairResult, lacksEntries: Bool) throws -> [HashedLoss] {
    let doubt = [HashedLoss(.mayBeLost, .v2Keys)]
    let lacksWrites = try lacksEntries && result.isAlone && lineage.usesV2()
    let wal = own.parts?.wal
    let keepsLog =
      wal?.firstIndex.map { $0 == result.firstIndex }
      ?? (own.verdict != .errors && result.lastIndex == wal?.lastValidIndex)
    guard own.kind == .dataDir, !keepsLog, result.firstIndex == result.consistentIndex &+ 1 else {
      return lacksWrites ? doubt : []
    }
    let known = try V2History(of: lineage, through: result.consistentIndex)
    if result.v2KeyCount ?? .max < known.keyCount ?? 0 { return [HashedLoss(.lost, .v2Keys)] }
    let lacksEnd = result.isAlone && own.isEndMissing(in: result, root: 0)
    return known.mayDiffer || lacksWrites || known.isUsed && lacksEnd ? doubt : []
  }
}

extension SegmentSummary {
  /// Whether the records may go on at an offset whose bytes cannot be read, and none follows it.
  fileprivate func hasNoEnd(before offset: Int, _ end: WALEnd) -> Bool {
    guard offset + FrameHeader.byteCount > validByteCount || end != .clean else { return false }
    return end != .clean || offset < validByteCount + FrameHeader.byteCount
  }
}

extension TargetReport {
  /// Whether the files do not show where the history ended.
  ///
  /// A log that ends before a mark has lost its end, and nothing tells how long that was. A torn
  /// tail beyond all marks is what a power cut leaves, and no client knows of it.
  fileprivate func isEndMissing(in result: RepairResult, root: UInt64) -> Bool {
    guard kind == .dataDir else {
      return parts?.backend?.consistentIndex == nil && result.consistentIndex > 0
    }
    guard let wal = parts?.wal, let last = wal.segments.last, !wal.end.isCorrupt else {
      return true
    }
    let written = max(wal.lastValidIndex, wal.entries.writtenIndex ?? 0)
    let marks = marks(isAlone: result.isAlone) + [result.consistentIndex, root]
    if marks.contains(where: { $0 > written }) { return true }
    // A server begins the next segment as soon as one is full.
    if result.isAlone, wal.end == .clean, last.validByteCount >= SegmentEncoder.segmentByteCount {
      return true
    }
    return findings.contains { finding in
      let isInLast = finding.place.file?.hasSuffix(last.name) == true
      // A record that begins in the sector before may reach into it.
      return finding.problem == .unreadableSectors && isInLast
        && last.hasNoEnd(before: finding.place.offset ?? 0, wal.end)
    }
  }
}
