internal import Simulation

/// Holds nodes to the laws of raft by what they write, apply and answer; it reads no message.
///
/// It asks only for what the thesis asks, and allows the safe variants that real libraries use:
///
/// - A commit index may go back, at a restart or at any other time.
/// - A node may have taken any number of steps between two `ready`.
/// - A lone voter need not write its vote, and a follower may write the known leader as its vote.
/// - An entry of an earlier term may be committed if all voters have it.
/// - A membership change may take effect at any time from its append to its application.
/// - A node may write an entry again, and need not hand entries without a request to be applied.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", Figures 3.1, 3.2 and 5.3, §3.6.2,
/// > §4.1, §6.4.
struct NodeReferee {
  /// A term and an index or a node.
  struct Place: Hashable {
    var term: UInt64
    var number: UInt64
  }

  /// What is known of a node.
  struct Record {
    var disk: NodeDisk
    /// Index of the last entry that it has applied since its start.
    var applied: UInt64
    var isLeader = false
    /// Whether it has ever led a term.
    var hasLed = false
  }

  /// The nodes; the one at position *i* has id *i + 1*.
  private(set) var records: [Record]
  /// The committed entries from index 2 on, each with the term in which it was committed.
  private(set) var commits: [(entry: NodeEntry, term: UInt64)] = []
  /// The voters after the last committed entry.
  private(set) var voters: Set<UInt64>
  /// Number of committed entries that have changed the voters.
  private(set) var changeCount = 0
  private let founders: Set<UInt64>
  var logMatching = LogMatching<NodeEntry>()
  private var electionSafety = ElectionSafety()
  private var leaders: [UInt64: UInt64] { electionSafety.leaders }
  /// The voters for each candidate, by term and candidate.
  private var ballots: [Place: Set<UInt64>] = [:]
  /// Terms that a node has left without a vote that was seen; it may have voted in each.
  private var passedTerms: [(id: UInt64, terms: Range<UInt64>)] = []
  /// The end of each candidate's log, by term and candidate.
  private var candidacies: [Place: (term: UInt64, index: UInt64)] = [:]
  /// Index of the last request that any node has applied, so that a client may know of it.
  private var lastServedIndex: UInt64 = 0
  /// The value of `lastServedIndex` when each read was asked for.
  private var readFloors: [UInt64: UInt64] = [:]
  /// The reads that were confirmed.
  private(set) var answeredReads: Set<UInt64> = []
  /// Number of entries that nodes have dropped for those of a later leader.
  var overwrittenCount = 0
  /// Number of snapshots that nodes have installed.
  var installedCount = 0
  /// Whether any node was asked for a change of the voters.
  var hasProposedChange = false

  init(nodeCount: Int, voterCount: Int) {
    founders = Set(1...UInt64(voterCount))
    voters = founders
    let founded = NodeDisk(founders: founders)
    records = (0..<nodeCount).map {
      $0 < voterCount ? Record(disk: founded, applied: 1) : Record(disk: NodeDisk(), applied: 0)
    }
  }

  /// The highest commit index so far.
  var commit: UInt64 { UInt64(commits.count) + 1 }

  /// Number of terms that had a leader.
  var electionCount: Int { leaders.count }

  /// Whether some node has led a term.
  func hasLeader(in term: UInt64) -> Bool { leaders[term] != nil }

  /// Returns the state after a committed entry.
  func snapshot(at index: UInt64) -> NodeSnapshot {
    let entries = commits.prefix(Int(index) - 1).map(\.entry)
    let voters = entries.reduce(founders) { $1.changing($0) ?? $0 }
    return NodeSnapshot(index: index, term: entries.last?.term ?? 1, voters: voters)
  }

  /// Returns the index of the first committed request whose number is at least the given one.
  func index(ofRequestFrom first: UInt64) -> UInt64? {
    commits.first { if case .request(first...) = $0.entry.content { true } else { false } }?
      .entry.index
  }

  /// Notes a new read, and returns the least index at which it may be served.
  mutating func ask(read number: UInt64) -> UInt64 {
    readFloors[number] = lastServedIndex
    return lastServedIndex
  }

  /// Notes that the next entry is committed, and in which term.
  mutating func noteCommit(of entry: NodeEntry, in term: UInt64) {
    commits.append((entry, term))
    guard let changed = entry.changing(voters) else { return }
    (voters, changeCount) = (changed, changeCount + 1)
  }

  mutating func crash(_ position: Int) {
    records[position].applied = records[position].disk.snapshot.index
    records[position].isLeader = false
  }

  mutating func compact(_ position: Int, to snapshot: NodeSnapshot) {
    guard snapshot.index > records[position].disk.snapshot.index else { return }
    records[position].disk.entries.removeAll { $0.index <= snapshot.index }
    records[position].disk.snapshot = snapshot
  }

  /// Carries out and checks what a node has to do.
  mutating func take(_ ready: NodeReady, of position: Int) throws(BrokenRaftLaw) {
    let (id, before) = (UInt64(position) + 1, records[position])
    var record = before
    try checkState(ready, of: id, after: before.disk)
    (record.disk.term, record.disk.vote, record.isLeader) = (ready.term, ready.vote, ready.isLeader)
    record.disk.commit = max(
      before.disk.commit,
      ready.commit,
      ready.snapshot?.index ?? 0,
      ready.committed.last?.index ?? 0
    )
    record.hasLed = record.hasLed || ready.isLeader
    let keepsLog = try write(ready, to: &record, of: id, after: before)
    records[position] = record
    let firstUnseen = before.disk.term + (before.disk.vote == 0 ? 0 : 1)
    if firstUnseen < ready.term { passedTerms.append((id, firstUnseen..<ready.term)) }
    try checkVote(of: id, record.disk, keepsLog: keepsLog)
    if ready.isLeader { try checkLeader(id, record.disk, after: before) }
    try checkCommits(of: id, record.disk, after: before)
    for entry in ready.committed { try apply(entry, at: position, after: ready.snapshot) }
    if let own = ready.compacted {
      let snapshot = try committedState(own, "node \(id) takes")
      try skip(to: snapshot.index, at: position)
      compact(position, to: snapshot)
    }
    for (number, index) in ready.reads.sorted(by: { $0.key < $1.key }) {
      guard let floor = readFloors[number] else {
        throw BrokenRaftLaw(.linearizableReads, "node \(id) serves read \(number), never asked for")
      }
      try checkLaw(
        .linearizableReads,
        index >= floor,
        "node \(id) serves read \(number) at \(index), but \(floor) was applied before it was asked for"
      )
      answeredReads.insert(number)
    }
  }

  // MARK: Elections

  private func checkState(_ ready: NodeReady, of id: UInt64, after disk: NodeDisk)
    throws(BrokenRaftLaw)
  {
    try checkLaw(
      .legalSteps,
      ready.term >= disk.term,
      "node \(id) goes back from term \(disk.term) to term \(ready.term)"
    )
    try checkLaw(
      .oneVotePerTerm,
      ready.term > disk.term || disk.vote == 0 || ready.vote == disk.vote
        || ready.vote == leaders[ready.term] || records.count == 1,
      "node \(id) changes its vote in term \(disk.term) from \(disk.vote) to \(ready.vote)"
    )
  }

  /// Checks a new vote; if the log has changed too, it is not known which log the vote was for.
  private mutating func checkVote(of id: UInt64, _ disk: NodeDisk, keepsLog: Bool)
    throws(BrokenRaftLaw)
  {
    let place = Place(term: disk.term, number: disk.vote)
    guard disk.vote != 0, ballots[place, default: []].insert(id).inserted, keepsLog else { return }
    if disk.vote == id { return candidacies[place] = disk.last }
    guard let candidate = candidacies[place], leaders[disk.term] != disk.vote else { return }
    try checkLaw(
      .voteRule,
      candidate >= disk.last,
      "node \(id), whose log ends with \(disk.last.index) of term \(disk.last.term), votes for \(disk.vote), whose log ends with \(candidate.index) of term \(candidate.term)"
    )
  }

  private mutating func checkLeader(_ id: UInt64, _ disk: NodeDisk, after before: Record)
    throws(BrokenRaftLaw)
  {
    let isKnown = hasLeader(in: disk.term)
    try electionSafety.observe(leader: id, in: disk.term)
    if isKnown { return }
    let unseen = passedTerms.filter { $0.terms.contains(disk.term) }.map(\.id)
    let votes = Set(unseen).union(ballots[Place(term: disk.term, number: id)] ?? [])
    try checkLaw(
      .electedByQuorum,
      memberships(of: disk, after: before).contains { $0 == [id] || $0.hasQuorum(among: votes) },
      "node \(id) leads term \(disk.term), but only \(votes.sorted()) have written a vote for it"
    )
    let committed = commits.map { entry, term -> LeaderCompleteness.Commit in
      (entry.term, entry.index, term)
    }
    try LeaderCompleteness.observe(leader: id, in: disk.term, after: committed) { _, index in
      disk.has(commits[Int(index) - 2].entry)
    }
  }

  /// Returns the configurations that a node may have used since its previous `ready`.
  func memberships(of disk: NodeDisk, after before: Record) -> [Set<UInt64>] {
    let written = [before.disk, disk].flatMap { $0.configurations(from: before.applied) }
    guard hasProposedChange, before.isLeader, before.disk.term < disk.term else {
      return written
    }
    // A deposed leader may have appended a change, used it, and lost it before it was written.
    let ids = 1...UInt64(records.count)
    return written + written.flatMap { voters in ids.map { voters.symmetricDifference([$0]) } }
  }

  // MARK: State machines

  private mutating func apply(_ entry: NodeEntry, at position: Int, after snapshot: NodeSnapshot?)
    throws(BrokenRaftLaw)
  {
    // The first entry only founds the group, and a snapshot replaces what was applied before it.
    guard entry.index > snapshot?.index ?? 1 else { return }
    let record = records[position]
    let isDue = entry.index > record.applied && entry.index <= record.disk.commit
    let due = isDue ? commits[Int(entry.index) - 2].entry : nil
    // A program need not repeat the voters of an entry that it applies.
    let request = { (entry: NodeEntry) in
      NodeEntry(index: entry.index, term: entry.term, content: entry.content)
    }
    try StateMachineSafety.observe(
      request(entry),
      at: entry.index,
      by: UInt64(position) + 1,
      agreed: due.map(request),
      detail:
        ": \(entry.text) after entry \(record.applied); due is \(due?.text ?? "nothing there")"
    )
    try skip(to: entry.index - 1, at: position)
    records[position].applied = entry.index
    if entry.content.isRequest { lastServedIndex = max(lastServedIndex, entry.index) }
  }

  /// Lets a node pass the committed entries up to an index, none of which may be a request.
  private mutating func skip(to index: UInt64, at position: Int) throws(BrokenRaftLaw) {
    let applied = max(records[position].applied, 1)
    guard index > applied else { return }
    for (entry, _) in commits[Int(applied) - 1..<Int(index) - 1] {
      try checkLaw(
        .stateMachineSafety,
        !entry.content.isRequest && records[position].disk.has(entry),
        "node \(position + 1) goes on to entry \(index + 1), but has not applied \(entry.text)"
      )
    }
    records[position].applied = index
    records[position].disk.commit = max(records[position].disk.commit, index)
  }
}

extension Set<UInt64> {
  /// Whether some nodes include a majority of these voters.
  func hasQuorum(among nodes: Set<UInt64>) -> Bool { 2 * intersection(nodes).count > count }
}
