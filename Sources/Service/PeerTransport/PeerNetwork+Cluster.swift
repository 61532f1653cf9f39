internal import Applying
internal import ByteCoding
internal import ClusterState
package import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MemberRunning
internal import Networking
internal import ProtoWire
package import SchemaFormat
internal import SystemIO

// Questions about the cluster, and requests that only the leader can answer.
//
// > Source: wire.md §12; `server/etcdserver/api/etcdhttp/peer.go`, `server/lease/leasehttp` and
// > `server/etcdserver/corrupt.go`, in etcd.
extension PeerNetwork {
  func serveCluster(_ exchange: HTTPExchange) {
    let path = exchange.request.path
    switch path {
    case "/members":
      guard allows(exchange, "GET") else { return }
      answer(exchange, runner.member.cluster.members.listed + [UInt8(ascii: "\n")])
    case "/version":
      guard allows(exchange, "GET") else { return }
      answer(exchange, runner.member.versions)
    case "/downgrade/enabled":
      guard allows(exchange, "GET") else { return }
      let isEnabled = runner.member.cluster.downgrade?.enabled ?? false
      answer(exchange, Array("\(isEnabled)".utf8), type: "text/plain")
    case "/leases", "/leases/internal", "/members/hashkv":
      exchange.handler = BodyReader(exchange) { [self] body in
        switch path {
        case "/leases": renew(body, exchange)
        case "/leases/internal": timeToLive(body, exchange)
        default: hash(body, exchange)
        }
      }
    case let path where path.hasPrefix("/members/promote/"):
      guard allows(exchange, "POST") else { return }
      promote(String(path.dropFirst(17)), exchange)
    default: answer(exchange, 404, "404 page not found")
    }
  }

  private func credentials(_ exchange: HTTPExchange) -> Credentials {
    Credentials(token: exchange.request["authorization"])
  }

  /// Renews a lease for another member, which has already checked the user.
  private func renew(_ body: [UInt8], _ exchange: HTTPExchange) {
    guard let request = LeaseKeepAliveRequest(received: body) else {
      return answer(exchange, 400, "error unmarshalling request")
    }
    runner.call(.keepAlive(LeaseID(request.id)), .server) { [self] result in
      switch result {
      case .success(let found):
        guard case .renewed(let ttl) = found.body, ttl > 0 else {
          return answer(exchange, 404, "lease not found")
        }
        let response = LeaseKeepAliveResponse.with { ($0.id, $0.ttl) = (request.id, ttl) }
        answer(exchange, response.encoded(as: .gogo), type: "application/protobuf")
      case .failure(let error): refuse(exchange, error)
      }
    }
  }

  private func timeToLive(_ body: [UInt8], _ exchange: HTTPExchange) {
    guard let request = LeaseInternalRequest(received: body)?.timeToLive else {
      return answer(exchange, 400, "error unmarshalling request")
    }
    runner.call(.timeToLive(request), .server) { [self] result in
      switch result {
      case .success(let found):
        guard case .timeToLive(let lease?, let keys) = found.body else {
          return answer(exchange, 404, "lease not found")
        }
        let response = LeaseTimeToLiveResponse.with {
          ($0.id, $0.keys) = (request.id, keys)
          ($0.ttl, $0.grantedTTL) = (lease.remaining ?? -1, lease.grantedTTL)
        }
        answer(
          exchange,
          LeaseInternalResponse.with { $0.timeToLive = response }.encoded(as: .gogo),
          type: "application/protobuf"
        )
      case .failure(let error): refuse(exchange, error)
      }
    }
  }

  /// Tells another member why this one does not answer for a lease.
  ///
  /// > Source: wire.md §12; `server/lease/leasehttp/http.go`, `ServeHTTP`, in etcd.
  private func refuse(_ exchange: HTTPExchange, _ error: ClientError) {
    switch error {
    case .timeoutWaitAppliedIndex:
      answer(exchange, 408, "waiting for node to catch up its applied index has timed out")
    case .notLeader: answer(exchange, 400, "not a primary lessor")
    case _: answer(exchange, 400, error.message)
    }
  }

  private func hash(_ body: [UInt8], _ exchange: HTTPExchange) {
    let cluster = exchange.request[PeerHeader.cluster]
    guard cluster == nil || cluster == options.clusterID.idText else {
      return answer(exchange, 412, "cluster ID mismatch")
    }
    let request = JSONValue(received: body)
    guard let revision = request?["revision"]?.int64Value else {
      return answer(exchange, 400, "error unmarshalling request")
    }
    runner.call(.hashKV(revision: revision), .server) { [self] result in
      switch result {
      case .success(let found):
        guard case .hashKV(let response) = found.body else { return answer(exchange, 500, "") }
        answer(exchange, response.json(found.header.revision))
      case .failure(let error):
        answer(exchange, 400, error.message.replacing("etcdserver: ", with: "", maxReplacements: 1))
      }
    }
  }

  private func promote(_ text: String, _ exchange: HTTPExchange) {
    guard let id = UInt64(text) else {
      return answer(exchange, 404, "member \(text) not found in cluster")
    }
    runner.call(.promoteMember(id), credentials(exchange)) { [self] result in
      switch result {
      case .success(let found):
        guard case .members(let members, _) = found.body else { return answer(exchange, 500, "") }
        answer(exchange, members.listed + [UInt8(ascii: "\n")])
      case .failure(.refused(.membership(.idNotFound))):
        answer(exchange, 404, "membership: ID not found")
      case .failure(.refused(.membership(.memberNotLearner))):
        answer(exchange, 412, "membership: can only promote a learner member")
      case .failure(.learnerNotReady):
        answer(exchange, 412, ClientError.learnerNotReady.message)
      case .failure(let error): answer(exchange, 500, error.message)
      }
    }
  }
}

// MARK: - Requests for the leader

extension PeerNetwork {
  /// Forwards a request to the leader.
  ///
  /// - Parameters:
  ///   - request: A renewal, the time to live of a lease, or a promotion.
  ///   - leader: Id of the leader.
  ///   - credentials: Who asks.
  ///   - done: Receives the answer; nil if the leader gave none, and it is worth another try.
  package func forward(
    _ request: ClientRequest,
    to leader: UInt64,
    _ credentials: Credentials,
    _ done: @escaping (Result<ClientAnswer.Body, ClientError>?) -> Void
  ) {
    guard let peer = peer(leader) else { return done(nil) }
    let fields = credentials.token.map { [HTTPField("authorization", $0)] } ?? []
    let url = peer.url
    switch request {
    case .keepAlive(let lease):
      let body = LeaseKeepAliveRequest.with { $0.id = lease.rawValue }.encoded(as: .gogo)
      self.request("POST", url, "/leases", fields, body) { reply in
        if reply.status == 404 { return done(.success(.renewed(ttl: 0))) }
        let response = LeaseKeepAliveResponse(received: reply.body)
        done(reply.status == 200 ? response.map { .success(.renewed(ttl: $0.ttl)) } : nil)
      }
    case .timeToLive(let request):
      let body = LeaseInternalRequest.with { $0.timeToLive = request }.encoded(as: .gogo)
      self.request("POST", url, "/leases/internal", fields, body) { reply in
        if reply.status == 404 { return done(.success(.timeToLive(nil, keys: []))) }
        let response = LeaseInternalResponse(received: reply.body)
        guard reply.status == 200, let found = response?.timeToLive else { return done(nil) }
        let lease = Lessor.TimeToLive(grantedTTL: found.grantedTTL, remaining: found.ttl)
        done(.success(.timeToLive(lease, keys: found.keys)))
      }
    case .promoteMember(let id):
      self.request("POST", url, "/members/promote/\(id)", fields, []) { [self] reply in
        switch reply.status {
        case 200: done(.success(.members(runner.member.cluster.members, added: nil)))
        case 404: done(.failure(.refused(.membership(.idNotFound))))
        case 412:
          let isLearner = String(decoding: reply.body, as: UTF8.self).contains("in sync")
          done(.failure(isLearner ? .learnerNotReady : .refused(.membership(.memberNotLearner))))
        default: done(nil)
        }
      }
    default: preconditionFailure("\(request) is not for the leader alone")
    }
  }

  package func ask(_ inquiry: HashInquiry) {
    var answers: [HashAnswer] = []
    var missingCount = inquiry.members.count
    let body = Array(#"{"revision":\#(inquiry.revision)}"#.utf8)
    for member in inquiry.members {
      request("GET", url(of: member), "/members/hashkv", [], body) { [weak self] reply in
        if reply.status == 200, let response = HashKVResponse(json: reply.body) {
          answers.append(HashAnswer(member: member, response: response))
        }
        missingCount -= 1
        if missingCount == 0 { self?.runner.tell { $0.hashesReceived(answers, to: inquiry) } }
      }
    }
  }

  /// The URL under which a member is reached now; empty if it is not known.
  private func url(of member: UInt64) -> String {
    if let peer = peer(member) { return peer.url }
    return runner.member.peers.first { $0.id == member }?.peerURLs?.first ?? ""
  }

  /// Asks all members for their releases; nil for one that does not answer.
  package func askVersions(_ done: @escaping ([SemanticVersion?]) -> Void) {
    let members = runner.member.cluster.members
    var versions: [SemanticVersion?] = []
    if members.isEmpty { return done([]) }
    for member in members {
      if member.id == options.id {
        versions.append(options.release)
        if versions.count == members.count { done(versions) }
        continue
      }
      request("GET", peer(member.id)?.url ?? "", "/version") { reply in
        let answer = JSONValue(received: reply.body)
        versions.append(answer?["etcdserver"]?.stringValue.flatMap { SemanticVersion($0) })
        if versions.count == members.count { done(versions) }
      }
    }
  }
}
