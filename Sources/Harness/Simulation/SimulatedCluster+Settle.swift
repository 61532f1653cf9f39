internal import PropertyTesting
internal import RaftCore

extension SimulatedCluster {
  /// Runs all members and delivers messages in order, up to a number of deliveries.
  ///
  /// - Returns: Whether no message is left.
  @discardableResult
  mutating func settle(deliveryMax: Int) throws(BrokenRaftLaw) -> Bool {
    var deliveryCount = 0
    var taken: [Message] = []
    swap(&taken, &spareNetwork)
    defer { swap(&taken, &spareNetwork) }
    while true {
      try workThrough()
      swap(&taken, &network)
      let before = deliveryCount
      for message in taken {
        if deliveryCount == deliveryMax {
          network.append(message)
        } else {
          deliveryCount += 1
          try deliver(message)
        }
      }
      let isQuiet = deliveryCount == before
      taken.removeAll(keepingCapacity: true)
      if isQuiet { return network.isEmpty }
    }
  }

  /// Runs all members until they have nothing left to do.
  mutating func workThrough() throws(BrokenRaftLaw) {
    for position in members.indices where touched >> UInt64(position) & 1 == 1 {
      var taskCount = 0
      while let task = members[position].nextTask {
        try work(position, task)
        taskCount += 1
        try checkLaw(
          .boundedMessages,
          taskCount <= messageMax,
          "member \(position + 1) has handled \(taskCount) tasks, and still has more"
        )
      }
      touched &= ~(1 << UInt64(position))
    }
  }

  /// Runs all members and delivers messages until none is left.
  ///
  /// - Throws: ``BrokenRaftLaw`` if there are far more messages than the log can explain.
  mutating func settle() throws(BrokenRaftLaw) {
    let isQuiet = try settle(deliveryMax: messageMax)
    try checkLaw(
      .boundedMessages,
      isQuiet,
      "after \(messageMax) messages without any input, there are still \(network.count) in transit"
    )
  }

  /// Highest number of messages that may follow from one event.
  ///
  /// If each append carries a single entry, each entry costs every member a few messages.
  private var messageMax: Int {
    let entryCount = referee.nextIndex + Int(requestCount)
    return 8 * members.count * (entryCount + 100)
  }

  /// Lets a member campaign and delivers the messages that follow.
  mutating func elect(_ position: Int) throws(BrokenRaftLaw) {
    try campaign(position)
    try settle()
  }

  /// Performs one random event: time passes, or one member campaigns or has its links broken.
  ///
  /// - Throws: ``BrokenRaftLaw`` if the leader at the first position is deposed
  mutating func disturb(by victim: Int, _ choices: Choices) throws {
    switch choices.weighted([(4, 0), (2, 1), (2, 2), (2, 3), (1, 4), (1, 5)]) {
    case 0: try pass()
    case 1: breakLink(from: 0, to: victim)
    case 2: try tick(victim)
    case 3: try campaign(victim)
    case 4: breakLink(from: victim, to: choices.element(of: members.indices))
    default: heal()
    }
    let leader = members[0].summary
    try checkLaw(
      .stability,
      leader.state == .leader && leader.term == referee.latestTerm,
      "leader 1 was deposed: it is \(leader.state) of term \(leader.term), and the latest leader has "
        + "term \(referee.latestTerm)"
    )
  }

  /// What each member knows and lacks, one line each.
  var stateLines: String {
    members.indices.map { position in
      let (member, now) = (members[position], members[position].summary)
      var line =
        "\n  \(member.id): \(now.state) of term \(now.term), log to \(now.lastIndex), commit "
        + "\(now.committed), applied \(now.applied), \(membership(of: position))"
      if !isPresent[position] { line += "; away" }
      if now.state == .candidate {
        let tally = referee.tallies[position]
        line += "; votes of \(tally.granted.sorted()), refused by \(tally.rejected.sorted())"
      }
      if now.state == .leader {
        for progress in member.node.raft.tracker.progress.all where progress.id != member.id {
          line += "\n    to \(progress.id): \(progress)"
        }
      }
      return line
    }.joined()
  }
}
