import Foundation
import TestRunning
import Testing
import ToolDriver

/// In the middle of a rolling upgrade, `m1` runs 3.5 and `m2` still runs 3.4.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MixedReleasesTests {
  private let scratch: Scratch
  private let cluster: PeerCluster

  /// Adds the user `root` through `m1`, turns auth on, and kills both members.
  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2"])
    try start(second: .v3_4)
    try cluster.control(0, "user", "add", "root:secret")
    try cluster.control(0, "user", "grant-role", "root", "root")
    try cluster.putAndBackUp("key")
    try cluster.control(0, "auth", "enable")
    cluster.kill()
  }

  private func start(second release: Release) throws {
    let (member, urls) = (cluster.members[1], cluster.members.map { "\($0.name)=\($0.peerURL)" })
    try cluster.start(0)
    try cluster.run(
      server: "'\(release.program("etcd"))' --name m2 --data-dir m2"
        + " --listen-client-urls \(member.clientURL) --advertise-client-urls \(member.clientURL)"
        + " --listen-peer-urls \(member.peerURL) --initial-advertise-peer-urls \(member.peerURL)"
        + " --initial-cluster \(urls.joined(separator: ","))",
      for: 1
    )
    // `/health` needs no login, even with auth on.
    for member in cluster.members {
      try cluster.run(
        "timeout 60 bash -c 'until curl -s --noproxy 127.0.0.1 \(member.clientURL)/health"
          + " | grep -q true; do sleep 0.1; done'"
      )
    }
  }

  /// Tries the real and the empty password of `root` on a member, and returns those that work.
  private func acceptedPasswords(at place: Int = 1) throws -> [String] {
    try ["secret", ""].filter { password in
      try Tool.shell(
        "curl -s --noproxy 127.0.0.1 \(cluster.members[place].clientURL)/v3/auth/authenticate"
          + #" -d '{"name":"root","password":"\#(password)"}'"#
      ).output.contains(#""token""#)
    }
  }

  @Test func `a password that 3.4 has dropped is named, and setting it again helps`() throws {
    let (first, second) = (scratch.path("m1"), scratch.path("m2"))
    #expect(try !Tool.assay("verify", first).output.contains("empty password"))
    let report = try Tool.assay("verify", second)
    #expect(report.status == 0, "\(report)")
    #expect(report.output.contains("key root: a user has an empty password"), "\(report)")
    #expect(try Comparison.of("m1", "m2", in: scratch.path).recovery.steps.isEmpty)
    try start(second: .v3_5)
    #expect(try acceptedPasswords() == [""])
    try cluster.run(
      "echo secret | etcdctl --endpoints \(cluster.members[0].clientURL) --user root:secret"
        + " user passwd root --interactive=false"
    )
    #expect(try acceptedPasswords() == ["secret"])
  }

  @Test(arguments: ["m2", "key1.db"])
  func `a repair takes no empty password from another source`(source: String) throws {
    try cluster.run(
      "truncate -s 8192 m1/member/snap/db && assay repair m1 \(source) --in-place; test $? = 1 || exit 2"
    )
    try start(second: .v3_4)
    #expect(try acceptedPasswords(at: 0) == ["secret"])
  }
}
