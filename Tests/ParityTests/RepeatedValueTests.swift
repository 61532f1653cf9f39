import Foundation
import TestRunning
import Testing
import ToolDriver

/// A job writes the same settings again and again, before and after a restore.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepeatedValueTests {
  @Test func `a backup of the abandoned history never replaces the writes after a restore`() throws
  {
    let desk = try Scratch()
    func start(_ name: String) throws -> Peer {
      let quick = ["--heartbeat-interval", "20", "--election-timeout", "200"]
      return try Peer(.v3_5, data: desk.path(name), options: quick)
    }
    var server = try start("first")
    func runJob() throws {
      for key in "abcde" { try server.control("put", String(key), "setting") }
    }
    try runJob()
    try server.control("snapshot", "save", desk.path("origin.db"))
    try server.control("put", "mistake", "abandoned")
    for _ in 0..<2 { try runJob() }
    try server.control("compact", "17", "--physical")
    try server.control("snapshot", "save", desk.path("abandoned.db"))
    server.kill()
    let restore = ["snapshot", "restore", desk.path("origin.db"), "--data-dir", desk.path("m")]
    try #require(try Tool.run(server.program("etcdutl"), restore).status == 0)

    server = try start("m")
    try server.control("put", "order", "acknowledged")
    try runJob()
    server.kill()
    try FileManager.default.removeItem(atPath: desk.path("m/member/snap/db"))
    let sources = ["m", "abandoned.db", "origin.db"].map { desk.path($0) }
    let repair = try Tool.assay(
      ["repair", "--accept-loss", "--output", desk.path("new")] + sources
    )
    try #require(repair.status == 1, "\(repair)")
    #expect(try start("new").control("get", "order") == "order\nacknowledged\n", "\(repair)")
  }
}
