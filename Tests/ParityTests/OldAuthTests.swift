import Foundation
import TestRunning
import Testing
import ToolDriver

/// 3.1 and 3.2 permit requests that later releases refuse.
///
/// User `u` may write the keys `a` to `c`.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct OldAuthTests {
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func start(_ release: Release, _ name: String) throws -> Peer {
    let quick = [
      "--heartbeat-interval", "20", "--election-timeout", "200", "--snapshot-count", "5",
    ]
    return try Peer(release, data: scratch.path(name), options: quick)
  }

  private func startWithUsers(_ release: Release) throws -> Peer {
    let server = try start(release, "m")
    for key in ["a", "z"] { try server.control("put", key, "value") }
    for name in ["root", "u"] {
      try server.control("user", "add", "\(name):x")
      try server.control("role", "add", name)
      try server.control("user", "grant-role", name, name)
    }
    try server.control("role", "grant-permission", "u", "readwrite", "a", "d")
    try server.control("auth", "enable")
    return server
  }

  private func killAndVerify(_ server: Peer) throws {
    // The database is committed every 100 ms.
    Thread.sleep(forTimeInterval: 0.5)
    server.kill()
    let report = try Tool.assay(["verify", scratch.path("m")])
    #expect(report.status == 0, "\(report)")
  }

  /// Runs requests; then the member must have no error, and its WAL must give what it has served.
  private func check(
    _ release: Release,
    requests: (Peer) throws -> Void,
    reading read: (Peer) throws -> String
  ) throws -> String {
    let server = try startWithUsers(release)
    try requests(server)
    let served = try read(server)
    try killAndVerify(server)
    try FileManager.default.removeItem(atPath: scratch.path("m/member/snap/db"))
    let repair = try Tool.assay(["repair", scratch.path("m"), "--output", scratch.path("new")])
    try #require(repair.status == 1, "\(repair)")
    #expect(try read(start(release, "new")) == served)
    return served
  }

  private static func keys(of server: Peer) throws -> String {
    try server.control("get", "a", "zz", "--keys-only", user: "root:x")
  }

  @Test(arguments: [Release.v3_1, .v3_2])
  func `a put with the lease of a forbidden key stays`(release: Release) throws {
    let served = try check(release) { server in
      let lease = try server.control("lease", "grant", "9000", user: "root:x").split(
        separator: " "
      )[1]
      try server.control("put", "secret", "value", "--lease", "\(lease)", user: "root:x")
      try server.control("put", "b", "value", "--lease", "\(lease)", user: "u:x")
    } reading: {
      try Self.keys(of: $0)
    }
    #expect(served.split(separator: "\n") == ["a", "b", "secret", "z"])
  }

  @Test func `keys that 3.1 has deleted beyond a permission do not come back`() throws {
    let served = try check(.v3_1) { server in
      try server.control("del", "b", "--from-key", user: "u:x")
    } reading: {
      try Self.keys(of: $0)
    }
    #expect(served.split(separator: "\n") == ["a"])
  }

  @Test func `a user of 3.1 keeps a deleted role`() throws {
    let served = try check(.v3_1) { server in
      try server.control("role", "delete", "u", user: "root:x")
    } reading: {
      try $0.control("user", "get", "u", user: "root:x")
    }
    #expect(served.contains("Roles: u"))
  }

  @Test func `a put that 3.1 has refused after root lost its role is not missed`() throws {
    let server = try startWithUsers(.v3_1)
    try server.control("user", "revoke-role", "root", "root", user: "root:x")
    #expect(throws: PeerError.self) { try server.control("put", "b", "value", user: "root:x") }
    try server.control("put", "c", "value", user: "u:x")
    try killAndVerify(server)
  }
}
