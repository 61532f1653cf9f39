internal import ClientEngine
internal import EtcdMessages
internal import EtcdSimulation
internal import GRPCFormat
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

/// Plays the simulator's `Guest` against real servers, and judges what it is permitted.
///
/// Its reads are linearizable and its writes go through the log, so even a member that lags must
/// know each change of the permission that was confirmed before.
final class LiveGuest {
  private let cluster: LiveCluster
  private let calls: LiveCalls
  private var changes: [Guest.PermissionChange] = []
  /// Whether a change is under way; while many overlap, almost any answer is right.
  private var isChanging = false
  private var grantsNext = true
  /// The token for each member, by its position; a member may forget tokens when it starts.
  private var tokens: [Int: String] = [:]
  private(set) var permittedCount = 0
  private(set) var deniedCount = 0

  init(_ cluster: LiveCluster, _ calls: LiveCalls) { (self.cluster, self.calls) = (cluster, calls) }

  /// Sends a request of `Guest.setup`, or a change of the permission; passes on why it has failed.
  func administer(
    _ request: InternalRaftRequest.Request,
    from sender: Sender,
    _ done: @escaping (CallFailure?) -> Void
  ) {
    func send(_ message: some RPCRequest) {
      calls.call(message, request.text, from: sender) { done($0.failure) }
    }
    switch request {
    case .authUserAdd(let message): send(message)
    case .authRoleAdd(let message): send(message)
    case .authUserGrantRole(let message): send(message)
    case .authEnable(let message): send(message)
    case .authRoleGrantPermission(let message): send(message)
    case .authRoleRevokePermission(let message): send(message)
    default: preconditionFailure("\(request.text) is not about the guest")
    }
  }

  /// Changes the permission, uses it, or asks for what is never permitted.
  func act(from sender: Sender, _ dice: Dice) {
    let isWrite = dice.oneIn(2)
    switch dice.int(in: 1...12) {
    case 1, 2: changePermission(from: sender)
    case 3:
      logIn(password: "wrong", from: sender) { [self] _ in
        cluster.report(.permissions, "\(sender.member.name) accepts a wrong password")
      }
    case 4: ask(for: Guest.key, isWrite: isWrite, token: nil, from: sender)
    case 5: use(Array("k0".utf8), isWrite: isWrite, from: sender)
    default: use(Guest.key, isWrite: isWrite, from: sender)
    }
  }

  /// Grants or revokes the permission, and tries it at each member as soon as that is confirmed.
  func changePermission(from sender: Sender) {
    guard !exchange(&isChanging, with: true) else { return }
    let isGrant = grantsNext
    grantsNext.toggle()
    changes.append(.init(isGrant: isGrant, start: calls.tick(), success: .max))
    administer(Guest.permissionChange(isGrant: isGrant), from: sender) { [self] failure in
      isChanging = false
      if failure?.isUncertain == false { changes.removeLast() }
      guard failure == nil else { return }
      changes[changes.count - 1].success = calls.tick()
      readEverywhere(by: sender.client)
    }
  }

  /// Reads the guest's key at each member.
  func readEverywhere(by client: Int) {
    for member in cluster.members where member.isServing {
      use(Guest.key, isWrite: false, from: Sender(client: client, member: member))
    }
  }

  private func use(_ key: [UInt8], isWrite: Bool, from sender: Sender) {
    func askWithNewToken() {
      logIn(password: Guest.name, from: sender) { [self] token in
        tokens[sender.member.position] = token
        ask(for: key, isWrite: isWrite, token: token, from: sender)
      }
    }
    guard let token = tokens[sender.member.position] else { return askWithNewToken() }
    ask(for: key, isWrite: isWrite, token: token, from: sender, ifStale: askWithNewToken)
  }

  private func logIn(password: String, from sender: Sender, _ done: @escaping (String) -> Void) {
    let login = AuthenticateRequest.with { ($0.name, $0.password) = (Guest.name, password) }
    let nobody = Sender(client: sender.client, member: sender.member, caller: .token(nil))
    calls.call(login, "log in as \(Guest.name) with the password '\(password)'", from: nobody) {
      if case .success(let response) = $0 { done(response.token) }
    }
  }

  private func ask(
    for key: [UInt8],
    isWrite: Bool,
    token: String?,
    from sender: Sender,
    ifStale: @escaping () -> Void = {}
  ) {
    let request: KeySpaceRequest =
      isWrite
      ? .put(.with { ($0.key, $0.value) = (key, calls.newValue()) })
      : .range(.with { $0.key = key })
    let user = Sender(client: sender.client, member: sender.member, caller: .token(token))
    let (start, time) = (calls.tick(), cluster.now)
    calls.send(request, from: user) { [self] result in
      if result.failure?.needsNewToken == true { return ifStale() }
      let isPermitted = result.failure == nil
      guard isPermitted || result.failure?.error.code == .permissionDenied else { return }
      let relevant = token != nil && key == Guest.key ? changes : []
      if Guest.isExplained(isPermitted: isPermitted, sentAt: start, by: relevant) {
        if isPermitted { permittedCount += 1 } else { deniedCount += 1 }
        return
      }
      cluster.report(
        .permissions,
        "\(ClusterTrace.text(of: time)) c\(user.client + 1) \(user.text): \(request) → "
          + (isPermitted ? "served without the permission" : "denied despite the permission"),
        relevant.isEmpty || cluster.members.count == 1 ? nil : .stalePermissions
      )
    }
  }
}

extension Result {
  /// The error; nil after a success.
  var failure: Failure? { if case .failure(let error) = self { error } else { nil } }
}
