import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A repaired member has the term and the members that the others have.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RejoinedMemberTests {
  private static let options = [
    "--heartbeat-interval", "50", "--election-timeout", "500", "--strict-reconfig-check=false",
  ]
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  /// Returns a line that changes a byte of the entry with a text.
  private func flip(_ text: String, of name: String) -> String {
    "set -- \(name)/member/wal/*.wal; at=$(head -c 999999 $1 | grep -abo \(text) | head -n 1);"
      + " printf X | dd of=$1 bs=1 seek=${at%:*} conv=notrunc"
  }

  private func assay(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(line)")
  }

  /// Restores three members with 3.4, from a backup that 3.5 has made in a high term.
  private func restoreWithOlderRelease() throws -> PeerCluster {
    let folder = try OutageFolder()
    for _ in 1...5 { try folder.start("m").control("put", "old", "value") }
    try folder.start("m").control("snapshot", "save", scratch.path("backup.db"))
    let cluster = PeerCluster(.v3_4, in: scratch.path)
    let all = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    for member in cluster.members {
      try cluster.run(
        "etcdctl snapshot restore backup.db --name \(member.name) --data-dir \(member.name)"
          + " --initial-cluster \(all) --initial-advertise-peer-urls \(member.peerURL)"
      )
    }
    return cluster
  }

  @Test func `term and members of a backup do not come back after a restore by an older release`()
    throws
  {
    let cluster = try restoreWithOlderRelease()
    try cluster.start(0, 1, 2, options: Self.options)
    for key in ["first", "flipped", "last"] { try cluster.putAndBackUp(key) }
    cluster.kill(0)
    try cluster.run(
      "until etcdctl --endpoints \(cluster.members[1].clientURL) put missed x; do :; done"
    )
    cluster.kill()
    try cluster.run(flip("flipped", of: "m1"))
    #expect(try assay("repair m1 --in-place").status == 4)
    let repair = try assay("repair m1 m2 m3 --in-place")
    try #require(repair.status == 1, "\(repair)")
    // The repaired member campaigns first, and is needed for the quorum.
    try cluster.start(0, options: Self.options)
    try cluster.start(1, options: Self.options + ["--election-timeout", "3000"])
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["old", "first", "flipped", "last", "missed"])
    #expect(try cluster.control(0, "member", "list").split(separator: "\n").count == 3)
  }

  /// Starts `m1` alone with a key, copies it to `early`, and adds `m2`.
  private func grow(_ addition: String = "", keys: [String] = ["later"]) throws -> PeerCluster {
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2"])
    let (first, second) = (cluster.members[0], cluster.members[1])
    try cluster.start(0, options: Self.options + ["--initial-cluster", "m1=\(first.peerURL)"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "first", "value")
    try cluster.control(0, "snapshot", "save", scratch.path("commit.db"))
    try cluster.control(0, "put", "flipped", "value")
    try cluster.run(
      "cp -a m1 early && etcdctl --endpoints \(first.clientURL) member add m2 \(addition)"
        + " --peer-urls \(second.peerURL)"
    )
    try cluster.start(1, options: Self.options + ["--initial-cluster-state", "existing"])
    for key in keys {
      try cluster.run("until etcdctl --endpoints \(first.clientURL) put \(key) value; do :; done")
      try cluster.run(
        "until etcdctl --endpoints \(second.clientURL) get --consistency s \(key) | grep value; do :; done"
      )
    }
    try cluster.control(0, "snapshot", "save", scratch.path("commit.db"))
    cluster.kill()
    return cluster
  }

  @Test func `a member goes on alone although the entries that it takes add another`() throws {
    let cluster = try grow()
    try cluster.run("rm -r m1 m2/member/snap/db && mv early m1 && \(flip("flipped", of: "m1"))")
    try cluster.run("assay repair m1 m2 --alone --in-place --accept-loss")
    // From 3.6 on, etcd knows the removed members only from the database.
    let owner = try #require(
      try assay("verify m2 -w json").output.firstMatch(of: /"memberID": ?"(\w+)"/)
    )
    #expect(try assay("bolt keys m1 members_removed").output == "\(owner.1)\n")
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["first", "flipped", "later"])
  }

  @Test func `an earlier state does not make a member of several serve alone`() throws {
    let cluster = try grow()
    try cluster.run(
      "cp early/member/wal/*.wal m1/member/wal"
        + " && dd if=/dev/zero of=m1/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    let refused = try assay("repair m1 --consistent --accept-loss --in-place")
    #expect(refused.status == 4 && refused.output.contains("other members joined"), "\(refused)")
  }

  @Test(arguments: ["repair", "wal repair"])
  func `a voter that loses writes does not keep a learner which has them`(verb: String) throws {
    let cluster = try grow("--learner")
    try cluster.run("cp early/member/snap/db m1/member/snap && \(flip("later", of: "m1"))")
    let repair = try assay("\(verb) m1 --in-place --accept-loss")
    try #require(repair.status == 1 && repair.output.contains("LOSES"), "\(repair)")
    try cluster.start(0, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try !cluster.control(0, "member", "list").contains("m2"))
  }

  @Test func `a voter that takes its lost writes from its learner keeps that learner`() throws {
    // If the damaged entry were the last one, the repair would name later writes as a possible loss.
    let cluster = try grow("--learner", keys: ["later", "last"])
    try cluster.run("cp early/member/snap/db m1/member/snap && \(flip("later", of: "m1"))")
    let repair = try assay("repair m1 m2 --in-place")
    try #require(repair.status == 1, "\(repair)")
    try cluster.start(0, 1, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["first", "flipped", "later", "last"])
    #expect(try cluster.control(0, "member", "list").contains("m2"))
  }

  @Test func `a member that has not started since a restore gets the term of that restore`() throws
  {
    let cluster = try restoreWithOlderRelease()
    try cluster.start(1, 2, options: Self.options)
    try cluster.waitForLeader(1)
    try cluster.control(1, "put", "missed", "value")
    cluster.kill()
    // It has no name before its first start.
    let url = cluster.members[0].peerURL
    let refusal = try assay("repair m1 --peer-urls m1=\(url)").output
    let id = try #require(refusal.firstMatch(of: try Regex("[0-9a-f]+(?= at \(url))"))).0
    try cluster.run("assay repair m1 --peer-urls \(id)=\(url) --in-place")
    // With a higher term than the others, it could win an election.
    try cluster.run("test -f m1/member/snap/0000000000000001-0000000000000003.snap")
    try cluster.start(0, 1, options: Self.options)
    try cluster.waitForLeader(0)
    #expect(try cluster.keys(0) == ["old", "missed"])
  }
}
