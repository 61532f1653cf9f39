import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests old databases, backups and digests against a member that has run since its repair.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct FilesBeforeRepairTests {
  private static let filler = String(repeating: "x", count: 900)

  /// Rolls back bad writes with `--revision`, writes new values, and returns all keys and values.
  private func rollBack(in folder: OutageFolder) throws -> String {
    var server = try folder.start("m")
    for value in ["good", "bad"] {
      for key in ["a", "b", "c"] { try server.update(key, "put \(key) \(value)") }
    }
    try server.control("snapshot", "save", folder.path("before.db"))
    server.kill()
    try #require(try folder.run("assay repair m --revision 4 --in-place --accept-loss").status == 1)
    server = try folder.start("m")
    for value in ["new", "newer"] {
      for key in ["a", "b", "c"] { try server.update(key, "put \(key) \(value)") }
    }
    try server.control("snapshot", "save", folder.path("after.db"))
    return try server.values()
  }

  @Test(arguments: [Release.v3_4, .v3_5])
  func `the database from before a rollback does not pass for the repaired one`(release: Release)
    throws
  {
    let folder = try OutageFolder(release)
    let served = try rollBack(in: folder)
    try folder.run("cp m/member.before-repair/snap/db m/member/snap/db && cp -a m tried")
    #expect(throws: PeerError.self) { try folder.start("tried") }
    #expect(try folder.verify("m").status == 4)
    let report = try folder.verify("m", "after.db")
    #expect(!report.output.contains(/error +\S*after.db/), "\(report)")
    #expect(try folder.repair("m", "before.db").status == 4)
    #expect(try folder.repair("m", "before.db", "after.db").output.contains("leave out either"))
    // The old database has rows that the rollback has given up, and it counts.
    let repair = try folder.repair("m", "after.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").values() == served)
  }

  /// Leaves `m`, whose repair has lost `key7` and all but the last version of `counter`.
  ///
  /// The backups `early.db` and `before.db` and the digest `old.digest` are from before the damage.
  private func repairWithGuess(in folder: OutageFolder) throws {
    let server = try folder.start("m", options: ["--backend-batch-interval=1h"])
    try server.control("put", "first", "value")
    for number in 1...3 { try server.control("put", "counter", "count \(number)") }
    for number in 1...12 {
      try server.control("put", "key\(number)", "value \(number) \(Self.filler)")
    }
    try server.control("snapshot", "save", folder.path("early.db"))
    try server.control("put", "counter", "last count \(Self.filler)")
    for number in 13...18 {
      try server.control("put", "key\(number)", "value \(number) \(Self.filler)")
    }
    try server.control("compact", "23", "--physical")
    try server.control("defrag")
    try server.control("snapshot", "save", folder.path("before.db"))
    server.kill()
    try #require(try folder.run("assay digest m old.digest").status == 0)
    try folder.zeroLog(of: "m", from: "count 1", to: "value 10 x")
    for text in ["value 7 x", "last count"] { try folder.zeroPages(of: "m", with: text) }
    let repair = try folder.run("assay repair m --in-place --accept-loss")
    try #require(repair.status == 1, "\(repair)")
  }

  @Test func `a backup and a digest from before a lossy repair are no error of the member`() throws
  {
    let folder = try OutageFolder()
    try repairWithGuess(in: folder)
    let server = try folder.start("m")
    try #require(try server.control("get", "counter", "-w", "fields").contains("\"Version\" : 1\n"))
    try server.control("put", "later", "value")
    try server.control("snapshot", "save", folder.path("after.db"))
    server.kill()
    for source in ["before.db", "old.digest"] {
      let report = try folder.verify("m", source)
      #expect(report.status == 0 && report.output.contains(" warning "), "\(report)")
    }
    #expect(try folder.repair("m", "old.digest").status == 0)
    try folder.damage("m") { bytes in
      for range in bytes.ranges(of: Array("value 18 x".utf8)) { bytes[range.upperBound] ^= 1 }
    }
    #expect(try folder.verify("m", "old.digest").output.contains(/C10 error.* key18:/))
  }

  @Test func `without a repair, another version than in a backup is an error`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    for key in ["key", "next", "last"] { try server.control("put", key, "value") }
    try server.control("compact", "4", "--physical")
    try server.control("snapshot", "save", folder.path("origin.db"))
    for name in ["m", "twin"] {
      try folder.restore("origin.db", as: name)
      if name == "m" { try folder.dropRow(at: 2, of: name) }
      server = try folder.start(name)
      for key in ["key", "next", "last"] { try server.control("put", key, "again") }
      try server.control("compact", "7", "--physical")
      try server.control("snapshot", "save", folder.path("\(name).db"))
      server.kill()
    }
    let report = try folder.verify("m", "twin.db")
    #expect(report.status == 4 && report.output.contains("N2  error"), "\(report)")
  }

  @Test func `one changed byte of a version is an error beside a digest`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("first")
    for key in ["counter", "counter", "counter", "next", "last"] {
      try server.control("put", key, "value")
    }
    try server.control("compact", "6", "--physical")
    try server.control("snapshot", "save", folder.path("origin.db"))
    try folder.restore("origin.db", as: "m")
    try #require(try folder.run("assay digest m old.digest").status == 0)
    try folder.damage("m") { bytes in
      // create_revision 2, mod_revision 4 and version 3, which becomes 2.
      for range in bytes.ranges(of: Array("counter".utf8) + [0x10, 2, 0x18, 4, 0x20, 3]) {
        bytes[range.upperBound - 1] = 2
      }
    }
    let report = try folder.verify("m", "old.digest")
    #expect(report.status == 4 && report.output.contains("C10 error"), "\(report)")
  }

  @Test func `a corrupt version is found behind any number of guessed ones`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("first", options: ["--max-txn-ops", "300"])
    let puts = (100..<350).map { "put key\($0) value\\n" }.joined() + "put last value\\n"
    let etcdctl = "'\(server.program("etcdctl"))' --endpoints \(server.endpoint)"
    for _ in 0..<3 { try folder.run("printf '\\n\(puts)\\n\\n' | \(etcdctl) txn") }
    try server.control("put", "unchanged", "value")
    try server.control("compact", "5", "--physical")
    try server.control("snapshot", "save", folder.path("origin.db"))
    try folder.restore("origin.db", as: "m")
    try #require(try folder.run("assay digest m old.digest").status == 0)
    try folder.damage("m") { bytes in
      // create_revision 2, mod_revision 4 and version 3.
      for range in bytes.ranges(of: [0x10, 2, 0x18, 4, 0x20, 3]) {
        bytes[range.upperBound - 1] = 2
        if !bytes[..<range.lowerBound].suffix(4).elementsEqual("last".utf8) {
          bytes[range.lowerBound + 1] = 3
        }
      }
    }
    let report = try folder.verify("m", "old.digest")
    #expect(report.status == 4 && report.output.contains(/C10 error.* last:/), "\(report)")
  }

  @Test func `a write after a lossy repair is kept or named when older files replace its database`()
    throws
  {
    let folder = try OutageFolder()
    try repairWithGuess(in: folder)
    let server = try folder.start("m")
    // On the database of the backup this fails, because the key exists there.
    try server.update("key7", "put key7 anew")
    server.kill()
    try folder.run("cp early.db m/member/snap/db")
    let repair = try folder.repair("m", "m/member.before-repair", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let isKept = try folder.start("new").values().contains("key7\nanew\n")
    #expect(isKept || repair.output.contains(/\n +key7\n/), "\(repair)")
  }

  @Test func `entries that a repair has given up are no loss of the next one`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("m", options: ["--snapshot-count", "10"])
    try server.control("put", "kept", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    try folder.run("cp m/member/snap/db old.db")
    for number in 1...30 { try server.control("put", "lost\(number)", "value") }
    server.kill()
    try folder.run("cp old.db m/member/snap/db")
    try folder.cutLog(of: "m", before: "lost1")
    try #require(try folder.run("assay repair m --in-place --accept-loss").status == 1)
    server = try folder.start("m")
    try server.control("put", "later", "value")
    try #require(try server.keys() == ["kept", "later"])
    server.kill()
    let plan = try folder.repair("m", "m/member.before-repair")
    #expect(plan.status == 0, "\(plan)")
  }

  @Test func `removed members do not outvote the one that went on alone with a loss`() throws {
    let folder = try OutageFolder()
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
    try cluster.start(0, 1, 2, options: options + ["--backend-batch-interval", "1h"])
    for number in 1...18 {
      try cluster.control(0, "put", "key\(number)", "value \(number) \(Self.filler)")
    }
    try cluster.putAndBackUp("last")
    cluster.kill()
    try folder.zeroLog(of: "m1", from: "value 1 x", to: "value 16 x")
    try folder.zeroPages(of: "m1", with: "value 9 x")
    try #require(try folder.run("assay repair m1 --alone --in-place --accept-loss").status == 1)
    try cluster.start(0, options: options)
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "later", "value")
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    try #require(try !cluster.keys(0).contains("key9"))
    cluster.kill()
    let report = try folder.run("assay verify m1 m2 m3")
    #expect(
      report.output.contains("Start m1") && !report.output.contains("assay restore"),
      "\(report)"
    )
  }
}
