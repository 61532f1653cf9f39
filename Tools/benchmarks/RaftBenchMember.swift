internal import EtcdMessages
internal import RaftCore

/// A member that writes and applies everything immediately.
struct BenchMember {
  /// The raft node.
  var node: RawNode
  /// Messages to send.
  var outbox: [Message] = []
  /// Checksum: the sum of the indexes and sizes of all applied entries.
  private(set) var appliedSum: UInt64 = 0
  private var applied: UInt64 = 1
  private var compacted: UInt64 = 1
  private var acknowledged: UInt64 = 1

  /// Number of applied entries that a compaction keeps in the log.
  ///
  /// The log is compacted regularly, as a server does after a snapshot.
  private static var keptCount: UInt64 { 1024 }
  private static var gatheredCount: UInt64 { 4096 }

  /// Creates a member of a cluster whose membership is in a snapshot at index 1.
  init(_ id: UInt64, of count: UInt64) throws {
    var config = Config(id: id)
    config.maxSizePerMsg = 1 << 20
    var storage = MemoryStorage()
    storage.hardState = HardState(term: 1, vote: 0, commit: 1)
    let members = ConfState(voters: Array(1...count))
    try storage.apply(Snapshot(id: EntryID(term: 1, index: 1), confState: members))
    node = try RawNode(config, storage)
  }

  /// Handles every `Ready` of the node.
  ///
  /// This is the loop of the Go program. `ReadySteps` would add up to a microsecond to each proposal.
  mutating func work() throws {
    while let ready = node.nextReady() {
      try node.store(ready.write)
      if outbox.isEmpty { outbox = ready.messages } else { outbox += ready.messages }
      for entry in ready.committedEntries {
        applied = entry.index
        appliedSum &+= entry.index &+ entry.payloadByteCount
      }
      node.advance()
    }
    if applied > compacted + Self.gatheredCount {
      compacted = applied - Self.keptCount
      try node.compact(to: compacted)
    }
  }

  /// Handles all work, with a second member that acknowledges each append.
  mutating func workAnswered() throws {
    try work()
    var last: UInt64 = 0
    for message in outbox where message.type == .app {
      last = max(last, message.index + UInt64(message.entries.count))
    }
    outbox = []
    guard last > acknowledged else { return }
    acknowledged = last
    try node.step(Message(.appResp, to: 1, from: 2, term: 2, index: last))
    try work()
    outbox = []
  }
}

/// Members that receive messages in the order they were sent.
struct BenchNetwork {
  /// The members, in the order of their IDs.
  var members: [BenchMember]

  /// Creates a cluster.
  init(memberCount: UInt64) throws {
    members = try (1...memberCount).map { try BenchMember($0, of: memberCount) }
  }

  /// Delivers messages until none are left.
  mutating func settle() throws {
    var isBusy = true
    while isBusy {
      isBusy = false
      for position in members.indices { try members[position].work() }
      for position in members.indices where !members[position].outbox.isEmpty {
        isBusy = true
        let arriving = members[position].outbox
        members[position].outbox = []
        for message in arriving { try members[Int(message.to) - 1].node.step(message) }
      }
    }
  }
}
