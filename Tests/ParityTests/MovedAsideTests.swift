import Foundation
import TestRunning
import Testing
import ToolDriver

/// An operator has moved `member` aside, and etcd has started on an empty or a restored directory.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MovedAsideTests {
  private static let oldKeys = ["a", "b", "c", "d", "e", "f"]
  private let folder: OutageFolder

  /// Leaves the old cluster in `m/member.bak`, and its compacted backup in `old.db`.
  init() throws {
    folder = try OutageFolder()
    let server = try folder.start("m")
    for value in ["first", "second"] {
      for key in Self.oldKeys { try server.control("put", key, value) }
    }
    try server.control("compact", "--physical", "13")
    try server.control("snapshot", "save", folder.path("old.db"))
    server.kill()
    try folder.run("mv m/member m/member.bak")
  }

  private func startEmpty(putting keys: [String]) throws {
    let server = try folder.start("m")
    for key in keys { try server.control("put", key, "of the empty cluster") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  @Test func `an empty cluster beside the old files is not called clean`() throws {
    try startEmpty(putting: [])
    let report = try folder.verify("m")
    #expect(report.status == 4 && report.output.contains("D11 warning member.bak"), "\(report)")
    try folder.run("mv m/member m/member.empty && mv m/member.bak m/member")
    #expect(try folder.verify("m").output.hasSuffix("clean\n"))
    #expect(try folder.start("m").keys() == Self.oldKeys)
  }

  @Test func `a compacted backup over the new database is of another history`() throws {
    try startEmpty(putting: ["x", "y", "z", "last"])
    try folder.run("cp old.db m/member/snap/db")
    let plan = try folder.run("assay repair m --keep database -w json")
    #expect(try folder.keys(lostBy: plan) == ["last", "x", "y", "z"], "\(plan)")
    #expect(try folder.repair("m").status == 4)
    let report = try folder.verify("m").output
    #expect(report.hasPrefix("the database and the WAL have different histories"), "\(report)")
  }

  @Test func `a restored member with writes is no older copy of the damaged old files`() throws {
    try folder.run("mkdir before && mv m/member.bak before/member && rmdir m")
    try folder.restore("old.db", as: "m")
    let server = try folder.start("m")
    try server.control("put", "new", "value")
    server.kill()
    try folder.run("cp before/member/snap/db m/member/snap/db")
    // The WAL of a repair begins after the entries of the restored member, as a purged one does.
    try folder.run("rm -r before/member/wal && assay repair before --in-place --accept-loss")
    try folder.damage("m") { $0.replaceSubrange(..<8_192, with: repeatElement(0, count: 8_192)) }
    let plan = try Comparison.of("m before", in: folder.path("")).recovery
    let repair = try #require(plan.summary.firstMatch(of: /`(assay repair m [^`]*)`/), "\(plan)").1
    #expect(plan.steps.isEmpty)
    try folder.run("\(repair) --output new --accept-loss")
    #expect(try folder.start("new").keys() == Self.oldKeys + ["new"])
  }

  @Test func `writes that only the WAL of the old files has are named beside a restore`() throws {
    try folder.run("mv m/member.bak m/member")
    let server = try folder.start("m")
    try server.control("put", "late", "value")
    server.kill()
    // The database is as it was before its last commit.
    try folder.run("head -c -32 old.db >m/member/snap/db && mv m before")
    try folder.restore("old.db", as: "m")
    let repair = try folder.repair("m", "before")
    #expect(
      repair.status == 4 && (repair.output + repair.errors).contains("later writes"),
      "\(repair)"
    )
    #expect(try folder.start("before").keys() == Self.oldKeys + ["late"])
    #expect(try folder.start("m").keys() == Self.oldKeys)
  }
}
