internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `lease` {
  @Test func `a lessor does as a clock and a table of leases do`() throws {
    try LeaseLaws.clock().sample()
  }

  @Test func `leases are a function of the log`() throws {
    try LeaseLaws.log().sample()
  }

  @Test func `no keep-alive succeeds after an acknowledged revocation`() throws {
    try LeaseLaws.keepAlive().sample()
  }

  @Test func `a new primary spreads leases that would expire together`() throws {
    try LeaseLaws.spread().sample()
  }

  @Test func `a queue of deadlines is sorted, wherever they move`() throws {
    try LeaseLaws.queue().sample()
  }
}
