internal import BoltFormat
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings
internal import Replay
internal import SchemaFormat
internal import WALStore

/// The search for the repair that changes and loses least.
struct PlanSearch {
  /// The report on the damaged directory.
  let report: TargetReport
  /// Its parts.
  let parts: DirectoryParts
  /// Other members of the cluster.
  let witnesses: [Witness]
  /// File system with the directories.
  let fileSystem: any FileSystem
  /// New peer URLs of members, which are given by name or id.
  let peerURLs: [MemberRecord]
  /// Verifies the directory as it would be after some changes.
  let verify: (FileChanges) throws -> TargetReport
  /// Changes that any plan makes to a log that stays: damaged segments without use are left out, a
  /// torn write is cut off.
  private let logChanges: FileChanges
  private let logSteps: [RepairStep]

  /// Prepares a search.
  init(
    report: TargetReport,
    parts: DirectoryParts,
    witnesses: [Witness],
    fileSystem: any FileSystem,
    peerURLs: [MemberRecord] = [],
    verify: @escaping (FileChanges) throws -> TargetReport
  ) throws(FileError) {
    self.peerURLs = peerURLs
    self.report = report
    self.parts = parts
    self.witnesses = witnesses
    self.fileSystem = fileSystem
    self.verify = verify
    guard let layout = parts.layout.wal, parts.wal != nil else {
      (logChanges, logSteps) = (FileChanges(), [])
      return
    }
    let changes = WALChanges(report, try WALDirectory(fileSystem: fileSystem, path: layout.path))
    (logChanges, logSteps) = (changes.files, changes.steps(report))
  }

  func refused(_ reason: String, instead advice: String? = nil) -> RepairPlan {
    let advice = advice ?? "run the commands that `assay verify \(shellWord(report.path))` prints"
    return RepairPlan(report, .refused(RepairRefusal(reason: reason, advice: advice)))
  }
}

// MARK: - Plans that keep the log

extension PlanSearch {
  /// Looks for a plan that only cuts, leaves out, patches or copies files.
  ///
  /// - Parameter databases: The ways to get an undamaged database without writing it anew.
  /// - Returns: The plan; nil if that is not enough.
  /// - Throws: `FileError` if a file cannot be read.
  func lightPlan(_ databases: [Candidate]) throws -> RepairPlan? {
    if let plan = editPlan() { return plan }
    var candidates: [(changes: FileChanges, steps: [RepairStep])] = []
    let hasDatabaseError = report.rootFindings.contains {
      $0.concernsDatabase && $0.severity == .error
    }
    if !logChanges.isEmpty, !hasDatabaseError { candidates.append((logChanges, logSteps)) }
    for (change, step) in databases {
      var changes = logChanges
      changes.add(change)
      candidates.append((changes, logSteps + [step]))
    }
    for (changes, steps) in candidates {
      let result = try verify(changes)
      let isRepaired = !result.rootFindings.contains { $0.isRepairable && !$0.has(.memberRows) }
      guard result.isServable, isRepaired, let promise = RepairPromise(result),
        promise.lastIndex >= parts.backend?.consistentIndex ?? 0
      else { continue }
      return plan(steps, promise, changes, edits: memberEdits(result))
    }
    return nil
  }

  /// Returns a plan that only changes single keys of the database; nil if that is not enough.
  private func editPlan() -> RepairPlan? {
    var edits = memberEdits(report)
    for finding in report.rootFindings where finding.severity == .error || finding.isRepairable {
      if finding.has(.memberRows) { continue }
      guard finding.has(.deletable), let deletion = parts.backend?.deletion(at: finding.place)
      else {
        return nil
      }
      let step = RepairStep(
        "deletes \(finding.place.key ?? "a key") from bucket \(deletion.bucket)",
        proof: "no server writes such a thing"
      )
      edits.append((.delete(deletion), step))
    }
    guard !edits.isEmpty, var promise = RepairPromise(report) else { return nil }
    promise.hashKV = nil
    return plan(logSteps, promise, logChanges, edits: edits)
  }

  /// Returns the change that gives a database the members of its log; empty if it has them.
  private func memberEdits(_ result: TargetReport) -> [(DatabaseChange, RepairStep)] {
    guard result.rootFindings.contains(where: { $0.has(.memberRows) }),
      let backend = result.parts?.backend, let index = backend.consistentIndex,
      let membership = result.parts?.membership(at: index), !membership.members.isEmpty
    else { return [] }
    let step = RepairStep(
      "writes the \(membership.members.count) members of the log into the database",
      proof: "servers up to 3.5 take them from the log, too; later ones take them from the database"
    )
    return [(.replaceMembers(membership, hasConfState: report.release != .v3_4), step)]
  }

  private func plan(
    _ steps: [RepairStep],
    _ promise: RepairPromise,
    _ changes: FileChanges,
    edits: [(change: DatabaseChange, step: RepairStep)]
  ) -> RepairPlan {
    var plan = RepairPlan(report, .repair(steps + edits.map(\.step), promise))
    plan.changes = changes
    plan.edits = edits.map(\.change)
    return plan
  }

  /// Whether the database has rows that no entry of the log has made.
  ///
  /// The log may have lost its end, or the database may be that of another cluster.
  private var hasOwnRows: Bool {
    report.findings.contains(where: { $0.has(.rowsBeyondLog) })
      && !report.findings.contains(where: { $0.problem == .indexBehindRows })
  }

  /// Changes to files that may repair something, and their description.
  typealias Candidate = (changes: FileChanges, step: RepairStep)

  /// Returns the ways to get another database without writing it anew.
  func databaseChanges() throws(FileError) -> [Candidate] {
    guard report.concernsDatabase || parts.backend == nil else { return [] }
    // Going back would lose rows that the log does not have.
    var found: [Candidate] = hasOwnRows ? [] : [try olderMeta()].compactMap { $0 }
    guard let path = parts.layout.database?.path else { return found }
    for witness in witnesses {
      guard let index = witness.parts.backend?.consistentIndex else { continue }
      var changes = FileChanges()
      changes.substitutes[path] = witness.databasePath
      let step = RepairStep(
        "copies the database of \(witness.path), which is at entry \(index)",
        proof: "all members make the same database from the same entries"
      )
      found.append((changes, step))
    }
    return found
  }

  /// Returns the patch that takes the database back to the state before its last commit; nil if
  /// there is no such state.
  func olderMeta() throws(FileError) -> Candidate? {
    guard let part = parts.layout.database, parts.backend != nil,
      !report.findings.contains(where: { $0.isOne(of: [.otherTreeDamaged]) })
    else { return nil }
    let database = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    guard let active = database.activeMeta, let newer = database.metas[active],
      let older = database.metas[1 - active], older.isValid, older.txid != newer.txid
    else { return nil }
    // Both meta pages are then the same, so one is left if the next commit is interrupted.
    let offset = active * database.pageByteCount + Meta.pageOffset
    var changes = FileChanges()
    changes.patches[part.path] = FileChanges.Patch(offset: offset, bytes: older.encoded())
    let step = RepairStep(
      "takes the database back to transaction \(older.txid), the one before its last",
      proof: "its pages are whole, and the log has the entries that came after it"
    )
    return (changes, step)
  }
}

// MARK: - Plans that write a new log or a new database

extension PlanSearch {
  /// Looks for a plan with a new log or a new database.
  ///
  /// - Parameters:
  ///   - databases: The ways to get an undamaged database without writing it anew.
  ///   - rebuild: Finds out what the log leads to.
  /// - Returns: The plan, or the refusal.
  /// - Throws: `FileError` if a file cannot be read.
  func heavyPlan(
    _ databases: [Candidate],
    rebuild: () throws -> DatabaseRebuild
  ) throws -> RepairPlan {
    var refusal: RepairPlan?
    for source in try usableDatabases(databases) {
      let plan = try plan(with: source)
      guard case .refused = plan.verdict else { return plan }
      refusal = refusal ?? plan
    }
    do {
      var database = DatabaseChoice(try rebuild())
      if hasOwnRows {
        guard parts.members.count == 1 else {
          return refusal
            ?? refused(
              "the database has rows that no entry of the log has made; name another member"
            )
        }
        database.steps[0].loss = "rows of the old database that no entry of the log has made"
      }
      let plan = try plan(with: database)
      if let refusal, case .refused = plan.verdict { return refusal }
      return plan
    } catch let error as ReplayError {
      if let refusal { return refusal }
      return try salvagePlan(because: "no database can be used, and \(error.reason)")
    }
  }

  /// Returns the databases that can be used without writing them anew, the own one first.
  private func usableDatabases(_ databases: [Candidate]) throws -> [DatabaseChoice] {
    guard report.concernsDatabase || parts.backend == nil else {
      return [DatabaseChoice(report)].compactMap { $0 }
    }
    return try databases.compactMap { changes, step in
      let result = try verify(changes)
      guard !result.concernsDatabase, var choice = DatabaseChoice(result) else { return nil }
      (choice.changes, choice.steps) = (changes, [step])
      return choice
    }
  }

  func plan(with database: DatabaseChoice) throws -> RepairPlan {
    var plan = RepairPlan(report, .sound)
    plan.database = database.source
    plan.changes = database.changes
    var steps = database.steps
    if case .own = database.source, peerURLs.isEmpty {
      let edits = memberEdits(report)
      plan.edits = edits.map(\.0)
      steps += edits.map(\.1)
    }
    var lastIndex = parts.wal?.lastValidIndex ?? 0
    if case .rebuilt = database.source, isLogUsable, peerURLs.isEmpty {
      plan.changes.add(logChanges)
      if let applied = parts.backend?.consistentIndex, applied > lastIndex {
        guard parts.members.count == 1 else {
          return refused("the log ends at \(lastIndex), and the database had applied \(applied)")
        }
        steps[0].loss = "entries after \(lastIndex), which the old database says it had applied"
      }
      steps = logSteps + steps
    } else {
      do {
        let (log, logSteps) = try continuedLog(after: database)
        (plan.log, lastIndex) = (log, log.lastIndex)
        steps += logSteps
        if !peerURLs.isEmpty {
          plan.edits = [.replaceMembers(log.membership, hasConfState: report.release != .v3_4)]
          plan.mustMatchOthers = log.membership.members.count > 1
        }
      } catch let error as MissingProof {
        return refused(error.reason, instead: error.advice)
      }
    }
    let promise = RepairPromise(
      consistentIndex: database.index,
      lastIndex: lastIndex,
      revision: database.revision,
      hashKV: database.hashKV
    )
    plan.verdict = .repair(steps, promise)
    return plan
  }

  /// Whether the old log stays; a torn write is no error.
  private var isLogUsable: Bool {
    parts.wal != nil
      && !report.findings.contains { $0.severity == .error && $0.problem.layer == .wal }
  }
}
