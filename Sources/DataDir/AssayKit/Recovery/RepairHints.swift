internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import RepairProof
internal import SchemaFormat

/// Takes a planned repair, and says what the operator should check before accepting its loss.
struct RepairHints {
  let plan: RepairPlan

  private var report: TargetReport { plan.report }

  /// Hints about members that are not on the command line, and may have the lost data.
  var unnamedSources: [RecoveryStep.Hint] { mayHaveOtherVoters ? [.unlessOthersJoined] : [] }

  /// Whether the member looks like the only voter, but its WAL may have lost `member add` entries.
  private var mayHaveOtherVoters: Bool {
    // An undamaged database has the member list, so no hint is needed.
    guard report.kind == .dataDir, !plan.goal.goesOnAlone, let site = MemberSite(report),
      !site.needsOthers, site.parts.backend?.isWhole != true
    else { return false }
    // If rebuilding the database from the WAL loses data, the WAL may be truncated.
    if plan.losesData, case .repair(let steps, _) = plan.verdict {
      for case .rebuild in steps { return true }
    }
    return plan.losses.contains {
      [.bucket(.members), .anything].contains($0.subject) || $0.isOfEntries
    }
  }

  /// How to choose, if the database and the WAL may have different histories; otherwise empty.
  var choiceOfHistory: [RecoveryStep.Hint] {
    let undoesRestore = plan.losses.contains { $0.subject == .database(.databaseRestored) }
    if let kept = plan.keptHistory?.part ?? (undoesRestore ? .wal : nil) {
      let isRestore = plan.keptHistory?.lacksRestoredData == true
      return [isRestore ? .chooseRestoredData(kept: kept) : .chooseHistory(kept: kept)]
    }
    if plan.losesData,
      report.parts?.backend?.rowCount ?? 0 == 0 || report.parts?.wal?.isRestored == true,
      plan.sources.contains(where: \.isUntold),
      plan.goal.goesOnAlone || MemberSite(report)?.needsOthers == false
    {
      return [.vouchForBackup]
    }
    let doubt = DataLoss.Subject.unprovenSource(report.parts?.layout.database?.path ?? plan.path)
    if plan.restoresAgain, plan.proof?.outcome(of: .link) != .holds,
      !plan.losses.contains(where: { $0.subject == doubt })
    {
      return [.vouchForBackup]
    }
    return plan.losses.contains { $0.subject == doubt } ? [.mayChooseHistory] : []
  }
}
