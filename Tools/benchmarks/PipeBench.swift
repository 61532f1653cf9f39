internal import ImplementationLaws
internal import PropertyTesting

/// Measures how many raft messages the lines of `assay raft check` carry.
enum PipeBench {
  /// Replicates proposals between three nodes of a program until `count` messages are delivered.
  static func run(_ count: Int, program command: String) throws {
    let start = try RaftNodeLaws.session(program: command)().start
    let nodes = try (1...3).map { (id: UInt64) in
      var settings = NodeSettings()
      settings.id = id
      return try start(settings, NodeDisk(founders: [1, 2, 3]))
    }
    try nodes[0].handle(.campaign)
    var network = try nodes[0].ready().messages
    try measure("pipe", count) {
      var commit: UInt64 = 0
      var (proposalCount, deliveredCount) = (UInt64(0), 0)
      while deliveredCount < count {
        if network.isEmpty {
          proposalCount += 1
          try nodes[0].handle(.propose(.request(proposalCount)))
          network = try nodes[0].ready().messages
          guard !network.isEmpty else { throw Falsified("the leader does not send a proposal") }
        }
        // All messages in transit are delivered in one batch, as in the laws.
        let round = network.prefix(count - deliveredCount).map {
          nodes[Int($0.to) - 1].prepare(.step($0), wantsReady: true)
        }
        let readies = try round.compactMap { try $0() }
        network = readies.flatMap(\.messages)
        commit = readies.map(\.commit).reduce(commit, max)
        deliveredCount += round.count
      }
      return commit
    }
  }
}
