import Foundation
import TestRunning
import Testing
import ToolDriver

/// A restored member has served transactions, and the backups of both histories are at hand.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct OriginOfRestoreTests {
  private let folder: OutageFolder
  private let keys = (1...8).map { "key\($0)" }

  init() throws { folder = try OutageFolder() }

  /// Leaves `origin.db`, the later `abandoned.db` and the member `m`; returns what that serves.
  private func restoreAndServe(user: String? = nil) throws -> String {
    var server = try folder.start("first")
    if user != nil { try server.enableAuth() }
    for key in keys { try server.control("put", key, "old", user: user) }
    try server.control("put", "gone", "old", user: user)
    try server.control("snapshot", "save", folder.path("origin.db"), user: user)
    for number in 1...30 { try server.control("put", "gone", "abandoned \(number)", user: user) }
    try server.control("compact", "40", "--physical", user: user)
    try server.control("snapshot", "save", folder.path("abandoned.db"), user: user)
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    for round in 1...3 {
      for key in keys { try server.update(key, "put \(key) round-\(round)", user: user) }
    }
    try server.control("snapshot", "save", folder.path("commit.db"), user: user)
    return try server.values(user: user)
  }

  @Test func `a later backup of the abandoned history costs no write of the WAL`() throws {
    _ = try restoreAndServe()
    try folder.run("rm m/member/snap/db")
    try #require(try folder.repair("m", "abandoned.db", acceptsLoss: true).status == 1)
    let values = try folder.start("new").values()
    #expect(keys.allSatisfy { values.contains("\($0)\nround-3\n") }, "\(values)")
    #expect(!values.contains("abandoned"))
  }

  @Test func `with auth on, the backup that a member began with repairs it without a loss`() throws
  {
    let served = try restoreAndServe(user: "root:x")
    try folder.run("rm m/member/snap/db")
    let repair = try folder.repair("m", "origin.db")
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").values(user: "root:x") == served)
  }

  @Test func `the backup that both histories go on from is drawn before their fork`() throws {
    _ = try restoreAndServe()
    let report = try folder.run("assay verify m origin.db abandoned.db")
    #expect(report.output.contains(/\n\* origin.db: .*\nfork after revision 10\n/), "\(report)")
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
