import Applying
import ByteCoding
import DataDirCheck
import Environment
import EtcdMessages
import Findings
import ProtoWire
import Replay
import SchemaFormat
import TestRunning
import TestSupport
import Testing

extension InternalRaftRequest.Request {
  /// A request that runs if a key was last changed at a revision, as Kubernetes sends it.
  fileprivate func ifUnchanged(_ key: String, since revision: Int64) -> Self {
    let compare = Compare.with {
      ($0.key, $0.target, $0.targetUnion) = (Array(key.utf8), .mod, .modRevision(revision))
    }
    return .txn(
      .with {
        $0.compare = [compare]
        if case .put(let put) = self { $0.success = [RequestOp(.put(put))] }
        if case .deleteRange(let range) = self { $0.success = [RequestOp(.deleteRange(range))] }
      }
    )
  }

  fileprivate static func delete(_ key: String, _ end: String) -> Self {
    .deleteRange(.with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) })
  }

  fileprivate static func addUser(_ name: String) -> Self {
    .authUserAdd(.with { ($0.name, $0.hashedPassword) = (name, "aGFzaA==") })
  }

  fileprivate static func revoke(_ role: String, _ key: String, _ end: String) -> Self {
    .authRoleRevokePermission(
      .with { ($0.role, $0.key, $0.rangeEnd) = (role, Array(key.utf8), Array(end.utf8)) }
    )
  }
}

/// A disk that drops a write leaves a database that is well-formed, and lacks the effect of an entry.
@Suite(.deadline)
struct LostWriteTests {
  private typealias Request = ScriptedMember.Request

  /// Requests that change the state of ``member(hasAuth:)``, with the bucket and key that they change.
  private static let changes: [(request: Request, bucket: String, key: String)] = [
    (.delete("a"), "key", "a"),
    (.delete("a", "b"), "key", "a"),
    (.put("a", "2"), "key", "a"),
    (.put("new", "1"), "key", "new"),
    (.delete("a").ifUnchanged("a", since: 2), "key", "a"),
    (.put("a", "2").ifUnchanged("a", since: 2), "key", "a"),
    (.put("new", "1").ifUnchanged("new", since: 0), "key", "new"),
    (.authUserDelete(.with { $0.name = "v" }), "authUsers", "v"),
    (.addUser("w"), "authUsers", "w"),
    (.authRoleDelete(.with { $0.role = "r" }), "authRoles", "r"),
    (.authUserRevokeRole(.with { ($0.name, $0.role) = ("v", "r") }), "authUsers", "v"),
    (.revoke("r", "a", "b"), "authRoles", "r"),
    (.leaseRevoke(.with { $0.id = 7 }), "lease", "0000000000000007"),
    (.lease(8, ttl: 100), "lease", "0000000000000008"),
  ]

  private static func member(_ release: String, hasAuth: Bool) throws -> ScriptedMember {
    let member = try ScriptedMember(release)
    let requests: [Request] = [
      .put("a", "1"), .lease(7, ttl: 100), .addUser("v"), .authRoleAdd(.with { $0.name = "r" }),
      .authUserGrantRole(.with { ($0.user, $0.role) = ("v", "r") }), .grant("r", "a", "b"),
    ]
    for request in requests { try member.apply(request) }
    if hasAuth { try member.enableAuth() }
    return member
  }

  private func lostWrites(_ files: InMemoryFileSystem, from first: UInt64) throws -> [Finding] {
    try verified(try files.purged(to: first)).findings.filter { $0.problem == .writeLost }
  }

  @Test(arguments: changes.indices, [false, true])
  func `an applied entry without its effect is an error, although the log begins late`(
    number: Int,
    hasAuth: Bool
  ) throws {
    let (request, bucket, key) = Self.changes[number]
    let (member, user) = (try Self.member("3.5.1", hasAuth: hasAuth), hasAuth ? "root" : "")
    let index = member.index + 1
    try member.apply(request, as: user, applying: .range("a"))
    try member.putSome(as: user)
    let found = try lostWrites(try member.files(), from: index)
    #expect(found.map(\.place.index) == [index] && found.first?.concernsDatabase == true)
    #expect(found.first?.place.bucket == bucket && found.first?.place.key?.description == key)
  }

  @Test func `a write of a user is lost only if its role has permitted it`() throws {
    let member = try Self.member("3.5.1", hasAuth: true)
    let first = member.index + 1
    try member.apply(.put("c", "before the grant"), as: "v")
    try member.apply(.grant("r", "c", "d"), as: "root")
    try member.apply(.put("z", "outside"), as: "v")
    try member.apply(.put("a-stale", "1"), as: "v", isStale: true)
    try member.apply(.put("a-lost", "1"), as: "v", applying: .range("a"))
    try member.putSome(as: "root")
    let found = try lostWrites(try member.files(), from: first)
    #expect(found.map(\.place.key?.description) == ["a-lost"])
  }

  @Test func `a write between two alarms is lost, and one under an alarm is refused`() throws {
    let member = try Self.member("3.5.1", hasAuth: false)
    let first = member.index + 1
    for request: Request in [.noSpace(true), .put("refused", "1"), .noSpace(false)] {
      try member.apply(request)
    }
    try member.apply(.put("lost", "1"), applying: .range("a"))
    for request: Request in [.noSpace(true), .put("refused", "2"), .noSpace(false)] {
      try member.apply(request)
    }
    try member.putSome()
    let found = try lostWrites(try member.files(), from: first)
    #expect(found.map(\.place.key?.description) == ["lost"])
  }

  /// The member's own engine decides what is refused; the check knows only log and database.
  @Test(arguments: ["3.4.23", "3.5.1", "3.6.0"], (0..<12).sampled(oneIn: 6))
  func `no write of a healthy member counts as lost, wherever its log begins`(
    release: String,
    seed: UInt64
  ) throws {
    let member = try Self.member(release, hasAuth: seed % 2 == 0)
    var random = SeededGenerator(seed: seed)
    let first = member.index + 1
    for _ in 0..<60 {
      let (key, since) = (["a", "new", "z"][random.below(3)], Int64(random.below(12)))
      let others: [Request] = [
        .put(key, "1"), .put(key, "3", lease: 7), .put(key, "4").ifUnchanged(key, since: since),
        .delete(key).ifUnchanged(key, since: since), .delete(key, "zz"), .lease(7, ttl: 100),
        .all(.put(key, "5"), .range("a", revision: 99)), .noSpace(random.below(3) == 0),
        .addUser("v"), .authRoleAdd(.with { $0.name = "r" }), .grant("r", "a", "b"),
        .authUserGrantRole(.with { ($0.user, $0.role) = ("v", "r") }),
        .authUserDelete(.with { $0.name = "root" }), .authDisable(AuthDisableRequest()),
        .authEnable(AuthEnableRequest()), .lease(9, ttl: 9_000_000_001),
        .leaseRevoke(.with { $0.id = 8 }),
        .compaction(.with { $0.revision = member.machine.revision }),
      ]
      let requests = others + Self.changes.map(\.request)
      try member.apply(
        requests[random.below(requests.count)],
        as: ["", "root", "root", "u", "v"][random.below(5)],
        isStale: random.below(5) == 0
      )
    }
    let files = try member.files()
    for index in stride(from: first, to: member.index, by: 14) {
      let found = try lostWrites(files, from: index)
      #expect(found.isEmpty, "from \(index): \(found.map(\.expected))")
    }
  }

  @Test func `a database that began elsewhere is recognized under a log from entry 1`() throws {
    let member = try ScriptedMember("3.5.1")
    for key in ["a", "b", "c"] { try member.apply(.range(key), applying: .put(key, "restored")) }
    try member.apply(.put("d", "1").ifUnchanged("d", since: 0))
    let first = try #require(try verified(try member.files()).groups.first?.first)
    #expect(first.problem == .rowsUnlogged && first.observed.hasPrefix("3 rows"))
    #expect(first.concernsDatabase)
  }

  @Test func `rows without entries after many with entries do not count as a copied database`()
    throws
  {
    let member = try ScriptedMember("3.5.1")
    for _ in 0..<3 { try member.putSome() }
    try member.apply(.range("a"), applying: .put("a", "1"))
    #expect(try verified(try member.files()).replayed.map(\.problem) == [.surplusRevisions])
  }

  /// Real 3.4.7 applies the changes of users after the last write again at each start.
  @Test(arguments: [("3.4.7", true), ("3.5.1", false)])
  func `a higher auth revision is an error unless a start of the release can raise it`(
    release: String,
    isClean: Bool
  ) throws {
    let member = try Self.member(release, hasAuth: false)
    try member.restart(release)
    try member.putSome()
    try member.tamper(.auth, Array(AuthKey.authRevision.rawValue.utf8), [0, 0, 0, 0, 0, 0, 0, 9])
    #expect(try compared(try member.files()).isClean == isClean)
  }
}
