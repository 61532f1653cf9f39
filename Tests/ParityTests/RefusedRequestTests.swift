import TestRunning
import Testing
import ToolDriver

/// The WAL of a restored member has requests that did not happen, and no file says which.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RefusedRequestTests {
  private static let keys = (10..<30).map { "/app/\($0)" }
  private let folder: OutageFolder
  private let server: Peer
  private let lease: String

  /// Restores a backup with ``keys`` as `m`; `/app/leased` has a lease.
  init() throws {
    folder = try OutageFolder()
    let first = try folder.start("first")
    for key in Self.keys { try first.control("put", key, String(repeating: "v", count: 600)) }
    lease = String(try first.control("lease", "grant", "9000").split(separator: " ")[1])
    try first.control("put", "/app/leased", "value", "--lease", lease)
    try first.control("snapshot", "save", folder.path("0.db"))
    first.kill()
    try folder.restore("0.db", as: "m")
    server = try folder.start("m")
  }

  /// Runs `etcdctl txn` with one compare and one write; returns whether the compare was true.
  private func transact(_ comparison: String, _ write: String, user: String? = nil) throws -> Bool {
    let login = user.map { " --user \($0)" } ?? ""
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)\(login)"
    return try folder.run("printf '\(comparison)\\n\\n\(write)\\n\\n\\n' | \(control) txn")
      .output.hasPrefix("SUCCESS")
  }

  /// Turns auth on, with a user `guest` who may do nothing, and a role that fills a page.
  private func enableAuth() throws {
    try server.control("role", "add", "long")
    let key = "permitted" + String(repeating: "x", count: 2_000)
    try server.control("role", "grant-permission", "long", "read", key)
    try server.control("user", "add", "guest:x")
    try server.enableAuth()
  }

  private func commitAndKill(user: String? = nil) throws {
    try server.control("snapshot", "save", folder.path("commit.db"), user: user)
    server.kill()
  }

  private func servedKeys(user: String? = nil) throws -> [String] {
    try folder.start("new").control("get", "", "--prefix", "--keys-only", user: user)
      .split(separator: "\n").map(String.init)
  }

  @Test func `a repair does not carry out the deletion of a transaction that has failed`() throws {
    try #require(try !transact(#"value("/lock") = "me""#, "del /app/ --prefix"))
    try server.control("lease", "revoke", lease)
    try server.control("put", "last", "value")
    try commitAndKill()
    try folder.damage("m") { bytes in
      for page in stride(from: 0, to: bytes.count, by: 4096) where bytes[page + 8] == 1 {
        bytes.replaceSubrange(page..<page + 4096, with: repeatElement(0, count: 4096))
      }
    }
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try servedKeys() == Self.keys + ["last"])
  }

  @Test(arguments: [false, true])
  func `a repair does not carry out a deletion that auth has denied`(compacts: Bool) throws {
    try enableAuth()
    #expect(throws: PeerError.self) {
      try server.control("del", "/app/", "--prefix", user: "guest:x")
    }
    try server.control("lease", "revoke", lease, user: "root:x")
    try server.control("put", "gone", "value", user: "root:x")
    try server.control("del", "gone", user: "root:x")
    try server.control("put", "last", "value", user: "root:x")
    if compacts { try server.control("compact", "26", "--physical", user: "root:x") }
    try commitAndKill(user: "root:x")
    try folder.zeroPages(of: "m", with: "permitted")
    let repair = try folder.repair("m", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    // Only the roles were damaged, so the plan must not list any key as lost.
    #expect(repair.output.contains("some roles") && !repair.output.contains("/app/"), "\(repair)")
    #expect(!repair.output.contains("gone"), "\(repair)")
    #expect(try servedKeys(user: "root:x") == Self.keys + ["last"])
  }

  @Test(arguments: [false, true])
  func `keys that are salvaged from the WAL stay deleted`(hasAuth: Bool) throws {
    if hasAuth { try enableAuth() }
    let user = hasAuth ? "root:x" : nil
    try #require(try transact(#"mod("/app/10") = "2""#, "put /app/10 again", user: user))
    try server.control("del", "/app/", "--prefix", user: user)
    try server.control("put", "last", "value", user: user)
    try server.control("alarm", "list", user: user)
    server.kill()
    try folder.run("rm m/member/snap/db")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try servedKeys() == ["last"])
  }

  @Test func `a salvage does not guess that a transaction has deleted a range`() throws {
    try server.control("put", "/app/new", "value")
    try #require(try !transact(#"value("/lock") = "me""#, "del /app/ --prefix"))
    try server.control("put", "last", "value")
    server.kill()
    try folder.run("rm m/member/snap/db")
    let repair = try folder.repair("m", acceptsLoss: true)
    try #require(repair.status == 1 && repair.output.contains("not proven"), "\(repair)")
    #expect(try servedKeys() == ["/app/new", "last"])
  }

  @Test func `a salvage names each key whose transaction it cannot decide`() throws {
    try server.control("put", "plain", "value")
    try server.control("put", "held", "value")
    try #require(try !transact(#"value("/lock") = "me""#, "put failed value"))
    try #require(try !transact(#"value("/lock") = "me""#, "del held"))
    try server.control("put", "last", "value")
    server.kill()
    let plan = try folder.run("rm m/member/snap/db && assay repair m -w json")
    #expect(try folder.keys(namedBy: plan) == ["failed", "held"], "\(plan)")
  }

  /// `etcdctl endpoint health` lists the alarms, which makes an entry.
  @Test func `a list of alarms does not put the entries of the WAL in doubt`() throws {
    let added = (10..<22).map { "new\($0)" }
    for key in added {
      try server.control("put", key, key + String(repeating: "n", count: 1_500))
      // Counting revisions proves that this txn failed, but only if no put can have been rejected.
      if key == "new15" { try #require(try !transact(#"value("/lock") = "me""#, "put failed x")) }
      try server.control("snapshot", "save", folder.path("commit.db"))
    }
    try server.control("alarm", "list")
    server.kill()
    for key in ["new15", "new16"] { try folder.zeroPages(of: "m", with: key + "n") }
    let repair = try folder.repair("m")
    try #require(repair.status == 1, "\(repair)")
    #expect(try servedKeys() == Self.keys + ["/app/leased"] + added)
  }

  /// The backup is copied over `db`.
  ///
  /// Each txn compares with a revision from after the restore.
  @Test(arguments: [false, true])
  func `a refused put does not refute the backup that the member began with`(byAuth: Bool) throws {
    let user = byAuth ? "root:x" : nil
    if byAuth {
      try enableAuth()
    } else {
      let alarm = #"{"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}"#
      try folder.run("curl -s \(server.endpoint)/v3/maintenance/alarm -d '\(alarm)'")
    }
    #expect(throws: PeerError.self) {
      try server.control("put", "refused", "value", user: byAuth ? "guest:x" : nil)
    }
    if !byAuth { try server.control("alarm", "disarm") }
    let added = (23..<33).map { (key: "new\($0)", revision: $0) }
    for (key, _) in added { try server.control("put", key, "first", user: user) }
    for (key, revision) in added {
      try #require(try transact(#"mod("\#(key)") = "\#(revision)""#, "put \(key) next", user: user))
    }
    server.kill()
    try folder.run("cp 0.db m/member/snap/db")
    let report = try folder.verify("m")
    #expect(report.status == 4 && !report.output.contains("m --keep database"), "\(report)")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try servedKeys(user: user) == Self.keys + ["/app/leased"] + added.map(\.key))
  }
}
