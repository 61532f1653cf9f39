internal import ClientEngine
internal import EtcdMessages
internal import EtcdSimulation
internal import GRPCFormat
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

/// Carries out one plan with real servers: the faults, the recovery, and the verdict.
struct PlanRun {
  private let plan: Plan
  private let cluster: LiveCluster
  private let workload: Workload
  private let waiter: Waiter

  private var calls: LiveCalls { workload.calls }
  /// The sender of the requests before and after the faults.
  private var first: Sender { Sender(client: 0, member: cluster.members[0]) }

  init(_ plan: Plan, _ cluster: LiveCluster, isInterrupted: @escaping () -> Bool) {
    (self.plan, self.cluster) = (plan, cluster)
    workload = Workload(cluster, plan)
    waiter = Waiter(cluster: cluster, calls: workload.calls, isInterrupted: isInterrupted)
  }

  /// Runs it to its end.
  ///
  /// - Throws: ``ChaosError`` if the cluster does not start, or a signal has come.
  func run() throws -> ChaosRun {
    defer {
      workload.watches.close()
      cluster.close()
    }
    try start()
    let begin = cluster.now
    let isRecovered = try plan.episodes.isEmpty ? runSteps() : runEpisodes()
    var counts = TrafficCounts()
    (counts.clusterCount, counts.milliseconds) = (1, cluster.now - begin)
    if isRecovered { try finishTraffic() }
    (counts.servedCount, counts.eventCount) = (calls.servedCount, workload.watches.eventCount)
    if let guest = workload.guest {
      (counts.permittedCount, counts.deniedCount) = (guest.permittedCount, guest.deniedCount)
    }
    workload.watches.close()
    for member in cluster.members { member.end() }
    // `verify` accepts a member that lags, so there is no need to wait until all have caught up.
    if isRecovered { try cluster.verify(cluster.members) }
    let isDecided = calls.judge(with: workload.watches)
    let breaches = Self.causes(among: cluster.breaches)
    cluster.trace.finish(
      failure: breaches.isEmpty
        ? nil : breaches.map { "\($0.law.rawValue): \($0.evidence)" }.joined(separator: "\n"),
      at: cluster.now
    )
    return ChaosRun(
      breaches: breaches,
      trace: cluster.trace,
      stepCount: plan.stepCount,
      isShort: plan.stepCount <= (plan.episodes.isEmpty ? 30 : 2),
      counts: counts,
      isDecided: isDecided,
      faultCounts: cluster.faultCounts
    )
  }

  /// Starts the members, and creates the first key and the users.
  private func start() throws {
    for member in cluster.members { try cluster.start(member) }
    guard try waiter.wait(until: { cluster.members.allSatisfy(\.isServing) }) else {
      let silent = cluster.members.first { !$0.isServing }
      throw ChaosError(
        message:
          "\(silent?.server.path ?? "") does not serve after \(Waiter.stageSeconds) s: \(silent?.lastWords ?? "")"
      )
    }
    // Without any key, etcd's hashes depend on how far a compaction has got.
    _ = try waiter.isServed(.put(.with { $0.key = Array("first".utf8) }), by: first.member)
    guard let guest = workload.guest else { return }
    for request in Guest.setup {
      var reason = "no answer"
      let isDone = try waiter.insist(at: first.member) { done in
        guest.administer(request, from: first) { failure in
          reason = failure?.error.message ?? ""
          done(failure == nil || reason.hasSuffix("already exists"))
        }
      }
      if isDone { continue }
      throw ChaosError(
        message:
          "\(first.member.server.path) does not serve '\(request.text)': \(reason); --traffic can leave users out",
        lacksUsers: true
      )
    }
  }

  /// If a known bug has made the members diverge, drops the breaches that may be its consequences.
  private static func causes(among breaches: [Breach]) -> [Breach] {
    let diverging: [KnownBug?] = [
      .skippedEntry, .staleIndex, .refusedWrite, .unwrittenEntry, .stalePermissions, .lostRevision,
      .replacedDatabase,
    ]
    // The snapshot that a power cut takes back has no number among the known bugs.
    let first = breaches.first {
      diverging.contains($0.bug) || $0.symptom == "snap.received-unused"
    }
    guard let first else { return breaches }
    return breaches.filter { $0 == first || $0.bug != nil && !diverging.contains($0.bug) }
  }

  /// Takes the steps at their times; returns whether all members serve afterwards.
  private func runSteps() throws -> Bool {
    let scenario = plan.scenario
    let shift = 100 - (scenario.steps.map(\.time).min() ?? 0)
    for step in scenario.steps { cluster.after(step.time + shift) { take(step) } }
    let end = cluster.now + (scenario.steps.isEmpty ? 0 : scenario.end + shift - 800)
    try waiter.wait { cluster.now >= end }
    return try waiter.recover()
  }

  private func take(_ step: Scenario.Step) {
    let dice = Dice(seed: step.seed)
    switch step.action {
    case .client(let activity): workload.perform(activity, dice)
    case .fault(let fault): cluster.inject(fault, dice, under: workload)
    }
  }

  /// Runs episodes while the data of the members is right; returns whether all serve afterwards.
  private func runEpisodes() throws -> Bool {
    for episode in plan.episodes {
      cluster.circumstances = []
      let dice = Dice(seed: episode.seed)
      switch episode.subject {
      case .chore(let chore): try TroubledChore(chore, workload, waiter, dice).run()
      case .slowWatcher: try SlowWatcher(workload: workload, waiter: waiter, dice: dice).run()
      case .pausedLeader: try PausedLeader(workload: workload, waiter: waiter, dice: dice).run()
      }
      guard try waiter.recover() else { return false }
      // The circumstances that may explain a breach are known only now.
      let isDecided = calls.judge(with: workload.watches)
      if !isDecided || waiter.isHopeless || cluster.hasBroken(.linearizability) { break }
      try inspect()
    }
    return true
  }

  /// Tries the guest at each member, and watches there from the oldest revision that must be left.
  private func inspect() throws {
    workload.guest?.readEverywhere(by: 0)
    guard let compaction = cluster.compactions.max() else { return }
    // A member that has started again first goes on with its compaction.
    if cluster.circumstances.contains(.interruptedCompaction) { try waiter.wait(milliseconds: 200) }
    let streams = cluster.members.map { workload.watches.openStream(on: $0) }
    defer { for stream in streams { stream.end() } }
    for stream in streams { stream.watch(from: max(2, compaction)) }
    for stream in streams { try waiter.requireEvents(of: stream, upTo: calls.lastRevision) }
  }

  /// Tries the guest at each member with and without its permission, and lets the cache catch up.
  private func finishTraffic() throws {
    if let guest = workload.guest {
      guest.readEverywhere(by: 0)
      for _ in 0..<2 {
        try waiter.wait { calls.openCount == 0 }
        guest.changePermission(from: first)
      }
    }
    try waiter.wait { calls.openCount == 0 }
    guard workload.apiServer != nil else { return }
    // If writes were lost, the highest revision that a client has seen does not exist.
    let (watches, revision) = (workload.watches, calls.lastRevision)
    let isComplete = try waiter.insist(at: first.member) { done in
      watches.keepCache(on: first.member)
      // A watch that breaks a law ends, and may do so each time.
      done(watches.cacheRevision > revision || !cluster.breaches.isEmpty)
    }
    guard !isComplete, !waiter.isHopeless else { return }
    cluster.report(
      .reliable,
      "a watch has not got revision \(watches.cacheRevision) of \(revision) after \(Waiter.stageSeconds) s without faults"
    )
  }
}

extension ChaosError {
  /// A signal has asked the program to stop.
  static let interrupted = ChaosError(message: "interrupted")
}
