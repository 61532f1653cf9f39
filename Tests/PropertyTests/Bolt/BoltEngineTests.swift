internal import PropertyTesting
internal import StorageLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `bolt engine` {
  @Test func `a database holds what was committed, and a snapshot what was committed before it`()
    throws
  { try BoltLaws.model().sample() }

  @Test func `a cursor moves over a bucket as over a sorted list of its keys`() throws {
    try BoltLaws.cursors().sample()
  }

  @Test func `what one transaction puts into a new bucket is cut into pages as the format says`()
    throws
  { try BoltLaws.split().sample() }

  @Test func `a leaf that deletes have left too small is merged with the neighbor the format says`()
    throws
  { try BoltLaws.merge().sample() }

  @Test func `only the first leaf of a branch is merged with its right neighbor`() {
    #expect(BoltLaws.merge().search(seed: 0xb7c7_3838_595f_02dc, case: 226, shrinkRuns: 0) == nil)
  }

  @Test func `compaction into a new file keeps all keys, values, buckets and sequences`() throws {
    try BoltLaws.compaction().sample()
  }

  @Test func `whatever the policy of the freelist, the same commands make the same contents`()
    throws
  {
    try BoltLaws.policies().sample()
  }

  @Test func `every page is in use once or free, and none that a snapshot sees is written`() throws
  {
    try BoltLaws.pages().sample()
  }

  @Test func `a list of free pages that is found by a scan is the one that was stored`() throws {
    try BoltLaws.rebuild().sample()
  }
}

@Suite(.deadline)
struct `bolt engine under faults` {
  @Test func `a damaged meta leaves the commit before it`() throws {
    try BoltLaws.damagedMeta().sample()
  }

  @Test func `at every write and sync all that a crash can leave is one of two commits`() throws {
    try BoltLaws.everyCrash().sample()
  }

  @Test func `after a loss of power the database is as one of two commits left it`() throws {
    try BoltLaws.crashes().sample()
  }

  @Test func `a refused write or sync poisons the database`() throws {
    try BoltLaws.refusals().sample()
  }
}

@Suite(.deadline)
struct `freelist` {
  @Test func `a freelist holds, hands out and releases the pages that the rules say`() throws {
    try BoltLaws.freelist().sample()
  }

  @Test func `a list of free pages reads back from its pages, however long`() throws {
    try BoltLaws.storedFreelist().sample()
  }
}
