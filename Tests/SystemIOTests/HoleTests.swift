internal import Environment
import TestRunning
internal import Testing

@testable internal import SystemIO

@Suite(.deadline)
struct HoleTests {
  private let disk = DiskFileSystem()
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// Returns the ranges of a file that the file system reports as data.
  private func runs(_ file: any ReadableFile) throws -> [Range<Int>] {
    var runs: [Range<Int>] = []
    var offset = 0
    while let data = try file.nextData(from: offset) {
      runs.append(data)
      offset = data.upperBound
    }
    return runs
  }

  @Test func `all that is not zero lies in what the file system calls data`() throws {
    try disk.createFile(scratch("f"), [1])
    let file = try disk.openForWriting(scratch("f"))
    try file.truncate(to: 1 << 40)
    for offset in [5 << 20, 1 << 39] { try file.write([7, 8], at: offset) }
    let runs = try runs(disk.open(scratch("f")))
    for offset in [0, 5 << 20, (5 << 20) + 1, 1 << 39] {
      #expect(runs.contains { $0.contains(offset) }, "\(offset) in \(runs)")
    }
    #expect(runs.allSatisfy { $0.upperBound <= 1 << 40 && !$0.isEmpty })
  }

  @Test func `the twin in memory has the same holes`() throws {
    let memory = InMemoryFileSystem()
    let files: [any WritableFileSystem] = [disk, memory]
    let found = try zip(files, [scratch("f"), "f"]).map { files, path in
      try files.createFile(path, [1])
      let file = try files.openForWriting(path)
      try file.truncate(to: 100_000)
      try file.write([7], at: 50_000)
      return try runs(files.open(path))
    }
    // A file system that does not track holes reports everything as data.
    #expect(found[0] == found[1] || found[0] == [0..<100_000])
  }

  @Test func `the kernel copies a range to its own place, and says if it has not`() throws {
    let bytes = (0..<20_000).map { UInt8(truncatingIfNeeded: $0 * 7 + 1) }
    try disk.createFile(scratch("f"), bytes)
    try disk.createFile(scratch("g"), [])
    let (source, target) = (try disk.open(scratch("f")), try disk.openForWriting(scratch("g")))
    #expect(source.copy(5_000..<15_000, to: target))
    let copied = try disk.open(scratch("g")).bytes(at: 0, byteCount: 20_000)
    #expect(copied == [UInt8](repeating: 0, count: 5_000) + bytes[5_000..<15_000])
    #expect(!source.copy(15_000..<25_000, to: target), "the file ends before")
  }

  @Test func `an empty file and the end of a file have no data`() throws {
    try disk.createFile(scratch("f"), [])
    #expect(try disk.open(scratch("f")).nextData(from: 0) == nil)
    try disk.createFile(scratch("g"), [1, 2])
    #expect(try disk.open(scratch("g")).nextData(from: 2) == nil)
  }
}

@Suite(.deadline)
struct LockTableTests {
  @Test func `locks are read with their process, and waiters are passed over`() {
    let table = LockTable(
      parsing: """
        1: FLOCK  ADVISORY  WRITE 4711 fd:01:131073 0 EOF
        1: -> FLOCK  ADVISORY  WRITE 4712 fd:01:131073 0 EOF
        2: OFDLCK ADVISORY  READ -1 00:1f:99 0 EOF
        nonsense
        3: POSIX  ADVISORY  WRITE x fd:01:1 0 EOF

        """
    )
    #expect(
      table.locks == [
        LockTable.Lock(processID: 4711, isExclusive: true, device: "fd:01", inode: 131073),
        LockTable.Lock(processID: nil, isExclusive: false, device: "00:1f", inode: 99),
      ]
    )
  }

  @Test func `the holder of a lock is found without taking it`() throws {
    let disk = DiskFileSystem()
    let scratch = try ScratchDirectory()
    try disk.createFile(scratch("db"), [1])
    #expect(try disk.lockHolders(of: scratch("db")) == [])
    let lock = try disk.lock(scratch("db"))
    let holders = try disk.lockHolders(of: scratch("db"))
    #expect(holders.map(\.processID) == [ThisProcess.id])
    #expect(holders.first?.command?.isEmpty == false)
    #expect(holders.first?.mode == .exclusive)
    lock.unlock()
    #expect(try disk.lockHolders(of: scratch("db")) == [])
  }
}
