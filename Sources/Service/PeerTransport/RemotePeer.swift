internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import MemberRunning
internal import Monitoring
internal import Networking
internal import RaftCore
internal import SystemIO

/// Another member, and the connections with it.
///
/// Each member opens two streams to every other one, and reads from them what the other writes:
///
///     this member ── GET /raft/stream/msgapp  ─▶ other   ◀── entries ──
///                 ── GET /raft/stream/message ─▶ other   ◀── everything else ──
///
/// Until the other member has opened its streams, messages to it are sent as single requests.
///
/// > Source: wire.md §11.5; `server/etcdserver/api/rafthttp/peer.go`, in etcd.
final class RemotePeer {
  let id: UInt64
  /// URLs of the member; the next one is tried when one does not answer.
  private var urls: [String]
  private var picked = 0
  /// Whether it is in the cluster's member list; if not, it is known from its requests.
  let isMember: Bool

  private unowned let network: PeerNetwork
  /// Streams that the other has opened, on which this member writes.
  private var writers: [StreamKind: StreamWriter] = [:]
  /// Streams that this member has opened and reads.
  private var readers: [StreamReader] = []
  /// Number of single requests that have no response yet.
  private var postCount = 0
  /// When the connection came up; nil while there is none.
  private(set) var activeSince: Int64?
  private var prober: Prober?
  /// Counters of the messages, for metrics.
  let link = PeerTraffic.Link()
  /// Term and time of the last heartbeat of raft.
  private var lastHeartbeat: (term: UInt64, time: Int64)?

  init(_ id: UInt64, _ urls: [String], isMember: Bool, _ network: PeerNetwork) {
    (self.id, self.urls, self.isMember, self.network) = (id, urls, isMember, network)
    network.traffic.links[id] = link
    readers = StreamKind.allCases.map { StreamReader($0, self, network) }
    for reader in readers { reader.open() }
    if isMember { prober = Prober(self, network) }
    if isMember { log(.info, "added remote peer", ["remote-peer-urls": .strings(urls)]) }
  }

  /// Writes a line about this peer into the log.
  func log(
    _ level: ServerLog.Level,
    _ message: String,
    _ fields: KeyValuePairs<String, JSONValue>,
    file: String = #fileID,
    line: Int = #line
  ) {
    let ids = [("local-member-id", JSONValue.id(network.options.id)), ("remote-peer-id", .id(id))]
    network.log.write(level, message, ids + fields.map { ($0, $1) }, file: file, line: line)
  }

  /// The URL to use now.
  var url: String { urls[picked] }

  /// Notes that a URL did not answer; the next one is tried.
  func unreachable(_ url: String) {
    if url == self.url { picked = (picked + 1) % urls.count }
  }

  /// Uses other URLs from now on.
  func move(to urls: [String]) {
    guard urls != self.urls, !urls.isEmpty else { return }
    self.urls = urls
    picked = 0
    for reader in readers { reader.reopen() }
  }

  /// Notes whether a stream of this member works.
  func noteConnection() {
    let isActive = readers.contains { $0.isOpen }
    guard isActive != (activeSince != nil) else { return }
    activeSince = isActive ? network.loop.now : nil
    link.isActive = isActive
    if !isActive { link.disconnectionCount += 1 }
    network.log(
      isActive ? .info : .warn,
      isActive ? "peer became active" : "peer became inactive (message send to peer failed)",
      ["peer-id": .string(id.idText)]
    )
    network.connectionsChanged()
  }

  /// Closes all connections.
  func close() {
    for reader in readers { reader.close() }
    for writer in writers.values { writer.close() }
    writers = [:]
    prober = nil
    network.traffic.links[id] = nil
  }

  // MARK: Sending

  /// Takes over a stream that the other has opened; it replaces an older one.
  func write(on writer: StreamWriter, _ kind: StreamKind) {
    writers[kind]?.close()
    writers[kind] = writer
    for reader in readers { reader.hurry() }
  }

  /// Forgets a stream that is closed.
  func closed(_ writer: StreamWriter, _ kind: StreamKind) {
    if writers[kind] === writer { writers[kind] = nil }
  }

  /// Sends a message, or reports that it is lost.
  ///
  /// > Source: wire.md §11.5; `pick`.
  func send(_ message: Message) {
    count(message)
    let writer = message.type == .app ? writers[.append] ?? writers[.message] : writers[.message]
    guard let writer else { return post(message) }
    let watch = Stopwatch()
    guard let byteCount = writer.send(message) else { return lost(message) }
    sent(message, byteCount: byteCount, watch)
  }

  private func count(_ message: Message) {
    let now = network.loop.now
    if message.type == .app {
      network.traffic.sentAppends.add(byteCount: message.dataByteCount, now: now)
    } else if message.type == .heartbeat {
      if let last = lastHeartbeat, last.term == message.term,
        now - last.time > 2 * network.runner.member.options.heartbeatMilliseconds
      {
        noteLateHeartbeat(after: now - last.time)
      }
      lastHeartbeat = (message.term, now)
    }
  }

  private func noteLateHeartbeat(after milliseconds: Int64) {
    let interval = network.runner.member.options.heartbeatMilliseconds
    network.traffic.lateHeartbeatCount += 1
    network.log(
      .warn,
      "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from "
        + "slow disk",
      [
        "to": .id(id), "heartbeat-interval": .milliseconds(interval),
        "expected-duration": .milliseconds(2 * interval),
        "exceeded-duration": .milliseconds(milliseconds - 2 * interval),
      ]
    )
  }

  private func sent(_ message: Message, byteCount: Int, _ watch: Stopwatch) {
    link.sent.byteCount += byteCount
    if message.type == .app { link.appendLatency.add(watch.seconds * 1_000) }
  }

  private func lost(_ message: Message) {
    link.sent.failureCount += 1
    if message.type == .app { link.lostAppendCount += 1 }
    network.runner.tell { $0.messageLost(to: message.to) }
  }

  /// Tells the other member that the streams work.
  func sendHeartbeats() {
    for kind in StreamKind.allCases { writers[kind]?.sendHeartbeat() }
  }

  /// Largest number of single requests without a response.
  private static var postCountMax: Int { 64 }

  private func post(_ message: Message) {
    guard postCount < Self.postCountMax else { return lost(message) }
    postCount += 1
    let body = network.format.encode(message)
    let (url, watch) = (url, Stopwatch())
    network.request("POST", url, "/raft", [], body) { [weak self] reply in
      guard let self else { return }
      postCount -= 1
      switch reply.status {
      case 204: sent(message, byteCount: body.count, watch)
      case 403: network.toldOfRemoval(by: id)
      default:
        unreachable(url)
        lost(message)
      }
    }
  }
}

/// A stream that another member has opened, on which this one writes.
final class StreamWriter: HTTPExchangeHandler {
  private let exchange: HTTPExchange
  private let kind: StreamKind
  private weak var peer: RemotePeer?
  private var encoder: MessageStreamEncoder

  init(_ exchange: HTTPExchange, _ kind: StreamKind, _ peer: RemotePeer, _ format: MessageFormat) {
    (self.exchange, self.kind, self.peer) = (exchange, kind, peer)
    encoder = MessageStreamEncoder(kind, format)
  }

  /// Sends a message and returns its size; nil if too much waits already.
  func send(_ message: Message) -> Int? {
    guard exchange.unsentByteCount <= PeerOptions.unsentByteCountMax else { return nil }
    var bytes: [UInt8] = []
    encoder.write(message, to: &bytes)
    exchange.write(bytes)
    return bytes.count
  }

  func sendHeartbeat() {
    var bytes: [UInt8] = []
    encoder.writeHeartbeat(to: &bytes)
    exchange.write(bytes)
  }

  func close() { exchange.cancel() }

  func ended() {}
  func cancelled() { peer?.closed(self, kind) }
}

extension Message {
  /// Size of the data of all entries.
  var dataByteCount: Int { entries.reduce(0) { $0 + ($1.data?.count ?? 0) } }
}
