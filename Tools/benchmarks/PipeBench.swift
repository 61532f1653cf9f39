internal import ImplementationLaws

/// Measures how many raft messages the lines of `assay raft check` carry.
enum PipeBench {
  /// Replicates proposals between three nodes of a program until `count` messages are delivered.
  static func run(_ count: Int, program command: String) throws {
    let start = try RaftNodeLaws.session(program: command)()
    let nodes = try (1...3).map { (id: UInt64) in
      var settings = NodeSettings()
      settings.id = id
      return try start(settings, NodeDisk(founders: [1, 2, 3]))
    }
    try nodes[0].handle(.campaign)
    var network = try nodes[0].ready().messages
    try measure("pipe", count) {
      var commit: UInt64 = 0
      for number in 1...UInt64(count) {
        if network.isEmpty {
          try nodes[0].handle(.propose(.request(number)))
          network = try nodes[0].ready().messages
        }
        guard !network.isEmpty else { continue }
        let message = network.removeFirst()
        try nodes[Int(message.to) - 1].handle(.step(message))
        let ready = try nodes[Int(message.to) - 1].ready()
        (network, commit) = (network + ready.messages, max(commit, ready.commit))
      }
      return commit
    }
  }
}
