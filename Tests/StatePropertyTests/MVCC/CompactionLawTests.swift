internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct CompactionLawTests {
  @Test func `a compaction is finished exactly when its rows are gone`() throws {
    try MVCCLaws.compactions().sample()
  }
}
