internal import EtcdMessages
internal import RaftCore

/// Why etcd's TLA+ specification cannot follow the arrival of a message.
///
/// In each of these cases etcd's raft does what ours does, and TLC rejects it. So the network of a
/// ``ModelledGroup`` loses the message.
///
/// > Source: etcd-io/raft `tla/etcdraft.tla`, `HandleRequestVoteRequest`,
/// > `AppendEntriesAlreadyDone`, `RejectAppendEntriesRequest`.
enum UnmodelledMessage {
  /// A member that knows the leader of its term refuses a vote, which the specification grants.
  case voteUnderLeader
  /// With check-quorum, such a member ignores a candidate of a later term.
  case voteInLease
  /// The specification installs a snapshot only at a member that has committed nothing.
  case snapshotOverCommitted
  /// A member refuses a snapshot whose membership lacks it.
  case snapshotWithoutReceiver
  /// The answer to a snapshot has a subtype in the specification that no line can have.
  case answerToSnapshot
  /// A member tells a leader of an earlier term its own term without a rejection.
  case answerToEarlierTerm
  /// A message that the specification does not have raises the term of its receiver.
  case unknownOfLaterTerm

  /// Judges a message by the state of its receiver; nil if the specification can follow.
  init?(_ message: Message, at receiver: Raft, answersSnapshot: Bool) {
    let isLater = message.term > receiver.term
    switch message.type {
    case .vote where receiver.lead != Message.none:
      if message.term == receiver.term, receiver.vote == Message.none {
        self = .voteUnderLeader
      } else if isLater, receiver.config.checkQuorum, message.context.isEmpty {
        self = .voteInLease
      } else {
        return nil
      }
    case .snap:
      let snapshot = message.snapshot ?? .empty
      guard snapshot.index > receiver.committed else { return nil }
      if receiver.committed > 0 {
        self = .snapshotOverCommitted
      } else if !GroupMembership(snapshot.confState).ids.contains(receiver.id) {
        self = .snapshotWithoutReceiver
      } else {
        return nil
      }
    case .appResp where answersSnapshot: self = .answerToSnapshot
    case .appResp where !message.reject && message.index == 0: self = .answerToEarlierTerm
    case let type where isLater && TraceLine.name(of: type) == nil: self = .unknownOfLaterTerm
    default: return nil
    }
  }
}
