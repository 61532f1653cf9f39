/// One node of a raft implementation, without disk, network or clock: the laws provide these.
///
/// A node collects what it has to do until it is asked for its ``NodeReady``. A crash releases it, and
/// a restart makes a new one from its ``NodeDisk``.
public protocol RaftNode: AnyObject {
  /// Takes an input. A request that the node cannot serve now is dropped, and is no error.
  func handle(_ input: NodeInput) throws
  /// Returns what the node has to do; the node may then assume that all of it is done.
  func ready() throws -> NodeReady
}

/// What happens to a node.
public enum NodeInput: Hashable, Sendable {
  /// Its clock advances by a tick; a leader should send heartbeats at each.
  case tick
  /// Its election timeout is over.
  case campaign
  /// A message arrives. Messages can be lost, repeated, late, and from before a crash.
  case step(NodeMessage)
  /// A client asks for an entry.
  case propose(NodeEntry.Content)
  /// A client asks at which index it may read; with the number of the read.
  case read(UInt64)
  /// A snapshot of what it has applied takes the place of these entries.
  case compact(NodeSnapshot)
  /// It is asked to make another node the leader.
  case transfer(to: UInt64)
}

/// What a node has to do.
///
/// It reports what the node has given to its storage, not what it has in memory. The laws write
/// state, snapshot and entries first, and then do the rest.
public struct NodeReady: Hashable, Sendable {
  /// The node's term.
  public var term: UInt64 = 0
  /// For whom it has voted in that term; 0 for nobody.
  public var vote: UInt64 = 0
  /// Its commit index; it may be lower than before, as after a restart.
  public var commit: UInt64 = 0
  /// Whether it leads that term.
  public var isLeader = false
  /// A snapshot from the leader, which replaces its log and its state machine.
  public var snapshot: NodeSnapshot?
  /// The index from which its entries are removed before the new ones are written; nil for none.
  public var truncatedFrom: UInt64?
  /// New entries; they replace those from the index of the first on.
  public var entries: [NodeEntry] = []
  /// Messages to send.
  public var messages: [NodeMessage] = []
  /// The next entries to apply; after a start, these begin behind the snapshot.
  ///
  /// Entries without a request may be left out.
  public var committed: [NodeEntry] = []
  /// A snapshot that the node has taken by itself; it replaces the entries up to its index.
  public var compacted: NodeSnapshot?
  /// For each read that is confirmed now, the index that must be applied before it is served.
  public var reads: [UInt64: UInt64] = [:]

  /// Creates one with nothing to do.
  public init() {}
}

/// An entry of the log.
public struct NodeEntry: Hashable, Sendable {
  /// What an entry asks for.
  public enum Content: Hashable, Sendable {
    /// Nothing, as the first entry of a leader.
    case empty
    /// The request with this number.
    case request(UInt64)
    /// A node becomes a voter; no error if it is one.
    case add(UInt64)
    /// A node is a voter no more; no error if it is none.
    case remove(UInt64)
  }

  /// Its place in the log.
  public var index: UInt64
  /// Term of the leader that has made it.
  public var term: UInt64
  /// What it asks for.
  public var content: Content
  /// All voters after it, if it holds a whole configuration; otherwise empty.
  public var voters: Set<UInt64> = []

  /// Creates an entry.
  public init(index: UInt64, term: UInt64, content: Content) {
    (self.index, self.term, self.content) = (index, term, content)
  }
}

/// The state after an entry.
public struct NodeSnapshot: Hashable, Sendable {
  /// Index of the entry.
  public var index: UInt64
  /// Term of the entry.
  public var term: UInt64
  /// The voters after it.
  public var voters: Set<UInt64>

  /// Creates a snapshot.
  public init(index: UInt64, term: UInt64, voters: Set<UInt64>) {
    (self.index, self.term, self.voters) = (index, term, voters)
  }
}

/// A message between two nodes, in any format.
public struct NodeMessage: Hashable, Sendable {
  /// The receiver.
  public var to: UInt64
  /// A few words for the picture of a run.
  public var label: String
  /// What the receiver gets; the laws do not read it.
  public var body: String

  /// Creates a message.
  public init(to: UInt64, label: String, body: String) {
    (self.to, self.label, self.body) = (to, label, body)
  }
}

/// How a node is started.
public struct NodeSettings: Hashable, Sendable {
  /// Its id, from 1 on.
  public var id: UInt64 = 1
  /// The least election timeout in ticks.
  public var electionTicks = 10
  /// Seed of its random timeouts.
  ///
  /// A node that ignores it makes failures hard to shrink.
  public var seed: UInt64 = 0
  /// Whether to send one entry per message, with few in flight; rare orders then occur more often.
  public var sendsSingleEntries = false
  /// Whether it uses pre-vote and check-quorum.
  public var isStable = false

  /// Creates the settings of node 1.
  public init() {}
}

/// What survives a crash of a node.
///
/// The founders of a group start with a snapshot at index 1. A node that joins later starts with an
/// empty one at index 0.
public struct NodeDisk: Hashable, Sendable {
  /// Its term.
  public var term: UInt64 = 0
  /// For whom it has voted in that term; 0 for nobody.
  public var vote: UInt64 = 0
  /// The highest commit index that it has reported; a node may ignore it.
  public var commit: UInt64 = 0
  /// The snapshot that precedes its entries.
  public var snapshot = NodeSnapshot(index: 0, term: 0, voters: [])
  /// The entries after the snapshot.
  public var entries: [NodeEntry] = []

  /// Creates an empty disk.
  public init() {}

  /// Creates the disk of a founder.
  public init(founders: Set<UInt64>) {
    (term, commit, snapshot) = (1, 1, NodeSnapshot(index: 1, term: 1, voters: founders))
  }
}

extension NodeDisk {
  /// Term and index of the last entry; a greater pair is more up to date.
  var last: (term: UInt64, index: UInt64) {
    entries.last.map { ($0.term, $0.index) } ?? (snapshot.term, snapshot.index)
  }

  /// Returns the entry at an index; nil if it is compacted or after the last entry.
  func entry(at index: UInt64) -> NodeEntry? {
    index > snapshot.index && index <= last.index ? entries[Int(index - snapshot.index) - 1] : nil
  }

  /// Returns the term of an entry; nil if it is not known.
  func term(at index: UInt64) -> UInt64? {
    index == snapshot.index ? snapshot.term : entry(at: index)?.term
  }

  /// Returns the voters after an applied entry, and after each later change up to an index.
  func configurations(from applied: UInt64, upTo end: UInt64 = .max) -> [Set<UInt64>] {
    var all = [snapshot.voters]
    for entry in entries where entry.index <= end {
      guard let next = entry.changing(all[all.count - 1]) else { continue }
      all = entry.index <= applied ? [next] : all + [next]
    }
    return all
  }

  /// Whether the log has a committed entry, or a snapshot that contains it.
  func has(_ entry: NodeEntry) -> Bool {
    entry.index <= snapshot.index || term(at: entry.index) == entry.term
  }
}

extension NodeEntry.Content {
  var isRequest: Bool { if case .request = self { true } else { false } }

  var text: String {
    switch self {
    case .empty: "nothing"
    case .request(let number): "request \(number)"
    case .add(let id): "add \(id)"
    case .remove(let id): "remove \(id)"
    }
  }
}

extension NodeEntry {
  /// Returns the voters after the entry; nil if it does not change them.
  func changing(_ old: Set<UInt64>) -> Set<UInt64>? {
    guard voters.isEmpty else { return voters == old ? nil : voters }
    return switch content {
    case .add(let id): old.contains(id) ? nil : old.union([id])
    case .remove(let id): old.contains(id) ? old.subtracting([id]) : nil
    case .empty, .request: nil
    }
  }

  var text: String {
    "entry \(index) of term \(term) (\(voters.isEmpty ? content.text : "voters \(voters.sorted())"))"
  }
}
