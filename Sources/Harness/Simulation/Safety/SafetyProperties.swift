// The five safety properties of raft (Ongaro and Ousterhout, "In Search of an Understandable
// Consensus Algorithm", Figure 3). A referee tells each what the members do, and it throws as soon as
// the run so far breaks it.

/// Election Safety (§5.2): no term has two leaders.
package struct ElectionSafety: Sendable {
  /// The leader of each term.
  package private(set) var leaders: [UInt64: UInt64]

  /// Begins after the elections of some terms.
  package init(leaders: [UInt64: UInt64] = [:]) { self.leaders = leaders }

  /// A member leads a term.
  package mutating func observe(leader: UInt64, in term: UInt64) throws(BrokenRaftLaw) {
    let first = leaders[term] ?? leader
    leaders[term] = first
    try checkLaw(.electionSafety, leader == first, "\(first) and \(leader) lead term \(term)")
  }
}

/// Leader Append-Only (§5.3): as long as a member leads, its log only grows.
package enum LeaderAppendOnly {
  /// Checks a leader's log after a step; `old` was its last entry before that step.
  ///
  /// By Log Matching, a log that still has its old last entry has all before it.
  package static func observe(
    leader: UInt64,
    in term: UInt64,
    after old: (term: UInt64, index: UInt64),
    has: (_ term: UInt64, _ index: UInt64) -> Bool
  ) throws(BrokenRaftLaw) {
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
package enum StateMachineSafety {
  /// A member has applied an entry, or restored a snapshot.
  ///
  /// `agreed` is what the group has at that index; nil if it has committed nothing there.
  package static func observe<Applied: Equatable>(
    _ applied: Applied,
    at index: UInt64,
    by member: UInt64,
    agreed: Applied?,
    detail: @autoclosure () -> String = ""
  ) throws(BrokenRaftLaw) {
    try checkLaw(
      .stateMachineSafety,
      applied == agreed,
      "member \(member) applied other entries up to \(index) than its group\(detail())"
    )
  }
}
