import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A loss is the same whether the members are on this host or on others.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RemoteLossTests {
  private static let options = [
    "--heartbeat-interval", "50", "--election-timeout", "500", "--enable-v2",
  ]
  private let scratch: Scratch
  private let cluster: PeerCluster

  /// Starts three members with a key; `ssh` runs its command on this machine.
  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    let ssh =
      "#!/bin/sh\nwhile [ \"${1#-}\" != \"$1\" ]; do shift 2; done\nshift; exec sh -c \"$*\"\n"
    _ = try scratch.write(["ssh": Array(ssh.utf8)], below: "bin")
    try cluster.run("chmod +x bin/ssh && ln -s '\(Tool.path)' bin/assay")
    try cluster.start(0, 1, 2, options: Self.options + ["--snapshot-count", "10"])
    try cluster.putAndBackUp("shared")
  }

  /// Runs a line in which `$M1` to `$M3` are the members, each on a host of its own.
  private func run(_ line: String) throws -> Run {
    try Tool.shell(
      "cd '\(scratch.path)' && PATH=$PWD/bin:$PATH && M1=ssh://h1$PWD/m1 M2=ssh://h2$PWD/m2"
        + " M3=ssh://h3$PWD/m3 && \(line)"
    )
  }

  @Test func `the later rows of a damaged member count on any host`() throws {
    try cluster.run("for m in m2 m3; do cp -a $m old-$m; done")
    for key in ["later", "last"] { try cluster.putAndBackUp(key) }
    cluster.kill()
    try cluster.run(
      "rm -r m1/member/wal m2 m3 && mv old-m2 m2 && mv old-m3 m3"
        + " && dd if=/dev/zero of=m1/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    for paths in ["m1 m2 m3", "$M1 $M2 $M3", "m1 $M2 $M3"] {
      let report = try run("assay verify -v \(paths)")
      #expect(report.output.contains("Start no member yet"), "\(paths): \(report)")
    }
  }

  @Test func `the keys that only a damaged member has are lost, although their values repeat`()
    throws
  {
    try cluster.run("for m in m?; do cp -a $m old-$m; done")
    for key in ["lost", "precious"] { try cluster.control(2, "put", key, "same") }
    try cluster.control(2, "snapshot", "save", scratch.path("commit.db"))
    cluster.kill()
    // Roll back everything but the database of m3, and corrupt one `create_revision` in that file.
    try cluster.run(
      "cp m3/member/snap/db kept.db; for m in m1 m2 m3; do rm -r $m && mv old-$m $m; done;"
        + #" LC_ALL=C sed 's/\x06shared\x10\x02/\x06shared\x10\x07/g' kept.db > m3/member/snap/db"#
    )
    try cluster.start(0, 1, options: Self.options)
    for key in ["other", "next", "third"] { try cluster.control(0, "put", key, "same") }
    for place in [0, 1] {
      try #require(try cluster.keys(place) == ["shared", "other", "next", "third"])
      try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    }
    cluster.kill()
    for paths in ["m1 m2 m3", "m1 m2 $M3"] {
      let report = try run("assay verify -v \(paths)")
      #expect(report.output.contains(/\n +precious\n/), "\(paths): \(report)")
      #expect(report.status == 4 && report.output.contains("LOSES"), "\(paths): \(report)")
    }
  }

  @Test func `a repair takes the v2 keys from members on other hosts`() throws {
    let old = "ETCDCTL_API=2 etcdctl --endpoints \(cluster.members[0].clientURL)"
    try cluster.run("\(old) set /precious value")
    for number in 0..<12 { try cluster.control(0, "put", "other", "\(number)") }
    try cluster.putAndBackUp("last")
    cluster.kill()
    let repair = try run(
      "rm -r m1/member/wal m1/member/snap/*.snap && assay repair m1 $M2 $M3 --in-place"
    )
    try #require(repair.status == 1, "\(repair)")
    try cluster.start(0, 1, options: Self.options)
    try cluster.waitForLeader(0)
    try cluster.run("\(old) get /precious")
  }

  @Test func `entries that a quorum has overwritten are named in any order and on any host`() throws
  {
    try cluster.run("for m in m2 m3; do cp -a $m old-$m; done")
    // After this restart, both histories have entries of the next term.
    cluster.kill()
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.waitForLeader(0)
    for key in ["lost", "last"] { try cluster.putAndBackUp(key) }
    cluster.kill()
    try cluster.run("for m in m2 m3; do rm -r $m && mv old-$m $m; done")
    let often = Self.options + ["--snapshot-count", "10"]
    try cluster.start(1, 2, options: often)
    try cluster.waitForLeader(1)
    for number in 0..<30 { try cluster.control(1, "put", "other", "\(number)") }
    // A restarted leader has no entries before its snapshot, and so sends that.
    cluster.kill()
    try cluster.start(1, 2, options: often)
    try cluster.waitForLeader(1)
    try cluster.start(0, options: often)
    try cluster.waitForLeader(0)
    try cluster.putAndBackUp("end")
    try #require(try cluster.keys(0) == ["shared", "other", "end"])
    cluster.kill()
    for paths in ["m1 m2 m3", "m2 m1 m3", "$M1 $M2 $M3"] {
      let report = try run("assay verify -v \(paths)")
      #expect(report.status == 4 && report.output.contains(/\n +lost\n/), "\(paths): \(report)")
    }
  }

  @Test func `digests of other members count although host name and path are the same`() throws {
    try cluster.run("cp -a m3 old")
    try cluster.putAndBackUp("later")
    cluster.kill()
    let report = try run(
      "for m in m1 m2; do mv $m data && assay digest data $m.digest > out && mv data $m; done;"
        + " mv old data && assay verify -v $PWD/data m1.digest m2.digest"
    )
    #expect(report.output.contains(/data +entry \d+, revision 2; lacks entr/), "\(report)")
  }

  @Test func `an error that only a digest proves leads to no repair without that digest`() throws {
    try cluster.run("cp -a m1 old")
    try cluster.putAndBackUp("later")
    cluster.kill()
    let report = try run(
      "assay digest m1 night.digest > out && rm -r m1 && mv old m1 && assay verify -v $M1 night.digest"
    )
    #expect(report.status == 4 && report.output.contains("assay member replace"), "\(report)")
  }

  @Test func `steps from digests keep a member that has gone on since`() throws {
    cluster.kill()
    let report = try run(
      "cp -a m1 whole && for m in m1 m2; do truncate -s 1000 $m/member/wal/*.wal;"
        + " dd if=/dev/zero of=$m/member/snap/db bs=4096 seek=2 count=30 conv=notrunc; done;"
        + " for m in m1 m2 m3; do assay digest --with-errors $m $m.digest > out; done;"
        + " assay verify -v m1.digest m2.digest m3.digest"
    )
    let step = try #require(report.output.firstMatch(of: /ssh .*set-aside .*\/m1.*/), "\(report)")
    let refused = try run("rm -r m1 && mv whole m1 && \(step.output)")
    #expect(try refused.status == 4 && run("ls m1").output == "member\n", "\(refused)")
  }
}
