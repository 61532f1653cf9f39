internal import Applying
internal import AuthCore
internal import ClientAPI
internal import ClientEngine
internal import ClusterState
internal import EtcdMember
package import EtcdMessages
internal import GRPCFormat
internal import LeaseCore
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat
internal import WatchCore

/// One call from a client to a member, for the methods that recipes and replacements use.
final class SimulatedStream: RPCStream {
  let method: String
  let unsentByteCount = 0
  private let channel: SimulatedNetwork.Channel
  private let head: CallHead
  private var receive: ((StreamEvent) -> Void)?
  private var call: CallID?
  private var watch: StreamID?
  private var isPaused = false

  private var network: SimulatedNetwork { channel.network }
  private var member: Member? { network.group.members[channel.member] }

  init(
    _ channel: SimulatedNetwork.Channel,
    _ head: CallHead,
    _ receive: @escaping (StreamEvent) -> Void
  ) {
    (self.channel, self.head, self.receive) = (channel, head, receive)
    method = String(head.path.split(separator: "/")[1])
  }

  /// A request arrives even if its connection breaks meanwhile.
  func send(_ message: [UInt8]) {
    network.after(milliseconds: Int64(network.dice.int(in: 1...30))) { [self] in
      do throws(CallFailure) { try deliver(message) } catch { end(error.error) }
    }
  }

  func finish() {}
  func setPaused(_ isPaused: Bool) { self.isPaused = isPaused }

  func cancel() {
    receive = nil
    if let watch = watch.take() { member?.closeWatchStream(watch) }
    channel.streams.removeAll { $0 === self }
  }

  func end(_ error: RPCError?) {
    let last = receive
    cancel()
    last?(.ended(error))
  }

  private func deliver(_ bytes: [UInt8]) throws(CallFailure) {
    guard let member else { return }
    let credentials = Credentials(token: head.token)
    if method != "Watch" {
      // A follower forwards lease renewals and learner promotions to the leader.
      let leader = network.group.members.firstIndex { $0?.id == member.leader }
      let isForwarded = ["LeaseKeepAlive", "MemberPromote"].contains(method)
      guard let target = isForwarded ? leader : channel.member else {
        return end(.noLeader)
      }
      call = network.group.send(target, try request(bytes), credentials)
    } else if receive != nil {
      let stream = watch ?? member.openWatchStream()
      watch = stream
      member.handle(try WatchRequest(response: bytes), on: stream, credentials)
    }
  }

  /// Passes on what the member has answered.
  func poll() {
    guard let member else { return }
    if head.requiresLeader, member.leader == 0 { return end(.noLeader) }
    while !isPaused, let watch, let fragments = member.nextWatchResponse(on: watch) {
      for fragment in fragments { respond(fragment) }
    }
    switch call.flatMap(network.group.answer) {
    case .success(let answer):
      respond(response(answer))
      end(nil)
    case .failure(.notLeader): end(.noLeader)
    case .failure(let error): end(RPCError(error, member.options.release))
    case nil: break
    }
  }

  private func respond(_ response: any ProtoMessage) {
    if network.losesResponse(method) { channel.fail() }
    receive?(.message(response.encoded(as: .google)))
  }

  private func request(_ bytes: [UInt8]) throws(CallFailure) -> ClientRequest {
    switch method {
    case "Range": return .request(.range(try .init(response: bytes)))
    case "Put": return .request(.put(try .init(response: bytes)))
    case "DeleteRange": return .request(.deleteRange(try .init(response: bytes)))
    case "Txn": return .request(.txn(try .init(response: bytes)))
    case "LeaseGrant": return .request(.leaseGrant(try .init(response: bytes)))
    case "LeaseRevoke": return .request(.leaseRevoke(try .init(response: bytes)))
    case "LeaseKeepAlive": return .keepAlive(LeaseID(try LeaseKeepAliveRequest(response: bytes).id))
    case "MemberList":
      return .members(linearizable: try MemberListRequest(response: bytes).linearizable)
    case "MemberAdd": return .addMember(try .init(response: bytes))
    case "MemberRemove": return .removeMember(try MemberRemoveRequest(response: bytes).id)
    case "MemberPromote": return .promoteMember(try MemberPromoteRequest(response: bytes).id)
    case "Status": return .status
    case "HashKV": return .hashKV(revision: try HashKVRequest(response: bytes).revision)
    case "Authenticate":
      var login = try InternalAuthenticateRequest(response: bytes)
      login.simpleToken = "token"
      return .request(.authenticate(login))
    default: throw CallFailure(RPCError(.unimplemented, method))
    }
  }

  private func listed(_ record: MemberRecord) -> ClusterMember {
    .with {
      ($0.id, $0.name, $0.isLearner) = (record.id, record.name, record.isLearner)
      ($0.peerURLs, $0.clientURLs) = (record.peerURLs ?? [], record.clientURLs)
    }
  }

  private func response(_ answer: ClientAnswer) -> any ProtoMessage {
    switch answer.body {
    case .applied(.range(let response)):
      RangeResponse.with {
        $0 = response
        $0.header = answer.header
      }
    case .applied(.put(let response)): response
    case .applied(.deleteRange(let response)): response
    case .applied(.txn(let response)): response
    case .applied(.leaseGrant(let lease)):
      LeaseGrantResponse.with { ($0.id, $0.ttl) = (lease.id, lease.ttl) }
    case .applied(.auth(.authenticate(let response))): response
    case .renewed(let ttl): LeaseKeepAliveResponse.with { $0.ttl = ttl }
    case .members(_, let added?): MemberAddResponse.with { $0.member = listed(added) }
    case .members(let members, _): MemberListResponse.with { $0.members = members.map(listed) }
    case .status(let status):
      StatusResponse.with {
        ($0.header, $0.raftTerm, $0.raftIndex) = (answer.header, status.term, status.committedIndex)
        ($0.leader, $0.raftAppliedIndex) = (status.leader, status.appliedIndex)
      }
    case .hashKV(let response):
      HashKVResponse.with {
        $0 = response
        $0.header = answer.header
      }
    default: LeaseRevokeResponse()
    }
  }
}

extension PutRequest {
  /// Creates a put of texts.
  package init(_ key: String, _ value: String = "v", lease: Int64 = 0) {
    self = .with { ($0.key, $0.value, $0.lease) = (Array(key.utf8), Array(value.utf8), lease) }
  }
}

extension RangeRequest {
  /// A read of all keys.
  package static let everything = with { ($0.key, $0.rangeEnd) = ([0], [0]) }
}

extension WatchCreateRequest {
  /// A watch of all keys.
  package static let everything = with { ($0.key, $0.rangeEnd) = ([0], [0]) }
}

extension SimulatedNetwork {
  /// Makes a request at the leader, without a client.
  package func apply(_ request: InternalRaftRequest.Request) throws {
    _ = try group.ask(group.leader ?? 0, .request(request), Credentials(commonName: "root"))
  }
}
