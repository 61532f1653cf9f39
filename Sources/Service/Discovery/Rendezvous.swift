internal import ByteCoding
package import ClusterState
package import Networking
package import SystemIO

/// What a discovery service holds for one cluster.
package struct Registry: Sendable {
  /// Number of members that found the cluster, as it is stored.
  var size: String
  /// Id and peer URLs of each member, and the version at which it registered.
  var members: [(id: String, value: String, created: Int64)]
  /// Index or revision of the service when the members were read.
  var version: Int64
}

/// Another etcd cluster, in which new members register; each method calls `done` once.
package protocol DiscoveryService: AnyObject {
  /// Reads the registry.
  func read(_ done: @escaping (Result<Registry, DiscoveryError>) -> Void)
  /// Adds a member.
  func register(_ member: NewMember, _ done: @escaping (DiscoveryError?) -> Void)
  /// Waits until the registry may have changed.
  func waitForChange(after version: Int64, _ done: @escaping (DiscoveryError?) -> Void)
}

/// Registers a member with a discovery service, and waits for the other members.
///
/// The whole registry is read again after each step and after each failure.
///
/// > Source: wire.md §16, Discovery.
package final class Rendezvous {
  private let member: NewMember
  private let service: any DiscoveryService
  private let loop: EventLoop
  private let log: ServerLog
  private let done: (Result<InitialCluster, DiscoveryError>) -> Void
  private var isRegistered = false
  /// Number of failures since the last successful step.
  private var failureCount = 0

  /// Begins; `done` is called once, and not while the service is only unavailable.
  @discardableResult
  package init(
    of member: NewMember,
    at service: any DiscoveryService,
    on loop: EventLoop,
    _ log: ServerLog,
    _ done: @escaping (Result<InitialCluster, DiscoveryError>) -> Void
  ) {
    (self.member, self.service, self.loop, self.log) = (member, service, loop, log)
    self.done = done
    read()
  }

  private func read() {
    service.read { [self] result in
      do throws(DiscoveryError) { try step(result.get()) } catch { stepEnded(error) }
    }
  }

  private func step(_ registry: Registry) throws(DiscoveryError) {
    // A member for which there is no room does not register.
    let cluster = try member.cluster(in: registry)
    guard isRegistered else {
      return service.register(member) { [self] error in
        isRegistered = error == nil
        stepEnded(error)
      }
    }
    if let cluster {
      log(.info, "found all needed peers from discovery service")
      return done(.success(cluster))
    }
    log(
      .info,
      "waiting for peers from discovery service",
      ["clusterSize": .string(registry.size), "found-peers": .number("\(registry.members.count)")]
    )
    service.waitForChange(after: registry.version, stepEnded)
  }

  private func stepEnded(_ error: DiscoveryError?) {
    guard let error else {
      failureCount = 0
      return read()
    }
    guard case .unavailable(let reason) = error else { return done(.failure(error)) }
    let seconds = Int64(1) << min(failureCount, 4)
    failureCount += 1
    log(
      .warn,
      "retry connecting to discovery service",
      ["reason": .string(reason), "backoff": .string("\(seconds)s")]
    )
    loop.after(milliseconds: seconds * 1_000, read)
  }
}
