internal import Applying
internal import AuthCore
internal import BackendStore
internal import ByteCoding
internal import ClusterState
internal import MVCCStore
internal import SchemaFormat

/// What the members have after each entry, apart from their keys.
///
/// The first member that is checked at an index defines the state there; all others must agree.
struct StateHistory {
  private struct State: Equatable {
    var revision: Int64
    var compactRevision: Int64
    var authRevision: UInt64?
    var leaseCount: Int
    var version: SemanticVersion?
    var members: [Peer]
  }

  private struct Peer: Equatable {
    var id: UInt64
    /// The name is not compared: up to 3.5, a snapshot omits it until the member has published it.
    var clientURLs: [String]?
    var isLearner: Bool
  }

  private var states: [UInt64: (state: State, member: String)] = [:]
  /// The last entry that any member has applied.
  private(set) var appliedIndex: UInt64 = 0

  /// Adds the state of a member, or compares it with the one that is known.
  mutating func read(_ machine: StateMachine, of name: String) throws {
    let index = machine.appliedIndex
    appliedIndex = max(appliedIndex, index)
    // After a start, the database may be ahead of the entries that are applied again.
    guard index >= machine.consistentIndex.position.index else { return }
    let state = State(
      revision: machine.revision,
      compactRevision: machine.compactRevision,
      authRevision: machine.authRevision,
      leaseCount: machine.leaseCount,
      version: machine.cluster.version,
      members: machine.cluster.members.map {
        Peer(id: $0.id, clientURLs: $0.clientURLs, isLearner: $0.isLearner)
      }
    )
    guard let known = states.updateValue((state, name), forKey: index) else { return }
    try ClusterLaw.agreement.require(
      state == known.state,
      "after entry \(index), \(name) has \(Self.text(state)); \(known.member) had \(Self.text(known.state))"
    )
  }

  private static func text(_ state: State) -> String {
    let members = state.members.map {
      ($0.clientURLs?.first ?? hexadecimal($0.id)) + ($0.isLearner ? " (learner)" : "")
    }
    return "revision \(state.revision), compacted at \(state.compactRevision), auth revision "
      + "\(state.authRevision ?? 0), \(state.leaseCount) leases, version "
      + "\(state.version?.description ?? "unknown"), members \(members.joined(separator: " "))"
  }
}
