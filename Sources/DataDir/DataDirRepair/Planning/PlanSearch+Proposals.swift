internal import BoltFormat
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import Replay
internal import SchemaFormat
internal import WALStore

// MARK: - Results that keep the log

extension PlanSearch {
  /// Proposes to change only single keys of the database; nil if that is not enough.
  func editPlan() throws -> RepairPlan? {
    guard scope == .everything, report.kind == .dataDir, !changesMembers,
      !lineage.own.damage.isMixed
    else { return nil }
    // At the index of an entry that a forced start has replaced, the WAL has other members.
    let index = parts.backend?.consistentIndex ?? 0
    if parts.wal?.entries.droppedByForce.contains(where: { $0.indexes.contains(index) }) == true {
      return nil
    }
    let edits = memberEdits(report) + pairEdits
    let rest = report.rootFindings.filter {
      ($0.severity == .error || $0.isRepairable) && !$0.has(.memberRows)
    }
    guard !edits.isEmpty, parts.backend != nil, rest.count == pairEdits.count else { return nil }
    var promise = RepairPromise(report)
    promise.hashKV = nil
    return plan(logChanges.steps, promise, logChanges.files, edits: edits)
  }

  /// Edits of single key-value pairs in the member's database, one for each finding they fix.
  private var pairEdits: [(DatabaseChange, RepairStep)] {
    report.rootFindings.compactMap { finding in
      if finding.problem == .leaseMissing, finding.severity == .error,
        let ids = parts.backend?.missingLeases.map(\.lease)
      {
        return (.addLeases(ids), .addLeases(count: ids.count))
      }
      guard finding.has(.deletable), finding.severity == .error || finding.isRepairable,
        let deletion = parts.backend?.deletion(at: finding.place)
      else { return nil }
      return (
        .delete(deletion),
        .delete(key: finding.place.key?.description ?? "a key", bucket: deletion.bucket)
      )
    }
  }

  /// Proposes to only cut, leave out, patch or copy files.
  ///
  /// - Parameters:
  ///   - database: Changes to the database.
  ///   - steps: Their description.
  /// - Returns: The proposal; nil if errors would remain.
  /// - Throws: `FileError` if a file cannot be read.
  func keepingLog(_ database: FileChanges, _ steps: [RepairStep]) throws -> RepairPlan? {
    let copy = report.hasUnreadableSectors ? [RepairStep.copyReadable] : []
    let all = logChanges.steps + steps
    let hasDatabaseError =
      report.rootFindings.contains { $0.concernsDatabase && $0.severity == .error }
      || scope == .everything && lineage.own.damage.isMixed
    guard !changesMembers, !(all + copy).isEmpty, !steps.isEmpty || !hasDatabaseError else {
      return nil
    }
    var changes = logChanges.files
    changes.add(database)
    let result = try checks.verify(changes)
    let isRepaired = !result.rootFindings.contains { $0.isRepairable && !$0.has(.memberRows) }
    guard result.isServable, scope == .log || isRepaired && result.parts?.backend != nil else {
      return nil
    }
    let edits = scope == .log ? [] : memberEdits(result)
    return plan(all.isEmpty ? copy : all, RepairPromise(result), changes, edits: edits)
  }

  /// Returns the change that gives a database the members of its log; empty if it has them.
  private func memberEdits(_ result: TargetReport) -> [(DatabaseChange, RepairStep)] {
    guard result.kind == .dataDir, result.rootFindings.contains(where: { $0.has(.memberRows) }),
      let backend = result.parts?.backend, let index = backend.consistentIndex,
      let membership = result.parts?.membership(at: index), !membership.members.isEmpty
    else { return [] }
    let change = DatabaseChange.replaceMembers(membership, hasConfState: report.release != .v3_4)
    return [(change, .replaceMembers(count: membership.members.count))]
  }

  private func plan(
    _ steps: [RepairStep],
    _ promise: RepairPromise,
    _ changes: FileChanges,
    edits: [(change: DatabaseChange, step: RepairStep)]
  ) -> RepairPlan {
    var plan = RepairPlan(report, on: fileSystem, .repair(steps + edits.map(\.step), promise))
    plan.changes = changes
    plan.edits = edits.map(\.change)
    return plan
  }
}

// MARK: - Databases

extension PlanSearch {
  /// Whether the member's database can stay as it is.
  var isOwnDatabaseUsable: Bool {
    guard report.kind == .dataDir else { return false }
    return !report.concernsDatabase && parts.backend != nil && !lineage.own.damage.isMixed
  }

  /// Returns the undamaged databases of the sources with the same log, the newest first.
  func databasesOfPeers(areFar: Bool) throws -> [DatabaseChoice] {
    try databases(of: peers.filter { $0.relative.source.isFar == areFar })
  }

  /// Returns the undamaged databases of some sources, the newest first.
  func databases(of sources: [Source]) throws -> [DatabaseChoice] {
    try sources.filter(\.hasSoundDatabase).compactMap { source in
      guard let index = source.parts.backend?.consistentIndex,
        !source.report.findings.contains(where: { $0.severity == .error && $0.has(.deletable) })
      else { return nil }
      let step = RepairStep.copyDatabase(from: source.report.path, index: index)
      return DatabaseChoice(source.report, try substitution(by: source.report), [step])
    }.ordered { $0.index > $1.index }
  }

  /// Returns the databases with which a restore may have begun the log, the proven ones first.
  ///
  /// The member's own is among them if it has no row of its log: the backup was copied over it.
  /// Of those without a proof, only the ones count that fit best: by the transactions of the log,
  /// and then by their leases, users and roles. Backups come first, and of them the newest.
  func origins() throws -> [DatabaseChoice] {
    let own = lineage.own
    guard report.kind == .dataDir, let index = try own.log().restoreIndex else { return [] }
    func named(isProven: Bool) -> [Witnesses] {
      sources.filter { $0.relative.use == .origin(isProven: isProven) && $0.hasSoundDatabase }
        .ordered { $0.parts.backend?.consistentIndex ?? 0 > $1.parts.backend?.consistentIndex ?? 0 }
        .ordered { $0.parts.backend?.revision ?? 0 > $1.parts.backend?.revision ?? 0 }
        .map(\.relative.source).ordered { $0.isSealed && !$1.isSealed }
    }
    let isCopied =
      try own.damage.skippedRestore != nil
      || parts.backend?.consistentIndex ?? 0 > index && own.hasNoRowOfItsLog()
    let proven = named(isProven: true)
    let all = try (proven + named(isProven: false) + (isCopied ? [own] : [])).map {
      (source: $0, fit: try OriginFit($0, under: own))
    }
    let best = all.compactMap(\.fit?.score).max()
    let likely = all.filter { $0.fit?.score == best }.map(\.source)
    let fitting = try likely.filter { try OriginBuckets($0).fit(own) != .contradicted }
    var chosen = fitting.isEmpty ? likely : fitting
    // If nothing tells them apart, the copied backup is the most likely one.
    if chosen.contains(where: { $0 === own }) {
      try chosen.removeAll {
        try $0.report?.facts.hashKV != report.facts.hashKV
          || !OriginBuckets($0).isSame(as: OriginBuckets(own))
      }
    }
    chosen += proven
    let compacted = parts.wal?.compactions.map(\.revision).first {
      (1..<MemberCommands.plausibleRevisionBound).contains($0)
    }
    return try all.compactMap { source, fit in
      guard let origin = source.report, chosen.contains(where: { $0 === source }) else {
        return nil
      }
      let revision = origin.parts?.backend?.revision ?? 1
      var bump = fit?.bump ?? 0
      // A compaction past all writes suggests a bump. Use an upper bound, so no revision goes back.
      if bump == 0, !proven.contains(where: { $0 === source }), let compacted,
        compacted - revision > parts.wal?.lastKnownIndex ?? .max
      {
        bump = compacted - revision
      }
      var choice = DatabaseChoice(
        origin: try substitution(by: origin),
        .restoreAgain(from: origin.path, index: index, bump: bump),
        index: index,
        revision: revision + bump
      )
      choice.isBumped = bump > 0
      return choice
    }
  }

  /// Returns the changes that put the database of a source in the place of the member's.
  private func substitution(by source: TargetReport) throws(FileError) -> FileChanges {
    guard let path = parts.layout.database?.path, let file = source.parts?.layout.database?.path
    else { return FileChanges() }
    var changes = try withoutDigest(file, as: path)
    changes.substitutes[path] = file
    return changes
  }

  /// Returns the cut that takes the SHA-256 off a backup, which would not match after a change.
  private func withoutDigest(_ file: String, as path: String)
    throws(FileError) -> FileChanges
  {
    var changes = FileChanges()
    let byteCount = try fileSystem.status(file).byteCount
    if byteCount % 512 == 32 { changes.cuts[path] = byteCount - 32 }
    return changes
  }

  /// Returns the state of a damaged database before its last commit; nil if it is damaged, too.
  func olderState() throws -> DatabaseChoice? {
    guard !isOwnDatabaseUsable, let part = parts.layout.database, parts.backend != nil,
      !report.findings.contains(where: { $0.isOne(of: [.otherTreeDamaged, .databaseUnrestored]) })
    else { return nil }
    let database = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    guard let active = database.activeMeta, let newer = database.metas[active],
      let older = database.metas[1 - active], older.isValid, older.txid != newer.txid
    else { return nil }
    // Both meta pages are then the same, so one is left if the next commit is interrupted.
    let offset = active * database.pageByteCount + Meta.pageOffset
    var changes = try withoutDigest(part.path, as: part.path)
    changes.patches[part.path] = FileChanges.Patch(offset: offset, bytes: older.encoded())
    guard try checks.isDatabaseSound(changes) else { return nil }
    var all = logChanges.files
    all.add(changes)
    let result = try checks.verify(all)
    // Such a state can be so old that a server takes a `.snap.db` file instead.
    guard !result.concernsDatabase, result.parts?.layout.database == part,
      !result.findings.contains(where: { $0.problem == .keyBounds })
    else { return nil }
    return DatabaseChoice(result, changes, [.olderState(transaction: UInt64(older.txid))])
  }

  /// Proposes to join what can be read of a database with all other sources; nil if it has none.
  func joinedPlan(_ damaged: Witnesses) throws -> RepairPlan? {
    guard let path = damaged.layout.database?.path, try fileSystem.exists(path),
      damaged.damage.skippedRestore == nil
    else { return nil }
    let joined = try JoinedDatabase(damaged, in: lineage, on: fileSystem, progress: progress)
    return try plan(with: DatabaseChoice(joined))
  }
}

// MARK: - Results with a new log or a new database

extension PlanSearch {
  /// Proposes to continue from a database: with the old log if that fits, or else with a new one.
  ///
  /// - Throws: ``RepairRefusal`` if the member might forget something on which the others rely.
  func plan(with database: DatabaseChoice) throws -> RepairPlan {
    var plan = RepairPlan(report, on: fileSystem, .sound)
    (plan.database, plan.changes) = (database.source, database.changes)
    var (steps, lastIndex) = (database.steps, database.index)
    if database.isOfOwnLog, isLogUsable, !changesMembers, learnerRule == nil {
      plan.changes.add(logChanges.files)
      (steps, lastIndex) = (logChanges.steps + steps, parts.wal?.lastValidIndex ?? 0)
    } else if report.kind == .dataDir {
      let (log, logSteps) = try choice?.newLog?(database, isLinked) ?? continuedLog(after: database)
      (plan.log, lastIndex) = (log, log.lastIndex)
      plan.wipedRanges = database.lostPages(under: log)
      let isOwn =
        (database.steps.isEmpty || database.isJoined && isOwnDatabaseUsable) && scope == .everything
      let edits = isOwn ? pairEdits + (changesMembers ? [] : memberEdits(report)) : []
      plan.edits = edits.map(\.0)
      steps += edits.map(\.1) + logSteps
      if database.term ?? log.start.term != log.start.term { plan.edits.append(position(of: log)) }
      let hasStaleMember =
        (scope == .everything || parts.wal?.entries.droppedByForce.isEmpty == false)
        && database.facts?.isOutdated(by: log.membership) == true
      if choice?.kept.part == .database {
        plan.edits += refounding(for: log)
      } else if changesMembers || log.dropsMemberChanges || database.isJoined || hasStaleMember {
        plan.edits.append(.replaceMembers(log.membership, hasConfState: report.release != .v3_4))
        plan.mustMatchOthers = changesMembers && log.membership.members.count > 1
      }
    }
    let promise = RepairPromise(
      consistentIndex: plan.log?.start.index ?? database.index,
      lastIndex: lastIndex,
      revision: database.revision,
      hashKV: pairEdits.isEmpty ? database.hashKV : nil
    )
    plan.verdict = .repair(steps, promise)
    return plan
  }

  /// Whether the old log and its snapshots can stay; a torn write is no error.
  private var isLogUsable: Bool {
    guard let wal = parts.wal else { return false }
    let isAhead = parts.snap?.candidates.contains { $0.metadata?.index ?? 0 > wal.lastValidIndex }
    return isAhead != true
      && !report.findings.contains { finding in
        finding.severity == .error
          && !finding.isOne(of: [.databaseBehindSnapshot, .receivedDatabaseUnused])
          && [.wal, .snap].contains(finding.problem.layer)
      }
  }
}
