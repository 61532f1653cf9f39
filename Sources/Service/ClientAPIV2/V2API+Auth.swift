internal import ByteCoding
internal import EtcdMessages
internal import StoreV2

// The endpoints below `/v2/auth`.
//
// > Source: wire.md §14, Authentication.
extension V2API {
  func serveSwitch(_ call: V2Call) throws {
    try call.allow("GET", "PUT", "DELETE")
    guard call.isWrite else {
      call.nameCluster()
      return call.send(200, line: .fields(["enabled": .bool(isAuthEnabled)]))
    }
    try requireAdmin(call) { [self] in
      let enables = call.method == "PUT"
      guard enables != isAuthEnabled else {
        throw V2AuthError(409, enables ? "already enabled" : "already disabled")
      }
      let finish = { [self] in
        write(.put(Self.switchPath, "\(enables)", isNew: false), call) { _ in call.send(200) }
      }
      guard enables else { return finish() }
      fetch(V2User.self, V2User.rootName, call) { [self] root in
        guard root != nil else {
          throw V2AuthError(409, "No root user available, please create one")
        }
        fetch(V2Role.self, V2Role.guest.name, call) { [self] guest in
          if guest == nil { save(V2Role.guest, isNew: true, call, then: finish) } else { finish() }
        }
      }
    }
  }

  // MARK: Users

  func serveUsers(_ name: String?, _ call: V2Call) throws {
    if name == nil { try call.allow("GET") } else { try call.allow("GET", "PUT", "DELETE") }
    try requireAdmin(call) { [self] in
      guard let name else {
        let users = allStored(V2User.self).map(described)
        return call.send(200, line: .fields(["users": users.isEmpty ? .null : .array(users)]))
      }
      switch call.method {
      case "PUT": try putUser(name, call)
      case "DELETE":
        if name == V2User.rootName, isAuthEnabled {
          throw V2AuthError(403, "Cannot delete root user while auth is enabled.")
        }
        delete(V2User.path(name), call, or: "User \(name) does not exist")
      default:
        guard let user = stored(V2User.self, name) else { throw V2User.missing(name) }
        if let lost = user.roles?.first(where: { role($0) == nil }) { throw V2Role.missing(lost) }
        call.send(200, line: described(user))
      }
    }
  }

  /// A user with the permissions of all roles that exist.
  private func described(_ user: V2User) -> JSONValue {
    let roles = (user.roles ?? []).compactMap { role($0)?.json }
    return .fields(["user": .string(user.name), "roles": roles.isEmpty ? nil : .array(roles)])
  }

  /// The body of a request that creates or changes a user.
  private struct UserChange {
    let name: String
    let password: String
    let roles: [String]?
    let grant: [String]
    let revoke: [String]

    init(_ json: JSONValue) throws {
      (name, password) = try (json.field("user").text(), json.field("password").text())
      roles = try json.field("roles").texts()
      (grant, revoke) = try (json.field("grant").texts() ?? [], json.field("revoke").texts() ?? [])
    }

    var onlyCreates: Bool { roles?.isEmpty == false }
    var onlyUpdates: Bool { !grant.isEmpty || !revoke.isEmpty }
  }

  private func putUser(_ name: String, _ call: V2Call) throws {
    let change = try call.decode(UserChange.init)
    guard change.name.utf8.elementsEqual(name.utf8) else {
      throw V2Refusal(400, "User JSON name does not match the name in the URL")
    }
    if change.onlyCreates, change.onlyUpdates {
      throw V2Refusal(400, "User JSON contains both roles and grant/revoke")
    }
    func finish(_ user: V2User, isNew: Bool) {
      save(user, isNew: isNew, call) {
        let shown = JSONValue.fields(["user": .string(name), "roles": .list(user.roles)])
        // As in etcd, a user who is created with roles gets status 200.
        call.send(isNew && !change.onlyCreates ? 201 : 200, line: shown)
      }
    }
    try passwords.hash(change.password, call) { [self] hash in
      fetch(V2User.self, name, call) { user in
        if var user, !change.onlyCreates {
          try user.change(passwordHash: hash, grant: change.grant, revoke: change.revoke)
          return finish(user, isNew: false)
        }
        if change.onlyUpdates { throw V2User.missing(name) }
        guard let hash else {
          throw V2AuthError(400, "Cannot create user \(name) with an empty password")
        }
        finish(V2User(name, passwordHash: hash, roles: change.roles), isNew: true)
      }
    }
  }

  // MARK: Roles

  func serveRoles(_ name: String?, _ call: V2Call) throws {
    if name == nil { try call.allow("GET") } else { try call.allow("GET", "PUT", "DELETE") }
    try requireAdmin(call) { [self] in
      guard let name else {
        let roles = (allStored(V2Role.self) + [.root]).sorted { $0.name < $1.name }
        return call.send(200, line: .fields(["roles": .array(roles.map(\.json))]))
      }
      if call.isWrite, name == V2Role.root.name {
        throw V2AuthError(403, "Cannot modify role root: is root role.")
      }
      switch call.method {
      case "PUT": try putRole(name, call)
      case "DELETE": delete(V2Role.path(name), call, or: "Role \(name) doesn't exist.")
      default:
        guard let role = role(name) else { throw V2Role.missing(name) }
        call.send(200, line: role.json)
      }
    }
  }

  private func putRole(_ name: String, _ call: V2Call) throws {
    let (new, grant, revoke) = try call.decode {
      try (V2Role($0), V2Permissions($0.field("grant")), V2Permissions($0.field("revoke")))
    }
    guard new.name.utf8.elementsEqual(name.utf8) else {
      throw V2Refusal(400, "Role JSON name does not match the name in the URL")
    }
    if grant.isEmpty, revoke.isEmpty {
      return save(new, isNew: true, call) { call.send(201, line: new.json) }
    }
    guard new.permissions.isEmpty else {
      throw V2Refusal(400, "Role JSON contains both permissions and grant/revoke")
    }
    fetch(V2Role.self, name, call) { [self] role in
      guard var role else { throw V2Role.missing(name) }
      try role.change(grant: grant, revoke: revoke)
      save(role, isNew: false, call) { call.send(200, line: role.json) }
    }
  }
}
