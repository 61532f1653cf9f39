import Foundation
import TestRunning
import Testing
import ToolDriver

/// A member's WAL or database is lost or replaced; a copy, backup or stray segment has the data.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct StrayFilesTests {
  private static let keys = ["early", "late", "middle"]
  private let folder: OutageFolder

  /// Writes three keys to `m`, each with a backup of its name; `old` has the first database.
  init() throws {
    folder = try OutageFolder()
    let server = try folder.start("m")
    for key in ["early", "middle", "late"] {
      try server.control("put", key, "value of \(key)")
      try server.control("snapshot", "save", folder.path("\(key).db"))
    }
    server.kill()
    try folder.run("head -c -32 early.db >old")
  }

  @Test func `the only segment of a WAL comes back from lost+found`() throws {
    try folder.run(
      "mkdir lost+found && mv m/member/wal/*.wal lost+found/#12 && cp old m/member/snap/db"
    )
    #expect(try folder.run("assay repair m lost+found --keep database").status == 4)
    let report = try folder.run("assay verify -v m lost+found").output
    #expect(!report.hasSuffix("clean\n"))
    let step = try #require(report.firstMatch(of: /\n  (assay repair [^|\n]*)/), "\(report)").1
    let repair = try folder.run(String(step))
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("m").keys() == Self.keys)
  }

  @Test func `a repair uses the file that a defragmentation has left`() throws {
    try folder.run("head -c -32 late.db >m/member/snap/db.tmp.7 && rm m/member/snap/db")
    try folder.flipByteOfLog(of: "m", in: "value of middle")
    let report = try folder.run("assay verify -v m").output
    #expect(report.contains("m/member/snap/db.tmp.7") && !report.contains("LOSES"), "\(report)")
    #expect(try folder.run("assay repair m --in-place").status == 1)
    #expect(try folder.start("m").keys() == Self.keys)
  }

  @Test func `the order of backups chooses no branch for a member without data`() throws {
    // Make a fork: roll a copy of the member back to the first backup, then write a new key.
    try folder.run("cp -a m branch && cp old branch/member/snap/db")
    try folder.cutLog(of: "branch", before: "value of middle")
    let server = try folder.start("branch")
    try server.control("put", "other", "value of other")
    try server.control("snapshot", "save", folder.path("other.db"))
    server.kill()
    try folder.run("rm -r m/member/wal && : >m/member/snap/db && echo x >>m/member/snap/db")
    let report = try folder.run("assay verify -v m early.db late.db other.db")
    #expect(report.status == 4 && !report.output.contains("\nPlan "), "\(report)")
    #expect(
      ["late.db", "other.db"].allSatisfy { report.output.contains("): restore \($0)") },
      "\(report)"
    )
    try #require(try folder.repair("m", "early.db", "other.db", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == ["early", "other"])
  }

  @Test func `verify does not wait for the commit of a server in a crash loop`() throws {
    try folder.dropRow(at: 3, of: "m")
    // Each start locks the database and changes a file. Waiting for a commit would take 120 s.
    let run = try folder.run(
      """
      db=m/member/snap/db; touch running
      while test -e running; do flock $db sh -c "touch $db; sleep 0.5"; done >/dev/null 2>&1 &
      sleep 0.2; timeout 100 "$ASSAY" verify -v m; status=$?; rm running; wait; exit $status
      """
    )
    #expect(run.status == 4, "\(run)")
  }

  @Test func `a copy with the same wrong user does not confirm it`() throws {
    let server = try folder.start("m")
    try server.control("user", "add", "alice:first")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.damage("m") { bytes in
      for hash in bytes.ranges(of: Array("$2a$04$".utf8)) { bytes[hash.upperBound + 30] ^= 1 }
    }
    try folder.run("cp -a m copy")
    let report = try folder.run("assay verify -v m").output
    #expect(report.contains("observed another password hash"), "\(report)")
    let repair = try folder.repair("m", "copy", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let repaired = try folder.start("new")
    try repaired.enableAuth()
    #expect(throws: Never.self) {
      try repaired.control("user", "get", "alice", user: "alice:first")
    }
  }

  @Test func `a member without a WAL gets the entries of its copy`() throws {
    try folder.run("cp old m/member/snap/db && cp -a m copy && rm -r m/member/wal")
    let repair = try folder.repair("m", "copy", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let server = try folder.start("new")
    #expect(try server.keys() == Self.keys && server.facts().revision > 1_000_000_000)
  }

  @Test func `an export in the place of the database does not outrank the WAL`() throws {
    try folder.run(
      "assay export m --prefix late --as db --output part.db && cp part.db m/member/snap/db"
    )
    #expect(try folder.repair("m", acceptsLoss: true).status == 4)
    let repair = try folder.run("assay repair m --keep wal --output new --accept-loss")
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys() == Self.keys)
  }

  @Test func `the keys behind an unreadable entry are counted`() throws {
    try folder.run("cp old m/member/snap/db")
    try folder.flipByteOfLog(of: "m", in: "value of middle")
    let repair = try folder.repair("m", acceptsLoss: true)
    #expect(repair.output.contains("of the WAL; 1 key"), "\(repair)")
    #expect(try folder.verify("m").output.contains("loses changes of 1 key"))
    #expect(try folder.start("new").keys() == ["early"])
  }

  @Test func `a later backup mends a restored member under which a much older one was copied`()
    throws
  {
    var server = try folder.start("m")
    // The index of the older backup lies beyond the WAL of the restored member.
    for number in 0..<6 { try server.control("role", "add", "role\(number)") }
    try server.control("snapshot", "save", folder.path("older.db"))
    for number in 10..<40 { try server.control("put", Self.keys[number % 3], "value \(number)") }
    try server.control("compact", "--physical", "34")
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "restored")
    server = try folder.start("restored")
    let added = ["v", "w", "x", "y", "z"]
    for key in added {
      try server.control("put", key, "value of \(key)")
      if key == "y" { try server.control("snapshot", "save", folder.path("own.db")) }
    }
    server.kill()
    try folder.run("cp older.db restored/member/snap/db")
    let repair = try folder.repair("restored", "own.db")
    try #require(repair.status == 1, "\(repair)")
    server = try folder.start("new")
    #expect(try server.keys() == Self.keys + added)
    #expect(try server.control("get", "early").hasSuffix("value 39\n"))
  }

  @Test func `entries that etcd has cut off at a zeroed sector are named`() throws {
    var server = try folder.start("m")
    let padding = String(repeating: "x", count: 1_500)
    for key in ["hit", "cut", "last"] {
      try server.control("put", key, "\(key)-start\(padding)\(key)-end")
    }
    server.kill()
    try folder.zeroLog(of: "m", from: "hit-start", to: "hit-end")
    try folder.run("cp old m/member/snap/db")
    server = try folder.start("m")
    #expect(try server.keys() == Self.keys)
    server.kill()
    let report = try folder.verify("m")
    #expect(report.status == 0 && report.output.contains("has cut committed entries"), "\(report)")
    let dump = try #require(report.output.firstMatch(of: /`(assay wal\s+dump\s+--index\s+\S+)`/)).1
    let words = dump.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    let entries = try folder.run("\(words) m/member/wal/*.broken")
    #expect(
      entries.output.contains("put cut") && !entries.output.contains("put late"),
      "\(entries)"
    )
    let sound = try folder.repair("m")
    #expect(sound.status == 0 && sound.output.hasPrefix("nothing to repair"), "\(sound)")
    #expect(sound.output.contains(/LOSES.*wal\.broken.*\n +cut\n/), "\(sound)")
    try folder.damage("m") { $0.replaceSubrange(..<8_192, with: repeatElement(0, count: 8_192)) }
    let plan = try folder.repair("m")
    #expect(plan.status == 4 && plan.output.contains(/LOSES.*wal\.broken.*\n +cut\n/), "\(plan)")
  }

  @Test func `a damaged member is repaired although its older copy has a longer WAL`() throws {
    try folder.run("cp -a m copy")
    let server = try folder.start("m")
    try server.control("put", "newest", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.flipByteOfLog(of: "m", in: "value of middle")
    let plan = try Comparison.of("m copy", in: folder.path("")).recovery
    try #require(plan.summary.hasPrefix("Repair m,"), "\(plan.summary)")
    for step in plan.steps { try folder.run(step.command) }
    #expect(try folder.start("m").keys() == Self.keys + ["newest"])
  }

  @Test func `an export in the place of a restored database ends in a member`() throws {
    try folder.restore("late.db", as: "restored")
    let server = try folder.start("restored")
    try server.control("put", "newest", "value")
    server.kill()
    try folder.run(
      "assay export late.db --prefix late --as db --output part.db && cp part.db restored/member/snap/db"
    )
    let repair = try folder.repair("restored", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys().contains("newest"))
  }

  @Test func `a transaction that compares with a bumped revision is kept or named`() throws {
    try folder.run(
      "assay restore late.db --data-dir restored --bump-revision 1000000000 --mark-compacted"
    )
    var server = try folder.start("restored")
    try server.control("del", "unused", "--prefix")
    let added = ["p", "q", "r", "s", "t", "u", "v", "w", "x"]
    for key in added { try server.control("put", key, "value of \(key)") }
    let transaction = #"mod("x") = "1000000013"\n\nput x swapped\n\n\n"#
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    #expect(try folder.run("printf '\(transaction)' | \(control) txn").output.hasPrefix("SUCCESS"))
    server.kill()
    try folder.run("rm restored/member/snap/db")
    let repair = try folder.repair("restored", "late.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    server = try folder.start("new")
    #expect(try server.keys() == Self.keys + added)
    #expect(
      try server.control("get", "x").hasSuffix("swapped\n") || repair.output.contains("\n      x\n")
    )
  }

  @Test func `a member whose files are all empty is told how to begin again`() throws {
    try folder.run("truncate -s 0 m/member/wal/*.wal m/member/snap/db")
    let repair = try folder.run("assay repair m")
    let step = try #require(
      (repair.output + repair.errors).firstMatch(of: /begin again: (assay .*)/),
      "\(repair)"
    ).1
    let run = try folder.run("\(step) && rmdir m/member/snap/db")
    #expect(run.status == 0, "\(run)")
    #expect(try folder.start("m").keys().isEmpty)
  }
}
