import Foundation
import TestRunning
import Testing
import ToolDriver

/// Verifies a single-member cluster together with its backup folder.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct BackupFolderTests {
  private let folder: OutageFolder

  init() throws {
    folder = try OutageFolder()
    try folder.run("mkdir backups")
  }

  private func put(_ prefix: String, _ count: Int, on server: Peer, byteCount: Int = 600) throws {
    for number in 0..<count {
      let key = "\(prefix)\(number)"
      try server.control("put", key, key + "-" + String(repeating: "v", count: byteCount))
    }
  }

  private func save(_ name: String, of server: Peer) throws {
    try server.control("snapshot", "save", folder.path("backups/\(name).db"))
  }

  /// Runs the block of commands that `verify` prints.
  private func followSteps() throws {
    let report = try folder.run("assay verify -v m backups").output
    let block = try #require(report.firstMatch(of: /(?s)\(set -e\n.*?\n  \)\n/), "\(report)")
    let run = try folder.run(String(block.0))
    try #require(run.status <= 1, "\(run)")
  }

  @Test func `the printed steps keep the writes after the last backup`() throws {
    var server = try folder.start("first")
    try put("old", 3, on: server)
    try save("old", of: server)
    try put("lost", 6, on: server, byteCount: 3000)
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    try put("new", 3, on: server)
    server.kill()
    try folder.zeroPages(of: "m", with: "lost2-")
    try followSteps()
    let keys = try folder.start("m").keys().filter { !$0.hasPrefix("lost") }
    #expect(keys == ["new0", "new1", "new2", "old0", "old1", "old2"])
  }

  @Test(arguments: ["2027/jan", "top"])
  func `a later backup in a subfolder shows that the member was rolled back`(first: String) throws {
    let server = try folder.start("live")
    try folder.run("mkdir -p backups/2027/jan backups/2027/feb")
    try put("old", 3, on: server)
    for name in ["a", "b"] { try save(first == "top" ? name : "\(first)/\(name)", of: server) }
    try folder.run("cp -a live m")
    try put("new", 3, on: server)
    try save("2027/feb/c", of: server)
    #expect(try folder.verify("m", "backups").status == 4)
    try #require(try folder.repair("m", "backups", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == server.keys())
  }

  @Test func `an old copy of a member in a subfolder gives only its database`() throws {
    let server = try folder.start("m")
    for name in ["a", "b"] { try save(name, of: server) }
    try folder.run("mkdir backups/monday && cp -a m backups/monday && ln -s . backups/again")
    try put("new", 3, on: server)
    server.kill()
    let report = try folder.run("assay verify -v m backups")
    #expect(report.status == 0 && !report.output.contains(/monday\/m:|again/), "\(report)")
    #expect(report.errors.contains(/only the database is used.*monday\/m/), "\(report)")
  }

  @Test func `a later copy of a member in a subfolder shows that it was rolled back`() throws {
    let server = try folder.start("live")
    try put("old", 3, on: server)
    for name in ["a", "b"] { try save(name, of: server) }
    try folder.run("cp -a live m")
    try put("new", 3, on: server)
    try server.control("snapshot", "save", folder.path("commit.db"))
    try folder.run("mkdir backups/friday && cp -a live backups/friday")
    #expect(try folder.verify("m", "backups").status == 4)
    try #require(try folder.repair("m", "backups", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == server.keys())
  }

  @Test func `a member below the folder of its backups is not its own source`() throws {
    try folder.run("mkdir backups/live")
    let server = try folder.start("backups/live/m")
    for name in ["a", "b"] { try save(name, of: server) }
    server.kill()
    let report = try folder.run("assay verify -v backups/live/m backups")
    #expect(report.status == 0 && !report.output.contains("snap/db"), "\(report)")
  }

  @Test func `the other folders on the volume of a member are no failure`() throws {
    try folder.run("mkdir -p k3s/agent/a/b/c/d k3s/server/db/snapshots")
    let server = try folder.start("m")
    try server.control("snapshot", "save", folder.path("k3s/server/db/snapshots/a.db"))
    server.kill()
    let report = try folder.run("cp -a m k3s/server/db/etcd && assay verify -v m k3s")
    #expect(report.status == 0 && report.output.contains("snapshots/a.db"), "\(report)")
  }

  @Test(arguments: [
    (
      "mkdir -p backups/1/2/3/4 && cp backups/a.db backups/1/2/3/4", "backups/1/2/3/4: not searched"
    ),
    (
      "mkdir backups/big && (cd backups/big && seq 4001 | xargs touch)", "backups/big: not searched"
    ),
    ("cd backups && seq 4001 | xargs -I{} ln a.db {}.db", "backups: not searched"),
  ])
  func `a subfolder that is not searched never goes with status 0`(line: String, message: String)
    throws
  {
    let server = try folder.start("m")
    try save("a", of: server)
    server.kill()
    try #require(try folder.run("assay verify -v m backups").status == 0)
    try folder.run(line)
    for command in ["verify", "repair"] {
      let run = try folder.run("assay \(command) m backups")
      #expect(run.status == 8 && run.errors.contains(message), "\(run)")
    }
  }

  @Test func `a named file covers its unsearched subfolder only if that has nothing else`() throws {
    let server = try folder.start("m")
    try save("a", of: server)
    server.kill()
    try folder.run("mkdir -p backups/1/2/3/4/5 && cp backups/a.db backups/1/2/3/4/5")
    let verify = "assay verify -v m backups backups/1/2/3/4/5/a.db"
    #expect(try folder.run(verify).status == 0)
    let run = try folder.run("cp backups/a.db backups/1/2/3/4/b.db && \(verify)")
    #expect(run.status == 8 && run.errors.contains("backups/1/2/3/4: not searched"), "\(run)")
  }

  @Test func `subfolders that are not searched are counted`() throws {
    let server = try folder.start("m")
    try save("a", of: server)
    server.kill()
    try folder.run("for n in $(seq 11); do mkdir -p deep/1/2/3/$n/x; done")
    let alone = try folder.run("assay verify -v deep")
    #expect(alone.errors.contains("11 subfolders could not be searched"), "\(alone)")
    let run = try folder.run("mv deep/1 backups && assay verify -v m backups")
    #expect(run.status == 8 && run.errors.contains("backups: 3 more of its parts"), "\(run)")
  }

  @Test func `a database that lacks only free pages is extended, and can be saved again`() throws {
    // This freelist reuses the lowest pages, so the end of the file is free; the default takes any.
    var server = try folder.start("m", options: ["--backend-bbolt-freelist-type", "array"])
    try put("old", 1, on: server)
    try save("old", of: server)
    try put("large", 3, on: server, byteCount: 60_000)
    try server.control("del", "--prefix", "large")
    try server.control("compaction", "--physical", "6")
    for key in ["a", "b", "c"] {
      try server.control("put", key, "value")
      try server.control("snapshot", "save", folder.path("commit.db"))
    }
    server.kill()
    try folder.damage("m") { $0.removeLast($0.count - 20 * 4096) }
    let report = try folder.run("assay verify -v m backups")
    try #require(report.status == 0 && report.output.contains("B2  warning"), "\(report)")
    try followSteps()
    server = try folder.start("m")
    try #require(try server.keys() == ["a", "b", "c", "old0"])
    try save("new", of: server)
    #expect(try folder.verify("backups/new.db").status == 0)
  }

  @Test func `an abandoned backup is no error after a restore that bumped the revision`() throws {
    var server = try folder.start("first")
    try put("key", 4, on: server)
    try save("origin", of: server)
    try put("key", 4, on: server, byteCount: 10)
    try save("abandoned", of: server)
    server.kill()
    try folder.run(
      "assay restore backups/origin.db --data-dir m --bump-revision 1000 --mark-compacted"
    )
    server = try folder.start("m")
    try put("key", 4, on: server, byteCount: 20)
    try save("current", of: server)
    try put("key", 4, on: server, byteCount: 30)
    try server.control("compaction", "--physical", "1012")
    server.kill()
    let report = try folder.run("assay verify -v m backups")
    #expect(report.status == 0, "\(report)")
  }

  @Test func `backups that fork after an earlier one are not said to have no conflict`() throws {
    var server = try folder.start("first")
    try put("shared", 3, on: server)
    try save("1", of: server)
    try put("abandoned", 3, on: server)
    try save("2", of: server)
    server.kill()
    try folder.restore("backups/1.db", as: "m")
    server = try folder.start("m")
    try put("current", 4, on: server)
    try save("3", of: server)
    let report = try folder.run("assay verify -v backups/?.db").output
    let paths = report.matches(of: /`assay restore (\S+)/).map(\.1)
    #expect(
      paths == ["backups/3.db", "backups/2.db"] && !report.contains("no conflict"),
      "\(report)"
    )
  }

  @Test func `the row that bumps the revision is neither a key nor a loss`() throws {
    var server = try folder.start("first")
    try put("key", 3, on: server)
    try save("origin", of: server)
    server.kill()
    try folder.run(
      "assay restore backups/origin.db --data-dir m --bump-revision 1000 --mark-compacted"
    )
    server = try folder.start("m")
    try put("new", 2, on: server)
    try save("commit", of: server)
    let count = try server.keys().count
    server.kill()
    #expect(try folder.run("assay verify m").output.contains(", \(count) keys\n"))
    let plan = try folder.run("assay repair m --revision 1005").output
    #expect(plan.contains("LOSES the changes") && !plan.contains("rows that m has"), "\(plan)")
  }

  @Test func `an old backup with a high index is not called newer than a damaged member`() throws {
    var server = try folder.start("first")
    for number in 0..<30 { try server.control("role", "add", "role\(number)") }
    try put("key", 3, on: server)
    try save("old", of: server)
    try put("key", 3, on: server, byteCount: 500)
    try server.control("compaction", "--physical", "7")
    try server.control("defrag")
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    try put("new", 3, on: server, byteCount: 3000)
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.zeroPages(of: "m", with: "members_removed")
    let report = try folder.run("assay verify -v m backups").output
    #expect(!report.contains("newer than the members"), "\(report)")
  }

  @Test func `keys that a compacted backup lacks do not come back from the WAL`() throws {
    let server = try folder.start("m")
    try put("gone", 3, on: server)
    try put("kept", 3, on: server)
    try put("cut", 1, on: server)
    for number in 0..<3 { try server.control("del", "gone\(number)") }
    try put("kept", 3, on: server, byteCount: 500)
    try server.control("compaction", "--physical", "14")
    try put("more", 3, on: server)
    try save("compacted", of: server)
    try put("last", 3, on: server)
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.cutLog(of: "m", before: "cut0-")
    try folder.damage("m") { $0.replaceSubrange(0..<8192, with: repeatElement(0, count: 8192)) }
    try followSteps()
    let keys = try folder.start("m").keys()
    #expect(!keys.contains { $0.hasPrefix("gone") } && keys.contains("last2"), "\(keys)")
  }

  @Test func `a backup that ends after all that can be read is used`() throws {
    let server = try folder.start("m")
    try put("early", 3, on: server)
    try server.control("snapshot", "save", folder.path("early.db"))
    try put("late", 3, on: server)
    try save("late", of: server)
    server.kill()
    try folder.run("rm -r m/member/wal && cp early.db m/member/snap/db")
    try folder.damage("m") { $0.replaceSubrange(0..<8192, with: repeatElement(0, count: 8192)) }
    let report = try folder.run("assay verify -v m backups").output
    // The member may have been restored after this backup was made. Only its WAL could show that.
    #expect(report.contains(/\(unproven\)[\s\S]*database of backups\/late.db/), "\(report)")
    let plan = try folder.run(
      "assay repair m backups --alone --peer-urls default=http://localhost:2380"
    )
    #expect(plan.output.contains("database of backups/late.db"), "\(plan)")
  }
}
