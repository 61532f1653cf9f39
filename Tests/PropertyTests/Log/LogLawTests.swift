internal import PropertyTesting
internal import StorageLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct LogLawTests {
  @Test func `a log loses nothing that was synced`() throws { try LogLaws.durability().sample() }
  @Test func `a damaged log is refused`() throws { try LogLaws.damage().sample() }
  @Test func `a member loses no snapshot`() throws { try LogLaws.snapshots().sample() }
}
