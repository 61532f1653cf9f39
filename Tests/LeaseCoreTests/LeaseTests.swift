internal import EtcdMessages
internal import LeaseCore
internal import ProtoWire
import TestRunning
internal import Testing

@Suite(.deadline)
struct LeaseTests {
  private let start = Instant(milliseconds: 0)

  private func lessor(_ set: (inout LeaseOptions) -> Void = { _ in }) -> Lessor {
    var options = LeaseOptions(minTTL: 2)
    set(&options)
    return Lessor(options: options)
  }

  @Test func `errors have etcd's order and messages`() throws {
    var lessor = lessor()
    #expect(throws: LeaseError.leaseNotFound) {
      try lessor.grant(.none, ttl: LeaseOptions.maxTTL + 1, now: start)
    }
    _ = try lessor.grant(LeaseID(7), ttl: 10, now: start)
    #expect(throws: LeaseError.ttlTooLarge) {
      try lessor.grant(LeaseID(7), ttl: LeaseOptions.maxTTL + 1, now: start)
    }
    #expect(throws: LeaseError.leaseExists) { try lessor.grant(LeaseID(7), ttl: 10, now: start) }
    #expect(throws: LeaseError.notPrimary) {
      try lessor.renew(LeaseID(9), for: RenewalID(rawValue: 1), now: start)
    }
    #expect(throws: LeaseError.leaseNotFound) { try lessor.revoke(LeaseID(9)) }
    let words = [LeaseError.notPrimary, .leaseNotFound, .leaseExists, .ttlTooLarge]
    #expect(
      words.map { "\($0)" } == [
        "not a primary lessor", "lease not found", "lease already exists", "too large lease TTL",
      ]
    )
  }

  @Test(arguments: [(10, 100, 2), (10, 50, 1), (5, 1_000, 7), (50, 1_000, 75), (1, 1, 1)])
  func `the minimum TTL is one and a half election timeouts`(
    ticks: Int64,
    heartbeat: Int64,
    expected: Int64
  ) {
    let found = LeaseOptions.minTTL(electionTicks: ticks, heartbeatMilliseconds: heartbeat)
    #expect(found == expected)
  }

  @Test func `a chosen lease id is positive`() {
    #expect(LeaseID(choosing: 0) == nil)
    #expect(LeaseID(choosing: 1 << 63) == nil)
    #expect(LeaseID(choosing: .max)?.rawValue == .max)
    #expect(LeaseID(choosing: 1 << 63 | 5)?.rawValue == 5)
  }

  @Test func `a row's key is the id, eight bytes big-endian`() {
    #expect(LeaseChange.key(of: LeaseID(0x694d_7d4a)) == [0, 0, 0, 0, 0x69, 0x4d, 0x7d, 0x4a])
    #expect(LeaseChange.key(of: LeaseID(-1)) == [UInt8](repeating: 0xff, count: 8))
  }

  @Test func `an undecodable row throws, but any TTL is accepted`() throws {
    #expect(throws: LeaseError.self) {
      try Lessor(options: LeaseOptions(minTTL: 2), restoring: [(key: [1], value: [0x08])])
    }
    let wild = Lease.with {
      $0.id = 3
      $0.ttl = .max
      $0.remainingTTL = .min
    }
    let row = (key: LeaseChange.put(wild).key, value: LeaseChange.put(wild).value ?? [])
    var lessor = try Lessor(options: LeaseOptions(minTTL: 2), restoring: [row])
    _ = lessor.promote(extendMilliseconds: .max, now: Instant(milliseconds: .max))
    #expect(lessor.expiredLeases(now: Instant(milliseconds: .max), countMax: 9) == [LeaseID(3)])
    try lessor.checkInvariants()
  }

  @Test func `time does not overflow`() {
    let last = Instant(milliseconds: .max)
    #expect(last.adding(seconds: 1) == last)
    #expect(start.adding(seconds: .max) == last)
    #expect(start.adding(seconds: .min) == Instant(milliseconds: .min))
    #expect(Instant(milliseconds: .min).milliseconds(since: last) == .min)
  }

  @Test func `a new primary spreads leases with the same expiry`()
    throws
  {
    var lessor = lessor { $0.revokeRate = 4 }
    for id in Int64(1)...7 { _ = try lessor.grant(LeaseID(id), ttl: 10, now: start) }
    _ = lessor.promote(extendMilliseconds: 1_000, now: start)
    var times: [Int64] = []
    for milliseconds in Int64(10_000)...14_000 {
      let now = Instant(milliseconds: milliseconds)
      for id in lessor.expiredLeases(now: now, countMax: .max) {
        _ = try lessor.revoke(id)
        times.append(milliseconds)
      }
    }
    #expect(times == [11_000, 11_000, 11_000, 12_333, 12_666, 13_000, 13_333])
  }
}
