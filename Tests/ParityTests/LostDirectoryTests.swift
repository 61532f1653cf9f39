import TestRunning
import Testing
import ToolDriver

/// The data directory of a single member is lost, and only backups are left.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostDirectoryTests {
  private let folder: OutageFolder

  /// Saves two backups, and kills the member after a write that only its WAL has.
  init() throws {
    folder = try OutageFolder()
    try folder.run("mkdir m backups")
    let server = try folder.start("killed", options: ["--backend-batch-interval", "1h"])
    for day in ["mon", "tue"] {
      try server.control("put", day, "value")
      try server.control("snapshot", "save", folder.path("backups/\(day).db"))
    }
    try server.control("put", "wed", "value")
    server.kill()
  }

  /// Runs the restore that `verify` offers for some paths, and returns the keys that etcd serves.
  private func keysAfterRestore(_ paths: String) throws -> [String] {
    let report = try folder.run("assay verify -v \(paths) 2>&1")
    #expect(report.status == 8, "\(report)")
    let offer = report.output.firstMatch(of: /`(assay restore .*?)`/)
    let restore = try folder.run(String(try #require(offer, "\(report)").1))
    try #require(restore.status == 0, "\(restore)")
    return try folder.start("NEW").keys()
  }

  @Test(arguments: ["m backups/tue.db", "backups m", "missing backups", "missing backups/tue.db"])
  func `an empty or missing directory leads to the restore of the newest backup`(paths: String)
    throws
  {
    #expect(try keysAfterRestore(paths) == ["mon", "tue"])
  }

  @Test func `a mistyped backup is not taken for a lost directory`() throws {
    let report = try folder.run("assay verify -v backups/sun.db backups/mon.db backups/tue.db 2>&1")
    #expect(report.status == 8 && report.output.contains("no conflict"), "\(report)")
    #expect(!report.output.contains("assay restore"), "\(report)")
  }

  @Test func `a truncated backup does not hide the restore of an undamaged one`() throws {
    try folder.run("truncate -s 12288 backups/tue.db")
    #expect(try keysAfterRestore("m backups") == ["mon"])
  }

  @Test func `a copy of the member among the backups is restored with its WAL`() throws {
    try folder.run("rm backups/tue.db && mkdir backups/wed && mv killed backups/wed")
    try folder.run("cp backups/mon.db backups/again.db")
    #expect(try keysAfterRestore("m backups") == ["mon", "tue", "wed"])
  }

  @Test func `the repair of an empty directory leads to verify`() throws {
    let repair = try folder.run("assay repair m backups/tue.db")
    #expect(repair.status == 8, "\(repair)")
    #expect(repair.errors.hasSuffix("assay verify m backups/tue.db\n"), "\(repair)")
  }

  @Test func `a folder around a data directory names the backups that are not compared`() throws {
    let report = try folder.run("assay verify -v .")
    #expect(report.status == 0, "\(report)")
    let remark = "name them after ./killed: ./backups/mon.db and ./backups/tue.db"
    #expect(report.errors.contains(remark), "\(report)")
    // A nightly job must stay silent.
    let quiet = try folder.run("assay verify -q .")
    #expect(quiet.status == 0 && quiet.output.isEmpty && quiet.errors.isEmpty, "\(quiet)")
  }
}
