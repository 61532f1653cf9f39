internal import PropertyTesting

/// The laws that a raft cluster must keep under all faults.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", Figure 3.2, §4, §6.4; mutants.md,
/// > "Raft"; etcd-io/raft `tla/etcdraft.tla`.
package enum RaftLaw: String, CaseIterable, Sendable {
  /// A term has at most one leader.
  case electionSafety
  /// A member campaigns only after it has applied all membership changes it knows as committed.
  case campaignsWhenApplied
  /// A leader commits entries of earlier terms only together with one of its own term.
  case commitsOwnTerm
  /// With pre-vote and check-quorum, a leader that reaches a quorum is not deposed.
  case stability
  /// A member votes for at most one candidate in a term, even after a crash.
  case oneVotePerTerm
  /// A leader only appends to its log.
  case leaderAppendOnly
  /// Every change of a member's state is legal.
  case legalSteps
  /// The parts of a member's state are consistent.
  case invariants
  /// Logs with an entry of the same term and index are equal up to that entry.
  case logMatching
  /// A new leader has all entries that were committed in earlier terms.
  case leaderCompleteness
  /// All members commit the same entry at an index.
  case committedAgree
  /// An entry is durable on a quorum before it is committed.
  case committedIsDurable
  /// Members apply the same entries in the same order.
  case stateMachineSafety
  /// A member makes a vote or an entry durable before it confirms it, and keeps it in that term.
  case promisesAreDurable
  /// A member really has the entries that its leader's `match` claims.
  case matchIsTrue
  /// A leader ignores responses of earlier terms.
  case ignoresEarlierTerms
  /// Entries handed to storage stay in the log until they are overwritten.
  case handedOutStays
  /// A snapshot that the log already contains removes no entries.
  case snapshotsKeepLog
  /// A membership change leads to the same configuration on all members.
  case oneMembership
  /// Quorums of successive configurations overlap.
  case quorumsOverlap
  /// At most one membership change is uncommitted.
  case oneUncommittedChange
  /// A read returns everything that was committed before the request.
  case linearizableReads
  /// A leader that has lost contact with a quorum answers no lease-based reads.
  case leasesEnd
  /// Several entries go together only up to the limit on their size.
  case boundedSizes
  /// Unanswered appends stay within the limits on their number and size.
  case boundedInflights
  /// A member can restart from its disk.
  case restarts
  /// No member rejects another member's message as invalid.
  case validMessages
  /// A member grants a vote exactly if it is free to, and the candidate's log is not behind.
  case voteRule
  /// A member enters the later term of any message but a pre-vote.
  case laterTerm
  /// With asynchronous storage, a member applies entries only once it has them on its disk.
  case appliesDurable
  /// A candidate becomes leader exactly when a quorum has granted its vote.
  case electedByQuorum
  /// A member accepts an append exactly if the logs agree before it, and then has its entries.
  case appendRule
  /// A leader counts the entries that a member confirms.
  case matchCounts
  /// A leader commits entries of its term as soon as a quorum has confirmed them.
  case commitsPromptly
  /// A leader sends new entries without waiting, as long as its window allows.
  case sendsPromptly
  /// With check-quorum, a leader that has lost contact with a quorum steps down.
  case stepsDown
  /// With lease-based reads, a follower does not forget a leader that may still answer them.
  case leasesLast
  /// A leader hands over only to a member that has its whole log, and takes no requests meanwhile.
  case transfersAll
  /// A leader that hears from a quorum does not step down.
  case leadsOn
  /// A leader that loses its vote steps down at once if its configuration says so.
  case stepsDownOnRemoval
  /// A member campaigns only after a full election timeout without a leader or a vote.
  case patience
  /// A leader that a quorum hears answers reads within a few round trips.
  case answersReads
  /// A leader sends each entry to a healthy member once.
  case sendsOnce
  /// In a healthy group, requests, reads, changes and transfers need messages only, and no timeout.
  case promptness
  /// An idle, healthy group sends nothing but heartbeats.
  case silence
  /// The messages that follow an event come to an end.
  case boundedMessages
  /// Any connected quorum elects a leader and serves requests within a bounded time.
  case liveness

  /// The laws that ``checkLaw(_:_:_:)`` holds a run to; nil for all.
  @TaskLocal static var judged: Set<RaftLaw>?
}

/// Error for a broken law, with the evidence.
package struct BrokenRaftLaw: KindOfFailure, Equatable, Sendable, CustomStringConvertible {
  /// The broken law.
  package var law: RaftLaw
  /// What happened, with the members and values.
  package var evidence: String

  /// Creates the error.
  package init(_ law: RaftLaw, _ evidence: String) {
    self.law = law
    self.evidence = evidence
  }

  package var kind: String { law.rawValue }
  package var description: String { "\(law.rawValue): \(evidence)" }
}

/// Throws unless a law holds.
@inline(__always)
package func checkLaw(
  _ law: RaftLaw,
  _ holds: Bool,
  _ evidence: @autoclosure () -> String
) throws(BrokenRaftLaw) {
  if !holds, RaftLaw.judged?.contains(law) != false { throw BrokenRaftLaw(law, evidence()) }
}
