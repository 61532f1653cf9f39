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
  private func repairedCounts(_ options: String = "") throws -> [String: Int] {
    let repair = try run("\"$ASSAY\" repair m \(options) --accept-loss --output new")
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.verify("new").status == 0)
    let keys = try desk.start("new").control("get", "a", "z", "--keys-only").split(separator: "\n")
    return Dictionary(keys.map { (String($0.prefix(while: \.isLetter)), 1) }, uniquingKeysWith: +)
  }

  @Test func `a cut WAL does not hide its writes that the database lacks`() throws {
    try copyDatabase(withOtherKeys: 20)
    try run("W=$(ls m/member/wal/*.wal); truncate -s $(grep -abo own10 $W | cut -d: -f1) $W")
    #expect(try desk.verify("m").output.contains("rows that no entry of its WAL has made"))
    let plan = try run("\"$ASSAY\" repair m --keep database -w json").output
    #expect(try repairedCounts("--keep database") == ["shared": 3, "other": 20])
    for number in 1...9 { #expect(plan.contains("\"own\(number)\"")) }
  }

  @Test func `a repair names both files and their first difference, and writes nothing`() throws {
    try copyDatabase(withOtherKeys: 8)
    let refused = try run("\"$ASSAY\" repair m --accept-loss --output new || ls")
    #expect(
      refused.output.contains(/m.member.snap.db and m.member.wal have .*revision 5\n/),
      "\(refused)"
    )
    #expect(!refused.output.contains("\nnew\n"))
  }

  @Test func `a database that clients have written to stays as they know it`() throws {
    try copyDatabase(withOtherKeys: 8)
    let member = try desk.start("m")
    try put("later", count: 2, to: member)
    let served = try member.control("get", "a", "z")
    member.kill()
    try #require(
      try run("\"$ASSAY\" repair m --keep database --accept-loss --output new").status == 1
    )
    #expect(try desk.start("new").control("get", "a", "z") == served)
  }

  @Test(arguments: [("wal", "own", 12, "other", 8), ("database", "other", 8, "own", 12)])
  func `the operator chooses a history, and the plan names the keys of the other`(
    choice: (part: String, kept: String, keptCount: Int, lost: String, lostCount: Int)
  ) throws {
    try copyDatabase(withOtherKeys: 8)
    #expect(try run("\"$ASSAY\" repair m").output.contains("--keep \(choice.part)"))
    let plan = try run("\"$ASSAY\" repair m --keep \(choice.part) -w json").output
    for number in 1...choice.lostCount { #expect(plan.contains("\"\(choice.lost)\(number)\"")) }
    #expect(!plan.contains("\"shared1\""))
    #expect(
      try repairedCounts("--keep \(choice.part)") == ["shared": 3, choice.kept: choice.keptCount]
    )
  }

  @Test func `the printed steps keep one history in place`() throws {
    try copyDatabase(withOtherKeys: 8)
    let report = try run("\"$ASSAY\" verify -v m").output
    #expect(!report.contains("next:") && report.contains("repair m --keep database"), "\(report)")
    let command = try #require(report.firstMatch(of: /assay (repair m --keep wal [^|]*)/)).1
    try #require(try run("\"$ASSAY\" \(command)").status == 1)
    let keys = try desk.start("m").control("get", "a", "z", "--keys-only")
    #expect(keys.contains("own12") && !keys.contains("other"))
    #expect(try run("cmp other/member/snap/db m/member.before-repair/snap/db").status == 0)
  }

  @Test func `a restore under the old WAL stays if the database is kept, as the steps say`() throws
  {
    try copyDatabase(withOtherKeys: 1)
    try desk.restore("shared.db", as: "restored")
    try run("cp restored/member/snap/* m/member/snap")
    #expect(try desk.verify("m").output.contains("--keep database"))
    #expect(try repairedCounts("--keep database") == ["shared": 3])
  }

  /// Restores `m` from `shared.db`, which has 3 keys, and keeps a later backup as `other.db`.
  private func restoreEarlierBackup() throws -> Peer {
    let first = try desk.start("first")
    try put("shared", count: 3, to: first)
    try put("other", count: 20, to: first)
    first.kill()
    try desk.restore("shared.db", as: "m")
    return try desk.start("m")
  }

  @Test func `the restored backup gives the transactions back that fail on a copied one`() throws {
    let member = try restoreEarlierBackup()
    let control = "'\(member.program("etcdctl"))' --endpoints \(member.endpoint)"
    for revision in [0] + (5...14) {
      let txn = #"printf 'mod("own") = "\#(revision)"\n\nput own \#(revision)\n\n\n'"#
      try #require(try run("\(txn) | \(control) txn").output.contains("SUCCESS"))
    }
    member.kill()
    try run("cp other.db m/member/snap/db")
    #expect(try desk.verify("m").status == 4)
    #expect(try repairedCounts("shared.db --keep wal") == ["shared": 3, "own": 1])
  }

  @Test func `the kept WAL does not begin with the backup that was copied over its database`()
    throws
  {
    let member = try restoreEarlierBackup()
    try put("own", count: 12, to: member)
    member.kill()
    try run("cp other.db m/member/snap/db")
    #expect(try run("\"$ASSAY\" repair m").output.contains("can mix"))
    let both = try run("\"$ASSAY\" repair m other.db shared.db --keep wal")
    #expect(
      both.status == 4 && both.output.contains("nothing proves that it is of this"),
      "\(both)"
    )
    #expect(try repairedCounts("shared.db --keep wal") == ["shared": 3, "own": 12])
  }

  @Test func `a backup with rows of the WAL takes the place of a database that has none`() throws {
    let member = try restoreEarlierBackup()
    try put("own", count: 12, to: member)
    member.kill()
    try run("cp other.db m/member/snap/db")
    #expect(try run("\"$ASSAY\" repair m own.db --output new").status == 4)
    #expect(try repairedCounts("own.db --keep wal") == ["shared": 3, "own": 12])
  }

  @Test func `a plan says that nothing ties the kept WAL to a copy of the rejected database`()
    throws
  {
    let member = try restoreEarlierBackup()
    try put("own", count: 12, to: member)
    member.kill()
    try run("cp other.db m/member/snap/db")
    let plan = try run("\"$ASSAY\" repair m other.db --keep wal")
    #expect(plan.errors.contains("nothing proves that it is of this history"), "\(plan)")
    #expect(try repairedCounts("--keep wal") == ["own": 12])
  }

  @Test func `a database of another cluster is an error, although its auth may explain the WAL`()
    throws
  {
    let member = try restoreEarlierBackup()
    try put("own", count: 30, to: member)
    member.kill()
    let other = try Peer(
      .v3_5,
      data: desk.path("other"),
      name: "other",
      options: ["--bcrypt-cost", "4"]
    )
    try put("foreign", count: 12, to: other)
    try other.enableAuth()
    try other.control("snapshot", "save", desk.path("commit.db"), user: "root:x")
    other.kill()
    try run("cp other/member/snap/db m/member/snap/db")
    #expect(try desk.verify("m").status == 4)
    #expect(try repairedCounts("shared.db --keep wal") == ["shared": 3, "own": 30])
  }

  @Test func `a founder whose WAL ends before others joined does not become a second cluster`()
    throws
  {
    let founder = try Peer(.v3_5, data: desk.path("m"))
    try put("shared", count: 3, to: founder)
    try run("cp -a m/member/wal early")
    let url = "http://127.0.0.1:\(Ports.takeTwo())"
    let added = try founder.control("member", "add", "second", "--peer-urls", url)
    let cluster = try #require(added.firstMatch(of: /ETCD_INITIAL_CLUSTER="(.*)"/)?.1)
    let joins = ["--initial-cluster", String(cluster), "--initial-cluster-state", "existing"]
    let urls = ["--listen-peer-urls", url, "--initial-advertise-peer-urls", url]
    let second = try Peer(.v3_5, data: desk.path("second"), name: "second", options: joins + urls)
    let id = String(try founder.identity()[1], radix: 16)
    func refusal(withDatabaseOf server: Peer) throws -> String {
      try server.control("snapshot", "save", desk.path("commit.db"))
      try run(
        "rm -rf cut; mkdir -p cut/member/snap; cp -a early cut/member/wal; cp commit.db cut/member/snap/db"
      )
      let repair = try run("\"$ASSAY\" repair cut --accept-loss --output new")
      try #require(repair.status == 4, "\(repair)")
      return repair.output
    }
    try put("own", count: 1, to: founder)
    #expect(try refusal(withDatabaseOf: founder).contains("let it go on alone"))
    // etcd refuses the change until the members have been connected for five seconds.
    let remove = "'\(second.program("etcdctl"))' --endpoints \(second.endpoint) member remove \(id)"
    try #require(
      try run("for _ in $(seq 60); do \(remove) && exit; sleep 1; done; false").status == 0
    )
    #expect(try refusal(withDatabaseOf: second).contains("no member \(id) any more"))
    withExtendedLifetime(founder) {}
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
    #expect(try repairedCounts("--keep database") == ["shared": 3, "own": 12])
    let consistent = try run(
      "\"$ASSAY\" repair m --keep database --consistent --accept-loss --output past"
    )
    try #require(consistent.status == 1, "\(consistent)")
    let served = try desk.start("past").control("get", "a", "z")
    #expect(served.contains("own12") && !served.contains("skipped"))
  }
}
