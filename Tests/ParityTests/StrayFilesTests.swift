import Foundation
import TestRunning
import Testing
import ToolDriver

/// A part of a member is gone or replaced, and another path has what it lacks.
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
    let repair = try folder.repair("m", "lost+found/#12")
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys() == Self.keys)
  }

  @Test func `a member without a WAL gets the entries of its copy`() throws {
    try folder.run("cp old m/member/snap/db && cp -a m copy && rm -r m/member/wal")
    let repair = try folder.repair("m", "copy", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let server = try folder.start("new")
    #expect(try server.keys() == Self.keys && server.facts().revision == 4)
  }

  @Test func `an export in the place of the database does not outrank the WAL`() throws {
    try folder.run(
      "assay export m --prefix late --as db --output part.db && cp part.db m/member/snap/db"
    )
    let repair = try folder.repair("m", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys() == Self.keys)
  }

  @Test func `the keys of unreadable entries are counted as a lower bound`() throws {
    try folder.run("cp old m/member/snap/db")
    try folder.flipByteOfLog(of: "m", in: "value of middle")
    let repair = try folder.repair("m", acceptsLoss: true)
    #expect(repair.output.contains("of the WAL; at least 1 key"), "\(repair)")
    #expect(try folder.verify("m").output.contains("loses changes of at least 1 key"))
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
