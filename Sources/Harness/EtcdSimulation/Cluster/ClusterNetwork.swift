internal import Applying
internal import BackendStore
internal import ByteCoding
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import PropertyTesting
internal import ProtoWire
internal import RaftCore
internal import SnapStore

/// The state of the network between the members.
struct ClusterNetwork {
  /// One direction between two hosts.
  struct Link: Hashable {
    var from: Int
    var to: Int
  }

  /// Links that drop all messages.
  var cutLinks: Set<Link> = []
  /// Number of partitions so far; each replaces the one before.
  var partitionCount = 0
  /// Until when some messages are lost, duplicated, and delayed.
  var (lossEnd, duplicationEnd, delayEnd) = (0, 0, 0)
  /// When each connection came up, by the clock of the host at its start.
  var connections: [Link: Instant] = [:]
}

extension EtcdCluster {
  /// Returns the host of a member if that runs and a sender reaches it.
  func peer(_ id: UInt64, of sender: Host) -> Host? {
    guard let peer = hosts.first(where: { $0.id == id }), peer.member != nil,
      !network.cutLinks.contains(.init(from: sender.position, to: peer.position))
    else { return nil }
    return peer
  }

  /// Tells the members which others they reach.
  func updateConnections() {
    for host in hosts {
      var since: [UInt64: Instant] = [:]
      for other in hosts where other !== host {
        let link = ClusterNetwork.Link(from: host.position, to: other.position)
        if host.member != nil, peer(other.id, of: host) != nil {
          since[other.id] = network.connections[link] ?? host.clock.instant(at: now)
        }
        network.connections[link] = since[other.id]
      }
      host.member?.connectionsChanged(since)
    }
  }

  // MARK: Messages

  func send(_ message: Message, from sender: Host) {
    guard let receiver = peer(message.to, of: sender) else {
      sender.member?.messageLost(to: message.to)
      return
    }
    if now < network.lossEnd, sender.dice.oneIn(6) { return counts.add(.lostMessages) }
    if receiver.member?.cluster.isRemoved(sender.id) == true {
      return schedule(.refusal, on: sender, after: 2)
    }
    deliver(message, from: sender, to: receiver)
    // A forwarded request that arrives twice would be two requests; etcd never sends one again.
    let isRequest = message.type == .prop || message.type == .readIndex
    guard now < network.duplicationEnd, !isRequest, sender.dice.oneIn(6) else { return }
    counts.add(.duplicatedMessages)
    deliver(message, from: sender, to: receiver)
  }

  private func deliver(_ message: Message, from sender: Host, to receiver: Host) {
    let isLate = now < network.delayEnd && sender.dice.oneIn(4)
    if isLate { counts.add(.delayedMessages) }
    schedule(
      .message(message),
      on: receiver,
      after: sender.dice.int(in: isLate ? 10...1_500 : 1...4)
    )
  }

  /// Returns the hashes of the members that a host reaches and that have the revision.
  func answers(to inquiry: HashInquiry, of host: Host) -> [HashAnswer] {
    let request = HashKVRequest.with { $0.revision = inquiry.revision }
    return inquiry.members.compactMap { id in
      guard let store = peer(id, of: host)?.member?.machine.store,
        case .success(let response) = Result(catching: { try store.hashKV(request) })
      else { return nil }
      return HashAnswer(member: id, response: response)
    }
  }

  // MARK: Snapshots

  /// Reads a snapshot, which has been open while its member went on, and sends it.
  func transfer(_ message: Message, _ snapshot: BackendSnapshot, from sender: Host) {
    sender.transfers.removeAll { $0 === snapshot }
    var receiver = !isHealthy && sender.dice.oneIn(8) ? nil : peer(message.to, of: sender)
    var database: [UInt8] = []
    do throws(BackendError) {
      while case let piece = try snapshot.next(), !piece.isEmpty { database += piece }
      try snapshot.end()
    } catch {
      receiver = nil
    }
    sender.member?.snapshotSent(to: message.to, isReceived: receiver != nil)
    guard let receiver else { return counts.add(.failedTransfers) }
    let index = message.snapshot?.index ?? 0
    note(.snapshotsSent, .member(sender.position), "sends snapshot \(index) to \(receiver.name)")
    // While a slow one is under way, the leader may send the next.
    let delay = !isHealthy && sender.dice.oneIn(3) ? sender.dice.int(in: 100...600) : 2
    schedule(.snapshot(message, database: database), on: receiver, after: delay)
  }

  /// Saves the database of a snapshot, and then hands its message to the member.
  func receive(_ message: Message, _ database: [UInt8], on host: Host) {
    guard let member = host.member else { return }
    if !isHealthy {
      // A whole database keeps the disk busy.
      host.slowUntil = max(host.slowUntil, now + 1)
      if host.failsAtNextSnapshot { host.files.losePower(at: host.dice.int(in: 1...24)) }
      host.failsAtNextSnapshot = false
    }
    do throws(SnapError) {
      var received = try member.receiveDatabase(index: message.snapshot?.index ?? 0)
      try received.append(database.rawSpan)
      try received.finish()
    } catch {
      return counts.add(.failedTransfers)
    }
    member.receive(message)
  }

  // MARK: Partitions

  /// Cuts links in one of several shapes, most of them around a host.
  func partition(around host: Host, _ dice: Dice) {
    let shape = dice.int(in: 0...6)
    let side = hosts.map { $0 === host || shape == 0 && dice.oneIn(2) }
    var texts: [String] = []
    network.cutLinks = []
    for first in hosts {
      for second in hosts[(first.position + 1)...] {
        let (inner, outer) = side[first.position] ? (first, second) : (second, first)
        guard shape == 1 ? dice.oneIn(2) : side[inner.position] != side[outer.position] else {
          continue
        }
        if shape != 2 { network.cutLinks.insert(.init(from: inner.position, to: outer.position)) }
        if shape != 3 { network.cutLinks.insert(.init(from: outer.position, to: inner.position)) }
        texts.append(inner.name + (shape == 2 ? "←" : shape == 3 ? "→" : "↔") + outer.name)
      }
    }
    network.partitionCount += 1
    guard !texts.isEmpty else { return healPartition() }
    counts.add(.partitions)
    trace?.enter(.partition, .network, "cuts \(texts.joined(separator: " "))", at: now)
    updateConnections()
    queue.add(.heal(network.partitionCount), at: now + dice.int(in: 500...6_000))
  }

  func healPartition() {
    network.cutLinks = []
    trace?.enter(.idle, .network, "connects all members again", at: now)
    updateConnections()
  }
}
