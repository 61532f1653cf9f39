import Applying
import AuthCore
import ByteCoding
import Environment
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
import ProtoWire
import SchemaFormat
import TestRunning
import Testing

/// Stores passwords backwards.
private struct Backwards: PasswordHasher {
  func hash(of password: [UInt8]) -> [UInt8]? { password.count > 72 ? nil : password.reversed() }
  func matches(_ hash: [UInt8], password: [UInt8]) -> Bool { hash == password.reversed() }
}

/// Signs with a checksum.
private struct Checksums: TokenSigner {
  var method = "HS256"
  var hasKey = true

  func signature(of text: [UInt8]) -> [UInt8]? {
    hasKey ? checksum(of: text) : nil
  }

  func matches(_ signature: [UInt8], _ text: [UInt8]) -> Bool {
    signature == checksum(of: text)
  }

  private func checksum(of text: [UInt8]) -> [UInt8] {
    Array("\(CRC32C.checksum(text.rawSpan))".utf8)
  }
}

@Suite("Passwords and tokens", .deadline)
struct PasswordTests {
  private let root = Credentials(commonName: "root")
  private let files = InMemoryFileSystem()

  /// A member with authentication on and a user `ann`, whose password is `secret`.
  private func member(_ change: (inout MemberOptions) -> Void = { _ in }) throws -> LoneMember {
    let lone = try LoneMember(in: files, "") {
      $0.hasher = Backwards()
      change(&$0)
    }
    try lone.enableAuth()
    _ = try lone.ask(
      .request(.authUserAdd(.with { ($0.name, $0.password) = ("ann", "secret") })),
      root
    )
    return lone
  }

  private func login(_ password: String) -> ClientRequest {
    .request(
      .authenticate(
        .with { ($0.name, $0.password, $0.simpleToken) = ("ann", password, "abcdefghijklmnop") }
      )
    )
  }

  private func token(_ body: ClientAnswer.Body) throws -> Credentials {
    guard case .applied(.auth(.authenticate(let response))) = body else {
      throw ClientError.timeout
    }
    return Credentials(token: response.token)
  }

  /// A request that needs a user of any roles.
  private let anyUser = ClientRequest.members(linearizable: false)

  @Test func `a login gives a token, and the password goes into no file`() throws {
    let lone = try member()
    let token = try token(lone.ask(login("secret")))
    #expect(token.token == "abcdefghijklmnop.\(lone.member.machine.appliedIndex)")
    _ = try lone.ask(anyUser, token)
    #expect(throws: ClientError.refused(.auth(.authFailed))) { try lone.ask(login("wrong")) }
    try lone.member.stop()
    for directory in ["/member/wal", "/member/snap"] {
      for entry in try files.list(directory) {
        let file = try files.open("\(directory)/\(entry.name)")
        let text = String(
          decoding: try file.bytes(at: 0, byteCount: entry.status.byteCount),
          as: UTF8.self
        )
        #expect(!text.contains("secret"), "\(directory)/\(entry.name)")
      }
    }
  }

  @Test func `a password that bcrypt does not take is refused`() throws {
    let lone = try member()
    let change = AuthUserChangePasswordRequest.with {
      ($0.name, $0.password) = ("ann", String(repeating: "x", count: 73))
    }
    #expect(throws: ClientError.passwordTooLong) {
      try lone.ask(.request(.authUserChangePassword(change)), root)
    }
  }

  @Test func `a member goes on while a password is compared, and compares it with the newest`()
    throws
  {
    let lone = try member()
    lone.holdsPasswords = true
    let (early, late) = (lone.send(login("secret")), lone.send(login("new")))
    let put = lone.send(.request(.put(.with { $0.key = [1] })), root)
    #expect(lone.answer(to: put) != nil && lone.answer(to: early) == nil)
    lone.holdsPasswords = false
    let change = AuthUserChangePasswordRequest.with { ($0.name, $0.password) = ("ann", "new") }
    _ = try lone.ask(.request(.authUserChangePassword(change)), root)
    lone.computePasswords()
    for call in [early, late] {
      #expect(throws: ClientError.refused(.auth(.authFailed))) { try lone.answer(to: call)?.get() }
    }
    _ = try lone.ask(login("new"))
  }

  @Test func `a simple token lives as long as it is used`() throws {
    let lone = try member { $0.tokenMilliseconds = 60_000 }
    let token = try token(lone.ask(login("secret")))
    for _ in 0..<3 {
      lone.pass(50_000)
      _ = try lone.ask(anyUser, token)
    }
    lone.pass(61_000)
    let invalid = ClientError.refused(.auth(.invalidAuthToken))
    #expect(throws: invalid) { try lone.ask(anyUser, token) }
  }

  @Test func `a token waits for the entry that it names`() throws {
    let lone = try member()
    let next = lone.member.machine.appliedIndex + 1
    let early = lone.send(anyUser, Credentials(token: "abcdefghijklmnop.\(next)"))
    let never = lone.send(anyUser, Credentials(token: "abcdefghijklmnop.99999"))
    #expect(lone.answer(to: early) == nil)
    _ = try token(lone.ask(login("secret")))
    #expect(throws: Never.self) { try lone.answer(to: early)?.get() }
    #expect(lone.answer(to: never) == nil)
    lone.pass(8_000)
    #expect(throws: ClientError.refused(.auth(.invalidAuthToken))) {
      try lone.answer(to: never)?.get()
    }
  }

  @Test func `a signed token outlives a restart, but no change of users`() throws {
    let lone = try member { $0.signedTokens = SignedTokens(signer: Checksums(), ttlSeconds: 60) }
    let token = try token(lone.ask(login("secret")))
    try lone.restart()
    _ = try lone.ask(.request(.range(.with { $0.key = [1] })), root)
    let get = ClientRequest.request(.range(.with { $0.key = [1] }))
    #expect(throws: ClientError.refused(.auth(.permissionDenied))) { try lone.ask(get, token) }
    _ = try lone.ask(.request(.authRoleAdd(.with { $0.name = "r" })), root)
    #expect(throws: ClientError.refused(.auth(.authOldRevision))) { try lone.ask(get, token) }
    lone.pass(61_000)
    #expect(throws: ClientError.refused(.auth(.invalidAuthToken))) { try lone.ask(get, token) }
  }

  @Test func `a member with only the public key signs nothing`() throws {
    let lone = try member { $0.signedTokens = SignedTokens(signer: Checksums(hasKey: false)) }
    #expect(throws: ClientError.refused(.auth(.verifyOnly))) { try lone.ask(login("secret")) }
  }

  @Test func `a token outlives a snapshot from the leader, unless its password has changed`() throws
  {
    let group = try MemberGroup(3) {
      ($0.hasher, $0.snapshotCount, $0.catchUpEntryCount) = (Backwards(), 5, 1)
    }
    let (leader, follower) = (try #require(group.leader), try #require(group.follower))
    @discardableResult
    func ask(_ request: InternalRaftRequest.Request) throws -> ClientAnswer.Body {
      try group.ask(leader, .request(request), root)
    }
    let names = ["root", "ann", "bob"]
    for name in names { try ask(.authUserAdd(.with { ($0.name, $0.password) = (name, "p") })) }
    try ask(.authUserGrantRole(.with { ($0.user, $0.role) = ("root", "root") }))
    try ask(.authEnable(AuthEnableRequest()))
    let tokens = try names.map { name -> String? in
      let answer = try ask(
        .authenticate(.with { ($0.name, $0.password, $0.simpleToken) = (name, "p", name) })
      )
      guard case .applied(.auth(.authenticate(let response))) = answer else { return nil }
      return response.token
    }
    let before = group.members[follower]?.machine
    group.setCut(follower, true)
    try ask(.authUserChangePassword(.with { ($0.name, $0.password) = ("ann", "q") }))
    try ask(.authUserDelete(.with { $0.name = "bob" }))
    for _ in 0..<20 { try ask(.put(.with { $0.key = [1] })) }
    group.setCut(follower, false)
    group.pass(2_000)
    let machine = try #require(group.members[follower]?.machine)
    #expect(machine !== before)
    let users = tokens.map { try? machine.identify(token: $0, commonName: nil)?.username }
    #expect(users == ["root", nil, nil])
  }

  @Test func `passwords that wait for bcrypt take bounded memory`() throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "")
    lone.holdsPasswords = true
    let password = String(repeating: "p", count: 1 << 20)
    let request = ClientRequest.request(
      .authUserAdd(.with { ($0.name, $0.password) = ("u", password) })
    )
    for _ in 0..<2 {
      for _ in 0..<16 { #expect(lone.answer(to: lone.send(request)) == nil) }
      #expect(lone.answer(to: lone.send(request)) == .failure(.tooManyRequests))
      lone.computePasswords()
    }
  }

  @Test func `signed tokens follow a step of the system's clock, and leases do not`() throws {
    let lone = try member { $0.signedTokens = SignedTokens(signer: Checksums(), ttlSeconds: 60) }
    let early = try token(lone.ask(login("secret")))
    _ = try lone.ask(.request(.leaseGrant(.with { $0.ttl = 60 })), root)
    lone.member.timeOfDay = lone.member.now.adding(milliseconds: 3_600_000)
    lone.pass(2_000)
    #expect(throws: ClientError.refused(.auth(.invalidAuthToken))) { try lone.ask(anyUser, early) }
    _ = try lone.ask(anyUser, token(lone.ask(login("secret"))))
    #expect(lone.member.machine.leases.lessor.leases.count == 1)
  }

  @Test(arguments: ["3.4.23", "3.5.30"])
  func `a password with a NUL byte is refused for that reason`(release: String) throws {
    let version = try #require(SemanticVersion(release))
    let lone = try member { $0.release = version }
    let add = AuthUserAddRequest.with { ($0.name, $0.password) = ("bob", "a\0b") }
    #expect(throws: ClientError.passwordHasNUL) { try lone.ask(.request(.authUserAdd(add)), root) }
  }

  @Test func `without tokens, only a certificate identifies a user`() throws {
    let lone = try member { $0.usesTokens = false }
    #expect(throws: ClientError.refused(.auth(.authFailed))) { try lone.ask(login("secret")) }
    _ = try lone.ask(anyUser, Credentials(commonName: "ann"))
  }
}
