internal import EtcdMessages

/// An initial member of a new raft group.
package struct Peer: Equatable, Sendable {
  /// Id of the member.
  package var id: UInt64
  /// Data for the application; it becomes the context of the membership change.
  package var context: [UInt8]?

  /// Creates an initial member.
  package init(id: UInt64, context: [UInt8]? = nil) {
    self.id = id
    self.context = context
  }
}

extension RawNode {
  /// Initializes the log of a new group with committed entries that add its members.
  ///
  /// Every initial member calls this once, with the same list and an empty storage.
  ///
  /// - Throws: ``RaftError/cannotBootstrap(_:)``.
  ///
  /// > Source: features.md NODE-1; formats.md §9.3; etcd-io/raft `bootstrap.go`, `Bootstrap`.
  package mutating func bootstrap(_ peers: [Peer]) throws(RaftError) {
    if peers.isEmpty {
      throw .cannotBootstrap("must provide at least one peer to Bootstrap")
    }
    guard storage.lastIndex == 0 else {
      throw .cannotBootstrap("can't bootstrap a nonempty Storage")
    }
    (previousTerm, previousVote, previousCommit) = (0, 0, 0)
    raft.becomeFollower(term: 1, lead: Message.none)
    let entries = peers.enumerated().map { position, peer in
      var change = ConfChange()
      change.type = .addNode
      change.nodeID = peer.id
      change.context = peer.context
      var entry = Entry.proposing(change, as: raft.config.entryEncoding)
      entry.term = 1
      entry.index = UInt64(position) + 1
      return entry
    }
    raft.noteUnstable(raft.log.append(entries))
    // The changes are applied here and again by the application, which is harmless. The member must
    // know the others before it can campaign.
    raft.log.committed = UInt64(entries.count)
    for peer in peers {
      _ = try raft.apply(ConfChangeV2([ConfChangeSingle(.addNode, peer.id)]))
    }
  }
}
