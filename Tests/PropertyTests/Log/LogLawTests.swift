internal import PropertyTesting
internal import StorageLaws
internal import Testing

@Suite
struct LogLawTests {
  @Test func `a log loses nothing that was synced`() throws { try LogLaws.durability().check() }
  @Test func `a damaged log is refused`() throws { try LogLaws.damage().check() }
  @Test func `a member loses no snapshot`() throws { try LogLaws.snapshots().check() }
}
