import Applying
import DataDirAdvice
import DataDirCheck
import DataDirReading
import Environment
import EtcdMember
import EtcdMessages
import Findings
import MemberDriver
import ProtoWire
import Replay
import TestRunning
import Testing
import Unpacking

/// A member goes on working between any two reads of its files.
@Suite(.deadline)
struct FrozenFileSystemTests {
  private func verify(_ files: any FileSystem) throws -> TargetReport {
    try ReplayAudit(files).verify("data").report
  }

  private func verifyFrozen(_ files: any FileSystem) throws -> TargetReport {
    let frozen = FrozenFileSystem(files)
    return try frozen.reading("data", progress: SilentProgress()) { try verify(frozen) }
  }

  @Test(arguments: 1...6 as ClosedRange<UInt64>)
  func `a busy member has no error and no warning, and has all earlier writes`(seed: UInt64) throws
  {
    let busy = try BusyMember(seed: seed, showsLocks: seed.isMultiple(of: 2))
    while busy.stepCount < 20 {
      let revision = try busy.committedRevision()
      let report = try verifyFrozen(busy)
      #expect(report.findings.filter { $0.severity != .notice }.map(\.problem.name) == [])
      #expect(report.facts.revision ?? 0 >= revision)
    }
  }

  @Test func `a server that starts between two readings of its WAL causes no error`() throws {
    let files = InMemoryFileSystem()
    try files.createDirectory("data")
    let member = try LoneMember(in: files, "data") { $0.segmentByteCount = 64 << 10 }
    try member.put("key", "value")
    member.pass(200)
    let view = FrozenFileSystem(IdleMember(files: files))
    let path = "data/member/wal/0000000000000000-0000000000000000.wal"
    var runCount = 0
    let report = try view.repeatingAfterChange(progress: SilentProgress()) {
      runCount += 1
      _ = try view.reading("data", progress: SilentProgress()) { try verify(view) }
      let (opened, written) = (try view.open(path), try files.openForWriting(path))
      // At startup, etcd truncates the segment after its last record and preallocates it again.
      try written.truncate(to: 32 << 10)
      let seen = try opened.bytes(at: 0, byteCount: 64 << 10).count
      try written.allocate(byteCount: 64 << 10)
      guard seen == 64 << 10 else { throw FileError.notFound(path: path) }
      return try verify(view)
    }
    #expect(runCount == 2)
    #expect(report.findings.filter { $0.severity != .notice }.map(\.problem.name) == [])
  }

  @Test func `a WAL that has shrunk and still has its old time is read again, at its full size`()
    throws
  {
    let files = InMemoryFileSystem()
    try files.createDirectory("data")
    let member = try LoneMember(in: files, "data") { $0.segmentByteCount = 64 << 10 }
    try member.put("key", "value")
    member.pass(200)
    let starting = StartingMember(files)
    let view = FrozenFileSystem(starting)
    let byteCount = try view.reading("data", progress: SilentProgress()) {
      try starting.truncateOnce()
      return try view.status(StartingMember.segment).byteCount
    }
    #expect(byteCount == 64 << 10)
  }

  @Test func `the same work makes errors appear if the files are read directly`() throws {
    let busy = try BusyMember(seed: 1, showsLocks: true)
    #expect((0..<10).contains { _ in (try? verify(busy))?.verdict ?? .errors == .errors })
  }

  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func `a value that changes under a busy member is found`(seed: UInt64) throws {
    let busy = try BusyMember(seed: seed, showsLocks: true)
    busy.compacts = false
    try busy.changeValue()
    let errors = try verifyFrozen(busy).findings.filter { $0.severity == .error }
    #expect(errors.map(\.problem.id) == ["C2"])
  }
}

/// The files of a member that writes, compacts, defragments and takes snapshots while they are read.
///
/// The tests read on one thread.
private final class BusyMember: FileSystem, @unchecked Sendable {
  private(set) var stepCount = 0
  var compacts = true
  private let files = InMemoryFileSystem()
  private let member: LoneMember
  private let showsLocks: Bool
  private var random: SplitMix64

  init(seed: UInt64, showsLocks: Bool) throws {
    (random, self.showsLocks) = (SplitMix64(seed: seed), showsLocks)
    try files.createDirectory("data")
    member = try LoneMember(in: files, "data") {
      ($0.snapshotCount, $0.catchUpEntryCount, $0.segmentByteCount) = (25, 5, 64 << 10)
      ($0.keptSegmentCount, $0.compactionRowCount) = (1_000, 10)
    }
    try member.put("fixed", "original value")
    for _ in 0..<100 { try put() }
    member.pass(200)
  }

  func committedRevision() throws -> Int64 {
    member.pass(200)
    return member.member.machine.revision
  }

  /// Changes one byte of a value in all pages that have it.
  func changeValue() throws {
    let path = "data/member/snap/db"
    let bytes = try files.contents(of: path, byteCountMax: .max)
    for range in bytes.ranges(of: Array("original value".utf8)) {
      try files.openForWriting(path).write([UInt8(ascii: "O")], at: range.lowerBound)
    }
  }

  private func put() throws {
    let value = String(repeating: "v", count: Int(random.next(upTo: 1_500)))
    try member.put("key/\(random.next(upTo: 60))", value)
  }

  /// Now and then makes several commits, so that pages are used again.
  fileprivate func work() {
    guard random.next(upTo: 24) == 0 else { return }
    stepCount += 1
    do {
      let choice = compacts ? random.next(upTo: 9) : 9
      if choice == 0 { _ = try member.ask(.defragment) }
      for _ in 0..<3 {
        try put()
        member.pass(110)
      }
      guard choice == 1 || choice == 2 else { return }
      let revision = member.member.machine.revision
      _ = try member.ask(.request(.compaction(.with { $0.revision = revision })))
      member.pass(Int64(random.next(upTo: 60)))
    } catch {
      Issue.record(error)
    }
  }

  func status(_ path: String) throws(FileError) -> FileStatus { try files.status(path) }
  func details(_ path: String) throws(FileError) -> FileDetails? { try files.details(path) }

  func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    showsLocks ? try files.lockHolders(of: path) : []
  }

  func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    defer { work() }
    return try files.list(path)
  }

  func open(_ path: String) throws(FileError) -> any ReadableFile {
    BusyFile(file: try files.open(path), owner: self)
  }
}

/// The files of a member whose locks cannot be seen.
private struct IdleMember: FileSystem {
  let files: InMemoryFileSystem

  func status(_ path: String) throws(FileError) -> FileStatus { try files.status(path) }
  func details(_ path: String) throws(FileError) -> FileDetails? { try files.details(path) }
  func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try files.list(path) }
  func open(_ path: String) throws(FileError) -> any ReadableFile { try files.open(path) }
  func lockHolders(of path: String) throws(FileError) -> [LockHolder] { [] }
}

/// Simulates a server that truncates its WAL at startup, and preallocates it after a delay.
///
/// It reports no mtime. `@unchecked Sendable` is safe because the test is single-threaded.
private final class StartingMember: FileSystem, @unchecked Sendable {
  static let segment = "data/member/wal/0000000000000000-0000000000000000.wal"
  private let files: InMemoryFileSystem
  /// The number of `status` calls on the segment since it was truncated; nil until then.
  private var askCount: Int?

  init(_ files: InMemoryFileSystem) { self.files = files }

  func truncateOnce() throws {
    guard askCount == nil else { return }
    try files.openForWriting(Self.segment).truncate(to: 32 << 10)
    askCount = 0
  }

  func status(_ path: String) throws(FileError) -> FileStatus {
    if path == Self.segment, let count = askCount {
      askCount = count + 1
      if count == 12 { try files.openForWriting(path).allocate(byteCount: 64 << 10) }
    }
    return try files.status(path)
  }

  func details(_ path: String) throws(FileError) -> FileDetails? { nil }
  func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try files.list(path) }
  func open(_ path: String) throws(FileError) -> any ReadableFile { try files.open(path) }
  func lockHolders(of path: String) throws(FileError) -> [LockHolder] { [] }
}

private struct BusyFile: ReadableFile {
  let file: any ReadableFile
  let owner: BusyMember

  var byteCount: Int { file.byteCount }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount: Int)
    throws(FileError) -> Int
  {
    owner.work()
    return try file.read(at: offset, into: &buffer, from: start, byteCount: byteCount)
  }
}
