internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import RepairProof
internal import SchemaFormat
internal import SnapFormat

/// What the operator should check before accepting the loss of a repair.
extension RepairPlan {
  /// Hints about members that are not on the command line, and may have the lost data.
  var unnamedSources: [RecoveryStep.Hint] {
    mayHaveOtherVoters ? [.unlessOthersJoined] : []
  }

  /// Whether the member looks like the only voter, but its WAL may have lost `member add` entries.
  private var mayHaveOtherVoters: Bool {
    // An undamaged database has the member list, so no hint is needed.
    guard report.kind == .dataDir, !goal.goesOnAlone, let site = MemberSite(report),
      !site.needsOthers, site.parts.backend?.isWhole != true
    else { return false }
    // If rebuilding the database from the WAL loses data, the WAL may be truncated.
    if losesData, case .repair(let steps, _) = verdict {
      for case .rebuild in steps { return true }
    }
    return site.lossOfTornTail != nil
      || losses.contains {
        [.bucket(.members), .mixedTimes].contains($0.subject) || $0.isOfEntries
      }
  }

  /// How to choose, if the database and the WAL may have different histories; otherwise empty.
  var choiceOfHistory: [RecoveryStep.Hint] {
    let undoesRestore = losses.contains { $0.subject == .database(.databaseRestored) }
    if let kept = keptHistory?.part ?? (undoesRestore ? .wal : nil) {
      let isRestore = keptHistory?.lacksRestoredData == true
      return [isRestore ? .chooseRestoredData(kept: kept) : .chooseHistory(kept: kept)]
    }
    if losesData, report.parts?.backend?.rowCount ?? 0 == 0, sources.contains(where: \.isUntold),
      goal.goesOnAlone || MemberSite(report)?.needsOthers == false
    {
      return [.vouchForBackup]
    }
    let doubt = DataLoss.Subject.unprovenSource(report.parts?.layout.database?.path ?? path)
    if restoresAgain, proof?.outcome(of: .link) != .holds,
      !losses.contains(where: { $0.subject == doubt })
    {
      return [.vouchForBackup]
    }
    return losses.contains { $0.subject == doubt } ? [.mayChooseHistory] : []
  }
}
