import TestRunning
import Testing
import ToolDriver

/// `m1` and `m2` are rolled back, and only the files of `m3` show the later writes.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LaterCommitsTests {
  private static let options = [
    "--snapshot-count", "8", "--heartbeat-interval", "50", "--election-timeout", "500",
  ]
  private static let later = (10..<30).map { "later\($0)" }
  private let scratch: Scratch
  private let cluster: PeerCluster

  /// Keeps the last files of `m1` as `current`, and the earlier ones of `m3` as `old3`.
  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.options)
    for _ in 0..<4 { try cluster.control(0, "put", "first", String(repeating: "v", count: 500)) }
    try cluster.putAndBackUp("first")
    try cluster.run("for n in 1 2 3; do cp -a m$n old$n; done")
    for key in Self.later.dropLast() { try cluster.control(0, "put", key, "value of \(key)") }
    try cluster.putAndBackUp("later29")
    cluster.kill()
    try cluster.run("mv m1 current && rm -r m2 && mv old1 m1 && mv old2 m2")
  }

  private func assay(_ arguments: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(arguments)")
  }

  /// Runs the repair that `verify` prints for `m3`, starts `m3`, and returns its keys.
  private func keysOfThirdAlone() throws -> Set<String> {
    let plan = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery
    let printed = plan.summary.firstMatch(of: /`(assay repair m3 [^`]*)`/)
    try cluster.run(try #require(printed, "\(plan.summary)").1 + " --in-place --accept-loss")
    try cluster.start(2, options: Self.options)
    try cluster.waitForLeader(2)
    return try cluster.keys(2)
  }

  @Test(arguments: [
    "rm -r m3/member/wal m3/member/snap/db",
    "cp old3/member/wal/* m3/member/wal && cp old3/member/snap/db m3/member/snap",
  ])
  func `a snapshot file alone shows that a quorum has lost writes`(damage: String) throws {
    try cluster.run(damage)
    let report = try assay("verify -v m1 m2 m3")
    #expect(report.status == 4 && report.output.contains("N3  error   m3"), "\(report)")
    #expect(report.output.contains("To go on without them: "), "\(report)")
    #expect(try assay("repair m1 m2 m3 --alone --output new").status == 4)
    #expect(try !assay("verify -v current m2 m3").output.contains("none of these"))
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == ["first"])
  }

  @Test func `the last rows of a damaged database are salvaged, and not set aside`() throws {
    // Without its root pages, the database has no consistent index.
    try cluster.run(
      """
      cd m3/member && rm -r wal snap/*.snap &&
      for at in $(grep -abo consistent_index snap/db | cut -d: -f1); do
        dd if=/dev/zero of=snap/db bs=4096 seek=$((at / 4096)) count=1 conv=notrunc
      done
      """
    )
    let other = try assay("repair m1 m2 m3 --alone --output new -w json")
    #expect(other.status == 4 && Self.later.allSatisfy(other.output.contains), "\(other)")
    #expect(try assay("repair m3 m1 m2 --output new").status == 4)
    #expect(try keysOfThirdAlone() == Set(Self.later + ["first"]))
  }

  @Test func `the snapshot files from before a restore show no loss of the new cluster`() throws {
    try cluster.run("rm -r m1 m2 m3/member/wal")
    let urls = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for member in cluster.members.prefix(2) {
      try cluster.run(
        "etcdutl snapshot restore later290.db --name \(member.name) --data-dir \(member.name)"
          + " --initial-cluster \(urls) --initial-advertise-peer-urls \(member.peerURL)"
      )
    }
    try cluster.start(0, 1, options: Self.options)
    try cluster.control(0, "put", "restored", "value")
    #expect(try cluster.keys(1) == Set(Self.later + ["first", "restored"]))
    try cluster.commitAndKill(0, 1)
    let summary = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery.summary
    #expect(summary.hasPrefix("Start m1 and m2"), "\(summary)")
  }

  @Test func `the entries before a cut are kept, if no other member has them`() throws {
    // With a wiped member, `m1` is the only sound one.
    try cluster.run("rm -r m2")
    try cluster.start(1, options: Self.options)
    try cluster.run(
      "timeout 60 sh -c 'until grep -qs peerURLs m2/member/snap/db; do sleep 0.1; done'"
    )
    cluster.kill()
    try cluster.run(
      """
      set -- m3/member/wal/*.wal && truncate -s $(grep -abo -m 1 later20 $1 | head -n 1 | cut -d: -f1) $1 &&
      rm -r m3/member/snap && cp -a old3/member/snap m3/member
      """
    )
    #expect(try assay("verify -v m1 m2 m3").output.contains("LOSES perhaps"))
    let plan = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery
    let printed = try #require(plan.summary.firstMatch(of: /`(assay repair m(\d) [^`]*)`/))
    let place = (Int(printed.2) ?? 0) - 1
    try cluster.run(printed.1 + " --in-place --accept-loss")
    try cluster.start(place, options: Self.options)
    try cluster.waitForLeader(place)
    #expect(try cluster.keys(place) == Set(Self.later.prefix(10) + ["first"]))
  }
}
