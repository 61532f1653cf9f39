import Foundation
import TestRunning
import Testing
import ToolDriver

/// An operator restores a member, and later copies the same backup over its `db` file.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct CopiedBackupTests {
  private static let quick = [
    "--heartbeat-interval", "20", "--election-timeout", "200", "--bcrypt-cost", "4",
  ]

  @Test func `the writes of a user that etcd then skips are found, and a repair has them`() throws {
    let desk = try Scratch()
    func start(_ name: String) throws -> Peer {
      try Peer(.v3_5, data: desk.path(name), options: Self.quick)
    }
    func keys(_ server: Peer) throws -> String { try server.control("get", "a", "z", user: "u:x") }
    func verify(with backup: String) throws -> Run {
      try Data(contentsOf: URL(filePath: desk.path(backup)))
        .write(to: URL(filePath: desk.path("m/member/snap/db")))
      return try Tool.assay("verify", desk.path("m"))
    }
    var server = try start("first")
    for name in ["root", "u"] {
      try server.control("user", "add", name + ":x")
      try server.control("role", "add", name)
      try server.control("user", "grant-role", name, name)
    }
    try server.control("role", "grant-permission", "u", "readwrite", "a", "z")
    try server.control("put", "a", "old")
    try server.control("auth", "enable")
    try server.control("snapshot", "save", desk.path("origin.db"), user: "root:x")
    server.kill()
    let restore = ["snapshot", "restore", desk.path("origin.db"), "--data-dir", desk.path("m")]
    try #require(try Tool.run(server.program("etcdutl"), restore).status == 0)

    server = try start("m")
    for key in "abcdefghijklmn" { try server.control("put", String(key), "new", user: "u:x") }
    let acknowledged = try keys(server)
    try server.control("snapshot", "save", desk.path("later.db"), user: "root:x")
    server.kill()
    #expect(try verify(with: "later.db").status == 0)
    #expect(try verify(with: "origin.db").output.contains("the database from before it"))
    _ = try Tool.assay("repair", desk.path("m"), "--accept-loss", "--output", desk.path("new"))
    #expect(try keys(start("new")) == acknowledged)
    #expect(try keys(start("m")) != acknowledged)
    #expect(try Tool.assay("verify", desk.path("m")).status == 4)
  }
}
