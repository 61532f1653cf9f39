internal import EtcdMessages
internal import RaftCore

extension Referee {
  // MARK: Commits

  /// Checks entries that a member newly knows as committed.
  mutating func checkCommits(
    _ node: inout RawNode,
    from before: UInt64,
    _ members: [SimulatedMember]
  ) throws(BrokenRaftLaw) {
    let (end, term) = (node.raft.committed, node.raft.term)
    let isLeader = node.raft.state == .leader
    let last = node.raft.term(at: end)
    try checkLaw(
      .commitsOwnTerm,
      !isLeader || last == term,
      "leader \(node.id) of term \(term) commits up to an entry of term \(last) at \(end)"
    )
    // Compacted entries are covered by a snapshot, whose digest is compared.
    var index = max(before + 1, node.raft.firstIndex - 1)
    while index <= end {
      let id = EntryID(term: node.raft.term(at: index), index: index)
      if index >= commits.count {
        try checkNewCommit(&node, id, members)
        commits.append(Commit(term: id.term, by: term))
      } else {
        let expected = commits[Int(index)].term
        try checkLaw(
          .committedAgree,
          id.term == expected,
          "member \(node.id) commits an entry of term \(id.term) at \(index), where one of term "
            + "\(expected) was committed"
        )
      }
      index += 1
    }
  }

  private func checkNewCommit(
    _ node: inout RawNode,
    _ id: EntryID,
    _ members: [SimulatedMember]
  ) throws(BrokenRaftLaw) {
    try checkLaw(
      .committedAgree,
      node.raft.state == .leader,
      "member \(node.id), \(node.raft.state), commits \(id.index) before any leader"
    )
    let voters = node.raft.tracker.config.voters
    try checkLaw(
      .committedIsDurable,
      GroupMembership.isQuorum(of: voters) { members[Int($0) - 1].disk.has(id) },
      "leader \(node.id) commits \(id.index) of term \(id.term), which is not durable on any "
        + "quorum of \(voters)"
    )
  }

  // MARK: Entries

  /// Checks entries that a member is about to write.
  mutating func checkAppended(
    _ new: [Entry],
    by node: inout RawNode
  ) throws(BrokenRaftLaw) {
    var previous = node.raft.term(at: new[0].index - 1)
    var hasChange = false
    for entry in new {
      try logMatching.observe(
        SimulatedApplication.digest(entry, after: 0),
        term: entry.term,
        index: entry.index,
        previousTerm: previous,
        by: node.id
      )
      nextIndex = max(nextIndex, Int(entry.index) + 1)
      previous = entry.term
      if entry.isConfChange { hasChange = true }
    }
    if hasChange, node.raft.state == .leader { try checkChanges(&node) }
  }

  /// Checks that a leader appends a membership change only after it has applied the previous one.
  private func checkChanges(_ node: inout RawNode) throws(BrokenRaftLaw) {
    let (term, applied) = (node.raft.term, node.raft.applied)
    let changes = node.raft.entries(after: applied).filter(\.isConfChange)
    guard changes.last?.term == term else { return }
    try checkLaw(
      .oneUncommittedChange,
      changes.count <= 1,
      "leader \(node.id) of term \(term) has unapplied membership changes at "
        + "\(changes.map(\.index)) and has applied up to \(applied)"
    )
  }

  // MARK: Applications

  /// Checks the state of a member's application after an entry or a snapshot.
  mutating func check(
    _ application: SimulatedApplication,
    of id: UInt64
  ) throws(BrokenRaftLaw) {
    let (digest, index) = (application.digest, application.index)
    let agreed = appliedDigests.updateValue(digest, forKey: index) ?? digest
    try StateMachineSafety.observe(digest, at: index, by: id, agreed: agreed)
  }

  /// Checks the membership that a change led to.
  mutating func check(
    _ config: TrackerConfig,
    _ change: ConfChangeV2,
    at index: UInt64,
    of id: UInt64
  ) throws(BrokenRaftLaw) {
    let before = membership(at: index - 1)
    let next = before.applying(change)
    try checkLaw(
      .oneMembership,
      GroupMembership(config) == next,
      "member \(id) has \(config) after the change at \(index), which leads to \(next)"
    )
    guard let last = memberships.last, last.index < index else { return }
    try checkLaw(.quorumsOverlap, next.overlaps(before), "\(next) follows \(before)")
    memberships.append((index, next))
  }

  /// Returns the membership after an index.
  func membership(at index: UInt64) -> GroupMembership {
    (memberships.last { $0.index <= index } ?? memberships[0]).membership
  }
}
