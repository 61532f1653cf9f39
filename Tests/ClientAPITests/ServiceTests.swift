import ByteCoding
import ClientAPI
import EtcdMember
import EtcdMessages
import GRPCFormat
import MemberRunning
import ProtoWire
import TestRunning
import Testing

@testable import Networking

@Suite(.deadline)
struct ServiceTests {
  private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

  @Test func `keys are written, read and deleted`() throws {
    let member = try ServedMember()
    try member.put("a", "1")
    #expect(try member.get("a") == "1")
    let deleted: DeleteRangeResponse = try member.call(
      "etcdserverpb.KV/DeleteRange",
      DeleteRangeRequest.with { ($0.key, $0.prevKV) = (bytes("a"), true) }
    )
    #expect(deleted.deleted == 1 && deleted.prevKVs.map(\.value) == [bytes("1")])
    #expect(deleted.header?.revision == 3)
    #expect(try member.get("a") == nil)
  }

  @Test func `a stream of ranges shows one revision in order`() throws {
    let member = try ServedMember(release: "3.7.0")
    for number in 10..<60 { try member.put("k\(number)", "1") }
    let call = member.open("/etcdserverpb.KV/RangeStream")
    call.isReading = false
    let range = RangeRequest.with { ($0.key, $0.rangeEnd, $0.limit) = ([0], [0], 45) }
    call.send(range)
    call.end()
    try member.put("k99", "2")
    call.isReading = true
    call.read()
    try member.wait { call.isFinished }
    let parts: [RangeStreamResponse] = try call.responses()
    let responses = parts.compactMap(\.rangeResponse)
    #expect(responses.map(\.kvs.count) == [10, 20, 15])
    #expect(responses.flatMap(\.kvs).map(\.modRevision) == Array(2...46))
    #expect(responses.map { $0.header != nil } == [false, false, true])
    #expect(responses.last?.more == true && responses.last?.count == 50)
    let sorted = RangeRequest.with { ($0.key, $0.sortOrder) = ([0], .descend) }
    #expect(
      try member.error("etcdserverpb.KV/RangeStream", sorted)
        == RPCError(.unimplemented, "RangeStream does not support custom sort orders")
    )
  }

  @Test func `as many transactions can lie in each other as one may have operations`() throws {
    let member = try ServedMember()
    var txn = TxnRequest.with { $0.success = [RequestOp(.put(.with { $0.key = bytes("a") }))] }
    for count in 1...129 {
      let call = member.open("/etcdserverpb.KV/Txn")
      call.send(txn)
      call.end()
      try member.wait { call.isFinished }
      let refusal = RPCError(.invalidArgument, "etcdserver: too many operations in txn request")
      try #require(call.error == (count > 128 ? refusal : nil), "\(count) transactions")
      let inner = txn
      txn = TxnRequest.with { $0.success = [RequestOp(.txn(inner))] }
    }
  }

  @Test func `a transaction and a compaction have whole headers`() throws {
    let member = try ServedMember()
    let txn: TxnResponse = try member.call(
      "etcdserverpb.KV/Txn",
      TxnRequest.with { $0.success = [RequestOp(.put(.with { $0.key = bytes("a") }))] }
    )
    #expect(txn.succeeded && txn.responses.count == 1)
    let header = try #require(txn.header)
    #expect(header.memberID == member.runner.member.id && header.clusterID != 0)
    #expect(header.revision == 2 && header.raftTerm > 0)
    let compaction: CompactionResponse = try member.call(
      "etcdserverpb.KV/Compact",
      CompactionRequest.with { $0.revision = 2 }
    )
    #expect(compaction.header?.memberID == header.memberID)
  }

  @Test func `a client that renews without reading must wait, and gets all answers later`() throws {
    let member = try ServedMember()
    let grant = LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 3_600) }
    let _: LeaseGrantResponse = try member.call("etcdserverpb.Lease/LeaseGrant", grant)
    let stream = member.open("/etcdserverpb.Lease/LeaseKeepAlive")
    stream.isReading = false
    for _ in 0..<10_000 { stream.send(LeaseKeepAliveRequest.with { $0.id = 7 }) }
    #expect(stream.isPaused)
    stream.end()
    try member.wait {
      defer { stream.read() }
      return stream.isFinished
    }
    #expect(try (stream.responses() as [LeaseKeepAliveResponse]).count == 10_000)
  }

  /// Covers etcd#21638: a stream queues requests, never answers that a revocation could outdate.
  @Test func `renewals that wait for their client to read do not outlive the lease`() throws {
    let member = try ServedMember()
    let grant = LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 3_600) }
    let _: LeaseGrantResponse = try member.call("etcdserverpb.Lease/LeaseGrant", grant)
    try member.put("a", "1", lease: 7)
    let stream = member.open("/etcdserverpb.Lease/LeaseKeepAlive")
    stream.isReading = false
    while !stream.isPaused { stream.send(LeaseKeepAliveRequest.with { $0.id = 7 }) }
    let revoke = LeaseRevokeRequest.with { $0.id = 7 }
    let _: LeaseRevokeResponse = try member.call("etcdserverpb.Lease/LeaseRevoke", revoke)
    stream.end()
    try member.wait {
      defer { stream.read() }
      return stream.isFinished
    }
    let answers: [LeaseKeepAliveResponse] = try stream.responses()
    #expect(answers.first?.ttl == 3_600 && answers.suffix(64).allSatisfy { $0.ttl == 0 })
    #expect(answers.allSatisfy { ($0.ttl > 0) == ($0.header?.revision == 2) })
  }

  @Test func `leases are granted, renewed and revoked`() throws {
    let member = try ServedMember()
    let granted: LeaseGrantResponse = try member.call(
      "etcdserverpb.Lease/LeaseGrant",
      LeaseGrantRequest.with { $0.ttl = 60 }
    )
    #expect(granted.id != 0 && granted.ttl == 60)
    try member.put("a", "1", lease: granted.id)
    let stream = member.open("/etcdserverpb.Lease/LeaseKeepAlive")
    for id in [granted.id, 12345] { stream.send(LeaseKeepAliveRequest.with { $0.id = id }) }
    stream.end()
    try member.wait { stream.isFinished }
    let renewed: [LeaseKeepAliveResponse] = try stream.responses()
    #expect(renewed.map(\.ttl) == [60, 0] && stream.error == nil)
    let lease: LeaseTimeToLiveResponse = try member.call(
      "etcdserverpb.Lease/LeaseTimeToLive",
      LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (granted.id, true) }
    )
    #expect(lease.grantedTTL == 60 && (50...60).contains(lease.ttl) && lease.keys == [bytes("a")])
    let leases: LeaseLeasesResponse = try member.call(
      "etcdserverpb.Lease/LeaseLeases",
      LeaseLeasesRequest()
    )
    #expect(leases.leases.map(\.id) == [granted.id])
    let _: LeaseRevokeResponse = try member.call(
      "etcdserverpb.Lease/LeaseRevoke",
      LeaseRevokeRequest.with { $0.id = granted.id }
    )
    #expect(try member.get("a") == nil)
  }

  @Test func `the members are listed without a revision`() throws {
    let member = try ServedMember()
    let list: MemberListResponse = try member.call(
      "etcdserverpb.Cluster/MemberList",
      MemberListRequest.with { $0.linearizable = true }
    )
    #expect(list.members.map(\.name) == ["default"])
    #expect(list.members.first?.clientURLs == ["http://127.0.0.1:2379"])
    #expect(list.header?.revision == 0 && list.header?.memberID == list.members.first?.id)
  }

  @Test func `a member tells its status and the hash of its keys`() throws {
    let member = try ServedMember(release: "3.5.1")
    let status: StatusResponse = try member.call(
      "etcdserverpb.Maintenance/Status",
      StatusRequest()
    )
    #expect(status.version == "3.5.1" && status.leader == member.runner.member.id)
    #expect(status.errors.isEmpty && status.dbSize > 0 && status.raftIndex > 0)
    let hash: HashKVResponse = try member.call(
      "etcdserverpb.Maintenance/HashKV",
      HashKVRequest()
    )
    #expect(hash.header != nil && hash.compactRevision == -1)
  }

  @Test func `a snapshot is the database with its digest`() throws {
    let member = try ServedMember(release: "3.6.1")
    try member.put("a", String(repeating: "x", count: 300_000))
    let call = member.open("/etcdserverpb.Maintenance/Snapshot")
    call.isReading = false
    call.send(SnapshotRequest())
    // The apply thread may still be busy with the put.
    try member.wait { call.unsentByteCount > 0 }
    #expect(call.unsentByteCount < 400_000, "a client that does not read gets no more")
    call.isReading = true
    call.read()
    try #require(call.isFinished && call.error == nil)
    let pieces: [SnapshotResponse] = try call.responses()
    let database = pieces.dropLast().flatMap(\.blob)
    #expect(database.count % 512 == 0 && database.count > 300_000)
    #expect(pieces.last?.blob == SHA256.hash(database.rawSpan))
    #expect(pieces.first?.remainingBytes == UInt64(database.count - pieces[0].blob.count))
    #expect(pieces.allSatisfy { $0.version == pieces[0].version })
  }

  @Test func `with authentication on, a token says who asks`() throws {
    let member = try ServedMember()
    let user = AuthUserAddRequest.with { ($0.name, $0.password) = ("root", "secret") }
    let _: AuthUserAddResponse = try member.call("etcdserverpb.Auth/UserAdd", user)
    let grant = AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("root", "root") }
    let _: AuthUserGrantRoleResponse = try member.call("etcdserverpb.Auth/UserGrantRole", grant)
    let _: AuthEnableResponse = try member.call("etcdserverpb.Auth/AuthEnable", AuthEnableRequest())
    let get = RangeRequest.with { $0.key = bytes("a") }
    #expect(
      try member.error("etcdserverpb.KV/Range", get)
        == RPCError(.invalidArgument, "etcdserver: user name is empty")
    )
    let login = AuthenticateRequest.with { ($0.name, $0.password) = ("root", "secret") }
    let session: AuthenticateResponse = try member.call("etcdserverpb.Auth/Authenticate", login)
    for name in ["token", "authorization"] {
      let _: RangeResponse = try member.call(
        "etcdserverpb.KV/Range",
        get,
        [HTTPField(name, session.token)]
      )
    }
    #expect(
      try member.error("etcdserverpb.KV/Range", get, [HTTPField("token", "other")])
        == RPCError(.unauthenticated, "etcdserver: invalid auth token")
    )
  }

  @Test func `errors come with their code and text`() throws {
    let member = try ServedMember()
    #expect(
      try member.error("etcdserverpb.KV/Put", PutRequest())
        == RPCError(.invalidArgument, "etcdserver: key is not provided")
    )
    #expect(
      try member.error("etcdserverpb.KV/Compact", CompactionRequest.with { $0.revision = 9 })
        == RPCError(.outOfRange, "etcdserver: mvcc: required revision is a future revision")
    )
  }

  @Test func `unknown methods are named`() throws {
    let member = try ServedMember(release: "3.4.23")
    let paths = [
      "/a.B/C": "unknown service a.B",
      "/etcdserverpb.KV/C": "unknown method C for service etcdserverpb.KV",
      "/etcdserverpb.Auth/AuthStatus":
        "unknown method AuthStatus for service etcdserverpb.Auth",
      "/x": "malformed method name: \"/x\"",
    ]
    for (path, message) in paths {
      #expect(member.open(path).error == RPCError(.unimplemented, message))
    }
  }

  @Test func `a request that is cut off ends in an error`() throws {
    let member = try ServedMember()
    let put = PutRequest.with { ($0.key, $0.value) = (bytes("key"), bytes("value")) }
    let whole = frame(put.encoded(as: .google))
    for count in 0..<whole.count {
      let call = member.open("/etcdserverpb.KV/Put")
      call.send(Array(whole.prefix(count)))
      call.end()
      #expect(call.isFinished && call.error?.code == .internal, "\(count) bytes")
      // The same with a message that is complete for gRPC.
      guard count > 6 else { continue }
      let cut = member.open("/etcdserverpb.KV/Put")
      cut.send(frame(Array(whole[5..<count])))
      cut.end()
      try member.wait { cut.isFinished }
    }
  }

  @Test func `a call ends when its client stops waiting`() throws {
    let member = try ServedMember()
    let call = member.open("/etcdserverpb.Watch/Watch", [HTTPField("grpc-timeout", "50m")])
    #expect(!call.isFinished)
    try member.wait { call.isFinished }
    #expect(call.error == RPCError(.deadlineExceeded, "context deadline exceeded"))
  }

  @Test func `a running member learns the time of day again and again`() throws {
    let served = try ServedMember()
    served.runner.member.timeOfDay = nil
    try served.wait { served.runner.member.timeOfDay != nil }
  }
}
