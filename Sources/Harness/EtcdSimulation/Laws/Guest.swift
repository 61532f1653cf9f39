internal import Applying
internal import AuthCore
internal import EtcdMember
package import EtcdMessages
internal import PropertyTesting
internal import ProtoWire

/// A user whose permission for one key is granted and revoked; all other requests are root's.
package enum Guest {
  /// A grant or a revocation that was not refused; its times are positions in the order of events.
  package struct PermissionChange: Sendable {
    var isGrant: Bool
    var start: Int
    /// When it was confirmed; `Int.max` if it was not, so that it may take effect at any time.
    package var success: Int

    /// Creates a change.
    package init(isGrant: Bool, start: Int, success: Int) {
      (self.isGrant, self.start, self.success) = (isGrant, start, success)
    }
  }

  /// Its name; as with root, that is also its password and its role.
  package static let name = "guest"
  /// The key that it may be permitted to read and write.
  package static let key = Array(name.utf8)

  /// The requests that create both users and enable authentication.
  package static let setup: [InternalRaftRequest.Request] =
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

  /// Returns the request that grants or revokes the permission.
  package static func permissionChange(isGrant: Bool) -> InternalRaftRequest.Request {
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
    let changes = [true, false].flatMap { isGrant in
      let request = ClientRequest.request(permissionChange(isGrant: isGrant))
      return calls.all.filter { $0.request == request && !$0.isRefused }.map {
        PermissionChange(isGrant: isGrant, start: $0.sent.tick, success: $0.successTick)
      }
    }
    let isRight = isExplained(isPermitted: isPermitted, sentAt: call.sent.tick, by: changes)
    try ClusterLaw.permissions.require(isRight, "\(call)")
    return isPermitted ? .permitted : .denied
  }

  /// Whether the changes that were sent before an answer came allow that answer.
  package static func isExplained(
    isPermitted: Bool,
    sentAt start: Int,
    by changes: [PermissionChange]
  ) -> Bool {
    // A change explains the answer, unless the opposite came after it and before the request.
    let opposite = changes.filter { $0.isGrant != isPermitted && $0.success < start }.map(\.start)
      .max()
    return !isPermitted && opposite == nil
      || changes.contains { $0.isGrant == isPermitted && $0.success > opposite ?? 0 }
  }
}
