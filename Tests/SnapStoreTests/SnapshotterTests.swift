import ByteCoding
import DamageRecipes
import Environment
import EtcdMessages
import ProtoWire
import SnapFormat
import SnapStore
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct SnapshotterTests {
  private let files = InMemoryFileSystem(["snap/db": [1]])
  private let store: Snapshotter

  init() { store = Snapshotter("snap", in: files) }

  private func snapshot(_ index: UInt64) throws -> RaftSnapshot {
    try SnapFile(decoding: MemberImage.snapshot(index: index).rawSpan).snapshot
  }

  private func record(_ index: UInt64, term: UInt64 = 2) -> WALSnapshot {
    WALSnapshot(index: index, term: term)
  }

  private func names() -> [String] { files.files.keys.map { String($0.dropFirst(5)) }.sorted() }

  @Test func `a saved snapshot is durable, and has the bytes of the format`() throws {
    try store.save(try snapshot(7))
    files.crash()
    let name = MemberImage.snapshotName(index: 7)
    #expect(files.files["snap/" + name] == MemberImage.snapshot(index: 7))
    #expect(try store.load() == snapshot(7))
  }

  @Test func `a snapshot that is cut off by a crash is whole or not there`() throws {
    for changeCount in 1... {
      let files = InMemoryFileSystem(["snap/db": [1]])
      let store = Snapshotter("snap", in: files)
      try store.save(try snapshot(5))
      files.losePower(at: changeCount)
      var isCutOff = false
      do { try store.save(try snapshot(7)) } catch { isCutOff = true }
      try files.forEachCrash(differingBy: 2) { crashed in
        let store = Snapshotter("snap", in: crashed)
        let found = try store.load()?.metadata.index
        #expect(found == 7 || isCutOff && found == 5)
        try store.removeLeftovers()
        #expect(!crashed.files.keys.contains { $0.hasSuffix(".tmp") || $0.hasSuffix(".broken") })
      }
      if !isCutOff { return }
    }
  }

  @Test func `a full disk leaves no part of a snapshot`() throws {
    let failure = FileError.failed(path: "snap", operation: "write", reason: "no space left")
    for operation in [InMemoryFileSystem.Operation.create, .write, .sync, .rename] {
      files.fail(operation, with: failure)
      #expect(throws: SnapError.file(failure)) { try store.save(try snapshot(7)) }
      #expect(names() == ["db"])
    }
  }

  @Test func `the newest snapshot that the log knows is loaded`() throws {
    for index in [5, 7, 9] as [UInt64] { try store.save(try snapshot(index)) }
    #expect(try store.load()?.metadata.index == 9)
    #expect(try store.load(matching: [record(7), record(5)])?.metadata.index == 7)
    #expect(try store.load(matching: [record(7, term: 1), record(5)])?.metadata.index == 5)
    #expect(try store.load(matching: []) == nil)
    #expect(names().count == 4)
  }

  @Test func `a damaged snapshot is renamed, and the one before it is loaded`() throws {
    for index in [5, 7, 9] as [UInt64] { try store.save(try snapshot(index)) }
    let (seven, nine) = (MemberImage.snapshotName(index: 7), MemberImage.snapshotName(index: 9))
    files.set("snap/" + nine, [])
    files.set("snap/" + seven, MemberImage.snapshot(index: 7).dropLast())
    #expect(try store.load()?.metadata.index == 5)
    #expect(
      names() == [MemberImage.snapshotName(index: 5), seven + ".broken", nine + ".broken", "db"]
    )
    // The newest one stays for whoever looks into it.
    #expect(try store.removeLeftovers() == [seven + ".broken"])
  }

  @Test func `what unfinished work has left is removed`() throws {
    let leftovers = ["0000000000000002-0000000000000007.snap.tmp", "db.tmp.123", "tmp0", "tmp99"]
    for name in leftovers + ["other"] { files.set("snap/" + name, [1]) }
    #expect(try store.removeLeftovers() == leftovers)
    #expect(names() == ["db", "other"])
  }

  // MARK: Databases from the leader

  private func receive(_ index: UInt64, _ pieces: [[UInt8]]) throws {
    var database = try store.receiveDatabase(index: index)
    for piece in pieces { try database.append(piece.rawSpan) }
    #expect(database.byteCount == pieces.joined().count)
    try database.finish()
  }

  @Test func `a received database takes the place of the member's`() throws {
    #expect(throws: SnapError.noDatabase(index: 31)) { try store.installDatabase(index: 31) }
    try receive(31, [[2, 3], [4]])
    #expect(names() == ["000000000000001f.snap.db", "db"])
    // It is received again if the leader did not hear that it arrived.
    try receive(31, [[5]])
    files.crash()
    #expect(files.files["snap/000000000000001f.snap.db"] == [2, 3, 4])
    try store.installDatabase(index: 31)
    files.crash()
    #expect(files.files == ["snap/db": [2, 3, 4]])
  }

  @Test func `databases are received beside each other, and given up`() throws {
    var first = try store.receiveDatabase(index: 31)
    var second = try store.receiveDatabase(index: 32)
    try first.append([1].rawSpan)
    try second.append([2].rawSpan)
    #expect(names() == ["db", "tmp0", "tmp1"])
    try first.cancel()
    try second.finish()
    #expect(files.files["snap/0000000000000020.snap.db"] == [2])
    #expect(names() == ["0000000000000020.snap.db", "db"])
  }

  @Test func `the snapshot that a start needs is kept, however many newer files there are`() throws
  {
    for index in 1...7 as ClosedRange<UInt64> { try store.save(try snapshot(index)) }
    #expect(try store.purge(keeping: 2, and: 3).count == 4)
    #expect(names().contains { $0.hasSuffix("3.snap") })
  }

  @Test func `only the newest snapshots and databases are kept`() throws {
    for index in 1...7 as ClosedRange<UInt64> {
      try store.save(try snapshot(index))
      try receive(index, [[1]])
    }
    #expect(try store.purge(keeping: 0) == [])
    #expect(try store.purge(keeping: 5).count == 4)
    #expect(try store.load()?.metadata.index == 7)
    #expect(names().count == 11)
    #expect(try store.releaseDatabases(before: 6).count == 3)
    #expect(try store.purge(keeping: 5) == [])
  }
}
