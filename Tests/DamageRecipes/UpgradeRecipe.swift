package import EtcdMessages
internal import ProtoWire
internal import SchemaFormat
internal import SnapFormat

/// A member with something that stands in the way of another release.
///
/// Most are the only voter of their cluster, so that a real server can start on their files.
package struct UpgradeRecipe: Sendable, CustomStringConvertible {
  package let description: String
  /// The release to go to.
  package let target: String
  /// The obstacles with their severities, such as `v2-requests error`.
  package let expected: [String]
  /// The member.
  package private(set) var image: MemberImage

  private init(
    _ name: String,
    from version: String,
    to target: String,
    _ expected: String...,
    change: (inout MemberImage) -> Void = { _ in }
  ) {
    description = "\(name), from \(version) to \(target)"
    self.target = target
    self.expected = expected
    image = MemberImage(aloneUnder: version)
    change(&image)
  }

  /// Every recipe.
  package static var all: [UpgradeRecipe] { versions + requests + members }

  private static var versions: [UpgradeRecipe] {
    [
      Self("healthy", from: "3.4", to: "3.5"),
      Self("healthy", from: "3.5", to: "3.6"),
      Self("healthy", from: "3.6", to: "3.7") { $0.takeSnapshot() },
      Self("healthy", from: "3.4", to: "3.6", "skipped-release warning"),
      Self("healthy", from: "3.5", to: "3.4", "cluster-version error"),
      Self("healthy", from: "3.6", to: "3.5", "cluster-version error", "storage-version warning"),
      Self("healthy", from: "3.7", to: "3.6", "cluster-version error", "storage-version error") {
        $0.takeSnapshot()
      },
      Self("downgrade enabled", from: "3.6", to: "3.5", "storage-version warning") {
        $0.enableDowngrade(to: "3.5.0")
      },
      Self("downgrade enabled", from: "3.5", to: "3.6", "downgrade-enabled warning") {
        $0.enableDowngrade(to: "3.5.0")
      },
      Self("damaged alarm", from: "3.4", to: "3.5", "damage error") { $0.set("alarm", "\n", []) },
    ]
  }

  private static var requests: [UpgradeRecipe] {
    [
      Self("v2 request", from: "3.5", to: "3.6", "v2-requests error") { $0.putV2("/1/a", "b") },
      Self("v2 request before a snapshot", from: "3.5", to: "3.6") {
        $0.putV2("/1/a", "b")
        $0.takeSnapshot()
      },
      Self("v2 request of a server", from: "3.6", to: "3.7", "v2-requests error"),
      Self("a name that is not UTF-8", from: "3.6", to: "3.7", "invalid-names error") {
        $0.takeSnapshot()
        $0.commit(.authRoleDelete(.with { $0.role = String(nameBytes: [0xff]) }), isApplied: false)
      },
      Self("a role that is not UTF-8", from: "3.6", to: "3.7", "invalid-names error") {
        let role = String(nameBytes: [0xff])
        $0.commit(.authRoleAdd(.with { $0.name = role }), isApplied: true)
        let options = AuthUserAddOptions.with { $0.noPassword = true }
        $0.commit(.authUserAdd(.with { ($0.name, $0.options) = ("u", options) }), isApplied: true)
        $0.commit(.authUserGrantRole(.with { ($0.user, $0.role) = ("u", role) }), isApplied: true)
        let user = AuthUser.with { ($0.name, $0.roles, $0.options) = ([0x75], [role], options) }
        $0.set("authUsers", "u", user.encoded(as: .gogo))
        $0.buckets["authRoles"] = [[0xff]: AuthRole.with { $0.name = [0xff] }.encoded(as: .gogo)]
        $0.set("auth", "authRevision", bigEndian(4))
        $0.takeSnapshot()
      },
      Self("v2 key and request", from: "3.5", to: "3.6", "v2-content error", "v2-requests error") {
        $0.takeSnapshot(with: [V2Node(path: "/1/a", value: "b")])
        $0.putV2("/1/a", "c")
      },
      Self("v2 key", from: "3.5", to: "3.7", "skipped-release warning", "v2-content warning") {
        $0.takeSnapshot(with: [V2Node(path: "/1/a", value: "b")])
      },
      Self("auth status", from: "3.4", to: "3.4.23", "newer-requests error") {
        $0.commit(.authStatus(AuthStatusRequest()), isApplied: false)
      },
      Self("cluster version set", from: "3.4", to: "3.4", "newer-requests error") {
        $0.commit(.clusterVersionSet(.with { $0.ver = "3.4.0" }), isApplied: false)
      },
      Self("applied auth status", from: "3.4", to: "3.4.23") {
        $0.commit(.authStatus(AuthStatusRequest()), isApplied: true)
      },
      Self("hashed password", from: "3.4", to: "3.4", "newer-fields warning") {
        let request = AuthUserAddRequest.with { ($0.name, $0.hashedPassword) = ("ann", "aGFzaA==") }
        $0.commit(.authUserAdd(request), isApplied: false)
      },
    ]
  }

  private static var members: [UpgradeRecipe] {
    [
      Self("zombie", from: "3.5", to: "3.6", "zombie-member warning") { $0.set(member(2)) },
      Self("zombie", from: "3.4", to: "3.5", "zombie-member notice") { $0.set(member(2)) },
      Self("own row missing", from: "3.5", to: "3.6", "wrong-member error") {
        $0.remove("members", "1a")
      },
      Self("row of a learner missing", from: "3.5", to: "3.6", "wrong-member error") {
        $0.addLearners([2], promotes: false)
        $0.putV2(V2Path.members + "/2/attributes", #"{"name":"m2"}"#)
        $0.remove("members", "2")
      },
      Self("one learner", from: "3.5", to: "3.6") { $0.addLearners([2], promotes: false) },
      Self("two learners", from: "3.5", to: "3.6", "too-many-learners error") {
        $0.addLearners([2, 3], promotes: false)
      },
      Self("one lost promotion", from: "3.5", to: "3.6", "stale-learner warning") {
        $0.addLearners([2], promotes: true)
      },
      Self("two lost promotions", from: "3.5", to: "3.6", "stale-learner error") {
        $0.addLearners([2, 3], promotes: true)
      },
      Self("two lost promotions and a snapshot", from: "3.5", to: "3.6", "stale-learner warning") {
        $0.addLearners([2, 3], promotes: true)
        $0.takeSnapshot(voters: [2, 3, 0x1a])
      },
    ]
  }
}

private func member(_ id: UInt64, isLearner: Bool = false) -> MemberRecord {
  MemberRecord(id: id, peerURLs: ["http://127.0.0.1:\(id)"], isLearner: isLearner, name: "m\(id)")
}

extension MemberImage {
  /// Creates the only member of a cluster of a minor version, without keys or snapshots.
  package init(aloneUnder version: String) {
    self.init()
    (records, snapFiles) = ([], [])
    for bucket in ["key", "members"] { buckets[bucket] = [:] }
    set(member(0x1a))
    setVoters([0x1a])
    append(.addNode, 0x1a, member(0x1a))
    putV2(V2Path.version, version + ".0")
    set("cluster", ClusterKey.clusterVersion.rawValue, Array("\(version).0".utf8))
    if version == "3.4" { for key in ["term", "confState"] { remove("meta", key) } }
    if version >= "3.6" { set("meta", "storageVersion", Array("\(version).0".utf8)) }
  }

  /// Appends a committed request; `isApplied` moves the consistent index, but changes no row.
  package mutating func commit(_ request: InternalRaftRequest.Request, isApplied: Bool) {
    let header = RequestHeader.with { $0.id = nextIndex }
    commit(data: InternalRaftRequest(request, header: header).encoded(as: .gogo), isApplied)
  }

  private mutating func commit(data: [UInt8]?, _ isApplied: Bool = true) {
    let index = nextIndex
    records.append(.entry(Entry(type: .normal, term: 2, index: index, data: data)))
    records.append(.state(HardState(term: 2, vote: 0x1a, commit: index)))
    if isApplied { set("meta", MetaKey.consistentIndex.rawValue, bigEndian(index)) }
  }

  /// Appends a v2 request that sets a key.
  package mutating func putV2(_ path: String, _ value: String) {
    let request = V2Request.with { ($0.id, $0.method, $0.path, $0.val) = (7, "PUT", path, value) }
    commit(data: request.encoded(as: .gogo))
  }

  fileprivate mutating func takeSnapshot(voters: [UInt64] = [0x1a], with nodes: [V2Node] = []) {
    let (index, state) = (nextIndex - 1, ConfState(voters: voters))
    let version = buckets["cluster"]?[Array(ClusterKey.clusterVersion.rawValue.utf8)] ?? []
    let members = voters.map { member($0) }
    var store = V2Store(
      membership: V2Membership(members: members, version: String(decoding: version, as: UTF8.self))
    )
    store.nodes += nodes
    let metadata = SnapshotMetadata(confState: state, index: index, term: 2)
    let file = SnapFile(snapshot: RaftSnapshot(data: store.encoded, metadata: metadata))
    setSnapshot(index: index, bytes: file.encoded(as: .gogo))
    records.append(.snapshot(WALSnapshot(index: index, term: 2, confState: state)))
  }

  fileprivate mutating func enableDowngrade(to version: String) {
    let record = DowngradeRecord(targetVersion: version, enabled: true)
    set("cluster", ClusterKey.downgrade.rawValue, record.encoded)
  }

  /// Adds learners; a promotion reaches only the log and the ConfState, as in 3.5.1 to 3.5.19.
  package mutating func addLearners(_ ids: [UInt64], promotes: Bool) {
    var state = ConfState(voters: [0x1a])
    for id in ids {
      set(member(id, isLearner: true))
      append(.addLearnerNode, id, member(id, isLearner: true))
      if promotes { append(.addNode, id, MemberRecord(id: id, isPromote: true)) }
      if promotes { state.voters.append(id) } else { state.learners.append(id) }
    }
    set("meta", MetaKey.confState.rawValue, ConfStateRecord.encode(state))
    commit(data: nil)
  }
}
