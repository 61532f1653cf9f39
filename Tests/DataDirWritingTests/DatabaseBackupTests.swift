import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import DataDirWriting
import Environment
import Findings
import Replay
import SchemaFormat
import TestRunning
import Testing

@Suite(.deadline)
struct DatabaseBackupTests {
  private func disk(_ image: MemberImage) -> InMemoryFileSystem {
    var files: [String: [UInt8]] = [:]
    for (name, content) in image.files() { files["demo/" + name] = content }
    return InMemoryFileSystem(files)
  }

  private func backup(_ disk: InMemoryFileSystem) throws -> DatabaseBackup<SerialRunner> {
    let source = try CheckedDatabase("demo", on: disk, runner: SerialRunner())
    return try DatabaseBackup(of: source, on: disk, runner: SerialRunner())
  }

  private func content(_ path: String, _ disk: InMemoryFileSystem) throws -> Content {
    let report = try Verifier(disk, runner: SerialRunner()).verify(path)
    #expect(report.findings.allSatisfy { $0.severity < .error })
    let stored = try StoredDatabase(try disk.open(path), path: path, name: path)
    return Content(
      buckets: stored.buckets.filter { !$0.value.isEmpty },
      revision: report.facts.revision,
      hashKV: report.facts.hashKV
    )
  }

  /// Everything that a database holds.
  private struct Content: Equatable {
    var buckets: [EtcdBucket: [StoredRow]]
    var revision: Int64?
    var hashKV: UInt32?
  }

  @Test(arguments: 7...MemberImage.lastIndex)
  func `a backup holds the writes of the log, however old the database is`(index: UInt64) throws {
    let whole = disk(MemberImage())
    #expect(try backup(whole).write(to: "backup.db").appliedEntries == nil)
    var image = MemberImage()
    image.rollBackDatabase(to: index)
    let disk = disk(image)
    let before = disk.files
    let summary = try backup(disk).write(to: "backup.db")
    let isBehind = index < MemberImage.lastIndex
    #expect(summary.appliedEntries == (isBehind ? index + 1...MemberImage.lastIndex : nil))
    #expect(try content("backup.db", disk) == content("backup.db", whole))
    #expect(try disk.holds(before))
  }

  @Test func `a backup has a valid checksum`() throws {
    let disk = disk(MemberImage())
    _ = try backup(disk).write(to: "backup.db")
    let report = try Verifier(disk, runner: SerialRunner()).verify("backup.db")
    #expect(report.kind == .backup)
    #expect(report.verdict == .clean, "\(report.findings.map(\.problem.title))")
  }

  @Test func `without a log, later writes may be missing`() throws {
    let files = disk(MemberImage()).files.filter { !$0.key.hasSuffix(".wal") }
    #expect(try backup(InMemoryFileSystem(files)).log.missing != [])
  }

  @Test(arguments: 0..<8)
  func `a damaged log never makes a backup that lacks writes and does not say so`(
    start: Int
  ) throws {
    var image = MemberImage()
    image.rollBackDatabase(to: 8)
    let disk = disk(image)
    _ = try backup(disk).write(to: "whole.db")
    let expected = try content("whole.db", disk)
    let files = disk.files
    let segment = try #require(files.keys.first { $0.hasSuffix(".wal") })
    let end = try #require(files[segment]?.lastIndex { $0 != 0 })
    for offset in stride(from: start * 8, to: end, by: 64) {
      var damaged = files
      damaged[segment]?[offset] ^= 0x10
      let disk = InMemoryFileSystem(damaged)
      let backup = try backup(disk)
      if backup.log.missing != [] { continue }
      _ = try backup.write(to: "backup.db")
      #expect(try content("backup.db", disk) == expected, "byte \(offset)")
    }
  }

  @Test func `after a power cut there is a whole backup or none`() throws {
    var image = MemberImage()
    image.rollBackDatabase(to: 8)
    let whole = disk(image)
    _ = try backup(whole).write(to: "backup.db")
    let expected = try content("backup.db", whole)
    let count = try PowerLoss(disk: { disk(image) }, target: "backup.db").tryAll {
      _ = try backup($0).write(to: "backup.db")
    } _: { crashed in
      let found = try content("backup.db", crashed)
      #expect(found == expected)
    }
    #expect(count > 5)
  }
}
