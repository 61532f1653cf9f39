import Environment
import EtcdMessages
import TestRunning
import TestSupport
import Testing
import WALFormat
import WALStore

/// Disks that are full or fail, and logs that are damaged.
@Suite(.deadline)
struct FaultTests {
  private let failure = FileError.failed(path: "d", operation: "any", reason: "no space left")

  @Test(arguments: [InMemoryFileSystem.Operation.write, .sync])
  func `after a failed write or sync the log must be opened again`(
    operation: InMemoryFileSystem.Operation
  ) throws {
    let stage = try Stage(segmentByteCount: 100_000)
    try stage.save()
    try stage.log.sync()
    try stage.save()
    stage.files.fail(operation, with: failure)
    #expect(throws: WALError.file(failure)) { try stage.log.sync() }
    #expect(throws: WALError.poisoned(failure)) { try stage.save() }
    #expect(throws: WALError.poisoned(failure)) { try stage.log.sync() }
    stage.files.crash()
    #expect(try stage.open().contents.entries.map(\.index) == [1])
  }

  @Test(arguments: [1, 100_000])
  func `what a start finds after a kill at any write survives a power failure`(
    segmentByteCount: Int
  ) throws {
    for count in 1...30 {
      let stage = try Stage(segmentByteCount: segmentByteCount)
      stage.files.losePower(at: count)
      while !stage.files.hasLostPower {
        _ = try? stage.save()
        try? stage.log.sync()
      }
      for appends in [false, true] {
        let files = stage.files.afterKill()
        let log = try WAL.open(stage.log.path, in: files).log
        if appends {
          try log.save(nil, [Entry(term: 1, index: log.lastIndex + 1, data: nil)])
          try log.sync()
        }
        files.crash()
        #expect(
          try WAL.open(stage.log.path, in: files).log.lastIndex == log.lastIndex,
          "write \(count)"
        )
      }
    }
  }

  @Test func `a disk that is full for the next segment loses nothing`() throws {
    for count in 1...4 {
      for operation in [InMemoryFileSystem.Operation.create, .truncate, .write, .rename] {
        let stage = try Stage(segmentByteCount: 1)
        stage.files.fail(operation, at: count, with: failure)
        var savedCount: UInt64 = 0
        do {
          while savedCount < 5 {
            try stage.save()
            try stage.log.sync()
            savedCount += 1
          }
          Issue.record("\(operation) number \(count) did not fail")
        } catch let error as WALError {
          #expect(error == .file(failure))
        }
        stage.files.crash()
        let (log, contents) = try stage.open()
        #expect(contents.entries.count >= savedCount)
        try log.save(nil, [Entry(term: 1, index: log.lastIndex + 1, data: nil)])
        try log.sync()
        stage.files.crash()
        #expect(try stage.open().contents.entries.count == contents.entries.count + 1)
      }
    }
  }

  // MARK: Damage

  /// A log of three segments with nine entries, and its bytes.
  private func damaged(_ change: (inout [String: [UInt8]]) -> Void) -> InMemoryFileSystem {
    var log = SampleSegments()
    change(&log.files)
    return InMemoryFileSystem(log.files)
  }

  @Test func `a last record that was written in part is cut off, and the segment is copied`() throws
  {
    let sample = SampleSegments()
    let whole = try WAL.open("wal", in: InMemoryFileSystem(sample.files)).contents
    let last = sample.names[2]
    let frame = sample.lastFrame
    let bytes = sample.files[last] ?? []
    for end in frame.lowerBound + 1..<frame.upperBound {
      let files = damaged { $0[last] = Array(bytes[..<end]) }
      #expect(try WAL.read("wal", in: files).entries == whole.entries.dropLast())
      let (log, contents) = try WAL.open("wal", in: files)
      #expect(contents.entries == whole.entries.dropLast())
      #expect(files.files[last + ".broken"] == Array(bytes[..<end]))
      #expect(files.files[last] == Array(bytes[..<frame.lowerBound]))
      try log.save(nil, [whole.entries[8]])
      try log.close()
      #expect(try WAL.open("wal", in: files).contents.entries == whole.entries)
    }
  }

  @Test func `a flipped bit is refused wherever it is`() throws {
    let sample = SampleSegments()
    for name in sample.names {
      let bytes = sample.files[name] ?? []
      for offset in 0..<sample.lastFrame.upperBound where offset < bytes.count {
        // The checksum does not cover frame headers, and a length that is too large looks like a torn
        // write.
        guard sample.isData(offset, in: name) else { continue }
        let files = damaged { $0[name]?[offset] ^= 0x10 }
        let before = files.files
        let error = #expect(throws: WALError.self) { try WAL.open("wal", in: files) }
        if case .crcMismatch = error { continue }
        Issue.record("\(name) at \(offset): \(String(describing: error))")
        #expect(files.files == before)
      }
    }
  }

  @Test func `a torn write in the middle of the log is refused`() throws {
    let sample = SampleSegments()
    let files = damaged { $0[sample.names[1]]?.removeLast(9) }
    #expect {
      try WAL.open("wal", in: files)
    } throws: { error in
      guard case .unexpectedEnd(let segment, _)? = error as? WALError else { return false }
      return "wal/" + segment == sample.names[1]
    }
  }

  @Test func `no memory is allocated for a record that no member writes`() throws {
    let name = SampleSegments().names[0]
    let files = damaged { $0 = $0.filter { $0.key == name } }
    let file = try files.openForWriting(name)
    try file.write([0, 0, 0, 0x20, 0, 0, 0, 0], at: 0)
    try file.truncate(to: 1 << 40)
    let segment = String(name.dropFirst("wal/".count))
    #expect(throws: WALError.recordTooLong(segment: segment, offset: 0)) {
      try WAL.open("wal", in: files)
    }
  }

  @Test func `a log that can have no further segment is refused`() throws {
    let name = SampleSegments().names[0]
    let files = damaged { files in
      files = ["wal/ffffffffffffffff-0000000000000000.wal": files[name] ?? []]
    }
    #expect(throws: WALError.exhausted(path: "wal")) { try WAL.open("wal", in: files) }
  }

  @Test func `missing segments are named`() throws {
    let sample = SampleSegments()
    let gap = damaged { $0[sample.names[1]] = nil }
    #expect(throws: WALError.sequenceGap(after: 0)) { try WAL.open("wal", in: gap) }
    let late = damaged { $0[sample.names[0]] = nil }
    #expect(throws: WALError.noSegment(index: 0)) { try WAL.open("wal", in: late) }
    let none = InMemoryFileSystem(["wal/0.tmp": []])
    #expect(throws: WALError.noSegments(path: "wal")) { try WAL.open("wal", in: none) }
  }

  @Test func `a snapshot must be that of the log`() throws {
    let files = InMemoryFileSystem(SampleSegments().files)
    let wrong = WALSnapshot(index: 4, term: 9)
    #expect(throws: WALError.snapshotMismatch(index: 4, expected: 9, found: 2)) {
      try WAL.open("wal", after: wrong, in: files)
    }
    #expect(throws: WALError.snapshotNotFound(index: 5)) {
      try WAL.read("wal", after: WALSnapshot(index: 5, term: 2), in: files)
    }
    let found = try WAL.open("wal", after: WALSnapshot(index: 4, term: 2), in: files).contents
    #expect(found.entries.map(\.index) == [5, 6, 7, 8, 9])
  }

  /// Otherwise the member could vote for a candidate that lacks entry 1 of term 2.
  @Test func `entries that a newer leader replaced do not come back`() throws {
    let stage = try Stage()
    let old = (1...3).map { Entry(term: 1, index: $0, data: nil) }
    try stage.log.save(HardState(term: 1, vote: 2, commit: 0), old)
    try stage.log.save(
      HardState(term: 2, vote: 3, commit: 1),
      [Entry(term: 2, index: 1, data: nil)]
    )
    try stage.log.save(WALSnapshot(index: 1, term: 2, confState: ConfState(voters: [2])))
    try stage.log.close()
    let snapshot = WALSnapshot(index: 1, term: 2)
    #expect(try WAL.open(stage.path, after: snapshot, in: stage.files).contents.entries == [])
  }

  /// The leader has another entry 2, so the member's own entries were never committed.
  @Test func `entries before a snapshot from the leader do not come back`() throws {
    for (term, left) in [(3, [4]), (1, [3, 4])] as [(UInt64, [UInt64])] {
      let stage = try Stage()
      let old = (1...3).map { Entry(term: 1, index: $0, data: nil) }
      try stage.log.save(HardState(term: 1, vote: 2, commit: 1), old)
      let snapshot = WALSnapshot(index: 2, term: term, confState: ConfState(voters: [2]))
      try stage.log.save(snapshot)
      let new = term == 3 ? [Entry(term: 3, index: 3, data: nil)] : []
      let last = Entry(term: 3, index: 4, data: nil)
      try stage.log.save(HardState(term: 3, vote: 3, commit: 2), new + [last])
      try stage.log.close()
      let start = WALSnapshot(index: 2, term: term)
      let entries = try WAL.open(stage.path, after: start, in: stage.files).contents.entries
      #expect(entries.map(\.index) == (term == 3 ? [3] + left : left))
      #expect(entries.first?.term == term)
    }
  }

  @Test func `any bytes are read or refused, and a second start finds what the first one found`() {
    let sample = SampleSegments()
    var random = SeededGenerator(seed: 5)
    var openedCount = 0
    var reasons: Set<String> = []
    for _ in 0..<3000 {
      let files = damaged { files in
        for _ in 0...random.below(3) {
          let name = sample.names[random.below(3)]
          let count = files[name]?.count ?? 0
          let start = random.below(count)
          switch random.below(4) {
          case 0: files[name]?.removeLast(count - start)
          case 1: files[name]?[start] = UInt8(truncatingIfNeeded: random.next())
          case 2:
            let range = start..<min(count, start + 1 + random.below(600))
            files[name]?.replaceSubrange(range, with: repeatElement(0, count: range.count))
          default: files[name]?.insert(contentsOf: random.bytes(random.below(30)), at: start)
          }
          if files[name]?.isEmpty == true { files[name] = [0] }
        }
      }
      do {
        let (log, contents) = try WAL.open("wal", in: files)
        try log.close()
        #expect(try WAL.open("wal", in: files).contents == contents)
        openedCount += 1
      } catch {
        reasons.insert(String(error.message.prefix(15)))
      }
    }
    #expect(openedCount > 100 && reasons.count > 3, "\(openedCount), \(reasons)")
  }
}
