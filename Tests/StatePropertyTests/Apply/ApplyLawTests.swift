internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `state machine` {
  @Test func `members that apply one log agree after every entry`() throws {
    try ApplyLaws.determinism().sample()
  }

  @Test func `the same log gives the same bytes`() throws {
    try ApplyLaws.bytes().sample()
  }

  @Test func `the log from where a crash left the database on leads to the same state`() throws {
    try ApplyLaws.crashes().sample()
  }

  @Test func `a crash keeps all of a revocation or nothing`() throws {
    try ApplyLaws.leaseCrashes().sample()
  }

  @Test func `alarms and permissions refuse what they must, and nothing else`() throws {
    try ApplyLaws.appliers().sample()
  }

  @Test func `a member without room does what the others do`() throws {
    try ApplyLaws.quota().sample()
  }

  @Test func `the rows of leases are those of a table, at each cluster version`() throws {
    try ApplyLaws.leaseRows().sample()
  }

  @Test func `a simple transaction does the same whether or not a client waits`() throws {
    try ApplyLaws.fastPath().sample()
  }

  @Test func `the v2 store is a function of the log`() throws {
    try ApplyLaws.storeV2().sample()
  }

  @Test func `raft's membership is that of the members' rows`() throws {
    try ApplyLaws.membership().sample()
  }
}
