import TestRunning
import TestSupport
import Testing
import ToolDriver

/// An operator has wiped, forced or restored some of three members before asking for help.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct WipedMembersTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]
  private let folder: OutageFolder
  private let cluster: PeerCluster

  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: Self.options + ["--backend-batch-interval", "1h"])
    try cluster.putAndBackUp("shared")
  }

  private func assay(_ words: String) throws -> Run {
    try folder.run("assay \(words)")
  }

  @Test func `a key that the other history has yet to apply is not listed as only here`() throws {
    for key in ["pending", "next", "last"] { try cluster.control(0, "put", key, "value") }
    for place in 1...2 { try cluster.control(place, "get", "last") }
    cluster.kill()
    // The histories fork only if the forced member lacks a write; a kill does not always lose one.
    try folder.cutLog(of: "m1", before: "last")
    try cluster.start(0, options: Self.options + ["--force-new-cluster"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "forced", "value")
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    cluster.kill()
    let report = try assay("verify -v m1 m2 m3")
    #expect(
      report.output.contains(/\n +forced\n/) && !report.output.contains(/\n +pending\n/),
      "\(report)"
    )
    try cluster.start(1, 2, options: Self.options)
    #expect(try cluster.keys(1) == ["shared", "pending", "next", "last"])
  }

  @Test func `directories that etcd has refused to bootstrap again are an error`() throws {
    cluster.kill(0, 1)
    try cluster.run("rm -r m1 m2")
    for place in 0...1 {
      try cluster.start(place, options: Self.options)
      #expect(throws: PeerError.self) { try cluster.waitForLeader(place) }
    }
    cluster.kill()
    let report = try assay("verify -v m1 m2 m3")
    #expect(
      report.status == 4 && report.output.contains("`assay repair m3 m1 m2 --alone`"),
      "\(report)"
    )
    let repair = try assay("repair m1 m2 m3")
    #expect(repair.output.contains("assay verify m1 m2 m3"), "\(repair)")
    try cluster.run("assay repair m3 m1 m2 --alone --in-place --accept-loss")
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["shared"])
  }

  /// Puts the key `late` while `m1` is down, and then kills the cluster.
  private func putWithoutFirst() throws {
    cluster.kill(0)
    try cluster.run(
      "until etcdctl --endpoints \(cluster.members[1].clientURL) put late 1; do :; done"
    )
    for place in 1...2 {
      try cluster.control(place, "get", "late")
      try cluster.control(place, "snapshot", "save", folder.path("commit.db"))
    }
    cluster.kill()
  }

  /// Starts a member alone on an empty directory, until it has written its bootstrap entries.
  private func wipe(_ place: Int) throws {
    let name = cluster.members[place].name
    try cluster.run("rm -r \(name)")
    try cluster.start(place, options: Self.options)
    try cluster.run(
      "timeout 60 bash -c 'until assay verify \(name) | grep -q \"of 3\"; do sleep 0.1; done'"
        .replacing("assay", with: Tool.path)
    )
    cluster.kill()
  }

  @Test func `beside a wiped quorum, the last member is not said to have every entry`() throws {
    try putWithoutFirst()
    for place in 1...2 { try wipe(place) }
    let report = try assay("verify -v m1 m2 m3")
    #expect(report.status == 4 && report.output.contains("may lack entries after"), "\(report)")
    #expect(!report.output.contains("has every entry"), "\(report)")
    try cluster.run("assay repair m1 m2 m3 --alone --output new --accept-loss")
    #expect(try folder.start("new").keys() == ["shared"])
  }

  @Test func `a lagging member beside a backup is not said to have every entry`() throws {
    try putWithoutFirst()
    let report = try assay("verify -v m1 shared0.db").output
    #expect(report.contains("has all that these files show"), "\(report)")
    #expect(try assay("verify -v m2 m3").output.contains("has every entry"))
  }

  @Test func `a wiped member and a lagging one are not a history to choose`() throws {
    try putWithoutFirst()
    try wipe(1)
    let recovery = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    try #require(recovery.summary.hasPrefix("Repair m2,"), "\(recovery.summary)")
    try cluster.carryOut(recovery.steps.map(\.command))
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == ["shared", "late"])
  }

  @Test func `a member that was started on an empty directory does not complete a quorum`() throws {
    try putWithoutFirst()
    try wipe(1)
    let report = try assay("verify -v m1 m2")
    #expect(report.status == 4 && report.output.contains("N5  error   m2"), "\(report)")
    let command = try #require(report.output.firstMatch(of: /`(assay repair m1 .*?)`/), "\(report)")
    #expect(try folder.run(String(command.1)).output.contains("LOSES perhaps the last writes"))
    let repair = try assay("repair m2 m1")
    #expect(repair.status == 4 && repair.output.contains("assay verify m2 m1"), "\(repair)")
    // etcd serves on the two, without the acknowledged write.
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == ["shared"])
  }

  @Test func `a wiped member that panics with tocommit is not told to start again`() throws {
    // No database has committed this write, so a repair that copies one would panic again.
    try cluster.control(0, "put", "pending", "value")
    try cluster.control(2, "get", "pending")
    // The panic needs a leader with an old match index for m3. After an election, m3 catches up
    // instead, so try again.
    let hasPanicked = try (0..<5).contains { _ in
      cluster.kill(2)
      try cluster.run("rm -r m3")
      try cluster.start(2, options: Self.options + ["--initial-cluster-state", "existing"])
      guard case .failure = Result(catching: { try cluster.waitForLeader(2) }) else { return false }
      return try folder.run("test -d m3/member/wal").status == 0
    }
    try #require(hasPanicked)
    let beside = try assay("repair m3 m1")
    #expect(beside.status == 4 && !beside.output.contains("the only voter of"), "\(beside)")
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    try #require(comparison.findings.map(\.id) == ["N5"])
    #expect(comparison.recovery.steps.contains { $0.command.contains(" m3 ") })
    try cluster.run("assay repair m3 m1 m2 --in-place")
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["shared", "pending"])
  }

  @Test func `the offered repair works if every member has only its snapshot files`() throws {
    try cluster.run(
      "for i in $(seq 110); do etcdctl --endpoints \(cluster.members[0].clientURL) put shared $i; done"
    )
    try cluster.putAndBackUp("last")
    cluster.kill()
    try cluster.run("rm m?/member/wal/* m?/member/snap/db")
    let report = try assay("verify -v m1 m2 m3 last0.db").output
    let command = try #require(report.firstMatch(of: /`(assay repair m1 .*?)`/), "\(report)").1
      .replacing("NAME=URL", with: "m1=\(cluster.members[0].peerURL)")
    let repair = try folder.run("\(command) --output new --accept-loss")
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").keys() == ["last", "shared"])
  }

  @Test func `members that only wait to join are not clean beside a backup`() throws {
    cluster.kill()
    try cluster.run("rm -r m1 m2 m3")
    for place in 0...2 {
      try cluster.start(place, options: ["--initial-cluster-state", "existing"])
      #expect(throws: PeerError.self) { try cluster.waitForLeader(place) }
      cluster.kill()
    }
    let report = try assay("verify -v m1 m2 m3 shared0.db")
    #expect(report.status == 4, "\(report)")
    let restore = try #require(report.output.firstMatch(of: /`(assay restore .*?)`/), "\(report)")
    try cluster.run(String(restore.1))
    #expect(try folder.start("NEW").keys() == ["shared"])
  }

  @Test(arguments: [false, true])
  func `beside two wiped members, one without a WAL goes on with its keys`(hasSnapshot: Bool) throws
  {
    if hasSnapshot { try restartWithSnapshots() }
    try cluster.putAndBackUp("later")
    cluster.kill()
    for place in 0...1 { try wipe(place) }
    try cluster.run("rm -r m3/member/wal")
    let report = try assay("verify -v m1 m2 m3 shared0.db").output
    let command = try #require(report.firstMatch(of: /`(assay repair .*?)`/), "\(report)").1
      .replacing("NAME=URL", with: "m3=\(cluster.members[2].peerURL)")
    try cluster.run("\(command) --output new --accept-loss")
    #expect(try folder.start("new").keys() == ["later", "shared"])
  }

  @Test func `a new cluster of two does not replace the member that has all keys`() throws {
    cluster.kill()
    try cluster.run("rm -r m1/member/wal m2 m3")
    // Restart until the last index of the new WALs is above the consistent index of m1.
    for _ in 0..<4 {
      try cluster.start(1, 2, options: Self.options)
      #expect(try cluster.keys(1).isEmpty)
      cluster.kill()
    }
    let advice = try assay("verify -v m1 m2 m3").output
    let restore = try #require(advice.firstMatch(of: /`(assay restore .*?)`/), "\(advice)")
    try cluster.run("\(restore.1) --accept-loss")
    #expect(try folder.start("NEW").keys() == ["shared"])
  }

  @Test func `one write into new WALs does not make a backup better than the databases`() throws {
    try cluster.putAndBackUp("later")
    try cluster.run(
      "for i in $(seq 20); do etcdctl --endpoints \(cluster.members[0].clientURL) put later $i; done"
    )
    try cluster.putAndBackUp("last")
    cluster.kill()
    try cluster.run("rm -r m?/member/wal")
    for isLast in [false, true] {
      try cluster.start(0, 1, 2, options: Self.options)
      try cluster.waitForLeader(0)
      // etcd skips this write, because its database counts the entry as applied.
      if isLast { _ = try? cluster.control(0, "put", "skipped", "x", "--command-timeout", "1s") }
      cluster.kill()
    }
    let report = try assay("verify -v m1 m2 m3 later0.db").output
    #expect(!report.contains(/Option 1 .*restore later0.db/), "\(report)")
    let command = try #require(report.firstMatch(of: /`(assay repair .*?)`/), "\(report)").1
    try cluster.run("\(command) --output new --accept-loss")
    #expect(try folder.start("new").keys() == ["last", "later", "shared"])
  }

  @Test func `a named backup does not hide the keys of a member that was restored from it`() throws
  {
    try cluster.putAndBackUp("later")
    cluster.kill()
    let all = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for (member, backup) in zip(cluster.members, ["shared0.db", "later0.db", "shared0.db"]) {
      try cluster.run(
        "rm -r \(member.name) && etcdutl snapshot restore \(backup) --data-dir \(member.name) "
          + "--name \(member.name) --initial-cluster \(all) --initial-advertise-peer-urls \(member.peerURL)"
      )
    }
    let report = try assay("verify -v m1 m2 m3 shared0.db later0.db")
    #expect(report.status == 4 && report.output.contains(/\n +later\n/), "\(report)")
    try cluster.start(0, 1, 2, options: Self.options)
    #expect(try cluster.keys(0) == ["shared"] && cluster.keys(1) == ["shared", "later"])
  }

  /// Restarts all members with a low `--snapshot-count`, and writes until they have `.snap` files.
  private func restartWithSnapshots() throws {
    cluster.kill()
    try cluster.start(0, 1, 2, options: Self.options + ["--snapshot-count", "5"])
    try cluster.waitForLeader(0)
    for number in 0..<25 { try cluster.control(0, "put", "shared", "\(number)") }
    try cluster.putAndBackUp("shared")
  }

  @Test func `an empty cluster beside the snapshot files of its members is an error`() throws {
    try restartWithSnapshots()
    cluster.kill()
    try cluster.run("rm -r m?/member/wal m?/member/snap/db")
    try cluster.start(0, 1, 2, options: Self.options)
    #expect(try cluster.keys(0).isEmpty)
    cluster.kill()
    let report = try assay("verify -v m1 m2 m3")
    #expect(report.status == 4 && report.output.contains("a new, empty cluster"), "\(report)")
    let advice = try assay("verify -v m1 m2 m3 shared0.db").output
    let restore = try #require(advice.firstMatch(of: /`(assay restore .*?)`/), "\(advice)")
    try cluster.run(String(restore.1))
    #expect(try folder.start("NEW").keys() == ["shared"])
  }

  @Test func `members in subfolders are pointed out before one goes on alone`() throws {
    cluster.kill()
    try cluster.run("mkdir -p copies/h2 copies/h3 && mv m2 copies/h2 && mv m3 copies/h3")
    try cluster.run("mv shared?.db copies")
    let report = try assay("verify -v m1 copies").output
    #expect(report.contains("First verify with copies/h2/m2 and copies/h3/m3 too"), "\(report)")
    let named = try assay("verify -v m1 copies copies/h2/m2 copies/h3/m3")
    #expect(named.status == 0 && named.output.contains("\nStart m1, "), "\(named)")
  }

  @Test func `a quorum that has begun anew without any key is not recommended`() throws {
    cluster.kill()
    try cluster.run("rm -r m1 m2")
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0).isEmpty)
    cluster.kill()
    let report = try assay("verify -v m1 m2 m3")
    #expect(report.output.contains("before. For m3: `assay repair m3 --alone`"), "\(report)")
    #expect(!report.output.contains("needs no repair"), "\(report)")
  }

  @Test func `a repair does not say to start a member that was restored apart from the others`()
    throws
  {
    for number in 0..<8 { try cluster.control(0, "put", "key\(number)", "old \(number)") }
    try cluster.putAndBackUp("saved")
    try cluster.control(1, "put", "key0", "new")
    try cluster.putAndBackUp("later")
    cluster.kill()
    let url = cluster.members[0].peerURL
    try cluster.run(
      "rm -r m1 && etcdutl snapshot restore saved0.db --data-dir m1 --name m1"
        + " --initial-cluster m1=\(url) --initial-advertise-peer-urls \(url)"
    )
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try cluster.control(0, "get", "key0", "--print-value-only") == "old 0\n")
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    cluster.kill()
    let run = try assay("repair m1 m2 m3 --in-place")
    #expect(run.status == 4 && run.output.contains("not repaired"), "\(run)")
  }

  @Test func `the replacement of a member without a database logs in if its WAL turns auth on`()
    throws
  {
    for words in ["user add root:x", "user grant-role root root", "auth enable"] {
      try cluster.run("etcdctl --endpoints \(cluster.members[0].clientURL) \(words)")
    }
    try cluster.control(0, "--user", "root:x", "put", "lost", String(repeating: "x", count: 9_000))
    try cluster.control(0, "--user", "root:x", "put", "last", "value")
    cluster.kill(0)
    try cluster.run(
      "rm m1/member/snap/db; f=$(ls m1/member/wal/*.wal); at=$(head -c 99999 $f | grep -abo xxxxx"
        + " | head -n 1 | cut -d: -f1); printf y | dd of=$f bs=1 seek=$at conv=notrunc"
    )
    let report = try assay("verify -v m1")
    #expect(report.output.contains(/assay member replace m1 .*--user=root/), "\(report)")
  }
}
