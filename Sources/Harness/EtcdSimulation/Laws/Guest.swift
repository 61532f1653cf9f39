internal import Applying
internal import AuthCore
internal import EtcdMember
internal import EtcdMessages
internal import PropertyTesting
internal import ProtoWire

/// A user whose permission for one key is granted and revoked; all other requests are root's.
enum Guest {
  private static let name = "guest"
  private static let key = Array(name.utf8)

  /// The requests that create both users and enable authentication.
  static let setup: [InternalRaftRequest.Request] =
    ["root", name].flatMap { name -> [InternalRaftRequest.Request] in
      [
        .authUserAdd(.with { ($0.name, $0.password) = (name, name) }),
        .authRoleAdd(.with { $0.name = name }),
        .authUserGrantRole(.with { ($0.user, $0.role) = (name, name) }),
      ]
    } + [.authEnable(AuthEnableRequest())]

  /// Whether a request of the setup has taken effect, now or at an earlier attempt.
  static func isSetupStepDone(_ error: ClientError?) -> Bool {
    [nil, .refused(.auth(.userAlreadyExist)), .refused(.auth(.roleAlreadyExist))].contains(error)
  }

  static func permissionChange(isGrant: Bool) -> InternalRaftRequest.Request {
    guard isGrant else {
      return .authRoleRevokePermission(.with { ($0.role, $0.key) = (name, key) })
    }
    let permission = AuthPermission.with {
      ($0.key, $0.permType) = (key, AuthPermissionType(rawValue: 2))
    }
    return .authRoleGrantPermission(.with { ($0.name, $0.perm) = (name, permission) })
  }

  /// Returns a login, a read or a write.
  static func request(hasToken: Bool, _ value: [UInt8], _ dice: Dice) -> InternalRaftRequest.Request
  {
    guard hasToken, !dice.oneIn(10) else {
      let password = dice.oneIn(4) ? "wrong" : name
      return .authenticate(
        .with { ($0.name, $0.password, $0.simpleToken) = (name, password, "abcdefghijklmnop") }
      )
    }
    if dice.oneIn(2) { return .range(.with { $0.key = key }) }
    return .put(.with { ($0.key, $0.value) = (key, value) })
  }

  /// Checks an answer that the guest has just got; returns what there is to count.
  static func check(_ call: ClientCall, in calls: CallHistory) throws -> ClusterCount? {
    if case .request(.authenticate(let login)) = call.request {
      let isRight = login.password == name
      try ClusterLaw.permissions.require(isRight || call.answer == nil, "a wrong password logs in")
      return nil
    }
    let isPermitted = call.answer != nil
    guard isPermitted || call.error == .refused(.auth(.permissionDenied)) else { return nil }
    func changes(isGrant: Bool) -> [ClientCall] {
      let request = ClientRequest.request(permissionChange(isGrant: isGrant))
      return calls.all.filter { $0.request == request && !$0.isRefused }
    }
    // A change explains the answer, unless the opposite came after it and before the request.
    let opposite = changes(isGrant: !isPermitted).last { $0.successTick < call.sent.tick }
    let isExplained =
      !isPermitted && opposite == nil
      || changes(isGrant: isPermitted).contains { $0.successTick > opposite?.sent.tick ?? 0 }
    try ClusterLaw.permissions.require(isExplained, "\(call)")
    return isPermitted ? .permitted : .denied
  }
}
