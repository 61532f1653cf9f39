import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import DataDirWriting
import Environment
import Findings
import Replay
import SchemaFormat
import SnapFormat
import TestRunning
import Testing

@Suite(.deadline)
struct DatabaseMaintenanceTests {
  /// The single member of a cluster, whose database lacks the last two entries.
  private func single() -> InMemoryFileSystem {
    let history = StoreHistory.sample(30)
    var directory = EtcdDirectory(history, pageByteCount: 4096)
    let index = UInt64(directory.entries.count)
    directory.appendUnapplied(2)
    let image = EtcdImage(history, pageByteCount: 4096, consistentIndex: index)
    var files: [String: [UInt8]] = [:]
    for (name, content) in directory.files(database: image.encoded) {
      files["demo/" + name] = content
    }
    files["backup.db"] = BackupTrailer.sealed(image.encoded)
    return InMemoryFileSystem(files)
  }

  /// Verifies the directory `new`, including a WAL replay, and returns the errors.
  private func replayFindings(on disk: any FileSystem) throws -> [Finding] {
    try ReplayAudit(disk).verify("new").report.findings.filter { $0.severity == .error }
  }

  private func write(
    _ change: MaintenanceChange,
    _ path: String,
    _ disk: InMemoryFileSystem
  ) throws {
    let source = try CheckedDatabase(path, on: disk, runner: SerialRunner())
    let maintenance = DatabaseMaintenance(of: source, on: disk, runner: SerialRunner())
    _ = try maintenance.write(change, to: "new")
  }

  private func report(_ path: String, _ disk: InMemoryFileSystem) throws -> TargetReport {
    let report = try Verifier(disk, runner: SerialRunner()).verify(path)
    #expect(report.verdict != .errors, "\(report.findings.map(\.problem.title))")
    return report
  }

  @Test(arguments: ["demo", "backup.db"])
  func `a defragmentation keeps every row`(path: String) throws {
    let disk = single()
    let before = disk.files
    try write(.defragment, path, disk)
    let (old, new) = (try report(path, disk), try report("new", disk))
    #expect(new.kind == old.kind)
    #expect(new.facts.hashKV == old.facts.hashKV)
    #expect(new.facts.rows == old.facts.rows)
    #expect(
      new.parts?.backend?.buckets.mapValues(\.count)
        == old.parts?.backend?.buckets.mapValues(\.count)
    )
    #expect(try disk.holds(before))
  }

  @Test func `the log of a compacted member gives the same rows`() throws {
    let last = try #require(try report("demo", single()).facts.revision)
    for revision in stride(from: 2, through: last, by: 5) {
      let disk = single()
      try write(.compact(at: revision), "demo", disk)
      let new = try report("new", disk)
      #expect(new.facts.compactRevision == revision)
      #expect(new.facts.consistentIndex == new.facts.commit)
      #expect(try replayFindings(on: disk).isEmpty, "\(revision)")
    }
  }

  @Test func `alarms are turned off by entries of the log`() throws {
    let disk = single()
    let before = try report("demo", disk).facts
    try write(.disarm, "demo", disk)
    let after = try report("new", disk).facts
    #expect(after.walLastIndex == (before.walLastIndex ?? 0) + 2)
    #expect(after.consistentIndex == after.walLastIndex)
    #expect(try replayFindings(on: disk).isEmpty)
  }

  @Test func `a compacted backup has the keys of the backup`() throws {
    let disk = single()
    let last = try #require(try report("backup.db", disk).facts.revision)
    try write(.compact(at: last), "backup.db", disk)
    let (old, new) = (try report("backup.db", disk), try report("new", disk))
    #expect(new.kind == .backup)
    #expect(new.facts.keys == old.facts.keys)
    #expect(new.facts.revision == old.facts.revision)
    #expect((new.facts.rows ?? 0) < (old.facts.rows ?? 0))
  }

  @Test(arguments: [1, 2] as [Int64])
  func `a revision that only the log has can be compacted`(ahead: Int64) throws {
    let disk = single()
    let stored = try #require(try report("demo", disk).facts.revision)
    try write(.compact(at: stored + ahead), "demo", disk)
    let new = try report("new", disk).facts
    #expect(new.compactRevision == stored + ahead)
    #expect(new.revision == stored + 2)
    #expect(try replayFindings(on: disk).isEmpty)
  }

  @Test(arguments: [("demo", 2), ("backup.db", 0)] as [(String, Int64)])
  func `a revision that cannot be compacted is refused`(path: String, unapplied: Int64) throws {
    let disk = single()
    let before = disk.files
    let current = try #require(try report(path, disk).facts.revision) + unapplied
    #expect(throws: MaintenanceRefusal.futureRevision(current: current)) {
      try write(.compact(at: current + 1), path, disk)
    }
    #expect(throws: MaintenanceRefusal.self) { try write(.compact(at: 0), path, disk) }
    #expect(disk.files == before)
    #expect(try !disk.exists("new" + StagedOutput.partialSuffix))
  }

  @Test(arguments: [.compact(at: 3), .disarm] as [MaintenanceChange])
  func `one of several members is not changed alone`(change: MaintenanceChange) throws {
    var files: [String: [UInt8]] = [:]
    for (name, content) in MemberImage().files() { files["demo/" + name] = content }
    let disk = InMemoryFileSystem(files)
    #expect(throws: MaintenanceRefusal.severalMembers(3)) { try write(change, "demo", disk) }
    try write(.defragment, "demo", disk)
    #expect(try report("new", disk).facts.hashKV == report("demo", disk).facts.hashKV)
  }

  @Test(arguments: [.defragment, .compact(at: 9)] as [MaintenanceChange])
  func `after a power cut there is a whole directory or none`(change: MaintenanceChange) throws {
    let count = try PowerLoss(disk: { single() }, target: "new").tryAll {
      try write(change, "demo", $0)
    } _: { crashed in
      _ = try report("new", crashed)
      #expect(try replayFindings(on: crashed).isEmpty)
    }
    #expect(count > 10)
  }
}
