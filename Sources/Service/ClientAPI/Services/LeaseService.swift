internal import Applying
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import LeaseCore
internal import MemberRunning
internal import ProtoWire

// Leases.
//
// > Source: wire.md §6; features.md §8; `server/etcdserver/api/v3rpc/lease.go`, in etcd.
extension Method {
  static let lease: [Method] = [
    .unary("LeaseGrant", "/v3/lease/grant") {
      (api, request: LeaseGrantRequest, reply: Reply<LeaseGrantResponse>) in
      api.apply(.leaseGrant(request), reply) {
        guard case .leaseGrant(let lease) = $0 else { return nil }
        return .with { ($0.id, $0.ttl) = (lease.id, lease.ttl) }
      }
    },
    .unary("LeaseRevoke", "/v3/lease/revoke", "/v3/kv/lease/revoke") {
      (api, request: LeaseRevokeRequest, reply: Reply<LeaseRevokeResponse>) in
      api.apply(.leaseRevoke(request), reply) {
        if case .leaseRevoke = $0 { LeaseRevokeResponse() } else { nil }
      }
    },
    .stream(
      "LeaseKeepAlive",
      "/v3/lease/keepalive",
      of: LeaseKeepAliveResponse.self,
      isBidirectional: true,
      open: KeepAliveStream.init
    ),
    .unary("LeaseTimeToLive", "/v3/lease/timetolive", "/v3/kv/lease/timetolive") {
      (api, request: LeaseTimeToLiveRequest, reply: Reply<LeaseTimeToLiveResponse>) in
      api.ask(.timeToLive(request), reply) { answer in
        guard case .timeToLive(let lease, let keys) = answer.body else { return nil }
        return .with {
          ($0.header, $0.id) = (answer.header, request.id)
          ($0.ttl, $0.grantedTTL) = (lease?.remaining ?? -1, lease?.grantedTTL ?? 0)
          $0.keys = keys
        }
      }
    },
    .unary("LeaseLeases", "/v3/lease/leases", "/v3/kv/lease/leases") {
      (api, _: LeaseLeasesRequest, reply: Reply<LeaseLeasesResponse>) in
      api.ask(.leases, reply) { answer in
        guard case .leases(let leases) = answer.body else { return nil }
        return .with {
          $0.header = answer.header
          $0.leases = leases.map { lease in .with { $0.id = lease.rawValue } }
        }
      }
    },
  ]
}

extension LeaseGrantResponse: HeadedResponse {}
extension LeaseRevokeResponse: HeadedResponse {}

/// Renews leases, one after the other, as long as the client asks and reads the answers.
final class KeepAliveStream: StreamHandler {
  private let api: ClientAPI
  private let call: Call
  private var waiting: ArraySlice<LeaseKeepAliveRequest> = []
  private var isAsking = false
  private var hasEnded = false

  init(_ api: ClientAPI, _ call: Call) { (self.api, self.call) = (api, call) }

  func received(_ request: LeaseKeepAliveRequest) {
    if !isAsking, waiting.isEmpty, !call.isCongested,
      let ttl = api.runner.renewAtOnce(LeaseID(request.id))
    {
      var response = LeaseKeepAliveResponse()
      (response.header, response.id, response.ttl) = (api.runner.member.header, request.id, ttl)
      return call.send(response)
    }
    waiting.append(request)
    if waiting.count > 64 { call.pauseRequests() }
    renewNext()
  }

  func ended() {
    hasEnded = true
    renewNext()
  }

  func drained() { renewNext() }

  func closed() { waiting = [] }

  private func renewNext() {
    guard !isAsking, !call.isCongested else { return }
    guard !waiting.isEmpty else {
      if hasEnded { call.end() } else { call.resumeRequests() }
      return
    }
    isAsking = true
    let lease = LeaseID(waiting.removeFirst().id)
    api.runner.call(.keepAlive(lease), call.context.credentials) { [self] result in
      isAsking = false
      switch result {
      case .success(let answer): call.send(response(answer, lease))
      case .failure(let error): return call.end(RPCError(error, api.release))
      }
      renewNext()
    }
  }

  private func response(_ answer: ClientAnswer, _ lease: LeaseID) -> LeaseKeepAliveResponse {
    .with {
      ($0.header, $0.id) = (answer.header, lease.rawValue)
      $0.ttl = answer.expect { if case .renewed(let ttl) = $0.body { ttl } else { nil } }
    }
  }
}
