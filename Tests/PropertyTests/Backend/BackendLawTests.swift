internal import PropertyTesting
internal import StorageLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `backend` {
  @Test func `a buffered read equals the flushed read`() throws {
    try BackendLaws.reads().sample()
  }

  @Test func `a crash leaves one commit with its hook's value`() throws {
    try BackendLaws.durability().sample()
  }

  @Test func `a defragmentation changes nothing but the file`() throws {
    try BackendLaws.defragmentation().sample()
  }

  @Test func `a snapshot is the committed state of its beginning`() throws {
    try BackendLaws.snapshots().sample()
  }

  @Test func `the hash is the checksum of all names and rows`() throws {
    try BackendLaws.hashes().sample()
  }

  @Test func `sizes are those of the newest commit`() throws {
    try BackendLaws.sizes().sample()
  }
}
