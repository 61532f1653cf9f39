import DataDirReading
import DataDirWriting
import Environment
import Synchronization
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// The real disk, on which no name changes any more after some changes, as if `assay` was killed.
private final class KilledDisk: WritableFileSystem {
  private let disk = DiskFileSystem()
  private let changesLeft: Mutex<Int>

  init(after count: Int) { changesLeft = Mutex(count) }

  private func live() throws(FileError) -> DiskFileSystem {
    let isAlive = changesLeft.withLock { left in
      left -= 1
      return left >= 0
    }
    guard isAlive else { throw .failed(path: "", operation: "change", reason: "killed") }
    return disk
  }

  func rename(_ source: String, to target: String) throws(FileError) {
    try live().rename(source, to: target)
  }
  func exchange(_ first: String, with second: String) throws(FileError) {
    try live().exchange(first, with: second)
  }
  func remove(_ path: String) throws(FileError) { try live().remove(path) }

  func status(_ path: String) throws(FileError) -> FileStatus { try disk.status(path) }
  func list(_ path: String) throws(FileError) -> [DirectoryEntry] { try disk.list(path) }
  func open(_ path: String) throws(FileError) -> any ReadableFile { try disk.open(path) }
  func create(_ path: String) throws(FileError) -> any WritableFile { try disk.create(path) }
  func createDirectory(_ path: String) throws(FileError) { try disk.createDirectory(path) }
  func syncDirectory(_ path: String) throws(FileError) { try disk.syncDirectory(path) }
  func realPath(_ path: String) throws(FileError) -> String { try disk.realPath(path) }
  func createLink(_ path: String, to target: String) throws(FileError) {
    try disk.createLink(path, to: target)
  }
  func openForWriting(_ path: String) throws(FileError) -> any WritableFile {
    try disk.openForWriting(path)
  }
  func lock(_ path: String, _ mode: LockMode) throws(FileError) -> any FileLock {
    try disk.lock(path, mode)
  }
}

/// `assay` is killed while it exchanges `member` and a WAL under `--wal-dir`.
@Suite(.deadline)
struct InterruptedExchangeTests {
  private static let segment = "0000000000000000-0000000000000000.wal"

  /// Exchanges the files for such with the text `new`; returns whether that has ended.
  private func exchange(in root: String, on disk: KilledDisk) throws -> Bool {
    let layout = try DataDirLayout(root + "/d", walDirectory: root + "/the wal", on: disk)
    let exchange = try MemberExchange(layout, keptAs: "old", on: disk)
    try disk.createDirectory(exchange.path + "/snap")
    try disk.createFile(exchange.path + "/snap/db", Array("new".utf8))
    try disk.createFile(try #require(exchange.logPath) + "/" + Self.segment, Array("new".utf8))
    do { _ = try exchange.complete(like: nil) { _ in } } catch { return false }
    return true
  }

  @Test func `the file that stops etcd is a script that puts both new directories in place`() throws
  {
    var stopCount = 0
    for count in 0... {
      let scratch = try Scratch()
      let run = { (line: String) in try Tool.shell("cd '\(scratch.path)' && \(line)") }
      _ = try run(
        "mkdir -p d/member/snap 'the wal' && printf old | tee d/member/snap/db 'the wal/\(Self.segment)'"
      )
      let isComplete = try exchange(in: scratch.path, on: KilledDisk(after: count))
      let left = try run(
        "if test -f d/member; then sh d/member && printf 'stop '; fi; cat d/member/snap/db 'the wal'/*"
      )
      #expect(["oldold", "newnew", "stop newnew"].contains(left.output), "\(count): \(left)")
      if left.output.hasPrefix("stop") { stopCount += 1 }
      if isComplete { break }
    }
    #expect(stopCount > 3)
  }
}
