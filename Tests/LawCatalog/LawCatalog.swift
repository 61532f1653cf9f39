internal import CoreLaws
internal import EtcdSimulation
internal import ImplementationLaws
package import PropertyTesting
internal import RepairLaws
internal import StateLaws
internal import StorageLaws

/// All laws, in the suites and under the names by which ``LawProgram`` finds them.
package enum LawCatalog {
  /// The suites, lowest layer first; each has the name that its suite of tests prints.
  ///
  /// The default number of cases suits a debug build; some suites get more here.
  package static let suites = [
    suite("keyIndex compaction", "index", compaction), suite("treeIndex", "index", index),
    suite("raft safety and liveness", "raft", RaftCatalog.laws),
    LawSuite(
      "raft in small worlds",
      SmallRaftWorld.all.map { LawSuite.Member("world \($0.name)", $0.law) }
    ),
    RaftNodeLaws.suite { try ReferenceNode($0, $1) }.times(2),
    RevisionIndexLaws.suite { ReferenceIndex() },
    suite("bolt engine", "engine", engine), suite("bolt engine under faults", "engine", faults),
    suite("freelist", "engine", freelist), suite("backend", "backend", backend).times(3),
    suite("log and snapshots", "log", log).times(6),
    suite("MVCC store", "mvcc", mvcc), suite("watch", "watch", watch),
    suite("lease", "lease", lease), suite("auth", "auth", auth),
    suite("cluster state", "cluster", cluster), suite("v2 store", "v2", storeV2),
    suite("state machine", "apply", apply).times(4), suite("member", "member", member).times(12),
    suite("replay", "replay", ["rows": ReplayLaws.rows()]),
    suite("repair under damage", "repair", repair(.plain)),
    suite("repair with varied traffic", "varied", repair(.varied)),
    suite(
      "histories of sound files",
      "kinship",
      ["kinds": HistoryLaws.relation(), "order": HistoryLaws.symmetry()]
    ),
    LawSuite(
      "cluster under faults",
      ClusterFocus.allCases.map {
        LawSuite.Member("etcd \($0)", EtcdClusterLaws.survival($0))
      }
    ).times(8),
    suite("linearizability", "histories", histories),
  ]

  /// A suite whose laws have a common first word in their names.
  private static func suite(
    _ name: String,
    _ word: String,
    _ laws: KeyValuePairs<String, Law>
  ) -> LawSuite {
    LawSuite(name, laws.map { LawSuite.Member("\(word) \($0.key)", $0.value) })
  }

  private static func repair(_ traffic: Traffic) -> KeyValuePairs<String, Law> {
    [
      "alone": RepairLaws.alone(traffic),
      "pages": RepairLaws.pages(traffic),
      "peers": RepairLaws.withPeers(traffic),
      "survivor": RepairLaws.survivor(traffic),
      "moments": RepairLaws.moments(traffic),
      "sources": RepairLaws.furtherSource(traffic),
      "consistent": RepairLaws.consistent(traffic),
      "ends": RepairLaws.ends(traffic),
      "buckets": RepairLaws.buckets(traffic),
      "mixed": RepairLaws.mixedFiles(traffic),
      "bits": RepairLaws.bits(traffic),
      "lagging": RepairLaws.laggingPeer(traffic),
      "users": RepairLaws.users(traffic),
      "deposed": RepairLaws.deposedLeader(traffic),
      "foreign": RepairLaws.foreignDatabase(traffic),
      "keep": RepairLaws.keptHistory(traffic),
      "audit": RepairLaws.tamperedResult(traffic),
      "forgotten": RepairLaws.forgottenCommit(traffic),
      "terms": RepairLaws.overwrittenRun(traffic),
      "twin": RepairLaws.foreignBase(traffic),
      "replaced": RepairLaws.replacedMember(traffic),
      "single": RepairLaws.singleDamage(traffic),
      "long": RepairLaws.longLife(traffic),
      "defragmented": RepairLaws.defragmented(traffic),
      "blackout": RepairLaws.blackout(traffic),
      "learners": RepairLaws.anySurvivor(traffic),
      "past": RepairLaws.hiddenPast(traffic),
      "restarted": RepairLaws.restarted(traffic),
      "compacted": RepairLaws.lostRows(traffic),
      "rollback": RepairLaws.rolledBack(traffic),
      "twice": RepairLaws.repairedTwice(traffic),
      "undone": RepairLaws.undoneRepair(traffic),
      "copies": RepairLaws.copies(traffic),
    ]
  }

  private static let compaction: KeyValuePairs = [
    "compaction": KeyIndexLaws.compaction(),
    "steps": KeyIndexLaws.steps(),
    "rebuilding": KeyIndexLaws.rebuilding(),
    "hashKV": KeyIndexLaws.hashKV(),
    "crashes": KeyIndexLaws.crashes(),
    "watching": KeyIndexLaws.watching(),
    "checker": KeyIndexLaws.checker(),
    "marks": KeyIndexLaws.marks(),
  ]

  private static let index: KeyValuePairs = [
    "store": KeyIndexLaws.store(),
    "tree": KeyIndexLaws.tree(),
  ]

  private static let engine: KeyValuePairs = [
    "model": BoltLaws.model(),
    "split": BoltLaws.split(),
    "merge": BoltLaws.merge(),
    "pages": BoltLaws.pages(),
    "rebuild": BoltLaws.rebuild(),
    "cursors": BoltLaws.cursors(),
    "compaction": BoltLaws.compaction(),
    "policies": BoltLaws.policies(),
  ]

  private static let faults: KeyValuePairs = [
    "crashes": BoltLaws.crashes(),
    "everyCrash": BoltLaws.everyCrash(),
    "refusals": BoltLaws.refusals(),
    "damagedMeta": BoltLaws.damagedMeta(),
  ]

  private static let freelist: KeyValuePairs = [
    "freelist": BoltLaws.freelist(),
    "storedFreelist": BoltLaws.storedFreelist(),
  ]

  private static let backend: KeyValuePairs = [
    "reads": BackendLaws.reads(),
    "durability": BackendLaws.durability(),
    "defragmentation": BackendLaws.defragmentation(),
    "snapshots": BackendLaws.snapshots(),
    "hashes": BackendLaws.hashes(),
    "sizes": BackendLaws.sizes(),
  ]

  private static let log: KeyValuePairs = [
    "durability": LogLaws.durability(),
    "damage": LogLaws.damage(),
    "snapshots": LogLaws.snapshots(),
  ]

  private static let mvcc: KeyValuePairs = [
    "history": MVCCLaws.history(),
    "limits": MVCCLaws.limits(),
    "validation": MVCCLaws.validation(),
    "members": MVCCLaws.members(),
    "durability": MVCCLaws.durability(),
    "compactions": MVCCLaws.compactions(),
  ]

  private static let watch: KeyValuePairs = [
    "guarantees": WatchLaws.guarantees(),
    "store": WatchLaws.store(),
    "ids": WatchLaws.ids(),
    "tree": WatchLaws.tree(),
  ]

  private static let lease: KeyValuePairs = [
    "clock": LeaseLaws.clock(),
    "log": LeaseLaws.log(),
    "spread": LeaseLaws.spread(),
    "keepAlive": LeaseLaws.keepAlive(),
    "queue": LeaseLaws.queue(),
  ]

  private static let auth: KeyValuePairs = [
    "log": AuthLaws.log(),
    "permissions": AuthLaws.permissions(),
    "readsAndWrites": AuthLaws.readsAndWrites(),
    "intervals": AuthLaws.intervals(),
    "snapshots": AuthLaws.snapshots(),
    "tokens": AuthLaws.tokens(),
  ]

  private static let cluster: KeyValuePairs = [
    "membership": ClusterLaws.membership(),
    "alarms": ClusterLaws.alarms(),
    "quota": ClusterLaws.quota(),
    "versions": ClusterLaws.versions(),
    "readiness": ClusterLaws.readiness(),
  ]

  private static let storeV2: KeyValuePairs = [
    "requests": StoreV2Laws.requests(),
    "watchers": StoreV2Laws.watchers(),
    "members": StoreV2Laws.members(),
  ]

  private static let apply: KeyValuePairs = [
    "determinism": ApplyLaws.determinism(),
    "bytes": ApplyLaws.bytes(),
    "crashes": ApplyLaws.crashes(),
    "leaseCrashes": ApplyLaws.leaseCrashes(),
    "fastPath": ApplyLaws.fastPath(),
    "leaseRows": ApplyLaws.leaseRows(),
    "appliers": ApplyLaws.appliers(),
    "quota": ApplyLaws.quota(),
    "storeV2": ApplyLaws.storeV2(),
    "membership": ApplyLaws.membership(),
  ]

  private static let member: KeyValuePairs = [
    "access": MemberLaws.access(),
    "membership": MemberLaws.membership(),
    "survivor": MemberLaws.survivor(),
    "leases": MemberLaws.leases(),
    "deadlines": MemberLaws.deadlines(),
    "upkeep": MemberLaws.upkeep(),
    "quota": MemberLaws.quota(),
    "corruption": MemberLaws.corruption(),
    "storeV2": MemberLaws.storeV2(),
    "releases": MemberLaws.releases(),
  ]

  private static let histories: KeyValuePairs = [
    "registers": LinearizabilityLaws.registers(),
    "texts": LinearizabilityLaws.texts(),
    "keySpaces": LinearizabilityLaws.keySpaces(),
    "longRegisters": LinearizabilityLaws.longRegisters(),
    "longTexts": LinearizabilityLaws.longTexts(),
    "longKeySpaces": LinearizabilityLaws.longKeySpaces(),
  ]
}
