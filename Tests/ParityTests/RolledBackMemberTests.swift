import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests members that have gone on from a copy of their files, beside backups of the other branch.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RolledBackMemberTests {
  @Test(arguments: [(Release.v3_5, false), (.v3_5, true), (.v3_4, true)])
  func `a later backup of the abandoned branch replaces no write of the member unnamed`(
    release: Release,
    restarts: Bool
  ) throws {
    let desk = try OutageFolder(release)
    var member = try desk.start("m")
    func put(_ keys: [String], _ value: String) throws {
      for key in keys { try member.control("put", key, "\(value) \(key)") }
    }
    try put((1...8).map { "key\($0)" }, "value")
    try member.control("snapshot", "save", desk.path("early.db"))
    try desk.run("cp -a m copy")
    // After a restart, both branches have the same term.
    if restarts {
      member.kill()
      member = try desk.start("m")
    }
    try put((1...12).map { "abandoned\($0)" } + ["key1", "key2"], "other")
    try member.control("compact", "--physical", "\(try member.facts().revision)")
    try member.control("snapshot", "save", desk.path("abandoned.db"))
    member.kill()
    try desk.run("rm -r m && mv copy m")
    member = try desk.start("m")
    try put(["key1", "key2", "later"], "value")
    let served = try member.control("get", "a", "z")
    member.kill()
    try desk.zeroPages(of: "m", with: "value key")
    let both = try desk.repair("m", "early.db", "abandoned.db")
    #expect(both.status == 4 && both.output.contains(/different histories|\n +later\n/), "\(both)")
    let repair = try desk.repair("m", "early.db")
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.start("new").control("get", "a", "z") == served)
  }

  @Test func `backups of an abandoned branch neither outvote nor dissolve a cluster`() throws {
    let desk = try OutageFolder()
    let cluster = PeerCluster(.v3_5, in: desk.path(""))
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("early")
    try desk.run("mkdir copy && cp -a m1 m2 m3 copy")
    // No WAL then reaches as far as the backups, so no entry shows which side is right.
    for number in 1...10 { try cluster.control(0, "put", "abandoned\(number)", "\(number)") }
    try cluster.putAndBackUp("abandoned")
    cluster.kill()
    try desk.run("rm -r m1 m2 m3 && mv copy/m? .")
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("later")
    cluster.kill()
    try desk.zeroPages(of: "m1", with: "value of")
    let report = try desk.run("assay verify -v m1 m2 m3 early0.db abandoned?.db").output
    #expect(!report.contains(/N2 +error +m/) && !report.contains("--alone"), "\(report)")
    let command = try #require(report.firstMatch(of: /`(assay verify .*?)`/)?.1, "\(report)")
    let plan = try desk.run(command + " -v").output
    try cluster.run(
      String(try #require(plan.firstMatch(of: /\n  (assay repair [^|\n]*)/)?.1, "\(plan)"))
    )
    try cluster.start(0, 1, 2)
    #expect(try cluster.keys(0) == ["early", "later"])
  }
}
