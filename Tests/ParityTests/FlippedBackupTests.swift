import TestRunning
import Testing
import ToolDriver

/// A value changes in a member's database, and the next backup gets it with a valid checksum.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct FlippedBackupTests {
  private static let flip = "LC_ALL=C sed -i s/right-v/rigXt-v/"
  private let folder: OutageFolder

  /// Sets up `1.db` and `2.db` with the right value, and `3.db` and the member with a corrupt one.
  init() throws {
    folder = try OutageFolder()
    var server = try folder.start("first")
    try server.control("put", "victim", "right-value")
    for number in 10..<20 { try server.control("put", "key\(number)", "value") }
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    // After a restore, no entry of the WAL has the value.
    try folder.restore("0.db", as: "m")
    for night in 1...3 {
      server = try folder.start("m", options: ["--snapshot-count", "2"])
      try server.control("put", "night\(night)", "value")
      try server.control("snapshot", "save", folder.path("\(night).db"))
      server.kill()
      if night == 2 { try folder.run("cp -a m sound && \(Self.flip) m/member/snap/db") }
    }
  }

  @Test func `a later backup does not change the value of a sound member without a loss`() throws {
    let run = try folder.run("assay repair sound 3.db --output new")
    #expect(run.status == 4 && run.output.contains("1 key:\n      victim"), "\(run)")
  }

  @Test func `the backup of another member does not change a sound one`() throws {
    try folder.run(
      """
      assay restore 0.db --cluster a=http://localhost:1,b=http://localhost:2 --output two &&
      \(Self.flip) two/b/member/snap/db && assay backup two/b b.db
      """
    )
    let run = try folder.run("assay repair two/a b.db --output new")
    #expect(run.status == 4 && run.output.contains("1 key"), "\(run)")
  }

  @Test func `verify leads from one flipped row to a repair, and not to an old backup`() throws {
    let report = try folder.run("assay verify -v m 1.db")
    #expect(report.status == 4 && !report.output.contains("assay restore"), "\(report)")
    #expect(report.output.contains("victim") && !report.output.contains("night"), "\(report)")
    let repair = try #require(report.output.firstMatch(of: /`(assay repair [^`]*)`/)).1
    #expect(try folder.run("\(repair) -w json").output.contains("outvotedKeys"))
    // No vote proves a value.
    #expect(try folder.run("\(repair) --output new").status == 4)
    try #require(try folder.run("\(repair) --output new --accept-loss").status == 1)
    let server = try folder.start("new")
    #expect(try server.control("get", "victim", "--print-value-only") == "right-value\n")
    #expect(try server.keys().contains("night3"))
  }

  @Test func `two backups with one flipped row between them are of one history`() throws {
    #expect(try folder.run("assay verify -v 2.db 3.db").output.contains("\none history\n"))
  }

  @Test func `two earlier backups outvote the later one and its member`() throws {
    for (name, damage) in [("new", "true"), ("rebuilt", "rm m/member/snap/db")] {
      let run = try folder.run(
        "\(damage) && assay repair m 1.db 2.db 3.db --output \(name) --accept-loss"
      )
      try #require(run.status == 1, "\(run)")
      let server = try folder.start(name)
      #expect(try server.control("get", "victim", "--print-value-only") == "right-value\n")
      #expect(try server.keys().contains("night3"))
      server.kill()
    }
  }

  @Test func `an outvoted key is named, also if the member has other damage`() throws {
    try folder.flipByteOfLog(of: "m", in: "night1")
    let run = try folder.run("assay repair m 1.db 2.db --output new --accept-loss")
    try #require(run.status == 1 && run.output.contains("changes victim, because"), "\(run)")
    #expect(try folder.start("new").control("get", "victim").hasSuffix("right-value\n"))
  }

  @Test func `a key that goes away because it is outvoted is named`() throws {
    try folder.run("LC_ALL=C sed -i s/victim/victiX/ sound/member/snap/db")
    let run = try folder.run("assay repair sound 1.db 2.db --output new --accept-loss -w json")
    try #require(run.status == 1, "\(run)")
    #expect(run.output.contains(/"outvotedKeys".*"victiX".*"victim"/.dotMatchesNewlines()))
    #expect(try folder.start("new").keys().suffix(2) == ["night2", "victim"])
  }

  @Test func `backups from before a repair do not undo it`() throws {
    let first = try folder.run("assay repair m 1.db 2.db --output new --accept-loss")
    try #require(first.status == 1 && first.output.contains("changes victim, because"), "\(first)")
    let run = try folder.run("assay repair new 3.db --output again")
    #expect(run.status == 4 && run.output.contains("nothing proves which is right"), "\(run)")
    #expect(try folder.start("new").control("get", "victim").hasSuffix("right-value\n"))
  }

  @Test func `an export says that a source has another value`() throws {
    let run = try folder.run("assay export m --source 2.db")
    #expect(run.status == 4 && run.errors.contains("differ in a row at revision 2"), "\(run)")
  }

  @Test func `a folder of backups is a source for a database that is gone`() throws {
    try folder.run("mkdir all && mv 1.db 2.db all && rm m/member/snap/db")
    try #require(try folder.run("assay backup m new.db --source all").status == 0)
    #expect(try folder.run("assay export m --source all").output.contains("night3"))
    try folder.restore("new.db", as: "new")
    #expect(try folder.start("new").keys().suffix(2) == ["night3", "victim"])
  }

  @Test func `one backup against another leaves the key in doubt`() throws {
    #expect(try folder.run("assay repair m 2.db 3.db").status == 4)
    let run = try folder.run("rm m/member/snap/db && assay repair m 2.db 3.db --output new")
    #expect(run.status == 4 && run.output.contains("has otherwise; 1 key:\n      victim"), "\(run)")
  }
}
