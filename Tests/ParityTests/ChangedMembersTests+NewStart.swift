import Testing
import ToolDriver

/// One member is rolled back, wiped or removed, while the others still have a quorum.
extension ChangedMembersTests {
  @Test func `a member that was rolled back to when it was alone is replaced, and not started`()
    throws
  {
    try growToThree()
    cluster.kill()
    try cluster.run("rm -r m1 && mv old m1")
    let comparison = try Comparison.of("m1", "m2", "m3", in: cluster.folder)
    #expect(comparison.findings.map(\.id) == ["N3"])
    try #require(comparison.recovery.summary.hasPrefix("Start m2 and m3,"))
    try cluster.start(1, 2, options: Self.options)
    try cluster.carryOut(comparison.recovery.steps.map(\.command))
    #expect(try cluster.keys(0) == ["first", "later"])
  }

  @Test func `a founder that has begun anew does not hide the quorum of the others`() throws {
    try growToThree()
    cluster.kill()
    try cluster.run("rm -r m1")
    try start(0, knowing: [0])
    try put("anew", on: [0])
    cluster.kill()
    let text = try words(of: "verify -v m1 m2 m3")
    try #require(text.contains("history of m2 and m3; start m2 and m3, then replace m1"), "\(text)")
    try cluster.start(1, 2, options: Self.options)
    #expect(try cluster.keys(1) == ["first", "later"])
  }

  @Test func `a removed member is not said to serve, and the one added for it is named`() throws {
    try growToThree()
    cluster.kill(1)
    try removeSecond()
    try cluster.control(0, "get", "first")
    try cluster.control(0, "member", "add", "m2", "--peer-urls", cluster.members[1].peerURL)
    try put("last", on: [0, 2])
    cluster.kill()
    let repair = try Tool.assay(["repair"] + ["m2", "m1", "m3"].map(scratch.path))
    #expect(repair.status == 4 && repair.output.contains("has no member"), "\(repair)")
    let summary = try plan("m1", "m2", "m3").summary
    try #require(summary.contains("start it on an empty directory"), "\(summary)")
    try cluster.start(0, 2, options: Self.options)
    try cluster.run("rm -r m2")
    try start(1, knowing: [0, 1, 2])
    #expect(try cluster.keys(1) == ["first", "later", "last"])
  }
}
