internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Deployments
internal import Findings

/// What must be done before the files can be judged; most of it ends with another `assay verify`.
struct Preparation {
  private let outage: Outage
  private var setting: Recovery.Setting { outage.setting }

  init(_ outage: Outage) { self.outage = outage }

  /// The plan for the most urgent obstacle; nil if there is none.
  var plan: RecoveryPlan? {
    deletedDatabase ?? partialCheck ?? ownSteps ?? dataElsewhere ?? separateLog
      ?? unfinishedReplacement
  }

  private func plan(_ title: String, _ summary: String, _ steps: [RecoveryStep]) -> RecoveryPlan {
    RecoveryPlan(
      .prepare,
      summary,
      options: steps.isEmpty ? [] : [RecoveryOption(title, nil, steps: steps)]
    )
  }

  /// A server has the only copy of a deleted database, and ends at its next snapshot or purge.
  private var deletedDatabase: RecoveryPlan? {
    guard let (directory, file) = setting.gaps.deleted.first else { return nil }
    let copy = "deleted-" + file.split(separator: "/").dropFirst().prefix(1).joined() + ".db"
    guard !outage.paths.contains(copy) else { return nil }
    let paths = outage.paths.contains(directory) ? outage.paths : [directory] + outage.paths
    return plan(
      "save the deleted database now",
      "Do not stop etcd: it still has the deleted database of \(shown(directory)) open, and that "
        + "copy is gone when it ends.",
      [
        RecoveryStep(
          ["assay", "backup", file, copy, "--accept-loss"],
          .saveDeleted,
          loses: [
            DataLoss(.mayBeLost, .told("the writes after its last commit, which only the WAL had"))
          ]
        ),
        RecoveryStep(outage.verify(paths + [copy]), .verifyAll),
      ]
    )
  }

  private var partialCheck: RecoveryPlan? {
    guard setting.isPartial, let report = outage.reports.first, report.firstThings.isEmpty,
      report.findings.contains(where: \.asksForRecovery)
    else { return nil }
    let step =
      MemberSite(report).flatMap(planRepair)
      ?? RecoveryStep(["assay", "verify", report.path], .verifyAll)
    return plan("check all parts together", "", [step])
  }

  private func planRepair(of site: MemberSite) -> RecoveryStep? {
    guard site.kind == .dataDir, let root = site.root else { return nil }
    return RecoveryStep(RepairGoal().command(for: [root], in: site.parts.layout), .planRepair)
  }

  /// Findings whose steps come first; among members, a database in another format is only damage.
  private var ownSteps: RecoveryPlan? {
    let waiting = outage.reports.filter { report in
      let isMember = outage.comparison != nil && report.kind == .dataDir
      return (isMember || outage.reports.count == 1)
        && report.firstThings.contains { !isMember || !$0.has(.spoilsDatabase) }
    }
    guard !waiting.isEmpty else { return nil }
    var steps: [RecoveryStep] = []
    for report in waiting {
      let own = report.firstThings.flatMap { outage.fitted($0.steps, of: report) }
      for step in own where !steps.contains(step) { steps.append(step) }
    }
    let names = listed(waiting.map { shown($0.path) })
    guard outage.reports.count > 1 else { return plan("make the files usable", "", steps) }
    let again = RecoveryStep(outage.verify(outage.paths), .verifyAll)
    return plan(
      "make the files of \(names) usable",
      "First do what is said for \(names); then verify again.",
      steps.isEmpty ? [] : steps + [again]
    )
  }

  /// A nearly empty member has a directory with more data beside or below it.
  private var dataElsewhere: RecoveryPlan? {
    let named = outage.sites.flatMap { [$0.path, $0.directory] }
    let found = outage.sites.filter { $0.report.origin == nil }.flatMap { site in
      site.report.findings.filter { $0.problem == .dataSetAside }.compactMap { finding in
        finding.place.file.map { StrayData.path(of: $0, in: site.directory) }
      }
    }.filter { !named.contains($0) }
    guard !found.isEmpty else { return nil }
    let command = outage.verify(outage.paths + found)
    return plan(
      "compare with \(listed(found.map(shown)))",
      "Let no client write yet: there is more data than etcd serves in \(listed(found.map(shown))).",
      [RecoveryStep(command, .verifyAll)]
    )
  }

  private var separateLog: RecoveryPlan? {
    let sites = outage.sites
    guard sites.count == 2, let log = sites.first(where: { $0.kind == .walDir }),
      let bare = sites.first(where: { $0.root != nil && $0.parts.wal == nil })
    else { return nil }
    let command = ShellCommand(["assay", "verify", bare.directory, "--wal-dir", log.path])
    return plan(
      "verify both as one member",
      "These may be the two parts of one member: `\(command.text)`.",
      [RecoveryStep(command, .verifyAll)]
    )
  }

  /// Without the replay there is no planner.
  var missingReplay: RecoveryPlan? {
    let damaged = outage.sites.filter { $0.kind == .dataDir && $0.needsRepair }
    guard setting.plan == nil, outage.comparison?.isUndecided != true, let first = damaged.first
    else { return nil }
    if outage.sites.count == 1 {
      return planRepair(of: first).map { plan("plan the repair", "", [$0]) }
    }
    let command = outage.verify(outage.paths)
    return plan(
      "verify with the replay",
      "Verify with the replay, which plans the repairs: \(command.text)",
      [RecoveryStep(command, .verifyAll)]
    )
  }

  /// Only `member replace` knows how far it has come; beside other members the plan knows more.
  private var unfinishedReplacement: RecoveryPlan? {
    let (gaps, starts) = (setting.gaps, setting.supervision.starts)
    let isAlone = outage.sites.count + gaps.empty.count <= 1 && !setting.areOthersLost
    let begun = gaps.replacing.first { path in
      isAlone || outage.sites.contains { $0.root == path && $0.report.isRunning }
    }
    guard let directory = begun ?? (outage.reports.isEmpty ? gaps.setAside.first : nil) else {
      return nil
    }
    let command = ShellCommand(["assay", "member", "replace", directory])
      .adding(starts[directory]?.options ?? [])
      .adding((starts[directory]?.start == nil ? ["--no-start"] : []) + ["--yes"])
    return plan(
      "finish the replacement",
      "The member in \(shown(directory)) is being replaced, and has not joined its cluster again.",
      setting.hosts.fitted(RecoveryStep(command, .resumeReplacement).on(directory), of: nil)
    )
  }
}
