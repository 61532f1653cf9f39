internal import Applying
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirRepair
package import Environment
internal import EtcdMember
internal import EtcdMessages
internal import Findings
internal import MemberDriver
package import PropertyTesting
internal import ProtoWire
internal import RepairAudit

/// Laws of `assay repair`, on the files of real members and a ledger of acknowledged writes.
package enum RepairLaws {
  /// Starts a server on the directory `new`, and returns the keys that it serves.
  package typealias Server = @Sendable (InMemoryFileSystem) throws -> LivedCluster.Ledger

  /// Returns the law for a member that is alone, with or without a backup.
  package static func alone(cases: Int = 30, server: @escaping Server = ownServer(isForced: false))
    -> Law
  {
    Law("a repair names every acknowledged write that it loses", cases: cases) { choices in
      let cluster = try LivedCluster(choices, memberCount: 1)
      var disk = DamagedFiles(cluster.files)
      var damages: [FileDamage] = []
      choices.steps(1...3) { _ in
        damages.append(choices.element(of: FileDamage.allCases))
        damages.last?.apply(to: "m1", in: &disk, choices)
      }
      let trial = try RepairTrial(
        cluster,
        disk,
        others: cluster.hasBackup ? ["backup.db"] : [],
        choices
      )
      // A log from the first entry on has every write.
      let isWhole = damages.allSatisfy(\.sparesLog) && trial.plan.report.facts.walFirstIndex == 1
      try trial.check(mustBeWhole: isWhole, damages, server)
    }
  }

  /// Returns the law for lost pages without a backup, where rows must often be joined one by one.
  package static func pages(cases: Int = 15) -> Law {
    Law("a repair of lost pages names every write that it loses", cases: cases) { choices in
      let cluster = try LivedCluster(choices, memberCount: 1, isOld: true)
      var disk = DamagedFiles(cluster.files)
      choices.steps(2...4) { _ in FileDamage.zeroPage.apply(to: "m1", in: &disk, choices) }
      let trial = try RepairTrial(cluster, disk, others: [], choices)
      let isWhole = trial.plan.report.facts.walFirstIndex == 1
      try trial.check(mustBeWhole: isWhole, [.zeroPage], ownServer(isForced: false))
    }
  }

  /// Returns the law for a member of three whose databases are damaged in different places.
  package static func withPeers(cases: Int = 8) -> Law {
    Law("a repair with the other members loses nothing that they have", cases: cases) { choices in
      let cluster = try LivedCluster(choices, memberCount: 3)
      var disk = DamagedFiles(cluster.files)
      let damage = choices.element(of: FileDamage.allCases)
      damage.apply(to: "m1", in: &disk, choices)
      let arePeersSound = choices.bool()
      for peer in ["m2", "m3"] where !arePeersSound {
        FileDamage.zeroPage.apply(to: peer, in: &disk, choices)
      }
      let trial = try RepairTrial(cluster, disk, others: ["m2", "m3"], choices)
      try trial.check(mustBeWhole: arePeersSound, [damage], ownServer(isForced: true))
    }
  }

  /// Returns our own member as the server; forced, it makes itself a cluster of one.
  package static func ownServer(isForced: Bool) -> Server {
    { try keys(of: try LoneMember(in: $0, "new") { $0.forcesNewCluster = isForced }) }
  }

  private static func keys(of member: LoneMember) throws -> LivedCluster.Ledger {
    defer { _ = Result { try member.member.stop() } }
    let request = RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
    guard case .applied(.range(let found)) = try member.ask(.request(.range(request))) else {
      throw Falsified("the member does not answer a read")
    }
    return Dictionary(uniqueKeysWithValues: found.kvs.map { ($0.key, $0.value) })
  }
}

/// The repair of member `m1`, and the comparison of what it serves with the ledger.
private struct RepairTrial {
  let cluster: LivedCluster
  let disk: InMemoryFileSystem
  let plan: RepairPlan
  let choices: Choices

  init(_ cluster: LivedCluster, _ files: DamagedFiles, others: [String], _ choices: Choices) throws
  {
    (self.cluster, self.choices, disk) = (cluster, choices, InMemoryFileSystem(files.files))
    for folder in ["m1", "m1/member", "m1/member/snap"] where try !disk.exists(folder) {
      try disk.createDirectory(folder)
    }
    let reader = DyingDisk(disk, badSectors: files.badSectors)
    plan = try RepairPlanner(reader, runner: SerialRunner()).plan("m1", others: others)
    choices.note(
      "findings: \(plan.report.groups.map(\.first.problem)); unused: \(plan.unusedPaths)"
    )
    choices.note(
      "losses: \(plan.losses.map { "\($0.kind) \($0.subject) \($0.keys.map { printable($0) })" })"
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
      let after = disk.files
      try choices.hold(before.allSatisfy { after[$0.key] == $0.value }, "a source has changed")
    }
    choices.tally("with a loss", if: plan.losesData)
    if mustBeWhole { try choices.hold(!plan.losesData, "a loss, although the files have all") }
    // The leader sends a member what its log lacks, and a forced new cluster drops what is open.
    guard cluster.memberCount == 1 || hasAllCommitted else { return }
    try compare(try server(disk), damages)
  }

  private var hasAllCommitted: Bool {
    let verifier = Verifier(disk, runner: SerialRunner())
    let ends = ["m2", "m3"].map { try? verifier.verify($0).facts.walLastIndex }
    return (try? verifier.verify("new").facts.commit) ?? 0 >= ends.compactMap { $0 }.max() ?? .max
  }

  private func compare(_ served: LivedCluster.Ledger, _ damages: [FileDamage]) throws {
    let named = Set(plan.losses.flatMap(\.keys))
    let hasUnnamed = plan.losses.contains { loss in
      switch loss.subject {
      case .entries, .entriesAfter, .revisions, .unreadableRows, .database: true
      case .rows, .keptRows, .bucket, .passwords, .v2Keys: false
      }
    }
    let keys = Set(served.keys).union(cluster.ledger.keys).subtracting(named)
    for key in keys.sorted(by: { $0.lexicographicallyPrecedes($1) })
    where served[key] != cluster.ledger[key] {
      if let value = served[key], cluster.written[key]?.contains(value) != true {
        try choices.hold(
          isUnchecked(key, damages),
          "\(printable(key)) has a value that was never written"
        )
      } else {
        try choices.hold(
          hasUnnamed || isCutUnseen(damages),
          "\(printable(key)) is lost, and not declared"
        )
      }
    }
  }

  /// Whether no file can show that a value was changed: pages have no checksums.
  private func isUnchecked(_ key: [UInt8], _ damages: [FileDamage]) -> Bool {
    guard damages.contains(.flipValue) || damages.contains(.zeroSector) else { return false }
    let first = plan.report.facts.walFirstIndex
    return first != 1 || !damages.allSatisfy(\.sparesLog)
  }

  /// Whether no file can show that the log had more: it ends after all that anything refers to.
  private func isCutUnseen(_ damages: [FileDamage]) -> Bool {
    let cuts: [FileDamage] = [.cutLog, .zeroLogTail, .removeLastSegment, .flipLog]
    let facts = plan.report.facts
    return damages.contains(where: cuts.contains) && facts.walLastIndex != nil
      && facts.walLastIndex ?? 0 >= facts.consistentIndex ?? 0
  }
}
