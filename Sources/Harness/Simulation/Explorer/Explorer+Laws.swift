internal import EtcdMessages
internal import RaftCore

/// The laws that concern the whole cluster.
///
/// Many runs reach one state, so the history that `SafetyProperties.swift` needs is part of that state.
extension Explorer {
  /// Checks a state after an action at one member, and records new leaders and commits.
  func check(
    _ state: inout WorldState,
    _ position: Int,
    from before: UInt32,
    _ outcome: MemberTable.Outcome
  ) throws(BrokenRaftLaw) {
    let number = state.members[position]
    if number == before { return }
    let (old, view) = (table.views[Int(before)], table.views[Int(number)])
    if view.committed != old.committed {
      try checkCommit(view, &state, position, byLeader: outcome.hasCommittedAsLeader)
    }
    if view.state == .leader, old.state != .leader || old.term != view.term {
      try checkLeader(view, &state, position)
    }
    let applied = table.chains.index(view.application)
    try StateMachineSafety.observe(
      view.application,
      at: applied,
      by: UInt64(position + 1),
      agreed: table.chains.prefix(of: state.committed, upTo: applied)
    )
    if view.log != old.log { try checkLogs(view, state, position) }
    try checkMatches(state)
    if view.durable != old.durable, world.changes.isEmpty { try checkDurable(state) }
  }

  private func checkLeader(
    _ view: MemberView,
    _ state: inout WorldState,
    _ position: Int
  ) throws(BrokenRaftLaw) {
    let (id, term, chains) = (UInt64(position + 1), Int(view.term), table.chains)
    let other = UInt64(state.leaders[term])
    var electionSafety = ElectionSafety(leaders: other == 0 ? [:] : [view.term: other])
    try electionSafety.observe(leader: id, in: view.term)
    state.leaders[term] = position + 1
    let committed = { [log = state.committed] in chains.prefix(of: log, upTo: $0) }
    let commits = (0..<term).lazy.map { [ends = state.commits] term -> LeaderCompleteness.Commit in
      (chains.term(committed(UInt64(ends[term]))), UInt64(ends[term]), UInt64(term))
    }
    try LeaderCompleteness.observe(leader: id, in: view.term, after: commits) { _, index in
      chains.isPrefix(committed(index), of: view.log)
    }
  }

  private func checkCommit(
    _ view: MemberView,
    _ state: inout WorldState,
    _ position: Int,
    byLeader isByLeader: Bool
  ) throws(BrokenRaftLaw) {
    let chains = table.chains
    if chains.index(view.committed) <= chains.index(state.committed) {
      return try checkLaw(
        .committedAgree,
        chains.isPrefix(view.committed, of: state.committed),
        "member \(position + 1) commits an entry \(chains.index(view.committed)) that differs from "
          + "the committed one"
      )
    }
    let index = chains.index(view.committed)
    try checkLaw(
      .committedAgree,
      chains.isPrefix(state.committed, of: view.committed) && isByLeader,
      "member \(position + 1), \(view.state), commits up to \(index) before any leader"
    )
    let member = table.members[Int(state.members[position])]
    let result = member.node.raft.tracker.config.voters.result { [table, state] id in
      let other = table.views[Int(state.members[Int(id) - 1])]
      return table.chains.isPrefix(view.committed, of: other.durable)
    }
    // A membership change that was applied in the same step may have removed a member of the
    // quorum.
    try checkLaw(
      .committedIsDurable,
      result == .won || !world.changes.isEmpty,
      "leader \(position + 1) commits \(index), which is not durable on any quorum"
    )
    state.committed = view.committed
    state.commits[Int(view.term)] = Int(index)
  }

  private func checkLogs(
    _ view: MemberView,
    _ state: WorldState,
    _ position: Int
  ) throws(BrokenRaftLaw) {
    let chains = table.chains
    for other in 0..<world.memberCount where other != position {
      let log = table.views[Int(state.members[other])].log
      // Only the entries after the common beginning can differ.
      guard let shared = chains.fork(view.log, log) else { continue }
      var logMatching = LogMatching<LogChains.ID>()
      for (member, last) in [(other, log), (position, view.log)] {
        for entry in sequence(first: last, next: chains.before).prefix(while: { $0 != shared }) {
          try logMatching.observe(
            entry,
            term: chains.term(entry),
            index: chains.index(entry),
            previousTerm: chains.term(chains.before(entry)),
            by: UInt64(member + 1)
          )
        }
      }
    }
  }

  /// Checks that members have the entries up to `match`, unless they are in a later term.
  private func checkMatches(_ state: WorldState) throws(BrokenRaftLaw) {
    let views = table.views.span
    for leader in 0..<world.memberCount {
      guard views[Int(state.members[leader])].state == .leader else { continue }
      let view = table.views[Int(state.members[leader])]
      for other in 0..<world.memberCount where other != leader {
        let member = Int(state.members[other])
        let term = max(views[member].durableTerm, views[member].term)
        let durable = views[member].durable
        try checkLaw(
          .matchIsTrue,
          term > view.term || table.chains.isPrefix(view.matches[other], of: durable),
          "leader \(leader + 1) of term \(view.term) has match "
            + "\(table.chains.index(view.matches[other])) for \(other + 1), whose disk lacks that entry"
        )
      }
    }
  }

  /// Checks that committed entries stay durable on a majority.
  private func checkDurable(_ state: WorldState) throws(BrokenRaftLaw) {
    let count = (0..<world.voterCount).count { position in
      let view = table.views[Int(state.members[position])]
      return table.chains.isPrefix(state.committed, of: view.durable)
    }
    try checkLaw(
      .committedIsDurable,
      count > world.voterCount / 2,
      "entry \(table.chains.index(state.committed)) was committed, but only \(count) disks have it"
    )
  }

  /// Checks the indexes at which reads are answered.
  func checkAnswers(
    _ answers: Nibbles,
    _ state: WorldState,
    _ position: Int
  ) throws(BrokenRaftLaw) {
    guard answers.word != 0 else { return }
    for read in 0..<2 where answers[read] != 0 {
      try checkLaw(
        .linearizableReads,
        answers[read] >= state.readFloors[read],
        "member \(position + 1) answers a read at \(answers[read] - 1), but "
          + "\(state.readFloors[read] - 1) was committed before the request"
      )
    }
  }
}
