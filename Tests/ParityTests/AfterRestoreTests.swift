import Foundation
import TestRunning
import Testing
import ToolDriver

/// A restored member `m`, beside the directory `old` and several backups from before the restore.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct AfterRestoreTests {
  private let desk: OutageFolder
  private let old: Peer

  init() throws {
    desk = try OutageFolder()
    old = try desk.start("old")
    try write("first", to: old)
    try old.control("snapshot", "save", desk.path("early.db"))
  }

  /// Writes keys that fill several pages.
  private func write(_ prefix: String, to server: Peer, lease: String = "0", user: String? = nil)
    throws
  {
    for number in 1...8 {
      let value = "row of \(prefix)\(number)" + String(repeating: ".", count: 700)
      try server.control("put", "\(prefix)\(number)", value, "--lease", lease, user: user)
    }
  }

  /// Restores the present state as `m`, writes to that, and returns what it serves.
  @discardableResult
  private func restoreAndWrite(lease: String = "0", user: String? = nil) throws -> String {
    try old.control("snapshot", "save", desk.path("origin.db"), user: user)
    try desk.restore("origin.db", as: "m")
    let server = try desk.start("m")
    defer { server.kill() }
    try write("later", to: server, lease: lease, user: user)
    try server.control("snapshot", "save", desk.path("own.db"), user: user)
    return try server.control("get", "", "--prefix", user: user)
  }

  private func abandon() throws {
    try write("abandoned", to: old)
    try old.control("snapshot", "save", desk.path("abandoned.db"))
    old.kill()
  }

  private func removeWAL() throws {
    try FileManager.default.removeItem(atPath: desk.path("m/member/wal"))
  }

  @Test func `a backup with the same keys and without a lease is not taken for the origin`() throws
  {
    let lease = String(try old.control("lease", "grant", "3600").split(separator: " ")[1])
    let served = try restoreAndWrite(lease: lease)
    try desk.zeroPages(of: "m", with: "row of later8")
    let repair = try desk.repair("m", "early.db", "origin.db")
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.start("new").control("get", "", "--prefix") == served)
  }

  @Test func `a backup with the same keys and without auth is not taken for the origin`() throws {
    try old.enableAuth()
    let served = try restoreAndWrite(user: "root:x")
    try desk.zeroPages(of: "m", with: "authUsers")
    #expect(try desk.repair("m", "early.db").status == 4)
    let repair = try desk.repair("m", "early.db", "origin.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let server = try desk.start("new")
    #expect(try server.control("get", "", "--prefix", user: "root:x") == served)
    #expect(throws: PeerError.self, "\(repair)") { try server.control("get", "first1") }
  }

  @Test func `the keys of an unproven origin are kept rather than dropped`() throws {
    let served = try restoreAndWrite()
    try desk.zeroPages(of: "m", with: "row of ")
    #expect(try desk.repair("m", "origin.db").status == 4)
    try #require(try desk.repair("m", "origin.db", acceptsLoss: true).status == 1)
    #expect(try desk.start("new").control("get", "", "--prefix") == served)
  }

  @Test func `a backup whose last rows are unproven gives them, if the doubt is accepted`() throws {
    let served = try restoreAndWrite()
    try desk.zeroPages(of: "m", with: "row of later8")
    try removeWAL()
    try #require(try desk.repair("m", "own.db", acceptsLoss: true).status == 1)
    #expect(try desk.start("new").control("get", "", "--prefix") == served)
  }

  @Test func `where nothing is left, the operator chooses between backups that disagree`() throws {
    let served = try restoreAndWrite()
    try abandon()
    try desk.zeroPages(of: "m", with: "row of ")
    try removeWAL()
    let refusal = try desk.repair("m", "abandoned.db", "own.db", acceptsLoss: true)
    try #require(refusal.status == 4, "\(refusal)")
    try #require(try desk.repair("m", "own.db", acceptsLoss: true).status == 1)
    #expect(try desk.start("new").control("get", "", "--prefix") == served)
  }

  @Test func `a backup does not hide the keys that only its history has`() throws {
    try restoreAndWrite()
    try abandon()
    let run = try desk.verify("m", "old", "abandoned.db")
    #expect(run.output.split(separator: "\n").count { $0.hasPrefix("history ") } == 2, "\(run)")
    #expect(
      run.output.split(separator: "\n").count { $0.contains(/^ +abandoned\d$/) } == 8,
      "\(run)"
    )
  }

  @Test func `the keys of a history include those that only its WAL has`() throws {
    try restoreAndWrite()
    try old.control("del", "first", "--prefix")
    try abandon()
    let early = try Data(contentsOf: URL(filePath: desk.path("early.db")))
    try desk.damage("old") { $0 = Array(early.dropLast(32)) }
    let run = try desk.verify("m", "old")
    #expect(run.output.contains("16 keys"), "\(run)")
    #expect(
      run.output.split(separator: "\n").count { $0.contains(/^ +abandoned\d$/) } == 8,
      "\(run)"
    )
  }

  @Test func `no plan starts two directories of one member`() throws {
    try desk.restore("early.db", as: "m")
    try abandon()
    try removeWAL()
    let advice = try #require(try desk.verify("m", "old").output.split(separator: "\n").last)
    #expect(advice.contains("Never start ") && !advice.contains(#/[sS]tart \S+ and /#), "\(advice)")
  }

  @Test func `a copied backup and a WAL of another history make no consistent state`() throws {
    let served = try restoreAndWrite()
    try abandon()
    let copied = try Data(contentsOf: URL(filePath: desk.path("abandoned.db")))
    try desk.damage("m") { $0 = Array(copied) }
    let options = ["--consistent", "--accept-loss", "--output", desk.path("new")]
    let mixed = try Tool.assay(["repair", desk.path("m"), desk.path("origin.db")] + options)
    try #require(mixed.status == 4 && mixed.output.contains("prove no state"), "\(mixed)")
    let paths = [desk.path("m"), desk.path("origin.db")]
    try #require(
      try Tool.assay(["repair", "--keep", "wal"] + paths + options.dropFirst()).status == 1
    )
    #expect(try desk.start("new").control("get", "", "--prefix") == served)
  }

  @Test func `a compacted fork is named beside a healthy member, and changes nothing`() throws {
    try desk.restore("early.db", as: "m")
    let server = try desk.start("m")
    for number in 1...4 { try server.control("put", "first\(number)", "replaced") }
    try server.control("compact", "13", "--physical")
    try server.control("defrag")
    server.kill()
    try write("abandoned", to: old)
    try old.control("compact", "17", "--physical")
    try old.control("snapshot", "save", desk.path("abandoned.db"))
    let repair = try desk.repair("m", "abandoned.db")
    #expect(
      repair.status == 4 && repair.output.contains("different rows at revision 10"),
      "\(repair)"
    )
    #expect(try desk.verify("m", "abandoned.db").status == 4 && desk.repair("m").status == 0)
  }

  @Test func `a backup with a later auth revision is not taken for the origin`() throws {
    try old.enableAuth()
    let served = try restoreAndWrite(user: "root:x")
    for verb in ["add", "delete"] { try old.control("role", verb, "brief", user: "root:x") }
    try old.control("snapshot", "save", desk.path("late.db"), user: "root:x")
    try desk.zeroPages(of: "m", with: "row of later8")
    // The index of the abandoned backup may be beyond the WAL, and then counts as a later write.
    let repair = try desk.repair("m", "late.db", "origin.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.start("new").control("get", "", "--prefix", user: "root:x") == served)
  }

  @Test func `repair and undelete report a database that comes from another cluster`() throws {
    let twin = try desk.start("m")
    for prefix in ["twin", "more"] { try write(prefix, to: twin) }
    try twin.control("del", "more1")
    twin.kill()
    let copied = try Data(contentsOf: URL(filePath: desk.path("early.db")))
    try desk.damage("m") { $0 = Array(copied.dropLast(32)) }
    #expect(try desk.repair("m").output.contains("have different histories"))
    let repair = try Tool.assay("repair", desk.path("m"), "--keep", "wal")
    #expect(repair.status == 4 && repair.output.contains("first1"), "\(repair)")
    #expect(try Tool.assay("wal", "repair", desk.path("m")).status == 4)
    #expect(try Tool.assay("undelete", "more", desk.path("m")).status == 4)
  }

  @Test func `if auth has refused every write of the WAL, verify warns and finds no error`() throws
  {
    try old.enableAuth()
    try old.control("snapshot", "save", desk.path("origin.db"), user: "root:x")
    try desk.restore("origin.db", as: "m")
    let server = try desk.start("m")
    for number in 1...8 {
      #expect(throws: PeerError.self) { try server.control("put", "denied\(number)", "value") }
    }
    try server.control("snapshot", "save", desk.path("commit.db"), user: "root:x")
    server.kill()
    let run = try desk.verify("m")
    #expect(run.status == 0 && run.output.contains("auth has refused every write"), "\(run)")
  }
}
