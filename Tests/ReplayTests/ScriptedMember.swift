import Applying
import BackendStore
import BoltStore
import ByteCoding
import Environment
import EtcdMessages
import LeaseCore
import ProtoWire
import SchemaFormat
import WALFormat

/// A lone member that applies requests as a chosen release does, and keeps them in a log.
final class ScriptedMember {
  typealias Request = InternalRaftRequest.Request

  static let id: UInt64 = 0x1a
  static let database = "member/snap/db"

  /// Options that keep the database small.
  static var storage: BackendOptions {
    var options = ApplyOptions().backend
    (options.storage.initialMapByteCount, options.storage.growthByteCount) = (0, 1 << 15)
    return options
  }

  private let disk = InMemoryFileSystem()
  private var segment = SegmentEncoder(
    firstOf: MemberMetadata(nodeID: id, clusterID: 9).encoded(as: .gogo)
  )
  private(set) var machine: StateMachine
  /// Index of the last entry.
  private(set) var index: UInt64 = 0
  private var term: UInt64 = 2

  /// Founds a cluster.
  init(_ release: String, flags: (inout ApplyOptions) -> Void = { _ in }) throws {
    machine = try Self.open(disk, release, flags)
    try change(.addNode, MemberRecord(id: Self.id, peerURLs: ["http://a:1"], name: "a"))
    try announce()
  }

  deinit { _ = Result { try machine.close() } }

  private static func open(
    _ disk: InMemoryFileSystem,
    _ release: String,
    _ flags: (inout ApplyOptions) -> Void
  ) throws -> StateMachine {
    var options = ApplyOptions()
    options.rules = ApplyRules(SemanticVersion(release) ?? ApplyRules.latest.version)
    options.memberID = id
    options.backend = storage
    flags(&options)
    return try StateMachine(in: disk, path: "db", options)
  }

  /// Restarts the member; with `isSilent`, it does not publish its attributes afterwards.
  func restart(
    _ release: String,
    isSilent: Bool = false,
    flags: (inout ApplyOptions) -> Void = { _ in }
  ) throws {
    try machine.close()
    machine = try Self.open(disk, release, flags)
    if !isSilent { try announce() }
  }

  private func announce() throws {
    let version = SemanticVersion(major: 3, minor: machine.rules.version.minor)
    try apply(
      .clusterMemberAttrSet(
        .with {
          $0.memberID = Self.id
          $0.memberAttributes = .with { ($0.name, $0.clientURLs) = ("a", ["http://a:2"]) }
        }
      )
    )
    try apply(.clusterVersionSet(.with { $0.ver = version.description }))
    try machine.migrate(to: version)
  }

  /// Logs and applies a request, or applies another one in its place.
  ///
  /// - Returns: Whether it was carried out.
  @discardableResult
  func apply(
    _ request: Request,
    as user: String = "",
    isStale: Bool = false,
    applying other: Request? = nil
  ) throws -> Bool {
    let header = RequestHeader.with {
      ($0.id, $0.username) = (Self.id << 48 | index, user)
      $0.authRevision = user.isEmpty ? 0 : (machine.authRevision ?? 1) - (isStale ? 1 : 0)
    }
    let encoded = [request, other ?? request].map {
      InternalRaftRequest($0, header: header).encoded(as: .gogo)
    }
    return try append(.normal, logged: encoded[0], applied: encoded[1])
  }

  /// Logs and applies a membership change; returns whether it was carried out.
  @discardableResult
  func change(_ type: ConfChangeType, _ member: MemberRecord) throws -> Bool {
    let data = ConfChange.with {
      ($0.type, $0.nodeID, $0.context) = (type, member.id, member.encoded)
    }
    .encoded(as: .gogo)
    return try append(.confChange, logged: data, applied: data)
  }

  private func append(_ type: EntryType, logged: [UInt8], applied: [UInt8]) throws -> Bool {
    index += 1
    var entry = Entry(type: type, term: term, index: index, data: logged)
    segment.append(.entry, data: entry.encoded(as: .gogo))
    entry.data = applied
    let outcome = try machine.apply(EntryView(entry), applied.rawSpan).outcome
    return if case .refused = outcome { false } else { true }
  }

  /// Logs requests that are never committed; the leader of the next term replaces them.
  func abandon(_ requests: [Request]) {
    for (offset, request) in zip(UInt64(1)..., requests) {
      let data = InternalRaftRequest(request, header: .with { $0.id = offset }).encoded(as: .gogo)
      let entry = Entry(type: .normal, term: term, index: index + offset, data: data)
      segment.append(.entry, data: entry.encoded(as: .gogo))
    }
    term += 1
  }

  /// Overwrites or deletes a row directly in the database, without a log entry.
  func tamper(_ bucket: EtcdBucket, _ key: [UInt8], _ value: [UInt8]?) throws {
    try machine.backend.write { batch throws(BackendError) in
      guard let value else { return try batch.delete(key, in: bucket) }
      try batch.put(value, for: key, in: bucket)
    }
  }

  /// Returns the data directory.
  func files() throws -> InMemoryFileSystem {
    try machine.finishCompactions()
    try machine.commit()
    var segment = segment
    segment.append(
      .state,
      data: HardState(term: term, vote: Self.id, commit: index).encoded(as: .gogo)
    )
    return InMemoryFileSystem([
      "member/wal/\(SegmentName(sequence: 0, firstIndex: 0).fileName)":
        segment.preallocated(to: segment.bytes.count + 4096),
      Self.database: disk.files["db"] ?? [],
    ])
  }

  /// Writes some keys, so that a wrong revision shows in later rows.
  func putSome(as user: String = "") throws {
    for name in ["x", "y", "z"] { try apply(.put(name, "\(index)"), as: user) }
  }

  /// Removes all history.
  func compact() throws { try apply(.compaction(.with { $0.revision = machine.revision })) }

  /// Enables authentication, with user `u` who may use the keys from `a` to `m`.
  func enableAuth() throws {
    for name in ["root", "u"] {
      try apply(.authUserAdd(.with { ($0.name, $0.hashedPassword) = (name, "aGFzaA==") }))
      try apply(.authRoleAdd(.with { $0.name = name }))
      try apply(.authUserGrantRole(.with { ($0.user, $0.role) = (name, name) }))
    }
    try apply(.grant("u", "a", "m"))
    try apply(.authEnable(AuthEnableRequest()))
  }
}

extension InternalRaftRequest.Request {
  static func put(_ key: String, _ value: String, lease: Int64 = 0) -> Self {
    .put(.with { ($0.key, $0.value, $0.lease) = (Array(key.utf8), Array(value.utf8), lease) })
  }

  static func delete(_ key: String) -> Self { .deleteRange(.with { $0.key = Array(key.utf8) }) }

  static func range(_ key: String, _ end: String = "", revision: Int64 = 0) -> Self {
    .range(
      .with { ($0.key, $0.rangeEnd, $0.revision) = (Array(key.utf8), Array(end.utf8), revision) }
    )
  }

  /// A transaction without conditions.
  static func all(_ requests: Self...) -> Self { all(requests) }

  static func all(_ requests: [Self]) -> Self {
    let operations = requests.compactMap { request -> RequestOp? in
      switch request {
      case .put(let put): RequestOp(.put(put))
      case .range(let range): RequestOp(.range(range))
      case .txn(let txn): RequestOp(.txn(txn))
      default: nil
      }
    }
    return .txn(.with { $0.success = operations })
  }

  static func noSpace(_ isRaised: Bool) -> Self {
    .alarm(.with { ($0.action, $0.alarm) = (isRaised ? .activate : .deactivate, .noSpace) })
  }

  static func lease(_ id: Int64, ttl: Int64) -> Self {
    .leaseGrant(.with { ($0.id, $0.ttl) = (id, ttl) })
  }

  /// Grants a permission to read and write, or of another type.
  static func grant(_ role: String, _ key: String, _ end: String, type: Int32 = 2) -> Self {
    let permission = AuthPermission.with {
      ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8))
      $0.permType = AuthPermissionType(rawValue: type)
    }
    return .authRoleGrantPermission(.with { ($0.name, $0.perm) = (role, permission) })
  }
}
