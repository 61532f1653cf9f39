import TestRunning
import Testing
import ToolDriver

/// A single member has lost its database, and etcd has purged the WAL since the last backup.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct PurgedLogTests {
  private static let keys = (10..<30).map { "key\($0)" }
  private let folder: OutageFolder

  /// Leaves `m` without its first segment; its last transactions compare the rows of `backup.db`.
  init() throws {
    folder = try OutageFolder()
    let server = try Peer(.v3_5, data: folder.path("m"), options: ["--snapshot-count", "10"])
    try server.control("user", "add", "alice:x")
    for key in Self.keys + ["tail"] { try server.control("put", key, "first") }
    try server.control("snapshot", "save", folder.path("backup.db"))
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run(
      """
      head -c 1400000 /dev/zero | tr '\\0' x >large &&
      for n in $(seq 47); do \(control) put large <large; done
      """
    )
    try server.control("del", "large")
    for key in Self.keys { try server.update(key, "put \(key) second") }
    server.kill()
    try folder.run("rm m/member/snap/db m/member/wal/0000000000000000-*.wal")
  }

  @Test func `both results have the users and the last keys of the backup`() throws {
    for (option, value) in [("", "second"), ("--consistent", "first")] {
      let repair = try folder.run(
        "rm -rf new && assay repair m backup.db \(option) --output new --accept-loss"
      )
      try #require(repair.status == 1 && !repair.errors.contains("not used"), "\(repair)")
      #expect(repair.output.contains("certainty about what comes from backup.db"), "\(repair)")
      let server = try folder.start("new")
      #expect(
        try server.values() == Self.keys.map { "\($0)\n\(value)\n" }.joined() + "tail\nfirst\n"
      )
      #expect(try server.control("user", "list") == "alice\n")
      server.kill()
    }
  }

  @Test func `of two backups that fork and both fit the WAL, the later one is not chosen`() throws {
    try folder.restore("backup.db", as: "left")
    try folder.restore("backup.db", as: "right")
    // A restore begins the indexes again, so these end before the WAL, too.
    for (name, count) in [("left", 2), ("right", 4)] {
      let server = try folder.start(name)
      for number in 0..<count { try server.control("put", "\(name)\(number)", name) }
      try server.control("snapshot", "save", folder.path("\(name).db"))
      server.kill()
    }
    let repair = try folder.repair("m", "left.db", "right.db", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys() == Self.keys)
  }

  @Test func `a plan says so if no file has the peer URL, and how to set it`() throws {
    try folder.run("rm -r m/member/snap")
    let url = "http://127.0.0.1:\(Ports.takeTwo())"
    for (option, expected) in [("", "http://localhost:2380"), ("--peer-urls default=\(url)", url)] {
      let repair = try folder.run(
        "rm -rf new && assay repair m \(option) --output new --accept-loss"
      )
      try #require(repair.status == 1, "\(repair)")
      #expect(repair.output.contains("add --peer-urls NAME=URL") == option.isEmpty, "\(repair)")
      let server = try folder.start("new")
      #expect(try server.control("member", "list").contains(expected))
      server.kill()
    }
  }
}
