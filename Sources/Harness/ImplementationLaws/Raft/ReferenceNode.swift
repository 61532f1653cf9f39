internal import ByteCoding
internal import EtcdMessages
internal import PropertyTesting
internal import ProtoWire
internal import RaftCore
internal import Simulation

/// Our own raft as a ``RaftNode``.
package final class ReferenceNode: RaftNode {
  private var node: RawNode
  /// Term and vote as of the last sync that raft has asked for.
  private var synced: (term: UInt64, vote: UInt64)

  /// Starts a node on what its disk holds.
  package init(_ settings: NodeSettings, _ disk: NodeDisk) throws {
    var config = Config(id: settings.id)
    (config.electionTick, config.electionSeed) = (settings.electionTicks, settings.seed)
    (config.preVote, config.checkQuorum) = (settings.isStable, settings.isStable)
    if settings.sendsSingleEntries { (config.maxSizePerMsg, config.maxInflightMsgs) = (0, 2) }
    config.applied = disk.snapshot.index
    var storage = MemoryStorage()
    if disk.snapshot.index > 0 { try storage.apply(Snapshot(disk.snapshot)) }
    storage.hardState = HardState(term: disk.term, vote: disk.vote, commit: disk.commit)
    for entry in disk.entries {
      guard entry.index == storage.lastIndex + 1 else {
        throw Falsified("\(entry.text) leaves a gap")
      }
      var stored = Entry(proposing: entry.content)
      (stored.term, stored.index) = (entry.term, entry.index)
      storage.append([stored])
    }
    node = try RawNode(config, storage)
    synced = (disk.term, disk.vote)
  }

  package func handle(_ input: NodeInput) throws {
    do {
      switch input {
      case .tick: node.tick()
      case .campaign: node.campaign()
      case .step(let message):
        let bytes = Base64.decode(message.body) ?? []
        try node.step(try Message(try RaftMessage(decoding: bytes.rawSpan)))
      case .propose(let content): try node.propose(Entry(proposing: content))
      case .read(let number): node.readIndex(Array("\(number)".utf8))
      case .transfer(let heir): node.transferLeadership(to: heir)
      case .compact(let snapshot):
        guard snapshot.index <= node.raft.summary.applied else {
          throw Falsified("entry \(snapshot.index) is not applied")
        }
        node.offer(Snapshot(snapshot))
        try node.compact(to: snapshot.index)
      }
    } catch RaftError.proposalDropped, RaftError.peerNotFound {
      // The client would try again.
    }
  }

  package func ready() throws -> NodeReady {
    var all = NodeReady()
    while let ready = node.nextReady() {
      try node.store(
        StorageWrite(hardState: ready.hardState, snapshot: ready.snapshot, entries: ready.entries)
      )
      if ready.mustSync, let state = ready.hardState { synced = (state.term, state.vote) }
      if let snapshot = ready.snapshot {
        guard snapshot.value.data == state(at: snapshot.index) else {
          throw Falsified("node \(node.id) installs a damaged snapshot of entry \(snapshot.index)")
        }
        all.snapshot = NodeSnapshot(
          index: snapshot.index,
          term: snapshot.id.term,
          voters: Set(snapshot.confState.voters)
        )
      }
      all.entries += try ready.entries.map(NodeEntry.init)
      all.committed += try ready.committedEntries.map(NodeEntry.init)
      for change in try ready.committedEntries.compactMap({ try $0.decodedConfChange() }) {
        _ = try node.apply(change)
      }
      for read in ready.readStates { all.reads[number(read.requestContext)] = read.index }
      node.advance()
      for message in ready.messages {
        let body = Base64.encode(RaftMessage(message).encoded(as: .google))
        all.messages.append(NodeMessage(to: message.to, label: message.shortText, body: body))
        // If the snapshot is lost, the next heartbeat shows it.
        if message.type == .snap { node.reportSnapshot(to: message.to, failed: false) }
      }
    }
    let now = node.raft.summary
    (all.term, all.vote, all.commit, all.isLeader) = (
      synced.term, synced.vote, now.committed, now.state == .leader
    )
    return all
  }
}

private func number(_ digits: [UInt8]) -> UInt64 {
  UInt64(String(decoding: digits, as: UTF8.self)) ?? 0
}

/// Returns the data of a snapshot; it grows with the index, so that long cases have large snapshots.
private func state(at index: UInt64) -> [UInt8] {
  (0..<min(index, 4_096) * 16).map { UInt8(truncatingIfNeeded: index &+ $0 % 251) }
}

extension Snapshot {
  fileprivate convenience init(_ snapshot: NodeSnapshot) {
    self.init(
      id: EntryID(term: snapshot.term, index: snapshot.index),
      confState: ConfState(voters: snapshot.voters.sorted()),
      data: state(at: snapshot.index)
    )
  }
}

extension Entry {
  fileprivate init(proposing content: NodeEntry.Content) {
    switch content {
    case .empty: self.init(proposing: nil)
    case .request(let number): self.init(proposing: Array("\(number)".utf8))
    case .add(let id): self = .proposing(ConfChange.with { ($0.type, $0.nodeID) = (.addNode, id) })
    case .remove(let id):
      self = .proposing(ConfChange.with { ($0.type, $0.nodeID) = (.removeNode, id) })
    }
  }
}

extension NodeEntry {
  fileprivate init(_ entry: Entry) throws {
    self.init(index: entry.index, term: entry.term, content: .empty)
    if let change = try entry.decodedConfChange()?.changes.first {
      content = change.type == .addNode ? .add(change.nodeID) : .remove(change.nodeID)
    } else if let data = entry.data, !data.isEmpty {
      content = .request(number(data))
    }
  }
}
