import Applying
import AuthCore
import BackendStore
import Environment
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import ProtoWire
import SchemaFormat
import TestRunning
import Testing

/// The least that a request needs.
private enum Needed: Int, CaseIterable {
  case nothing
  case user
  case root

  var credentials: Credentials {
    switch self {
    case .nothing: .none
    case .user: Credentials(commonName: "ann")
    case .root: Credentials(commonName: "root")
    }
  }
}

@Suite("Access to a member", .deadline)
struct AccessTests {
  /// Releases, and what each needs for the requests of `requests`, in their order.
  ///
  /// > Source: wire.md §6, §7, §8; `server/etcdserver/api/v3rpc` of these releases of etcd.
  static let releases: [(String, String)] = [
    ("3.4.25", "000000 00000 rrrr"), ("3.4.42", "r0uuuu urrrr rrrr"),
    ("3.4.43", "ruuuuu urrur rrrr"), ("3.5.1", "000000 00000 rrrr"),
    ("3.5.9", "000000 u0000 rrrr"), ("3.5.28", "r0uuuu urrrr rrrr"),
    ("3.5.32", "ruuuuu uurur rrrr"), ("3.6.0", "000000 urr00 rrrr"),
    ("3.6.12", "ruuuuu uurur rrrr"), ("3.8.0", "ruuuuu uurur rrrr"),
  ]

  /// Requests whose rules differ, then those that always need role `root`.
  private func requests(_ lone: LoneMember) -> [ClientRequest] {
    [
      .request(.compaction(.with { $0.revision = 1 })), .members(linearizable: false),
      .request(.leaseGrant(.with { $0.ttl = 60 })),
      .request(.leaseRevoke(.with { $0.id = 7 })), .keepAlive(LeaseID(7)), .leases,
      .timeToLive(.with { ($0.id, $0.keys) = (7, true) }), .status, .moveLeader(lone.member.id),
      .request(.alarm(.with { $0.alarm = .noSpace })),
      .request(.alarm(.with { ($0.action, $0.alarm) = (.deactivate, .noSpace) })),
      .hash, .hashKV(revision: 0), .snapshot, .updateMember(MemberUpdateRequest()),
    ]
  }

  private func isRefused(_ request: ClientRequest, _ who: Needed, _ lone: LoneMember) -> Bool {
    do {
      _ = try lone.ask(request, who.credentials)
    } catch ClientError.refused(.auth), ClientError.maintenanceRefused {
      return true
    } catch {
      // It came past the check of its user.
    }
    return false
  }

  @Test(arguments: releases)
  func `each release asks of its users what it always did`(
    release: String,
    expected: String
  ) throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.release = SemanticVersion(release)!
    }
    try lone.enableAuth(users: ["ann"])
    var found = ""
    for request in requests(lone) {
      let needed = Needed.allCases.first { !isRefused(request, $0, lone) }
      found += needed.map { ["0", "u", "r"][$0.rawValue] } ?? "-"
    }
    #expect(found == expected.filter { $0 != " " })
  }

  @Test func `requests for maintenance keep etcd's internal text up to 3.5`() throws {
    for (release, text) in [
      ("3.5.33", "auth: user name is empty"), ("3.6.0", "etcdserver: user name is empty"),
    ] {
      let lone = try LoneMember(in: InMemoryFileSystem(), "") {
        $0.release = SemanticVersion(release)!
      }
      try lone.enableAuth()
      do {
        _ = try lone.ask(.defragment)
        #expect(Bool(false), "anybody may defragment \(release)")
      } catch let error as ClientError {
        #expect(error.message == text)
      }
    }
  }

  @Test func `who renews a lease may write its keys, and who lists them may read them`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    _ = try lone.ask(.request(.leaseGrant(.with { ($0.id, $0.ttl) = (7, 60) })))
    _ = try lone.ask(.request(.put(.with { ($0.key, $0.lease) = (Array("k".utf8), 7) })))
    try lone.enableAuth(users: ["ann", "bob"])
    let root = Credentials(commonName: "root")
    for (name, type) in [("ann", 0), ("bob", 1)] as [(String, Int32)] {
      let permission = AuthPermission.with {
        ($0.key, $0.permType) = (Array("k".utf8), AuthPermissionType(rawValue: type))
      }
      for request in [
        .authRoleAdd(.with { $0.name = name }),
        .authRoleGrantPermission(.with { ($0.name, $0.perm) = (name, permission) }),
        .authUserGrantRole(.with { ($0.user, $0.role) = (name, name) }),
      ] as [InternalRaftRequest.Request] {
        _ = try lone.ask(.request(request), root)
      }
    }
    let (reader, writer) = (Credentials(commonName: "ann"), Credentials(commonName: "bob"))
    let denied = ClientError.refused(.auth(.permissionDenied))
    #expect(throws: denied) { try lone.ask(.keepAlive(LeaseID(7)), reader) }
    #expect(try lone.ask(.keepAlive(LeaseID(7)), writer) == .renewed(ttl: 60))
    #expect(try lone.ask(.leases, reader) == .leases([LeaseID(7)]))
    #expect(throws: denied) { try lone.ask(.leases, writer) }
    let keys = ClientRequest.timeToLive(.with { ($0.id, $0.keys) = (7, true) })
    #expect(throws: denied) { try lone.ask(keys, writer) }
    // A member that forwards a renewal has checked its user.
    #expect(try lone.ask(.keepAlive(LeaseID(7)), .server) == .renewed(ttl: 60))
  }

  @Test func `a lease expires with authentication on, too`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    _ = try lone.ask(.request(.leaseGrant(.with { ($0.id, $0.ttl) = (7, 5) })))
    _ = try lone.ask(.request(.put(.with { ($0.key, $0.lease) = (Array("k".utf8), 7) })))
    try lone.enableAuth()
    lone.pass(10_000)
    #expect(lone.member.machine.leaseCount == 0)
  }

  @Test func `a watch of keys that its user may not read is canceled at once`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    try lone.enableAuth(users: ["ann"])
    let stream = lone.member.openWatchStream()
    let watch = WatchRequest.with { $0.request = .create(.with { $0.key = [1] }) }
    var reasons: [String] = []
    for name in [nil, "ann", "root"] {
      lone.member.handle(watch, on: stream, Credentials(commonName: name))
      while let responses = lone.member.nextWatchResponse(on: stream) {
        for response in responses {
          #expect(response.created && response.canceled == (name != "root"))
          reasons.append(response.cancelReason)
        }
      }
    }
    #expect(
      reasons == [
        "rpc error: code = InvalidArgument desc = etcdserver: user name is empty",
        "rpc error: code = PermissionDenied desc = etcdserver: permission denied", "",
      ]
    )
  }

  @Test func `a client gets the database as it is when it asks`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      $0.release = SemanticVersion("3.6.11")!
    }
    try lone.put("k", "before")
    let hash = try lone.member.machine.hashKV()
    #expect(try lone.ask(.snapshot) == .snapshot(storageVersion: nil))
    let snapshot = try lone.member.beginSnapshot()
    try lone.put("k", "after")
    _ = try lone.ask(.defragment)
    var bytes: [UInt8] = []
    while case let piece = try snapshot.next(), !piece.isEmpty { bytes += piece }
    try snapshot.end()
    #expect(bytes.count == snapshot.byteCount && bytes.count.isMultiple(of: 512))
    let copy = InMemoryFileSystem(["db": bytes])
    #expect(try StateMachine(in: copy, path: "db", ApplyOptions()).hashKV() == hash)
  }

  @Test func `the hash of the database changes with it`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    let empty = try lone.ask(.hash)
    #expect(try lone.ask(.hash) == empty)
    try lone.put("k", "v")
    #expect(try lone.ask(.hash) != empty)
  }
}
