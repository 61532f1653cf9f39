import Foundation
import TestRunning
import Testing
import ToolDriver

/// `m1` founds a cluster alone, and `old` is its copy from then; later it gets further members.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ChangedMembersTests {
  static let options = ["--strict-reconfig-check=false"]
  let scratch: Scratch
  let cluster: PeerCluster

  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2", "m3", "m4"])
    try start(0, knowing: [0])
    try put("first", on: [0])
    try cluster.run("cp -a m1 old")
  }

  func start(_ place: Int, knowing places: [Int], promotedBy command: String? = nil) throws {
    try launch(place, knowing: places)
    if let command { try cluster.carryOut([command]) }
    try cluster.waitForLeader(place)
  }

  private func launch(_ place: Int, knowing places: [Int]) throws {
    let urls = places.map { "\(cluster.members[$0].name)=\(cluster.members[$0].peerURL)" }
    let state = ["--initial-cluster-state", places.count > 1 ? "existing" : "new"]
    try cluster.start(
      place,
      options: Self.options + ["--initial-cluster", urls.joined(separator: ",")] + state
    )
  }

  /// Starts `m1` without a quorum, and waits until its member list has the member at `place`.
  ///
  /// etcd answers its peers while it still replays its WAL. A new member that asks then gets an old
  /// list, and exits with "member count is unequal".
  private func startFirstAlone(listing place: Int) throws {
    try cluster.start(0, options: Self.options)
    try cluster.run(
      "timeout 60 bash -c 'until curl -s --noproxy 127.0.0.1 \(cluster.members[0].peerURL)/members"
        + " | grep -qF \(cluster.members[place].peerURL); do sleep 0.1; done'"
    )
  }

  /// Runs `member add` for the last member in `places`, and starts that member.
  func grow(to places: [Int], options: String = "") throws {
    let (place, first) = (places[places.count - 1], cluster.members[0].clientURL)
    let member = cluster.members[place]
    // etcd 3.5.1 may drop the second of two membership changes unless a read is between them.
    try cluster.control(0, "get", "first")
    try cluster.carryOut([
      "etcdctl --endpoints \(first) member add \(member.name) --peer-urls \(member.peerURL) \(options)"
    ])
    try start(place, knowing: places)
  }

  /// Puts a key, and forces a backend commit on the given voters by saving a snapshot.
  func put(_ key: String, on places: [Int]) throws {
    for _ in 1...2 { try cluster.control(0, "put", key, "value") }
    for place in places {
      try cluster.control(place, "get", key)
      try cluster.control(place, "snapshot", "save", scratch.path("commit.db"))
    }
  }

  func growToThree() throws {
    try grow(to: [0, 1])
    try grow(to: [0, 1, 2])
    try put("later", on: [0, 1, 2])
  }

  func removeSecond() throws {
    try cluster.run(
      "E='etcdctl --endpoints \(cluster.members[0].clientURL)';"
        + " $E member remove $($E member list | grep ', m2,' | cut -d, -f1)"
    )
  }

  func plan(_ paths: String...) throws -> Comparison.Recovery {
    try Comparison.of(paths.joined(separator: " "), in: cluster.folder).recovery
  }

  /// Carries out the repair that a summary offers for a member.
  func repair(_ name: String, as summary: String) throws {
    let commands = summary.matches(of: /`(assay repair [^`]*)`/).map(\.1)
    let command = try #require(
      commands.first { $0.hasPrefix("assay repair \(name) ") },
      "\(summary)"
    )
    try cluster.run(command + " --in-place --accept-loss; test $? = 1 || exit 2")
  }

  /// Waits until a learner, which answers no linearizable read, has a key.
  private func waitFor(_ key: String, on place: Int) throws {
    try cluster.run(
      "timeout 60 bash -c 'until etcdctl --endpoints \(cluster.members[place].clientURL) get"
        + " --consistency s \(key) | grep -q value; do sleep 0.1; done'"
    )
  }

  /// Cuts the WAL of a member inside the first entry that has a text.
  func tearLog(of name: String, at text: String) throws {
    try cluster.run(
      "set -- \(name)/member/wal/*.wal;"
        + " truncate -s $(grep -abo -m 1 \(text) $1 | head -n 1 | cut -d: -f1) $1"
    )
  }

  @Test func `the learner of a lost single voter needs no repair, and can go on alone`() throws {
    try grow(to: [0, 1], options: "--learner")
    try put("later", on: [0])
    try waitFor("later", on: 1)
    cluster.kill()
    try tearLog(of: "m1", at: "later")
    try cluster.run("rm m1/member/snap/db")
    // Without a repair, the voter would start and serve without the last key.
    #expect(try Tool.assay("verify", scratch.path("m1"), scratch.path("m2")).status == 4)
    let run = try Tool.assay("repair", scratch.path("m2"))
    #expect(run.status == 0 && run.output.contains("it needs a quorum"), "\(run)")
    try repair("m2", as: plan("m2", "commit.db").summary)
    try start(1, knowing: [1])
    #expect(try cluster.keys(1) == ["first", "later"])
  }

  @Test func `the plan keeps the writes that only the WAL of a learner has`() throws {
    try grow(to: [0, 1])
    try grow(to: [0, 1, 2], options: "--learner")
    try put("middle", on: [0, 1])
    try waitFor("middle", on: 2)
    try cluster.run("sleep 1; for m in m1 m2 m3; do cp $m/member/snap/db $m.db; done")
    try put("later", on: [0])
    try waitFor("later", on: 2)
    cluster.kill()
    try cluster.run("for m in m1 m2 m3; do mv $m.db $m/member/snap/db; done")
    for name in ["m1", "m2"] { try tearLog(of: name, at: "middle") }
    let plan = try plan("m1", "m2", "m3")
    try repair("m3", as: plan.summary)
    try start(2, knowing: [2])
    #expect(try cluster.keys(2) == ["first", "middle", "later"])
  }

  @Test func `a learner that has more than the only voter can go on with it`() throws {
    try grow(to: [0, 1], options: "--learner")
    try cluster.control(0, "role", "add", "reader")
    try put("later", on: [0])
    try waitFor("later", on: 1)
    cluster.kill()
    try cluster.run("rm -r m1 && mv old m1")
    let report = try Tool.assay("verify", "-v", scratch.path("m1"), scratch.path("m2"))
    let words = report.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    #expect(report.status == 4 && words.contains("only here: changes of roles"), "\(report)")
    try repair("m2", as: plan("m1", "m2").summary)
    try start(1, knowing: [1])
    #expect(try cluster.keys(1) == ["first", "later"])
  }

  /// Gives three voters the learner `m4`, and kills all; the learner loses its WAL.
  private func loseLogOfLearner() throws {
    try growToThree()
    try grow(to: [0, 1, 2, 3], options: "--learner")
    try put("last", on: [0, 1, 2])
    try waitFor("last", on: 3)
    try cluster.run("sleep 1")
    cluster.kill()
    try cluster.run("rm -r m4/member/wal")
  }

  /// Writes a key, and expects that `m4` gets it as the only learner.
  private func expectLearnerToFollow() throws {
    try cluster.control(0, "put", "after", "value")
    try waitFor("after", on: 3)
    let own = try cluster.control(0, "member", "list").split(separator: "\n").filter {
      $0.contains(", m4,")
    }
    #expect(own.count == 1 && own[0].contains(cluster.members[3].peerURL), "\(own)")
    #expect(own.first?.hasSuffix("true") == true, "\(own)")
  }

  @Test func `a learner without a WAL does not get the id of a voter that is lost`() throws {
    try loseLogOfLearner()
    try cluster.run("rm -r m3/member")
    let some = try plan("m1", "m2", "m4")
    #expect(!some.steps.contains { $0.command.contains("m4 --name m3") }, "\(some)")
    let commands = try plan("m1", "m2", "m3", "m4").steps.map(\.command)
    let count = (commands.lastIndex { $0.hasPrefix("assay repair") } ?? -1) + 1
    try cluster.carryOut(Array(commands[..<count]))
    try cluster.start(0, 1, options: Self.options)
    try cluster.waitForLeader(0)
    try cluster.carryOut(Array(commands[count...]))
    if count > 0 { try launch(3, knowing: [0, 1, 2, 3]) }
    try expectLearnerToFollow()
  }

  @Test(arguments: [false, true])
  func `a learner without a WAL does not take the place of the only voter`(lags: Bool) throws {
    try grow(to: [0, 1], options: "--learner")
    try put("middle", on: [0])
    try waitFor("middle", on: 1)
    try cluster.run("sleep 1; cp m2/member/snap/db early.db")
    if lags { try put("later", on: [0]) }
    cluster.kill()
    try cluster.run("rm -r m2/member/wal && mv early.db m2/member/snap/db")
    let plan = try plan("m1", "m2")
    try #require(plan.summary.hasPrefix("Repair m2,"), "\(plan.summary)")
    try cluster.carryOut(plan.steps.map(\.command))
    try start(0, knowing: [0])
    #expect(try cluster.control(0, "member", "list").contains(/m2, .*, true\n/))
    try launch(1, knowing: [0, 1])
    try waitFor(lags ? "later" : "middle", on: 1)
  }

  @Test func `of a voter and its learner that have lost their ids, only one becomes the voter`()
    throws
  {
    try grow(to: [0, 1], options: "--learner")
    try put("later", on: [0])
    try waitFor("later", on: 1)
    cluster.kill()
    try cluster.run(
      "rm -r m2/member/wal && dd if=/dev/zero of=$(ls m1/member/wal/*.wal) bs=64 count=1 conv=notrunc"
    )
    let report = try Tool.assay("verify", "-v", scratch.path("m1"), scratch.path("m2"))
    let repairs = report.output.matches(of: /\n  (assay repair .*)/).map { String($0.1) }
    try #require(repairs.count == 1 && repairs[0].contains(scratch.path("m1")), "\(report)")
    try cluster.carryOut(repairs)
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first", "later"])
  }

  @Test func `a learner without a WAL gets its own id, also beside a damaged voter`() throws {
    try loseLogOfLearner()
    try cluster.run(
      "dd if=/dev/zero of=$(ls m3/member/wal/*.wal) bs=1 seek=600 count=9 conv=notrunc"
    )
    let plan = try plan("m1", "m2", "m3", "m4")
    try #require(plan.summary.hasPrefix("Repair m3 and m4,"), "\(plan.summary)")
    try cluster.carryOut(plan.steps.map(\.command))
    try cluster.start(0, 1, 2, 3, options: Self.options)
    try cluster.waitForLeader(0)
    try expectLearnerToFollow()
  }

  @Test func `a copy from when it was alone goes on with the databases of the later members`()
    throws
  {
    try growToThree()
    cluster.kill()
    try cluster.run("rm -r m1 m2/member/wal m3/member/wal && mv old m1")
    try repair("m1", as: plan("m1", "m2", "m3").summary)
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first", "later"])
    cluster.kill()
    #expect(try Tool.assay("verify", scratch.path("m1")).status == 0)
  }

  @Test func `an old copy keeps the later keys of another member's damaged database`() throws {
    try grow(to: [0, 1])
    try put("first", on: [0, 1])
    try cluster.run("cp -a m1 newer")
    try put("later", on: [0, 1])
    cluster.kill()
    try cluster.run(
      "rm -r m1 m2/member/wal && mv newer m1"
        + " && dd if=/dev/zero of=m2/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    #expect(try !plan("old", "m2").summary.contains("older files"))
    try cluster.run("assay repair m1 m2 --alone --in-place --accept-loss")
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first", "later"])
  }

  /// After the pause, the database has applied the removal, and the WAL still lacks its commit.
  @Test(arguments: [0, 1])
  func `after a kill at the removal of one of two members, the other goes on alone`(
    pauseSeconds: Int
  ) throws {
    try grow(to: [0, 1])
    try put("later", on: [0, 1])
    try removeSecond()
    try cluster.run("sleep \(pauseSeconds)")
    cluster.kill()
    let plan = try plan("m1", "m2")
    // The kill usually comes before the commit index of the removal is written to the WAL.
    let waits = !plan.summary.hasPrefix("Start m1:")
    let alone = try Tool.assay("verify", scratch.path("m1"), "-w", "json").output
    #expect(alone.contains("the other member running") == waits)
    if waits { try repair("m1", as: plan.summary) }
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first", "later"])
  }

  @Test func `a member that was added and never started costs no write`() throws {
    try cluster.control(0, "member", "add", "m2", "--peer-urls", cluster.members[1].peerURL)
    try cluster.run("sleep 1; mkdir m2")
    cluster.kill()
    let summary = try plan("m1", "m2", "commit.db").summary
    try #require(summary.contains("then add m2 anew: nothing is lost"), "\(summary)")
    try repair("m1", as: summary)
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first"])
  }

  @Test func `a new member that was killed before its first entry is started, and catches up`()
    throws
  {
    try grow(to: [0, 1])
    try cluster.control(0, "get", "first")
    try cluster.carryOut([
      "etcdctl --endpoints \(cluster.members[0].clientURL) member add m3 --learner"
        + " --peer-urls \(cluster.members[2].peerURL)"
    ])
    try put("later", on: [0, 1])
    cluster.kill()
    try startFirstAlone(listing: 2)
    try launch(2, knowing: [0, 1, 2])
    try cluster.run("timeout 60 bash -c 'until test -d m3/member/wal; do sleep 0.1; done'")
    Thread.sleep(forTimeInterval: 1)
    cluster.kill()
    let alone = try Tool.assay("verify", "-v", scratch.path("m3"))
    try #require(alone.output.contains("W12"), "\(alone)")
    let all = try Tool.assay(
      "verify",
      "-v",
      scratch.path("m1"),
      scratch.path("m2"),
      scratch.path("m3")
    )
    #expect(all.status == 0 && all.output.contains("W12 warning"), "\(all)")
    #expect(try plan("m1", "m2", "m3").summary.hasPrefix("Start m1, m2 and m3:"))
    try cluster.run("cp -a m3 joining")
    try cluster.start(0, 1, options: Self.options)
    try start(2, knowing: [0, 1, 2])
    try waitFor("later", on: 2)
    try put("last", on: [0, 1])
    try waitFor("last", on: 2)
    cluster.kill()
    // The copy of m3 from its join must not be reported as a wiped member.
    let beside = try Tool.assay(
      ["verify", "-v"] + ["m1", "m2", "m3", "joining"].map(scratch.path)
    )
    #expect(beside.status == 0 && beside.output.contains("W12 warning"), "\(beside)")
  }

  @Test func `a removed member without a WAL does not get the id of another`() throws {
    try growToThree()
    try grow(to: [0, 1, 2, 3])
    try put("last", on: [0, 1, 2, 3])
    try removeSecond()
    // A database that ends soon after the removal might be that of the removed member.
    for _ in 0..<16 { try cluster.control(0, "put", "last", "value") }
    try put("last", on: [0, 2, 3])
    cluster.kill()
    try cluster.run("rm -r m2/member/wal m4/member/wal")
    #expect(try plan("m1", "m2", "m3").steps.isEmpty)
    let repair = try Tool.assay(["repair"] + ["m2", "m1", "m3"].map(scratch.path))
    #expect(repair.output.hasPrefix("not repaired: no WAL names the member"), "\(repair)")
    // The directory of the missing member still gets its id back.
    let plan = try plan("m1", "m2", "m3", "m4")
    try #require(plan.summary.hasPrefix("Repair m4,"), "\(plan.summary)")
    try cluster.carryOut(plan.steps.map(\.command))
    try cluster.start(0, 3)
    #expect(try cluster.keys(3) == ["first", "later", "last"])
  }

  @Test func `a member goes on alone with the entries of one that it has never heard of`() throws {
    try grow(to: [0, 1])
    try put("second", on: [0, 1])
    try cluster.run("cp -a m2 stale")
    try grow(to: [0, 1, 2])
    try put("later", on: [0, 1, 2])
    cluster.kill()
    try cluster.run("rm -r m2 m1/member/snap/db && mv stale m2")
    try cluster.run("assay repair m2 m1 --alone --in-place --accept-loss")
    try start(1, knowing: [1])
    #expect(try cluster.keys(1) == ["first", "second", "later"])
  }

  @Test func `the command that keeps a rolled-back history names the later writes`() throws {
    try grow(to: [0, 1])
    try put("later", on: [0, 1])
    cluster.kill()
    try cluster.run("rm -r m1 && mv old m1")
    let commands = try plan("m1", "m2").summary.matches(of: /`assay (repair m[^`]*)`/).map(\.1)
    try #require(commands.map { $0.prefix(9) } == ["repair m2", "repair m1"], "\(commands)")
    let line = "cd '\(scratch.path)' && \"$ASSAY\" \(commands[1]) --in-place"
    let run = try Tool.shell(line)
    #expect(run.status == 4 && run.output.contains(/LOSES.*\n +later\n/), "\(run)")
    try #require(try Tool.shell(line + " --accept-loss").status == 1)
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first"])
  }
}
