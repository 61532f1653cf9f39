import Foundation
import TestRunning
import Testing
import ToolDriver

/// No database has the keys of the v2 API, so a new WAL needs a snapshot with them.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepairedV2Tests {
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func start(_ name: String, _ release: Release) throws -> Peer {
    try Peer(release, data: scratch.path(name), options: ["--enable-v2"])
  }

  @discardableResult
  private func ask(_ server: Peer, _ words: String...) throws -> Set<Substring> {
    let run = try Tool.run(
      server.program("etcdctl"),
      ["--endpoints", server.endpoint, "--no-sync", "--total-timeout=60s", "--timeout=60s"] + words,
      environment: ["ETCDCTL_API": "2"]
    )
    try #require(run.status == 0, "\(run)")
    return Set(run.output.split(separator: "\n"))
  }

  /// Writes v2 keys to `m`, keeps a copy, runs a line of the shell, and returns what it prints.
  private func afterWrites(_ release: Release, _ line: String) throws -> String {
    let server = try start("m", release)
    for key in ["/first", "/deleted", "/middle", "/last"] { try ask(server, "set", key, "value") }
    try ask(server, "rm", "/deleted")
    try server.control("put", "v3", "value")
    try server.control("snapshot", "save", scratch.path("commit.db"))
    server.kill()
    let run = try Tool.shell("cd '\(scratch.path)' && cp -a m copy && \(line)")
    try #require(run.status == 1, "\(run)")
    return run.output
  }

  @Test(arguments: [Release.v3_4, .v3_5])
  func `a damaged record loses only its own v2 key, and the plan says so`(release: Release) throws {
    let plan = try afterWrites(
      release,
      #"sed -i s/middle/muddle/ m/member/wal/*.wal && "$ASSAY" repair m --output new --accept-loss"#
    )
    #expect(plan.contains("LOSES perhaps keys of the v2 API"))
    #expect(plan.ranges(of: "LOSES").count == 1, "\(plan)")
    #expect(try ask(start("new", release), "ls") == ["/first", "/last"])
  }

  @Test(arguments: [Release.v3_4, .v3_5])
  func `a member without a WAL gets the v2 keys and their index from a source`(release: Release)
    throws
  {
    _ = try afterWrites(
      release,
      #"rm -r m/member/wal && "$ASSAY" repair m copy --output new --accept-loss"#
    )
    let repaired = try start("new", release)
    #expect(try ask(repaired, "ls") == ["/first", "/middle", "/last"])
    // etcd uses the store index as the name of an in-order key, so equal names prove equal indexes.
    let queues = try [repaired, start("copy", release)].map { server in
      try ask(server, "mk", "--in-order", "/queue", "value")
      return try ask(server, "ls", "/queue")
    }
    #expect(queues[0] == queues[1] && queues[0].count == 1)
  }

  @Test(arguments: [Release.v3_4, .v3_5])
  func `a repair gives a directory a TTL only if its release has`(release: Release) throws {
    let server = try start("m", release)
    for key in ["/services/web", "/later"] { try ask(server, "set", key, "value") }
    // 3.5 refuses this.
    _ = try Tool.run(
      server.program("etcdctl"),
      ["--endpoints", server.endpoint, "--no-sync", "updatedir", "/services", "--ttl", "1"],
      environment: ["ETCDCTL_API": "2"]
    )
    for key in ["middle", "last"] { try server.control("put", key, "value") }
    try server.control("snapshot", "save", scratch.path("commit.db"))
    server.kill()
    let run = try Tool.shell(
      #"cd '\#(scratch.path)' && cp -a m copy && sed -i s/middle/muddle/ m/member/wal/*.wal && "#
        + #""$ASSAY" repair m --output new --accept-loss"#
    )
    try #require(run.status == 1, "\(run)")
    let servers = try [start("new", release), start("copy", release)]
    // Keys expire in the order of their times, so this one goes after the directory.
    let left = try servers.map { server in
      try ask(server, "set", "/clock", "value", "--ttl", "2")
      while try ask(server, "ls").contains("/clock") { Thread.sleep(forTimeInterval: 0.2) }
      return try ask(server, "ls")
    }
    #expect(left[0] == left[1] && left[0].contains("/services") == (release == .v3_5), "\(left)")
  }

  @Test func `lost entries are named as a loss of v2 keys, too`() throws {
    let plan = try afterWrites(
      .v3_5,
      #"sed -i s/middle/muddle/ m/member/wal/*.wal && rm m/member/snap/db && "#
        + #""$ASSAY" repair m --output new --accept-loss"#
    )
    #expect(plan.contains("LOSES perhaps keys of the v2 API"), "\(plan)")
    let server = try start("new", .v3_5)
    #expect(try ask(server, "ls") == ["/first", "/last"] && server.keys() == ["v3"])
  }

  @Test func `an earlier revision keeps the latest v2 keys, and the plan says so`() throws {
    let plan = try afterWrites(.v3_5, #""$ASSAY" repair m --revision 1 --output new --accept-loss"#)
    #expect(plan.contains("keeps the latest keys of the v2 API"), "\(plan)")
    let repaired = try start("new", .v3_5)
    #expect(try ask(repaired, "ls") == ["/first", "/middle", "/last"] && repaired.keys().isEmpty)
  }

  @Test(arguments: [
    ("sed -i s/value/vaXue/", "LOSES perhaps keys of the v2 API"),
    ("rm", "drops the keys and users of the v2 API"),
  ])
  func `v2 keys that only lost snapshots had are named`(damage: String, line: String) throws {
    // A repair leaves a WAL without the v2 requests, as a purge does.
    _ = try afterWrites(
      .v3_5,
      #"rm -r m/member/wal && "$ASSAY" repair m copy --output purged --accept-loss"#
    )
    let run = try Tool.shell(
      #"cd '\#(scratch.path)' && \#(damage) purged/member/snap/*.snap && "#
        + #""$ASSAY" repair purged --output new --accept-loss"#
    )
    try #require(run.status == 1 && run.output.contains(line), "\(run)")
    #expect(try ask(start("new", .v3_5), "ls").isEmpty)
  }

  @Test func `a copy that fills a damaged record leaves no loss`() throws {
    _ = try afterWrites(
      .v3_5,
      #"sed -i s/middle/muddle/ m/member/wal/*.wal && "$ASSAY" repair m copy --output new"#
    )
    #expect(try ask(start("new", .v3_5), "ls") == ["/first", "/middle", "/last"])
  }

  @Test func `reads through the WAL, as of a health check, are no v2 keys to lose`() throws {
    let server = try start("m", .v3_4)
    for key in ["first", "middle", "last"] {
      try ask(server, "ls", "--quorum")
      try server.control("put", key, "value")
    }
    try server.control("snapshot", "save", scratch.path("commit.db"))
    server.kill()
    let run = try Tool.shell(
      #"cd '\#(scratch.path)' && sed -i s/middle/muddle/ m/member/wal/*.wal && "#
        + #""$ASSAY" repair m --output new"#
    )
    try #require(run.status == 1, "\(run)")
    #expect(try start("new", .v3_4).control("get", "middle").contains("value"))
  }
}
