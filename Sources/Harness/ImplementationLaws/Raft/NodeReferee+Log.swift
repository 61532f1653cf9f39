internal import Simulation

// The laws of what a node writes to its log, drops from it, and commits.
extension NodeReferee {
  /// Writes the snapshot, the truncation and the entries of a `ready`; returns false if it has any.
  mutating func write(
    _ ready: NodeReady,
    to record: inout Record,
    of id: UInt64,
    after before: Record
  )
    throws(BrokenRaftLaw) -> Bool
  {
    if ready.snapshot == nil, ready.truncatedFrom == nil, ready.entries.isEmpty { return true }
    if let received = ready.snapshot {
      let snapshot = try committedState(received, "node \(id) installs")
      (record.disk.snapshot, record.disk.entries, record.applied) = (snapshot, [], snapshot.index)
      if snapshot.index > 1 { installedCount += 1 }
    } else if record.disk.last.index == 0, ready.entries.first?.index == 1 {
      // A node that joins may get the founders' snapshot as the entry that it stands for.
      (record.disk.snapshot, record.applied) = (snapshot(at: 1), 1)
    }
    let truncation = ready.snapshot == nil ? ready.truncatedFrom : nil
    let start = min(truncation ?? .max, ready.entries.first?.index ?? .max)
    while let last = record.disk.entries.last, last.index >= start {
      record.disk.entries.removeLast()
    }
    for entry in ready.entries { try append(entry, to: &record.disk, of: id) }
    let end =
      start > record.disk.snapshot.index ? record.disk.last.index : ready.entries.last?.index
    try checkLaw(
      ready.snapshot == nil ? .committedAgree : .snapshotsKeepLog,
      end ?? 0 >= before.disk.snapshot.index,
      "node \(id) drops the committed entry \(before.disk.snapshot.index), which was in its snapshot"
    )
    if ready.snapshot != nil || start <= before.disk.last.index {
      try checkDropped(by: id, record, after: before, forSnapshot: ready.snapshot != nil)
    }
    return false
  }

  /// Returns the committed state that a snapshot stands for; the snapshot need not name its voters.
  func committedState(_ given: NodeSnapshot, _ subject: @autoclosure () -> String)
    throws(BrokenRaftLaw) -> NodeSnapshot
  {
    guard (1...commit).contains(given.index), case let state = snapshot(at: given.index),
      state.term == given.term, given.voters.isEmpty || given.voters == state.voters
    else {
      throw BrokenRaftLaw(
        .stateMachineSafety,
        "\(subject()) a snapshot of entry \(given.index) of term \(given.term) with voters \(given.voters.sorted()), which is no committed state"
      )
    }
    return state
  }

  private mutating func append(_ entry: NodeEntry, to disk: inout NodeDisk, of id: UInt64)
    throws(BrokenRaftLaw)
  {
    if disk.entries.isEmpty, entry.index > 0, entry.index <= disk.snapshot.index {
      return try checkLaw(
        .committedAgree,
        entry.index == 1 ? entry.term == 1 : entry == commits[Int(entry.index) - 2].entry,
        "node \(id) writes \(entry.text) over the committed entry in its snapshot"
      )
    }
    let last = disk.last
    try checkLaw(
      .legalSteps,
      entry.index == last.index + 1 && (last.term...max(last.term, disk.term)).contains(entry.term),
      "node \(id) in term \(disk.term) writes \(entry.text) after \(last.index) of term \(last.term)"
    )
    let isNew = try logMatching.observe(
      entry,
      term: entry.term,
      index: entry.index,
      previousTerm: last.term,
      by: id
    )
    if isNew { try checkChange(entry, after: disk, of: id) }
    disk.entries.append(entry)
  }

  /// Checks that a new entry changes the voters only if the previous change is committed.
  private func checkChange(_ entry: NodeEntry, after disk: NodeDisk, of id: UInt64)
    throws(BrokenRaftLaw)
  {
    guard !entry.content.isRequest else { return }
    var (voters, previous) = (disk.snapshot.voters, nil as NodeEntry?)
    for earlier in disk.entries {
      if let changed = earlier.changing(voters) { (voters, previous) = (changed, earlier) }
    }
    guard let previous, entry.changing(voters) != nil else { return }
    try checkLaw(
      .oneUncommittedChange,
      previous.index <= disk.commit || commitTerm(of: previous) != nil,
      "leader \(id) appends \(entry.text) before \(previous.text) is committed"
    )
  }

  /// Returns the term in which an entry was committed; nil if it was not.
  private func commitTerm(of entry: NodeEntry) -> UInt64? {
    guard (2..<commit + 1).contains(entry.index) else { return nil }
    let known = commits[Int(entry.index) - 2]
    return known.entry.term == entry.term ? known.term : nil
  }

  /// Checks that a node has dropped only entries that may conflict with those of its leader.
  ///
  /// A late message from a leader of an earlier term may overwrite even a committed entry.
  private mutating func checkDropped(
    by id: UInt64,
    _ record: Record,
    after before: Record,
    forSnapshot: Bool
  ) throws(BrokenRaftLaw) {
    let term = before.disk.term
    let cause = forSnapshot ? " for a snapshot of entry \(record.disk.snapshot.index)" : ""
    for entry in before.disk.entries where !record.disk.has(entry) {
      overwrittenCount += 1
      try checkLaw(
        forSnapshot ? .snapshotsKeepLog : .committedAgree,
        entry.index > before.disk.commit && commitTerm(of: entry) ?? .max > term,
        "node \(id) drops the committed \(entry.text)\(cause)"
      )
      guard record.disk.term == term else { continue }
      if before.isLeader {
        try LeaderAppendOnly.observe(leader: id, in: term, after: before.disk.last) { _, index in
          before.disk.entry(at: index).map(record.disk.has) ?? true
        }
      }
      try checkLaw(
        forSnapshot ? .snapshotsKeepLog : .promisesAreDurable,
        entry.term < term,
        "node \(id) drops \(entry.text)\(cause), although its leader has that entry and may count on it"
      )
    }
  }

  /// Checks the entries that a node newly knows as committed.
  mutating func checkCommits(of id: UInt64, _ disk: NodeDisk, after before: Record)
    throws(BrokenRaftLaw)
  {
    try checkLaw(
      .legalSteps,
      disk.commit <= disk.last.index,
      "node \(id) commits \(disk.commit), but its log ends at \(disk.last.index)"
    )
    guard disk.commit > before.disk.commit else { return }
    let memberships = disk.commit > commit ? memberships(of: disk, after: before) : []
    for entry in (before.disk.commit + 1...disk.commit).compactMap(disk.entry) {
      guard entry.index > commit else {
        let other = commits[Int(entry.index) - 2].entry
        try checkLaw(
          .committedAgree,
          entry == other,
          "node \(id) commits \(entry.text), but \(other.text) was committed"
        )
        continue
      }
      let holders = nodes { $0.has(entry) }
      try checkLaw(
        .committedIsDurable,
        memberships.contains { $0.hasQuorum(among: holders) },
        "node \(id) commits \(entry.text), which only \(holders.sorted()) have written"
      )
      // A node that has changed its term may have committed the entry in the earlier one.
      try checkLaw(
        .commitsOwnTerm,
        entry.term == disk.term || before.disk.term < disk.term
          || isSafe(entry, ofEarlierTermIn: disk, memberships),
        "node \(id) in term \(disk.term) is the first to commit \(entry.text), without an entry of its own term"
      )
      noteCommit(of: entry, in: disk.term)
    }
  }

  /// Whether no later leader can lack an entry of an earlier term.
  ///
  /// That is so if a quorum has an entry of the present term, or all voters have the entry in it.
  private func isSafe(
    _ entry: NodeEntry,
    ofEarlierTermIn disk: NodeDisk,
    _ memberships: [Set<UInt64>]
  ) -> Bool {
    let own = disk.entries.first { $0.term == disk.term }
    let ownHolders = own.map { own in nodes { $0.has(own) } } ?? []
    let holders = nodes { $0.has(entry) && $0.term >= disk.term }
    return memberships.contains { $0.hasQuorum(among: ownHolders) || $0.isSubset(of: holders) }
  }

  /// Returns the ids of the nodes whose disks meet a condition.
  private func nodes(where condition: (NodeDisk) -> Bool) -> Set<UInt64> {
    Set(records.indices.filter { condition(records[$0].disk) }.map { UInt64($0) + 1 })
  }
}
