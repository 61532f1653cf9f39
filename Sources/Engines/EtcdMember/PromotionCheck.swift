internal import Applying
internal import ByteCoding
internal import ClusterState
internal import EtcdMessages
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

/// What a start since 3.6 has found in the row of a member that was promoted before.
///
/// > Source: `PromoteMember` and `SyncLearnerPromotionIfNeeded` in
/// > `server/etcdserver/api/membership/cluster.go`, release-3.6; etcd#19557.
package struct PromotionCheck: Equatable, Sendable {
  /// The member.
  package var memberID: UInt64
  /// Whether the row said "learner", and was repaired.
  package var wasStale: Bool
  /// Whether the promotion comes after the last snapshot.
  package var isInLog: Bool

  /// Returns a check for each repaired row, and for each promotion among the applied `entries`.
  static func all(of machine: StateMachine, _ entries: [Entry]) -> [PromotionCheck] {
    guard !machine.rules.hasV2Store else { return [] }
    let applied = entries.prefix { $0.index <= machine.consistentIndex.position.index }
    let logged = Set(applied.compactMap(\.promotedMember))
    return machine.cluster.voters.map(\.id).compactMap { id in
      let (wasStale, isInLog) = (machine.staleLearners.contains(id), logged.contains(id))
      return wasStale || isInLog ? Self(memberID: id, wasStale: wasStale, isInLog: isInLog) : nil
    }
  }
}

extension Entry {
  /// The member that this entry promotes; nil if it is another entry, or malformed.
  fileprivate var promotedMember: UInt64? {
    guard type == .confChange else { return nil }
    do {
      let data = data ?? []
      let context = try ConfChange(decoding: data.rawSpan).context ?? []
      let member = try MemberRecord(parsing: context.rawSpan)
      return member.isPromote == true ? member.id : nil
    } catch {
      return nil
    }
  }
}
