internal import Simulation

/// Holds nodes to the laws of raft by what they write, apply and answer; it reads no message.
///
/// A membership change may take effect at any time from its append to its application, so the laws
/// hold for etcd's way and for that of the thesis.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", Figures 3.1 and 3.2, §4.1, §6.4.
struct NodeReferee {
  /// A term and an index or a node.
  private struct Place: Hashable {
    var term: UInt64
    var number: UInt64
  }

  /// What is known of a node.
  struct Record {
    var disk: NodeDisk
    /// Index of the last entry that it has applied since its start.
    var applied: UInt64
    var isLeader = false
  }

  /// The nodes; the one at position *i* has id *i + 1*.
  private(set) var records: [Record]
  /// The committed entries from index 2 on, each with the term in which it was committed.
  private var commits: [(entry: NodeEntry, term: UInt64)] = []
  private let founders: Set<UInt64>
  /// All entries that any node has written, each with the term of the entry before it.
  private var entries: [Place: (content: NodeEntry.Content, previousTerm: UInt64)] = [:]
  private var leaders: [UInt64: UInt64] = [:]
  /// The voters for each candidate, by term and candidate.
  private var ballots: [Place: Set<UInt64>] = [:]
  /// Terms that a node has left before it wrote anything; it may have voted in each.
  private var passedTerms: [(id: UInt64, terms: Range<UInt64>)] = []
  /// The end of each candidate's log, by term and candidate.
  private var candidacies: [Place: (term: UInt64, index: UInt64)] = [:]
  /// The commit index when each read was asked for.
  private var readFloors: [UInt64: UInt64] = [:]
  /// The reads that were confirmed.
  private(set) var answeredReads: Set<UInt64> = []

  init(nodeCount: Int, voterCount: Int) {
    founders = Set(1...UInt64(voterCount))
    let founded = NodeDisk(founders: founders)
    records = (0..<nodeCount).map {
      $0 < voterCount ? Record(disk: founded, applied: 1) : Record(disk: NodeDisk(), applied: 0)
    }
  }

  /// The highest commit index so far.
  var commit: UInt64 { UInt64(commits.count) + 1 }

  /// Whether some node has led a term.
  func hasLeader(in term: UInt64) -> Bool { leaders[term] != nil }

  /// Returns the state after a committed entry.
  func snapshot(at index: UInt64) -> NodeSnapshot {
    let entries = commits.prefix(Int(index) - 1).map(\.entry)
    let voters = entries.reduce(founders) { $1.content.applied(to: $0) }
    return NodeSnapshot(index: index, term: entries.last?.term ?? 1, voters: voters)
  }

  /// Returns the index at which a request was first committed.
  func index(ofRequest number: UInt64) -> UInt64? {
    commits.first { $0.entry.content == .request(number) }?.entry.index
  }

  mutating func ask(read number: UInt64) { readFloors[number] = commit }

  mutating func crash(_ position: Int) {
    records[position].applied = records[position].disk.snapshot.index
    records[position].isLeader = false
  }

  mutating func compact(_ position: Int, to snapshot: NodeSnapshot) {
    records[position].disk.entries.removeAll { $0.index <= snapshot.index }
    records[position].disk.snapshot = snapshot
  }

  /// Carries out and checks what a node has to do; some laws hold only for a single input.
  mutating func take(_ ready: NodeReady, of position: Int, isOfOneInput: Bool) throws(BrokenRaftLaw)
  {
    let (id, before) = (UInt64(position) + 1, records[position])
    var record = before
    try checkState(ready, of: id, after: before.disk)
    (record.disk.term, record.disk.vote, record.disk.commit) = (
      ready.term, ready.vote, ready.commit
    )
    record.isLeader = ready.isLeader
    if let snapshot = ready.snapshot { try install(snapshot, in: &record, of: id, isOfOneInput) }
    try append(ready.entries, to: &record, of: id, after: before)
    records[position] = record
    if !isOfOneInput, ready.term > before.disk.term {
      passedTerms.append((id, before.disk.term..<ready.term))
    }
    try checkVote(of: id, record.disk, after: before.disk, isOfOneInput)
    let memberships = memberships(of: record.disk, from: before.applied)
    if ready.isLeader { try checkLeader(id, record.disk, memberships) }
    try checkCommits(of: id, record, from: before.disk.commit, memberships, isOfOneInput)
    try apply(ready.committed, at: position)
    for (number, index) in ready.reads.sorted(by: { $0.key < $1.key }) {
      let floor = readFloors[number] ?? .max
      try checkLaw(
        .linearizableReads,
        index >= floor,
        "node \(id) serves read \(number) at \(index), but \(floor) was committed before it"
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
      ready.term >= disk.term && ready.commit >= disk.commit,
      "node \(id) goes from term \(disk.term) and commit \(disk.commit) to term \(ready.term) and commit \(ready.commit)"
    )
    try checkLaw(
      .oneVotePerTerm,
      ready.term > disk.term || disk.vote == 0 || ready.vote == disk.vote,
      "node \(id) changes its vote in term \(disk.term) from \(disk.vote) to \(ready.vote)"
    )
  }

  private mutating func checkVote(
    of id: UInt64,
    _ disk: NodeDisk,
    after before: NodeDisk,
    _ isOfOneInput: Bool
  ) throws(BrokenRaftLaw) {
    let place = Place(term: disk.term, number: disk.vote)
    guard disk.vote != 0, ballots[place, default: []].insert(id).inserted else { return }
    if disk.vote == id { return candidacies[place] = disk.last }
    guard isOfOneInput, let candidate = candidacies[place] else { return }
    try checkLaw(
      .voteRule,
      candidate >= before.last,
      "node \(id), whose log ends with \(before.last.index) of term \(before.last.term), votes for \(disk.vote), whose log ends with \(candidate.index) of term \(candidate.term)"
    )
  }

  private mutating func checkLeader(_ id: UInt64, _ disk: NodeDisk, _ memberships: [Set<UInt64>])
    throws(BrokenRaftLaw)
  {
    if let other = leaders.updateValue(id, forKey: disk.term) {
      return try checkLaw(
        .electionSafety,
        other == id,
        "nodes \(other) and \(id) lead term \(disk.term)"
      )
    }
    let unseen = passedTerms.filter { $0.terms.contains(disk.term) }.map(\.id)
    let votes = Set(unseen).union(ballots[Place(term: disk.term, number: id)] ?? [])
    try checkLaw(
      .electedByQuorum,
      memberships.contains { 2 * $0.intersection(votes).count > $0.count },
      "node \(id) leads term \(disk.term), but only \(votes.sorted()) have written a vote for it"
    )
    for (entry, term) in commits where term < disk.term {
      try checkLaw(
        .leaderCompleteness,
        disk.has(entry),
        "leader \(id) of term \(disk.term) lacks the committed \(entry.text)"
      )
    }
  }

  /// Returns the configurations that a node may have used since it applied an index.
  private func memberships(of disk: NodeDisk, from applied: UInt64) -> [Set<UInt64>] {
    var all = [disk.snapshot.voters]
    for entry in disk.entries where entry.content.isChange {
      let next = entry.content.applied(to: all[all.count - 1])
      all = entry.index <= applied ? [next] : all + [next]
    }
    return all
  }

  // MARK: Logs

  private func install(
    _ snapshot: NodeSnapshot,
    in record: inout Record,
    of id: UInt64,
    _ isOfOneInput: Bool
  ) throws(BrokenRaftLaw) {
    let text = "node \(id) installs a snapshot of entry \(snapshot.index) of term \(snapshot.term)"
    try checkLaw(
      .stateMachineSafety,
      snapshot.index >= max(record.applied, 1) && snapshot.index <= commit
        && snapshot == self.snapshot(at: snapshot.index),
      text
        + " with voters \(snapshot.voters.sorted()), which is no committed state after entry \(record.applied)"
    )
    try checkLaw(
      .snapshotsKeepLog,
      !isOfOneInput || record.disk.term(at: snapshot.index) != snapshot.term
        || record.disk.last.index == snapshot.index,
      text + ", and so drops the entries after it, which it may have confirmed"
    )
    (record.disk.snapshot, record.disk.entries, record.applied) = (snapshot, [], snapshot.index)
  }

  private mutating func append(
    _ new: [NodeEntry],
    to record: inout Record,
    of id: UInt64,
    after before: Record
  ) throws(BrokenRaftLaw) {
    guard let first = new.first else { return }
    let leadsOn = before.isLeader && record.isLeader && before.disk.term == record.disk.term
    try checkLaw(
      .legalSteps,
      first.index > (leadsOn ? record.disk.last.index : record.disk.snapshot.index),
      "\(leadsOn ? "leader" : "node") \(id) replaces its entry \(first.index)"
    )
    record.disk.entries.removeAll { $0.index >= first.index }
    for entry in new {
      let last = record.disk.last
      try checkLaw(
        .legalSteps,
        entry.index == last.index + 1
          && (last.term...max(last.term, record.disk.term)).contains(entry.term),
        "node \(id) in term \(record.disk.term) writes \(entry.text) after \(last.index) of term \(last.term)"
      )
      let known = entries.updateValue(
        (entry.content, last.term),
        forKey: Place(term: entry.term, number: entry.index)
      )
      try checkLaw(
        .logMatching,
        known.map { $0 == (entry.content, last.term) } ?? true,
        "node \(id) writes \(entry.text); another log has another one there, or before it"
      )
      if known == nil, entry.content.isChange {
        let open = record.disk.entries.last { $0.content.isChange && $0.index > record.disk.commit }
        try checkLaw(
          .oneUncommittedChange,
          open == nil,
          "leader \(id) appends \(entry.text) before \(open?.text ?? "") is committed"
        )
      }
      record.disk.entries.append(entry)
    }
    for (entry, _) in commits.prefix(Int(clamping: max(before.disk.commit, 1)) - 1)
    where entry.index >= first.index {
      try checkLaw(
        .committedAgree,
        record.disk.has(entry),
        "node \(id) drops the committed \(entry.text)"
      )
    }
  }

  private mutating func checkCommits(
    of id: UInt64,
    _ record: Record,
    from known: UInt64,
    _ memberships: [Set<UInt64>],
    _ isOfOneInput: Bool
  ) throws(BrokenRaftLaw) {
    let disk = record.disk
    try checkLaw(
      .legalSteps,
      disk.commit <= disk.last.index,
      "node \(id) commits \(disk.commit), but its log ends at \(disk.last.index)"
    )
    for entry in disk.entries where entry.index > known && entry.index <= disk.commit {
      guard entry.index > commit else {
        let other = commits[Int(entry.index) - 2].entry
        try checkLaw(
          .committedAgree,
          entry == other,
          "node \(id) commits \(entry.text), but \(other.text) was committed"
        )
        continue
      }
      let holders = Set(
        records.indices.filter { records[$0].disk.has(entry) }.map { UInt64($0) + 1 }
      )
      try checkLaw(
        .committedIsDurable,
        memberships.contains { 2 * $0.intersection(holders).count > $0.count },
        "node \(id) commits \(entry.text), which only \(holders.sorted()) have written"
      )
      try checkLaw(
        .commitsOwnTerm,
        !isOfOneInput || disk.term(at: disk.commit) == disk.term,
        "node \(id) in term \(disk.term) is the first to commit \(entry.text), without an entry of its own term"
      )
      commits.append((entry, disk.term))
    }
  }

  private mutating func apply(_ committed: [NodeEntry], at position: Int) throws(BrokenRaftLaw) {
    for entry in committed {
      let record = records[position]
      try checkLaw(
        .stateMachineSafety,
        entry.index == record.applied + 1 && entry.index <= record.disk.commit
          && entry == record.disk.entry(at: entry.index),
        "node \(position + 1) applies \(entry.text) after entry \(record.applied), with commit \(record.disk.commit)"
      )
      records[position].applied = entry.index
    }
  }
}
