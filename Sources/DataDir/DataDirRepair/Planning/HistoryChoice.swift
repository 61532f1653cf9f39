internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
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
  /// Whether the database is kept without `--keep`, although it is a backup of another history.
  let keepsWrongBackup: Bool
}

/// Tells whether the database and the WAL of the member have diverged, and chooses one of them.
struct HistoryChooser {
  private let input: RepairInput

  private var report: TargetReport { input.report }
  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }
  private var goal: RepairGoal { input.goal }
  private var peers: [Source] { input.peers }

  init(_ input: RepairInput) { self.input = input }

  /// Chooses the database or the WAL if they have diverged or `--keep` is given; otherwise nil.
  ///
  /// - Parameter view: Verifies the directory without some of its files.
  /// - Returns: The choice, and the directory with only that history.
  /// - Throws: ``RepairRefusal`` if the member has no WAL, or may not give it up; `FileError`.
  func historyChoice(_ view: (FileChanges) throws -> HistoryChoice.View) throws -> (
    HistoryChoice, HistoryChoice.View
  )? {
    guard report.kind == .dataDir else { return nil }
    let asked = goal.keptHistory
    let isWrongBackup = try isWrongBackup()
    let isProven =
      try related.own.damage.hasOtherHistory || isWrongBackup || isRefutedBySource(view)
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
    func choice(_ part: HistoryPart, newLog: HistoryChoice.NewLog? = nil) -> HistoryChoice {
      HistoryChoice(
        kept: KeptHistory(
          part: part,
          isAsked: asked != nil,
          isProven: isProven,
          lacksRestoredData: related.own.damage.lacksRestoredData
        ),
        whole: input.pool,
        newLog: newLog,
        keepsWrongBackup: part == .database && asked == nil && isWrongBackup
      )
    }
    if asked != .database {
      if !input.isAlone, !isProven, input.peerLogs.isEmpty,
        let applied = related.own.consistentIndex,
        applied > wal.lastValidIndex
      {
        throw RepairRefusal.wouldForget(DataLoss(.lost, .entries(wal.lastValidIndex + 1...applied)))
      }
      var ofLog = try view(without(.database))
      if !hasServed { ofLog.related = try ofLog.related.withoutCopies(of: related.own) }
      // With `--keep wal`, the operator names only backups that the WAL continues.
      if asked == .wal, input.isAlone { try ofLog.related.assumeUnproven() }
      if try asked == .wal || !input.isAlone || prefersLog(ofLog.related, hasServed: hasServed) {
        return (choice(.wal), ofLog)
      }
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
    kept.related = kept.related.withoutAssumed()
    if !hasServed { kept.related = try kept.related.withoutStates(ofLogIn: related) }
    return (ofDatabase, kept)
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

  /// Whether the database is a copied backup, and the WAL was begun with another one.
  private func isWrongBackup() throws -> Bool {
    let own = related.own
    return try own.damage.skippedRestore != nil && OriginFit(own, under: own)?.isRefuted == true
  }

  /// Whether the database has no row of the WAL, and contradicts a source that has some.
  private func isRefutedBySource(_ view: (FileChanges) throws -> HistoryChoice.View) throws -> Bool
  {
    guard report.verdict == .errors else { return false }
    let isCopiedBackup = related.own.damage.skippedRestore != nil
    let rivals = try related.relatives.indices.filter { position in
      let relative = related.relatives[position]
      if case .otherRow = relative.relation.evidence { return true }
      // For a copied backup, `SourceRelation` compares only the WAL, so compare the rows here.
      return try isCopiedBackup && related.own.hasOtherRow(than: relative.source)
    }
    guard !rivals.isEmpty, try isCopiedBackup || related.possibleFork()?.entry == 0 else {
      return false
    }
    let ofLog = try view(without(.database)).related.relatives
    return rivals.contains {
      ofLog[$0].use == .everything && ofLog[$0].relation.evidence == .loggedRows
    }
  }

  /// Whether to keep the WAL by default, which needs all entries from index 1 or a backup.
  private func prefersLog(_ ofLog: RelatedSources, hasServed: Bool) throws -> Bool {
    let hasBase = try ofLog.relatives.contains { try $0.mayBeginLog && $0.source.isSound() }
    let isWhole = parts.backend?.isWhole == true && !related.own.damage.lacksRestoredData
    if hasServed { return try hasBase && !isWhole || hasAppliedLogToBackup() }
    if hasBase, try !isWhole || !related.own.overlap().hasSharedRow { return true }
    // If etcd has run on a truncated WAL, it has skipped the entries up to the consistent index.
    let last = try related.own.log().writes.last?.index ?? 0
    return (hasBase || parts.wal?.beginsWithoutDatabase == true)
      && last > related.own.consistentIndex ?? 0
  }

  /// Whether etcd has replayed the old WAL on a restored backup, and no client used the result.
  ///
  /// This happens if a restore forgets `--wal-dir`. The database then has no write that the WAL lacks.
  private func hasAppliedLogToBackup() throws -> Bool {
    // Only a restore takes a snapshot in term 1.
    guard parts.wal?.beginsWithoutDatabase == true, parts.wal?.isWhole == true,
      parts.snap?.files.contains(where: { $0.metadata?.term == 1 }) == true,
      try !related.own.overlap().hasForeignRow
    else { return false }
    // A `mod_revision` above what the WAL alone can reach shows that a client read this database.
    return try related.own.log().writes.enumerated().allSatisfy { count, write in
      write.expectedRevision ?? 0 <= count + 1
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
