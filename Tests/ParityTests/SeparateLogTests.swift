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
}
