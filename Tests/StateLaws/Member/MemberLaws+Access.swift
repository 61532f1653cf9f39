import Applying
import AuthCore
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
package import PropertyTesting
import ProtoWire

extension MemberLaws {
  /// Returns the law that users, passwords, tokens and permissions decide who is served.
  package static func access() -> Law {
    Law(
      "a client is served exactly if its password, token and permissions allow it",
      cases: 10,
      reaching: ["a user was served", "a user was refused", "a password changed during a login"]
    ) { choices in
      var run = try AccessRun(choices)
      try choices.steps(planned: 40) { _ in try run.step() }
    }
  }
}

/// A cluster with the user `ann`, and what she may do.
private struct AccessRun {
  private let choices: Choices
  private let world: MemberWorld
  private var password = 0
  private var (readable, writable) = (Set<String>(), Set<String>())
  /// Her current token, if any; `deadToken` must be rejected.
  private var token: String?
  private var deadToken = "abcdefghijklmnop.1"

  /// Each permission covers the range from one of these keys to the next.
  private static let keys = ["a", "b", "c", "d"]
  /// The key with lease 1.
  private static let leased = "c"
  private static let tokenMilliseconds: Int64 = 20_000

  init(_ choices: Choices) throws {
    self.choices = choices
    world = try MemberWorld(choices) { $0.tokenMilliseconds = Self.tokenMilliseconds }
    for name in ["root", "ann"] {
      try world.serve(.request(.authUserAdd(.with { ($0.name, $0.password) = (name, "p0") })))
      try world.serve(.request(.authRoleAdd(.with { $0.name = name })))
      try world.serve(.request(.authUserGrantRole(.with { ($0.user, $0.role) = (name, name) })))
    }
    try world.serve(.request(.leaseGrant(.with { ($0.id, $0.ttl) = (1, 10_000) })))
    try world.serve(.request(.authEnable(AuthEnableRequest())))
    for _ in 0..<2 { try changePermission() }
  }

  mutating func step() throws {
    switch choices.weighted([(14, 0), (4, 1), (4, 2), (3, 3), (1, 4), (1, 5), (2, 6), (1, 7)]) {
    case 0: try use()
    case 1: try watch()
    case 2: try changePermission()
    case 3: try logIn()
    case 4:
      try world.serve(nextPassword())
      deadToken = token.take() ?? deadToken
    case 5: try logInDuringChange()
    case 6:
      try world.disturb()
      token = nil
    default:
      guard let old = token.take() else { return }
      world.pass(Self.tokenMilliseconds + 2_000)
      // A member that lags starts the TTL of the token only when it catches up.
      if world.laggard == nil { try requireDead(old) }
    }
  }

  private mutating func changePermission() throws {
    let place = choices.int(in: 0...2)
    let (key, end) = (Array(Self.keys[place].utf8), Array(Self.keys[place + 1].utf8))
    let name = Self.keys[place]
    let wasGranted = [readable.remove(name), writable.remove(name)] != [nil, nil]
    if wasGranted, choices.chance(1, in: 3) {
      let revoke = AuthRoleRevokePermissionRequest.with {
        ($0.role, $0.key, $0.rangeEnd) = ("ann", key, end)
      }
      return _ = try world.serve(.request(.authRoleRevokePermission(revoke)))
    }
    let type = AuthPermissionType(rawValue: choices.element(of: [2, 0, 1]))
    let permission = AuthPermission.with { ($0.key, $0.rangeEnd, $0.permType) = (key, end, type) }
    try world.serve(
      .request(.authRoleGrantPermission(.with { ($0.name, $0.perm) = ("ann", permission) }))
    )
    if type.rawValue != 1 { readable.insert(name) }
    if type.rawValue != 0 { writable.insert(name) }
  }

  // MARK: Passwords

  private mutating func nextPassword() -> ClientRequest {
    password += 1
    let text = "p\(password)"
    return .request(.authUserChangePassword(.with { ($0.name, $0.password) = ("ann", text) }))
  }

  private func login(_ number: Int) -> ClientRequest {
    .request(
      .authenticate(
        .with { ($0.name, $0.password, $0.simpleToken) = ("ann", "p\(number)", "abcdefghijklmnop") }
      )
    )
  }

  private static func token(in answer: MemberWorld.Answer?) -> String? {
    if case .success(.applied(.auth(.authenticate(let response)))) = answer {
      response.token
    } else {
      nil
    }
  }

  private mutating func logIn() throws {
    let isRight = choices.chance(3, in: 4)
    let answer = try world.ask(world.anyone(), login(isRight ? password : password - 1), as: .none)
    try choices.equal(answer.error, isRight ? nil : .refused(.auth(.authFailed)), "the error")
    token = Self.token(in: answer) ?? token
  }

  /// Logs in with the old password during a password change, which finishes first.
  private mutating func logInDuringChange() throws {
    let (group, old) = (world.group, login(password))
    choices.note("the password changes during a login")
    choices.sometimes("a password changed during a login")
    group.holdsPasswords = true
    let change = group.send(world.anyone(), nextPassword(), .server)
    let call = group.send(world.anyone(), old)
    while group.computeNextPassword() {}
    group.holdsPasswords = false
    try choices.equal(group.answer(to: change)?.map(\.body).text, "ok", "the change")
    let answer = group.answer(to: call)?.map(\.body)
    try choices.hold(answer != nil, "the login has no answer")
    if let found = Self.token(in: answer) { try requireDead(found) }
    deadToken = token.take() ?? deadToken
  }

  private func requireDead(_ token: String) throws {
    let answer = try world.ask(world.anyone(), .range("a"), as: Credentials(token: token))
    try choices.equal(
      answer.error,
      .refused(.auth(.invalidAuthToken)),
      "the error for an old token"
    )
  }

  // MARK: Requests

  /// Draws who asks, and tells whether that is `ann`.
  private func someone() -> (credentials: Credentials, isAnn: Bool) {
    let way = choices.weighted([(6, 0), (1, 1), (1, 2)])
    choices.note("as \(["ann", "nobody", "the holder of an old token"][way])")
    guard way == 0 else { return (Credentials(token: way == 1 ? nil : deadToken), false) }
    return (token.map { Credentials(token: $0) } ?? Credentials(commonName: "ann"), true)
  }

  /// Draws a range, with the keys whose permissions it needs.
  private func someRange() -> (key: String, end: String, needed: ArraySlice<String>) {
    let first = choices.int(in: 0...2)
    let end = choices.int(in: first...3)
    let needed = Self.keys[first..<max(end, first + 1)]
    return (Self.keys[first], end == first ? "" : Self.keys[end], needed)
  }

  private func someRequest(at position: Int) throws -> (request: ClientRequest, isAllowed: Bool) {
    let (key, end, needed) = someRange()
    let member = try world.member(position)
    let forAdministrators: [ClientRequest] = [
      .defragment, .hash, .hashKV(revision: 0), .snapshot, .moveLeader(member.id),
      .compact(at: member.machine.revision), .removeMember(7), .promoteMember(7),
      .addMember(.with { $0.peerURLs = ["http://x:2380"] }),
      .updateMember(.with { ($0.id, $0.peerURLs) = (7, ["http://x:2380"]) }),
      .downgrade(.with { $0.action = .cancel }), .request(.authDisable(AuthDisableRequest())),
      .request(.alarm(.with { ($0.action, $0.alarm, $0.memberID) = (.activate, .noSpace, 7) })),
      .request(.authUserAdd(.with { ($0.name, $0.password) = ("eve", "p") })),
      .request(.authUserChangePassword(.with { ($0.name, $0.password) = ("root", "p") })),
    ]
    return
      switch choices.weighted([(3, 0), (2, 1), (3, 2), (1, 3), (1, 4), (1, 5), (1, 6), (4, 7)])
    {
    case 0: (.range(key, to: end, isSerializable: choices.bool()), readable.isSuperset(of: needed))
    case 1: (.put(key), writable.contains(key))
    case 2: (.delete(key, to: end), writable.isSuperset(of: needed))
    case 3: (.keepAlive(LeaseID(1)), writable.contains(Self.leased))
    case 4: (.timeToLive(.with { ($0.id, $0.keys) = (1, true) }), readable.contains(Self.leased))
    case 5: (.leases, readable.contains(Self.leased))
    case 6: (.members(linearizable: choices.bool()), true)
    default: (choices.element(of: forAdministrators), false)
    }
  }

  private func use() throws {
    var position = world.anyone()
    let (request, isAllowed) = try someRequest(at: position)
    switch request {
    case .keepAlive, .timeToLive, .leases, .request(.deleteRange):
      position = try world.leader
      try world.serve(.put(Self.leased, lease: 1))
    default: break
    }
    let (user, isAnn) = someone()
    let member = try world.member(position)
    if case .keepAlive(let lease) = request {
      try choices.hold(member.renewAtOnce(lease) == nil, "a lease is renewed without a user")
    }
    let revision = member.machine.revision
    let answer = try world.ask(position, request, as: user)
    choices.sometimes(answer.error == nil ? "a user was served" : "a user was refused", if: isAnn)
    switch answer.error {
    case nil where isAnn && isAllowed: break
    case .refused(.auth), .maintenanceRefused:
      try choices.hold(!isAnn || !isAllowed, "ann is refused what she may do")
      try choices.equal(member.machine.revision, revision, "the revision after a refusal")
    default: throw Falsified("\(request.text) ends with \(answer.text)")
    }
  }

  private func watch() throws {
    let (key, end, needed) = someRange()
    let ((user, isAnn), member) = (someone(), try world.member(world.anyone()))
    choices.note("watch \(key) to \(end.isEmpty ? key : end) at \(member.options.name)")
    let stream = member.openWatchStream()
    defer { member.closeWatchStream(stream) }
    let create = WatchCreateRequest.with {
      ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8))
    }
    member.handle(.with { $0.request = .create(create) }, on: stream, user)
    let isCanceled = member.nextWatchResponse(on: stream)?.first?.canceled
    try choices.equal(
      isCanceled,
      !isAnn || !readable.isSuperset(of: needed),
      "whether it is canceled"
    )
  }
}
