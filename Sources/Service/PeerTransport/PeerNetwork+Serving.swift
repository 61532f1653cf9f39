internal import ByteCoding
internal import ClusterState
internal import EtcdMember
internal import MemberRunning
internal import Monitoring
package import Networking
internal import RaftCore
internal import SchemaFormat
internal import SystemIO

// What other members ask on the peer URLs.
extension PeerNetwork {
  /// Answers a request on a peer URL.
  ///
  /// > Source: wire.md §11.1, §11.3, §12; `newPeerHandler` in
  /// > `server/etcdserver/api/etcdhttp/peer.go`, in etcd.
  package func serve(_ exchange: HTTPExchange) {
    let path = exchange.request.path
    switch path {
    case "/raft":
      serve(exchange, "POST") {
        BodyReader(exchange, byteCountMax: Self.messageByteCountMax) { [self] in
          receive($0, exchange)
        }
      }
    case "/raft/snapshot": serve(exchange, "POST") { SnapshotReceiver(exchange, self) }
    case "/raft/probing": answerProbe(exchange)
    case let path where path.hasPrefix("/raft/stream/"):
      serve(exchange, "GET") { openStream(exchange, String(path.dropFirst(13))) }
    default: serveCluster(exchange)
    }
  }

  /// Hands a request to its handler, if the sender belongs to this cluster.
  private func serve(
    _ exchange: HTTPExchange,
    _ method: String,
    _ handler: () -> (any HTTPExchangeHandler)?
  ) {
    guard allows(exchange, method) else { return }
    if let refusal = refusal(exchange.request) { return answer(exchange, 412, refusal) }
    if let id = exchange.request[PeerHeader.from].flatMap(parseHexID),
      let urls = exchange.request[PeerHeader.urls]
    {
      addPeer(id, urls.split(separator: ",").map(String.init))
    }
    exchange.handler = handler()
  }

  /// Why the sender does not fit this member; nil if it does.
  private func refusal(_ request: HTTPRequest) -> String? {
    let version = request[PeerHeader.version].flatMap { SemanticVersion($0) }
    let minimum = request[PeerHeader.minimumClusterVersion].flatMap { SemanticVersion($0) }
    let earliest = SemanticVersion(major: 2, minor: 0)
    if (version ?? earliest).isEarlierMinor(than: VersionMonitor.minimum)
      || options.release.isEarlierMinor(than: minimum ?? earliest)
    {
      return "incompatible version"
    }
    return request[PeerHeader.cluster] == options.clusterID.idText ? nil : "cluster ID mismatch"
  }

  /// Opens a stream on which this member writes to the one that asks.
  private func openStream(
    _ exchange: HTTPExchange,
    _ path: String
  ) -> (any HTTPExchangeHandler)? {
    let parts = path.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let kind = StreamKind(rawValue: String(parts[0])) else {
      answer(exchange, 404, "invalid path")
      return nil
    }
    guard let id = parseHexID(parts[1]) else {
      answer(exchange, 404, "invalid from")
      return nil
    }
    guard !runner.member.cluster.isRemoved(id) else {
      answer(exchange, 410, "removed member")
      return nil
    }
    guard let peer = peer(id) else {
      answer(exchange, 404, "error sender not found")
      return nil
    }
    if exchange.request[PeerHeader.to] != options.id.idText {
      answer(exchange, 412, "to field mismatch")
      return nil
    }
    beginStream(exchange)
    let writer = StreamWriter(exchange, kind, peer, format)
    peer.write(on: writer, kind)
    return writer
  }

  /// Largest message that is sent as a single request.
  private static var messageByteCountMax: Int { 512 << 20 }

  /// Receives a message that was sent as a single request.
  private func receive(_ body: [UInt8], _ exchange: HTTPExchange) {
    do throws(PeerError) {
      let message = try MessageFormat.decode(body.rawSpan)
      guard !runner.member.cluster.isRemoved(message.from) else {
        return refuse(exchange, "cannot process message from removed member")
      }
      guard message.to == options.id else {
        return refuse(exchange, "cannot process message to mismatch member")
      }
      peer(message.from)?.link.received.byteCount += body.count
      receive([message])
      answerDone(exchange)
    } catch {
      answer(exchange, 400, "error unmarshalling raft message")
    }
  }

  private func answerProbe(_ exchange: HTTPExchange) {
    var writer = JSONWriter()
    writer.beginObject()
    writer.field("OK", true)
    writer.field("Now", ServerLog.time())
    writer.endObject()
    answer(exchange, writer.bytes + [UInt8(ascii: "\n")])
  }
}

extension SemanticVersion {
  /// Whether the major and minor version are earlier than those of another one.
  fileprivate func isEarlierMinor(than other: SemanticVersion) -> Bool {
    (major, minor) < (other.major, other.minor)
  }
}

// Answers; each names the cluster.
extension PeerNetwork {
  private var clusterField: HTTPField { HTTPField(PeerHeader.cluster, options.clusterID.idText) }

  /// Whether the request has the only method that its path takes; answers it if not.
  func allows(_ exchange: HTTPExchange, _ method: String) -> Bool {
    if exchange.request.method == method { return true }
    exchange.respond(405, [HTTPField("allow", method), HTTPField("content-type", "text/plain")])
    exchange.write(Array("Method Not Allowed\n".utf8))
    exchange.finish()
    return false
  }

  /// Answers with an error text.
  func answer(_ exchange: HTTPExchange, _ status: Int, _ text: String) {
    exchange.respond(
      status,
      [
        clusterField, HTTPField("content-type", "text/plain; charset=utf-8"),
        HTTPField("x-content-type-options", "nosniff"),
      ]
    )
    exchange.write(Array((text + "\n").utf8))
    exchange.finish()
  }

  /// Answers with a body.
  func answer(_ exchange: HTTPExchange, _ body: [UInt8], type: String = "application/json") {
    exchange.respond(200, [clusterField, HTTPField("content-type", type)])
    exchange.write(body)
    exchange.finish()
  }

  /// Responds with 204 No Content.
  func answerDone(_ exchange: HTTPExchange) {
    exchange.respond(204, [clusterField])
    exchange.finish()
  }

  /// Answers that a message is not accepted.
  func refuse(_ exchange: HTTPExchange, _ reason: String) {
    exchange.respond(403, [clusterField, HTTPField("content-type", "application/json")])
    exchange.write(Array(#"{"message":"\#(reason)"}"#.utf8))
    exchange.finish()
  }

  /// Begins a stream of messages.
  func beginStream(_ exchange: HTTPExchange) {
    let version = HTTPField(PeerHeader.version, options.release.description)
    exchange.respond(200, [clusterField, version])
  }
}
