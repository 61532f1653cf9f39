internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
package import PropertyTesting
internal import RepairProof
internal import SchemaFormat
internal import SystemIO

/// The laws for outages of whole clusters, long lives, and files that etcd ignores.
extension RepairLaws {
  /// Returns the law for one damage to a member that is alone, which counts the unproven results.
  package static func singleDamage(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a repair of one damage has the grade that it gives itself", cases: cases) {
      choices in
      let trial = try lone(choices, traffic, damageCount: 1...1)
      try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
    }
  }

  /// Returns the law for a life of more than 1,000 writes.
  package static func longLife(_ traffic: Traffic = .plain, cases: Int = 2) -> Law {
    traffic.law("a repair after a long life has the grade that it gives itself", cases: cases) {
      choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        isKubernetes: choices.bool(),
        isLong: true
      )
      var files = DamagedFiles(cluster, choices)
      choices.steps(1...3) { _ in files.apply(choices.element(of: FileDamage.allCases)) }
      let sources = cluster.sources.filter { _ in choices.bool() }
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
    }
  }

  /// Returns the law for a power cut that undoes a defragmentation, and the writes after it.
  package static func defragmented(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("a repair keeps or names the writes in the file of a defragmentation", cases: cases)
    { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1, endsWithBackup: true)
      var files = DamagedFiles(cluster, choices)
      files.undoDefragmentation()
      if choices.bool() { files.apply(choices.element(of: FileDamage.allCases)) }
      var trial = try RepairTrial(cluster, files, sources: [], choices)
      guard let outcome = try trial.requireRepair() else { return }
      // The file has what the last database had, so it is a source of that many writes.
      let index = Traces.consistentIndexes(in: cluster.files["m1/member/snap/db"] ?? []).max() ?? 0
      let count = cluster.ledger.count(upTo: index)
      trial.sources = [LivedCluster.Source(path: "db.tmp", relation: .own, count: count)]
      try trial.oracle.check(outcome)
    }
  }

  /// Returns the law for three members that lose power at once, of which one goes on alone.
  ///
  /// If their logs have holes in different places, an intact chain of entries leads to every write.
  package static func blackout(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("no write is dropped while an intact chain of entries leads to it", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3, isKubernetes: choices.bool())
      var files = DamagedFiles(cluster, choices)
      let names = ["m1", "m2", "m3"]
      for name in names {
        files.apply(
          choices.element(of: [.loseLogSector, .loseLogSector, .flipLog, .cutLog]),
          to: name
        )
        files.apply(choices.element(of: [.removeDatabase, .zeroPage, .losePages]), to: name)
      }
      let sources = choices.bool() ? cluster.peers : cluster.peers.reversed()
      var trial = try RepairTrial(cluster, files, sources: sources, choices)
      let all = try names.map { try Traces(cluster, files, of: $0) }
      let end = all.flatMap(\.entries).max() ?? 0
      let revision = cluster.ledger.writes[cluster.ledger.count(upTo: end)].revision
      if all.allSatisfy({ $0.lastIndex <= end && $0.lastRevision <= revision }) {
        trial.countTracedByAll = cluster.ledger.count(upTo: end)
      }
      guard let outcome = try trial.check(mustHaveAll: false, { $0.goesOnAlone = true }) else {
        return
      }
      let chain = Traces.lastIndex(ofChainIn: all)
      guard chain > 0, trial.traces.wholeIndex > 0 else { return }
      choices.tally(
        "the chain is longer than the member's log",
        if: chain > trial.traces.wholeIndex
      )
      let count = cluster.ledger.count(upTo: chain)
      func dropped(by outcome: RepairTrial.Outcome) -> [Ledger.Item] {
        var keys = outcome
        (keys.buckets, keys.grade) = ([.key], .earlier)
        let isKept = (count...cluster.ledger.count).contains {
          trial.oracle.wrongItems(in: keys, after: $0).isEmpty
        }
        let wrong = Set(trial.oracle.wrongItems(in: keys))
        return trial.oracle.wrongItems(in: keys, after: count).filter { item in
          // A result that keeps later rows, too, may have to guess; it then names the key.
          let isGuessed = count < cluster.ledger.count && keys.losses.contains { $0.names(item) }
          return !isKept && !isGuessed && wrong.contains(item)
            && cluster.ledger.lastChange(of: item, within: cluster.ledger.count) <= count
        }
      }
      var lost = dropped(by: outcome)
      // A salvage may guess, so then the other option must lead there.
      if !lost.isEmpty, outcome.grade == .unproven {
        lost =
          try trial.repair { ($0.goesOnAlone, $0.isConsistent) = (true, true) }.map(dropped) ?? lost
      }
      // Well-formed old pages contradict the entries, and that is no plain damage.
      choices.tally("old pages cost a write of the chain", if: !lost.isEmpty)
      try choices.hold(
        lost.isEmpty || files.damages.contains(.losePages),
        "\(lost.map(\.text)) are not as after entry \(chain)"
      )
    }
  }

  /// Returns the law for any member of a cluster that has changed: a voter, a learner, one that was
  /// removed or has received a snapshot; also after `--force-new-cluster` has failed on it.
  package static func anySurvivor(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("any member that goes on alone is whole only if it has every write", cases: cases) {
      choices in
      var cluster = try ChangingCluster(choices)
      let place = choices.int(in: 0...cluster.ids.count - 1)
      let (name, isForced) = (ChangingCluster.name(place), choices.chance(1, in: 3))
      guard cluster.files.keys.contains(where: { $0.hasPrefix(name) }) else {
        try choices.discard()
      }
      if isForced { try cluster.failToForce(place) }
      var files = DamagedFiles(cluster.files, earlier: cluster.earlierFiles, choices)
      let others = cluster.ids.indices.map(ChangingCluster.name).filter { other in
        other != name && cluster.files.keys.contains { $0.hasPrefix(other) }
          && choices.chance(1, in: 3)
      }
      for member in [name] + others where choices.chance(1, in: 3) {
        files.apply(choices.element(of: [.zeroPage, .removeDatabase, .cutDatabase]), to: member)
      }
      try files.keepIfShrunk()
      choices.note(
        "\(name)\(isForced ? ", after a forced start," : "") goes on alone, with \(others)"
      )
      let disk = InMemoryFileSystem(files.files)
      let plan = try RepairPlanner(disk, runner: SerialRunner())
        .plan(name, others: others, goal: RepairGoal { $0.goesOnAlone = true })
      guard case .repair(let steps, _) = plan.verdict else { return choices.tally("no repair") }
      choices.note("\(steps.map(\.action)); loses \(plan.losses.map(\.clause))")
      choices.tally("graded \(plan.proof?.grade ?? .unproven)")
      choices.tally(
        "a learner",
        if: cluster.members.contains { $0.id == cluster.ids[place] && $0.isLearner }
      )
      try Repair(plan, on: disk, runner: SerialRunner()).write(to: "new")
      let served = try LedgerServer.lone.serve(disk).filter { $0.key.bucket == .key }
      // Each write has a key of its own, so a state that existed is a part of the last one.
      let past = cluster.state.filter { $0.value.revision <= served.count + 1 }
      let right = plan.losesData ? past : cluster.state
      try choices.hold(
        served == right || plan.proof?.grade == .unproven,
        "\(served.count) of \(cluster.state.count) keys are served"
      )
    }
  }
}
