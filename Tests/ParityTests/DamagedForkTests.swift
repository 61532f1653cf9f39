import Foundation
import TestRunning
import Testing
import ToolDriver

/// The member with the current data is damaged, and files of an abandoned history are named too.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedForkTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// A value that takes most of a page, so that damage hits few keys.
  private func value(_ name: String) -> String { "\(name)-" + String(repeating: "v", count: 3000) }

  private func put(_ keys: [String], on server: Peer) throws {
    for key in keys { try server.control("put", key, value(key)) }
  }

  private func names(_ prefix: String, _ count: Int) -> [String] {
    (0..<count).map { "\(prefix)\($0)" }
  }

  /// Creates a split brain: `m2` and `m3` write the keys `old*`, and `m1` alone writes `new*`.
  private func splitCluster(
    before: (PeerCluster) throws -> Void = { _ in },
    without: (PeerCluster) throws -> Void = { _ in }
  ) throws -> PeerCluster {
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: Self.options)
    try before(cluster)
    try cluster.putAndBackUp("shared")
    cluster.kill(0)
    try cluster.run(
      "until etcdctl --endpoints \(cluster.members[1].clientURL) put old 1; do :; done"
    )
    try without(cluster)
    for key in names("old", 3) { try cluster.control(1, "put", key, value(key)) }
    for place in 1...2 {
      try cluster.control(place, "get", "old2")
      try cluster.control(place, "snapshot", "save", folder.path("commit.db"))
    }
    cluster.kill()
    try cluster.run("assay repair m1 --alone --in-place --accept-loss --no-bump")
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    for key in names("new", 8) { try cluster.control(0, "put", key, value(key)) }
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    return cluster
  }

  @Test(arguments: [false, true])
  func `old members are not started in place of the current one, which has lost its WAL`(
    isDatabaseDamaged: Bool
  ) throws {
    try splitCluster().kill()
    try folder.run("rm -r m1/member/wal")
    if isDatabaseDamaged { try folder.zeroPages(of: "m1", with: "new4-") }
    let report = try folder.run("assay verify -v m1 m2 m3").output
    try #require(
      report.contains("Decide which history") && !report.contains("\nPlan "),
      "\(report)"
    )
    #expect(report.contains(/history  m1: [^\/]* new0\n[^\/]* new7\n/), "\(report)")
    let command = try #require(report.firstMatch(of: /`(assay repair m1 .*?)`/), "\(report)").1
    let repair = try folder.run("\(command) --output new --accept-loss")
    try #require(repair.status == 1, "\(repair)")
    let keys = Set(try folder.start("new").keys())
    #expect(keys.isSuperset(of: ["shared", "new0", "new7"]) && !keys.contains("old0"))
  }

  @Test func `a member of several is not repaired with a gap in the history of a key`() throws {
    let cluster = try splitCluster { cluster in
      for key in names("early", 4) { try cluster.control(0, "put", key, value(key)) }
      try cluster.control(0, "compaction", "--physical", "5")
      for key in names("later", 4) { try cluster.control(0, "put", key, value(key)) }
      for key in names("early", 4) { try cluster.control(0, "put", key, "second") }
    } without: {
      try $0.control(1, "compaction", "--physical", "13")
    }
    try cluster.control(0, "member", "add", "m2", "--peer-urls", cluster.members[1].peerURL)
    Thread.sleep(forTimeInterval: 0.5)
    cluster.kill()
    // This destroys the last copy of the old values: m2 and m3 have compacted them.
    try folder.zeroPages(of: "m1", with: "early1-")
    try folder.flipByteOfLog(of: "m1", in: "new3-")
    let refused = try folder.run("assay repair m1 m2 m3 --output new")
    try #require(refused.status == 4, "\(refused)")
    #expect(refused.output.contains("m1 and m2 have different histories"), "\(refused)")
    try #require(try folder.run("assay repair m1 --alone --output new --accept-loss").status == 1)
    #expect(try Set(folder.start("new").keys()).isSuperset(of: names("new", 8) + ["shared"]))
  }

  /// Restores `m` from an early backup of `old`, takes backups of both, and damages `m`.
  private func restoreAndDamage() throws {
    try folder.run("mkdir backups")
    var server = try folder.start("old")
    for (number, keys) in [names("shared", 3), names("old", 3), names("older", 3)].enumerated() {
      try put(keys, on: server)
      try server.control("snapshot", "save", folder.path("backups/\(number).db"))
    }
    server.kill()
    try folder.restore("backups/0.db", as: "m")
    server = try folder.start("m")
    try put(names("new", 8), on: server)
    try server.control("snapshot", "save", folder.path("backups/3.db"))
    try put(["last"], on: server)
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.zeroPages(of: "m", with: "new4-")
  }

  private var currentKeys: [String] { ["last"] + names("new", 8) + names("shared", 3) }

  @Test func `abandoned backups do not outvote the backup of a damaged member`() throws {
    try restoreAndDamage()
    try folder.run("rm backups/0.db")
    // Without the entries, only the rows tell which backup is right.
    try folder.zeroLog(of: "m", from: "new0-", to: "new7-")
    let report = try folder.run("assay verify -v m backups").output
    try #require(!report.contains("N2") && !report.contains("Decide"), "\(report)")
    let command = try #require(report.firstMatch(of: /\n  (assay repair m [^|\n]*)/), "\(report)").1
    try #require(try folder.run(String(command)).status == 1)
    #expect(try folder.start("m").keys() == currentKeys)
  }

  @Test func `a damaged member without its id is not counted to the abandoned history`() throws {
    try restoreAndDamage()
    try folder.run("rm -r m/member/wal")
    let report = try folder.run("assay verify -v m backups old").output
    try #require(
      report.contains(/history  (m and backups\/3.db|backups\/3.db and m):/),
      "\(report)"
    )
    #expect(report.contains(/\slast\n +new0\n/), "\(report)")
    let command = try #require(report.firstMatch(of: /`(assay repair m .*?)`/), "\(report)").1
    try #require(try folder.run("\(command) --output new --accept-loss").status == 1)
    #expect(try folder.start("new").keys() == currentKeys)
  }

  @Test func `a copy from before a restore with a bump does not replace the damaged member`() throws
  {
    var server = try folder.start("old")
    try put(names("shared", 3), on: server)
    try server.control("snapshot", "save", folder.path("origin.db"))
    try put(names("old", 20), on: server)
    try server.control("del", "--prefix", "old")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run(
      "assay restore origin.db --data-dir m --bump-revision 1000000000 --mark-compacted"
    )
    server = try folder.start("m")
    try put(names("new", 8), on: server)
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("rm -r m/member/wal")
    try folder.zeroPages(of: "m", with: "new7-")
    let wrong = try folder.run("assay repair old m")
    #expect(wrong.status == 4 && wrong.output.contains("m has later writes"), "\(wrong)")
    let report = try folder.run("assay verify -v old m").output
    let command = try #require(report.firstMatch(of: /`(assay repair m .*?)`/), "\(report)").1
    try #require(try folder.run("\(command) --output new --accept-loss").status == 1)
    // The damaged leaf has up to four keys.
    #expect(
      try Set(folder.start("new").keys()).isSuperset(of: names("new", 4) + names("shared", 3))
    )
  }

  @Test func `snapshot files from before a restore prove no entry of a sound member`() throws {
    var server = try folder.start("old", options: ["--snapshot-count", "5"])
    try put(names("key", 14), on: server)
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
    server = try folder.start("m")
    try put(["later"], on: server)
    try server.control("snapshot", "save", folder.path("later.db"))
    server.kill()
    let report = try folder.run(
      "cp old/member/snap/*.snap m/member/snap && assay verify -v m later.db"
    )
    #expect(report.status == 0 && !report.output.contains("lacks entries"), "\(report)")
    for line in ["assay verify m", "assay repair m", "assay repair m later.db"] {
      let run = try folder.run(line)
      #expect(run.status == 0 && !run.output.contains("LOSES entries"), "\(line): \(run)")
    }
  }

  @Test func `an old copy is not said to have all entries if a snapshot file is later`() throws {
    let server = try folder.start("m", options: ["--snapshot-count", "5"])
    try put(names("kept", 6), on: server)
    try server.control("snapshot", "save", folder.path("commit.db"))
    try folder.run("cp -a m old")
    try put(names("lost", 14), on: server)
    server.kill()
    try folder.cutLog(of: "m", before: "kept3-")
    try folder.run("rm m/member/snap/db")
    let report = try folder.run("assay verify -v m old").output
    try #require(!report.contains("no committed entry is missing"), "\(report)")
    let step = try #require(
      report.firstMatch(of: /(?s)LOSES entries.*?\n  (assay repair m old [^|\n]*)/),
      "\(report)"
    )
    try #require(try folder.run(String(step.1)).status == 1)
    #expect(try folder.start("m").keys() == names("kept", 6))
  }

  @Test func `a second repair that gets back a value which the first one lost is not proven`()
    throws
  {
    var server = try folder.start("m")
    try put(names("first", 6), on: server)
    try server.control("put", "first0", value("again"))
    try put(names("second", 6), on: server)
    try server.control("snapshot", "save", folder.path("before.db"))
    server.kill()
    try folder.zeroPages(of: "m", with: "again-")
    try folder.zeroLog(of: "m", from: "first1-", to: "second4-")
    try #require(try folder.run("assay repair m --in-place --accept-loss").status == 1)
    server = try folder.start("m")
    try put(names("third", 6), on: server)
    let served = try server.control("get", "first0")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    for text in ["first2-", "first4-", "second0-", "second2-"] {
      try folder.zeroPages(of: "m", with: text)
    }
    let repair = try folder.run("assay repair m before.db --output new --accept-loss -w json")
    try #require(repair.status == 1, "\(repair)")
    try #require(try folder.start("new").control("get", "first0") != served)
    #expect(repair.output.contains(#""proof":{"grade":"unproven""#), "\(repair)")
  }
}
