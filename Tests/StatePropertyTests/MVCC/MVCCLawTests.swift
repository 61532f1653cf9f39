internal import PropertyTesting
internal import StateLaws
internal import Testing

@Suite
struct `MVCC store` {
  @Test func `a store answers as a map of all history does`() throws {
    try MVCCLaws.history().check()
  }

  @Test func `a transaction is accepted if no path through it changes a key twice`() throws {
    try MVCCLaws.validation().check()
  }

  @Test func `nested transactions share one limit on their operations`() throws {
    try MVCCLaws.limits().check()
  }

  @Test func `members that apply one log agree on HashKV`() throws {
    try MVCCLaws.members().check()
  }

  @Test func `a start finds what the log up to its consistent index says`() throws {
    try MVCCLaws.durability().check()
  }
}
