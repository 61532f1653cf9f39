import Foundation
import TestRunning
import Testing
import ToolDriver

/// A job writes the same settings again and again, before and after a restore.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepeatedValueTests {
  @Test func `a backup of the abandoned history never replaces the writes after a restore`() throws
  {
    let desk = try OutageFolder()
    var server = try desk.start("first")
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
    try desk.restore("origin.db", as: "m")

    server = try desk.start("m")
    try server.control("put", "order", "acknowledged")
    try runJob()
    server.kill()
    try FileManager.default.removeItem(atPath: desk.path("m/member/snap/db"))
    let repair = try desk.repair("m", "abandoned.db", "origin.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.start("new").control("get", "order") == "order\nacknowledged\n", "\(repair)")
  }
}
