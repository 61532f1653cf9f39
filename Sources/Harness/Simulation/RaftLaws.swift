internal import EtcdMessages
package import PropertyTesting
internal import RaftCore

/// Laws of whole clusters, for random histories.
package enum RaftLaws {
  /// How the simulation proceeds.
  package enum StepSize: Sendable {
    /// One event at a time.
    case steps
    /// Several related events at a time, which reaches rare situations sooner.
    case strides
  }

  /// Returns the law that a cluster keeps all raft laws under faults and recovers from them.
  ///
  /// - Parameters:
  ///   - gait: Whether the cluster proceeds in steps or in strides.
  ///   - count: Number of steps or strides.
  ///   - trouble: What the settings make likely, for the statement.
  ///   - adjust: Changes the drawn settings, for example to make a fault more likely.
  /// - Returns: The law.
  package static func survival(
    by gait: StepSize = .steps,
    _ count: ClosedRange<Int> = 0...200,
    about trouble: String? = nil,
    adjust: (@Sendable (inout ClusterSettings) -> Void)? = nil
  ) -> Law {
    let gaitName = gait == .steps ? "step by step" : "in strides"
    return Law(
      "a group keeps the laws of raft through faults, and recovers: \(trouble ?? gaitName)",
      cases: 1000,
      // Adjusted settings may rule these states out.
      reaching: adjust == nil ? rareStates : []
    ) { choices in
      var settings = ClusterSettings(choices)
      adjust?(&settings)
      var cluster = try SimulatedCluster(settings)
      try run(&cluster, gait, count, choices)
    }
  }

  /// Returns a law that checks only one safety property under faults.
  ///
  /// A case has any faults, or only those that cause competing candidates, or only those that leave
  /// uncommitted entries in the log of an old leader.
  package static func safety(_ property: RaftLaw) -> Law {
    let rivals: [ClusterStride] = [.electPartly, .proposePartly, .release]
    let tails: [ClusterStride] = [.propose, .elect, .isolate, .heal]
    return Law(property.statement, cases: 1000) { choices in
      var settings = ClusterSettings()
      settings.scene = choices.weighted([(1, []), (1, rivals), (2, tails)])
      if settings.scene.isEmpty { settings = ClusterSettings(choices) }
      var cluster = try SimulatedCluster(settings)
      choices.note(cluster.startTrace())
      // The other two checks stay on, because they stop endless runs.
      try RaftLaw.$judged.withValue([property, .boundedMessages, .liveness]) {
        do {
          try choices.steps(planned: 60) { _ in
            defer { show(&cluster, choices) }
            try cluster.stride(choices)
          }
        } catch let broken as BrokenRaftLaw where broken.law != property {
          try choices.discard()
        }
      }
    }
  }

  /// Returns the law that a member with bad links cannot depose the leader.
  ///
  /// With pre-vote and check-quorum, members that hear the leader refuse their votes. A member
  /// whose links are broken therefore cannot raise the term, and it follows the leader when the
  /// links work again.
  ///
  /// > Source: Ongaro, "Consensus: Bridging Theory and Practice", §4.2.3, §9.6.
  package static func stability() -> Law {
    Law("a leader that a quorum hears leads on, whatever one member does") { choices in
      var settings = ClusterSettings()
      settings.voterCount = choices.bool() ? 5 : 3
      settings.memberCount = settings.voterCount
      settings.config.preVote = true
      settings.config.checkQuorum = true
      settings.config.electionSeed = choices.below(1 << 16)
      var cluster = try SimulatedCluster(settings)
      choices.note(cluster.startTrace())
      try cluster.elect(0)
      try cluster.settle(deliveryMax: 100)
      try choices.steps(0...60) { _ in
        try cluster.disturb(by: settings.memberCount - 1, choices)
        show(&cluster, choices)
      }
    }
  }

  /// Returns the law that reads are answered within a few round trips while a quorum is healthy.
  ///
  /// Writes go on all the time, and the other members lag, crash and need snapshots. The
  /// configuration may be joint.
  ///
  /// > Source: Ongaro, "Consensus: Bridging Theory and Practice", §6.4.
  package static func reads() -> Law {
    let statement = "a leader that a quorum hears answers every read within a few round trips"
    return Law(statement, cases: 600) { choices in
      var settings = ClusterSettings(choices, memberCount: choices.bool() ? 5 : 3)
      settings.paces = []
      settings.hazards = []
      // Lagging members must not depose the leader.
      settings.config.preVote = true
      settings.config.checkQuorum = true
      settings.config.earlierBehavior.remove(.dropsEarlyReads)
      var cluster = try SimulatedCluster(settings)
      choices.note(cluster.startTrace())
      // The first reads arrive before the leader has committed anything.
      try cluster.electSlowly(0)
      if choices.bool() { try cluster.enterJoint() }
      try choices.steps(0...80) { _ in
        try cluster.keepReading(quorum: settings.memberCount / 2 + 1, choices)
        show(&cluster, choices)
      }
    }
  }

  /// Returns the law that a new member catches up by messages alone, without a timeout.
  package static func joining() -> Law {
    let statement = "a member that joins a healthy group has the whole log without a timeout"
    return Law(statement, cases: 300) { choices in
      var settings = ClusterSettings(choices)
      settings.hazards = []
      settings.paces = []
      settings.memberCount = settings.voterCount + 1
      var cluster = try SimulatedCluster(settings)
      choices.note(cluster.startTrace())
      try cluster.elect(0)
      try choices.steps(0...4) { _ in
        try cluster.propose(0)
        try cluster.settle()
        if choices.chance(1, in: 4) { try cluster.compact(0, keeping: choices.below(3)) }
        show(&cluster, choices)
      }
      defer { show(&cluster, choices) }
      try cluster.join(settings.voterCount, choices.element(of: [.addNode, .addLearnerNode]))
    }
  }

  /// Runs a random history and waits for the cluster to recover; notes all events.
  package static func run(
    _ cluster: inout SimulatedCluster,
    _ gait: StepSize,
    _ count: ClosedRange<Int>,
    _ choices: Choices
  ) throws {
    // Evaluated only when a counterexample is printed.
    choices.note(cluster.startTrace())
    defer { tally(cluster, choices) }
    do {
      if choices.bool() { try cluster.elect(0) }
      try choices.steps(count) { _ in
        switch gait {
        case .steps: try cluster.step(choices)
        case .strides: try cluster.stride(choices)
        }
        show(&cluster, choices)
      }
      try cluster.recover(choices)
    } catch let broken as BrokenRaftLaw {
      cluster.trace?.note(.broke(broken))
      show(&cluster, choices)
      throw broken
    }
  }

  private static func show(_ cluster: inout SimulatedCluster, _ choices: Choices) {
    for line in cluster.trace?.takeLines() ?? [] { choices.note(line) }
  }

  /// Labels of states that some case must reach, so that the laws are really tested.
  private static let rareStates = [
    "several elections", "crashes", "membership changes", "snapshots restored", "reads answered",
  ]

  private static func tally(_ cluster: borrowing SimulatedCluster, _ choices: Choices) {
    let statistics = cluster.statistics
    let counts = [
      statistics.elections - 2, statistics.crashes, statistics.changes, statistics.restores,
      statistics.answers,
    ]
    for (label, count) in zip(rareStates, counts) {
      choices.sometimes(label, if: count > 0)
    }
  }
}
