internal import EtcdMessages
import TestRunning
import Testing

@testable internal import RaftCore

@Suite(.deadline)
struct TracingTests {
  @Test func `a member records no step unless it is asked to`() throws {
    var group = try Group(3)
    try group.elect(1)
    #expect(group[1].takeTrace().isEmpty && group[2].takeTrace().isEmpty)
  }

  @Test func `a lone voter records its election with the messages to itself`() throws {
    var group = try Group(1) { $0.recordsTrace = true }
    try group.elect(1)
    let vote = Message(.voteResp, to: 1, from: 1, term: 1)
    let acknowledgment = Message(.appResp, to: 1, from: 1, term: 1, index: 1)
    let events = group[1].takeTrace()
    #expect(
      events.map(\.action) == [
        .initState, .receive(Message(.hup)), .becomeCandidate, .send(vote), .ready, .receive(vote),
        .becomeLeader,
        .replicate, .send(acknowledgment), .ready, .receive(acknowledgment), .commit, .ready,
      ]
    )
    #expect(events.suffix(3).map(\.summary.committed) == [0, 1, 1])
    #expect(group[1].takeTrace().isEmpty)
  }

  @Test func `a refused membership change is recorded as the empty entry that replaces it`() throws
  {
    var group = try Group(3) { $0.recordsTrace = true }
    try group.elect(1)
    _ = group[1].takeTrace()
    let change = ConfChangeV2([ConfChangeSingle(.addNode, 4)])
    for _ in 0..<2 { try group.with(1) { try $0.propose(change) } }
    let appends = group[1].takeTrace().map(\.action).filter {
      $0 == .replicate || $0 == .changeConf(change)
    }
    #expect(appends == [.changeConf(change), .replicate])
  }
}
