import Foundation
import TestRunning
import Testing
import ToolDriver

/// `m3` is down while `m1` and `m2` commit the key `acknowledged`; then these two are killed.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LaggingMemberTests {
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2", "m3"])
    // `m3` starts last, so that it is not the leader.
    try cluster.start(0, 1)
    try cluster.waitForLeader(0)
    // `m3` is killed before its first backend commit, so its etcd release is unknown.
    try cluster.start(2, options: ["--backend-batch-interval=1h"])
    try cluster.waitForLeader(2)
    try cluster.control(2, "put", "first", "value")
    cluster.kill(2)
    try cluster.control(0, "put", "second", "value")
    try cluster.control(0, "snapshot", "save", scratch.path("early.db"))
    for _ in 1...3 { try cluster.control(0, "put", "acknowledged", "value") }
    for place in 0...1 {
      // The read waits for the entries, and the backup commits the database.
      try cluster.control(place, "get", "acknowledged")
      try cluster.control(place, "snapshot", "save", scratch.path("late.db"))
    }
    cluster.kill()
  }

  /// Cuts the WAL of a member inside the entry that first writes a key.
  private func cutWAL(of name: String, at key: String) throws {
    try cluster.run(
      "set -- \(name)/member/wal/*.wal && truncate -s $(grep -abo \(key) $1 | head -n 1 | cut -d: -f1) $1"
    )
  }

  private func assay(_ verb: String, _ names: String..., options: [String] = []) throws -> Run {
    try Tool.assay([verb] + names.map(scratch.path) + options)
  }

  @Test(arguments: ["second", "acknowledged"])
  func `a member whose WAL was cut gets the committed entries back before it votes`(key: String)
    throws
  {
    try cutWAL(of: "m1", at: key)
    try cluster.run("head -c -32 early.db >m1/member/snap/db")
    let repair = try assay("repair", "m1", "m2", "m3", options: ["--in-place"])
    try #require(repair.status == 1, "\(repair)")
    try cluster.start(0, 2)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["first", "second", "acknowledged"])
  }

  @Test func `if a quorum has lost the ends of its WALs, the plan says that writes may be lost`()
    throws
  {
    let needless = try assay("repair", "m3", "m1", "m2")
    #expect(needless.status == 0, "\(needless)")
    for name in ["m1", "m2"] { try cutWAL(of: name, at: "acknowledged") }
    let run = try assay("verify", "m1", "m2", "m3", options: ["-v"])
    #expect(
      run.output.contains("LOSES perhaps the last writes")
        && !run.output.contains("; has every entry"),
      "\(run)"
    )
  }

  @Test func `a lagging member and one with a torn tail are not both started`() throws {
    try cutWAL(of: "m1", at: "acknowledged")
    try cluster.run("head -c -32 early.db >m1/member/snap/db && rm m2/member/snap/db")
    let plan = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    let started = try #require(plan.summary.firstMatch(of: /[sS]tart ((?:m\d|, | and )+)/)?.1)
    try #require(started.contains("m2") && !plan.summary.contains("if stopped"), "\(plan.summary)")
    let commands = plan.steps.map(\.command)
    let count = (commands.lastIndex { $0.hasPrefix("assay repair") } ?? -1) + 1
    try cluster.carryOut(Array(commands[..<count]))
    for place in [0, 2, 1] where started.contains("m\(place + 1)") { try cluster.start(place) }
    try cluster.carryOut(Array(commands[count...]))
    for place in 0...2 { #expect(try cluster.keys(place) == ["first", "second", "acknowledged"]) }
  }

  @Test func `a member without a WAL does not dissolve a majority with a lagging member`() throws {
    try cluster.run("rm -r m1/member/wal && truncate -s 9000 m1/member/snap/db")
    let plan = try Comparison.of("m1", "m2", "m3", in: cluster.folder).recovery
    try #require(!plan.summary.contains("--alone"), "\(plan.summary)")
    let commands = plan.steps.map(\.command)
    let count = (commands.lastIndex { $0.hasPrefix("assay repair") } ?? -1) + 1
    try cluster.carryOut(Array(commands[..<count]))
    try cluster.start(2, 1)
    try cluster.carryOut(Array(commands[count...]))
    #expect(try cluster.keys(2) == ["first", "second", "acknowledged"])
  }

  @Test func `a member from before a fork takes the branch that the operator chooses`()
    throws
  {
    for place in 0...1 {
      try cluster.start(place, options: ["--force-new-cluster"])
      try cluster.waitForLeader(place)
      try cluster.control(place, "put", "only-m\(place + 1)", "value")
      cluster.kill()
    }
    let options = ["--alone", "--in-place", "--accept-loss"]
    let refused = try assay("repair", "m3", "m1", "m2", options: options)
    try #require(
      refused.status == 4 && refused.output.contains(/m1 and .*m2 have different/),
      "\(refused)"
    )
    try #require(try assay("repair", "m3", "m1", options: options).status == 1)
    try cluster.start(2)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["first", "second", "acknowledged", "only-m1"])
  }

  @Test func `two sound members of three are started as they are, also if one lags`() throws {
    let run = try assay("verify", "m1", "m3", options: ["-v"])
    #expect(
      run.output.contains("no committed entry is missing")
        && !run.output.contains(/repair .*--alone/),
      "\(run)"
    )
    try cluster.start(0, 2)
    try cluster.waitForLeader(2)
    #expect(try cluster.keys(2) == ["first", "second", "acknowledged"])
  }
}
