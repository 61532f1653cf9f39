// What the search knows of a group, in order to choose steps and to tell new states from old ones.
extension NodeGroup {
  /// Whether a node leads, and has not yet committed an entry of its term.
  func isNewLeader(_ position: Int) -> Bool {
    let record = referee.records[position]
    return record.isLeader && record.disk.term(at: record.disk.commit) != record.disk.term
  }

  /// Returns the bits of the running nodes whose logs allow them to vote for a candidate.
  func possibleVoters(for candidate: Int) -> Int {
    let last = referee.records[candidate].disk.last
    return nodes.indices.reduce(0) { bits, position in
      nodes[position] != nil && referee.records[position].disk.last <= last
        ? bits | 1 << position : bits
    }
  }

  /// Returns the bits of the voters after the last entry of a node's log.
  func voters(of position: Int) -> Int {
    let disk = referee.records[position].disk
    let voters = disk.entries.reduce(disk.snapshot.voters) { $1.changing($0) ?? $0 }
    return nodes.indices.reduce(0) { voters.contains(UInt64($1) + 1) ? $0 | 1 << $1 : $0 }
  }

  /// A hash of the state without its details: terms, indexes and ids do not count, only how each
  /// node stands to the newest leader.
  ///
  /// It is nil while no node leads.
  var abstractState: UInt64? {
    guard let leader else { return nil }
    let (head, headVoters) = (referee.records[leader].disk, voters(of: leader))
    func uncommittedTermCount(_ disk: NodeDisk) -> Int {
      Set(disk.entries.filter { $0.index > referee.commit }.map(\.term)).count
    }
    let others = nodes.indices.filter { $0 != leader }.map { position -> Int in
      let record = referee.records[position]
      let (disk, last) = (record.disk, record.disk.last)
      let isCompacted = last.index < head.snapshot.index
      let conflicts = !isCompacted && head.term(at: last.index) != last.term
      let isLate = network.lateLetters(from: position, to: leader).contains { $0.term < head.term }
      let facts = [
        record.isLeader, isCompacted, conflicts, conflicts && last.index >= head.last.index,
        conflicts && isLate, last.term == head.term, uncommittedTermCount(disk) > 1,
        voters(of: position) != headVoters, headVoters >> position & 1 == 1,
      ]
      return facts.reduce(0) { $0 << 1 | ($1 ? 1 : 0) }
    }
    let own = [isNewLeader(leader) ? 1 : 0, min(uncommittedTermCount(head), 3)]
    return (own + others.sorted()).reduce(0xcbf2_9ce4_8422_2325) {
      ($0 ^ UInt64($1)) &* 0x100_0000_01b3
    }
  }
}
