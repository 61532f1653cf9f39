internal import Applying
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MemberDriver
package import PropertyTesting
internal import ProtoWire

extension LeaseLaws {
  /// Returns the law that a member confirms a renewal only at a revision at which the lease lives.
  ///
  /// Covers etcd#21638.
  package static func keepAlive() -> Law {
    Law(
      "no keep-alive succeeds after the revocation of its lease was acknowledged",
      cases: 60,
      reaching: ["renewed", "renewed at once", "revoked while a renewal waits"]
    ) { choices in
      var client = try RenewingClient()
      try choices.steps(1...16) { _ in
        switch choices.weighted([(3, 0), (1, 1), (2, 2), (3, 3)]) {
        case 0: client.renew(choices)
        case 1: try client.renewAtOnce(choices)
        case 2: try client.replaceLease(choices)
        default: try client.letLeaseExpire(choices)
        }
        try client.checkAnswers(choices)
      }
    }
  }
}

/// A client of a real member with one lease at a time, which holds one key.
///
/// The key is deleted with the lease, so the store tells at which revisions a lease lived.
private struct RenewingClient {
  private static let ttl: Int64 = 2
  private static let key: [UInt8] = [1]

  private let server: LoneMember
  private var lease = LeaseID(0)
  private var waiting: [(call: CallID, lease: LeaseID)] = []

  init() throws {
    server = try LoneMember(in: InMemoryFileSystem(), "")
    try grant()
  }

  private mutating func grant() throws {
    let id = lease.rawValue + 1
    _ = try server.ask(.request(.leaseGrant(.with { ($0.id, $0.ttl) = (id, Self.ttl) })))
    _ = try server.ask(.request(.put(.with { ($0.key, $0.lease) = (Self.key, id) })))
    lease = LeaseID(id)
  }

  mutating func renew(_ choices: Choices) {
    let renewed = LeaseID(max(1, lease.rawValue - Int64(choices.int(in: 0...1))))
    choices.note("renew \(renewed)")
    waiting.append((server.send(.keepAlive(renewed)), renewed))
  }

  /// Renews as a keep-alive stream does while no other request of it waits.
  func renewAtOnce(_ choices: Choices) throws {
    choices.note("renew \(lease) at once")
    let ttl = server.member.renewAtOnce(lease)
    choices.sometimes("renewed at once", if: ttl != nil)
    if ttl != nil { try requireAlive(lease, at: server.member.header.revision, choices) }
  }

  /// Revokes the lease, unless the member has done so, and takes a new one.
  mutating func replaceLease(_ choices: Choices) throws {
    choices.note("revoke \(lease), and take a new lease")
    choices.sometimes("revoked while a renewal waits", if: !waiting.isEmpty)
    _ = server.send(.request(.leaseRevoke(.with { [lease] in $0.id = lease.rawValue })))
    try grant()
  }

  /// Takes a new lease, and renews it when it has expired, perhaps before the member has noticed.
  mutating func letLeaseExpire(_ choices: Choices) throws {
    server.pass(100 * Int64(choices.int(in: 1...5)))
    try replaceLease(choices)
    choices.note("renew \(lease) when its time is over")
    server.pass(1_000 * Self.ttl)
    waiting.append((server.send(.keepAlive(lease)), lease))
  }

  mutating func checkAnswers(_ choices: Choices) throws {
    for (call, lease) in exchange(&waiting, with: []) {
      guard let answer = try server.answer(to: call)?.get() else {
        waiting.append((call, lease))
        continue
      }
      guard case .renewed(let ttl) = answer.body else {
        return try choices.hold(false, "a renewal of \(lease) is answered with \(answer.body)")
      }
      choices.note("hear of \(lease): \(ttl) s at revision \(answer.header.revision)")
      choices.sometimes("renewed", if: ttl > 0)
      if ttl > 0 { try requireAlive(lease, at: answer.header.revision, choices) }
    }
  }

  private func requireAlive(_ lease: LeaseID, at revision: Int64, _ choices: Choices) throws {
    let read = RangeRequest.with { ($0.key, $0.revision) = (Self.key, revision) }
    guard case .applied(.range(let found)) = try server.ask(.request(.range(read))) else {
      return try choices.hold(false, "the key cannot be read at revision \(revision)")
    }
    try choices.equal(found.kvs.first?.lease, lease.rawValue, "lease alive at \(revision)")
  }
}
