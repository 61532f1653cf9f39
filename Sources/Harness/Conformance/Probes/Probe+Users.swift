internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire
internal import SystemIO

// Authentication is never turned on or off, because that concerns the whole cluster.
extension Probe {
  static let users = Probe(.users) { trial in
    let name = try trial.addReader().name
    let (user, role) = (
      AuthUserGetRequest.with { $0.name = name }, AuthRoleGetRequest.with { $0.role = name }
    )
    func refuse(_ request: some RPCRequest, _ text: String) throws {
      try trial.unrecorded { try trial.refuse(request, .failedPrecondition, text) }
    }
    func expectGrants(_ permissions: [AuthPermission], _ roles: [String]) throws {
      func text(_ all: [AuthPermission]) -> String {
        "permissions \(all.map { "\($0.permType) \(trial.shell.word($0.key + $0.rangeEnd))" })"
      }
      try trial.expect(text(trial.call(role).perm), text(permissions))
      try trial.expect("roles \(trial.call(user).roles)", "roles \(roles)")
    }
    try expectGrants([trial.readPermission], [name])
    try trial.unrecorded {
      for list in try [
        trial.call(AuthUserListRequest()).users, trial.call(AuthRoleListRequest()).roles,
      ] {
        try trial.require(list.contains(name), "a list without the new name", expected: "the name")
      }
    }
    try refuse(
      AuthUserAddRequest.with { ($0.name, $0.password) = (name, name) },
      "user name already exists"
    )
    try refuse(AuthRoleAddRequest.with { $0.name = name }, "role name already exists")
    let permission = AuthRoleRevokePermissionRequest.with {
      ($0.role, $0.key) = (name, trial.key("a"))
    }
    let membership = AuthUserRevokeRoleRequest.with { ($0.name, $0.role) = (name, name) }
    try trial.call(permission)
    try trial.call(membership)
    try expectGrants([], [])
    try refuse(permission, "permission is not granted to the role")
    try refuse(membership, "role is not granted to the user")
    try trial.call(AuthRoleDeleteRequest.with { $0.role = name })
    try trial.call(AuthUserDeleteRequest.with { $0.name = name })
    try refuse(role, "role name not found")
    try refuse(user, "user name not found")
  }

  static let permissions = Probe(.permissions) { trial in
    var login = try trial.addReader()
    let result = try trial.unrecorded { try trial.send(login) }
    if result.text.hasSuffix("authentication is not enabled") {
      throw NotApplicable(reason: "authentication is off; turn it on and pass --user root")
    }
    try trial.expect(result.text, "success")
    let reader = CallOptions.Caller.token(try result.get().token)
    trial.shell.lines.append("export ETCDCTL_USER=${P}/reader:\(login.password)")
    func deny(_ request: some RPCRequest) throws {
      try trial.unrecorded {
        try trial.refuse(request, as: reader, .permissionDenied, "permission denied")
      }
    }
    let put = PutRequest.with { ($0.key, $0.value) = (trial.key("a"), Array("v".utf8)) }
    try trial.call(RangeRequest.with { $0.key = put.key }, as: reader)
    try deny(RangeRequest.with { $0.key = trial.key("b") })
    try deny(RangeRequest.with { ($0.key, $0.rangeEnd) = (put.key, trial.end) })
    try deny(put)
    try deny(DeleteRangeRequest.with { $0.key = put.key })
    try deny(TxnRequest.with { $0.failure = [RequestOp(.put(put))] })
    try deny(AuthUserListRequest())
    let watch = try RecordedWatches(trial, as: reader).create(trial.watch())
    try trial.require(watch.canceled, "a watch", expected: "permission denied")
    try trial.refuse(put, as: .token("forged.1"), .unauthenticated, "invalid auth token")
    login.password += "x"
    try trial.refuse(login, .invalidArgument, "authentication failed, invalid user ID or password")
  }
}

extension Trial {
  fileprivate var readPermission: AuthPermission { .with { $0.key = key("a") } }

  /// Adds a user, and a role of the same name that can read the key `a`.
  fileprivate func addReader() throws -> AuthenticateRequest {
    if case .failure(let error) = try unrecorded({ try send(AuthUserListRequest()) }),
      error.code == .permissionDenied
    {
      throw NotApplicable(reason: "it needs a user with the role root")
    }
    let (name, password) = (prefix + "/reader", SecretLetters.make(count: 20).lowercased())
    removeLater("the user \(name)", AuthUserDeleteRequest.with { $0.name = name })
    removeLater("the role \(name)", AuthRoleDeleteRequest.with { $0.role = name })
    try call(
      AuthUserAddRequest.with {
        ($0.name, $0.password, $0.options) = (name, password, AuthUserAddOptions())
      }
    )
    try call(AuthRoleAddRequest.with { $0.name = name })
    try call(AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = (name, readPermission) })
    try call(AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (name, name) })
    return .with { ($0.name, $0.password) = (name, password) }
  }
}
