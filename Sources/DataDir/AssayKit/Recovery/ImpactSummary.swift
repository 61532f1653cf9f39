internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
internal import Histories
internal import KubernetesObjects

/// Takes a report, and hands on its first line: what the worst finding means.
struct ImpactSummary {
  let report: TargetReport
  /// Whether a plan has steps for its files.
  let isPlanned: Bool

  private var parts: DirectoryParts? { report.parts }

  /// Returns the impact with steps that have no repair of it; nil if nothing needs to be done.
  func impact(of planned: [RecoveryStep]) -> Impact? {
    guard let harm else { return nil }
    var impact = Impact(harm)
    let steps = planned.isEmpty ? report.groups.first?.first.steps ?? [] : planned
    let isReplaced = steps.contains { if case .replaceMember = $0.purpose { true } else { false } }
    if isReplaced, steps.allSatisfy(\.losses.isEmpty) { impact.outlook = .replaced }
    return impact
  }

  /// Returns the impact with a planned repair.
  func impact(of repair: RepairProspect) -> Impact {
    var found = Impact(harm ?? .rows)
    let isCertain = repair.losses.contains(where: \.isCertain)
    found.outlook = repair.losses.isEmpty ? .mended : isCertain ? .loses : .mayLose
    (found.keyCount, found.areObjects, found.example) = repair.keys
    return found
  }

  /// What has happened; nil if nothing needs to be done.
  private var harm: Impact.Harm? {
    let groups = report.groups
    let harmful = groups.map(\.first).filter {
      $0.severity == .error || !$0.steps.isEmpty || isPlanned && $0.asksForRecovery
    }
    guard let worst = harmful.ordered(by: { $0.harmRank < $1.harmRank }).first
    else { return report.isDiskFull ? .other(.diskFull) : nil }
    if report.hasOtherHistory { return .otherHistory }
    if worst.problem == .noSpaceAlarm { return .noSpace }
    if worst.problem == .laterDatabase { return .other(worst.problem) }
    if worst.problem == .noSegments { return .noLog }
    if worst.problem == .snapshotFileMissing { return .snapshot }
    if worst.problem == .ranOnTruncatedLog { return .resumedLog }
    if worst.problem.layer == .wal, report.findings.contains(where: { $0.problem == .truncated }) {
      return .truncatedLog
    }
    if worst.has(.logEndsEarly) { return .shortLog }
    // Later rows on free pages do not show whether the tree is too old or the WAL too short.
    if worst.problem == .orphanRows, case .torn = parts?.wal?.tail { return .other(worst.problem) }
    if worst.has(.hasOwnSteps) || worst.has(.deletable) { return .other(worst.problem) }
    if case .torn = parts?.wal?.tail, worst.problem.layer == .wal { return .tornLog }
    guard worst.severity == .error else { return .other(worst.problem) }
    switch worst.problem.layer {
    case .wal: return .log
    case .snap where !worst.isOne(of: [.databaseBehindSnapshot, .receivedDatabaseUnused]):
      return parts?.layout.isSealable == true ? .backup : .snapshot
    case .members: return .other(worst.problem)
    case .snap, .bolt, .mvcc, .cross: return harmOfDatabase(worst, groups)
    }
  }

  private func harmOfDatabase(_ worst: Finding, _ groups: [FindingGroup]) -> Impact.Harm {
    switch parts?.database {
    case .absent, .empty: return worst.concernsDatabase ? .noDatabase : .other(worst.problem)
    case .unreadable: return .unreadableDatabase
    case .read, nil: break
    }
    // In the place of a missing file, etcd creates an empty one before it panics.
    if worst.problem == .indexMissing, parts?.backend?.rowCount == 0 { return .noDatabase }
    if worst.problem == .fileTooShort { return .shortDatabase }
    let causes = groups.flatMap(\.causes).filter { $0.severity == .error }
    let ofPages = causes.filter { $0.problem.layer == .bolt && $0.place.page != nil }
    if worst.problem.layer == .bolt, !ofPages.isEmpty {
      // A finding that stands for several is about one more page for each.
      return .pages(Set(ofPages.map(\.place.page)).count + ofPages.reduce(0) { $0 + $1.count - 1 })
    }
    let isOfRows = worst.problem.layer == .mvcc || worst.has(.foundByReplay)
    return isOfRows ? .rows : .other(worst.problem)
  }
}

extension RepairPlan {
  /// Counts the keys that it loses, or else those that it mends, and names the one that matters most.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  func concernedKeys(progress: any ProgressSink) throws -> (
    count: Int, areObjects: Bool, example: String?
  ) {
    // The first line has one verb, so "loses" must not count keys that are only perhaps lost.
    let certain = losses.filter(\.isCertain)
    let lost = affectedKeys.filter((certain.isEmpty ? losses : certain).unservedKeys.contains)
    let all = losesData ? lost : try ChangedKeys(self).mended()
    let objects = all.filter { ObjectKey.title(of: $0) != nil }
    let keys = objects.isEmpty ? all : objects
    let first = keys.max { ObjectKey.weight(of: $0) < ObjectKey.weight(of: $1) }
    return (keys.count, !objects.isEmpty, first.map { ObjectKey.title(of: $0) ?? printable($0) })
  }
}

extension Finding {
  /// The lower, the more it endangers: damage to the database, then to the WAL, then the rest.
  fileprivate var harmRank: Int {
    guard severity == .error else { return 3 }
    if problem.layer == .bolt, !has(.rowsBeyondLog), problem != .orphanRows { return 0 }
    return problem.layer == .snap && !concernsDatabase ? 2 : 1
  }
}
