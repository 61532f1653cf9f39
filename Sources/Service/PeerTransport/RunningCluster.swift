internal import ByteCoding
package import Networking
package import SchemaFormat

/// A running cluster, as one of its members describes it to a new one.
///
/// > Source: wire.md §12; `getClusterFromRemotePeers` in `server/etcdserver/cluster_util.go`, in
/// > etcd.
package struct RunningCluster: Equatable, Sendable {
  /// Id of the cluster.
  package var id: UInt64
  /// Its members.
  package var members: [MemberRecord]

  /// Asks the members under some URLs, one after the other, until one answers.
  ///
  /// - Parameters:
  ///   - urls: Peer URLs.
  ///   - client: Sends the requests.
  ///   - done: Receives the cluster; nil if no member answers.
  package static func find(
    at urls: [String],
    _ client: HTTPClient,
    _ done: @escaping (RunningCluster?) -> Void
  ) {
    guard let url = urls.first else { return done(nil) }
    let next = { find(at: Array(urls.dropFirst()), client, done) }
    guard let address = ServerAddress(peerURL: url) else { return next() }
    let collector = ReplyCollector { reply in
      guard let cluster = RunningCluster(reply) else { return next() }
      done(cluster)
    }
    client.send(HTTPRequest("GET", "/members"), to: address, collector)
  }

  private init?(_ reply: HTTPReply) {
    guard reply.status == 200, let id = reply.fields[PeerHeader.cluster].flatMap(parseHexID),
      let list = JSONValue(received: reply.body)?.arrayValue
    else { return nil }
    self.id = id
    members = []
    for value in list {
      var writer = JSONWriter()
      writer.value(value)
      do throws(RecordError) {
        members.append(try MemberRecord(parsing: writer.bytes.rawSpan))
      } catch {
        return nil
      }
    }
  }

  /// The member that was added for these peer URLs; nil if there is none.
  package func member(at urls: [String]) -> MemberRecord? {
    members.first { ($0.peerURLs ?? []).sorted() == urls.sorted() }
  }
}
