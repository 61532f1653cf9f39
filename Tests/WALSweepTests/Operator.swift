internal import AssayKit
internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirRepair
internal import Environment
internal import Findings
internal import Histories
internal import MemberDriver
internal import RepairLaws
internal import Replay

/// Verifies some members, and does what the plan says.
struct Operator {
  let verdicts: [Verdict]
  let plan: RecoveryPlan
  private let disk: InMemoryFileSystem
  private let names: [String]

  init(_ files: Files, memberCount: Int) throws {
    let disk = InMemoryFileSystem(files)
    names = (1...memberCount).map { "m\($0)" }
    let reports = try names.map { try ReplayAudit(disk).verify($0).report }
    let sources = try reports.compactMap {
      try SourceReader($0, on: disk, progress: SilentProgress())
    }
    let comparison = memberCount > 1 ? try MemberComparer(disk).compare(sources) : nil
    let setting = Recovery.Setting(RepairPlanner(disk, runner: SerialRunner()))
    plan = try Recovery(of: reports, comparison: comparison, setting).plan
    verdicts = reports.map(\.verdict)
    self.disk = disk
  }

  /// The grade of the first option; a plan without one starts the members as they are.
  var grade: Grade.Kind? { plan.options.isEmpty ? .whole : plan.options[0].grade?.kind }

  /// The revision of its earlier state.
  var revision: Int64? { plan.options.first?.grade?.revision }

  /// The keys that the first option lists as lost, sorted.
  var listedKeys: [String] {
    let keys = plan.options.first?.losses.flatMap(\.keys) ?? []
    return keys.map { String(decoding: $0, as: UTF8.self) }.sorted()
  }

  /// The plan in one line, for a failure.
  var text: String {
    let options = plan.options.map {
      "\($0.title), \($0.grade?.text ?? "no grade"): \($0.losses.map(\.clause))"
    }
    return "\(verdicts.map { "\($0)" }) \(options)"
  }

  /// Runs the repairs of the first option, and starts the members that keep their files.
  func follow() throws -> RunningMembers {
    var (waves, kept) = ([[String]()], names)
    for step in plan.options.first?.steps ?? [] {
      let words = step.command.allWords
      if words.starts(with: ["assay", "repair"]) { try repair(Array(words.dropFirst(2))) }
      if words.contains("replace") || words.contains("set-aside") {
        kept.removeAll(where: words.contains)
      }
      if words.contains("etcd") { waves[waves.count - 1] += names.filter(words.contains) }
      if words.starts(with: ["assay", "member", "wait"]), waves.last != [] { waves.append([]) }
    }
    waves = waves.map { $0.filter(kept.contains) }
    waves.append(kept.filter { !waves.joined().contains($0) })
    var files = Files()
    for name in kept {
      for (path, bytes) in try disk.storedFiles(in: name + "/member") { files[path] = bytes }
    }
    return try RunningMembers(names.count, on: files, waves: waves.filter { !$0.isEmpty })
  }

  private func repair(_ words: [String]) throws {
    let paths = words.prefix { !$0.hasPrefix("--") }
    let goal = RepairGoal {
      $0.goesOnAlone = words.contains("--alone")
      $0.isConsistent = words.contains("--consistent")
    }
    let planner = RepairPlanner(disk, runner: SerialRunner())
    let plan = try planner.plan(paths[0], others: Array(paths.dropFirst()), goal: goal)
    guard case .repair = plan.verdict, !plan.losesData || words.contains("--accept-loss") else {
      throw Wrong(
        description: "repair \(words) gives \(plan.verdict), \(plan.losses.map(\.clause))"
      )
    }
    try Repair(plan, on: disk, runner: SerialRunner()).replaceMember()
    let verdict = try ReplayAudit(disk).verify(paths[0]).report.verdict
    try require(verdict == .clean || verdict == .notices, "the result has \(verdict)")
  }

  /// Requires that the plan is whole, and that every member then serves some keys.
  func requireAllMembersServe(_ keys: [String]) throws {
    try require(grade == .whole, "not whole: \(text)")
    let members = try follow()
    for place in names.indices {
      try require(members.group.members[place] != nil, "\(names[place]) is given up: \(text)")
      let served = try members.served(by: place).keys
      try require(served == keys, "\(names[place]) serves \(served): \(text)")
    }
  }
}
