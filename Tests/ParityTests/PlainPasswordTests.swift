import Foundation
import TestRunning
import Testing
import ToolDriver

/// etcd 3.4 logs passwords as plain text, and keeps their hashes only in the database.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct PlainPasswordTests {
  private let desk: OutageFolder
  /// The database before root has changed its password.
  private var older: [UInt8] = []

  init() throws {
    desk = try OutageFolder(.v3_4)
    let server = try desk.start("m")
    try server.control("put", "key", "value")
    try server.control("user", "add", "root:old")
    try server.control("snapshot", "save", desk.path("older.db"))
    older = Array(try Data(contentsOf: URL(filePath: desk.path("older.db"))).dropLast(32))
    try server.control("user", "delete", "root")
    try server.control("user", "add", "root:x")
    #expect(throws: PeerError.self) { try server.control("user", "add", "root:refused") }
    try server.control("put", "later", "value")
    server.kill()
  }

  private func expectLastPassword() throws {
    let server = try desk.start("new")
    try server.control("user", "grant-role", "root", "root")
    try server.control("auth", "enable")
    #expect(try server.control("get", "key", user: "root:x") == "key\nvalue\n")
    #expect(throws: PeerError.self) { try server.control("get", "key", user: "root:old") }
  }

  @Test(arguments: [false, true])
  func `a database that is written from the WAL has the last passwords`(hasOldHash: Bool) throws {
    try desk.damage("m") { bytes in
      bytes =
        hasOldHash
        ? older.replacing(Array("value".utf8), with: Array("walue".utf8)) : bytes.map { _ in 0 }
    }
    let repair = try desk.repair("m")
    try #require(repair.status == 1, "\(repair)")
    let written = try Data(contentsOf: URL(filePath: desk.path("new/member/snap/db")))
    #expect(written.range(of: Data("confState".utf8)) == nil, "only 3.5 and later write it")
    try expectLastPassword()
  }

  @Test func `a restore of a directory has the passwords that only its WAL has`() throws {
    try desk.damage("m") { $0 = older }
    let restore = try Tool.assay("snap", "restore", desk.path("m"), "--data-dir", desk.path("new"))
    try #require(restore.status == 0, "\(restore)")
    try expectLastPassword()
  }
}
