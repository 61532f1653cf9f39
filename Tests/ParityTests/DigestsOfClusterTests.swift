import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Tests of rolled-back clusters in which some members are running or are given as digests.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DigestsOfClusterTests {
  private static let options = [
    "--snapshot-count", "8", "--heartbeat-interval", "50", "--election-timeout", "500",
  ]
  private static let all = Set((10..<22).map { "later\($0)" } + ["first"])
  private let scratch: Scratch
  private let cluster: PeerCluster

  /// Keeps the files with only the first key as `old1` to `old3`; `later210.db` has all keys.
  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    let ssh =
      "#!/bin/sh\nwhile [ \"${1#-}\" != \"$1\" ]; do shift 2; done\nshift; exec sh -c \"$*\"\n"
    _ = try scratch.write(["ssh": Array(ssh.utf8)], below: "bin")
    try cluster.run("chmod +x bin/ssh && ln -s '\(Tool.path)' bin/assay")
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("first")
    try cluster.run("for n in 1 2 3; do cp -a m$n old$n; done")
    for number in 10..<21 { try cluster.control(0, "put", "later\(number)", "value \(number)") }
    try cluster.putAndBackUp("later21")
    cluster.kill()
  }

  private func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && PATH=$PWD/bin:$PATH && \(line)")
  }

  private func rollBack(_ numbers: String) throws {
    try cluster.run("for n in \(numbers); do rm -r m$n && mv old$n m$n; done")
  }

  private func writeDigests() throws {
    _ = try run("for m in m1 m2 m3; do assay digest --with-errors $m $m.digest; done")
  }

  /// Starts one member, which answers no client, and waits until it has opened its WAL.
  private func startWithoutQuorum(_ place: Int) throws {
    try cluster.run("rm -f m\(place + 1)/member/wal/*.tmp")
    try cluster.start(place, options: Self.options)
    try cluster.run(
      "timeout 60 sh -c 'until ls m\(place + 1)/member/wal/*.tmp; do sleep 0.1; done'"
    )
  }

  /// Runs the printed `repair --alone` of a member, and returns the keys that it then serves.
  private func keys(afterRepairIn report: Run, of place: Int) throws -> Set<String> {
    let printed = try #require(report.output.firstMatch(of: /`(assay repair [^`]*)`/), "\(report)")
    let repair = try run(printed.1 + " --output new --accept-loss")
    try #require(repair.status == 1, "\(repair)")
    try cluster.run("rm -r m\(place + 1) && mv new m\(place + 1)")
    try cluster.start(place, options: Self.options)
    try cluster.waitForLeader(place)
    return try cluster.keys(place)
  }

  @Test(arguments: ["m1 m2.digest m3.digest", "m1.digest m2.digest m3.digest"])
  func `a backup that is later than the digests leads to a repair that keeps its keys`(
    paths: String
  ) throws {
    try rollBack("1 2 3")
    try writeDigests()
    let report = try run("assay verify -v \(paths) later210.db")
    #expect(report.status == 4, "\(report)")
    #expect(try keys(afterRepairIn: report, of: 0) == Self.all)
  }

  @Test func `the printed repair reads the member whose digest shows the last writes`() throws {
    try rollBack("1 2")
    try cluster.run("rm -r m3/member/wal")
    try writeDigests()
    #expect(try run("assay repair m1 m2 m3.digest --alone --output new").status == 4)
    #expect(try keys(afterRepairIn: run("assay verify -v m1 m2 m3.digest"), of: 0) == Self.all)
  }

  @Test func `snapshot files show lost writes in a digest, and beside a running member`() throws {
    try rollBack("1 2")
    try cluster.run("rm -r m3/member/wal m3/member/snap/db")
    try writeDigests()
    try startWithoutQuorum(0)
    for paths in ["m1.digest m2.digest m3.digest", "m1 m2 m3"] {
      let report = try run("assay verify -v \(paths)")
      #expect(report.status == 4 && report.output.contains("To go on without them"), "\(report)")
    }
    try cluster.start(1, options: Self.options)
    try cluster.waitForLeader(1)
    #expect(try cluster.keys(1) == ["first"])
  }

  @Test(arguments: [0, 2])
  func `a rolled-back quorum is an error, also if one member runs`(place: Int) throws {
    try rollBack("1 2")
    try startWithoutQuorum(place)
    let report = try run("assay verify -v m1 m2 m3")
    #expect(report.status == 4 && !report.output.contains("\nPlan "), "\(report)")
    #expect(report.output.contains(/m[12] and m[12]: up to .* no key of its own/), "\(report)")
    cluster.kill()
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == ["first"])
  }

  @Test func `digests are members also beside a directory without a WAL`() throws {
    try cluster.run("rm -r m3/member/wal")
    try writeDigests()
    for paths in ["m1.digest m2 m3", "m3 m1.digest m2.digest"] {
      let summary = try run("assay verify -v \(paths)").output
      #expect(summary.contains("then replace m3: nothing is lost"), "\(paths): \(summary)")
    }
    try cluster.start(0, 1, options: Self.options)
    #expect(try cluster.keys(0) == Self.all)
  }

  @Test func `the digests of running members may be older than a backup`() throws {
    try cluster.start(0, 1, 2, options: Self.options)
    try writeDigests()
    try cluster.putAndBackUp("newest")
    for paths in ["m1.digest m2.digest m3.digest", "m1 m2.digest m3.digest"] {
      let report = try run("assay verify -v \(paths) newest0.db")
      #expect(report.status == 0, "\(paths): \(report)")
    }
  }

  @Test func `digests from a rolling restart are no error of a running member`() throws {
    try writeDigests()
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("newest")
    let report = try run("assay verify -v m1 m2.digest m3.digest")
    #expect(report.status == 0, "\(report)")
  }

  @Test func `a member that stops after the running quorum was read is no error`() throws {
    // Locked copies are what `verify` has of members that it has read before `m3` went on.
    try rollBack("1 2")
    let report = try run("flock m1/member/snap/db flock m2/member/snap/db assay verify -v m1 m2 m3")
    #expect(report.status == 0 && report.output.contains("running members"), "\(report)")
    #expect(!report.output.contains("set-aside"), "\(report)")
  }

  @Test func `an election after a rollback does not hide the writes of a backup`() throws {
    try rollBack("1 2 3")
    try cluster.start(0, 1, 2, options: Self.options)
    try #require(try cluster.keys(0) == ["first"])
    try cluster.commitAndKill(0, 1, 2)
    let idle = try run("assay verify -v m1 m2 m3 later210.db")
    #expect(idle.status == 4 && idle.output.contains("assay restore later210.db"), "\(idle)")
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("other")
    cluster.kill()
    let written = try run("assay verify -v m1 m2 m3 later210.db")
    #expect(!written.output.contains("no committed entry is missing"), "\(written)")
  }

  @Test func `a recovery replaces the files of the only member without a WAL, too`() throws {
    try rollBack("1")
    try cluster.run("rm -r m1/member/wal && truncate -s 1000 m[23]/member/wal/*.wal")
    let plan = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery
    try #require(plan.summary.contains("go on alone"), "\(plan.summary)")
    try cluster.carryOut(plan.steps.map(\.command))
    for place in 0..<3 { #expect(try cluster.keys(place) == Self.all) }
  }
}
