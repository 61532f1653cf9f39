import Foundation
import TestRunning
import Testing
import ToolDriver

/// A member goes on alone, and the operator names old copies of the others instead of their disks.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct OldCopiesTests {
  private let folder: OutageFolder

  /// Leaves `m1`, which lacks the key `late`, and the copies `old2` and `old3` of the other members.
  init() throws {
    folder = try OutageFolder()
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(
      0,
      1,
      2,
      options: ["--heartbeat-interval", "50", "--election-timeout", "500"]
    )
    try cluster.putAndBackUp("early")
    try folder.run("cp -a m2 old2 && cp -a m3 old3")
    // The put of `next` ensures that every WAL has the commit index of `middle`.
    for key in ["middle", "next"] { try cluster.putAndBackUp(key) }
    cluster.kill(0)
    try cluster.run(
      "until etcdctl --endpoints \(cluster.members[1].clientURL) put late 1; do :; done"
    )
    cluster.kill()
  }

  @Test func `old copies do not prove that the others had no later writes`() throws {
    let both = try folder.run("assay repair m1 old2 old3 --alone --output new")
    #expect(
      both.status == 4 && both.output.contains(/writes, which only m[23] and m[23] had/),
      "\(both)"
    )
    // One lagging member may be real, so the plan can only say what it assumes.
    let one = try folder.run("assay repair m1 old2 --alone")
    #expect(one.errors.contains(/old2: .*if it is an old copy, leave it out/), "\(one)")
    // A WAL that ends early because of damage must not count as an old copy.
    try folder.run("cp -a m1 hurt")
    try folder.flipByteOfLog(of: "hurt", in: "value of middle")
    #expect(try !folder.run("assay repair hurt old2 m3 --alone").output.contains("LOSES"))
    let real = try folder.run("assay repair m1 old2 m3 --alone --output new")
    try #require(real.status == 1 && !real.errors.contains("old copy"), "\(real)")
    #expect(try folder.start("new").keys() == ["early", "late", "middle", "next"])
  }
}
