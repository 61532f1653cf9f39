internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
package import Findings
package import Histories
internal import SchemaFormat
internal import WALFormat

/// Compares the result of a repair with all sources; what it finds is the loss.
///
/// Each row and entry that can be read is in the result, is superseded in it, or is a loss. Each row
/// of the result comes from that history. The audit reads the sources itself, and is told nothing
/// of how the result was made. So a mistake of a plan shows as a loss, and no plan can declare
/// itself harmless. It runs twice: on what a plan is going to write, and on the written files.
package struct LossAudit: Sendable {
  /// What an audit has found.
  package struct Verdict: Sendable {
    /// What the result lacks or may have wrong, the worst first.
    package var losses: [DataLoss] = []
    /// Whether its keys are proven to be those of the state that it is said to be.
    package var isProven = true
    /// Number of keys whose newest row can be read, and is not in the result.
    package var droppedKeyCount = 0
    /// Number of keys of lost revisions that an unproven backup has, and the result has not.
    package var omittedKeyCount = 0
    /// The keys that change because other sources outvote the member, in order; they are no loss.
    package var outvotedKeys: [[UInt8]] = []
  }

  /// What is repaired, and all other sources.
  let lineage: Lineage
  /// The report on what is repaired.
  let own: TargetReport
  /// What the member's log leads to; nil if it does not reach back, or was not applied.
  package var replay: ReplayedLog?
  /// What the WAL changes in other databases up to the member's consistent index, by their indexes.
  package var continued: [UInt64: ReplayedChanges] = [:]
  /// The last entry of its log before records of other sources were put in; nil if none were.
  package var lastIndexBeforeMending: UInt64?
  /// Whether the operator has asked for a member without the others.
  package var mayDropMembers = false
  /// The audit of the part that ``lineage`` leaves out because of its history; nil for none.
  package var setAside: SetAsideAudit?
  /// The databases of other sources that the member's WAL contradicts.
  package var refuted: [RefutedDatabase] = []

  /// Prepares an audit.
  package init(_ lineage: Lineage) {
    guard let report = lineage.own.report else { preconditionFailure("the source is not verified") }
    (self.lineage, own) = (lineage, report)
  }

  /// Reports on the other sources with the same log.
  var others: [TargetReport] {
    lineage.relatives.filter { $0.use == .everything }.compactMap(\.source.report)
  }

  /// Audits a result.
  ///
  /// - Parameter written: The result.
  /// - Returns: The verdict.
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and writes of all sources; O(1) for the member's own
  ///   sound database with its own log
  package func verdict(on written: RepairResult) throws -> Verdict {
    let result = written.withoutSkippedIndex
    var (verdict, usesOwnRows) = (Verdict(), true)
    var found = try entryLosses(of: result) + unusedSources(beside: result)
    found += try forksOfRemovedMembers(beside: result)
    if !hasNothingToCompare(result) {
      var rows = try ResultComparison(result, lineage, replay)
      found += try rows.losses() + UndoneWrites.losses(of: &rows, continued)
      (verdict.isProven, verdict.droppedKeyCount) = (rows.isProven, rows.droppedKeyCount)
      verdict.outvotedKeys = try outvotedKeys(of: rows, besides: found)
      usesOwnRows = rows.usesOwnPages || result.claim == .mixed
      if rows.isJoined, !rows.isUnproven {
        verdict.omittedKeyCount = try rows.keysOfUnprovenRows(
          in: found.flatMap(\.revisions).merged()
        ) {
          $0.use == .origin(isProven: false) || $0.mayBeWhole
        }.count
      }
      if !rows.isProven || result.claim == .mixed { found += try rows.keysOfUnusedSources() }
      if rows.isUnproven { found += try entriesOfSuspectRoot(after: result) }
      let dropped = try droppedEntries(in: result, rows)
      let lacksKeys = dropped.contains { !$0.keys.isEmpty }
      if try lacksKeys || mayBeOfOtherHistory(rows) { verdict.isProven = false }
      found += dropped
      verdict.losses = try BucketAudit(result, rows).losses()
      verdict.losses += try UndoneBuckets(result, lineage.own, continued)?.losses() ?? []
      verdict.losses += refutedParts(of: result, rows)
      found += try pendingEntries(of: result, after: verdict.losses)
      // Such a database is explained if it is taken for what the restore began with.
      let restore = lineage.own.damage.skippedRestore
      let isCopiedBackup = restore != nil && isOwn(result) && !rows.isOfOtherDirectory
      if rows.usesOwnPages || isCopiedBackup, result.consistentIndex != restore {
        verdict.losses += try unexplainedFindings(isUnchanged: isOwn(result))
      }
      let isCompacted =
        result.claim == .latest && result.compaction.scheduled > rows.bounds.compacted
      if isCompacted, found.isEmpty, verdict.losses.isEmpty {
        verdict.losses = [DataLoss(.lost, .history(before: result.compaction.scheduled))]
      }
    } else {
      found += try droppedEntries(in: result, nil)
      verdict.losses = try unexplainedFindings(isUnchanged: true)
    }
    if usesOwnRows {
      let isLossy = !found.isEmpty || !verdict.losses.isEmpty
      found += try doubtsAboutHistory(of: result, isLossy: isLossy)
    }
    // Entries that are applied to such a database undo the restore, and so does any other database.
    let isSame =
      result.revision == own.parts?.backend?.revision
      && result.consistentIndex == own.parts?.backend?.consistentIndex
    if !isSame, own.findings.contains(where: { $0.problem == .databaseRestored }) {
      verdict.losses.append(DataLoss(.changed, .database(.databaseRestored)))
    }
    verdict.losses += droppedLearners(of: result)
    found += try uncommittedWrites(in: result) + refusedWrites(in: result)
    if verdict.losses.contains(where: \.isOfAllRows) { verdict.isProven = false }
    let all = try verdict.losses + named(found, in: result) + cutEntries(in: result)
    verdict.losses = try all.map { try withChangedNames($0, in: result) }
      .reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    if let setAside = setAside ?? (usesOwnRows ? nil : auditOfEarlierTerm(beside: result)) {
      verdict.losses.removeAll(where: setAside.replaces)
      verdict.losses += try setAside.losses(of: result, members: own.facts.members).filter {
        !verdict.losses.contains($0)
      }
    }
    verdict.losses = verdict.losses.worstFirst
    return verdict
  }

  /// Returns the keys that the member's own database has lost or has wrong, and a result has.
  ///
  /// - Parameters:
  ///   - result: The result.
  ///   - renewed: Its keys whose newest row that database lacks; nil to read its rows for them.
  /// - Returns: The keys, in order.
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows; memory grows with them
  package func mendedKeys(
    of result: RepairResult,
    among renewed: [(key: [UInt8], revision: Int64)]?
  ) throws -> [[UInt8]] {
    guard !isOwn(result), var last = own.parts?.backend?.revision else { return [] }
    let old = try lineage.own.rows()
    let reached = old.rows.lazy.filter(\.isReached)
    // If the last leaf is lost, the database does not show where its rows ended.
    if !reached.isEmpty, !old.shown.contains(where: { $0.upperBound == RowWitnesses.end }) {
      last = .max
    }
    if let renewed {
      return renewed.filter { $0.revision <= last }.map(\.key)
        .sorted { $0.lexicographicallyPrecedes($1) }
    }
    let sound = Dictionary(reached.map { ($0.revision, $0.sum.crc) }) { $1 }
    var keys: Set<[UInt8]> = []
    // Ignore rows of an older database that the member has since overwritten and compacted.
    let isOlder = result.consistentIndex < lineage.own.consistentIndex ?? 0
    let compacted = isOlder ? lineage.own.compactRevision : 0
    try result.forEachRow { at, value in
      let view = ResultComparison.view(value)
      let isReplaced =
        at.revision.main <= compacted && sound[at.revision] == nil && old.shown.holds(at.revision)
      // Only the newest row of a key is what clients read.
      if at.isTombstone || isReplaced
        || sound[at.revision] == WitnessRow(at, view, in: value).sum.crc
      {
        keys.remove(value.array(view.key))
      } else if at.revision.main <= last {
        keys.insert(value.array(view.key))
      }
    }
    return keys.sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Returns the loss of the learners that a repair of the only voter removes.
  private func droppedLearners(of result: RepairResult) -> [DataLoss] {
    guard !mayDropMembers, let parts = own.parts,
      result.claim != .latest || result.isAlone
    else {
      return []
    }
    let end = parts.wal?.soundPart?.lastIndex ?? parts.wal?.lastValidIndex ?? 0
    let logged = parts.membership(at: end)
    let loaded = parts.initialMembership.members.values.filter { !logged.removed.contains($0.id) }
    let later = others.compactMap(\.parts).filter {
      parts.members.isEmpty || $0.backend?.consistentIndex ?? 0 > end
    }
    let known = parts.members + later.flatMap(\.members)
    var learners = (known + logged.members + loaded).filter(\.isLearner).map(\.id)
    for entry in parts.wal?.keptEntries ?? [] where entry.index > end {
      guard case .confChange(let change) = entry.payload, change.type == .addLearnerNode else {
        continue
      }
      learners.append(change.nodeID)
    }
    if result.claim == .latest {
      // Count only current learners that the result lists as removed.
      learners = parts.learners.map(\.id).filter(result.removedIDs.contains)
    }
    return learners.isEmpty
      ? []
      : [
        DataLoss(.lost, .bucket(.members), keys: learners.map { Array(hexadecimal($0).utf8) })
      ]
  }

  /// Whether a result has the member's own rows.
  func isOwn(_ result: RepairResult) -> Bool {
    guard let backend = own.parts?.backend, result.hasDatabase else { return !result.hasDatabase }
    return result.hashKV != nil && result.hashKV == own.facts.hashKV && result.claim == .latest
      && result.consistentIndex == backend.consistentIndex ?? 0
      && result.revision == backend.revision
  }

  /// Whether `verify` has compared the rows of a result with all that there is.
  private func hasNothingToCompare(_ result: RepairResult) -> Bool {
    guard result.hasDatabase else { return true }
    let wal = own.parts?.wal
    let keepsLog = wal?.firstIndex ?? result.firstIndex == result.firstIndex
    return isOwn(result) && lineage.relatives.isEmpty && !lineage.own.isDamaged
      && !lineage.own.damage.hasWrongRows && !lineage.own.damage.mayBeUnwritten
      && !own.findings.contains { $0.severity == .error && $0.concernsDatabase }
      && (keepsLog || wal?.soundPart == nil)
  }

  /// Errors which say that the rows as a whole are not what they should be.
  ///
  /// - Parameter isUnchanged: Whether the result has no other rows.
  /// - Returns: A loss for each.
  /// - Throws: `FileError` if the log cannot be read.
  private func unexplainedFindings(isUnchanged: Bool) throws -> [DataLoss] {
    var problems: [Problem] = [
      .revisionAboveLog, .surplusRevisions, .writesSkipped, .indexBehindRows, .databaseForeign,
      .backupDigest, .rowsUnlogged, .receivedDatabaseUnused, .databaseUnrestored,
      .restoredDataMissing,
    ]
    // In other rows, the comparison finds what is still missing.
    if isUnchanged { problems += [.revisionBelowLog, .lastWritesMissing, .tornCopy] }
    return try own.groups.compactMap { $0.causes.first { $0.isOne(of: problems) } }.filter {
      $0.severity == .error
    }
    .map { finding in
      let keys = finding.problem == .indexBehindRows ? try keysWrittenAgain() : []
      return DataLoss(.doubtful, .database(finding.problem), keys: keys)
    }
  }

  /// Returns the keys of the entries that a server applies a second time.
  private func keysWrittenAgain() throws -> Set<[UInt8]> {
    let later = try lineage.own.log().writes.filter { $0.index > lineage.own.consistentIndex ?? 0 }
    return Set(try lineage.keys(Set(later.map(\.content.key))).values)
  }

  /// Returns the sources that may be of this history, and have writes that a result cannot reach.
  private func unusedSources(beside result: RepairResult) throws -> [HashedLoss] {
    try lineage.relatives.filter { relative in
      try result.claim == .latest
        && (relative.mayHaveLaterBuckets(than: lineage.own)
          || own.verdict != .errors && isOwn(result) && relative.hasLostRows(of: lineage.own)
          || relative.isBumped(since: lineage.own, beyond: result.revision)
          || relative.mayGoOn(after: result.revision, of: lineage.own)
            && relative.source.isLater(thanEntry: result.lastIndex, revision: result.revision))
    }.map { HashedLoss(.mayBeLost, .unusedSource($0.source.path)) }
      + own.digests.filter {
        result.claim == .latest
          && ($0.mayShowLoss || mayDropMembers && $0.lastIndexOfPeer > result.lastIndex)
      }
      .map { HashedLoss(.mayBeLost, .unusedSource($0.path)) }
  }

  /// Returns what other members have written in another history, if the result goes on without them.
  private func forksOfRemovedMembers(beside result: RepairResult) throws -> [HashedLoss] {
    guard result.isAlone, let parts = own.parts else { return [] }
    let voters = parts.members.filter { !$0.isLearner }
    let owner = parts.wal?.metadata?.nodeID ?? (voters.count == 1 ? voters[0].id : nil)
    return try lineage.relatives.flatMap { relative -> [HashedLoss] in
      let id = relative.source.report?.facts.memberID.flatMap { parseHexID($0) }
      // A member that was founded anew has another id, and the same peer URL.
      let urls = relative.source.report?.parts?.owner?.peerURLs ?? []
      let isDropped =
        mayDropMembers && parts.members.count > 1 && relative.source.layout.rootPath != nil
        && parts.members.contains { ($0.peerURLs ?? []).contains(where: urls.contains) }
      // The first source does not choose between two branches that both continue it.
      guard
        isDropped || relative.rivalPath != nil
          || relative.kinship.kind == .forked && id != owner
            && parts.members.contains(where: { $0.id == id })
      else { return [] }
      let keys = try relative.keysAfterFork()
      return try
        (keys.isEmpty ? [] : [HashedLoss(.lost, .rows(of: relative.source.path), keys: keys)])
        + relative.bucketsAfterFork().map { HashedLoss(.mayBeLost, .bucket($0)) }
    }
  }

  /// Returns the outvoted keys that no loss names, in order.
  private func outvotedKeys(of rows: ResultComparison, besides losses: [HashedLoss]) throws
    -> [[UInt8]]
  {
    try keys(rows.outvotedKeys().subtracting(losses.flatMap(\.keys)), in: rows.result).values
      .sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Joins the losses of one subject, and finds their keys.
  private func named(_ losses: [HashedLoss], in result: RepairResult) throws -> [DataLoss] {
    let joined = losses.reduce(into: [HashedLoss]()) { all, loss in
      if !all.indices.contains(where: { all[$0].absorb(loss) }) { all.append(loss) }
    }
    let names = try keys(Set(joined.flatMap(\.keys)), in: result)
    return joined.map { DataLoss($0.kind, $0.subject, keys: $0.keys.compactMap { names[$0] }) }
  }

  /// Finds the keys that have some hashes.
  private func keys(_ hashes: Set<UInt64>, in result: RepairResult) throws -> [UInt64: [UInt8]] {
    var names = try lineage.keys(hashes)
    guard names.count < hashes.count else { return names }
    try result.forEachRow { _, value in
      let key = value.extracting(ResultComparison.view(value).key)
      let hash = WrittenContent(key: key).key
      if hashes.contains(hash), key.byteCount > 0 { names[hash] = key.array() }
    }
    return names
  }
}

/// A loss whose keys are known by their hashes.
struct HashedLoss {
  let kind: DataLoss.Kind
  private(set) var subject: DataLoss.Subject
  private(set) var keys: Set<UInt64>

  init(_ kind: DataLoss.Kind, _ subject: DataLoss.Subject, keys: Set<UInt64> = []) {
    (self.kind, self.subject, self.keys) = (kind, subject, keys)
  }

  /// The doubt about leases, users, roles, the auth setting, alarms and members.
  static let ofAllBuckets = [EtcdBucket.lease, .auth, .authUsers, .authRoles, .alarm, .members].map
  {
    Self(.mayBeLost, .bucket($0))
  }

  /// The revisions that it is about.
  fileprivate var revisions: [ClosedRange<Int64>] {
    switch subject {
    case .revisions(let ranges, _), .unreadableRows(let ranges): ranges
    case _: []
    }
  }

  /// Takes in another loss of the same kind and subject, or about revisions; returns whether it did.
  fileprivate mutating func absorb(_ other: HashedLoss) -> Bool {
    switch (subject, other.subject) {
    case (.revisions(let own, let count), .revisions(let more, let otherCount)):
      subject = .revisions((own + more).merged(), olderKeyCount: max(count, otherCount))
    case (.unreadableRows(let own), .unreadableRows(let more)):
      subject = .unreadableRows((own + more).merged())
    case (_, _): guard kind == other.kind, subject == other.subject else { return false }
    }
    keys.formUnion(other.keys)
    return true
  }
}

extension [DataLoss] {
  fileprivate var worstFirst: Self {
    DataLoss.Kind.allCases.flatMap { kind in filter { $0.kind == kind } }
  }
}

extension DataLoss {
  fileprivate var isOfAllRows: Bool { if case .database = subject { true } else { false } }
}
