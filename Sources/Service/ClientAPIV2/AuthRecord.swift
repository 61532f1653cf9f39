internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import ProtoWire
internal import StoreV2

/// A user or a role, which is stored as JSON in a node of the v2 store.
///
/// > Source: wire.md §14, Authentication.
protocol AuthRecord {
  /// `User` or `Role`, for messages.
  static var kind: String { get }
  /// The directory of the nodes.
  static var directory: String { get }
  var name: String { get }
  /// The value of the node.
  var json: JSONValue { get }
  init(_ json: JSONValue) throws
}

extension AuthRecord {
  static func path(_ name: String) -> String { "\(directory)/\(name)" }

  static func missing(_ name: String) -> V2AuthError {
    V2AuthError(404, "\(kind) \(name) does not exist.")
  }

  /// Decodes a node; nil if it holds no record.
  init?(node: NodeExtern?) {
    let bytes = Array((node?.value ?? "").utf8)
    do { try self.init(JSONValue(parsing: bytes.rawSpan)) } catch { return nil }
  }
}

extension V2User: AuthRecord {
  static var kind: String { "User" }
  static var directory: String { "/2/users" }

  var json: JSONValue {
    .fields(["user": .string(name), "password": .string(passwordHash), "roles": .list(roles)])
  }

  init(_ json: JSONValue) throws {
    try self.init(
      json.field("user").text(),
      passwordHash: json.field("password").text(),
      roles: json.field("roles").texts()
    )
  }
}

extension V2Role: AuthRecord {
  static var kind: String { "Role" }
  static var directory: String { "/2/roles" }

  var json: JSONValue {
    let lists = JSONValue.fields([
      "read": .list(permissions.read), "write": .list(permissions.write),
    ])
    return .fields(["role": .string(name), "permissions": .fields(["kv": lists])])
  }

  init(_ json: JSONValue) throws {
    try self.init(json.field("role").text(), V2Permissions(json.field("permissions")))
  }
}

extension V2Permissions {
  init(_ json: JSONValue) throws {
    let lists = try json.field("kv")
    try self.init(read: lists.field("read").texts(), write: lists.field("write").texts())
  }
}

// Reads and writes of the nodes below `/2`.
extension V2API {
  static var switchPath: String { "/2/enabled" }

  /// Whether authentication is enabled, as far as this member has applied the log.
  var isAuthEnabled: Bool { find(Self.switchPath)?.node.value == "true" }

  private func find(_ path: String) -> V2Event? {
    do throws(V2Error) { return try member.readV2(path) } catch { return nil }
  }

  /// Returns a record of this member's store.
  func stored<Record: AuthRecord>(_ type: Record.Type, _ name: String) -> Record? {
    // A name such as `../../1/key` would lead to a node that any client may have written.
    name.utf8.contains(UInt8(ascii: "/")) ? nil : Record(node: find(Record.path(name))?.node)
  }

  /// Returns all records of this member's store, by name.
  func allStored<Record: AuthRecord>(_ type: Record.Type) -> [Record] {
    find(Record.directory)?.listed.compactMap { Record(node: $0.node) } ?? []
  }

  func role(_ name: String) -> V2Role? {
    name == V2Role.root.name ? .root : stored(V2Role.self, name)
  }

  /// Reads a record through the log, so that a change begins with the newest one.
  func fetch<Record: AuthRecord>(
    _ type: Record.Type,
    _ name: String,
    _ call: V2Call,
    then next: @escaping (Record?) throws -> Void
  ) {
    let request = V2Request.with { ($0.method, $0.path) = ("QGET", Record.path(name)) }
    propose(request, call) { try next(Record(node: $0?.node)) }
  }

  /// Creates or replaces a record.
  func save<Record: AuthRecord>(
    _ record: Record,
    isNew: Bool,
    _ call: V2Call,
    then next: @escaping () -> Void
  ) {
    let value = String(decoding: record.json.goEncoded, as: UTF8.self)
    write(.put(Record.path(record.name), value, isNew: isNew), call) { isDone in
      if isDone { return next() }
      guard isNew else { throw Record.missing(record.name) }
      throw V2AuthError(409, "\(Record.kind) \(record.name) already exists.")
    }
  }

  /// Deletes a node, and responds; `reason` is the error if there is no such node.
  func delete(_ path: String, _ call: V2Call, or reason: String) {
    write(.with { ($0.method, $0.path) = ("DELETE", path) }, call) { isDone in
      guard isDone else { throw V2AuthError(404, reason) }
      call.send(200)
    }
  }

  /// Changes a node, after creating the directories; passes on false if it exists or is missing.
  func write(_ request: V2Request, _ call: V2Call, then next: @escaping (Bool) throws -> Void) {
    func create(_ missing: ArraySlice<V2Request>) {
      guard !hasAuthNodes, let first = missing.first else {
        hasAuthNodes = true
        return propose(request, call) { try next($0 != nil) }
      }
      propose(first, call) { _ in create(missing.dropFirst()) }
    }
    create([
      .put("/2", nil, isNew: true), .put(V2User.directory, nil, isNew: true),
      .put(V2Role.directory, nil, isNew: true), .put(Self.switchPath, "false", isNew: true),
    ])
  }

  /// Passes on the event of a request; nil if it fails because the node exists or is missing.
  private func propose(
    _ request: V2Request,
    _ call: V2Call,
    then next: @escaping (V2Event?) throws -> Void
  ) {
    propose(request) { result in
      call.attempt {
        if case .failure(let error as V2Error) = result,
          [.keyNotFound, .nodeExists].contains(error.code)
        {
          return try next(nil)
        }
        try next(result.get())
      }
    }
  }
}

extension V2Request {
  /// Creates or updates a file, or a directory if the value is nil.
  static func put(_ path: String, _ value: String?, isNew: Bool) -> Self {
    .with {
      ($0.method, $0.path, $0.prevExist) = ("PUT", path, !isNew)
      ($0.val, $0.dir) = (value ?? "", value == nil)
    }
  }
}
