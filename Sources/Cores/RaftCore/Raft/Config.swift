package import ProtoWire

/// How linearizable reads are served without a log entry.
package enum ReadOnlyOption: Sendable {
  /// The leader confirms its leadership with a round of heartbeats.
  case safe
  /// The leader relies on its lease, so reads may be stale if a clock is slow.
  case leaseBased
}

/// Configuration of a member.
///
/// > Source: features.md RAFT-1; etcd-io/raft `raft.go`, `Config`.
package struct Config: Equatable, Sendable {
  /// Id of the member; not 0, and not the id of a storage thread.
  package var id: UInt64
  /// Base election timeout, in ticks.
  ///
  /// A follower that hears from no leader campaigns after a random number of ticks, from this value
  /// to one less than twice this value.
  package var electionTick = 10
  /// Ticks between heartbeats.
  package var heartbeatTick = 1
  /// Last index that the application has already applied; 0 to start after the compacted entries.
  package var applied: UInt64 = 0
  /// Whether storage writes are asynchronous.
  ///
  /// Messages then request and confirm each write, and raft continues in the meantime.
  package var asyncStorageWrites = false
  /// Maximum size of the entries in one append message, in bytes; 0 for one entry per message.
  package var maxSizePerMsg = UInt64.max
  /// Maximum size of entries the application is applying, in bytes; 0 for `maxSizePerMsg`.
  package var maxCommittedSizePerReady: UInt64 = 0
  /// Maximum size of uncommitted proposals in the leader's log, in bytes; 0 for no limit.
  package var maxUncommittedEntriesSize: UInt64 = 0
  /// Maximum number of append messages in flight to a follower.
  package var maxInflightMsgs = 256
  /// Maximum size of the entries in flight to a follower, in bytes; 0 for no limit.
  package var maxInflightBytes: UInt64 = 0
  /// Whether a leader steps down if no quorum is active.
  ///
  /// A member that has recently heard from a leader then ignores vote requests.
  package var checkQuorum = false
  /// Whether a member starts an election only if a pre-vote shows that it could win.
  ///
  /// A member that returns from a partition then does not disrupt the group.
  package var preVote = false
  /// How linearizable reads are served.
  package var readOnlyOption = ReadOnlyOption.safe
  /// Whether a follower drops proposals instead of forwarding them to the leader.
  package var disableProposalForwarding = false
  /// Whether the leader skips the checks of proposed membership changes.
  ///
  /// The application must then check each change itself before it applies it.
  package var disableConfChangeValidation = false
  /// Whether a leader steps down when it is removed or demoted to learner.
  package var stepDownOnRemoval = false
  /// Protobuf encoder that determines the size of entries.
  package var entryEncoding = WireGeneration.google
  /// Observable behavior of earlier raft versions to reproduce.
  package var earlierBehavior: EarlierBehavior = []
  /// Seed of the random election timeouts.
  package var electionSeed: UInt64 = 0
  /// Whether events are recorded in ``Raft/events``.
  package var recordsEvents = false
  /// Whether each step is recorded as a ``TracingEvent``.
  package var recordsTrace = false

  /// Creates the default settings of a member.
  package init(id: UInt64) { self.id = id }

  /// Observable behavior of earlier raft versions.
  package struct EarlierBehavior: OptionSet, Hashable, Sendable {
    package let rawValue: UInt8
    package init(rawValue: UInt8) { self.rawValue = rawValue }
    /// Drops reads before the first commit of a term, as 3.1 to 3.4.19 did.
    ///
    /// Later versions queue them.
    package static let dropsEarlyReads = Self(rawValue: 1)
    /// Answers reads at once if there is a single voter, as all upstream versions do.
    ///
    /// This includes reads before the first commit of the term, and reads by a leader that is not a
    /// voter itself. A read may be stale after a crash that lost the commit index, or once the
    /// voter has become leader.
    package static let answersSingleVoterAtOnce = Self(rawValue: 4)
    /// Ignores vote requests of a lower term, and appends too unless `checkQuorum` or `preVote` is
    /// set, as all upstream versions do.
    ///
    /// A member without a vote may then never accept a leader again.
    package static let ignoresLowerTermSilently = Self(rawValue: 8)
    /// Remembers the index that a dropped membership change would have had, as all upstream versions
    /// do.
    ///
    /// Until the log reaches that index, further changes are refused, and a joint configuration is
    /// not left.
    package static let awaitsDroppedConfChange = Self(rawValue: 16)
    /// Heartbeats carry the context of the last read, as up to 3.6, instead of a counter.
    package static let readContextInHeartbeats = Self(rawValue: 2)
  }

  /// Reason why a configuration is invalid.
  package enum Fault: Error, Equatable, Sendable {
    /// No heartbeats would be sent.
    case heartbeatTick
    /// Followers would campaign between two heartbeats.
    case electionTick
    /// No appends could be sent.
    case maxInflightMsgs
    /// One append could be larger than the limit of all appends in flight.
    case maxInflightBytes
    /// Without `checkQuorum`, a lease would never expire.
    case leaseWithoutCheckQuorum
  }

  /// Size limit of one append message.
  var appendLimit: SizeLimit {
    SizeLimit(byteCountMax: maxSizePerMsg, generation: entryEncoding)
  }

  /// Size limit of the entries that the application is applying.
  var applyingLimit: SizeLimit {
    let byteCountMax = maxCommittedSizePerReady == 0 ? maxSizePerMsg : maxCommittedSizePerReady
    // With a limit of 0, the log would pause forever.
    return SizeLimit(byteCountMax: max(byteCountMax, 1), generation: entryEncoding)
  }

  /// Empty window of inflights for a follower.
  package var window: Inflights {
    let byteCountMax = maxInflightBytes == 0 ? .max : maxInflightBytes
    return Inflights(capacity: maxInflightMsgs, byteCountMax: byteCountMax)
  }

  /// Throws if the configuration is invalid.
  func validate() throws(RaftError) {
    if id == Message.none || Message.isStorageThread(id) { throw .illegalID(id) }
    if heartbeatTick <= 0 { throw .illegalConfig(.heartbeatTick) }
    if electionTick <= heartbeatTick { throw .illegalConfig(.electionTick) }
    if maxInflightMsgs <= 0 { throw .illegalConfig(.maxInflightMsgs) }
    if maxInflightBytes != 0, maxInflightBytes < maxSizePerMsg {
      throw .illegalConfig(.maxInflightBytes)
    }
    if readOnlyOption == .leaseBased, !checkQuorum {
      throw .illegalConfig(.leaseWithoutCheckQuorum)
    }
  }
}

extension Config.Fault: CustomStringConvertible {
  /// Upstream's error message.
  ///
  /// > Source: etcd-io/raft `raft.go`, `Config.validate`.
  package var description: String {
    switch self {
    case .heartbeatTick: "heartbeat tick must be greater than 0"
    case .electionTick: "election tick must be greater than heartbeat tick"
    case .maxInflightMsgs: "max inflight messages must be greater than 0"
    case .maxInflightBytes: "max inflight bytes must be >= max message size"
    case .leaseWithoutCheckQuorum:
      "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased"
    }
  }
}
