import Foundation
import TestRunning
import Testing
import ToolDriver

/// Real members behind a real sshd, and the steps that `verify` prints for them.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct HostStepsTests {
  /// Lets three members write, of which the third misses the last keys; the second loses a page.
  private func outage(_ release: Release, _ scratch: Scratch) throws -> PeerCluster {
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    for number in 1...30 {
      if number == 21 { cluster.kill(2) }
      try cluster.waitForLeader(0)
      _ = try (1...20).first { _ in
        try Tool.run(
          release.program("etcdctl"),
          ["--endpoints", cluster.members[0].clientURL, "put", "key\(number)", "value"]
        ).status == 0
      }
    }
    Thread.sleep(forTimeInterval: 1)
    cluster.kill()
    try cluster.run("dd if=/dev/zero of=m2/member/snap/db bs=4096 seek=2 count=9 conv=notrunc")
    return cluster
  }

  private func commands(_ line: String, in scratch: Scratch) throws -> [String] {
    let run = try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(line) -w json")
    #expect(run.status == 4)
    return try PrintedPlan(json: run.output).changes.map(\.command)
  }

  @Test(arguments: Lab.releases(turn: 1), ["ssh://cp2$PWD/m2", "m2", "m2.digest"])
  func `after the printed steps, every member serves every key`(release: Release, damaged: String)
    throws
  {
    let scratch = try Scratch()
    let (server, cluster) = (try SSHServer(in: scratch), try outage(release, scratch))
    defer { withExtendedLifetime(server) {} }
    try cluster.run("assay digest --with-errors m2 m2.digest; test $? = 4")
    let others = damaged == "m2.digest" ? ["m1", "m3"] : ["ssh://cp1$PWD/m1", "ssh://cp3$PWD/m3"]
    let steps = try commands(
      "verify -v \(server.options) \(others[0]) \(damaged) \(others[1])",
      in: scratch
    )
    #expect(steps.contains { $0.contains("ssh -F") })
    // A repair ends with status 1.
    for step in steps { try cluster.run("\(step) || test $? = 1") }
    try cluster.start(0, 1, 2)
    for place in 0...2 { #expect(try cluster.keys(place).count == 30) }
  }

  @Test func `no step wipes a remote WAL that a lagging member's database could continue`() throws {
    let (scratch, first) = (try Scratch(), try OutageFolder())
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    let server = try first.start("m")
    try server.control("put", "early", "value")
    try server.control("snapshot", "save", scratch.path("0.db"))
    server.kill()
    let urls = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    try cluster.run("assay restore 0.db --cluster \(urls) --output all && mv all/* .")
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("common")
    cluster.kill()
    try cluster.start(0, 1)
    try cluster.control(0, "put", "late", "value")
    try cluster.control(1, "get", "late")
    cluster.kill()
    try cluster.run("rm m1/member/snap/db m2/member/snap/db")
    let ssh = try SSHServer(in: scratch)
    defer { withExtendedLifetime(ssh) {} }
    let others = "\(ssh.options) ssh://cp2$PWD/m2 ssh://cp3$PWD/m3"
    let run = try Tool.shell(
      "cd '\(scratch.path)' && \"$ASSAY\" verify -v ssh://cp1$PWD/m1 \(others)"
    )
    #expect(
      run.output.contains("Plan (whole)"),
      "\(run)"
    )
    let steps = try commands("verify -v m1 \(others)", in: scratch)
    try cluster.run(try #require(steps.first { $0.hasPrefix("assay repair m1 ") }))
    try cluster.start(0, 2)
    #expect(try cluster.keys(2) == ["early", "common", "late"])
  }
}
