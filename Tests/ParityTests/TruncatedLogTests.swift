import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Samples of the sweeps in `WALSweepTests`, on the files of real etcd and served by it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct TruncatedLogTests {
  private static let ledger = (1...8).map { "key\($0)" }
  private static let segment = "member/wal/0000000000000000-0000000000000000.wal"

  struct Cut {
    let release: Release
    /// The number of puts that the database has; the WAL keeps four.
    let appliedCount: Int
    let valueByteCount: Int
    /// Whether etcd was started on the truncated WAL before `verify` ran.
    let isStarted: Bool

    static let all = Release.allCases.flatMap { release in
      [2, 4, 7].flatMap { applied in
        [30, 6_000].flatMap { size in
          [false, true].map {
            Cut(release: release, appliedCount: applied, valueByteCount: size, isStarted: $0)
          }
        }
      }
    }
  }

  /// Leaves the member `m` after all puts, with the database of an earlier moment.
  private func member(_ release: Release = .v3_5, appliedCount: Int = 2, byteCount: Int = 30) throws
    -> OutageFolder
  {
    let folder = try OutageFolder(release)
    let server = try folder.start("m")
    for (position, key) in Self.ledger.enumerated() {
      try server.control("put", key, String(repeating: "v", count: byteCount))
      guard position + 1 == appliedCount else { continue }
      try server.control("snapshot", "save", folder.path("backup.db"))
      try folder.run("cp m/member/snap/db then.db")
    }
    server.kill()
    try folder.run("cp then.db m/member/snap/db")
    return folder
  }

  /// Returns the offset of a text in the WAL, as a word for the shell.
  private func offset(of text: String, in name: String = "m") -> String {
    "$(head -c 999999 \(name)/\(Self.segment) | grep -abo \(text) | head -n 1 | cut -d: -f1)"
  }

  private func truncate(in folder: OutageFolder) throws {
    try #require(try folder.run("truncate -s \(offset(of: "key5")) m/\(Self.segment)").status == 0)
  }

  @Test(arguments: Lab.sample(8, of: Cut.all))
  func `a truncated WAL is named, and its one plan keeps all that the files have`(cut: Cut) throws {
    let folder = try member(
      cut.release,
      appliedCount: cut.appliedCount,
      byteCount: cut.valueByteCount
    )
    try truncate(in: folder)
    var kept = Array(Self.ledger.prefix(max(cut.appliedCount, 4)))
    if cut.isStarted {
      let server = try folder.start("m")
      // etcd skips as many entries as its database is ahead, and does not answer them.
      for number in 1...4 {
        try folder.run(
          "\(server.controlCommand(user: nil)) --command-timeout 1s put new\(number) v"
        )
      }
      kept = try server.keys()
      try server.control("snapshot", "save", folder.path("commit.db"))
      try #require(kept.contains("new4"))
    }
    let report = try folder.verify("m")
    #expect(report.output.contains("truncated") && !report.output.contains("Option 2"), "\(report)")
    guard !cut.isStarted || cut.appliedCount > 4 else {
      return #expect(report.status == 0 && report.output.contains("warning"), "\(report)")
    }
    #expect(try report.status == 4 && folder.repair("m").status == 4, "\(report)")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.verify("new").status == 0)
    let server = try folder.start("new")
    #expect(try server.keys() == kept && server.facts().revision > 1_000_000_000)
    let old = try folder.run("\(server.controlCommand(user: nil)) get key1 --rev 9")
    #expect(old.errors.contains("compacted"), "\(old)")
    try server.control("put", "further", "value")
    server.kill()
    #expect(try folder.verify("new").output.contains("clean"))
  }

  @Test(arguments: ["snap backup m out.db", "snap restore m --data-dir out", "export m"])
  func `nothing is copied from a truncated WAL without naming its missing end`(verb: String) throws
  {
    let folder = try member()
    try truncate(in: folder)
    let run = try folder.run("assay \(verb) 2>&1")
    #expect(run.status == 4 && run.output.contains("the end of the WAL is missing"), "\(run)")
  }

  @Test func `a repair with --no-bump keeps the revision`() throws {
    let folder = try member()
    try truncate(in: folder)
    try #require(
      try folder.run("assay wal repair m --in-place --accept-loss --no-bump").status == 1
    )
    #expect(try folder.verify("m").output.contains("clean"))
    let server = try folder.start("m")
    #expect(try server.keys() == Array(Self.ledger.prefix(4)) && server.facts().revision == 5)
  }

  @Test func `members that are restored one by one get the same jump`() throws {
    let folder = try member()
    try folder.run("cp -a m cut && cp -a m plain && truncate -s 700 cut/\(Self.segment)")
    let revisions = try [("m", ""), ("cut", ""), ("plain", "--no-bump")].map { name, option in
      let line =
        "assay restore backup.db --data-dir \(name) --in-place --accept-loss \(option)"
      try #require(try folder.run(line).status == 0)
      return try folder.start(name).facts().revision
    }
    #expect(revisions == [1_000_000_003, 1_000_000_003, 3])
  }

  @Test(arguments: Release.allCases)
  func `a torn write loses nothing, and has no warning after etcd's own repair`(release: Release)
    throws
  {
    let folder = try OutageFolder(release)
    var server = try folder.start("m")
    try server.control("put", "kept", "value")
    try server.control("snapshot", "save", folder.path("backup.db"))
    try folder.run("cp m/member/snap/db then.db")
    try server.control("put", "torn", "start" + String(repeating: "x", count: 1_500))
    server.kill()
    try folder.run(
      "cp then.db m/member/snap/db; dd if=/dev/zero of=m/\(Self.segment) bs=512 count=16"
        + " seek=$((\(offset(of: "startxxx")) / 512 + 1)) conv=notrunc"
    )
    let report = try folder.verify("m")
    #expect(
      report.status == 0 && !report.output.contains(/LOSES|truncated|may be lost/),
      "\(report)"
    )
    server = try folder.start("m")
    try server.control("put", "later", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let after = try folder.verify("m")
    #expect(after.status == 0 && !after.output.contains("warning"), "\(after)")
  }

  @Test func `the records of a copy that rsync has left are used, whatever its name`() throws {
    let folder = try member()
    try folder.run("cp m/\(Self.segment) m/member/wal/.0000.wal.Xk3bQa")
    try truncate(in: folder)
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == Self.ledger)
  }

  @Test(arguments: [
    (
      "printf 'version https://git-lfs.github.com/spec/v1\\noid sha256:0\\nsize 64000000\\n'",
      "Git LFS"
    ),
    ("head -c 99999 whole | gzip", "gzip"),
  ])
  func `a segment that is something else is named, and no loss is advised`(
    line: String,
    name: String
  )
    throws
  {
    let folder = try member()
    try folder.run("mv m/\(Self.segment) whole && \(line) > m/\(Self.segment)")
    let report = try folder.verify("m")
    #expect(report.status == 4 && report.output.contains(name), "\(report)")
    #expect(!report.output.contains("--accept-loss"), "\(report)")
  }

  @Test func `a value behind a hole can be put again from the dump`() throws {
    let folder = try member(byteCount: 6_000)
    try folder.flipByteOfLog(of: "m", in: "key5")
    let dump = try folder.run("assay wal dump m --key key6 --values")
    #expect(dump.output.contains(String(repeating: "v", count: 6_000)), "\(dump.errors)")
  }

  /// Each digit has a bit for each member whose copy of that entry is corrupt.
  @Test(
    arguments: zip(Lab.releases(turn: 0) + Lab.releases(turn: 1), [[3, 5, 6, 1], [2, 4, 7, 1]])
  )
  func `three members lose only what follows an entry without an intact copy`(
    release: Release,
    pattern: [Int]
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    try cluster.putAndBackUp("first")
    try cluster.run("for m in m1 m2 m3; do cp $m/member/snap/db $m.db; done")
    for key in Self.ledger.prefix(4) { try cluster.control(0, "put", key, "value") }
    try cluster.commitAndKill(0, 1, 2)
    for (place, member) in cluster.members.enumerated() {
      try cluster.run("cp \(member.name).db \(member.name)/member/snap/db")
      for (key, corrupt) in zip(Self.ledger, pattern) where corrupt >> place & 1 == 1 {
        let target = "of=\(member.name)/\(Self.segment) seek=\(offset(of: key, in: member.name))"
        try cluster.run("printf K | dd \(target) bs=1 conv=notrunc")
      }
    }
    let plan = try Comparison.of("m1 m2 m3", in: cluster.folder).recovery
    let kept = Set(["first"] + Self.ledger.prefix(pattern.firstIndex(of: 7) ?? 4))
    #expect(plan.summary.contains("nothing is lost") == !pattern.contains(7), "\(plan.summary)")
    if let alone = plan.summary.firstMatch(of: /`(assay repair m(\d) [^`]*--alone)`/) {
      let place = (Int(alone.2) ?? 0) - 1
      try cluster.run(alone.1 + " --in-place --accept-loss")
      try cluster.start(place)
      try cluster.waitForLeader(place)
      return #expect(try cluster.keys(place) == kept)
    }
    try cluster.carryOut(plan.steps.map(\.command).filter { $0.hasPrefix("assay repair") })
    try cluster.start(0, 1, 2)
    #expect(try (0..<3).map(cluster.keys) == [kept, kept, kept])
  }
}
