internal import Environment
package import EtcdMessages
internal import PropertyTesting

/// The result of simulating a cluster.
package struct ClusterRun: Equatable, Sendable {
  /// The seed.
  package var seed: UInt64
  /// The settings, which follow from the seed.
  package var settings: String
  /// What happened.
  package var counts: ClusterCounts
  /// The law that was broken, with the evidence; nil if all held.
  package var failure: String?

  /// Creates a result.
  package init(seed: UInt64, settings: String, counts: ClusterCounts, failure: String?) {
    (self.seed, self.settings, self.counts, self.failure) = (seed, settings, counts, failure)
  }
}

/// Simulations of whole clusters under faults; each run is a function of its seed.
package struct ClusterSimulation: Equatable, Sendable {
  /// Number of founding members; nil if the seed decides.
  package var memberCount: Int?
  /// Time with faults, in simulated seconds.
  package var seconds: Int
  /// What the scenarios make likely; nil if the seed decides.
  package var focus: ClusterFocus?

  /// Highest number of members.
  package static let memberCountMax = 7
  /// Longest time with faults in seconds; many short runs find more than a long one.
  package static let secondsMax = 3_600
  /// Number of the random case that is run for each seed; case 0 would be the empty scenario.
  private static let caseNumber = 1

  /// Creates a simulation.
  package init(memberCount: Int? = nil, seconds: Int, focus: ClusterFocus? = nil) {
    (self.memberCount, self.seconds, self.focus) = (memberCount, seconds, focus)
  }

  /// Runs the cluster of a seed through its faults and until it has recovered.
  package func run(seed: UInt64) -> ClusterRun {
    let scenario = scenario(seed: seed)
    let (counts, failure, _) = scenario.run(isTraced: false)
    return ClusterRun(
      seed: seed,
      settings: "\(scenario.settings)",
      counts: counts,
      failure: failure
    )
  }

  /// Returns what happens in the run of a seed; one that breaks a law is shrunk first.
  ///
  /// - Parameters:
  ///   - seed: The seed.
  ///   - isOutOfTime: Whether to stop shrinking; asked before each run.
  /// - Returns: The events of the run, or of the smallest one found that breaks a law.
  package func trace(seed: UInt64, isOutOfTime: @escaping () -> Bool) -> ClusterTrace {
    // A smaller run must break the same law, whose name begins the failure.
    let name = run(seed: seed).failure?.prefix { $0 != ":" }
    let law = Law("a cluster keeps its laws") { choices in
      guard let name, let failure = scenario(choices).run(isTraced: false).failure else { return }
      try choices.hold(!failure.hasPrefix(name), failure)
    }
    let found = law.search(
      seed: seed,
      case: Self.caseNumber,
      shrinkRuns: .max,
      isOutOfTime: isOutOfTime
    )
    let shrunk = found.map { scenario(Choices(replaying: $0.choices)) }
    return (shrunk ?? scenario(seed: seed)).run(isTraced: true).trace
  }

  /// Returns the simulation as a law whose cases must reach some states.
  func law(_ statement: String, cases: Int, reaching: [ClusterCount]) -> Law {
    Law(statement, cases: cases, reaching: reaching.map(\.rawValue)) { choices in
      let scenario = scenario(choices)
      let (counts, failure, _) = scenario.run(isTraced: false)
      for kind in reaching { choices.sometimes(kind.rawValue, if: counts[kind] > 0) }
      guard let failure else { return }
      choices.note(scenario.run(isTraced: true).trace.story.joined(separator: "\n"))
      throw Falsified(failure)
    }
  }

  private func scenario(seed: UInt64) -> Scenario {
    scenario(Choices(seed: seed, case: Self.caseNumber))
  }

  private func scenario(_ choices: Choices) -> Scenario {
    let focus =
      focus ?? choices.weighted(ClusterFocus.allCases.map { ($0 == .survival ? 6 : 1, $0) })
    var scenario = Scenario(focus, seconds: seconds, choices)
    if let memberCount { scenario.settings.memberCount = memberCount }
    return scenario
  }
}

extension Scenario {
  /// Runs the scenario; the trace is empty unless it is asked for.
  fileprivate func run(isTraced: Bool) -> (
    counts: ClusterCounts, failure: String?, trace: ClusterTrace
  ) {
    var cluster: EtcdCluster?
    var failure: String?
    do {
      cluster = try EtcdCluster(self, isTraced: isTraced)
      try cluster?.runToEnd()
    } catch {
      failure = "\(error)"
    }
    var trace = cluster?.trace ?? ClusterTrace(settings: "\(settings)")
    if let cluster, isTraced { trace.finish(cluster.calls.all, failure: failure, at: cluster.now) }
    return (cluster?.counts ?? ClusterCounts(), failure, trace)
  }
}

// MARK: - Disks for real servers

/// What a cluster leaves when all its machines lose power.
package struct CrashedCluster: Sendable {
  /// The files of each member's data directory, by their paths in it.
  package var directories: [[String: [UInt8]]]
  /// The newest revision that any member had applied; no later one was acknowledged.
  package var revision: Int64
  /// All key-value pairs at that revision, in key order.
  package var pairs: [KeyValue]
}

extension ClusterSimulation {
  /// Runs a 3.5 cluster through its faults, and then cuts each member's power during some write.
  ///
  /// The membership does not change, and authentication stays off. Transactions do not read at past
  /// revisions: etcd 3.5.1 would apply those that were refused as compacted (etcd#18667).
  ///
  /// - Parameters:
  ///   - seed: The seed.
  ///   - peerURLs: One URL for each of the members `m1`, `m2` and so on.
  /// - Returns: The disks, and what servers that start on them must serve.
  /// - Throws: An error if a URL is invalid or a law is broken.
  package func crash(seed: UInt64, peerURLs: [String]) throws -> CrashedCluster {
    var scenario = scenario(seed: seed)
    scenario.settings.peerURLs = peerURLs
    scenario.settings.release = ScenarioSettings.release35
    (scenario.settings.changesMembers, scenario.settings.hasUsers) = (false, false)
    scenario.settings.hasPastReadsInTxns = false
    scenario.steps.removeAll { if case .fault(.damage) = $0.action { true } else { false } }
    let cluster = try EtcdCluster(scenario)
    try cluster.run(until: scenario.end * 3 / 4)
    cluster.restartsMembers = false
    for host in cluster.hosts { host.files.losePower(at: host.dice.int(in: 1...20)) }
    try cluster.run(until: scenario.end)
    return CrashedCluster(
      directories: cluster.hosts.map { $0.crashedDisk().files },
      revision: cluster.keys.last,
      pairs: cluster.keys.pairs(at: cluster.keys.last)
    )
  }
}
