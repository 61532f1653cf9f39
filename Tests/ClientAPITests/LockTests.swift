import Applying
import ClientAPI
import EtcdMember
import EtcdMessages
import GRPCFormat
import MVCCStore
import MemberRunning
import ProtoWire
import TestRunning
import Testing

@Suite(.deadline)
struct LockTests {
  private let name = Array("n".utf8)

  private func lock(_ member: ServedMember) -> TestCall {
    let call = member.open("/v3lockpb.Lock/Lock")
    call.send(LockRequest.with { $0.name = name })
    call.end()
    return call
  }

  private func key(_ call: TestCall) throws -> [UInt8] {
    let responses: [LockResponse] = try call.responses()
    return try #require(responses.first?.key)
  }

  private func unlock(_ member: ServedMember, _ key: [UInt8]) throws {
    let _: UnlockResponse = try member.call(
      "v3lockpb.Lock/Unlock",
      UnlockRequest.with { $0.key = key }
    )
  }

  @Test func `clients get a lock one after the other, and who leaves the line is left out`() throws
  {
    let member = try ServedMember()
    let first = lock(member)
    try member.wait { first.isFinished }
    let (second, third) = (lock(member), lock(member))
    // Both are in line when their keys exist.
    try member.wait { member.runner.member.machine.store.currentRevision == 4 }
    second.cancel()
    try member.wait { member.runner.member.machine.store.currentRevision == 5 }
    #expect(!third.isFinished)
    try unlock(member, try key(first))
    try member.wait { third.isFinished }
    #expect(third.error == nil)
    #expect(try key(third).starts(with: name + [UInt8(ascii: "/")]))
  }

  @Test func `a lock ends with its lease`() throws {
    let member = try ServedMember()
    let lease: LeaseGrantResponse = try member.call(
      "etcdserverpb.Lease/LeaseGrant",
      LeaseGrantRequest.with { $0.ttl = 60 }
    )
    let request = LockRequest.with { ($0.name, $0.lease) = (name, lease.id) }
    let _: LockResponse = try member.call("v3lockpb.Lock/Lock", request)
    let next = lock(member)
    let _: LeaseRevokeResponse = try member.call(
      "etcdserverpb.Lease/LeaseRevoke",
      LeaseRevokeRequest.with { $0.id = lease.id }
    )
    try member.wait { next.isFinished }
    #expect(next.error == nil)
  }

  @Test func `a leader is elected, proclaims and resigns, and observers learn it`() throws {
    let member = try ServedMember()
    let election = "v3electionpb.Election/"
    let who = LeaderRequest.with { $0.name = name }
    #expect(
      try member.error(election + "Leader", who) == RPCError(.unknown, "election: no leader")
    )
    let observer = member.open("/" + election + "Observe")
    observer.send(who)
    observer.end()
    let elected: CampaignResponse = try member.call(
      election + "Campaign",
      CampaignRequest.with { ($0.name, $0.value) = (name, [1]) }
    )
    let proclaim = ProclaimRequest.with { ($0.leader, $0.value) = (elected.leader, [2]) }
    let _: ProclaimResponse = try member.call(election + "Proclaim", proclaim)
    let leader: LeaderResponse = try member.call(election + "Leader", who)
    #expect(leader.kv?.value == [2] && leader.kv?.key == elected.leader?.key)
    let _: ResignResponse = try member.call(
      election + "Resign",
      ResignRequest.with { $0.leader = elected.leader }
    )
    #expect(
      try member.error(election + "Proclaim", proclaim)
        == RPCError(.unknown, "election: not leader")
    )
    let next: CampaignResponse = try member.call(
      election + "Campaign",
      CampaignRequest.with { ($0.name, $0.value) = (name, [3]) }
    )
    #expect(next.leader?.key != elected.leader?.key)
    var told: [LeaderResponse] = []
    try member.wait {
      told = (try? observer.responses()) ?? []
      return told.count == 3
    }
    #expect(told.map(\.kv?.value) == [[1], [2], [3]])
    #expect(
      try member.error(election + "Resign", ResignRequest())
        == RPCError(.unknown, "\"leader\" field must be provided")
    )
  }

  @Test func `the server says that it is healthy`() throws {
    let member = try ServedMember()
    let health: HealthCheckResponse = try member.call(
      "grpc.health.v1.Health/Check",
      HealthCheckRequest()
    )
    #expect(health.status == .serving)
    let other = HealthCheckRequest.with { $0.service = "other" }
    #expect(try member.error("grpc.health.v1.Health/Check", other).code == .notFound)
  }

  @Test(arguments: [false, true])
  func `a defragmentation fails health checks only where that is asked for`(isAsked: Bool) throws {
    var options = ClientAPIOptions()
    options.isUnhealthyDuringDefragmentation = isAsked
    let member = try ServedMember(options)
    let defragment = member.open("/etcdserverpb.Maintenance/Defragment")
    let watch = member.open("/grpc.health.v1.Health/Watch")
    defragment.send(DefragmentRequest())
    watch.send(HealthCheckRequest())
    var statuses: [HealthCheckResponse] = []
    try member.wait {
      statuses = (try? watch.responses()) ?? []
      return defragment.isFinished && statuses.last?.status == .serving
    }
    #expect(statuses.map(\.status) == (isAsked ? [.notServing, .serving] : [.serving]))
  }
}
