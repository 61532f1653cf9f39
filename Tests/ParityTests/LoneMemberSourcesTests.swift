import TestRunning
import Testing
import ToolDriver

/// Tests of a one-member cluster that is repaired with old copies of its directory, or backups.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LoneMemberSourcesTests {
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// Starts a member, puts some keys, commits them with a backup, and returns what it serves.
  @discardableResult
  private func write(_ prefix: String, count: Int, to name: String = "d", compacts: Bool = false)
    throws -> String
  {
    let server = try folder.start(name, options: ["--snapshot-count", "10"])
    for number in 0..<count { try server.control("put", "\(prefix)\(number % 5)", "v\(number)") }
    if compacts { try server.control("compact", "--physical", "\(count + 1)") }
    try server.control("snapshot", "save", folder.path("\(prefix).db"))
    return try server.values()
  }

  @Test(arguments: ["true", "rm d/member/snap/db"])
  func `a wiped member is not the same as a compacted backup of the earlier cluster`(damage: String)
    throws
  {
    try write("real", count: 30, to: "old", compacts: true)
    try folder.restore("real.db", as: "restored")
    let served = try write("more", count: 0, to: "restored")
    try write("wiped", count: 6)
    try folder.run(damage)
    let report = try folder.run("assay verify -v d more.db")
    let restore = report.output.firstMatch(of: /`(assay restore more.db [^`]*)`/)
    #expect(report.status == 4, "\(report)")
    #expect(try folder.run(String(try #require(restore, "\(report)").1)).status == 0)
    #expect(try folder.start("NEW").values() == served)
  }

  @Test func `a member without a WAL is repaired, and not its older copy`() throws {
    try write("first", count: 6)
    try folder.run("cp -a d copy")
    let served = try write("later", count: 6)
    try folder.run("rm -r d/member/wal")
    let plan = try Comparison.of("d copy", in: folder.path("")).recovery
    #expect(try folder.run(try #require(plan.steps.last, "\(plan.summary)").command).status == 1)
    #expect(try folder.start("d").values() == served)
  }

  @Test func `a damaged, older copy of a healthy member gets no steps`() throws {
    try write("first", count: 6)
    try folder.run("cp -a d copy && truncate -s 400 copy/member/wal/*.wal")
    let served = try write("later", count: 6)
    let report = try folder.run("assay verify -v d copy")
    #expect(report.output.contains("Never start etcd on copy"), "\(report)")
    #expect(!report.output.contains("assay repair"), "\(report)")
    #expect(try folder.start("d").values() == served)
  }

  @Test func `the backup that a repair has used serves again if the database is lost again`() throws
  {
    let server = try folder.start("d", options: ["--snapshot-count", "10"])
    for number in 0..<20 { try server.control("put", "key\(number)", "first") }
    try server.control("snapshot", "save", folder.path("first.db"))
    // These transactions tie the backup to the WAL.
    for number in 0..<18 { try server.update("key\(number)", "put key\(number) later") }
    server.kill()
    let first = try folder.run("rm d/member/snap/db && assay repair d first.db --in-place")
    try #require(first.status == 1 && first.output.contains("writes a new WAL"), "\(first)")
    let served = try write("last", count: 3)
    try folder.run("rm d/member/snap/db")
    let repair = try folder.repair("d", "first.db", acceptsLoss: true)
    #expect(repair.output.contains("copies the database of"), "\(repair)")
    #expect(try folder.start("new").values() == served)
  }

  @Test func `a WAL that etcd has begun anew does not show where the old one ended`() throws {
    try write("real", count: 8, to: "old")
    try folder.restore("real.db", as: "d")
    try write("first", count: 1)
    try folder.run("cp d/member/snap/db lagging")
    try write("lost", count: 3)
    try folder.run("cp lagging d/member/snap/db && rm -r d/member/wal d/member/snap/*.snap")
    for _ in 0..<2 { try write("none", count: 0) }
    let repair = try folder.run("assay repair d --keep database --output new --accept-loss")
    #expect(
      repair.output.contains("LOSES perhaps any key"),
      "\(repair)"
    )
    #expect(try !folder.start("new").keys().contains("lost0"))
  }
}
