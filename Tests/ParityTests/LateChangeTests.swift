import Foundation
import TestRunning
import Testing
import ToolDriver

/// The members have changed shortly before the outage, and only some of the files show that.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LateChangeTests {
  private static let options = [
    "--strict-reconfig-check=false", "--snapshot-count", "8", "--heartbeat-interval", "50",
    "--election-timeout", "500",
  ]
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func startThree() throws -> PeerCluster {
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("shared")
    return cluster
  }

  /// Runs `member remove` or `member update` through the first member, once it serves.
  private func change(_ cluster: PeerCluster, _ verb: String, _ name: String, _ rest: String = "")
    throws
  {
    try cluster.run(
      "E='etcdctl --endpoints \(cluster.members[0].clientURL)'; until $E get shared; do :; done;"
        + " $E member \(verb) $($E member list | grep ', \(name),' | cut -d, -f1) \(rest)"
    )
  }

  /// Writes enough for a snapshot, and waits until some members have applied and committed it.
  ///
  /// A write is acknowledged when a quorum has stored it, so any one member may still lack it.
  private func writeOn(_ cluster: PeerCluster, until places: Int...) throws {
    try cluster.run("until etcdctl --endpoints \(cluster.members[0].clientURL) get x; do :; done")
    for number in 0..<12 { try cluster.control(0, "put", "later", "value \(number)") }
    for place in places {
      try cluster.control(place, "get", "later")
      try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    }
  }

  /// Gives `m2` a further peer URL, and returns it.
  private func addPeerURL(_ cluster: PeerCluster) throws -> String {
    let url = "http://127.0.0.1:\(Ports.takeTwo())"
    try change(cluster, "update", "m2", "--peer-urls \(cluster.members[1].peerURL),\(url)")
    return url
  }

  private func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(line)")
  }

  /// How the entry that removes a member appears in that member's own WAL.
  enum Removal: CaseIterable { case asWritten, uncommitted, behindDamage }

  @Test(arguments: Removal.allCases)
  func `the WAL of a removed member does not hide that the others may have gone on`(
    removal: Removal
  ) throws {
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2", "m3", "m4"])
    try cluster.start(0, 1, 2, 3, options: Self.options)
    try cluster.putAndBackUp("shared")
    cluster.kill(2)
    try change(cluster, "remove", "m2")
    try writeOn(cluster, until: 0, 3)
    cluster.kill()
    if removal != .asWritten {
      // Simulate a member that was disconnected before it learned that its removal is committed.
      try cluster.run(
        """
        end=$(assay wal dump m2 | awk '/conf change remove/ { print $2 + $3 }') &&
        dd if=/dev/zero of=$(echo m2/member/wal/*.wal) bs=1 seek=$end count=4096 conv=notrunc &&
        head -c -32 shared1.db >m2/member/snap/db
        """
      )
    }
    if removal == .behindDamage {
      try cluster.run("LC_ALL=C sed -i 's/value of shared/VALUE of shared/' m2/member/wal/*.wal")
    }
    #expect(try run("repair m3 m2 --alone --output new").status == 4)
    let repair = try run("repair m3 m2 --alone --output new --accept-loss")
    #expect(
      repair.output.contains(/LOSES perhaps the last writes, which only m\d and m\d had/),
      "\(repair)"
    )
    #expect(try Peer(.v3_5, data: scratch.path("new")).keys() == ["shared"])
  }

  @Test func `a member whose removal lies behind damage does not count for the quorum`() throws {
    let cluster = try startThree()
    try cluster.run("head -c -32 shared0.db >old")
    cluster.kill(2)
    try change(cluster, "remove", "m3")
    try writeOn(cluster, until: 0, 1)
    cluster.kill()
    try cluster.run(
      "cp old m1/member/snap/db && LC_ALL=C sed -i 's/value of shared/VALUE of shared/' m1/member/wal/*.wal"
    )
    let plan = try Comparison.of("m1 m3", in: cluster.folder).recovery
    let repair = try #require(
      plan.summary.firstMatch(of: /`(assay repair [^`]*--alone)`/),
      "\(plan)"
    ).1
    #expect(!plan.summary.contains("m3 if stopped"))
    try cluster.run("\(repair) --output new --accept-loss")
    #expect(try Peer(.v3_5, data: scratch.path("new")).keys() == ["later", "shared"])
  }

  @Test func `a new WAL keeps a peer URL that etcd has not written to the database`() throws {
    let cluster = try startThree()
    let url = try addPeerURL(cluster)
    try writeOn(cluster, until: 0, 1, 2)
    cluster.kill()
    try cluster.run("rm -r m1/member/wal && assay repair m1 m2 m3 --in-place; [ $? = 1 ]")
    try cluster.start(0, 2, options: Self.options)
    #expect(try cluster.control(0, "member", "list").contains(url))
  }

  @Test func `a removed member joins again with the peer URLs that changed after it`() throws {
    let cluster = try startThree()
    try change(cluster, "remove", "m3")
    try cluster.run("assay member wait m3")
    try writeOn(cluster, until: 0, 1)
    let url = try addPeerURL(cluster)
    try writeOn(cluster, until: 0, 1)
    cluster.kill()
    let report = try run("verify -v m1 m2 m3").output
    let command = String(
      try #require(report.firstMatch(of: /`(assay member replace m3 .*?)`/), "\(report)").1
    )
    try cluster.start(0, 1, options: Self.options)
    try cluster.carryOut([command + " >said", "rmdir m3/member/snap/db"])
    let said = try String(contentsOfFile: scratch.path("said"), encoding: .utf8)
    let members = String(
      try #require(said.firstMatch(of: /ETCD_INITIAL_CLUSTER="(.*)"/), "\(said)").1
    )
    #expect(members.contains(url))
    try cluster.start(
      2,
      options: Self.options + ["--initial-cluster", members, "--initial-cluster-state", "existing"]
    )
    try cluster.carryOut([command])
    #expect(try cluster.keys(2) == ["later", "shared"])
  }

  @Test func `the steps against a full database ask no learner`() throws {
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2"])
    let (first, second) = (cluster.members[0], cluster.members[1])
    let options = Self.options + ["--quota-backend-bytes", "500000"]
    try cluster.start(0, options: options + ["--initial-cluster", "m1=\(first.peerURL)"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "member", "add", "m2", "--learner", "--peer-urls", second.peerURL)
    try cluster.start(1, options: options + ["--initial-cluster-state", "existing"])
    try cluster.waitForLeader(1)
    try cluster.run(
      "for i in $(seq 99); do head -c 30000 /dev/zero | tr '\\0' x"
        + " | etcdctl --endpoints \(first.clientURL) put full || break; sleep 0.02; done"
    )
    for member in cluster.members {
      // A learner serves no linearizable read, but its status shows the alarms that it has applied.
      let control = "etcdctl --endpoints \(member.clientURL)"
      try cluster.run(
        "timeout 60 sh -c 'until \(control) endpoint status | grep -q NOSPACE; do sleep 0.1; done'"
          + " && \(control) snapshot save commit.db"
      )
    }
    cluster.kill()
    let commands = try run("verify -v m2").output.matches(of: /\n  (etcdctl .*)/).map {
      String($0.1)
    }
    try #require(commands.count == 3)
    try cluster.start(0, 1, options: Self.options)
    #expect(throws: PeerError.self) { try cluster.control(0, "put", "key", "value") }
    try cluster.carryOut(commands)
    try cluster.control(0, "put", "key", "value")
  }
}
