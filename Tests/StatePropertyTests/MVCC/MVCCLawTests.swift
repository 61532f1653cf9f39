internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `MVCC store` {
  @Test func `a store answers as a map of all history does`() throws {
    try MVCCLaws.history().sample()
  }

  @Test func `a transaction is accepted if no path through it changes a key twice`() throws {
    try MVCCLaws.validation().sample()
  }

  @Test func `nested transactions share one limit on their operations`() throws {
    try MVCCLaws.limits().sample()
  }

  @Test func `members that apply one log agree on HashKV`() throws {
    try MVCCLaws.members().sample()
  }

  @Test func `a start finds what the log up to its consistent index says`() throws {
    try MVCCLaws.durability().sample()
  }
}
