import TestRunning
import Testing
import ToolDriver

/// An operator has deleted the WAL of a single member, and a supervisor has restarted etcd since.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DeletedLogTests {
  private static let options = ["--snapshot-count", "10"]
  private let folder: OutageFolder

  /// Saves the backups `mon`, `tue` and `wed`, each after a key of that name, and then puts `thu`.
  init() throws {
    folder = try OutageFolder()
    try folder.run("mkdir backups")
    let server = try folder.start("m", options: Self.options)
    for day in ["mon", "tue", "wed", "thu"] {
      for number in 0..<6 { try server.control("put", day, "value \(number)") }
      let name = day == "thu" ? "commit.db" : "backups/\(day).db"
      try server.control("snapshot", "save", folder.path(name))
    }
    server.kill()
  }

  /// Runs a line of shell, and then starts and kills etcd twice, which raises the term of the new WAL.
  private func restart(after line: String) throws {
    try folder.run(line)
    for _ in 0..<2 {
      let server = try folder.start("m", options: Self.options)
      try server.control("snapshot", "save", folder.path("commit.db"))
      server.kill()
    }
  }

  /// Runs the first repair, or the restore to `NEW`, that `verify` prints, and returns the report.
  @discardableResult
  private func follow(_ kind: String) throws -> String {
    let report = try folder.run("assay verify -v m backups")
    try #require(report.status == 4, "\(report)")
    let commands = report.output.split { $0 == "`" || $0 == "\n" }.map { $0.drop { $0 == " " } }
    let command = try #require(
      commands.first {
        $0.hasPrefix("assay \(kind) ") && (kind == "repair" || $0.contains(" NEW "))
      },
      "\(report)"
    )
    let run = try folder.run(String(command))
    try #require(run.status <= 1, "\(run)")
    return report.output
  }

  @Test func `a member that has lost all its files is not clean beside its backups`() throws {
    try restart(after: "rm -r m/member")
    try follow("restore")
    #expect(try folder.start("NEW").keys() == ["mon", "tue", "wed"])
  }

  @Test func `a member that has only its snapshot files gets the keys of the newest backup`() throws
  {
    try restart(after: "rm -r m/member/wal m/member/snap/db")
    let report = try folder.run("assay verify -v m backups").output
    #expect(report.contains(/Option 1 .*restore backups.wed.db/), "\(report)")
    try folder.run("assay restore backups/wed.db --data-dir m --in-place")
    #expect(try folder.start("m").keys() == ["mon", "tue", "wed"])
  }

  @Test(arguments: ["true", "rm m/member/snap/*.snap"])
  func `a newer backup replaces an older one that was copied over the database`(damage: String)
    throws
  {
    try restart(after: "rm -r m/member/wal && cp backups/tue.db m/member/snap/db && \(damage)")
    try follow("repair")
    #expect(try folder.start("m").keys() == ["mon", "tue", "wed"])
  }

  @Test func `the new WAL neither makes the backups foreign nor adds to the loss`() throws {
    try restart(after: "rm -r m/member/wal")
    let report = try follow("repair")
    #expect(!report.contains("another history") && !report.contains("LOSES entries"), "\(report)")
    #expect(try folder.start("m").keys() == ["mon", "thu", "tue", "wed"])
  }

  @Test func `a member with only a user is rebuilt from its WAL, beside a foreign backup`() throws {
    try folder.run("rm -r m")
    try folder.start("m").control("user", "add", "alice:x")
    try restart(after: "true")
    #expect(try folder.verify("m", "backups").status == 0)
    let repair = try folder.run(
      "yes | head -c 32768 >m/member/snap/db; assay repair m -w json"
    )
    #expect(repair.output.contains(#""losses":[]"#), "\(repair)")
    let refused = try folder.run("assay repair m backups --in-place --accept-loss")
    #expect(refused.status == 4 && refused.output.contains("different histories"), "\(refused)")
    #expect(try folder.run("assay repair m --in-place").status == 1)
    #expect(try folder.start("m").control("user", "list") == "alice\n")
  }

  @Test(arguments: [
    (3, "true"), (10, "rm m/member/snap/db"), (10, "truncate -s 8192 m/member/snap/db"),
  ])
  func `beside a new cluster with keys, the backups are one history to choose`(
    count: Int,
    damage: String
  )
    throws
  {
    try folder.run("rm -r m/member")
    let server = try folder.start("m")
    for number in 0..<count { try server.control("put", "new\(number)", "other") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run(damage)
    let report = try follow("restore")
    #expect(report.hasPrefix("the files have 2 different histories"), "\(report)")
    #expect(report.ranges(of: "`assay restore ").count == 1, "\(report)")
    #expect(try folder.start("NEW").keys() == ["mon", "tue", "wed"])
  }

  @Test(arguments: [false, true])
  func `a restore gets a warning if it has set the revision back`(isBumped: Bool) throws {
    let bump = isBumped ? "--bump-revision 1000 --mark-compacted" : ""
    try folder.run("rm -r m && assay restore backups/tue.db --data-dir m \(bump)")
    let server = try folder.start("m")
    try server.control("put", "after", "the restore")
    try server.control("snapshot", "save", folder.path("commit.db"))
    let fields = try server.control("get", "after", "-w", "fields")
    server.kill()
    // The last backup has revision 19.
    #expect(fields.contains(#""ModRevision" : \#(isBumped ? 1014 : 14)"#), "\(fields)")
    let report = try folder.run("assay verify -v m backups")
    #expect(report.output.contains("has set the revision back") != isBumped, "\(report)")
  }
}
