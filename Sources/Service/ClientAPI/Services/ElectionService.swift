internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

// Elections, implemented with keys.
//
// > Source: wire.md §15; `server/etcdserver/api/v3election/election.go` and
// > `client/v3/concurrency/election.go`, in etcd.
extension Method {
  static let election: [Method] = [
    .unary("Campaign", "/v3/election/campaign") {
      (_, request: CampaignRequest, reply: Reply<CampaignResponse>) in
      campaign(request, reply)
    },
    .unary("Proclaim", "/v3/election/proclaim") {
      (_, request: ProclaimRequest, reply: Reply<ProclaimResponse>) in
      guard let leader = request.leader else { return reply.fail(.missingLeaderKey) }
      KeyClient(call: reply.call).proclaim(request.value, leader) { header in
        reply.send(.with { $0.header = header })
      }
    },
    .unary("Leader", "/v3/election/leader") {
      (_, request: LeaderRequest, reply: Reply<LeaderResponse>) in
      KeyClient(call: reply.call).range(.oldest(under: request.prefix)) { response in
        guard let leader = response.kvs.first else {
          return reply.fail(RPCError(.unknown, "election: no leader"))
        }
        reply.send(.with { ($0.header, $0.kv) = (response.header, leader) })
      }
    },
    .stream("Observe", "/v3/election/observe", of: LeaderResponse.self, open: LeaderStream.init),
    .unary("Resign", "/v3/election/resign") {
      (_, request: ResignRequest, reply: Reply<ResignResponse>) in
      guard let leader = request.leader else { return reply.fail(.missingLeaderKey) }
      let txn = TxnRequest.with {
        $0.compare = [.isCreated(leader.key, at: leader.rev)]
        $0.success = [RequestOp(.deleteRange(.with { $0.key = leader.key }))]
      }
      KeyClient(call: reply.call).txn(txn) { response in
        reply.send(.with { $0.header = response.header })
      }
    },
  ]

  /// Waits until the client leads; a value that differs from that of an earlier campaign with the
  /// same lease replaces it.
  private static func campaign(_ request: CampaignRequest, _ reply: Reply<CampaignResponse>) {
    let client = KeyClient(call: reply.call)
    client.lease(request.lease) { lease in
      let place = PlaceInLine(request.name, lease: lease, client)
      place.take(value: request.value) { header, oldValue in
        let leader = LeaderKey.with {
          ($0.name, $0.key) = (request.name, place.key)
          ($0.rev, $0.lease) = (place.revision, lease)
        }
        func wait(_ header: ResponseHeader) {
          place.wait { _ in reply.send(.with { ($0.header, $0.leader) = (header, leader) }) }
        }
        guard let oldValue, oldValue != request.value else { return wait(header) }
        client.proclaim(request.value, leader, then: wait)
      }
    }
  }
}

extension KeyClient {
  /// Replaces the value of a leader's key.
  fileprivate func proclaim(
    _ value: [UInt8],
    _ leader: LeaderKey,
    then next: @escaping (ResponseHeader) -> Void
  ) {
    let txn = TxnRequest.with {
      $0.compare = [.isCreated(leader.key, at: leader.rev)]
      $0.success = [
        RequestOp(
          .put(.with { ($0.key, $0.value, $0.lease) = (leader.key, value, leader.lease) })
        )
      ]
    }
    self.txn(txn) { response in
      guard response.succeeded else {
        return call.end(RPCError(.unknown, "election: not leader"))
      }
      next(response.header ?? ResponseHeader())
    }
  }
}

extension RPCError {
  fileprivate static let missingLeaderKey = Self(.unknown, "\"leader\" field must be provided")
}

extension LeaderRequest {
  /// Prefix of the keys of all candidates.
  fileprivate var prefix: [UInt8] { name + [UInt8(ascii: "/")] }
}

extension RangeRequest {
  /// Reads the oldest key with a prefix.
  fileprivate static func oldest(under prefix: [UInt8]) -> RangeRequest {
    .with {
      ($0.key, $0.rangeEnd) = (prefix, KeyInterval.end(ofPrefix: prefix))
      ($0.sortTarget, $0.sortOrder, $0.limit) = (.create, .ascend, 1)
    }
  }
}

/// Streams the current leader and each value that it proclaims.
final class LeaderStream: StreamHandler {
  private let call: Call
  private var prefix: [UInt8] = []
  private var watch: KeyWatch?

  init(_ api: ClientAPI, _ call: Call) { self.call = call }

  func received(_ request: LeaderRequest) {
    prefix = request.prefix
    findLeader()
  }

  func drained() { watch?.resume() }

  func closed() { watch = nil }

  private func findLeader() {
    KeyClient(call: call).range(.oldest(under: prefix)) { [self] response in
      let header = response.header ?? ResponseHeader()
      if let leader = response.kvs.first { follow(leader, header) } else { awaitLeader(header) }
    }
  }

  /// Waits for the first candidate.
  private func awaitLeader(_ header: ResponseHeader) {
    let keys = WatchCreateRequest.with {
      ($0.key, $0.rangeEnd) = (prefix, KeyInterval.end(ofPrefix: prefix))
      $0.startRevision = header.revision
    }
    watch = KeyClient(call: call).watch(keys) { [weak self] header, event in
      guard event.type == .put, let leader = event.kv else { return false }
      var header = header
      header.revision = leader.modRevision
      self?.follow(leader, header)
      return true
    }
  }

  /// Sends a leader and its new values, until its key is deleted.
  private func follow(_ leader: KeyValue, _ header: ResponseHeader) {
    call.send(LeaderResponse.with { ($0.header, $0.kv) = (header, leader) })
    let keys = WatchCreateRequest.with {
      ($0.key, $0.startRevision) = (leader.key, header.revision + 1)
    }
    watch = KeyClient(call: call).watch(keys) { [weak self] header, event in
      guard event.type == .put else {
        self?.findLeader()
        return true
      }
      self?.call.send(LeaderResponse.with { ($0.header, $0.kv) = (header, event.kv) })
      return false
    }
  }
}
