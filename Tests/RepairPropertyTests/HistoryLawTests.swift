import PropertyTesting
import RepairLaws
import TestRunning
import Testing

@Suite(.deadline)
struct `histories of sound files` {
  @Test func `one history is never called forked, and a twin never the same`() throws {
    try HistoryLaws.relation().sample()
  }

  @Test func `two sources conflict in either order, or in none`() throws {
    try HistoryLaws.symmetry().sample()
  }
}
