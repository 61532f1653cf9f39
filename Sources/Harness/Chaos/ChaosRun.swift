internal import ClientEngine
internal import ClientTransport
internal import EtcdMessages
package import EtcdSimulation
internal import Linearizability
internal import Networking
internal import PropertyTesting
internal import ProtoWire

/// The result of one scenario.
package struct ChaosRun: Sendable {
  /// The laws that were broken, one of each kind.
  package var breaches: [Breach]
  /// What happened.
  package var trace: ClusterTrace
  /// Number of steps in the scenario.
  package var stepCount: Int
  /// Number of requests that were served.
  package var servedCount: Int
  /// Number of events that watchers have got.
  package var eventCount: Int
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

  /// Time within which a cluster without faults must reach each stage of its recovery.
  private static let recoveryMilliseconds = 30_000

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
    for member in cluster.members { try cluster.start(member) }
    guard try wait(until: { cluster.members.allSatisfy(\.isServing) }) else {
      let silent = cluster.members.first { !$0.isServing }
      throw ChaosError(
        message:
          "\(silent?.server.path ?? "") does not serve after \(Self.recoveryMilliseconds / 1_000) s: \(silent?.lastWords ?? "")"
      )
    }
    // Without any key, etcd's hashes depend on how far a compaction has got.
    workload.send(.put(.with { $0.key = Array("first".utf8) }), to: cluster.members[0], by: 0)
    try wait { workload.openCount == 0 }
    let shift = 100 - (scenario.steps.map(\.time).min() ?? 0)
    for step in scenario.steps { cluster.after(step.time + shift) { take(step) } }
    let end = cluster.now + (scenario.steps.isEmpty ? 0 : scenario.end + shift - 800)
    try wait(milliseconds: end - cluster.now + 1) { cluster.now >= end }
    let isRecovered = try recover()
    workload.watches.close()
    for member in cluster.members { member.end() }
    // `verify` accepts a member that lags, so there is no need to wait until all have caught up.
    if isRecovered { try cluster.verify(cluster.members) }
    let isDecided = workload.judge()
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
      servedCount: workload.servedCount,
      eventCount: workload.watches.eventCount,
      isDecided: isDecided,
      faultCounts: cluster.faultCounts
    )
  }

  /// If a known bug has made the members diverge, drops the breaches that may be its consequences.
  private static func causes(among breaches: [Breach]) -> [Breach] {
    let diverging: [KnownBug?] = [.skippedEntry, .staleIndex, .refusedWrite, .unwrittenEntry]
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

  /// Runs the event loop until a condition is true; returns false on a timeout.
  @discardableResult
  private func wait(milliseconds: Int = recoveryMilliseconds, until isDone: () -> Bool) throws
    -> Bool
  {
    let end = cluster.now + milliseconds
    cluster.after(milliseconds) {}
    cluster.network.loop.run {
      isDone() || cluster.now >= end || cluster.failure != nil || isInterrupted()
    }
    if let failure = cluster.failure { throw failure }
    if isInterrupted() { throw ChaosError.interrupted }
    return isDone()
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
    var hasStopped: Bool { cluster.breaches.contains { $0.law == .keepsRunning } }
    for request in requests {
      for member in cluster.members {
        var isServed = false
        func ask() {
          guard member.isServing, !member.isPaused else { return cluster.after(50, ask) }
          workload.send(request, to: member, by: 0) {
            if $0 { isServed = true } else { cluster.after(50, ask) }
          }
        }
        ask()
        if try wait(until: { isServed || hasStopped }), isServed { continue }
        if !hasStopped {
          cluster.report(
            .progress,
            "\(member.name) does not serve \(Self.recoveryMilliseconds / 1_000) s after the last fault: \(member.lastWords)"
          )
        }
        return false
      }
    }
    try wait { workload.openCount == 0 }
    return true
  }
}

extension ChaosError {
  /// A signal has asked the program to stop.
  static let interrupted = ChaosError(message: "interrupted")
}
