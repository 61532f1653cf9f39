import Foundation
import PropertyTesting
import RepairLaws
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Follows the plan that `assay verify` prints for the members of a cluster.
@Suite(.deadline)
struct ClusterAdviceTests {
  /// The parts of the report that tell an operator what to do.
  private struct Report: Decodable {
    struct Target: Decodable {
      let path: String
      let verdict: String?
    }
    struct Plan {
      let summary: String
      let fates: [(path: String, fate: String)]
      let steps: [(command: String, purpose: String, loses: String?)]

      /// Whether it tells the operator that the members go on with all their data.
      var promisesAll: Bool {
        steps.allSatisfy { $0.loses == nil }
          && summary.contains(
            /no committed entry is missing|every (committed )?entry|nothing is lost/
          )
      }
    }

    let targets: [Target]
    let plan: PrintedPlan

    /// The plan; nil if it is not about a cluster.
    var recovery: Plan? {
      let fates = targets.map { (path: $0.path, fate: plan.fate(of: $0.path)) }
      return plan.summary.isEmpty
        ? nil : Plan(summary: plan.summary, fates: fates, steps: plan.changes)
    }

    /// Whether no member must change; a torn tail is only a warning, and the plan cuts it off.
    var keepsAll: Bool {
      guard let plan = recovery, !plan.summary.contains("--alone") else { return false }
      let torn = targets.filter { $0.verdict == "warnings" }.map(\.path)
      return plan.fates.allSatisfy {
        $0.fate == "kept" || $0.fate == "repaired" && torn.contains($0.path)
      }
    }
  }

  private enum Kind {
    case partial, restored, changing, total

    func outage(in folder: String, _ choices: Choices) throws -> any ClusterOutage {
      switch self {
      case .partial: try PartialOutage(in: folder, choices)
      case .restored: try PartialOutage(in: folder, choices, isRestored: true)
      case .changing: try ChangingOutage(in: folder, choices)
      case .total: try TotalOutage(in: folder, choices)
      }
    }
  }

  private static func law(_ kind: Kind, _ statement: String, withDigests: Bool = false) -> Law {
    Law(statement, cases: triesAllCases ? 12 : 3) { try follow(kind, withDigests: withDigests, $0) }
  }

  /// Returns the paths to verify, beginning with one member; `withDigests`, most are digests of the members.
  private static func paths(
    of names: [String],
    from order: Int,
    withDigests: Bool,
    _ desk: Desk,
    _ choices: Choices
  ) throws -> String {
    let ordered = order == names.count ? names.reversed() : Array(names[order...] + names[..<order])
    return try ordered.map { name in
      _ = try desk.run("mkdir -p c/\(name)")
      guard withDigests, choices.chance(3, in: 4) else { return name }
      let digest = try desk.run("cd c && assay digest --with-errors \(name) \(name).digest")
      // An empty directory has no digest.
      return digest.status == 8 ? name : name + ".digest"
    }.joined(separator: " ")
  }

  private static func follow(_ kind: Kind, withDigests: Bool, _ choices: Choices) throws {
    let desk = try Desk("true")
    let outage = try kind.outage(in: desk.scratch.path("c"), choices)
    func run(_ command: String, status: Set<Int32>) throws -> Run {
      let run = try desk.run(#"ssh() { shift; eval "$*"; }; cd c && "# + command)
      try choices.hold(status.contains(run.status), "\(command): \(run)")
      return run
    }
    let (order, names) = (choices.int(in: 0...outage.names.count), outage.names)
    let paths = try paths(of: names, from: order, withDigests: withDigests, desk, choices)
    let verified = try run(
      "assay verify \(paths) \(outage.backups.joined(separator: " ")) -w json",
      status: [0, 4, 8]
    )
    // The operator copies the directories that a repair needs from their hosts.
    let json = verified.output.replacing(/ssh:\/\/[^ `"]*\/c\/|\.digest/, with: "")
    let report = try JSONDecoder().decode(Report.self, from: Data(json.utf8))
    let plan = report.recovery
    choices.note("verify \(paths): \(plan?.summary ?? "no plan")")
    for name in outage.undamaged {
      let verdict = report.targets.first { $0.path == name }?.verdict
      try choices.hold(verdict != "errors", "\(name) is undamaged, and has an error")
    }
    guard let plan else {
      let usedCount = report.targets.count { $0.verdict != nil }
      return try choices.hold(usedCount < 2, "there is no plan for \(usedCount) directories")
    }
    let seesLoss = verified.output.contains("which none of these WALs has")
    try choices.hold(!seesLoss || outage.complete == nil, "a loss, although a member has all")
    try choices.hold(
      report.keepsAll || outage.complete == nil || verified.status != 0,
      "status 0, although a member must change"
    )
    // If the plan offers several `--alone` commands, choose the member that has all writes.
    let alone = plan.summary.matches(
      of: /`(assay repair (m\d) [^`]*--alone(?: --peer-urls [^`]*)?)`/
    ).map(\.output)
    let complete = outage.complete ?? names[order % names.count]
    let fitting = alone.filter { $0.1.contains(complete) }
    if let command = fitting.first(where: { $0.2 == complete }) ?? fitting.first
      ?? alone.first
    {
      choices.tally("goes on alone")
      try choices.hold(!outage.hasMajority, "an undamaged majority is dissolved")
      let line = command.1.replacing("NAME=URL", with: "\(command.2)=http://\(command.2):2380")
      let repair = try run(line + " --output new --accept-loss", status: [1])
      if outage.complete == nil, repair.output.contains("LOSES") { return }
      return try outage.checkLoneMember(in: "new")
    }
    for step in plan.steps where step.command.contains("assay repair") {
      _ = try run(step.command, status: [1])
    }
    guard var total = outage as? TotalOutage else { return try start(outage, by: plan, choices) }
    if !plan.promisesAll {
      choices.tally("names a loss")
      try choices.hold(verified.status != 0, "status 0, although writes may be lost")
      total.acceptLoss()
    }
    let last = plan.steps.last?.command ?? (plan.summary.contains("Start no") ? plan.summary : "")
    guard let restore = last.firstMatch(of: /assay restore \S+/) else {
      return try start(total, by: plan, choices)
    }
    let member = "--name m1 --initial-cluster m1=http://m1:2380 --initial-advertise-peer-urls"
    _ = try run(
      "\(restore.0) --data-dir new --accept-loss \(member) http://m1:2380",
      status: [0]
    )
    try total.checkLoneMember(in: "new")
  }

  /// Starts the members that a plan names, and checks what they serve.
  private static func start(_ outage: any ClusterOutage, by plan: Report.Plan, _ choices: Choices)
    throws
  {
    func named(_ pattern: Regex<(Substring, Substring)>) -> [String] {
      plan.summary.matches(of: pattern).flatMap { $0.1.matches(of: /m\d/).map { String($0.0) } }
    }
    var started =
      named(/(?:Start|then start|start it|start them)(?:, and)? ((?:m\d|, | and )+)/)
      + plan.fates.filter { $0.fate == "repaired" }.map(\.path)
    started = outage.names.filter(started.contains)
    choices.tally("\(started.count) start")
    try choices.hold(!started.isEmpty, "no member starts, although one has every write")
    try choices.hold(
      Set(outage.undamaged).isSubset(of: started) || !outage.hasMajority,
      "a member of an undamaged majority is replaced"
    )
    try outage.checkCluster(of: started)
  }

  @Test func `no plan starts a member whose files are not where etcd looks`() throws {
    let members = Repository.path("Fixtures/etcd-3.5-three-members")
    let desk = try Desk("cp -R '\(members)'/m? . && mv m1/member m1/member.before-repair")
    let gone = try desk.run("assay verify -v m1 m2 m3")
    #expect(gone.status == 8 && gone.output.contains("Start m2 and m3"), "\(gone)")
    let named = try desk.run("assay verify -v m1/member.before-repair m2 m3")
    #expect(named.output.contains("move m1/member.before-repair to `member`"), "\(named)")
  }

  @Test func `a member whose only fault is a truncated WAL is not replaced`() throws {
    let members = Repository.path("Fixtures/etcd-3.5-three-members")
    let desk = try Desk("cp -R '\(members)'/m? . && truncate -s 135100 m1/member/wal/*.wal")
    let run = try desk.run("assay verify -v m1 m2 m3")
    #expect(run.status == 4 && !run.output.contains("member replace"), "\(run)")
    #expect(run.output.contains("assay repair m1 m2 m3 --in-place ||"), "\(run)")
  }

  @Test func `the command to go on alone keeps the other members as sources`() throws {
    let members = Repository.path("Fixtures/etcd-3.5-three-members")
    let desk = try Desk("cp -R '\(members)'/m? .")
    let run = try desk.run("assay repair m1 m2")
    #expect(run.output.contains("lost for good: assay repair m1 m2 --alone"), "\(run)")
  }

  @Test func `the steps for members in archives can be pasted, and leave out no member`() throws {
    let members = Repository.path("Fixtures/etcd-3.5-three-members")
    func follow(_ damage: String) throws -> Desk {
      let desk = try Desk(
        "cp -R '\(members)'/m? . && \(damage) && for m in m?; do tar cf $m.tar $m; rm -r $m; done"
      )
      let output = try desk.run("assay verify m1.tar m2.tar m3.tar -w json").output
      let plan = try JSONDecoder().decode(Report.self, from: Data(output.utf8)).recovery
      for step in try #require(plan).steps { #expect(try desk.run(step.command).status <= 1) }
      return desk
    }
    let repaired = try follow("rm m[12]/member/snap/db")
    #expect(try repaired.run("assay verify repaired-1.etcd repaired-2.etcd m3.tar").status == 0)
    let unpacked = try follow("for m in m?; do truncate -s 20000 $m/member/wal/*.wal; done")
    #expect(try unpacked.run("ls -d m?/m?/member | wc -l").output == "3\n")
  }

  @Test func `the plan loses no write that one member has, and keeps a majority`() throws {
    try Self.law(.partial, "the plan for three members can be followed").checkSeeded()
  }

  @Test func `a database from before a restore never replaces the writes since`() throws {
    try Self.law(.restored, "the plan for a restored cluster can be followed").checkSeeded()
  }

  @Test func `after membership changes, no member that the plan starts serves old data`() throws {
    try Self.law(.changing, "the plan after membership changes can be followed").checkSeeded()
  }

  @Test func `if all members are hit, a plan keeps or names each write that a file shows`() throws {
    try Self.law(.total, "the plan for three damaged members promises no more than it keeps")
      .checkSeeded()
  }

  @Test(arguments: [Kind.partial, .restored, .total])
  private func `a plan from digests keeps or names what one from the directories does`(kind: Kind)
    throws
  {
    try Self.law(kind, "the plan for members on other hosts can be followed", withDigests: true)
      .checkSeeded()
  }

  @Test(
    arguments: [
      (1, 43, "only a snapshot file shows the last commits"),
      (1, 182, "only free pages have the last rows"),
      (1, 264, "a member that looks healthy has a later snapshot file"),
      (1, 459, "the last rows have nothing to compare with the other members"),
      (1, 414, "a repair would write over the last rows"),
      (1, 392, "only an earlier root page shows the last commit"),
      (2, 825, "the newest WAL has lost its member id"),
      (3, 312, "nothing ties the only later database to the members"),
      (2, 1056, "the last write is a deletion"),
      (0x7601, 8, "only the root page of a truncated database is left"),
    ] as [(UInt64, Int, String)]
  )
  func `any file can show that the members were rolled back`(
    seed: UInt64,
    number: Int,
    text: String
  ) {
    #expect(Self.law(.total, text).search(seed: seed, case: number, shrinkRuns: 0) == nil)
  }

  @Test func `an entry that a free page shows as applied counts as committed`() {
    let law = Self.law(.partial, "one WAL has the last entry, and none has its commit")
    #expect(law.search(seed: 0x7601, case: 9, shrinkRuns: 0) == nil)
  }

  @Test func `a flipped bit is not copied to a member whose WAL has lost only a commit index`() {
    let law = Self.law(.partial, "the other member's WAL is damaged, and does not show the bit")
    #expect(law.search(seed: 11, case: 111, shrinkRuns: 0) == nil)
  }

  @Test func `a repaired member still counts as a source for the next repair of the plan`() {
    let law = Self.law(.partial, "three repairs succeed one after the other")
    #expect(law.search(seed: 7, case: 169, shrinkRuns: 0) == nil)
  }

  @Test func `the second repair of a plan takes no uncommitted entries of a former leader`() {
    let law = Self.law(.partial, "the first repair has shortened the only right WAL")
    #expect(law.search(seed: 0x51, case: 16, shrinkRuns: 0) == nil)
  }

  @Test func `a later repair of the plan still finds the entries that an earlier one drops`() {
    let law = Self.law(.partial, "only the old WAL of the first member overlaps with the others")
    #expect(law.search(seed: 0x52, case: 194, shrinkRuns: 0) == nil)
  }

  @Test func `a repaired member without entries is not taken for the backup of the restore`() {
    let law = Self.law(.restored, "the second repair needs both other members")
    #expect(law.search(seed: 0x52, case: 275, shrinkRuns: 0) == nil)
  }

  @Test func `a former leader gets the members of the newest WAL, not of the first that is named`()
  {
    let law = Self.law(.partial, "a learner was removed after the end of two WALs")
    #expect(law.search(seed: 0x63, case: 42, shrinkRuns: 0) == nil)
  }

  @Test func `repaired members that are a quorum also get the entries after the copied database`() {
    let law = Self.law(.restored, "two members are rolled back, and have lost their databases")
    #expect(law.search(seed: 0x350b_75c8_b7d6_894e, case: 1, shrinkRuns: 0) == nil)
  }

  @Test func `the plan starts enough members for a voter whose addition is pending`() {
    let law = Self.law(.changing, "the started members serve")
    #expect(law.search(seed: 1, case: 337, shrinkRuns: 0) == nil)
  }
}
