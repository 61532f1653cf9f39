import AssayKit
import BoltFormat
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirComparison
import DataDirRepair
import Environment
import Findings
import Histories
import Replay

/// Verifies files in memory.
func verified(
  _ files: [String: [UInt8]],
  _ target: String = "db",
  runner: some WorkRunner = SerialRunner()
) throws -> TargetReport {
  try Verifier(InMemoryFileSystem(files), runner: runner).verify(target)
}

/// Verifies paths in memory, and decides what to do about them.
func recovered(
  _ files: [String: [UInt8]],
  _ paths: [String],
  replays: Bool = false,
  plans: Bool = true
) throws
  -> Recovery
{
  let (disk, runner) = (InMemoryFileSystem(files), SerialRunner())
  let reports = try paths.map { path in
    replays
      ? try ReplayAudit(disk).verify(path).report : try Verifier(disk, runner: runner).verify(path)
  }
  let comparison = try MemberComparer(disk).compare(
    reports.compactMap {
      try SourceReader($0, on: disk, runner: runner, progress: SilentProgress())
    }
  )
  let setting = plans ? Recovery.Setting(RepairPlanner(disk, runner: runner)) : Recovery.Setting()
  return try Recovery(of: reports, comparison: comparison, setting)
}

/// Verifies one path in memory, and returns the steps of its plan that need no server.
func advice(_ files: [String: [UInt8]], _ path: String = "", replays: Bool = false) throws
  -> [RecoveryStep]
{
  try recovered(files, [path], replays: replays).plan.changes
}

extension RecoveryPlan {
  /// The steps of the first option, without the starts on old files and the checks that follow them.
  var changes: [RecoveryStep] {
    steps.filter { !$0.purpose.restartsByHand && $0.purpose != .waitUntilServing }
  }
}

/// Verifies one path in memory, and returns the report as the plan leaves it.
func advised(_ files: [String: [UInt8]], _ path: String = "", replays: Bool = false) throws
  -> TargetReport
{
  try recovered(files, [path], replays: replays).reports[0]
}

/// Verifies a single database.
func verified(_ database: [UInt8], runner: some WorkRunner = SerialRunner()) throws -> TargetReport
{
  try verified(["db": database], runner: runner)
}

extension TargetReport {
  /// Ids and severities of the findings.
  var expectations: Set<DatabaseRecipe.Expectation> {
    Set(findings.map { DatabaseRecipe.Expectation($0.problem.id, $0.severity) })
  }

  /// The findings as lines, for failure messages.
  var lines: String {
    findings.map { finding in
      let place = finding.place
      return "\(finding.problem.id) \(finding.severity.rawValue) \(finding.problem.title):"
        + " page \(place.page.map(String.init) ?? "-") item \(place.item.map(String.init) ?? "-")"
        + " \(place.bucket ?? "") \(place.revision?.description ?? ""): \(finding.observed); \(finding.expected)"
    }.joined(separator: "\n")
  }
}
