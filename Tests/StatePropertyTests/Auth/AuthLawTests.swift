internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `auth` {
  @Test func `auth is a function of the log`() throws {
    try AuthLaws.log().sample()
  }

  @Test func `a request is let pass exactly if every key it touches is allowed`() throws {
    try AuthLaws.permissions().sample()
  }

  @Test func `permissions together allow a range exactly if they allow every key of it`() throws {
    try AuthLaws.intervals().sample()
  }

  @Test func `a member that takes a snapshot over agrees with its sender`() throws {
    try AuthLaws.snapshots().sample()
  }

  @Test func `a request that reads and writes needs both permissions for all its keys`() throws {
    try AuthLaws.readsAndWrites().sample()
  }

  @Test func `a token lives as long as it is used`() throws {
    try AuthLaws.tokens().sample()
  }
}
