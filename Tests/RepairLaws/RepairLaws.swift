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
      let cluster = try LivedCluster(choices, memberCount: 1, isOld: choices.chance(1, in: 3))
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
      let isWhole = damages.allSatisfy(\.sparesLog) && trial.hasEveryWriteInLog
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
      try trial.check(
        mustBeWhole: trial.hasEveryWriteInLog,
        [.zeroPage],
        ownServer(isForced: false)
      )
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

  /// Returns the law for the last member of three, which may be damaged, too.
  package static func survivor(cases: Int = 6) -> Law {
    Law("a member that goes on alone names every write that it loses", cases: cases) { choices in
      let cluster = try LivedCluster(choices, memberCount: 3)
      var disk = DamagedFiles(cluster.files)
      let damages = choices.bool() ? [choices.element(of: FileDamage.allCases)] : []
      for damage in damages { damage.apply(to: "m1", in: &disk, choices) }
      let others = choices.bool() ? ["m2"] : []
      let trial = try RepairTrial(cluster, disk, others: others, choices) { $0.goesOnAlone = true }
      try trial.check(
        mustBeWhole: damages.isEmpty && !others.isEmpty,
        damages,
        ownServer(isForced: false)
      )
    }
  }

  /// Returns the law for a repair that goes back to a revision.
  package static func moments(cases: Int = 12) -> Law {
    Law("a repair to a revision has its keys, and names all later changes", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, memberCount: 1, isOld: choices.chance(1, in: 3))
      var disk = DamagedFiles(cluster.files)
      if choices.chance(1, in: 3) {
        choices.element(of: FileDamage.allCases.filter(\.sparesLog)).apply(
          to: "m1",
          in: &disk,
          choices
        )
      }
      try RepairTrial.goBack(to: choices.int(in: 1...cluster.ledgers.count), cluster, disk, choices)
    }
  }

  /// Returns our own member as the server; forced, it makes itself a cluster of one.
  package static func ownServer(isForced: Bool) -> Server {
    { disk in
      // Unlike etcd, it refuses a file whose unused end is cut off; pages of zeros are no less wrong.
      let path = "new/member/snap/db"
      if try disk.exists(path), case let bytes = try disk.contents(of: path, byteCountMax: .max),
        !bytes.isEmpty
      {
        disk.set(path, bytes + [UInt8](repeating: 0, count: (1 << 16) - bytes.count % 4096))
      }
      return try keys(of: try LoneMember(in: disk, "new") { $0.forcesNewCluster = isForced })
    }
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
