package import EtcdMessages

/// A step of a member with its state at that moment, for etcd's TLA+ specification.
///
/// The protocol does not depend on these events. They are recorded only if the configuration
/// enables them, and at the same places as upstream records them.
///
/// > Source: etcd-io/raft `state_trace.go`, `TracingEvent`.
package struct TracingEvent: Equatable, Sendable {
  /// What a member does.
  package enum Action: Equatable, Sendable {
    /// It has started with the state in its storage.
    ///
    /// > Deviation: upstream records this before it loads the state, and then the steps of the
    /// > loading. The specification accepts that only for the first start.
    case initState
    /// It has become a follower, or a follower of a later term.
    case becomeFollower
    /// It has become a candidate.
    case becomeCandidate
    /// It has become the leader.
    case becomeLeader
    /// As leader, it has computed its commit index.
    case commit
    /// As leader, it appends an entry that is no membership change.
    case replicate
    /// As leader, it appends a membership change.
    case changeConf(ConfChangeV2)
    /// It adopts a membership with these voters.
    case applyConfChange([UInt64])
    /// It has handed out a ``Ready``.
    case ready
    /// It queues a message, which may be one to itself.
    case send(Message)
    /// It begins to handle a message.
    case receive(Message)
  }

  /// What the member does.
  package let action: Action
  /// Id of the member.
  package let id: UInt64
  /// Its term, vote, role and log.
  package let summary: RaftSummary
  /// Its voters.
  package let voters: JointConfig

  /// Creates the event of a member; not inlined, so that its callers stay small.
  @inline(never)
  init(_ action: Action, of raft: Raft) {
    (self.action, id) = (action, raft.id)
    (summary, voters) = (raft.summary, raft.tracker.config.voters)
  }
}
