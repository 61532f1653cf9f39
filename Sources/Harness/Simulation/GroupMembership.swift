internal import EtcdMessages
internal import RaftCore

/// The members of a group and their roles, computed from the log without the core's own code.
///
/// The laws use it to decide what a quorum is and where a membership change must lead.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", §4.3; raft-interaction.md §6.
struct GroupMembership: Equatable {
  /// Voters; in a joint configuration, those of the new one.
  private(set) var voters: Set<UInt64>
  /// Voters of the old configuration during a joint change; otherwise empty.
  private(set) var outgoing: Set<UInt64>
  /// Members without a vote.
  private(set) var learners: Set<UInt64>
  /// Old voters that become learners at the end of the joint change.
  private(set) var learnersNext: Set<UInt64>
  /// Whether the leader ends the joint change by itself.
  private(set) var leavesByItself: Bool

  /// Creates a membership of voters.
  init(voters: Set<UInt64>) {
    self.voters = voters
    (outgoing, learners, learnersNext, leavesByItself) = ([], [], [], false)
  }

  /// Reads the membership that a member has adopted.
  init(_ config: TrackerConfig) {
    voters = Set(config.voters.incoming.ids)
    outgoing = Set(config.voters.outgoing.ids)
    learners = Set(config.learners.ids)
    learnersNext = Set(config.learnersNext.ids)
    leavesByItself = config.autoLeave
  }

  /// Reads the membership that a snapshot contains.
  init(_ state: ConfState) {
    voters = Set(state.voters)
    outgoing = Set(state.votersOutgoing)
    learners = Set(state.learners)
    learnersNext = Set(state.learnersNext)
    leavesByItself = state.autoLeave
  }

  /// Whether the change to this membership is not finished.
  var isJoint: Bool { !outgoing.isEmpty }

  /// Whether a member has a vote.
  func hasVote(_ id: UInt64) -> Bool { voters.contains(id) || outgoing.contains(id) }

  /// All members.
  var ids: Set<UInt64> { voters.union(outgoing).union(learners) }

  /// Whether the members that a closure selects are a quorum: more than half of each set of voters.
  func isQuorum(_ isCounted: (UInt64) -> Bool) -> Bool {
    2 * voters.count(where: isCounted) > voters.count
      && (outgoing.isEmpty || 2 * outgoing.count(where: isCounted) > outgoing.count)
  }

  /// Whether members are a quorum of a member's voters, without a copy of these.
  static func isQuorum(
    of voters: JointConfig,
    _ isCounted: (UInt64) -> Bool
  ) -> Bool {
    let (incoming, outgoing) = (voters.incoming.ids, voters.outgoing.ids)
    return 2 * incoming.count(where: isCounted) > incoming.count
      && (outgoing.isEmpty || 2 * outgoing.count(where: isCounted) > outgoing.count)
  }

  /// Whether every quorum shares a member with every quorum of another membership.
  ///
  /// - Complexity: O(2^*n*) in the number of voters
  func overlaps(_ other: GroupMembership) -> Bool {
    let all = voters.union(outgoing).union(other.voters).union(other.outgoing).sorted()
    // They do not overlap if a set is a quorum of one, and its complement one of the other.
    return (0..<1 << all.count).allSatisfy { bits in
      let side = Set(all.indices.filter { bits >> $0 & 1 == 1 }.map { all[$0] })
      return !(isQuorum(side.contains) && other.isQuorum { !side.contains($0) })
    }
  }

  // MARK: Changes

  /// Returns the membership after a change; the same one if the change is not allowed.
  func applying(_ change: ConfChangeV2) -> GroupMembership {
    var next = self
    if change.changes.isEmpty, change.transition == .auto {
      next.learners.formUnion(learnersNext)
      (next.outgoing, next.learnersNext, next.leavesByItself) = ([], [], false)
      return next
    }
    if isJoint { return self }
    let becomesJoint = change.changes.count > 1 || change.transition != .auto
    if becomesJoint {
      next.outgoing = voters
      next.leavesByItself = change.transition != .jointExplicit
    }
    for step in change.changes { next.carryOut(step) }
    let changedCount = voters.symmetricDifference(next.voters).count
    return next.voters.isEmpty || !becomesJoint && changedCount > 1 ? self : next
  }

  private mutating func carryOut(_ step: ConfChangeSingle) {
    let id = step.nodeID
    if step.type == .addLearnerNode, learners.contains(id) { return }
    voters.remove(id)
    learners.remove(id)
    learnersNext.remove(id)
    switch step.type {
    case .addNode: voters.insert(id)
    case .addLearnerNode where outgoing.contains(id): learnersNext.insert(id)
    case .addLearnerNode: learners.insert(id)
    default: break
    }
  }
}

extension GroupMembership: CustomStringConvertible {
  var description: String {
    func list(_ ids: Set<UInt64>) -> String { ids.sorted().map(String.init).joined(separator: " ") }
    var text = "voters " + list(voters)
    if isJoint { text += ", and " + list(outgoing) + " of the old ones" }
    if !learners.isEmpty { text += ", learners " + list(learners) }
    if !learnersNext.isEmpty { text += ", then also learners " + list(learnersNext) }
    return text
  }
}

extension EntryID {
  /// Whether a log that ends here has everything that a log that ends at another entry must have.
  ///
  /// > Source: Raft, §5.4.1.
  func isNotBehind(_ other: EntryID) -> Bool {
    (term, index) >= (other.term, other.index)
  }
}
