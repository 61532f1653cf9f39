import Foundation
import TestRunning
import Testing
import ToolDriver

/// Damage to the users and the auth setting of a restored member, whose WAL cannot rebuild them.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedAuthTests {
  private let desk: OutageFolder

  init() throws {
    desk = try OutageFolder()
    let server = try desk.start("first")
    try server.control("put", "key", "value")
    try server.enableAuth()
    try server.control("snapshot", "save", desk.path("backup.db"), user: "root:x")
    server.kill()
    try desk.restore("backup.db", as: "m")
  }

  private func damage(_ text: String, into other: String) throws {
    try desk.damage("m") { $0.replace(Array(text.utf8), with: Array(other.utf8)) }
  }

  @Test func `a damaged role of root is an error, and after the repair root can get it again`()
    throws
  {
    try damage("\u{1a}\u{4}root", into: "\u{1a}\u{4}rnot")
    #expect(try desk.verify("m").status == 4 && desk.repair("m").status == 4)
    try #require(try desk.repair("m", acceptsLoss: true).status == 1)
    let server = try desk.start("new")
    try server.control("user", "grant-role", "root", "root")
    try server.control("auth", "enable")
    #expect(try server.control("get", "key", user: "root:x") == "key\nvalue\n")
  }

  @Test func `a repair that loses root turns auth off, but only if that loss is accepted`() throws {
    try damage("root\n\u{4}root", into: "root\0\u{4}root")
    let repair = ["repair", desk.path("m"), "--output", desk.path("new")]
    let plan = try Tool.assay(repair)
    #expect(plan.status == 4 && plan.output.contains("LOSES authentication: it is off"), "\(plan)")
    try #require(try Tool.assay(repair + ["--accept-loss"]).status == 1)
    let server = try desk.start("new")
    try server.enableAuth()
    #expect(try server.control("get", "key", user: "root:x") == "key\nvalue\n")
    #expect(throws: PeerError.self) { try server.control("get", "key") }
  }

  @Test(arguments: ["authEnabled\u{5}", "authEnablee\u{1}"])
  func `a damaged auth setting lets every client in, until a repair`(damaged: String) throws {
    try damage("authEnabled\u{1}", into: damaged)
    #expect(try Tool.assay("verify", desk.path("m")).status == 4)
    let repair = try desk.repair("m", "backup.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.start("m").control("get", "key") == "key\nvalue\n")
    let server = try desk.start("new")
    #expect(throws: PeerError.self) { try server.control("get", "key") }
    #expect(try server.control("get", "key", user: "root:x") == "key\nvalue\n")
  }
}
