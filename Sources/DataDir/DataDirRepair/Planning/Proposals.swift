internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import WALStore

/// Makes a plan of a database and a WAL that continues it; no plan has a proof yet.
struct Proposals {
  let input: RepairInput
  /// What becomes of the other members.
  let change: MembershipChange
  /// Whether entries may be joined to a database that is kept without its WAL.
  private let mayTakeEntries: Bool

  private var report: TargetReport { input.report }
  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }
  private var fileSystem: any FileSystem { input.fileSystem }
  private var logChanges: WALChanges { input.logChanges }
  private var changesMembers: Bool { change.changesMembers }

  init(
    _ input: RepairInput,
    learnerRule: MembershipChange.LearnerRule? = nil,
    mayTakeEntries: Bool = true
  ) {
    (self.input, self.mayTakeEntries) = (input, mayTakeEntries)
    change = MembershipChange(input, learnerRule: learnerRule)
  }

  // MARK: Results that keep the log

  /// Proposes to change only single keys of the database; nil if that is not enough.
  func editPlan() throws -> RepairPlan? {
    guard report.kind == .dataDir, !changesMembers,
      !related.own.damage.isMixed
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
    // Each finding that is left must have its edit.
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
      || related.own.damage.isMixed
    guard !changesMembers, !(all + copy).isEmpty, !steps.isEmpty || !hasDatabaseError else {
      return nil
    }
    var changes = logChanges.files
    changes.add(database)
    let result = try input.checks.verify(changes)
    let isRepaired = !result.rootFindings.contains { $0.isRepairable && !$0.has(.memberRows) }
    guard result.isServable, isRepaired, result.parts?.backend != nil else {
      return nil
    }
    let edits = memberEdits(result)
    let promise = RepairPromise(result)
    var plan = plan(all.isEmpty ? copy : all, promise, changes, edits: edits)
    if !database.substitutes.isEmpty {
      plan.wipedRanges = DatabaseChoice(result)?.lostPages(after: promise.consistentIndex) ?? []
    }
    return plan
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

  // MARK: Results with a new log or a new database

  /// Proposes to join what can be read of a database with all other sources; nil if it has none.
  func joinedPlan(_ damaged: SourceReader) throws -> RepairPlan? {
    guard let path = damaged.layout.database?.path, try fileSystem.exists(path),
      damaged.damage.skippedRestore == nil
    else { return nil }
    let joined = try JoinedDatabase(damaged, in: related, on: fileSystem, progress: input.progress)
    return try plan(with: DatabaseChoice(joined))
  }

  /// Proposes to continue from a database: with the old log if that fits, or else with a new one.
  ///
  /// - Throws: ``RepairRefusal`` if the member might forget something on which the others rely.
  func plan(with database: DatabaseChoice) throws -> RepairPlan {
    var plan = RepairPlan(report, on: fileSystem, .sound)
    (plan.database, plan.changes) = (database.source, database.changes)
    var (steps, lastIndex) = (database.steps, database.index)
    if database.isOfOwnLog, isLogUsable, !changesMembers, change.learnerRule == nil {
      plan.changes.add(logChanges.files)
      (steps, lastIndex) = (logChanges.steps + steps, parts.wal?.lastValidIndex ?? 0)
    } else if report.kind == .dataDir {
      let (log, logSteps) =
        try input.choice?.newLog?(database, mayTakeEntries)
        ?? LogContinuation(input, change).continuedLog(after: database)
      (plan.log, lastIndex) = (log, log.lastIndex)
      plan.wipedRanges = database.lostPages(after: log.lastIndex)
      let needsOwnEdits =
        database.steps.isEmpty || database.isJoined && input.isOwnDatabaseUsable
      let edits = needsOwnEdits ? pairEdits + (changesMembers ? [] : memberEdits(report)) : []
      plan.edits = edits.map(\.0)
      steps += edits.map(\.1) + logSteps
      if database.term ?? log.start.term != log.start.term { plan.edits.append(position(of: log)) }
      let hasStaleMember =
        database.facts?.isOutdated(by: log.membership) == true
      if input.choice?.kept.part == .database {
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

  /// Proposes to go on from a database whose index and members must become those of the new log.
  func plan(refounding database: DatabaseChoice) throws -> RepairPlan {
    var plan = try plan(with: database)
    guard let log = plan.log else { preconditionFailure("\(report.path) keeps its WAL") }
    plan.edits = refounding(for: log)
    if database.isBumped { plan.edits.append(.bump(to: database.revision)) }
    return plan
  }

  /// Returns the changes that give a database the index and the members of a new log.
  private func refounding(for log: ContinuedLog) -> [DatabaseChange] {
    [position(of: log), .replaceMembers(log.membership, hasConfState: report.release != .v3_4)]
  }

  /// Returns the change that gives a database the index and the term of a new log.
  private func position(of log: ContinuedLog) -> DatabaseChange {
    .setPosition(index: log.start.index, term: report.release == .v3_4 ? nil : log.start.term)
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
