import Foundation
import TestRunning
import Testing
import ToolDriver

/// `verify` passes no member that lacks writes, and accuses no healthy one.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct CleanVerdictTests {
  private static let quick = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// Starts `assayd` as the only member `m1`, in the place of a release that no registry has.
  private func startEmulating(_ version: String, _ options: String) throws -> PeerCluster {
    let cluster = PeerCluster(.v3_5, in: folder.path(""), names: ["m1"])
    let (client, peer) = (cluster.members[0].clientURL, cluster.members[0].peerURL)
    try cluster.run(
      server: "'\(Tool.path(of: "assayd"))' --etcd-version \(version) --name m1 --data-dir m1"
        + " --listen-client-urls \(client) --advertise-client-urls \(client)"
        + " --listen-peer-urls \(peer) --initial-advertise-peer-urls \(peer)"
        + " --initial-cluster m1=\(peer) \(options)",
      for: 0
    )
    try cluster.waitForLeader(0)
    return cluster
  }

  private func putV2Key(through server: Peer) throws {
    let control = "ETCDCTL_API=2 '\(server.program("etcdctl"))' --endpoints \(server.endpoint)"

    try #require(try folder.run("\(control) set /leader a").status == 0)
  }

  /// Returns the forecast of `verify` in one line.
  private func forecast(_ name: String) throws -> String {
    let words = try folder.run("assay verify -v \(name)").output.split(
      whereSeparator: \.isWhitespace
    )
    return words.joined(separator: " ")
  }

  /// Ends a WAL with its last change of members, as a crash before the commit of that entry does.
  private func cutAfterLastChange(of name: String) throws {
    let end = "awk '/ conf change / { end = $2 + $3 } END { print end }'"
    let cut = "truncate -s $(assay wal dump \(name) | \(end)) \(name)/member/wal/*.wal"
    try #require(try folder.run(cut).status == 0)
  }

  @Test func `a damaged received database still shows that the one beside it is old`() throws {
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    let options = Self.quick + ["--snapshot-count", "10"]
    try cluster.start(0, 1, 2, options: options)
    try cluster.putAndBackUp("shared")
    cluster.kill()
    try cluster.start(0, 1, options: options)
    let padding = String(repeating: "v", count: 500)
    for number in 10..<50 { try cluster.control(0, "put", "key\(number)", padding) }
    try cluster.commitAndKill(0, 1)
    // The link keeps the file that the rename replaces. After a restart, a leader sends a snapshot.
    try cluster.run("ln m3/member/snap/db old")
    try cluster.start(0, 1, 2, options: options)
    try cluster.commitAndKill(0, 1, 2)
    try cluster.run("! test old -ef m3/member/snap/db")
    try folder.zeroPages(of: "m3", with: "key30")
    try cluster.run(
      "cd m3/member/snap && last=$(ls *.snap | tail -1) && mv db ${last##*-}.db"
        + " && mv ../../../old db"
    )
    let report = try folder.run("assay verify m3 -w json")
    #expect(report.status == 4 && report.output.contains("snap.received-unused"), "\(report)")

    try cluster.run("truncate -s 100 m3/member/snap/*.snap.db")
    let unread = try folder.run("assay verify m3 -w json")
    #expect(unread.output.contains("snap.received-unreadable"), "\(unread)")
  }

  @Test(arguments: Release.allCases)
  func `writes that only the file of a defragmentation has are an error, which names that file`(
    release: Release
  ) throws {
    let folder = try OutageFolder(release)
    var server = try folder.start("m")
    try server.control("put", "early", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    // A copy that has nothing more is only left over.
    try folder.run("cp -a m before && cp m/member/snap/db before/member/snap/db.tmp.1")
    #expect(try folder.verify("before").status == 0)

    server = try folder.start("m")
    try server.control("defrag")
    try server.control("put", "late", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("mv m/member/snap/db before/member/snap/db.tmp.1 && rm -r m && mv before m")
    let report = try folder.run("assay verify -v m")
    #expect(report.status == 4 && report.output.contains("do not start etcd"), "\(report)")
    #expect(report.output.contains("  assay repair m m/member/snap/db.tmp.1 "), "\(report)")
    let repair = try folder.repair("m", "m/member/snap/db.tmp.1", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys() == ["early", "late"])
  }

  @Test(arguments: ["true", "rm m1/member/snap/*.snap"])
  func `an addition that 3-7 has refused after a snapshot adds no member`(change: String) throws {
    let cluster = try startEmulating("3.7.1", "--snapshot-count 5")
    for number in 0..<8 { try cluster.control(0, "put", "key\(number)", "value") }
    #expect(throws: PeerError.self) {
      try cluster.control(0, "member", "add", "twin", "--peer-urls", cluster.members[0].peerURL)
    }
    try cluster.commitAndKill(0)
    try cluster.run(change)
    let report = try folder.verify("m1")
    #expect(report.status == 0 && report.output.hasSuffix("clean\n"), "\(report)")
  }

  @Test func `a bump that ends below a finished compaction is no damage`() throws {
    var server = try folder.start("old")
    try server.control("put", "kept", "value")
    for _ in 0..<4 {
      try server.control("put", "lock", "value")
      try server.control("del", "lock")
    }
    // 3.5.1 removes the tombstone of revision 10, so a bump counts from revision 2.
    try server.control("compact", "--physical", "10")
    try server.control("snapshot", "save", folder.path("b.db"))
    server.kill()
    let restore = "snapshot restore b.db --data-dir m --bump-revision 3 --mark-compacted"
    try #require(try folder.run("'\(Release.newest.program("etcdutl"))' \(restore)").status == 0)
    for key in ["", "first", "second"] {
      if !key.isEmpty {
        server = try folder.start("m")
        try server.control("put", key, "value")
        try server.control("snapshot", "save", folder.path("commit.db"))
        server.kill()
      }
      let report = try folder.run("assay verify -v m --fail-on warning")
      #expect(report.status == 0, "\(report)")
    }
    #expect(try folder.start("m").facts().revision == 12)
  }

  @Test func `every form of an export says that it leaves out the keys of the v2 API`() throws {
    let folder = try OutageFolder(.v3_4)
    let server = try folder.start("m", options: ["--enable-v2"])
    try putV2Key(through: server)
    server.kill()
    for form in ["json", "json --prefix /l", "etcdctl", "files --output keys", "db --output b.db"] {
      let run = try Tool.shell("cd '\(folder.path(""))' && \"$ASSAY\" export m --as \(form)")
      #expect(run.status == 0 && run.errors.contains("leaves out 1 key of the v2 API"), "\(run)")
    }
  }

  @Test func `a member that 3-6 serves without its check of the v2 store has no error`() throws {
    let older = try OutageFolder(.v3_4)
    let first = try older.start("m1", options: ["--enable-v2"])
    try putV2Key(through: first)
    first.kill()
    let second = try Peer(.v3_5, data: older.path("m1"), options: ["--snapshot-count", "5"])
    for number in 0..<12 { try second.control("put", "key\(number)", "value") }
    try second.control("snapshot", "save", folder.path("commit.db"))
    second.kill()
    try folder.run("mv '\(older.path("m1"))' m1")
    #expect(try folder.run("assay preflight m1 --to 3.6").status == 4)

    let cluster = try startEmulating("3.6.13", "--v2-deprecation write-only-skip-check")
    let status = "etcdctl --endpoints \(cluster.members[0].clientURL) snapshot save commit.db"
    try cluster.run(
      "for _ in $(seq 100); do \(status) && assay bolt get commit.db cluster clusterVersion --raw"
        + " | grep -q 3.6 && exit; sleep 0.3; done; false"
    )
    cluster.kill()
    let report = try folder.verify("m1")
    #expect(report.status == 0, "\(report)")
    #expect(try forecast("m1").contains("(with --v2-deprecation write-only-skip-check)"))
  }

  @Test func `a voter whose addition the next start commits is needed for the quorum`() throws {
    let server = try folder.start("m")
    try server.control("put", "key", "value")
    try server.control("snapshot", "save", folder.path("b.db"))
    try server.control("member", "add", "new", "--peer-urls", "http://127.0.0.1:\(Ports.takeTwo())")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("head -c -32 b.db >m/member/snap/db")
    try cutAfterLastChange(of: "m")
    let report = try folder.run("assay verify m -w json")
    #expect(report.output.contains("member.voters-never-started"), "\(report)")
    let repair = try folder.run("assay repair m --alone --in-place --accept-loss")
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("m").keys() == ["key"])
  }

  @Test func `a forecast does not count on a member whose removal the start commits`() throws {
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: Self.quick + ["--strict-reconfig-check=false"])
    try cluster.putAndBackUp("shared")
    let control = "etcdctl --endpoints \(cluster.members[0].clientURL)"
    try cluster.run(
      "\(control) member remove $(\(control) member list | grep ', m3,' | cut -d, -f1)"
        + " && until \(control) put later value; do :; done"
    )
    try cluster.commitAndKill(0)
    try cluster.run("head -c -32 shared0.db >m1/member/snap/db")
    try cutAfterLastChange(of: "m1")
    let text = try forecast("m1")
    #expect(text.contains("1 of them not among those being removed"), "\(text)")
  }
}
