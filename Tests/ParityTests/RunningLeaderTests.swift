import Foundation
import TestRunning
import Testing
import ToolDriver

/// `m3` is down or damaged, while `m1` and `m2` serve under the same leader.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RunningLeaderTests {
  private let folder: OutageFolder
  private let cluster: PeerCluster

  init() throws {
    folder = try OutageFolder()
    cluster = PeerCluster(.v3_5, in: folder.path(""))
  }

  /// Starts members with a timeout that no slow machine turns into an election.
  private func start(_ places: [Int], hasOwnLogs: Bool = false) throws {
    for place in places {
      let log = hasOwnLogs ? ["--wal-dir", folder.path("w\(place + 1)")] : []
      try cluster.start(place, options: ["--election-timeout", "4000"] + log)
    }
    for place in places { try cluster.waitForLeader(place) }
  }

  /// Starts all members so that `m3` follows, puts a key, and kills `m3`.
  private func putAndKillThird(hasOwnLogs: Bool = false) throws {
    try start([0, 1], hasOwnLogs: hasOwnLogs)
    try start([2], hasOwnLogs: hasOwnLogs)
    try cluster.putAndBackUp("shared")
    cluster.kill(2)
  }

  /// Adds `m3` by a command, starts it, promotes it by the same command, and returns its keys.
  private func keysOfNewThird(by command: String, options: [String] = []) throws -> Set<String> {
    try cluster.carryOut([command, "rmdir m3/member/snap/db"])
    try cluster.start(2, options: options + ["--initial-cluster-state", "existing"])
    try cluster.carryOut([command])
    try cluster.waitForLeader(2)
    return try cluster.keys(2)
  }

  /// After an earlier repair, the WAL of `m3` has no entry 1, so a running member's database is copied.
  @Test(arguments: ["true", "rm -r m3/member/wal; assay repair m3 m1 m2 --in-place; test $? = 1"])
  func `members that serve under load are never stopped for a damaged third`(past: String) throws {
    try putAndKillThird()
    try cluster.run(past)
    try cluster.run("truncate -s 100 m3/member/snap/db")
    let writers = try cluster.putUntilKilled()
    var commands: [String] = []
    for number in 0..<6 {
      commands = try Comparison.of("m1 m3 m2", in: cluster.folder).recovery.steps.map(\.command)
      try #require(!commands.contains { $0.contains(/(wait|set-aside) m[12]/) }, "\(commands)")
      try cluster.run("assay repair m3 m1 m2 --output copy\(number)")
    }
    try cluster.carryOut(commands)
    let confirmed = try cluster.confirmedKeys()
    try start([2])
    #expect(try cluster.keys(2).isSuperset(of: confirmed.union(["shared"])))
    cluster.kill()
    for writer in writers { writer.waitUntilExit() }
  }

  @Test func `a flipped bit in a consistent index does not make its member the newest`() throws {
    try putAndKillThird()
    try cluster.control(0, "put", "later", "value")
    try cluster.commitAndKill(0, 1)
    try folder.damage("m3") { bytes in
      for name in bytes.ranges(of: Array("consistent_index".utf8)) {
        bytes[name.upperBound + 5] ^= 1
      }
    }
    let plan = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery
    try #require(plan.summary.hasPrefix("Start m1 and m2"), "\(plan.summary)")
    try start([0, 1])
    try cluster.carryOut(plan.steps.map(\.command))
    #expect(try cluster.keys(2) == ["shared", "later"])
  }

  @Test(arguments: [("rm -r m3 && mv old m3", "m1 m2 m3"), ("rm -r m3/member/wal", "m3 m1")])
  func `beside a running member, the plan also leads to a replacement`(
    damage: String,
    paths: String
  )
    throws
  {
    try putAndKillThird()
    try cluster.run("cp -a m3 old")
    try start([2])
    try cluster.putAndBackUp("later")
    cluster.kill(2)
    try cluster.run(damage)
    let plan = try Comparison.of(paths, in: cluster.folder).recovery
    let texts = plan.steps.map(\.command) + [plan.summary]
    try #require(texts.contains { $0.contains("assay member replace") }, "\(plan)")
    try #require(!plan.steps.contains { $0.command.contains("--alone") }, "\(plan)")
    let command =
      "assay member replace m3 --name m3 --endpoints \(cluster.members[0].clientURL) --no-start --yes"
    #expect(try keysOfNewThird(by: command) == ["shared", "later"])
  }

  @Test func `the forecast for a truncated WAL names the panic beside the old leader`() throws {
    try putAndKillThird()
    try folder.cutLog(of: "m3", before: "value of shared")
    let report = try folder.run("assay verify m3 -w json")
    #expect(
      report.status == 4 && report.output.contains("tocommit(…) is out of range"),
      "\(report)"
    )
    let member = cluster.members[2]
    try cluster.run(
      "timeout 60 etcd --data-dir m3 --election-timeout 4000 --listen-peer-urls \(member.peerURL)"
        + " --listen-client-urls \(member.clientURL) --advertise-client-urls \(member.clientURL)"
        + " 2>&1 | grep -q 'tocommit(.*) is out of range'"
    )
  }

  @Test func `the printed command adds a removed member again`() throws {
    try putAndKillThird()
    let list = try cluster.control(0, "member", "list")
    let id = try #require(list.firstMatch(of: /(\w+), started, m3/)).1
    try cluster.carryOut(["etcdctl --endpoints \(cluster.members[0].clientURL) member remove \(id)"]
    )
    try cluster.control(0, "put", "later", "value")
    let summary = try Comparison.of("m3", "m1", "m2", in: cluster.folder).recovery.summary
    let command = try #require(
      summary.firstMatch(of: /`(assay member replace m3 .*?)`/),
      "\(summary)"
    )
    #expect(try keysOfNewThird(by: String(command.1)) == ["shared", "later"])
    let after = try Comparison.of("m3/member.old", "m3", "m1", "m2", in: cluster.folder)
    #expect(!after.recovery.summary.contains("To add it again"), "\(after.recovery.summary)")
  }

  @Test func `a member that was restored alone is replaced as the refusal says`() throws {
    try putAndKillThird()
    let url = cluster.members[2].peerURL
    try cluster.run(
      "rm -r m3 && etcdutl snapshot restore shared0.db --data-dir m3 --name m3"
        + " --initial-cluster m3=\(url) --initial-advertise-peer-urls \(url)"
    )
    let replace =
      "assay member replace m3 --name m3 --endpoints \(cluster.members[0].clientURL) --no-start --yes"
    let refusal = try folder.run(replace + " 2>&1")
    #expect(refusal.status == 4 && refusal.output.contains("member set-aside DIR"), "\(refusal)")
    try cluster.carryOut(["assay member set-aside m3"])
    #expect(try keysOfNewThird(by: replace) == ["shared"])
  }

  @Test func `members with their own WAL directories are compared by the printed digests`() throws {
    try putAndKillThird(hasOwnLogs: true)
    cluster.kill()
    let summary = try Comparison.of("m1 m2 m3 --wal-dir w1", in: cluster.folder).recovery.summary
    let digest = try #require(summary.firstMatch(of: /`(assay digest .*?)`/), "\(summary)").1
    for number in 2...3 {
      try cluster.run(
        digest.replacing("DIR FILE", with: "m\(number) d\(number)")
          .replacing("WAL", with: "w\(number)").description
      )
    }
    let report = try folder.run("assay verify -v m1 d2 d3 --wal-dir w1")
    #expect(
      report.status == 0 && report.output.contains("no committed entry is missing"),
      "\(report)"
    )
    try start([0, 1, 2], hasOwnLogs: true)
    #expect(try cluster.keys(2) == ["shared"])
  }

  @Test func `a member that has lost its WAL disk is replaced by the printed command`() throws {
    try putAndKillThird(hasOwnLogs: true)
    let forgotten = try folder.run("assay repair m3")
    #expect(forgotten.output.contains("if etcd runs with --wal-dir, give that"), "\(forgotten)")
    let refusal = try folder.run("rm -r w3 && mkdir w3 && assay repair m3 --wal-dir w3").output
    let command = try #require(
      refusal.firstMatch(of: /assay member replace .*?--no-start/),
      "\(refusal)"
    )
    .output.replacing("NAME", with: "m3").replacing("URL", with: cluster.members[0].clientURL)
    #expect(
      try keysOfNewThird(by: command + " --yes", options: ["--wal-dir", folder.path("w3")]) == [
        "shared"
      ]
    )
  }
}
