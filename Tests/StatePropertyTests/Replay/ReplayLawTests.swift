internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `replay` {
  @Test func `rows are proven by the log that made them, and no flipped bit escapes`() throws {
    try ReplayLaws.rows().sample()
  }
}
