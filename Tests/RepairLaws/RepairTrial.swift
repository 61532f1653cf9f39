internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
internal import PropertyTesting
internal import RepairProof
internal import Replay
internal import SchemaFormat
internal import SystemIO

/// The repair of member `m1`, and a start of the result.
///
/// Of the plan only its claims are read: the grade and the losses. ``Oracle`` judges them.
struct RepairTrial {
  /// What a repair has given.
  struct Outcome {
    let served: Ledger.State
    var grade = Grade.Kind.whole
    /// The revision that the grade `earlier` names.
    var revision: Int64?
    let losses: [DataLoss]
    /// The kinds of items that must be as in the ledger.
    var buckets: Set<EtcdBucket>
    /// Whether files were written.
    var isRepaired = false
    /// The clauses that do not hold.
    var openClauses: [String] = []
    /// The sources that a refusal has named as of another history, and that were left out.
    var leftOut: [String] = []
  }

  let cluster: LivedCluster
  let files: DamagedFiles
  let choices: Choices
  /// What is named beside `m1`.
  var sources: [LivedCluster.Source]
  var server = LedgerServer.lone
  let traces: Traces
  /// The number of writes that the files of damaged members show, if each WAL ends after its marks.
  var countTracedByAll: Int?

  var ledger: Ledger { cluster.ledger }
  var oracle: Oracle { Oracle(self) }

  init(
    _ cluster: LivedCluster,
    _ files: DamagedFiles,
    sources: [LivedCluster.Source],
    _ choices: Choices
  ) throws {
    (self.cluster, self.files, self.sources, self.choices) = (cluster, files, sources, choices)
    traces = try Traces(cluster, files)
    if oracle.isForeignDatabaseUnseen { try choices.discard() }
    try files.keepIfShrunk()
  }

  /// Repairs with the loss accepted, and starts the server; nil if there is no result.
  ///
  /// It follows the advice of a refusal. In a conflict it keeps the part that clients have used last, and
  /// leaves out the other history. A member that is the only one left is told so, and its name.
  func repair(_ change: (inout RepairGoal) -> Void = { _ in }) throws -> Outcome? {
    var (goal, paths) = (RepairGoal(change), sources.map(\.path))
    var parts: [HistoryPart] = files.hasRun ? [.wal, .database] : [.database, .wal]
    let hadLearner = ledger.writes.contains { $0.items.contains { $0.bucket == .members } }
    while true {
      var refused: RepairPlan?
      if var outcome = try repair(to: goal, with: paths, &refused) {
        outcome.leftOut = sources.map(\.path).filter { !paths.contains($0) }
        return outcome
      }
      let isLast = cluster.memberCount == 1 || goal.goesOnAlone
      switch refused?.verdict {
      case .refused(.databaseConflicts), .sound: goal.keptHistory = parts.popLast()
      case .refused(.conflict(let one, _, _)):
        let isForeign = sources.contains { $0.path == one && $0.relation != .own }
        let conflicting = isForeign ? [one] : refused?.conflictingPaths ?? []
        try checkIsOfOtherHistory(conflicting, isKept: goal.keptHistory != nil)
        paths.removeAll(where: conflicting.contains)
      case .refused(.othersJoined) where isLast && !goal.goesOnAlone: goal.goesOnAlone = true
      case _ where parts.count == 1: goal.keptHistory = parts.popLast()
      case .refused(.ownerUnknown) where isLast && goal.member == nil,
        .refused(.membersUnknown) where isLast && goal.member == nil:
        goal.member = MemberRecord(id: 0, peerURLs: ["http://m1:2380"], name: "m1")
        goal.goesOnAlone = true
      case _ where isLast && !goal.goesOnAlone && (hadLearner || cluster.isForced):
        goal.goesOnAlone = true
      case _: return nil
      }
    }
  }

  /// Fails if files are said to have a conflict although all are of one history, and none is changed.
  private func checkIsOfOtherHistory(_ paths: [String], isKept: Bool) throws {
    choices.tally("a conflict")
    let isOneHistory =
      sources.allSatisfy { $0.relation == .own } && files.copiedBackup == nil && !files.hasRun
    try choices.hold(
      !isOneHistory || files.mayHaveChangedValues || isKept,
      "\(paths) are said to have another history"
    )
  }

  /// Does the same, and fails if one damage gets no result, unless the operator has a choice to make.
  func requireRepair(_ change: (inout RepairGoal) -> Void = { _ in }) throws -> Outcome? {
    if let outcome = try repair(change) { return outcome }
    try choices.hold(oracle.mayLeaveChoice || files.damages.count > 1, "refused")
    choices.tally(
      oracle.mayLeaveChoice ? "the operator must choose" : "no result after several damages"
    )
    return nil
  }

  /// Repairs, and holds the result to the ledger; it has every write if the files have.
  @discardableResult
  func check(mustHaveAll: Bool, _ change: (inout RepairGoal) -> Void = { _ in }) throws -> Outcome?
  {
    let isAlone = cluster.memberCount == 1 || RepairGoal(change).goesOnAlone
    let needsResult = mustHaveAll || isAlone && oracle.canBeRead
    guard let outcome = try needsResult ? requireRepair(change) : repair(change) else { return nil }
    if mustHaveAll { try oracle.checkAllIsKept(in: outcome) }
    try oracle.check(outcome)
    return outcome
  }

  /// No source changes, and a second repair has nothing to do.
  private func carryOut(_ plan: RepairPlan, on disk: InMemoryFileSystem) throws {
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: "new")
    for (path, bytes) in files.files {
      try choices.hold(
        try disk.contents(of: path, byteCountMax: .max) == bytes,
        "\(path) has changed"
      )
    }
    let second = try RepairPlanner(disk, runner: SerialRunner()).plan("new").verdict
    guard case .sound = second else { throw Falsified("a second repair is needed: \(second)") }
  }

  /// Logs the plan, and fails if it accuses a healthy member, or takes its database for a foreign one.
  private func examine(_ plan: RepairPlan) throws {
    choices.note(
      "findings: \(plan.report.groups.map(\.first.problem)); unused: \(plan.unusedPaths)"
    )
    if let proof = plan.proof { choices.note("\(proof.grade), but for \(proof.openClauses)") }
    for loss in plan.losses {
      choices.note("loses \(loss.clause): \(loss.keys.map { printable($0) })")
    }
    if let grade = plan.proof?.grade {
      try choices.hold(
        plan.losses.isEmpty == (grade == .whole),
        "the grade and the losses disagree"
      )
    }
    let errors = plan.report.findings.filter { $0.severity == .error && $0.has(.foundByReplay) }
    try choices.hold(
      errors.isEmpty || files.files != cluster.files || !files.damages.isEmpty,
      "a healthy member has \(errors.map(\.problem))"
    )
    let isCalledForeign = plan.report.findings.contains { $0.problem == .rowsUnlogged }
    try choices.hold(
      files.copiedBackup != nil || files.hasRun || !files.isLogSpared && !oracle.isDatabaseSpared
        || !isCalledForeign && plan.keptHistory == nil,
      "the member's own database is taken for a foreign one"
    )
  }

  private func repair(to goal: RepairGoal, with paths: [String], _ refused: inout RepairPlan?)
    throws -> Outcome?
  {
    let disk = InMemoryFileSystem(files.files)
    for folder in ["m1", "m1/member", "m1/member/snap"] where try !disk.exists(folder) {
      try disk.createDirectory(folder)
    }
    choices.note("repair with \(paths + goal.options)")
    let plan: RepairPlan
    do {
      plan = try RepairPlanner(
        DyingDisk(disk, badSectors: files.badSectors),
        runner: SerialRunner()
      )
      .plan("m1", others: paths, goal: goal)
    } catch let error where error is LogMomentError || error is RangeError || error is NotEtcd {
      choices.note("\(error)")
      return nil
    }
    try examine(plan)
    var isRepaired = false
    switch plan.verdict {
    case .refused(let refusal):
      refused = plan
      choices.tally("refused")
      choices.note("refused: \(refusal.reason)")
      return nil
    // The files are from before the forced start, and the plan says that they need a quorum.
    case _
    where cluster.isForced && !goal.goesOnAlone && oracle.loggedCount < ledger.count
      && plan.report.facts.members.count(where: { !$0.isLearner }) > 1:
      return nil
    // The operator has copied the database, so follow the warning's advice to use `--keep`.
    case .sound
    where files.copiedBackup != nil && plan.report.findings.contains(where: \.advisesKeep):
      refused = plan
      return nil
    case .sound:
      choices.tally("sound")
      try disk.rename("m1", to: "new")
    case .repair(let steps, _):
      choices.note("steps: \(steps.map(\.action))")
      for step in steps { choices.tally(step.name) }
      choices.tally("graded \(plan.proof?.grade ?? .unproven)")
      try carryOut(plan, on: disk)
      isRepaired = true
    }
    return Outcome(
      served: try server.serve(disk),
      grade: plan.proof?.grade ?? (isRepaired ? .unproven : .whole),
      revision: plan.proof.flatMap { Grade($0).revision },
      losses: plan.losses,
      buckets: server.buckets.subtracting(goal.goesOnAlone ? [.members] : []),
      isRepaired: isRepaired,
      openClauses: isRepaired ? plan.proof?.openClauses ?? [] : []
    )
  }
}

extension Finding {
  fileprivate var advisesKeep: Bool { consequence.contains("--keep wal") }
}

extension Proof {
  /// The clauses that do not hold.
  var openClauses: [String] { Clause.allCases.filter { outcome(of: $0) != .holds }.map(\.rawValue) }
}
