internal import DataDirCheck
internal import DataDirRepair
internal import Environment
internal import Findings
package import PropertyTesting
internal import Replay

/// The laws for a repair after the server has run on damaged or repaired files.
extension RepairLaws {
  /// Returns the law for a member that has served clients after its damage.
  package static func restarted(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a repair after a start on the damage names every key that it loses", cases: cases)
    {
      choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        past: choices.element(of: [.nothing, .nothing, .branched, .forked]),
        hasTwin: choices.chance(1, in: 4),
        isKubernetes: choices.bool()
      )
      var files = DamagedFiles(cluster, choices)
      let backups = cluster.sources.filter { $0.path.hasSuffix(".db") }
      if !backups.isEmpty, choices.bool() {
        files.replaceDatabase(by: choices.element(of: backups).path)
      } else {
        files.apply(
          choices.element(of: [
            .removeDatabase, .rollBackDatabase, .losePages, .rollBackLog, .dropRecords, .cutLog,
            .removeLog,
          ])
        )
      }
      let traces = try Traces(cluster, files)
      guard let run = try SecondLife(on: &files, choices) else { try choices.discard() }
      let sources = cluster.sources.filter { $0.relation != .twin && choices.chance(1, in: 4) }
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      guard let outcome = try trial.requireRepair() else { return }
      if !files.isLogSpared, files.damages != [.removeLog], trial.oracle.beginsWithFirstWrite {
        let logged = cluster.ledger.writes[cluster.ledger.count(upTo: traces.wholeIndex)]
        try run.checkNothingChanged(
          outcome,
          loggedRevision: logged.revision,
          isTruncated: files.damages == [.cutLog]
        )
      }
      try run.check(outcome, of: trial, logged: files.isLogSpared ? traces.entries : [])
    }
  }

  /// Returns the law for a member that has served and compacted after it lost rows, beside a backup.
  package static func lostRows(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a backup shows every key that etcd has lost and compacted", cases: cases) {
      choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        past: choices.element(of: [.nothing, .restored]),
        isKubernetes: choices.bool(),
        keepsBackups: true
      )
      var files = DamagedFiles(cluster, choices)
      let sources = cluster.sources.filter { $0.relation == .own && $0.path.hasSuffix(".db") }
      let first = Int64(choices.int(in: 2...max(Int(cluster.ledger.revision), 2)))
      try files.dropRows(first...first + Int64(choices.int(in: 0...5)))
      guard let run = try SecondLife(on: &files, isAPIServer: choices.bool(), choices) else {
        try choices.discard()
      }
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      guard trial.oracle.firstLoggedCount != nil else { try choices.discard() }
      guard let outcome = try trial.requireRepair() else { return }
      // The refusal has shown the difference, and the operator has chosen the member.
      guard outcome.leftOut.isEmpty else { return }
      try run.checkEveryKey(outcome, of: trial)
    }
  }

  /// Returns the law for a member that was repaired, has served clients, and is damaged again.
  package static func repairedTwice(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("files from before a repair change no key of the next one unnamed", cases: cases) {
      choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        isKubernetes: choices.bool(),
        endsWithBackup: choices.chance(1, in: 4)
      )
      var files = DamagedFiles(cluster, choices)
      if choices.chance(3, in: 4) { files.apply(.zeroPage) }
      files.apply(choices.element(of: [.cutLog, .removeLog, .flipLog, .zeroPage]))
      try repair(&files, RepairGoal { $0.isConsistent = choices.chance(1, in: 3) }, choices)
      guard let run = try SecondLife(on: &files, choices) else {
        throw Falsified("the repaired member does not start")
      }
      try checkNextOutage(of: cluster, &files, after: run, besides: ["old"], choices)
    }
  }

  /// Returns the law for a repaired member whose database is deleted, or replaced by an older one.
  package static func undoneRepair(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a database from before a repair undoes no later write unnamed", cases: cases) {
      choices in
      let isRollback = choices.bool()
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        isKubernetes: choices.bool(),
        endsWithBackup: isRollback
      )
      var files = DamagedFiles(cluster, choices)
      var goal = RepairGoal()
      if isRollback {
        let first = max(cluster.compactRevision, 1)
        goal.moment = .revision(Int64(choices.int(in: Int(first)...Int(cluster.ledger.revision))))
      } else {
        choices.steps(1...3) { _ in files.apply(.zeroPage) }
      }
      try repair(&files, goal, choices)
      guard let run = try SecondLife(on: &files, isAPIServer: true, choices), run.hasPut else {
        try choices.discard()
      }
      let older = cluster.sources.filter { $0.path.hasSuffix(".db") }.map(\.path)
      if choices.chance(1, in: 4) {
        files.apply(.removeDatabase)
      } else {
        files.replaceDatabase(by: choices.element(of: older + ["old/member/snap/db"]))
      }
      let sources = (older + ["old"]).filter { _ in choices.chance(2, in: 3) }
        .map { LivedCluster.Source(path: $0, relation: .fork, count: 0) }
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      guard let outcome = try trial.requireRepair() else { return }
      try run.checkNothingUnnamed(outcome)
    }
  }

  /// Returns the law for a member that has served clients on an earlier copy of its files.
  package static func rolledBack(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("backups from before a rollback change no key of a repair unnamed", cases: cases) {
      choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        isKubernetes: choices.bool(),
        endsWithBackup: true
      )
      var files = DamagedFiles(cluster, choices)
      files.rollBack()
      // Without a further write, the backups simply continue the member.
      guard let run = try SecondLife(on: &files, choices), run.hasPut else { try choices.discard() }
      try checkNextOutage(of: cluster, &files, after: run, besides: [], choices)
    }
  }

  /// Damages the database of a member that has gone another way, and repairs it beside older files.
  private static func checkNextOutage(
    of cluster: LivedCluster,
    _ files: inout DamagedFiles,
    after run: SecondLife,
    besides paths: [String],
    _ choices: Choices
  ) throws {
    let healthy = try RepairPlanner(InMemoryFileSystem(files.files), runner: SerialRunner())
      .plan("m1", others: cluster.sources.map(\.path) + paths).report
    try choices.hold(
      healthy.verdict != .errors,
      "a healthy member has \(healthy.findings.map(\.problem))"
    )
    files.apply(choices.element(of: [.zeroPage, .zeroPage, .cutDatabase, .removeDatabase]))
    let sources = (cluster.sources.map(\.path) + paths).filter { _ in choices.chance(2, in: 3) }
      .map { LivedCluster.Source(path: $0, relation: .fork, count: 0) }
    let trial = try RepairTrial(cluster, files, sources: sources, choices)
    let isConsistent = choices.chance(1, in: 3)
    guard let outcome = try trial.repair({ $0.isConsistent = isConsistent }) else {
      try choices.hold(
        isConsistent || !trial.oracle.canBeRead || trial.oracle.mayLeaveChoice,
        "refused"
      )
      try choices.discard()
    }
    try run.checkNothingUnnamed(outcome)
  }

  /// Puts the repaired member in the place of `m1`, whose files become `old`.
  private static func repair(_ files: inout DamagedFiles, _ goal: RepairGoal, _ choices: Choices)
    throws
  {
    let disk = InMemoryFileSystem(files.files)
    let plan = try RepairPlanner(disk, runner: SerialRunner()).plan("m1", goal: goal)
    guard case .repair(let steps, _) = plan.verdict else { try choices.discard() }
    choices.note("first repair: \(steps.map(\.action)); loses \(plan.losses.map(\.clause))")
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: "new")
    let written = try disk.storedFiles(in: "new").map { ("m1" + $0.dropFirst(3), $1) }
    files.copyMember(to: "old")
    files.replaceMember(by: Dictionary(uniqueKeysWithValues: written))
  }
}
