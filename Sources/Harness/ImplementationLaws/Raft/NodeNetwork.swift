internal import Simulation

/// The messages between the nodes of a group: those in transit, and those that are late.
struct NodeNetwork {
  /// A message in transit.
  struct Letter {
    var message: NodeMessage
    var parcel: Trace.Parcel
    /// Its place among all messages of the run, from 1.
    var number: Int
    /// Term of the sender.
    var term: UInt64
    /// Positions of sender and receiver.
    var from, to: Int
  }

  /// Highest number of messages in transit; a real network drops the others, too.
  static let transitCountMax = 1_000
  private static let lateCountMax = 12

  /// Whether each link keeps the order of its messages and never repeats one, as TCP does.
  let isOrdered: Bool
  /// Whether messages that a partition stops become late; otherwise they are lost.
  var delaysAtPartitions = false
  /// Whether a copy of each delivered message becomes late.
  var repeats = false
  /// Messages in transit, oldest first.
  var transit: [Letter] = []
  /// Bits of the nodes on one side of a partition.
  var side: UInt64 = 0

  private let nodeCount: Int
  /// The late messages of each link, oldest first.
  private var late: [[Letter]]
  /// For each link, the highest number of a message that can no longer arrive if links are ordered.
  private var passed: [Int]

  init(nodeCount: Int, isOrdered: Bool) {
    (self.nodeCount, self.isOrdered) = (nodeCount, isOrdered)
    late = Array(repeating: [], count: nodeCount * nodeCount)
    passed = Array(repeating: 0, count: nodeCount * nodeCount)
  }

  private func link(_ from: Int, _ to: Int) -> Int { from * nodeCount + to }

  /// Whether the partition lies between two nodes.
  func separates(_ one: Int, _ other: Int) -> Bool { side >> one & 1 != side >> other & 1 }

  /// Returns the late messages of a link.
  func lateLetters(from: Int, to: Int) -> [Letter] { late[link(from, to)] }

  /// Returns the late messages of a link to be delivered; they stay if messages are repeated.
  mutating func release(from: Int, to: Int) -> [Letter] {
    repeats ? late[link(from, to)] : exchange(&late[link(from, to)], with: [])
  }

  /// Makes a message late.
  ///
  /// A full link loses a message of the term of which it has most, so that some outlive many terms.
  mutating func delay(_ letter: Letter) {
    let link = link(letter.from, letter.to)
    late[link].append(letter)
    guard late[link].count > Self.lateCountMax else { return }
    let terms = late[link].map(\.term)
    let counts = terms.map { term in terms.count { $0 == term } }
    let most = counts.max()
    late[link].remove(at: counts.firstIndex { $0 == most } ?? 0)
  }

  /// Notes that a message arrives; returns false if its link has lost it.
  mutating func admit(_ letter: Letter) -> Bool {
    guard isOrdered else { return true }
    let link = link(letter.from, letter.to)
    guard letter.number > passed[link] else { return false }
    passed[link] = letter.number
    late[link].removeAll { $0.number <= letter.number }
    return true
  }

  /// Notes that a node starts: on ordered links, it gets no message that was sent before.
  mutating func connect(_ position: Int, after sentCount: Int) {
    for from in 0..<nodeCount { passed[link(from, position)] = sentCount }
  }
}
