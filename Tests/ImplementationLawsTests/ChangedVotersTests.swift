import Simulation
import TestRunning
import Testing

@testable import ImplementationLaws

/// What the laws ask of a group whose voters change, and what they must not ask.
@Suite(.deadline)
struct ChangedVotersTests {
  /// Returns the answer of a node that has voted for node 1 in term 2.
  private func ready(_ edit: (inout NodeReady) -> Void = { _ in }) -> NodeReady {
    var ready = NodeReady()
    (ready.term, ready.vote) = (2, 1)
    edit(&ready)
    return ready
  }

  /// Returns a group in which node 1 leads term 2, and the nodes 1 and 2 have written an entry.
  private func group(of count: Int, with entry: NodeEntry) throws -> NodeReferee {
    var referee = NodeReferee(nodeCount: count, voterCount: count)
    for position in 0..<count { try referee.take(ready(), of: position) }
    try referee.take(ready { ($0.isLeader, $0.entries) = (true, [entry]) }, of: 0)
    try referee.take(ready { $0.entries = [entry] }, of: 1)
    return referee
  }

  @Test(arguments: [true, false])
  func `a deposed leader may have committed under a change that it never wrote`(
    hasProposedChange: Bool
  ) throws {
    var referee = try group(of: 4, with: NodeEntry(index: 2, term: 2, content: .request(1)))
    referee.hasProposedChange = hasProposedChange
    let deposed = ready { ($0.term, $0.vote, $0.commit) = (3, 0, 2) }
    var broken: RaftLaw?
    do { try referee.take(deposed, of: 0) } catch { broken = error.law }
    #expect(broken == (hasProposedChange ? nil : .committedIsDurable))
  }

  @Test func `the last voter must serve only once it has applied the removal of the other`() throws
  {
    let removal = NodeEntry(index: 2, term: 2, content: .remove(1))
    var referee = try group(of: 2, with: removal)
    let pending = RemainingNodes(referee, without: [])
    #expect(pending.ids == [1, 2] && pending.mustServe && pending.mayBeDisrupted)
    try referee.take(ready { $0.committed = [removal] }, of: 0)
    let committed = RemainingNodes(referee, without: [])
    #expect(committed.ids == [2] && !committed.mustServe)
    try referee.take(ready { $0.committed = [removal] }, of: 1)
    let applied = RemainingNodes(referee, without: [])
    #expect(applied.ids == [2] && applied.mustServe && !applied.mayBeDisrupted)
  }
}
