internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

extension LoggedEntry {
  /// Whether it names a user or a role by bytes that are not UTF-8, which 3.7 cannot decode.
  ///
  /// > Source: seen on 3.7.1, whose protobuf library checks every string.
  var hasInvalidName: Bool {
    guard case .request(let logged) = payload else { return false }
    let names: [String] =
      switch logged.request {
      case .authenticate(let login): [login.name]
      case .authUserAdd(let user): [user.name]
      case .authUserGet(let user): [user.name]
      case .authUserDelete(let user): [user.name]
      case .authUserChangePassword(let user): [user.name]
      case .authUserGrantRole(let grant): [grant.user, grant.role]
      case .authUserRevokeRole(let user): [user.name, user.role]
      case .authRoleAdd(let role): [role.name]
      case .authRoleGet(let role): [role.role]
      case .authRoleDelete(let role): [role.role]
      case .authRoleGrantPermission(let grant): [grant.name]
      case .authRoleRevokePermission(let role): [role.role]
      default: []
      }
    return names.contains(where: \.isInvalidName)
  }
}

extension BackendFacts {
  /// The first user that has a role whose name is not UTF-8; 3.7 reads all users at its start.
  ///
  /// > Source: seen on 3.7.1; `unsafeGetAllUsers` in `server/storage/schema/auth_users.go`.
  var userWithInvalidRole: [UInt8]? {
    pairs(.authUsers).first { pair in
      AuthUser(ifValid: pair.value)?.roles.contains(where: \.isInvalidName) == true
    }?.key
  }
}

extension String {
  fileprivate var isInvalidName: Bool { String(validating: nameBytes, as: UTF8.self) == nil }
}
