internal import PropertyTesting
internal import StateLaws
internal import Testing

@Suite
struct `state machine` {
  @Test func `members that apply one log agree after every entry`() throws {
    try ApplyLaws.determinism().check()
  }

  @Test func `the same log gives the same bytes`() throws {
    try ApplyLaws.bytes().check()
  }

  @Test func `the log from where a crash left the database on leads to the same state`() throws {
    try ApplyLaws.crashes().check()
  }

  @Test func `a crash keeps all of a revocation or nothing`() throws {
    try ApplyLaws.leaseCrashes().check()
  }

  @Test func `alarms and permissions refuse what they must, and nothing else`() throws {
    try ApplyLaws.appliers().check()
  }

  @Test func `a member without room does what the others do`() throws {
    try ApplyLaws.quota().check()
  }

  @Test func `the rows of leases are those of a table, at each cluster version`() throws {
    try ApplyLaws.leaseRows().check()
  }

  @Test func `a simple transaction does the same whether or not a client waits`() throws {
    try ApplyLaws.fastPath().check()
  }

  @Test func `the v2 store is a function of the log`() throws {
    try ApplyLaws.storeV2().check()
  }

  @Test func `raft's membership is that of the members' rows`() throws {
    try ApplyLaws.membership().check()
  }
}
