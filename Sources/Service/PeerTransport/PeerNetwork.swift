internal import Applying
package import BackendStore
internal import ByteCoding
internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
package import MemberRunning
package import Monitoring
package import Networking
package import RaftCore
internal import SchemaFormat
package import SystemIO

/// The connections of a member with the others of its cluster.
///
/// > Source: wire.md §11 and §12; `server/etcdserver/api/rafthttp`, in etcd.
package final class PeerNetwork: PeerLink {
  /// Counters of the messages, for metrics.
  package let traffic = PeerTraffic()
  let options: PeerOptions
  let format: MessageFormat
  unowned let runner: MemberRunner
  let loop: EventLoop
  let log: ServerLog
  private let client: HTTPClient
  /// Sends snapshots, whose receiver answers when its disk has stored them.
  private let snapshots: HTTPClient
  private var peers: [UInt64: RemotePeer] = [:]
  private var timer: TimerID?
  private var isClosed = false

  /// Connects a member with the others.
  ///
  /// - Parameters:
  ///   - runner: Runs the member; the network becomes its ``MemberRunner/peers``.
  ///   - options: What the others are told.
  ///   - loop: The event loop of the member.
  ///   - requests: How requests are sent, with the certificate of this member.
  ///   - log: Where connections and failures are noted.
  package init(
    _ runner: MemberRunner,
    _ options: PeerOptions,
    on loop: EventLoop,
    _ requests: HTTPClientOptions,
    _ log: ServerLog
  ) {
    (self.runner, self.options, self.loop, self.log) = (runner, options, loop, log)
    var bounded = requests
    bounded.stallMilliseconds = PeerOptions.snapshotMilliseconds
    snapshots = HTTPClient(loop, bounded)
    bounded.silenceMilliseconds = max(options.readMilliseconds, PeerOptions.silenceMilliseconds)
    bounded.keptConnectionCountMax = MemberRunner.forwardedCountMax
    client = HTTPClient(loop, bounded)
    format = MessageFormat(options.release)
    runner.peers = self
    membersChanged()
    sendHeartbeats()
    watchVersions()
  }

  /// Closes all connections.
  package func close() {
    isClosed = true
    if let timer { loop.cancel(timer) }
    for peer in peers.values { peer.close() }
    peers = [:]
  }

  // MARK: PeerLink

  package func send(_ message: Message) { peers[message.to]?.send(message) }

  package func send(_ message: Message, with database: BackendSnapshot) {
    guard let peer = peers[message.to] else {
      runner.member.endSnapshot(database)
      return runner.tell { $0.snapshotSent(to: message.to, isReceived: false) }
    }
    SnapshotSender(message, database, peer, self).start()
  }

  package func membersChanged() {
    guard !isClosed else { return }
    let members = runner.member.peers.filter { $0.id != options.id }
    for id in peers.keys.sorted() where !members.contains(where: { $0.id == id }) {
      // This member may not have applied the entry yet that adds the other one.
      if peers[id]?.isMember == false, !runner.member.cluster.isRemoved(id) { continue }
      peers.removeValue(forKey: id)?.close()
      let ids = [("local-member-id", options.id), ("removed-remote-peer-id", id)]
      log.write(.info, "removed remote peer", ids.map { ($0, .id($1)) })
    }
    for member in members {
      guard let urls = member.peerURLs, !urls.isEmpty else { continue }
      if let peer = peers[member.id], peer.isMember {
        peer.move(to: urls)
      } else {
        peers.removeValue(forKey: member.id)?.close()
        peers[member.id] = RemotePeer(member.id, urls, isMember: true, self)
      }
    }
    connectionsChanged()
  }

  // MARK: Connections

  /// The other member with an id.
  func peer(_ id: UInt64) -> RemotePeer? { peers[id] }

  /// Number of senders outside the cluster's member list that this member connects to.
  private static var nonMemberCountMax: Int { 16 }

  /// Connects to a sender that is not in the member list yet, so that it can be answered.
  ///
  /// > Source: `addRemoteFromRequest` in `server/etcdserver/api/rafthttp/http.go`, in etcd.
  func addPeer(_ id: UInt64, _ urls: [String]) {
    guard peers[id] == nil, id != options.id, !urls.isEmpty,
      !runner.member.cluster.isRemoved(id),
      peers.values.count(where: { !$0.isMember }) < Self.nonMemberCountMax
    else { return }
    peers[id] = RemotePeer(id, urls, isMember: false, self)
  }

  /// Hands messages of other members to the member.
  func receive(_ messages: [Message]) {
    for message in messages where message.type == .app {
      traffic.receivedAppends.add(byteCount: message.dataByteCount, now: loop.now)
    }
    runner.tell { member in
      for message in messages where accepts(message) { member.receive(message) }
    }
  }

  /// Whether a message from a stream or from the pipeline may reach raft.
  private func accepts(_ message: Message) -> Bool {
    if message.type == .prop, !message.entries.allSatisfy(\.isWellFormedProposal) {
      log(.warn, "dropped a malformed proposal", ["remote-peer-id": .string(message.from.idText)])
      return false
    }
    // A snapshot is valid only with its database; see `SnapshotReceiver`.
    return message.type != .snap
  }

  /// Stops the member, because another one says that it was removed.
  func toldOfRemoval(by id: UInt64) {
    log(.warn, "server has been removed from the cluster", ["remote-peer-id": .string(id.idText)])
    runner.tell { $0.toldOfRemoval() }
  }

  /// Tells the member since when each of the others is connected.
  func connectionsChanged() {
    runner.tell { member in
      var since: [UInt64: Instant] = [:]
      for peer in peers.values {
        guard let start = peer.activeSince else { continue }
        since[peer.id] = member.now.adding(milliseconds: start - loop.now)
      }
      member.connectionsChanged(since)
    }
  }

  /// Sends heartbeats on every stream, three in the time after which a silent stream is closed.
  private func sendHeartbeats() {
    guard !isClosed else { return }
    for peer in peers.values { peer.sendHeartbeats() }
    timer = loop.after(milliseconds: PeerOptions.silenceMilliseconds / 3) { [weak self] in
      self?.sendHeartbeats()
    }
  }

  /// Asks the members for their releases at regular times, while this member leads.
  ///
  /// > Source: wire.md §17; `monitorVersions` in `server/etcdserver/server.go`.
  private func watchVersions() {
    guard !isClosed else { return }
    let next = { [weak self] in
      guard let self else { return }
      // A new cluster serves no clients until it has a version.
      let wait: Int64 = runner.member.cluster.version == nil ? 20 : 4_000
      loop.after(milliseconds: wait) { [weak self] in self?.watchVersions() }
    }
    guard runner.member.isLeader else { return next() }
    askVersions { [weak self] versions in
      self?.runner.tell { $0.learnVersions(versions) }
      next()
    }
  }

  // MARK: Requests

  /// Sends a request, and returns its whole answer.
  func request(
    _ method: String,
    _ url: String,
    _ path: String,
    _ fields: [HTTPField] = [],
    _ body: [UInt8] = [],
    _ done: @escaping (HTTPReply) -> Void
  ) {
    guard let address = ServerAddress(peerURL: url) else { return done(HTTPReply()) }
    client.send(head(method, path, fields), to: address, body: body, ReplyCollector(done))
  }

  /// Opens a stream that the other member writes; nil if the URL is not valid.
  func openStream(_ kind: StreamKind, to peer: RemotePeer, _ handler: any HTTPResponseHandler)
    -> HTTPCall?
  {
    guard let address = ServerAddress(peerURL: peer.url) else { return nil }
    let path = "/raft/stream/\(kind.rawValue)/\(options.id.idText)"
    let to = HTTPField(PeerHeader.to, peer.id.idText)
    return client.send(head("GET", path, [to]), to: address, handler)
  }

  /// Begins to send a snapshot; nil if the URL is not valid.
  func openSnapshot(to peer: RemotePeer, _ handler: any HTTPResponseHandler) -> HTTPCall? {
    guard let address = ServerAddress(peerURL: peer.url) else { return nil }
    let type = HTTPField("content-type", "application/octet-stream")
    return snapshots.open(head("POST", "/raft/snapshot", [type]), to: address, handler)
  }

  /// A request with the headers by which members know each other.
  private func head(_ method: String, _ path: String, _ fields: [HTTPField]) -> HTTPRequest {
    let own = [
      HTTPField(PeerHeader.from, options.id.idText),
      HTTPField(PeerHeader.version, options.release.description),
      HTTPField(PeerHeader.minimumClusterVersion, VersionMonitor.minimum.description),
      HTTPField(PeerHeader.cluster, options.clusterID.idText),
      HTTPField(PeerHeader.urls, options.urls.joined(separator: ",")),
    ]
    return HTTPRequest(method, path, fields: own + fields)
  }
}
