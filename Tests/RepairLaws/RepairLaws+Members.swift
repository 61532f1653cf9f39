internal import DataDirRepair
package import PropertyTesting
internal import SchemaFormat

/// The laws for a member of three.
extension RepairLaws {
  /// Returns the law for a member of three whose databases are damaged in different places.
  package static func withPeers(_ traffic: Traffic = .plain, cases: Int = 8) -> Law {
    traffic.law("a repair with the other members loses nothing that they have", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3)
      var files = DamagedFiles(cluster, choices)
      files.apply(choices.element(of: FileDamage.allCases))
      let arePeersSound = choices.bool()
      for peer in ["m2", "m3"] where !arePeersSound { files.apply(.zeroPage, to: peer) }
      var trial = try RepairTrial(cluster, files, sources: cluster.peers, choices)
      trial.server = .rejoined(cluster.files)
      try trial.check(mustHaveAll: arePeersSound)
    }
  }

  /// Returns the law for a damaged member that was a quorum with only one of the two others.
  package static func laggingPeer(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("a repaired member forgets no entry that a quorum relies on", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: .thirdLags)
      var files = DamagedFiles(cluster, choices)
      files.apply(choices.element(of: [.cutLog, .zeroLogTail, .flipLog, .removeLog, .dropRecords]))
      if choices.bool() { files.apply(.removeDatabase) }
      if choices.bool() { files.apply(choices.element(of: FileDamage.ofDatabase)) }
      var trial = try RepairTrial(cluster, files, sources: cluster.peers, choices)
      trial.server = .rejoined(cluster.files, startsSecond: false)
      // A member that catches up raises its own alarm when it applies a refused put.
      trial.server.buckets.remove(.alarm)
      try trial.check(mustHaveAll: true)
    }
  }

  /// Returns the law for the last member of three, which may be damaged, too.
  package static func survivor(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("a member that goes on alone names every write that it loses", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3)
      var files = DamagedFiles(cluster, choices)
      if choices.bool() { files.apply(choices.element(of: FileDamage.allCases)) }
      let sources = choices.bool() ? [cluster.peers[0]] : []
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      try trial.check(mustHaveAll: files.damages.isEmpty && !sources.isEmpty) {
        $0.goesOnAlone = true
      }
    }
  }

  /// Returns the law for a former leader whose last entries the others have overwritten.
  package static func deposedLeader(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("a repair keeps no entry that a later leader has overwritten", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: .firstIsDeposed)
      var files = DamagedFiles(cluster, choices)
      if choices.bool() { files.apply(choices.element(of: FileDamage.ofDatabase)) }
      var trial = try RepairTrial(cluster, files, sources: cluster.peers, choices)
      let goesOnAlone = choices.bool()
      if !goesOnAlone { trial.server = .rejoined(cluster.files) }
      trial.server.buckets.remove(.alarm)
      try trial.check(mustHaveAll: true) { $0.goesOnAlone = goesOnAlone }
    }
  }
}
