import Environment
import EtcdMessages
import ProtoWire
import TestRunning
import TestSupport
import Testing
import WALFormat
import WALStore

@Suite(.deadline)
struct SegmentTests {
  private func name(_ sequence: UInt64, _ index: UInt64) -> String {
    SegmentName(sequence: sequence, firstIndex: index).fileName
  }

  @Test func `a new log is a whole one, or there is none`() throws {
    for changeCount in 1... {
      let files = InMemoryFileSystem(["data/other": []])
      files.losePower(at: changeCount)
      var isCutOff = false
      do { _ = try WAL.create("data/wal", metadata: Stage.metadata, in: files) } catch {
        isCutOff = true
      }
      try files.forEachCrash(differingBy: 2) { crashed in
        guard try WAL.exists("data/wal", in: crashed) else {
          #expect(isCutOff)
          let log = try WAL.create("data/wal", metadata: Stage.metadata, in: crashed)
          try log.close()
          #expect(try crashed.list("data").map(\.name) == ["other", "wal"])
          return
        }
        let contents = try WAL.open("data/wal", in: crashed).contents
        #expect(contents.metadata == Stage.metadata && contents.hasSnapshot)
      }
      if !isCutOff { return }
    }
  }

  @Test func `a log is not created over another`() throws {
    let stage = try Stage()
    #expect(throws: WALError.exists(path: stage.path)) {
      try WAL.create(stage.path, metadata: [], in: stage.files)
    }
  }

  @Test func `a full segment ends with its last record, and the next begins with the state`() throws
  {
    let stage = try Stage()
    try stage.save(byteCount: 5000)
    // What is not in the file yet does not count, so the next save finds the segment full.
    try stage.log.sync()
    #expect(try stage.names() == [name(0, 0)])
    try stage.save()
    try stage.log.sync()
    #expect(try stage.names() == [name(0, 0), name(1, 3)])

    let first = stage.files.files["data/wal/" + name(0, 0)] ?? []
    var encoder = SegmentEncoder(firstOf: Stage.metadata)
    for (index, byteCount) in [(1, 5000), (2, 100)] as [(UInt64, Int)] {
      let entry = Entry(term: 1, index: index, data: [UInt8](repeating: 1, count: byteCount))
      encoder.append(.entry, data: entry.encoded(as: .gogo))
      encoder.append(.state, data: HardState(term: 1, vote: 0x1a, commit: index).encoded(as: .gogo))
    }
    #expect(first == encoder.bytes)
    let state = HardState(term: 1, vote: 0x1a, commit: 2).encoded(as: .gogo)
    let next = SegmentEncoder(after: encoder, metadata: Stage.metadata, state: state)
    #expect(stage.files.files["data/wal/" + name(1, 3)] == next.preallocated(to: 4096))
  }

  /// > Source: formats.md §2.9.
  @Test func `the file for the next segment alternates between two names`() throws {
    let stage = try Stage(segmentByteCount: 1)
    var found: [String] = []
    for _ in 0..<3 {
      try stage.save()
      while let sync = try stage.log.nextSync() {
        found += try stage.names().filter { $0.hasSuffix(".tmp") }
        try stage.log.syncEnded(sync.run())
      }
    }
    #expect(found == ["0.tmp", "1.tmp", "0.tmp"])
    try stage.log.close()
    #expect(try stage.names().allSatisfy { $0.hasSuffix(".wal") })
  }

  @Test func `only a commit index needs no sync`() throws {
    let stage = try Stage()
    let log = stage.log
    func needsSync(_ state: HardState?, _ entries: [Entry] = []) throws -> Bool {
      try log.save(state, entries)
      guard let sync = try log.nextSync() else { return false }
      try log.syncEnded(sync.run())
      return true
    }
    #expect(try !needsSync(nil))
    #expect(try needsSync(HardState(term: 1, vote: 0, commit: 0)))
    #expect(try needsSync(HardState(term: 1, vote: 2, commit: 0)))
    #expect(try needsSync(nil, [Entry(term: 1, index: 1, data: nil)]))
    #expect(try !needsSync(HardState(term: 1, vote: 2, commit: 1)))
    #expect(try needsSync(HardState(term: 2, vote: 2, commit: 1)))
  }

  /// The example is that of upstream's `ReleaseLockTo`.
  @Test(arguments: [(4, 2), (5, 3), (1, 0), (2, 0), (3, 1), (99, 5)] as [(UInt64, Int)])
  func `segments are purged when nobody needs them`(index: UInt64, removedCount: Int) throws {
    // Names with the indexes 0, 2, 3, 4, 5, 6.
    let stage = try Stage(segmentByteCount: 1)
    try stage.saveSegments(5)
    let names = try stage.names()
    #expect(try WAL.purge(stage.path, keeping: 1, in: stage.files) == [])
    stage.log.release(to: index)
    let removed = try WAL.purge(stage.path, keeping: 1, in: stage.files)
    let indexes = names.compactMap { SegmentName($0)?.firstIndex }
    let needed = indexes.lastIndex { $0 < index } ?? 0
    #expect(removed == Array(names[..<needed]), "\(indexes)")
    #expect(removed.count <= removedCount)
    #expect(try WAL.purge(stage.path, keeping: 0, in: stage.files) == [])
  }

  @Test func `a log is opened by one server at a time`() throws {
    let stage = try Stage()
    try stage.save()
    try stage.log.sync()
    let segment = stage.path + "/" + name(0, 0)
    #expect(throws: WALError.file(.locked(path: segment))) { try stage.open() }
    #expect(try WAL.read(stage.path, in: stage.files).entries.count == 1)
    try stage.log.close()
    #expect(throws: WALError.closed) { try stage.save() }
    #expect(try stage.open().contents.entries.count == 1)
  }

  @Test(arguments: [(100, 3...5), (2_000, 0...1)])
  func `zeros are written ahead of small batches now and then, and change no file`(
    byteCount: Int,
    extraWrites: ClosedRange<Int>
  ) throws {
    let disks = try [false, true].map { writesZeros in
      let stage = try Stage(segmentByteCount: 16_384, writesZerosAhead: writesZeros)
      for _ in 0..<(10_000 / byteCount) {
        try stage.save(byteCount: byteCount)
        try stage.log.sync()
      }
      return stage.files
    }
    #expect(extraWrites.contains(disks[1].changeCount - disks[0].changeCount))
    #expect(disks[1].files == disks[0].files)
  }
}
