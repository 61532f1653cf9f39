internal import ClientTransport
internal import EtcdMessages
internal import EtcdSimulation
internal import Linearizability
internal import Networking
internal import PropertyTesting
internal import ProtoWire
internal import SystemIO

/// Runs the event loop until a cluster has got somewhere.
///
/// Each wait throws ``ChaosError`` if a server does not start, or a signal has come.
struct Waiter {
  let cluster: LiveCluster
  let calls: LiveCalls
  let isInterrupted: () -> Bool

  /// Time on an idle machine within which a cluster without faults must reach each stage.
  static let stageSeconds = 30

  /// Whether a member has stopped, or has files from which it may never serve.
  var isHopeless: Bool { cluster.hasBroken(.keepsRunning) || cluster.hasBroken(.soundDisks) }

  /// Waits for a condition that must become true; returns false on timeout.
  @discardableResult
  func wait(until isDone: () -> Bool) throws -> Bool {
    var patience = Patience(seconds: Self.stageSeconds)
    let watch = Stopwatch()
    while patience.lasts(at: watch.seconds, load: ThisProcess.machineLoad) {
      if try wait(milliseconds: Patience.tickMilliseconds, until: isDone) { return true }
    }
    return false
  }

  /// Waits for a time, or for a condition that need not come; returns whether it has.
  @discardableResult
  func wait(milliseconds: Int, until isDone: () -> Bool = { false }) throws -> Bool {
    let end = cluster.now + milliseconds
    cluster.after(milliseconds) {}
    cluster.network.loop.run { isDone() || cluster.now >= end }
    if let failure = cluster.failure { throw failure }
    if isInterrupted() { throw ChaosError.interrupted }
    return isDone()
  }

  /// Retries until it succeeds; returns false on timeout, or if the cluster is broken.
  func insist(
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
    try wait { isDone || cluster.hasBroken(.keepsRunning) || isHopeless && cluster.now >= end }
    return isDone
  }

  /// Repeats a request until a member serves it.
  func isServed(_ request: KeySpaceRequest, by member: LiveMember, isDrawn: Bool = true) throws
    -> Bool
  {
    let sender = Sender(client: 0, member: member, isDrawn: isDrawn)
    return try insist(at: member) { done in
      calls.send(request, from: sender) { done($0.failure == nil) }
    }
  }

  /// Puts some keys, one after the other, and draws that as one line; returns whether all are served.
  func put(_ count: Int, at member: LiveMember, padding: Int = 0, _ dice: Dice) throws -> Bool {
    let start = cluster.now
    for _ in 0..<count {
      let value = calls.newValue() + repeatElement(UInt8(ascii: "."), count: padding)
      let put = PutRequest.with {
        ($0.key, $0.value) = (Array("k\(dice.int(in: 0...4))".utf8), value)
      }
      guard try isServed(.put(put), by: member, isDrawn: count == 1) else { return false }
    }
    guard count > 1 else { return true }
    let text = "asks \(member.name): \(count) puts → up to revision \(cluster.revision)"
    cluster.trace.add(.served, .client(0), text, at: start, until: cluster.now)
    return true
  }

  /// Ends the faults, and waits until each member serves a write and a read of all keys.
  func recover() throws -> Bool {
    cluster.trace.add(.recovery, .network, "all faults end", at: cluster.now)
    cluster.heal()
    for request in [.put(.with { $0.key = Array("probe".utf8) }), KeySpaceRequest.everything] {
      for member in cluster.members where try !isServed(request, by: member) {
        if !isHopeless {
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

  /// Waits until each watch of a stream has got a revision, or is over.
  func requireEvents(of stream: WatchStream, upTo revision: Int64) throws {
    func lagging() -> LiveWatch? { stream.watches.first { !$0.isOver && $0.next <= revision } }
    try wait { lagging() == nil || isHopeless || cluster.hasBroken(.linearizability) }
    guard let watch = lagging(), cluster.breaches.isEmpty else { return }
    cluster.report(
      .reliable,
      "\(watch.name) has not got revision \(watch.next) after \(Self.stageSeconds) s without faults"
    )
  }
}

extension KeySpaceRequest {
  /// A linearizable read of all keys.
  static var everything: Self { .range(.with { ($0.key, $0.rangeEnd) = ([0], [0]) }) }
}
