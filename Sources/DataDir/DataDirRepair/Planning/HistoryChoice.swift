internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairProof
internal import Replay

/// The decision to keep only the database or only the WAL, because they have different histories.
///
/// The search then runs on a view of the directory without the other part, so no proposal can mix
/// the two. Only the proof of the chosen plan sees that part, and names what it had.
struct HistoryChoice {
  /// Returns the WAL that continues a database, and the steps that make it.
  typealias NewLog = (DatabaseChoice, _ mayTakeEntries: Bool) throws -> (ContinuedLog, [RepairStep])

  /// The directory as the search sees it.
  struct View {
    /// The file system without the other part.
    let files: any FileSystem
    /// What the further sources can give to the kept part.
    var related: RelatedSources
    /// The replay that was part of its check; nil if there is none.
    var replay: FinishedReplay?
  }

  /// The part that stays.
  let kept: KeptHistory
  /// All sources, with the part that is set aside.
  let whole: SourcePool
  /// Makes the new WAL, with this member's ids and vote; nil if the WAL is kept.
  let newLog: NewLog?
}

/// Carries out `--keep`, and asks for it if the database and the WAL have different histories.
struct HistoryChooser {
  private let input: RepairInput

  private var report: TargetReport { input.report }
  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }
  private var goal: RepairGoal { input.goal }
  private var peers: [Source] { input.peers }

  init(_ input: RepairInput) { self.input = input }

  /// Sets the database or the WAL aside if `--keep` is given; otherwise nil.
  ///
  /// - Parameter view: Verifies the directory without some of its files.
  /// - Returns: The choice, and the directory with only that history.
  /// - Throws: ``RepairRefusal`` if the choice is missing, or cannot be carried out; `FileError`.
  func historyChoice(_ view: (FileChanges) throws -> HistoryChoice.View) throws -> (
    HistoryChoice, HistoryChoice.View
  )? {
    guard report.kind == .dataDir else { return nil }
    let (asked, isProven) = (goal.keptHistory, related.own.damage.hasOtherHistory)
    guard asked != nil || isProven else { return nil }
    guard let wal = parts.wal, !wal.segments.isEmpty else {
      if asked == .wal { throw RepairRefusal.noLogToKeep }
      return nil
    }
    // An export has rows of the WAL too, but no consistent index.
    let isExport = parts.backend?.isWhole == true && parts.backend?.consistentIndex ?? 0 == 0
    let hasServed = try !isExport && related.own.overlap().endsInLog
    // The other members may serve the same rows, so only a comparison can decide.
    if asked == nil, !input.isAlone, hasServed {
      if MembershipChange(input).changesMembers { return nil }
      guard isOutvotedBySoundMember else { throw RepairRefusal.othersMayServeRows }
    }
    guard let asked else { throw conflict }
    func choice(_ part: HistoryPart, newLog: HistoryChoice.NewLog? = nil) -> HistoryChoice {
      HistoryChoice(
        kept: KeptHistory(
          part: part,

          isProven: isProven,
          lacksRestoredData: related.own.damage.lacksRestoredData
        ),
        whole: input.pool,
        newLog: newLog
      )
    }
    if asked == .wal {
      if !input.isAlone, !isProven, input.peerLogs.isEmpty,
        let applied = related.own.consistentIndex,
        applied > wal.lastValidIndex
      {
        throw RepairRefusal.wouldForget(DataLoss(.lost, .entries(wal.lastValidIndex + 1...applied)))
      }
      var kept = try view(without(.database))
      if isProven, !hasServed, let last = try related.own.lastPut() {
        kept.related = try kept.related.leavingOut { try RowList($0.rows().rows).has(last) }
      }
      return (choice(.wal), kept)
    }
    guard input.isAlone else { throw RepairRefusal.needsOwnLog }
    // The later search has no WAL, and so cannot tell which voters have joined after its end.
    if let reason = try LaterVoters(input).objectionToBeingAlone() { throw reason }
    let ofDatabase = choice(.database) { database, mayTakeEntries in
      // Once etcd has run on the database, the later entries are of its history.
      let isOwn = database.changes.substitutes.isEmpty && !database.isNewState
      return try LogContinuation(input, MembershipChange(input)).continuedLog(
        after: database,
        takesEntries: hasServed && isOwn && mayTakeEntries
      )
    }
    var kept = try view(without(.wal))
    if !hasServed {
      kept.related = try kept.related.leavingOut { [own = related.own] source in
        let evidence = try SourceRelation(own, source).evidence
        if case .sameEntry = evidence { return true }
        return evidence == .loggedRows
      }
    }
    return (ofDatabase, kept)
  }

  /// The refusal that names the database, the WAL and what shows their difference.
  private var conflict: RepairRefusal {
    let errors = report.findings.filter { $0.severity == .error }
    let problems: [Problem] = [
      .restoredDataMissing, .rowsUnlogged, .revisionAboveLog, .surplusRevisions,
    ]
    guard
      let finding = problems.lazy.compactMap({ problem in errors.first { $0.problem == problem } })
        .first
    else { preconditionFailure("no finding of \(report.path) shows another history") }
    return .databaseConflicts(
      database: parts.layout.database?.path ?? report.path,
      log: parts.layout.wal?.path ?? report.path,
      finding
    )
  }

  /// Whether a sound member has applied the same entries, and no named member has foreign rows.
  ///
  /// A member that was down since before the fork is sound, too, and shows nothing.
  private var isOutvotedBySoundMember: Bool {
    let applied = related.own.consistentIndex ?? 0
    return !peers.contains { $0.report.hasOtherHistory }
      && peers.contains {
        PeerLog($0, for: parts)?.lastEntry.index ?? 0 >= applied && $0.report.verdict != .errors
      }
  }

  /// Returns the changes that hide a part.
  private func without(_ part: HistoryPart) -> FileChanges {
    let layout = parts.layout
    let databases = [layout.database, layout.lockedDatabase].compactMap { $0?.path }
    guard part == .wal, let wal = layout.wal, let snap = layout.snap else {
      return FileChanges(hidden: Set(databases))
    }
    let snapshots = (parts.snap?.files ?? []).filter { $0.name.contains(".snap") }
    let paths =
      (parts.wal?.segments ?? []).map { "\(wal.path)/\($0.name)" }
      + snapshots.map { "\(snap.path)/\($0.name)" }
    var changes = FileChanges(hidden: Set(paths))
    // The database to keep may be a `.snap.db` file that the next start would have installed.
    if Set(databases).count == 2 { changes.substitutes[databases[1]] = databases[0] }
    return changes
  }
}

extension RelatedSources {
  /// Returns the same without the sources that have the history of the part which is given up.
  fileprivate func leavingOut(_ isOfOtherPart: (SourceReader) throws -> Bool) throws
    -> RelatedSources
  {
    try RelatedSources(own, relatives.map(\.source).filter { try !isOfOtherPart($0) })
  }
}
