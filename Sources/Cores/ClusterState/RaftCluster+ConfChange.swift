internal import ByteCoding
package import EtcdMessages
package import SchemaFormat

/// Result of a membership change.
package enum MembershipChange: Equatable, Sendable {
  /// A member was added.
  case added(MemberRecord)
  /// A learner was promoted to voter.
  case promoted(MemberRecord)
  /// The peer URLs of a member changed.
  case updated(MemberRecord)
  /// A member was removed; the record is nil if the member did not exist.
  case removed(UInt64, MemberRecord?)
}

extension RaftCluster {
  /// Throws if a change is not valid for the current membership.
  ///
  /// The caller passes a rejected change to raft with node id 0, so that raft ignores it.
  ///
  /// > Source: `membership/cluster.go`, `ValidateConfigurationChange`, in etcd.
  package func validate(_ change: ConfChange) throws(MembershipError) {
    if isRemoved(change.nodeID) { throw .idRemoved }
    let known = member(change.nodeID)
    switch change.type {
    case .addNode, .addLearnerNode:
      let context = try Self.context(of: change)
      if context.isPromote == true {
        guard let known else { throw .idNotFound }
        guard known.isLearner else { throw .memberNotLearner }
      } else {
        guard known == nil else { throw .idExists }
        try validateURLs(of: context, besides: nil)
        if context.isLearner, change.type == .addLearnerNode { try validateLearnerCount() }
      }
    case .removeNode:
      if known == nil { throw .idNotFound }
    case .updateNode:
      if known == nil { throw .idNotFound }
      try validateURLs(of: try Self.context(of: change), besides: change.nodeID)
    default: throw .unknownType(change.type.rawValue)
    }
  }

  private func validateURLs(
    of context: MemberRecord,
    besides own: UInt64?
  ) throws(MembershipError) {
    let taken = members.filter { $0.id != own }.flatMap { $0.peerURLs ?? [] }
    for url in context.peerURLs ?? [] where taken.contains(where: { isSame($0, url) }) {
      throw .peerURLExists
    }
  }

  /// Whether two URLs have the same bytes; `==` would also accept canonically equivalent text.
  private func isSame(_ left: String, _ right: String) -> Bool {
    left.utf8.elementsEqual(right.utf8)
  }

  private func validateLearnerCount() throws(MembershipError) {
    if learners.count + 1 > rules.learnerCountMax { throw .tooManyLearners }
  }

  /// Whether a change has a known type and the context that this type needs.
  package static func isWellFormed(_ change: ConfChange) -> Bool {
    guard [.addNode, .addLearnerNode, .updateNode].contains(change.type) else {
      return change.type == .removeNode
    }
    do throws(MembershipError) { _ = try context(of: change) } catch { return false }
    return true
  }

  /// Decodes the member in the context of a change.
  private static func context(of change: ConfChange) throws(MembershipError) -> MemberRecord {
    let bytes = change.context ?? []
    let member: MemberRecord
    do throws(RecordError) {
      member = try MemberRecord(parsing: bytes.rawSpan)
    } catch { throw .malformedContext(error) }
    guard member.id == change.nodeID else { throw .foreignContext(member.id) }
    return member
  }

  /// Validates and applies a membership change.
  ///
  /// If this throws, nothing needs to be written, and raft gets the change with node id 0.
  ///
  /// > Source: `server/etcdserver/server.go`, `applyConfChange`, in etcd.
  package mutating func apply(
    _ change: ConfChange,
    scope: ShouldApplyV3 = .both,
    into effects: inout ClusterEffects
  ) throws(MembershipError) -> MembershipChange {
    try validate(change)
    switch change.type {
    case .removeNode: return remove(change.nodeID, scope, &effects)
    case .updateNode:
      return update(try Self.context(of: change), scope, &effects)
    default:
      let context = try Self.context(of: change)
      return context.isPromote == true
        ? promote(context, scope, &effects) : add(context, scope, &effects)
    }
  }

  private mutating func add(
    _ context: MemberRecord,
    _ scope: ShouldApplyV3,
    _ effects: inout ClusterEffects
  ) -> MembershipChange {
    var member = context
    member.isPromote = nil
    put(member)
    effects.storeWrites.append(
      .create(path: path(member, .raft), value: text(member.encodedRaftAttributes))
    )
    write(member, scope, &effects, isNew: true)
    return .added(member)
  }

  /// Makes a learner a voter.
  package mutating func promote(
    _ context: MemberRecord,
    _ scope: ShouldApplyV3,
    _ effects: inout ClusterEffects
  ) -> MembershipChange {
    guard var member = member(context.id) else { return .promoted(context) }
    member.isLearner = false
    put(member)
    updateStore(member, &effects)
    write(member, scope, &effects)
    return .promoted(member)
  }

  private mutating func update(
    _ context: MemberRecord,
    _ scope: ShouldApplyV3,
    _ effects: inout ClusterEffects
  ) -> MembershipChange {
    guard var member = member(context.id) else { return .updated(context) }
    member.peerURLs = context.peerURLs
    if !rules.updateKeepsLearner { member.isLearner = context.isLearner }
    put(member)
    updateStore(member, &effects)
    write(member, scope, &effects)
    return .updated(member)
  }

  private mutating func remove(
    _ id: UInt64,
    _ scope: ShouldApplyV3,
    _ effects: inout ClusterEffects
  ) -> MembershipChange {
    let member = member(id)
    drop(id)
    markRemoved(id)
    let name = hexadecimal(id)
    effects.storeWrites += [
      .delete(path: "/0/members/\(name)"),
      .create(path: "/0/removed_members/\(name)", value: ""),
    ]
    if scope == .both {
      effects.rows.append(RowChange(.members, key: Self.key(id), value: nil))
      effects.rows.append(
        RowChange(.membersRemoved, key: Self.key(id), value: Array("removed".utf8))
      )
    }
    return .removed(id, member)
  }
}

// MARK: - Writing

extension RaftCluster {
  /// A file in a member's directory in the v2 store.
  enum MemberLeaf: String {
    case raft = "raftAttributes"
    case own = "attributes"
  }

  func path(_ member: MemberRecord, _ leaf: MemberLeaf) -> String {
    "/0/members/\(member.idText)/\(leaf.rawValue)"
  }

  func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

  private func updateStore(_ member: MemberRecord, _ effects: inout ClusterEffects) {
    effects.storeWrites.append(
      .update(path: path(member, .raft), value: text(member.encodedRaftAttributes))
    )
  }

  /// Writes a member's row, unless the release only writes it when the member is added.
  func write(
    _ member: MemberRecord,
    _ scope: ShouldApplyV3,
    _ effects: inout ClusterEffects,
    isNew: Bool = false
  ) {
    guard scope == .both, isNew || rules.memberRows == .rewritten else { return }
    effects.rows.append(RowChange(.members, key: Self.key(member.id), value: member.encoded))
  }
}

extension ConfChangeV2 {
  /// The change in the older format; nil if it has several steps, which etcd never proposes.
  package var single: ConfChange? {
    guard changes.count == 1, let change = changes.first else { return nil }
    var single = ConfChange()
    single.type = change.type
    single.nodeID = change.nodeID
    single.context = context
    return single
  }
}
