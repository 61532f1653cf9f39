internal import PropertyTesting
internal import StateLaws
internal import Testing

@Suite
struct CompactionLawTests {
  @Test func `a compaction is finished exactly when its rows are gone`() throws {
    try MVCCLaws.compactions().check()
  }
}
