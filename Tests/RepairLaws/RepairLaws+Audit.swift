internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
internal import Histories
package import PropertyTesting
internal import RepairAudit
internal import Replay
internal import SchemaFormat

/// The audit alone, on results that no planner would propose.
extension RepairLaws {
  /// Returns the law that takes a key, lease, user or role out of a whole result.
  package static func audit(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("the audit names whatever is taken out of a result", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1)
      guard try Traces(cluster, DamagedFiles(cluster, choices)).firstIndex == 1 else {
        try choices.discard()
      }
      let disk = InMemoryFileSystem(cluster.files)
      disk.set("m1/member/snap/db", Array(repeating: 0, count: 16 << 10))
      let (audit, whole) = try rebuilt(on: disk)
      try choices.hold(try audit.verdict(on: whole).losses.isEmpty, "a whole result has a loss")
      for bucket in [EtcdBucket.key, .lease, .authUsers, .authRoles] {
        guard case let items = cluster.ledger.items(in: bucket), !items.isEmpty else { continue }
        let item = choices.element(of: items)
        var result = whole
        if bucket == .key {
          let key = WrittenContent(key: item.name.rawSpan).key
          (result.rowSums, result.hashKV) = (nil, nil)
          result.witnessRows = { try (whole.witnessRows?() ?? []).filter { $0.content.key != key } }
        } else {
          let names = (whole.buckets[bucket] ?? [:]).keys.sorted {
            $0.lexicographicallyPrecedes($1)
          }
          result.buckets[bucket]?[choices.element(of: names)] = nil
        }
        let losses = try audit.verdict(on: result).losses
        try choices.hold(losses.contains { $0.names(item) }, "\(item.text) is not named")
      }
    }
  }

  /// Returns the law that the audit reports committed entries which a stale leader's WAL lacks.
  package static func auditOfEntries(_ traffic: Traffic = .plain, cases: Int = 4) -> Law {
    traffic.law("the audit tells entries by their terms, too", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: .firstIsDeposed)
      let (disk, runner) = (InMemoryFileSystem(cluster.files), SerialRunner())
      let reports = try ["m1", "m2", "m3"].map { try Verifier(disk, runner: runner).verify($0) }
      let sources = try reports.compactMap {
        try Witnesses($0, on: disk, progress: SilentProgress())
      }
      var result = try RepairResult(reports[0], on: disk, runner: runner)
      let missed = cluster.ledger.writes.filter {
        $0.index <= result.lastIndex && !$0.items.isEmpty
          && reports[0].parts?.wal?.term(at: $0.index) != reports[1].parts?.wal?.term(at: $0.index)
          && reports[1].parts?.wal?.term(at: $0.index) != nil && $0.index > result.consistentIndex
      }
      guard let first = missed.first else { try choices.discard() }
      result.isAlone = true
      let audit = LossAudit(try Lineage(sources[0], Array(sources.dropFirst())))
      let isDeclared = try audit.verdict(on: result).losses.contains { loss in
        if case .entries(let range) = loss.subject { range.contains(first.index) } else { false }
      }
      try choices.hold(isDeclared, "entry \(first.index) is not declared as lost")
    }
  }

  /// Repairs `m1` from its WAL, and returns a new audit with the written result.
  private static func rebuilt(on disk: InMemoryFileSystem) throws -> (LossAudit, RepairResult) {
    let runner = SerialRunner()
    let plan = try RepairPlanner(disk, runner: runner).plan("m1")
    _ = try Repair(plan, on: disk, runner: runner).write(to: "new")
    guard let own = try Witnesses(plan.report, on: disk, progress: SilentProgress()) else {
      throw Falsified("m1 is no data directory")
    }
    let rebuild = try Replayer(disk, runner: runner, progress: SilentProgress())
      .rebuild(own.layout, path: "m1", continuing: nil, flags: ApplyFlags())
    var audit = LossAudit(try Lineage(own, []))
    audit.replay = ReplayedLog(
      rowSums: rebuild.rowSums,
      index: rebuild.lastIndex,
      buckets: rebuild.smallBuckets.mapValues { Dictionary($0.map { ($0.key, $0.value) }) { $1 } }
    )
    let report = try Verifier(disk, runner: runner).verify("new")
    return (audit, try RepairResult(report, on: disk, runner: runner))
  }
}
