import Foundation
import TestRunning
import Testing
import ToolDriver

/// etcd has run on a WAL that lost its last entries, whose changes only the database has.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RunOnCutLogTests {
  /// Leaves the restored member `m` and its backup `backup.db`; its WAL lacks some requests.
  private func runWithoutEntries(of requests: String..., in folder: OutageFolder, hasUsers: Bool)
    throws
  {
    var server = try folder.start("first")
    try server.control("put", "old", "value")
    try server.control("snapshot", "save", folder.path("origin.db"))
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    if hasUsers {
      try server.control("user", "add", "bob:x")
      try server.control("role", "add", "reader")
      try server.control("role", "grant-permission", "reader", "read", "a")
    }
    for number in 1...6 { try server.control("put", "key\(number)", "value \(number)") }
    try server.control("snapshot", "save", folder.path("backup.db"))
    try server.control("put", "last", "value")
    try folder.run("cp -a m/member/wal short")
    let etcdctl = "ETCDCTL_API=3 '\(server.program("etcdctl"))' --endpoints \(server.endpoint)"
    for request in requests { try #require(try folder.run("\(etcdctl) \(request)").status == 0) }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("rm -r m/member/wal && mv short m/member/wal")
    server = try folder.start("m")
    for number in 1...4 { try server.control("put", "new\(number)", "later \(number)") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  /// Returns the users, the permissions and the leases of a member.
  private func state(of name: String, in folder: OutageFolder) throws -> String {
    let server = try folder.start(name)
    return try server.control("user", "list") + server.control("role", "get", "reader")
      + server.control("lease", "list")
  }

  @Test(arguments: [
    ("user delete bob", "users"), ("role revoke-permission reader a", "roles"),
    ("lease grant 3600", "leases"),
  ])
  func `a repair from a backup undoes no change that only the database has, unnamed`(
    request: String,
    noun: String
  ) throws {
    let folder = try OutageFolder()
    try runWithoutEntries(of: request, in: folder, hasUsers: true)
    try folder.run("cp -a m served")
    let served = try state(of: "served", in: folder)
    try folder.dropRow(at: 4, of: "m")
    let repair = try folder.repair("m", "backup.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys().contains("key2"))
    let isNamed = repair.output.contains(try Regex("LOSES .*some \(noun)"))
    #expect(try isNamed || state(of: "new", in: folder) == served, "\(repair)")
  }

  @Test func `rows without an entry are not taken for missing writes`() throws {
    let folder = try OutageFolder()
    try runWithoutEntries(of: "put unlogged1 one", "put unlogged2 two", in: folder, hasUsers: false)
    try folder.run("cp -a m served")
    let server = try folder.start("served")
    let (values, revision) = (try server.values(), try server.facts().revision)
    let report = try folder.run("assay verify m")
    #expect(report.output.contains("rows that no entry of its WAL has made"), "\(report)")
    #expect(!report.output.contains("last writes are not in the database"), "\(report)")
    try #require(
      try folder.run("assay repair m --keep database --output new --accept-loss").status == 1
    )
    let repaired = try folder.start("new")
    #expect(try repaired.values() == values && repaired.facts().revision > revision)
  }
}
