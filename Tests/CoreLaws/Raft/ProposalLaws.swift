internal import EtcdMessages
package import PropertyTesting
internal import ProtoWire
internal import RaftCore

/// Laws of what a leader takes into its log, with a scripted follower.
package enum ProposalLaws {
  /// Returns the law that at most one membership change is pending, also with batched proposals.
  package static func changes() -> Law {
    Law(
      "a membership change is taken exactly if the one before it is applied",
      cases: 300,
      reaching: ["a change was taken", "a change was refused"]
    ) { choices in
      var node = try RawNode(Config(id: 1), MemoryStorage(confState: ConfState(voters: [1, 2])))
      func answer(_ type: MessageType, upTo index: UInt64) throws {
        try node.step(Message(type, to: 1, from: 2, term: 1, index: index))
        _ = try node.finishWork()
      }
      node.campaign()
      _ = try node.finishWork()
      try answer(.voteResp, upTo: 0)
      try answer(.appResp, upTo: 1)
      var (applied, pending): (UInt64, UInt64) = (1, 0)
      let change = Entry.proposing(ConfChange.with { ($0.type, $0.nodeID) = (.addLearnerNode, 3) })
      try choices.steps(1...12) { _ in
        let last = node.raft.lastIndex
        guard choices.bool() else {
          applied = choices.integer(in: applied...last)
          choices.note("entries up to \(applied) are applied")
          return try answer(.appResp, upTo: applied)
        }
        let entries = choices.array(count: 1...3) { $0.bool() ? change : Entry(proposing: [1]) }
        choices.note("propose \(entries.map { $0.isConfChange ? "change" : "data" }) after \(last)")
        try node.step(Message(.prop, to: 1, from: 2, entries: entries))
        let appended = try node.finishWork().flatMap(\.entries)
        try choices.equal(appended.count, entries.count, "the number of new entries")
        for (proposed, entry) in zip(entries, appended) where proposed.isConfChange {
          choices.sometimes(entry.isConfChange ? "a change was taken" : "a change was refused")
          try choices.equal(
            entry.isConfChange,
            pending <= applied,
            "whether \(entry.index) is a change"
          )
          if entry.isConfChange { pending = entry.index }
        }
      }
    }
  }
}
