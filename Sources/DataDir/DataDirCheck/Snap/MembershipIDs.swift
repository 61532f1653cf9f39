internal import ByteCoding
package import EtcdMessages
package import SchemaFormat

/// Ids of voters and learners, from a ConfState or from member records.
package struct MembershipIDs: Equatable, Sendable {
  /// Ids of voters, ascending; in a joint configuration those of both halves.
  package var voters: [UInt64]
  /// Ids of learners, ascending.
  package var learners: [UInt64]

  /// Takes the ids of a ConfState.
  package init(_ state: ConfState) {
    voters = Set(state.voters + state.votersOutgoing).sorted()
    learners = Set(state.learners + state.learnersNext).subtracting(voters).sorted()
  }

  /// Takes the ids of member records.
  package init(_ members: [MemberRecord]) {
    voters = members.filter { !$0.isLearner }.map(\.id).sorted()
    learners = members.filter(\.isLearner).map(\.id).sorted()
  }

  /// All ids, ascending.
  package var all: [UInt64] { (voters + learners).sorted() }
}

extension MembershipIDs: CustomStringConvertible {
  /// The ids in hexadecimal, such as `voters 1a 2b, learners 3c`.
  package var description: String {
    let parts = [("voters", voters), ("learners", learners)].filter { !$0.1.isEmpty }
    guard !parts.isEmpty else { return "no members" }
    return
      parts
      .map { name, ids in "\(name) " + ids.map { hexadecimal($0) }.joined(separator: " ") }
      .joined(separator: ", ")
  }
}
