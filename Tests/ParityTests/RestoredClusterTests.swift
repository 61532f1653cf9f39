import Foundation
import TestRunning
import Testing
import ToolDriver

/// Three members were restored with the same ids, and the old files still exist.
///
/// They were restored from `origin0.db`. The old members, in `old`, went on to `abandoned0.db`.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RestoredClusterTests {
  private static let keys: Set = ["victim", "filler", "origin", "early", "middle", "late"]
  private let scratch: Scratch
  private let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2)
    try cluster.control(0, "put", "victim", "right-value")
    // The old indexes must be higher than those of the new WAL.
    for number in 10..<30 { try cluster.control(0, "put", "filler", "value \(number)") }
    try cluster.putAndBackUp("origin")
    for number in 30..<36 { try cluster.control(0, "put", "filler", "value \(number)") }
    try cluster.control(0, "compact", "--physical", "28")
    try cluster.putAndBackUp("abandoned")
    cluster.kill()
    let peers = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    try cluster.run(
      "mkdir old && mv m? old && assay restore origin0.db --cluster \(peers) --output new"
    )
    try cluster.run("mv new/m? . && rmdir new")
    try cluster.start(0, 1, 2)
    for key in ["early", "middle", "late"] { try cluster.putAndBackUp(key) }
    cluster.kill()
  }

  private func expectAllWrites(on place: Int) throws {
    #expect(try cluster.keys(place) == Self.keys)
    #expect(try cluster.control(place, "get", "victim").hasSuffix("right-value\n"))
    #expect(try cluster.control(place, "get", "filler").hasSuffix("value 29\n"))
    #expect(try cluster.control(place, "get", "late").hasSuffix("value of late\n"))
  }

  /// Carries out the repairs of the plan for some paths, and expects every write on every member.
  private func expectRepair(of paths: String) throws {
    let plan = try Comparison.of(paths, in: cluster.folder).recovery
    try #require(plan.summary.hasPrefix("Repair"), "\(plan.summary)")
    try cluster.carryOut(plan.steps.map(\.command))
    try cluster.start(0, 1, 2)
    for place in 0..<3 { try expectAllWrites(on: place) }
  }

  /// Starts `m1` after it has gone on alone, and expects every write.
  private func expectLoneMember(after repair: some StringProtocol) throws {
    try cluster.run("\(repair) --output new --accept-loss")
    let server = try Peer(.v3_5, data: scratch.path("new"))
    #expect(try Set(server.keys()) == Self.keys)
    #expect(try server.control("get", "victim").hasSuffix("right-value\n"))
    #expect(try server.control("get", "filler").hasSuffix("value 29\n"))
  }

  @Test func `the backup that was copied over a database does not replace the others`() throws {
    try cluster.run("rm m2/member/snap/db && cp origin0.db m3/member/snap/db")
    try expectRepair(of: "m1 m2 m3")
  }

  @Test func `the empty database of a failed start proves no lost entries`() throws {
    try cluster.run(
      """
      rm m2/member/snap/db && export LC_ALL=C &&
      sed -i 's/value of late/vaXue of late/' m1/member/snap/db m3/member/snap/db
      """
    )
    try cluster.failToStart(1)
    try expectRepair(of: "m1 m2 m3")
  }

  @Test func `a member with one wrong row and a backup outvote another wrong row`() throws {
    try cluster.run(
      """
      rm m1/member/snap/db && export LC_ALL=C &&
      sed -i 's/value of late/vaXue of late/' m2/member/snap/db &&
      sed -i s/right-v/rigXt-v/ m3/member/snap/db
      """
    )
    // No vote proves a value, so the repair names the key.
    let plan = try Comparison.of("m1 m2 m3 middle0.db", in: cluster.folder).recovery
    let repair = try #require(plan.summary.firstMatch(of: /`(assay repair [^`]*--alone)`/)).1
    try cluster.run("\(repair) | grep -A1 'another source has otherwise' | grep -q victim")
    try expectLoneMember(after: repair)
  }

  @Test func `an abandoned database under the WAL of another member gives no rows`() throws {
    try cluster.run("cp abandoned0.db m3/member/snap/db")
    try expectLoneMember(after: "assay repair m1 m3 --alone")
  }

  @Test func `an abandoned database does not count as the newest because of its index`() throws {
    try cluster.run("cp old/m1/member/snap/db m1/member/snap && rm m[23]/member/snap/db")
    let plan = try Comparison.of("m1 m2 m3 origin0.db", in: cluster.folder).recovery
    let repair = plan.summary.firstMatch(of: /`(assay repair [^`]*--alone)`/)
    // No file shows which database was restored, so the operator says it, as the plan advises.
    let command = try #require(repair, "\(plan.summary)").1
    try cluster.run("\(command) | grep -q -e '--keep wal'")
    try expectLoneMember(after: command + " --keep wal")
  }
}
