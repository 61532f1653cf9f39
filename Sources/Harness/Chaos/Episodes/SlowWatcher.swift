internal import EtcdMessages
internal import EtcdSimulation
internal import PropertyTesting

/// An episode in which a stream of watches is not read until all buffers on its way are full.
///
/// Meanwhile it gets further watches and asks for progress, and the keys are compacted.
struct SlowWatcher {
  let workload: Workload
  let waiter: Waiter
  let dice: Dice

  // Their product is twice what fills our window of HTTP/2 and the 128 responses that etcd queues.
  private static let watchCount = 8
  private static let putCount = 40
  private static let valueByteCount = 4 << 10

  private var cluster: LiveCluster { waiter.cluster }

  func run() throws {
    let member = dice.element(of: cluster.members)
    let stream = workload.watches.openStream(on: member)
    defer { stream.end() }
    for _ in 0..<Self.watchCount { stream.watch(from: cluster.revision + 1) }
    stream.setPaused(true)
    cluster.faultCounts[.slowWatcher, default: 0] += 1
    cluster.trace.add(.fault, .client(0), "stops reading its watches", at: cluster.now)
    guard try waiter.put(Self.putCount, at: member, padding: Self.valueByteCount, dice) else {
      return
    }
    for _ in 0..<8 {
      act(on: stream, from: Sender(client: 0, member: member))
      try waiter.wait(milliseconds: 40)
    }
    stream.setPaused(false)
    cluster.trace.add(.event, .client(0), "reads on", at: cluster.now)
    guard try waiter.put(1, at: member, dice) else { return }
    try waiter.requireEvents(of: stream, upTo: cluster.revision)
  }

  private func act(on stream: WatchStream, from sender: Sender) {
    let past = max(2, cluster.revision - Int64(dice.int(in: 0...Self.putCount)))
    switch dice.int(in: 1...8) {
    case 1, 2: workload.calls.compact(at: past, isPhysical: true, from: sender)
    case 3: workload.calls.send(workload.request(.delete, dice), from: sender)
    case 4: stream.askForProgress()
    case 5: stream.watch(from: cluster.revision + Int64(dice.int(in: 2...3)))
    case 6: stream.watch(from: max(2, cluster.compactions.max() ?? past))
    default: stream.watch(from: past)
    }
  }
}
