import TestRunning
import Testing
import ToolDriver

/// The WAL lacks the first writes, and leads from a named backup to the member's database.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct BackupReplayTests {
  /// Starts a restored member with the key `old` at revision 2, and five more keys.
  private func member(in folder: OutageFolder) throws -> Peer {
    var server = try folder.start("first")
    try server.control("put", "old", "value")
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    for number in 3...7 { try server.control("put", "key\(number)", "value \(number)") }
    return server
  }

  /// Writes five more keys, compacts at revision 12, and kills the server after a commit.
  private func finish(_ server: Peer, in folder: OutageFolder) throws {
    for number in 8...12 { try server.control("put", "key\(number)", "value \(number)") }
    try server.control("compaction", "--physical", "12")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  @Test(arguments: Release.allCases)
  func `a lost row is found after a compaction has removed its signs, and comes back`(
    release: Release
  ) throws {
    let folder = try OutageFolder(release)
    let server = try member(in: folder)
    try server.control("snapshot", "save", folder.path("backup.db"))
    try finish(server, in: folder)
    let healthy = try folder.run("assay verify -v m backup.db")
    #expect(
      healthy.status == 0 && healthy.output.contains(/rows\s+match\s+backup.db/),
      "\(healthy)"
    )
    try folder.dropRow(at: 2, of: "m")
    // Without the row on a free page, the member looks as if a client had deleted the key.
    try folder.run("assay db defrag m --output small && rm -r m && mv small m")
    try #require(try folder.verify("m").status == 0)
    #expect(try !folder.start("m").keys().contains("old"))

    let report = try folder.verify("m", "backup.db")
    #expect(
      report.status == 4 && report.output.contains("key old: "),
      "\(report)"
    )
    try #require(try folder.repair("m", "backup.db").status == 1)
    #expect(try Set(folder.start("new").keys()) == Set((3...12).map { "key\($0)" } + ["old"]))
  }

  @Test func `a deleted key in the backup does not hide a lost row`() throws {
    let folder = try OutageFolder()
    var server = try member(in: folder)
    try server.control("del", "key3")
    try server.control("put", "key7", "saved")
    try server.control("snapshot", "save", folder.path("backup.db"))
    for key in ["key4", "key5"] { try server.control("put", key, "second") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    for revision in [2, 10] { try folder.dropRow(at: revision, of: "m") }
    // This write fails in a replay, which then refuses the compaction and keeps the tombstone.
    server = try folder.start("m")
    try server.update("key4", "put key4 third", expecting: 4)
    try server.control("compaction", "--physical", "12")
    try #require(try !server.keys().contains("old"))
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("assay db defrag m --output small && rm -r m && mv small m")
    let report = try folder.verify("m", "backup.db")
    #expect(report.status == 4 && report.output.contains("key old: "), "\(report)")
    try #require(try folder.repair("m", "backup.db", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys().contains("old"))
  }

  @Test func `a member that has every write after a start on a cut WAL only gets a warning`() throws
  {
    let folder = try OutageFolder()
    var server = try member(in: folder)
    try server.control("snapshot", "save", folder.path("backup.db"))
    try server.control("put", "unlogged", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.cutLog(of: "m", before: "unlogged", asZeros: true)
    server = try folder.start("m")
    // As Kubernetes writes; the WAL alone does not tell whether that has succeeded.
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    for revision in 8...12 {
      try folder.run(
        #"printf 'mod("unlogged") = "\#(revision)"\n\nput unlogged \#(revision)\n\n\n' | \#(control) txn"#
      )
    }
    try server.control("compaction", "--physical", "13")
    try server.control("snapshot", "save", folder.path("new.db"))
    server.kill()
    let report = try folder.verify("m", "backup.db")
    #expect(report.status == 0 && report.output.contains(/take\s+a\s+new\s+backup/), "\(report)")
    #expect(try folder.verify("m", "new.db").status == 0)
    #expect(try folder.start("m").control("get", "unlogged", "--print-value-only") == "12\n")
  }

  /// Up to 3.5.2, a backup can count the entry that is being applied as done (etcd#13766).
  @Test func `a backup whose consistent index is one too high accuses no healthy member`() throws {
    let folder = try OutageFolder()
    let server = try member(in: folder)
    try server.control("snapshot", "save", folder.path("sealed.db"))
    let status = try server.control("endpoint", "status", "-w", "json")
    let index = try #require(status.firstMatch(of: /"raftIndex":(\d+)/).flatMap { Int($0.1) })
    // Without a replay, nothing tells whether this has succeeded.
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run(#"printf 'value("old") = "value"\n\nput old new\n\n\n' | \#(control) txn"#)
    try finish(server, in: folder)
    let edit = try folder.run(
      "head -c -32 sealed.db >backup.db && printf 'put meta consistent_index 0x%016x\\ncommit\\n'"
        + " \(index + 1) | assay bolt exec backup.db"
    )
    try #require(edit.status == 0, "\(edit)")
    #expect(try folder.run("assay repair m backup.db").status == 0)
    let report = try folder.run("assay verify -v m backup.db")
    #expect(report.output.contains(/off\s+by\s+one/), "\(report)")
  }

  @Test func `the users of a branch that a rollback has abandoned accuse no healthy member`() throws
  {
    let folder = try OutageFolder()
    var server = try member(in: folder)
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("cp -a m abandoned")
    server = try folder.start("abandoned")
    try server.control("user", "add", "alice:x")
    try server.control("snapshot", "save", folder.path("backup.db"))
    server.kill()
    server = try folder.start("m")
    try server.control("lease", "grant", "3600")
    try finish(server, in: folder)
    let run = try folder.run("assay verify m backup.db && assay repair m backup.db")
    #expect(run.status == 0, "\(run)")
    #expect(try folder.start("m").control("user", "list").isEmpty)
  }

  @Test func `a backup of 3.4 that has missed an alarm accuses no healthy member`() throws {
    let folder = try OutageFolder(.v3_4)
    let server = try member(in: folder)
    let alarm = #"{"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}"#
    try folder.run("curl -s --noproxy '*' -d '\(alarm)' \(server.endpoint)/v3/maintenance/alarm")
    try server.control("del", "old")
    #expect(throws: PeerError.self) { try server.control("put", "refused", "value") }
    try server.control("alarm", "disarm")
    try server.control("snapshot", "save", folder.path("backup.db"))
    try finish(server, in: folder)
    let report = try folder.verify("m", "backup.db")
    #expect(report.status == 0, "\(report)")
  }

  @Test(arguments: Release.allCases)
  func `the password of a user who was lost and added again is kept or named`(release: Release)
    throws
  {
    let folder = try OutageFolder(release)
    var server = try member(in: folder)
    try server.enableAuth()
    try server.control("user", "add", "alice:first", user: "root:x")
    try server.control("put", "saved", "value", user: "root:x")
    try server.control("snapshot", "save", folder.path("backup.db"), user: "root:x")
    server.kill()
    try folder.run("printf 'delete authUsers alice\\ncommit\\n' | assay bolt exec m/member/snap/db")
    server = try folder.start("m")
    try server.control("user", "add", "alice:second", user: "root:x")
    try server.control("put", "last", "damaged value", user: "root:x")
    try server.control("snapshot", "save", folder.path("commit.db"), user: "root:x")
    server.kill()
    try folder.damage("m") { $0.replace("damaged value".utf8, with: "damaged vAlue".utf8) }
    let run = try folder.repair("m", "backup.db", acceptsLoss: true)
    try #require(run.status == 1, "\(run)")
    let login = Result {
      try folder.start("new").control("user", "get", "alice", user: "alice:second")
    }
    if case .failure = login {
      #expect(run.output.contains(/LOSES .*users.*:\n +alice\n/), "\(run)")
    }
  }

  @Test func `the entries before a hole in the WAL continue a backup`() throws {
    let folder = try OutageFolder()
    var server = try member(in: folder)
    server.kill()
    server = try folder.start("m", options: ["--snapshot-count", "10"])
    try server.control("snapshot", "save", folder.path("backup.db"))
    try server.control("user", "add", "alice:x")
    for number in 10..<40 { try server.control("put", "late\(number)", "value") }
    server.kill()
    try folder.zeroLog(of: "m", from: "late20", to: "late22")
    try folder.run("rm m/member/snap/db")
    for (name, option) in [("most", ""), ("consistent", "--consistent")] {
      let run = try folder.run("assay repair m backup.db \(option) --accept-loss --output \(name)")
      try #require(run.status == 1, "\(run)")
      server = try folder.start(name)
      #expect(try Set(server.keys()).isSuperset(of: (10..<19).map { "late\($0)" }), "\(run)")
      #expect(try server.control("user", "list") == "alice\n", "\(run)")
    }
  }
}
