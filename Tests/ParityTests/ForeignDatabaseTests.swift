import Foundation
import TestRunning
import Testing
import ToolDriver

/// An operator copies `db` from a cluster that was restored from the member's backup, and went on.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ForeignDatabaseTests {
  private let desk: OutageFolder

  init() throws { desk = try OutageFolder() }

  private func put(_ name: String, count: Int, to server: Peer) throws {
    for number in 1...count {
      try server.control("put", "\(name)\(number)", "of \(name) \(number)")
    }
    // `snapshot save` forces a backend commit, so the puts are in `db` before the kill.
    try server.control("snapshot", "save", desk.path("\(name).db"))
  }

  /// Gives member `m` 3 shared and 12 own keys, and then the database with the other keys.
  private func copyDatabase(withOtherKeys count: Int) throws {
    let member = try desk.start("m")
    try put("shared", count: 3, to: member)
    try put("own", count: 12, to: member)
    member.kill()
    try desk.restore("shared.db", as: "other")
    let other = try desk.start("other")
    try put("other", count: count, to: other)
    other.kill()
    try run("cp other/member/snap/db m/member/snap/db")
  }

  @discardableResult
  private func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(desk.path(""))' && \(line)")
  }

  /// Returns how many keys of each name etcd serves after a repair.
  private func repairedCounts() throws -> [String: Int] {
    // Without a database, etcd itself applies a whole WAL.
    if try desk.repair("m", acceptsLoss: true).status == 0 { try run("mv m new") }
    #expect(try desk.verify("new").status == 0)
    let keys = try desk.start("new").control("get", "a", "z", "--keys-only").split(separator: "\n")
    return Dictionary(keys.map { (String($0.prefix(while: \.isLetter)), 1) }, uniquingKeysWith: +)
  }

  @Test func `a cut WAL does not hide its writes that the database lacks`() throws {
    try copyDatabase(withOtherKeys: 20)
    try run("W=$(ls m/member/wal/*.wal); truncate -s $(grep -abo own10 $W | cut -d: -f1) $W")
    #expect(try desk.verify("m").output.contains("rows that no entry of its WAL has made"))
    let plan = try run("\"$ASSAY\" repair m -w json").output
    #expect(try repairedCounts() == ["shared": 3, "other": 20])
    for number in 1...9 { #expect(plan.contains("\"own\(number)\"")) }
  }

  @Test func `a repair keeps one history, not keys of both`() throws {
    try copyDatabase(withOtherKeys: 8)
    #expect(try repairedCounts() == ["shared": 3, "own": 12])
  }

  @Test func `a database that clients have written to stays as they know it`() throws {
    try copyDatabase(withOtherKeys: 8)
    let member = try desk.start("m")
    try put("later", count: 2, to: member)
    let served = try member.control("get", "a", "z")
    member.kill()
    try #require(try desk.repair("m", acceptsLoss: true).status == 1)
    #expect(try desk.start("new").control("get", "a", "z") == served)
  }

  @Test(arguments: [("snap/db", ["shared": 3, "own": 12]), ("wal", ["shared": 3, "other": 8])])
  func `the operator chooses by moving one part away`(part: String, counts: [String: Int]) throws {
    try copyDatabase(withOtherKeys: 8)
    #expect(try run("\"$ASSAY\" repair m").output.contains("m/member/\(part) "))
    try run("mkdir aside && mv $(find m/member/\(part) -type f) aside")
    #expect(try repairedCounts() == counts)
  }

  @Test func `a restore under the old WAL stays if that is moved away, as the steps say`() throws {
    try copyDatabase(withOtherKeys: 1)
    try desk.restore("shared.db", as: "restored")
    try run("cp restored/member/snap/* m/member/snap")
    #expect(try desk.verify("m").output.contains("To keep only the database"))
    try run("mkdir aside && mv m/member/wal/* aside")
    #expect(try repairedCounts() == ["shared": 3])
  }

  @Test(arguments: [1, 4])
  func `writes that etcd has skipped on a cut WAL are in no result`(count: Int) throws {
    var member = try desk.start("m")
    try put("shared", count: 3, to: member)
    try run("cp -a m/member/wal early")
    try put("own", count: 12, to: member)
    member.kill()
    try run("rm -r m/member/wal && mv early m/member/wal")
    member = try desk.start("m")
    for number in 1...count {
      #expect(throws: PeerError.self) {
        try member.control("put", "skipped\(number)", "never \(number)", "--command-timeout=1s")
      }
    }
    member.kill()
    #expect(try repairedCounts() == ["shared": 3, "own": 12])
    let consistent = try run("\"$ASSAY\" repair m --consistent --accept-loss --output past")
    try #require([1, 4].contains(consistent.status))
    if consistent.status == 1 {
      #expect(try !desk.start("past").control("get", "a", "z").contains("skipped"))
    }
  }
}
