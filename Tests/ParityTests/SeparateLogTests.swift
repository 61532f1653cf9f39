import TestRunning
import Testing
import ToolDriver

/// Copies of a member that runs with `--wal-dir`.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct SeparateLogTests {
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  private func start(_ wal: String) throws -> Peer {
    try folder.start("m", options: ["--wal-dir", folder.path(wal)])
  }

  /// Moves the copy `new` and its WAL to the places that a command has printed.
  private func exchange(as run: Run, _ wal: String) throws {
    try #require(run.output.contains("put new/member/wal in place of \(wal)"), "\(run)")
    try folder.run("rm -r \(wal) m && mv new m && mv m/member/wal \(wal)")
  }

  @Test(arguments: ["wal", "m/wal"])
  func `a compacted copy serves the last value with the WAL that it brings`(wal: String) throws {
    var server = try start(wal)
    for value in ["1", "2", "3"] { try server.control("put", "key", value) }
    server.kill()
    let run = try folder.run("assay db compact m --wal-dir \(wal) --revision 4 --output new")
    #expect(run.status == 0, "\(run)")
    try exchange(as: run, wal)
    server = try start(wal)
    #expect(try server.control("get", "key", "--print-value-only") == "3\n")
    #expect(throws: PeerError.self) { try server.control("get", "key", "--rev", "3") }
    try server.control("put", "later", "value")
  }

  @Test func `after the loss of the data disk, the printed step leads to the keys of the WAL`()
    throws
  {
    let server = try start("wal")
    try server.control("put", "key", "value")
    server.kill()
    let run = try folder.run("rm -r m/member && assay repair m --wal-dir wal")
    #expect(run.status == 8 && run.errors.contains("create the directory m/member"), "\(run)")
    // This WAL has every entry, so etcd needs nothing else.
    #expect(try folder.run("mkdir m/member && assay repair m --wal-dir wal").status == 0)
    #expect(try start("wal").keys() == ["key"])
  }

  @Test func `a repaired copy says that its WAL must take the place of the old one`() throws {
    var server = try start("wal")
    for key in ["a", "b", "c"] { try server.control("put", key, "value-of-" + key) }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("LC_ALL=C sed -i s/value-of-a/value-of-x/ wal/*.wal")
    try exchange(as: try folder.run("assay repair m --wal-dir wal --output new"), "wal")
    server = try start("wal")
    #expect(try server.keys() == ["a", "b", "c"])
  }

  /// Restores a backup without `--wal-dir`, and starts etcd with its old WAL.
  private func startOnRestoredBackup() throws -> Peer {
    let server = try start("wal")
    for number in 0..<12 { try server.control("put", "key\(number)", "first \(number)") }
    try server.control("snapshot", "save", folder.path("backup.db"))
    for key in ["key0", "key1"] { try server.update(key, "put \(key) second") }
    server.kill()
    try folder.run("rm -r m")
    try folder.restore("backup.db", as: "m")
    let restored = try start("wal")
    try #require(try !restored.values().contains("second"))
    return restored
  }

  /// Kills the server, runs the repair that `verify` prints, and returns what etcd then serves.
  private func valuesAfterPrintedRepair(of server: Peer, with option: String) throws -> String {
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let report = try folder.run("assay verify -v m --wal-dir wal")
    let printed = try Regex("assay repair .*\(option).*--accept-loss")
    let command = try #require(report.output.firstMatch(of: printed), "\(report)")
    let repair = try folder.run(String(command.0))
    try #require(repair.status == 1, "\(repair)")
    return try start("wal").values()
  }

  @Test func `a WAL that etcd has applied to a restored backup gives its transactions back`() throws
  {
    let values = try valuesAfterPrintedRepair(of: startOnRestoredBackup(), with: "--keep wal")
    #expect(values.contains("key0\nsecond\nkey1\nsecond\n"), "\(values)")
  }

  @Test func `such a database stays once clients have compared with its revisions`() throws {
    let server = try startOnRestoredBackup()
    try server.update("key11", "put key11 third")
    let served = try server.values()
    #expect(try valuesAfterPrintedRepair(of: server, with: "--keep database") == served)
  }

  @Test func `a restore in place asks for the WAL directory that would undo it`() throws {
    let server = try start("wal")
    try server.control("put", "saved", "value")
    try server.control("snapshot", "save", folder.path("backup.db"))
    try server.control("put", "unwanted", "value")
    server.kill()
    let restore = "assay restore backup.db --data-dir m --in-place"
    let first = try folder.run(restore)
    try #require(
      first.status == 16 && first.errors.contains("If etcd runs with --wal-dir"),
      "\(first)"
    )
    let named = try folder.run(
      restore + " --name default --initial-cluster default=http://localhost:2380"
    )
    try #require(named.status == 16, "\(named)")
    try #require(try folder.run("ls m").output == "member\n")
    let second = try folder.run(restore + " --wal-dir wal")
    #expect(second.status == 0, "\(second)")
    #expect(try start("wal").keys() == ["saved"])
  }

  @Test func `after the loss of the WAL disk, the printed steps lead to the keys of the database`()
    throws
  {
    let server = try start("wal")
    try server.control("put", "key", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let lost = try folder.run("rm -r wal && assay verify -v m --wal-dir wal")
    #expect(lost.status == 8 && lost.errors.contains("make it first"), "\(lost)")
    let report = try folder.run("mkdir wal && assay verify -v m --wal-dir wal")
    let command = try #require(
      report.output.firstMatch(of: /\n  (assay repair [^|\n]*)/),
      "\(report)"
    )
    #expect(try folder.run(String(command.1)).status == 1)
    #expect(try start("wal").keys() == ["key"])
  }
}
