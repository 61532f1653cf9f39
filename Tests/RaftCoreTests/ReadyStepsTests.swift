internal import EtcdMessages
import TestRunning
import Testing

@testable internal import RaftCore

@Suite(.deadline)
struct ReadyStepsTests {
  /// The names of a work's steps, with the types of the messages.
  private static func names(_ steps: ReadySteps) -> [String] {
    steps.map { step in
      switch step {
      case .send(let messages): "send \(messages.map(\.type))"
      case .persist(let write): "persist \(write.entries.map(\.index))"
      case .sync: "sync"
      case .restore(let snapshot): "restore \(snapshot.index)"
      case .apply(let entries): "apply \(entries.map(\.index))"
      case .advance: "advance"
      }
    }
  }

  private static func names(_ node: inout RawNode) -> [String] {
    let ready = node.ready()
    return names(node.steps(for: ready))
  }

  @Test func `a leader sends its entries before it writes them`() throws {
    var group = try Group(2)
    try group.elect(1)
    try group.with(1) { try $0.propose(bytes("a")) }
    #expect(
      Self.names(&group[1]) == ["send [MsgApp]", "persist [2]", "sync", "send []", "advance"]
    )
  }

  @Test func `a follower confirms entries after it has written them`() throws {
    var group = try Group(2)
    try group.elect(1)
    try group.with(1) { try $0.propose(bytes("a")) }
    try group.work(1)
    for message in group.messages { try group.with(2) { try $0.step(message) } }
    #expect(Self.names(&group[2]) == ["persist [2]", "sync", "send [MsgAppResp]", "advance"])
  }

  @Test func `a candidate asks for votes after its own is durable`() throws {
    for isAsync in [false, true] {
      var group = try Group(2) { $0.asyncStorageWrites = isAsync }
      group[1].campaign()
      // The vote for itself.
      var ready = group[1].ready()
      ready.delayVoteRequests()
      var names = Self.names(group[1].steps(for: ready))
      if isAsync {
        #expect(names == ["send [MsgStorageAppend]"])
        names = Self.names(ReadySteps(handling: ready.messages[0]))
      }
      #expect(names.first == "persist []" && names[1] == "sync")
      #expect(names[2].contains("MsgVote"))
    }
  }

  @Test func `what a single voter writes and commits at once is applied after the write`() throws {
    var group = try Group(1)
    try group.elect(1)
    try group.with(1) { try $0.propose(bytes("a")) }
    var names: [String] = []
    while group[1].hasReady {
      let ready = group[1].ready()
      names += Self.names(group[1].steps(for: ready))
      try group[1].store(ready.write)
      group[1].advance()
    }
    let written = try #require(names.firstIndex(of: "sync"))
    let applied = try #require(names.firstIndex(of: "apply [2]"))
    #expect(written < applied)
  }

  @Test func `a snapshot is restored after it is durable and before it is confirmed`() {
    var message = Message(.storageAppend, to: Message.appendThread, from: 1)
    message.snapshot = Snapshot(id: EntryID(term: 1, index: 7), confState: ConfState(voters: [1]))
    message.responses = [Message(.appResp, to: 2, from: 1)]
    #expect(
      Self.names(ReadySteps(handling: message))
        == ["persist []", "sync", "restore 7", "send [MsgAppResp]"]
    )
  }

  @Test func `the apply thread responds after it has applied`() {
    var message = Message(.storageApply, to: Message.applyThread, from: 1)
    message.entries = [Entry(term: 1, index: 3, data: nil)]
    message.responses = [Message(.storageApplyResp, to: 1, from: Message.applyThread)]
    #expect(
      Self.names(ReadySteps(handling: message)) == ["apply [3]", "send [MsgStorageApplyResp]"]
    )
  }
}
