internal import ClientEngine
internal import ClientTransport
internal import EtcdMessages
package import EtcdSimulation
internal import GRPCFormat
internal import Linearizability
internal import Networking
internal import PropertyTesting
internal import ProtoWire
internal import SystemIO

/// The result of one scenario.
package struct ChaosRun: Sendable {
  /// The laws that were broken, one of each kind.
  package var breaches: [Breach]
  /// What happened.
  package var trace: ClusterTrace
  /// Number of steps in the scenario.
  package var stepCount: Int
  /// What the clients have reached.
  package var counts: TrafficCounts
  /// Whether the search for a linearization came to an end.
  package var isDecided: Bool
  /// How often each kind of fault has struck.
  package var faultCounts: [LiveFault: Int]
}

/// Carries out one scenario with real servers: the faults, the recovery, and the verdict.
struct ScenarioRun {
  private let scenario: Scenario
  private let cluster: LiveCluster
  private let workload: Workload
  private let isInterrupted: () -> Bool

  /// Time on an idle machine within which a cluster without faults must reach each stage.
  private static let stageSeconds = 30

  private var calls: LiveCalls { workload.calls }
  /// The sender of the requests before and after the faults.
  private var first: Sender { Sender(client: 0, member: cluster.members[0]) }
  private var hasStopped: Bool { cluster.breaches.contains { $0.law == .keepsRunning } }
  private var hasDamage: Bool { cluster.breaches.contains { $0.law == .soundDisks } }

  init(_ scenario: Scenario, _ cluster: LiveCluster, isInterrupted: @escaping () -> Bool) {
    (self.scenario, self.cluster, self.isInterrupted) = (scenario, cluster, isInterrupted)
    workload = Workload(cluster, scenario.settings)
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
    let shift = 100 - (scenario.steps.map(\.time).min() ?? 0)
    for step in scenario.steps { cluster.after(step.time + shift) { take(step) } }
    let end = cluster.now + (scenario.steps.isEmpty ? 0 : scenario.end + shift - 800)
    try wait { cluster.now >= end }
    let isRecovered = try recover()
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
      stepCount: scenario.steps.count,
      counts: counts,
      isDecided: isDecided,
      faultCounts: cluster.faultCounts
    )
  }

  /// Starts the members, and creates the first key and the users.
  private func start() throws {
    for member in cluster.members { try cluster.start(member) }
    guard try wait(until: { cluster.members.allSatisfy(\.isServing) }) else {
      let silent = cluster.members.first { !$0.isServing }
      throw ChaosError(
        message:
          "\(silent?.server.path ?? "") does not serve after \(Self.stageSeconds) s: \(silent?.lastWords ?? "")"
      )
    }
    // Without any key, etcd's hashes depend on how far a compaction has got.
    _ = try isServed(.put(.with { $0.key = Array("first".utf8) }), by: first.member)
    guard let guest = workload.guest else { return }
    for request in Guest.setup {
      var reason = "no answer"
      let isDone = try insist(at: first.member) { done in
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
      .skippedEntry, .staleIndex, .refusedWrite, .unwrittenEntry, .stalePermissions,
    ]
    guard let first = breaches.first(where: { diverging.contains($0.bug) }) else { return breaches }
    return breaches.filter { $0 == first || $0.bug != nil && !diverging.contains($0.bug) }
  }

  private func take(_ step: Scenario.Step) {
    let dice = Dice(seed: step.seed)
    switch step.action {
    case .client(let activity): workload.perform(activity, dice)
    case .fault(let fault): cluster.inject(fault, dice, under: workload)
    }
  }

  /// Runs the event loop until a condition is true; returns false if patience ends first.
  @discardableResult
  private func wait(until isDone: () -> Bool) throws -> Bool {
    var patience = Patience(seconds: Self.stageSeconds)
    let watch = Stopwatch()
    while patience.lasts(at: watch.seconds, load: ThisProcess.machineLoad) {
      let (start, tick) = (cluster.now, Patience.tickMilliseconds)
      cluster.after(tick) {}
      cluster.network.loop.run { isDone() || cluster.now >= start + tick }
      if let failure = cluster.failure { throw failure }
      if isInterrupted() { throw ChaosError.interrupted }
      if isDone() { return true }
    }
    return false
  }

  /// Repeats an attempt until it succeeds; returns false if patience ends or the cluster is broken.
  private func insist(
    at member: LiveMember,
    on attempt: @escaping (_ done: @escaping (_ isSuccess: Bool) -> Void) -> Void
  ) throws -> Bool {
    var isDone = false
    func next() {
      guard member.isServing, !member.isPaused else { return cluster.after(50, next) }
      attempt { if $0 { isDone = true } else { cluster.after(50, next) } }
    }
    next()
    // A member may never serve from a damaged directory, and that verdict should not wait.
    let end = cluster.now + 5_000
    try wait { isDone || hasStopped || hasDamage && cluster.now >= end }
    return isDone
  }

  private func isServed(_ request: KeySpaceRequest, by member: LiveMember) throws -> Bool {
    try insist(at: member) { done in
      calls.send(request, from: Sender(client: 0, member: member)) { done($0.failure == nil) }
    }
  }

  /// Ends the faults, and waits until each member serves a write and a read of all keys.
  private func recover() throws -> Bool {
    cluster.trace.add(.recovery, .network, "all faults end", at: cluster.now)
    cluster.heal()
    let requests =
      [
        .put(.with { $0.key = Array("probe".utf8) }),
        .range(.with { ($0.key, $0.rangeEnd) = ([0], [0]) }),
      ] as [KeySpaceRequest]
    for request in requests {
      for member in cluster.members where try !isServed(request, by: member) {
        if !hasStopped, !hasDamage {
          cluster.report(
            .progress,
            "\(member.name) does not serve \(Self.stageSeconds) s after the last fault: \(member.lastWords)"
          )
        }
        return false
      }
    }
    return true
  }

  /// Tries the guest at each member with and without its permission, and lets the cache catch up.
  private func finishTraffic() throws {
    if let guest = workload.guest {
      guest.readEverywhere(by: 0)
      for _ in 0..<2 {
        try wait { calls.openCount == 0 }
        guest.changePermission(from: first)
      }
    }
    try wait { calls.openCount == 0 }
    guard workload.apiServer != nil else { return }
    // If writes were lost, the highest revision that a client has seen does not exist.
    let (watches, revision) = (workload.watches, calls.lastRevision)
    let isComplete = try insist(at: first.member) { done in
      watches.keepCache(on: first.member)
      // A watch that breaks a law ends, and may do so each time.
      done(watches.cacheRevision > revision || !cluster.breaches.isEmpty)
    }
    guard !isComplete, !hasStopped, !hasDamage else { return }
    cluster.report(
      .reliable,
      "a watch has not got revision \(watches.cacheRevision) of \(revision) after \(Self.stageSeconds) s without faults"
    )
  }
}

extension ChaosError {
  /// A signal has asked the program to stop.
  static let interrupted = ChaosError(message: "interrupted")
}
