internal import ClientTransport
internal import Environment
internal import EtcdSimulation
internal import Networking
internal import PropertyTesting
internal import SchemaFormat
internal import SystemIO

/// Runs the simulator's scenarios against real servers, one cluster after the other.
package final class Chaos {
  /// The programs, the older release first.
  package let servers: [Server]
  /// Why members get no disks of their own, which power cuts and full disks need; nil if they do.
  package let diskObstacle: String?
  /// Whether a signal has asked the program to stop.
  package private(set) var isInterrupted = false

  private let network: SocketNetwork
  private let folder: ScratchFolder
  private let keptFolder: String?

  /// Time with faults in each scenario; twice as long under load.
  private static let seconds = 4

  /// Prepares runs with one or two programs, and catches SIGINT and SIGTERM from now on.
  ///
  /// - Parameters:
  ///   - paths: The programs.
  ///   - keptFolder: Keeps the directories and logs of clusters that break a law; nil for none.
  /// - Throws: ``ChaosError``, `FileError` or `NetworkError`.
  package init(_ paths: [String], keepingIn keptFolder: String?) throws {
    self.keptFolder = keptFolder
    network = try SocketNetwork(EventLoop())
    let parent = ThisProcess.environment("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
    let folder = try ScratchFolder(in: parent, named: "assay-chaos")
    self.folder = folder
    servers = try paths.map { try Server($0, in: folder) }.sorted { $0.release < $1.release }
    do throws(FileError) {
      let trial = try ScratchFolder(in: keptFolder ?? folder.path, named: "trial")
      try LoopDisk(at: trial.path + "/disk", byteCount: LiveMember.diskByteCount).cutPower()
      withExtendedLifetime(trial) {}
      diskObstacle = nil
    } catch {
      diskObstacle = if case .failed(_, _, let reason) = error { reason } else { error.message }
    }
    try network.loop.onSignals(EventLoop.stopSignals) { [weak self] _ in self?.isInterrupted = true
    }
  }

  deinit {
    network.close()
    network.loop.dropWork()
  }

  /// Runs the scenario of a seed; nil if a signal has ended it.
  ///
  /// - Throws: ``ChaosError`` if a server does not start.
  package func run(_ traffic: Traffic, seed: UInt64) throws -> ChaosRun? {
    try run(scenario(traffic, seed: seed), traffic, keptAs: "seed-\(seed)")
  }

  /// Shrinks the scenario of a seed: removes steps as long as the breach still occurs.
  ///
  /// Real processes are not deterministic, so the result may not be minimal or fail again.
  ///
  /// - Parameters:
  ///   - breach: The breach.
  ///   - traffic: What the clients have sent.
  ///   - seed: The seed.
  ///   - isOutOfTime: Whether to stop; asked before each run.
  /// - Returns: The smallest run with a breach of that kind; nil if none came again.
  /// - Throws: ``ChaosError`` if a server does not start.
  package func shrink(
    _ breach: Breach,
    under traffic: Traffic,
    seed: UInt64,
    isOutOfTime: () -> Bool
  ) throws -> ChaosRun? {
    var (best, scenario): (ChaosRun?, _) = (nil, self.scenario(traffic, seed: seed))
    scenario.steps.sort { $0.time < $1.time }
    var length = (scenario.steps.count + 1) / 2
    while length > 0 {
      // From the end, because what follows the breach is of no use.
      var end = scenario.steps.count
      while end > 0 {
        guard !isOutOfTime(), !isInterrupted else { return best }
        var smaller = scenario
        smaller.steps.removeSubrange(max(0, end - length)..<end)
        end = max(0, end - length)
        guard let found = try run(smaller, traffic, keptAs: nil),
          found.breaches.contains(where: { $0.kind == breach.kind })
        else { continue }
        (best, scenario) = (found, smaller)
      }
      length /= 2
    }
    return best
  }

  private func scenario(_ traffic: Traffic, seed: UInt64) -> Scenario {
    let choices = Choices(seed: seed, case: 1)
    let focus = choices.weighted([
      (2, .survival), (4, .crashes), (1, .snapshots), (2, .watches), (1, .leaders),
      (1, ClusterFocus.members),
    ])
    var scenario = Scenario(focus, seconds: Self.seconds, choices)
    scenario.settings.memberCount = min(scenario.settings.memberCount, 3)
    if traffic == .kubernetes { Self.addLoad(to: &scenario, Dice(seed: seed)) }
    guard diskObstacle == nil, var last = scenario.steps.max(by: { $0.time < $1.time }) else {
      return scenario
    }
    // The simulator draws these faults so seldom that a minute of real time would not have them.
    if seed % 5 >= 3 { scenario.steps[0].action = .fault(.fullDisk) }
    (last.time, last.action) = (last.time + 300, .fault(.blackout))
    scenario.steps.append(last)
    return scenario
  }

  /// Adds requests without a break, and spreads the faults so that the load builds up between them.
  private static func addLoad(to scenario: inout Scenario, _ dice: Dice) {
    // The members would do little else than take snapshots.
    scenario.settings.snapshotCount *= 50
    for place in scenario.steps.indices { scenario.steps[place].time *= 2 }
    guard var step = scenario.steps.max(by: { $0.time < $1.time }) else { return }
    for time in stride(from: 1_000, to: step.time, by: 50) {
      (step.time, step.action, step.seed) = (time, .client(.txn), UInt64(dice.int(in: 0...1 << 20)))
      scenario.steps.append(step)
    }
  }

  private func run(_ scenario: Scenario, _ traffic: Traffic, keptAs name: String?) throws
    -> ChaosRun?
  {
    let own = try ScratchFolder(in: keptFolder ?? folder.path, named: name ?? "shrunk")
    var scenario = scenario
    if servers.count > 1 { scenario.settings.memberCount = 3 }
    // The loop's clock stands still while it does not run.
    _ = network.after(milliseconds: 0) { [loop = network.loop] in loop.stop() }
    network.loop.run()
    let cluster = try LiveCluster(
      scenario.settings,
      servers,
      traffic,
      in: own.path,
      hasDisks: diskObstacle == nil,
      on: network
    )
    // The disks must be unmounted before their folder is removed.
    defer {
      for member in cluster.members { _ = Result { try member.removeDisk(keepingFiles: false) } }
      withExtendedLifetime(own) {}
    }
    do {
      let run = try ScenarioRun(scenario, cluster) { [unowned self] in isInterrupted }.run()
      own.isKept = keptFolder != nil && name != nil && !run.breaches.isEmpty
      for member in cluster.members { try member.removeDisk(keepingFiles: own.isKept) }
      return run
    } catch let error as ChaosError where error == .interrupted {
      return nil
    }
  }
}
