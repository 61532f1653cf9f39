import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests which backup a repair takes for the one that a member was restored from.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct OriginOfRestoreTests {
  private let folder: OutageFolder
  private let keys = (1...8).map { "key\($0)" }

  init() throws { folder = try OutageFolder() }

  /// Leaves `origin.db`, the later `abandoned.db` and the member `m`.
  private func restoreAndServe() throws {
    var server = try folder.start("first")
    for key in keys { try server.control("put", key, "old") }
    try server.control("put", "gone", "old")
    try server.control("snapshot", "save", folder.path("origin.db"))
    for number in 1...30 { try server.control("put", "gone", "abandoned \(number)") }
    try server.control("compact", "40", "--physical")
    try server.control("snapshot", "save", folder.path("abandoned.db"))
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    for round in 1...3 {
      for key in keys { try server.update(key, "put \(key) round-\(round)") }
    }
    try server.control("snapshot", "save", folder.path("commit.db"))
  }

  @Test func `a later backup of the abandoned history costs no write of the WAL unnamed`() throws {
    try restoreAndServe()
    try folder.run("rm m/member/snap/db")
    let plan = try folder.run("assay repair m abandoned.db -w json")
    #expect(try Set(folder.keys(namedBy: plan)).isSuperset(of: keys), "\(plan)")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    let values = try folder.start("new").values()
    #expect(keys.allSatisfy { values.contains("\($0)\nround-3\n") }, "\(values)")
    #expect(!values.contains("abandoned"))
  }

  @Test func `clients with a lagging cache do not make the origin look abandoned`() throws {
    var server = try folder.start("first")
    for number in 1...8 { try server.control("put", "hot", "old \(number)") }
    try server.control("put", "cold", "old")
    try server.control("snapshot", "save", folder.path("origin.db"))
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    let etcdctl = "ETCDCTL_API=3 '\(server.program("etcdctl"))' --endpoints \(server.endpoint)"
    for revision in 2...8 {
      try folder.run(
        #"printf 'mod("hot") = "\#(revision)"\n\nput hot stale\n\n\n' | \#(etcdctl) txn"#
      )
    }
    try server.control("put", "later", "value")
    let served = try server.values()
    server.kill()
    try folder.run("rm m/member/snap/db")
    try #require(try folder.repair("m", "origin.db", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").values() == served)
  }

  @Test func `the backup that both histories go on from has no conflict with either`() throws {
    try restoreAndServe()
    let report = try folder.run("assay verify m origin.db abandoned.db")
    #expect(
      report.output.matches(of: /(.*) have different histories/).map(\.1) == ["m and abandoned.db"]
    )
  }

  @Test func `a member that was restored under another name needs no repair`() throws {
    var server = try Peer(.v3_5, data: folder.path("first"), name: "other")
    try server.control("put", "key", "value")
    try server.control("snapshot", "save", folder.path("origin.db"))
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    try server.control("put", "later", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let (report, plan) = (try folder.verify("m"), try folder.repair("m"))
    #expect(report.status == 0 && !report.output.contains("assay repair"), "\(report)")
    #expect(plan.status == 0, "\(plan)")
  }
}
