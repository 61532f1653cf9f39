import Foundation
import TestRunning
import Testing
import ToolDriver

/// Damage to the users and the auth setting of a restored member, whose WAL cannot rebuild them.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedAuthTests {
  private let desk: Scratch

  init() throws {
    desk = try Scratch()
    let server = try start("first")
    try server.control("put", "key", "value")
    try enableAuth(on: server)
    try server.control("snapshot", "save", desk.path("backup.db"), user: "root:x")
    server.kill()
    let restore = ["snapshot", "restore", desk.path("backup.db"), "--data-dir", desk.path("m")]
    try #require(try Tool.run(server.program("etcdutl"), restore).status == 0)
  }

  private func start(_ name: String) throws -> Peer {
    let quick = ["--heartbeat-interval", "20", "--election-timeout", "200", "--bcrypt-cost", "4"]
    return try Peer(.v3_5, data: desk.path(name), options: quick)
  }

  private func enableAuth(on server: Peer) throws {
    try server.control("user", "add", "root:x")
    try server.control("user", "grant-role", "root", "root")
    try server.control("auth", "enable")
  }

  private func damage(_ text: String, into other: String) throws {
    let file = URL(filePath: desk.path("m/member/snap/db"))
    let bytes = Array(try Data(contentsOf: file))
    try Data(bytes.replacing(Array(text.utf8), with: Array(other.utf8))).write(to: file)
  }

  @Test func `a repair that loses root turns auth off, but only if that loss is accepted`() throws {
    try damage("root\n\u{4}root", into: "root\0\u{4}root")
    let repair = ["repair", desk.path("m"), "--output", desk.path("new")]
    let plan = try Tool.assay(repair)
    #expect(plan.status == 4 && plan.output.contains("LOSES authentication: it is off"), "\(plan)")
    try #require(try Tool.assay(repair + ["--accept-loss"]).status == 1)
    let server = try start("new")
    try enableAuth(on: server)
    #expect(try server.control("get", "key", user: "root:x") == "key\nvalue\n")
    #expect(throws: PeerError.self) { try server.control("get", "key") }
  }

  @Test(arguments: ["authEnabled\u{5}", "authEnablee\u{1}"])
  func `a damaged auth setting lets every client in, until a repair`(damaged: String) throws {
    try damage("authEnabled\u{1}", into: damaged)
    #expect(try Tool.assay("verify", desk.path("m")).status == 4)
    let sources = [desk.path("m"), desk.path("backup.db")]
    let repair = try Tool.assay(
      ["repair", "--accept-loss", "--output", desk.path("new")] + sources
    )
    try #require(repair.status == 1, "\(repair)")
    #expect(try start("m").control("get", "key") == "key\nvalue\n")
    let server = try start("new")
    #expect(throws: PeerError.self) { try server.control("get", "key") }
    #expect(try server.control("get", "key", user: "root:x") == "key\nvalue\n")
  }
}
