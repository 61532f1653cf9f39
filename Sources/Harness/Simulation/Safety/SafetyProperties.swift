// The five safety properties of raft (Ongaro and Ousterhout, "In Search of an Understandable
// Consensus Algorithm", Figure 3). A referee tells each what the members do, and it throws as soon as
// the run so far breaks it.

/// Election Safety (§5.2): no term has two leaders.
package struct ElectionSafety: Sendable {
  /// The leader of each term.
  package private(set) var leaders: [UInt64: UInt64] = [:]

  /// Begins before the first election.
  package init() {}

  /// A member leads a term.
  package mutating func observe(leader: UInt64, in term: UInt64) throws(BrokenRaftLaw) {
    let first = leaders[term] ?? leader
    leaders[term] = first
    try checkLaw(.electionSafety, leader == first, "\(first) and \(leader) lead term \(term)")
  }
}

/// Leader Append-Only (§5.3): as long as a member leads, its log only grows.
package struct LeaderAppendOnly: Sendable {
  /// For each term, the last entry that its leader has had so far.
  private var ends: [UInt64: (term: UInt64, index: UInt64)] = [:]

  /// Begins before the first election.
  package init() {}

  /// A leader has made a step.
  ///
  /// By Log Matching, a log that still has its old last entry has all before it.
  package mutating func observe(
    leader: UInt64,
    in term: UInt64,
    last: (term: UInt64, index: UInt64),
    has: (_ term: UInt64, _ index: UInt64) -> Bool
  ) throws(BrokenRaftLaw) {
    guard let old = ends.updateValue(last, forKey: term) else { return }
    try checkLaw(
      .leaderAppendOnly,
      has(old.term, old.index),
      "leader \(leader) of term \(term) drops its entry \(old.index) of term \(old.term)"
    )
  }
}

/// Log Matching (§5.3): two logs that have an entry of the same index and term are equal up to it.
///
/// By induction it is enough that the entry, and the term of the one before it, are the same.
package struct LogMatching<Content: Equatable & Sendable>: Sendable {
  private struct Place: Hashable { let term, index: UInt64 }

  private var known: [Place: (content: Content, previousTerm: UInt64)] = [:]

  /// Begins with empty logs.
  package init() {}

  /// A member writes an entry; returns whether it is the first to do so.
  @discardableResult
  package mutating func observe(
    _ content: Content,
    term: UInt64,
    index: UInt64,
    previousTerm: UInt64,
    by member: UInt64
  ) throws(BrokenRaftLaw) -> Bool {
    let other = known.updateValue((content, previousTerm), forKey: Place(term: term, index: index))
    try checkLaw(
      .logMatching,
      other.map { $0 == (content, previousTerm) } ?? true,
      "\(member) writes entry \(index) of term \(term); another log differs there, or before it"
    )
    return other == nil
  }
}

/// Leader Completeness (§5.4): what is committed in a term is in the log of each later leader.
package enum LeaderCompleteness {
  /// An entry, with the term of the leader that has committed it.
  package typealias Commit = (term: UInt64, index: UInt64, committedIn: UInt64)

  /// A member is elected.
  ///
  /// A leader that wins an old term late need not have the entries of later terms.
  package static func observe(
    leader: UInt64,
    in term: UInt64,
    after commits: some Sequence<Commit>,
    has: (_ term: UInt64, _ index: UInt64) -> Bool
  ) throws(BrokenRaftLaw) {
    for entry in commits where entry.committedIn < term {
      try checkLaw(
        .leaderCompleteness,
        has(entry.term, entry.index),
        "leader \(leader) of term \(term) lacks the committed entry \(entry.index) of term \(entry.term)"
      )
    }
  }
}

/// State Machine Safety (§5.4.3): no two members apply different entries at one index.
struct StateMachineSafety: Sendable {
  /// For each index, the digest of all entries up to it.
  private var digests: [UInt64: UInt64] = [0: 0, 1: 0]

  /// A member has applied an entry, or restored a snapshot.
  mutating func observe(_ digest: UInt64, at index: UInt64, by member: UInt64)
    throws(BrokenRaftLaw)
  {
    try checkLaw(
      .stateMachineSafety,
      digests.updateValue(digest, forKey: index) ?? digest == digest,
      "member \(member) applied other entries up to \(index) than another member"
    )
  }
}
