internal import Applying
internal import AuthCore
internal import ByteCoding
package import Environment
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
package import SchemaFormat

/// Starts a server on the directory `new`, and asks what it serves.
package struct LedgerServer: Sendable {
  /// The kinds of items that it is asked for.
  var buckets: Set<EtcdBucket>
  let serve: @Sendable (InMemoryFileSystem) throws -> Ledger.State

  /// Describes a server.
  package init(
    _ buckets: Set<EtcdBucket>,
    serve: @escaping @Sendable (InMemoryFileSystem) throws -> Ledger.State
  ) {
    (self.buckets, self.serve) = (buckets, serve)
  }

  /// Our own member, alone.
  static let lone = Self(Set(EtcdBucket.allCases)) { disk in
    let files = padded(try disk.storedFiles(in: "new"), "new/")
    let member = try LoneMember(in: InMemoryFileSystem(files), "")
    defer { _ = Result { try member.member.stop() } }
    return try Ledger.State { try member.ask($0, $1) }
  }

  /// Returns our own member, back among the two others, whose files are sound.
  static func rejoined(_ files: [String: [UInt8]], startsSecond: Bool = true) -> Self {
    Self(lone.buckets) { disk in
      let group = try MemberGroup(3)
      let repaired = padded(try disk.storedFiles(in: "new"), "new/")
      let all = [repaired, padded(files, "m2/"), padded(files, "m3/")]
      for place in all.indices { try group.stop(place) }
      for (place, directory) in all.enumerated() {
        try group.disks[place].rename("member", to: "unused")
        for (path, bytes) in directory { group.disks[place].set(path, bytes) }
        if place != 1 || startsSecond { try group.start(place) }
      }
      defer { for place in all.indices { _ = Result { try group.stop(place) } } }
      group.pass(10_000)
      return try Ledger.State { try group.ask(0, $0, $1) }
    }
  }

  /// Returns the files of a folder, with zeros after the database.
  ///
  /// Unlike etcd, our member refuses a file whose unused end is cut off. Zeros are no less wrong.
  static func padded(_ files: [String: [UInt8]], _ folder: String) -> [String: [UInt8]] {
    var found: [String: [UInt8]] = [:]
    for (path, bytes) in files where path.hasPrefix(folder) {
      let count = path.hasSuffix("/db") && !bytes.isEmpty ? (1 << 16) - bytes.count % 4096 : 0
      found[String(path.dropFirst(folder.count))] = bytes + [UInt8](repeating: 0, count: count)
    }
    return found
  }
}

extension Ledger.State {
  /// Takes the keys of an answer.
  init(_ pairs: [KeyValue]) {
    self.init()
    for pair in pairs {
      self[Key(.key, pair.key)] = Value(pair.value, lease: pair.lease, revision: pair.modRevision)
    }
  }

  /// Asks a member for all that a ledger has.
  init(asking send: (ClientRequest, Credentials) throws -> ClientAnswer.Body) throws {
    self.init()
    func ask(_ request: ClientRequest) throws -> ClientAnswer.Body {
      try send(request, Credentials(commonName: "root"))
    }
    let all = RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
    guard case .applied(.range(let range)) = try ask(.request(.range(all))),
      case .leases(let leases) = try ask(.leases),
      case .members(let members, _) = try ask(.members(linearizable: false)),
      case .applied(.alarm(let alarms)) = try ask(.request(.alarm(AlarmRequest()))),
      case .applied(.auth(.userList(let users))) = try ask(.request(.authUserList(.init()))),
      case .applied(.auth(.roleList(let roles))) = try ask(.request(.authRoleList(.init())))
    else { throw Falsified("the member does not answer a read") }
    if case .failure = Result(catching: { try send(.request(.range(all)), .none) }) {
      self[.authEnabled] = Value()
    }
    merge(Self(range.kvs)) { $1 }
    for lease in leases { self[Key(.lease, "\(lease.rawValue)".utf8)] = Value() }
    for alarm in alarms.alarms { self[Key(.alarm, "\(alarm.memberID)".utf8)] = Value() }
    for learner in members where learner.isLearner {
      self[Key(.members, (learner.peerURLs ?? []).joined().utf8)] = Value()
    }
    for name in users.users {
      let answer = try ask(.request(.authUserGet(.with { $0.name = name })))
      guard case .applied(.auth(.userGet(let user))) = answer else { continue }
      self[Key(.authUsers, name.utf8)] = Value(user.roles.joined().utf8)
    }
    for name in roles.roles {
      let answer = try ask(.request(.authRoleGet(.with { $0.role = name })))
      guard case .applied(.auth(.roleGet(let role))) = answer else { continue }
      self[Key(.authRoles, name.utf8)] = Value(name == "root" ? [] : role.perm.flatMap(\.key))
    }
  }
}
