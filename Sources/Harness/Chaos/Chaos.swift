internal import ClientTransport
internal import Environment
internal import EtcdSimulation
internal import Networking
internal import SchemaFormat
internal import SystemIO

/// Runs the simulator's scenarios and episodes of its own against real servers, one cluster after the other.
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

  /// Prepares runs with one or two programs, and catches SIGINT and SIGTERM from now on.
  ///
  /// - Parameters:
  ///   - paths: The programs.
  ///   - keptFolder: Keeps the directories and logs of clusters that break a law; nil for none.
  ///   - mounts: Whether members may get loop images.
  /// - Throws: ``ChaosError``, `FileError` or `NetworkError`.
  package init(_ paths: [String], keepingIn keptFolder: String?, mounts: Bool) throws {
    self.keptFolder = keptFolder
    network = try SocketNetwork(EventLoop())
    let parent = ThisProcess.environment("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/tmp"
    let folder = try ScratchFolder(in: parent, named: "assay-chaos")
    self.folder = folder
    servers = try paths.map { try Server($0, in: folder) }.sorted { $0.release < $1.release }
    do throws(FileError) {
      if mounts {
        let trial = try ScratchFolder(in: keptFolder ?? folder.path, named: "trial")
        try LoopDisk(at: trial.path + "/disk", byteCount: LiveMember.diskByteCount).cutPower()
        withExtendedLifetime(trial) {}
      }
      diskObstacle = mounts ? nil : "--no-mount forbids it"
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

  /// Runs the plan of a seed; nil if a signal has ended it.
  ///
  /// - Throws: ``ChaosError`` if a server does not start.
  package func run(_ traffic: Traffic, seed: UInt64) throws -> ChaosRun? {
    let plan = Plan(seed: seed, traffic, hasDisks: diskObstacle == nil)
    return try run(plan, traffic, keptAs: "seed-\(seed)")
  }

  /// Shrinks the plan of a seed: removes steps as long as the breach still occurs.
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
    var (best, plan): (ChaosRun?, _) = (
      nil, Plan(seed: seed, traffic, hasDisks: diskObstacle == nil)
    )
    var length = (plan.stepCount + 1) / 2
    while length > 0 {
      // From the end, because what follows the breach is of no use.
      var end = plan.stepCount
      while end > 0 {
        guard !isOutOfTime(), !isInterrupted else { return best }
        let smaller = plan.removing(max(0, end - length)..<end)
        end = max(0, end - length)
        guard let found = try run(smaller, traffic, keptAs: nil),
          found.breaches.contains(where: { $0.kind == breach.kind })
        else { continue }
        (best, plan) = (found, smaller)
      }
      length /= 2
    }
    return best
  }

  private func run(_ plan: Plan, _ traffic: Traffic, keptAs name: String?) throws -> ChaosRun? {
    let own = try ScratchFolder(in: keptFolder ?? folder.path, named: name ?? "shrunk")
    var plan = plan
    if servers.count > 1 { plan.scenario.settings.memberCount = 3 }
    // The loop's clock stands still while it does not run.
    _ = network.after(milliseconds: 0) { [loop = network.loop] in loop.stop() }
    network.loop.run()
    let cluster = try LiveCluster(
      plan,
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
      let run = try PlanRun(plan, cluster) { [unowned self] in isInterrupted }.run()
      own.isKept = keptFolder != nil && name != nil && !run.breaches.isEmpty
      for member in cluster.members { try member.removeDisk(keepingFiles: own.isKept) }
      return run
    } catch let error as ChaosError where error == .interrupted {
      return nil
    }
  }
}
