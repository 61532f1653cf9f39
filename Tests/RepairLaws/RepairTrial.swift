internal import Applying
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import Findings
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import RepairAudit
internal import Replay

/// The repair of member `m1`, and the comparison of what it serves with the ledger.
struct RepairTrial {
  let cluster: LivedCluster
  let disk: InMemoryFileSystem
  let plan: RepairPlan
  let choices: Choices
  private let isBackupNamed: Bool
  /// Whether the member is the only one afterwards.
  private let isAlone: Bool

  init(
    _ cluster: LivedCluster,
    _ files: DamagedFiles,
    others: [String],
    _ choices: Choices,
    _ goal: (inout RepairGoal) -> Void = { _ in }
  ) throws {
    (self.cluster, self.choices, disk) = (cluster, choices, InMemoryFileSystem(files.files))
    for folder in ["m1", "m1/member", "m1/member/snap"] where try !disk.exists(folder) {
      try disk.createDirectory(folder)
    }
    isBackupNamed = others.contains("backup.db")
    isAlone = cluster.memberCount == 1 || RepairGoal(goal).goesOnAlone
    let reader = DyingDisk(disk, badSectors: files.badSectors)
    plan = try RepairPlanner(reader, runner: SerialRunner()).plan(
      "m1",
      others: others,
      goal: RepairGoal(goal)
    )
    choices.note(
      "findings: \(plan.report.groups.map(\.first.problem)); unused: \(plan.unusedPaths)"
    )
    choices.note(
      "losses: \(plan.losses.map { "\($0.kind) \($0.subject) \($0.keys.map { printable($0) })" })"
    )
  }

  /// Whether the log has every write, or all since the backup.
  var hasEveryWriteInLog: Bool { firstLoggedRevision != nil }

  /// The revision from which on the log leads to every state; nil if nothing leads into the log.
  private var firstLoggedRevision: Int64? {
    guard let first = plan.report.facts.walFirstIndex else { return nil }
    if first == 1, !cluster.isRestored { return 1 }
    let backup = try? Verifier(disk, runner: SerialRunner()).verify("backup.db").facts
    let isNamed = backup != nil && isBackupNamed
    return isNamed && backup?.consistentIndex ?? 0 >= first - 1 ? cluster.backupRevision : nil
  }

  /// Repairs to a revision, which must be reached if the log leads to it.
  static func goBack(
    to revision: Int,
    _ cluster: LivedCluster,
    _ files: DamagedFiles,
    _ choices: Choices
  ) throws {
    choices.note("back to revision \(revision)")
    let others = cluster.hasBackup ? ["backup.db"] : []
    let trial: RepairTrial
    do {
      trial = try RepairTrial(cluster, files, others: others, choices) {
        $0.moment = .revision(Int64(revision))
      }
    } catch let error where error is LogMomentError || error is RangeError {
      choices.tally("out of reach")
      let first = try RepairTrial(cluster, files, others: others, choices).firstLoggedRevision
      return try choices.hold(revision < first ?? .max, "\(error), although the log leads there")
    }
    guard case .repair = trial.plan.verdict else {
      return try choices.hold(revision < trial.firstLoggedRevision ?? .max, "\(trial.plan.verdict)")
    }
    try Repair(trial.plan, on: trial.disk, runner: SerialRunner()).write(to: "new")
    let (served, wanted) = (
      try RepairLaws.ownServer(isForced: false)(trial.disk), cluster.ledgers[revision - 1]
    )
    let wrong = Set(served.keys).union(wanted.keys).filter { served[$0] != wanted[$0] }
    try choices.hold(
      wrong.isEmpty
        || files.files["m1/member/snap/db"] != cluster.files["m1/member/snap/db"]
          && trial.firstLoggedRevision != 1
          && wrong.allSatisfy { trial.isNeverWritten(served[$0], $0) },
      "\(wrong.count) keys are not as at revision \(revision)"
    )
    try choices.hold(
      trial.isDeclaredLost(Int64(revision) + 1),
      "the later changes are not declared"
    )
  }

  func check(mustBeWhole: Bool, _ damages: [FileDamage], _ server: RepairLaws.Server) throws {
    let before = disk.files
    switch plan.verdict {
    case .refused(let refusal):
      choices.tally("refused")
      return try choices.hold(
        !mustBeWhole,
        "refused, although the files have all: \(refusal.reason)"
      )
    case .sound:
      choices.tally("sound")
      try disk.rename("m1", to: "new")
    case .repair(let steps, _):
      choices.note("steps: \(steps.map(\.action))")
      for step in steps { choices.tally(step.name) }
      try Repair(plan, on: disk, runner: SerialRunner()).write(to: "new")
      let isSame = try before.allSatisfy { try disk.contents(of: $0, byteCountMax: .max) == $1 }
      try choices.hold(isSame, "a source has changed")
    }
    choices.tally("with a loss", if: plan.losesData)
    if mustBeWhole { try choices.hold(!plan.losesData, "a loss, although the files have all") }
    // The leader sends a member what its log lacks, and a forced new cluster drops what is open.
    guard isAlone || hasAllCommitted else { return }
    let reached = try ReplayedState.at(.end, in: ClusterHistory("new", in: disk)).revision
    try compare(try server(disk), reached: reached, damages)
  }

  private var hasAllCommitted: Bool {
    let verifier = Verifier(disk, runner: SerialRunner())
    let ends = ["m2", "m3"].map { try? verifier.verify($0).facts.walLastIndex }
    return (try? verifier.verify("new").facts.commit) ?? 0 >= ends.compactMap { $0 }.max() ?? .max
  }

  /// Every key is as acknowledged, or is named, or was last changed where a loss is declared.
  private func compare(_ served: LivedCluster.Ledger, reached: Int64, _ damages: [FileDamage])
    throws
  {
    let keys = Set(served.keys).union(cluster.ledger.keys).subtracting(plan.losses.flatMap(\.keys))
    for key in keys.sorted(by: { $0.lexicographicallyPrecedes($1) })
    where served[key] != cluster.ledger[key] {
      guard !isNeverWritten(served[key], key) else {
        try choices.hold(
          isUnchecked(key, damages),
          "\(printable(key)) has a value that was never written"
        )
        continue
      }
      let changed = cluster.changes[key] ?? 0
      let isEndLost = plan.losses.contains(where: \.isOfEntries) || isCutUnseen(damages)
      try choices.hold(
        changed > reached && isEndLost || isDeclaredLost(changed),
        "the change of \(printable(key)) at revision \(changed) is lost, and not declared"
      )
    }
  }

  private func isNeverWritten(_ value: [UInt8]?, _ key: [UInt8]) -> Bool {
    value.map { cluster.written[key]?.contains($0) != true } ?? false
  }

  private func isDeclaredLost(_ revision: Int64) -> Bool {
    plan.losses.contains { loss in
      switch loss.subject {
      case .revisions(let ranges, _), .unreadableRows(let ranges):
        ranges.contains { $0.contains(revision) }
      case .database, .mixedTimes, .unprovenSource: true
      case .entries, .entriesAfter, .writesOfOthers, .rows, .keptRows, .bucket, .passwords, .v2Keys,
        .unusedSource, .tornWrites, .unloggedRows, .history, .backup:
        false
      }
    }
  }

  /// Whether no file can show that a value was changed: pages have no checksums.
  private func isUnchecked(_ key: [UInt8], _ damages: [FileDamage]) -> Bool {
    guard damages.contains(.flipValue) || damages.contains(.zeroSector) else { return false }
    let first = plan.report.facts.walFirstIndex
    return first != 1 || cluster.isRestored || !damages.allSatisfy(\.sparesLog)
  }

  /// Whether no file can show that the log had more: it ends after all that anything refers to.
  private func isCutUnseen(_ damages: [FileDamage]) -> Bool {
    let cuts: [FileDamage] = [.cutLog, .zeroLogTail, .removeLastSegment, .flipLog]
    let facts = plan.report.facts
    return damages.contains(where: cuts.contains) && facts.walLastIndex != nil
      && facts.walLastIndex ?? 0 >= facts.consistentIndex ?? 0
  }
}
