internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// The auth state of a member: users, roles, and whether authentication is enabled.
///
/// The log determines the state. Each change returns the rows to write, in upstream's order. Only
/// tokens are not written to disk.
///
/// - Invariant: The revision is at least 1 and never decreases. The roles of a user are sorted, and
///   the permissions of a role are sorted by key. ``permissions`` matches the users and roles.
///
/// > Source: wire.md §9, formats.md §6.1; `server/auth/store.go`, `authStore`, in etcd.
package struct AuthStore: Equatable, Sendable {
  /// Rules of the emulated release.
  package var rules: AuthRules
  /// Whether authentication is enabled.
  package internal(set) var isEnabled = false
  /// Whether the row `authEnabled` exists, which is written when authentication is first enabled.
  var hasEnabledRow = false
  /// Auth revision, which counts changes of users and roles, starting at 1.
  package internal(set) var revision: UInt64 = 0
  /// Users by name, as bytes: names that look the same may be different users.
  var users: [[UInt8]: AuthUser] = [:]
  /// Roles by name, as bytes.
  var roles: [[UInt8]: AuthRole] = [:]
  /// Permissions of each user, upstream's range permission cache.
  var permissions: [[UInt8]: UserPermissions] = [:]
  /// Roles whose rows are behind; nil if each change returns its row, as a server needs it.
  var deferredRoles: Set<[UInt8]>?
  /// Simple tokens of logged-in users.
  package internal(set) var tokens = SimpleTokens()

  /// Creates the store on startup.
  ///
  /// `stored` contains the rows of the buckets `auth`, `authUsers` and `authRoles`. For a new
  /// member it is empty, and the row that sets the auth revision to 1 is appended to `changes`. If
  /// a row cannot be decoded, this throws, where upstream panics.
  package init(
    rules: AuthRules = AuthRules(),
    stored: [RowChange] = [],
    into changes: inout [RowChange]
  ) throws(AuthRowError) {
    self.rules = rules
    try read(stored)
    refreshPermissions()
    if isEnabled { tokens.enable() }
    if revision == 0 { commitRevision(into: &changes) }
  }

  /// Replaces the state with the rows of a snapshot from another member.
  ///
  /// Tokens are kept, as in upstream.
  ///
  /// > Source: `store.go`, `Recover`; the update of the permissions is the fix of etcd#14571.
  package mutating func recover(_ stored: [RowChange]) throws(AuthRowError) {
    try read(stored)
    refreshPermissions()
    if isEnabled, !tokens.isEnabled { tokens.enable() }
    if !isEnabled { tokens.disable() }
  }

  /// Takes over the tokens of the store that this one replaces after a snapshot.
  ///
  /// > Deviation: upstream also keeps the tokens of users who were deleted or got a new password
  /// > in the entries that the snapshot skips.
  package mutating func keepTokens(of replaced: AuthStore) {
    guard isEnabled, replaced.isEnabled else { return }
    tokens = replaced.tokens
    tokens.keepUsers { [users] in users[$0]?.password == replaced.users[$0]?.password }
  }
}

/// A row in an auth bucket that cannot be decoded.
package struct AuthRowError: Error, Equatable, Sendable {
  /// Bucket the row is in.
  package var bucket: EtcdBucket
  /// Key of the row.
  package var key: [UInt8]
  /// What is wrong with its value.
  package var reason: String
}

// MARK: - Rows

extension AuthStore {
  private mutating func read(_ stored: [RowChange]) throws(AuthRowError) {
    (isEnabled, hasEnabledRow, revision, users, roles) = (false, false, 0, [:], [:])
    for row in stored {
      guard let value = row.value else { continue }
      switch row.bucket {
      case .auth: try read(key: row.key, value: value)
      case .authUsers: users[row.key] = try decode(AuthUser.self, row, value)
      case .authRoles: roles[row.key] = try decode(AuthRole.self, row, value)
      default: continue
      }
    }
  }

  private mutating func read(key: [UInt8], value: [UInt8]) throws(AuthRowError) {
    if key == Self.enabledKey { (isEnabled, hasEnabledRow) = (value == [1], true) }
    guard key == Self.revisionKey else { return }
    guard value.count == 8 else {
      throw AuthRowError(bucket: .auth, key: key, reason: "\(value.count) bytes, not 8")
    }
    revision = value.rawSpan.bigEndian(at: 0)
  }

  private func decode<M: ProtoMessage>(
    _ type: M.Type,
    _ row: RowChange,
    _ value: [UInt8]
  ) throws(AuthRowError) -> M {
    do throws(ProtoError) {
      return try M(decoding: value.rawSpan)
    } catch {
      throw AuthRowError(bucket: row.bucket, key: row.key, reason: "\(error)")
    }
  }

  /// Key of the row that stores whether authentication is enabled.
  static let enabledKey = Array(AuthKey.authEnabled.rawValue.utf8)
  /// Key of the row that stores the auth revision.
  static let revisionKey = Array(AuthKey.authRevision.rawValue.utf8)
  /// Name of the user and the role that have all permissions.
  static let root = Array(AuthKey.rootName.utf8)

  /// Increases the auth revision.
  mutating func commitRevision(into changes: inout [RowChange]) {
    revision &+= 1
    changes.append(revisionRow)
  }

  private var revisionRow: RowChange {
    RowChange(.auth, key: Self.revisionKey, value: revision.bigEndianBytes)
  }

  mutating func put(_ user: AuthUser, into changes: inout [RowChange]) {
    users[user.name] = user
    changes.append(RowChange(.authUsers, key: user.name, value: user.encoded(as: .gogo)))
  }

  mutating func put(_ role: AuthRole, into changes: inout [RowChange]) {
    roles[role.name] = role
    guard deferredRoles?.insert(role.name) == nil else { return }
    changes.append(RowChange(.authRoles, key: role.name, value: role.encoded(as: .gogo)))
  }

  /// All rows, as in a snapshot, sorted by bucket and key.
  ///
  /// - Complexity: O(*n* log *n*)
  package var rows: [RowChange] {
    var rows: [RowChange] = []
    if hasEnabledRow {
      rows.append(RowChange(.auth, key: Self.enabledKey, value: [isEnabled ? 1 : 0]))
    }
    rows.append(revisionRow)
    for name in sortedNames(users.keys) {
      rows.append(RowChange(.authUsers, key: name, value: users[name]?.encoded(as: .gogo)))
    }
    for name in sortedNames(roles.keys) {
      rows.append(RowChange(.authRoles, key: name, value: roles[name]?.encoded(as: .gogo)))
    }
    return rows
  }

  /// Sorts names in the order of a bucket.
  func sortedNames(_ names: some Sequence<[UInt8]>) -> [[UInt8]] {
    names.sorted { $0.rawSpan.compare($1.rawSpan) < 0 }
  }

  /// Key of a user in ``users``.
  func key(_ name: String) -> [UInt8] {
    name.nameBytes
  }
}

// MARK: - Permissions

extension AuthStore {
  /// Updates the cached permissions of all users.
  ///
  /// - Complexity: O(users × permissions)
  mutating func refreshPermissions() {
    permissions = [:]
    for name in sortedNames(users.keys) { refreshPermissions(of: name) }
  }

  /// Updates the cached permissions of a user.
  mutating func refreshPermissions(of name: [UInt8]) {
    permissions[name] = users[name].map(lookUpPermissions)
  }

  /// Updates the cached permissions of all users with a role.
  mutating func refreshPermissions(withRole role: [UInt8]) {
    for (name, user) in users where has(user, role) {
      permissions[name] = deferredRoles == nil ? lookUpPermissions(user) : nil
    }
  }

  /// The permissions of all roles of a user.
  func granted(to user: AuthUser) -> [AuthPermission] {
    user.roles.flatMap { roles[$0.nameBytes]?.keyPermission ?? [] }
  }

  /// Computes a user's permissions from all the user's roles.
  func lookUpPermissions(_ user: AuthUser) -> UserPermissions {
    var read: [KeyRange] = []
    var write: [KeyRange] = []
    for permission in granted(to: user) {
      let range = KeyRange(key: permission.key, rangeEnd: permission.rangeEnd)
      let type = permission.permType.rawValue
      if type == 0 || type == 2 { read.append(range) }
      if type == 1 || type == 2 { write.append(range) }
    }
    return UserPermissions(
      read: RangePermissions(read),
      write: RangePermissions(write)
    )
  }

  func has(_ user: AuthUser, _ role: [UInt8]) -> Bool {
    user.roles.contains { $0.nameBytes == role }
  }

  func isRoot(_ user: AuthUser) -> Bool { has(user, Self.root) }
}

/// A violated invariant of an auth store.
///
/// The checks throw instead of trapping, so that a property test can shrink the history that
/// violated the invariant.
package struct BrokenAuthInvariant: Error, Equatable, Sendable {
  /// Which invariant is violated, where, and the values found.
  package let message: String
}

extension AuthStore {
  /// Throws if the state violates an invariant.
  ///
  /// - Complexity: O(users × permissions)
  package func checkInvariants() throws(BrokenAuthInvariant) {
    try require(revision >= 1, "the auth revision is \(revision)")
    try require(tokens.isEnabled == isEnabled, "tokens.isEnabled differs from isEnabled")
    for name in sortedNames(users.keys) {
      guard let user = users[name] else { continue }
      try require(user.name == name, "user \(name) is stored under another name")
      let isSorted = zip(user.roles, user.roles.dropFirst()).allSatisfy {
        $0.nameBytes.lexicographicallyPrecedes($1.nameBytes)
      }
      try require(isSorted, "roles of \(name) are out of order: \(user.roles)")
      try require(
        permissions[name] == lookUpPermissions(user),
        "cached permissions of \(name) do not match the roles \(user.roles)"
      )
      for role in user.roles {
        let bytes = role.nameBytes
        try require(bytes == Self.root || roles[bytes] != nil, "\(name) has no role \(role)")
      }
    }
    try require(permissions.count == users.count, "cached permissions do not match the users")
    guard isEnabled else { return }
    let root = users[Self.root]
    try require(root.map(isRoot) == true, "authentication is enabled without user root")
  }

  /// Throws if the change from an earlier state to this one violates an invariant.
  package func checkStep(from earlier: AuthStore) throws(BrokenAuthInvariant) {
    try require(revision >= earlier.revision, "the auth revision went back to \(revision)")
    try require(revision - earlier.revision <= 1, "one request increased the auth revision twice")
    let isSame = users == earlier.users && roles == earlier.roles
    try require(
      isSame || revision > earlier.revision,
      "users or roles changed at revision \(revision)"
    )
  }

  private func require(
    _ condition: Bool,
    _ message: @autoclosure () -> String
  ) throws(BrokenAuthInvariant) {
    guard condition else { throw BrokenAuthInvariant(message: message()) }
  }
}
