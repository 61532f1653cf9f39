internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairAudit
internal import Replay
internal import SchemaFormat
internal import SnapFormat
internal import StoreV2
internal import WALStore

/// Entries for a new log, from the old one or from that of another member.
private struct EntrySource {
  /// The log, and which of its entries count; nil if there are none.
  var entries: (log: EntryLog, survey: LogSurvey)?
  /// Index of the last entry.
  var lastIndex: UInt64
  /// Whose they are.
  var owner = RepairStep.Entries.own
  /// Entries that the member may have acknowledged and that are not among them; nil for none.
  var missing: DataLoss?
  /// The decoded entries from that log's report, which include all membership changes.
  var kept: [LoggedEntry] = []

  /// Returns the membership changes after an index that the new log would get.
  func memberChanges(after start: UInt64) -> [LoggedEntry] {
    kept.filter { entry in
      entry.index > start && entry.index <= lastIndex
        && [.confChange, .confChangeV2].contains(entry.payload.kind)
    }
  }
}

extension PlanSearch {
  /// Returns the log with which a member continues from a database, and the steps that make it.
  ///
  /// - Parameters:
  ///   - database: The database.
  ///   - takesEntries: Whether the later entries are of its history.
  /// - Returns: The log and the steps.
  /// - Throws: ``RepairRefusal`` if the member might forget something on which the others rely;
  ///   `FileError`.
  func continuedLog(after database: DatabaseChoice, takesEntries: Bool = true) throws -> (
    ContinuedLog, [RepairStep]
  ) {
    let wal = parts.wal
    let start = database.index
    let isOverwritten = try lineage.firstOverwrittenIndex() ?? .max <= start
    let old = try self.membership(after: database, usingOwnLog: !isOverwritten)
    let metadata = try metadata(old)
    let source =
      takesEntries
      ? try entries(after: start, metadata, old)
      : EntrySource(lastIndex: start, missing: DataLoss(.mayBeLost, .entriesAfter(start)))
    let changes = source.memberChanges(after: start)
    // A learner would keep the old keys.
    let leavesOthers =
      leavesOthers
      || (database.isNewState || goal.goesOnAlone)
        && (old.members + parts.members).contains { $0.id != metadata.nodeID }
      || goal.goesOnAlone && source.owner != .own && !changes.isEmpty
    let membership = leavesOthers ? try alone(metadata.nodeID, in: old, after: start) : old
    let isAlone =
      membership.servesAlone(metadata.nodeID)
      && (leavesOthers || !addsVoter(changes, from: source))
    if let missing = source.missing, !isAlone { throw RepairRefusal.wouldForget(missing) }
    guard start < WALReport.indexBound, isAlone || isReached(start) else {
      throw RepairRefusal.indexUnproven(start)
    }
    // At index 0 there is no snapshot, so the entries must provide the voters and all rows.
    guard start > 0 || source.lastIndex > 0 && database.revision <= 1 || !isAlone else {
      throw RepairRefusal.indexUnreadable
    }
    let isVoteKnown = wal?.isHardStateCertain ?? false
    guard isVoteKnown || isAlone || hasQuorum(without: metadata.nodeID, of: membership) else {
      throw RepairRefusal.voteUnknown
    }
    let term = try self.term(of: database, old, usingOwnLog: !isOverwritten, isAlone: isAlone)
    let state = hardState(of: metadata.nodeID, after: (start, term), source)
    guard let startTerm = term ?? (isAlone ? state.term : nil) else {
      throw RepairRefusal.termUnknown(start)
    }
    let (moved, moveStep) = try withPeerURLs(
      membership,
      before: leavesOthers ? [] : changes,
      owner: metadata.nodeID
    )
    var log = ContinuedLog(
      start: (start, startTerm),
      metadata: metadata,
      state: state,
      membership: moved,
      entries: source.entries,
      lastIndex: source.lastIndex,
      release: report.release,
      // No database has the keys of the v2 API, so they stay as this member has served them.
      v2: try V2History(
        of: lineage,
        through: takesEntries ? start : max(start, wal?.lastValidIndex ?? 0)
      ),
      dropsMemberChanges: leavesOthers
    )
    if database.isNewState { log.skipIndex() }
    let entryCount = log.lastIndex - log.start.index
    let steps: [RepairStep?] = [
      moveStep, .newLog(after: log.start.index, entryCount: entryCount, from: source.owner),
      log.v2.isUnknown ? .emptyV2Store : log.v2.isUsed && database.isNewState ? .keepV2Keys : nil,
    ]
    let first = memberSteps(of: metadata.nodeID, in: old, leavesOthers: leavesOthers)
    return (log, first + steps.compactMap { $0 })
  }

  /// Returns the term of the last entry that a database has applied; nil if no file shows it.
  ///
  /// With too high a term, a member would win an election without the committed entries. With too
  /// low a term, it could not follow a leader.
  private func term(
    of database: DatabaseChoice,
    _ membership: Membership,
    usingOwnLog: Bool,
    isAlone: Bool
  ) throws -> UInt64? {
    // The WAL of a restore starts in term 1. On etcd 3.4 the database still has the term of the
    // backup, so that term must not be used.
    if !isAlone, try lineage.own.log().restoreIndex == database.index { return 1 }
    let logs = (usingOwnLog ? [parts.wal] : []) + witnesses.map(\.parts.wal)
    let logged = logs.lazy.compactMap { $0?.term(at: database.index) }.first
    // 3.4 never updates the term that 3.5 has written into the database.
    let isLeftover =
      (database.report != nil || database.isJoined)
      && membership.version.flatMap { SemanticVersion($0) }?.minor ?? 5 < 5
    return isLeftover && !isAlone ? logged : database.term ?? logged
  }

  /// Returns the members after the last entry that a database has applied.
  private func membership(after database: DatabaseChoice, usingOwnLog: Bool) throws -> Membership {
    var joined = parts
    if let facts = database.facts { joined.database = .read(facts) }
    // A WAL that ends before the database may lack a change of the members.
    let others = witnesses.ordered { $0.lastEntry > $1.lastEntry }.map(\.parts) + peers.map(\.parts)
    // The rows of a database may have members from before a restore, or old peer URLs.
    let isLogged = { (parts: DirectoryParts) in parts.logsMembers(at: database.index) }
    let all = ((usingOwnLog ? [joined] : []) + others).ordered { isLogged($0) && !isLogged($1) }
      .map { $0.membership(at: database.index) }
    var found =
      try membershipBesideForeignDatabase ?? all.first { !$0.confState.voters.isEmpty }
      ?? lastKnownMembership()
    // Without its snapshot file, a WAL has only the ids of the members.
    let records = all.flatMap(\.members) + (database.facts?.memberRows ?? [])
    for (place, member) in found.members.enumerated() where member.lacksPeerURL {
      guard var record = records.first(where: { $0.id == member.id && !$0.lacksPeerURL }) else {
        continue
      }
      record.isLearner = member.isLearner
      found.members[place] = record
    }
    return found
  }

  /// Returns the steps that give the directory a member's id, and that remove the other members.
  private func memberSteps(of id: UInt64, in old: Membership, leavesOthers: Bool) -> [RepairStep] {
    let later = (parts.members.filter { !$0.isLearner } + parts.learners)
      .filter { member in !old.members.contains { $0.id == member.id } }
    let others = (old.members + later).filter { $0.id != id }
    let isGuessed = parts.wal?.metadata?.nodeID != id && !others.isEmpty && goal.peerURLs.isEmpty
    let known = (old.members + witnesses.flatMap(\.parts.learners)).filter { $0.id == id }
    let owner = isGuessed ? known.ordered { !$0.name.isEmpty && $1.name.isEmpty }.prefix(1) : []
    return owner.map { .takeOwner($0.shownName) }
      + (leavesOthers ? [.dropMembers(others.map(\.shownName))] : [])
  }

  /// Whether some changes add a voter, and the member then needs others for a quorum.
  private func addsVoter(_ changes: [LoggedEntry], from source: EntrySource) -> Bool {
    (parts.needsOthers || source.owner != .own)
      && changes.contains { entry in
        if case .confChange(let change) = entry.payload { change.type == .addNode } else { false }
      }
  }

  /// Returns term, vote and commit index for a new log.
  private func hardState(
    of member: UInt64,
    after start: (index: UInt64, term: UInt64?),
    _ source: EntrySource
  ) -> HardState {
    var state = parts.wal?.hardState ?? HardState()
    let terms =
      witnesses.compactMap(\.parts.wal?.hardState?.term) + [source.lastTerm, start.term ?? 1]
    let term = max(state.term, terms.max() ?? 1)
    if term > state.term || parts.wal?.isHardStateCertain != true {
      // The member may have voted in this term; a vote for itself keeps it from voting again.
      state.vote = member
    }
    state.term = term
    state.commit = max(start.index, min(state.commit, source.lastIndex))
    return state
  }

  /// The lone member of the WAL, if the database has the members of another cluster; otherwise nil.
  var membershipBesideForeignDatabase: Membership? {
    guard let wal = parts.wal, peers.isEmpty,
      report.findings.contains(where: { $0.problem == .databaseForeign && $0.severity == .error })
    else { return nil }
    let logged = parts.membership(at: wal.soundPart?.lastIndex ?? wal.lastValidIndex)
    return logged.members.map(\.id) == [wal.metadata?.nodeID] ? logged : nil
  }

  /// Returns the membership if no part has that of the database's last entry.
  private func lastKnownMembership() throws(RepairRefusal) -> Membership {
    var membership = parts.membership(at: .max)
    // A log without its beginning may name only the learners that joined later.
    membership.members = parts.members.contains { !$0.isLearner } ? parts.members : []
    if membership.members.count == 1 || goal.goesOnAlone && !membership.members.isEmpty {
      return membership
    }
    // The id of a cluster shows whether this member has founded it alone.
    let metadata = parts.wal?.metadata
    let isFounder = metadata.map { $0 == MemberMetadata(founder: $0.nodeID) } ?? false
    guard membership.members.isEmpty, goal.goesOnAlone || isFounder else { throw .membersUnknown }
    var member =
      goal.peerURLs.first ?? goal.member ?? MemberRecord(id: 0, peerURLs: nil, name: "default")
    let urls = member.peerURLs ?? [MemberRecord.defaultPeerURL]
    member.id =
      metadata?.nodeID ?? ClusterIDs.member(peerURLs: urls, token: InitialCluster.defaultToken)
    membership.members = [member]
    return membership
  }

  /// Whether a log shows that an entry exists.
  ///
  /// If none does, the consistent index may be damaged.
  /// A member with too high an index could win an election without having all committed entries.
  private func isReached(_ index: UInt64) -> Bool {
    let logs = [parts.wal].compactMap { $0 } + witnesses.compactMap(\.parts.wal)
    return index == 0 || logs.contains { $0.lastKnownIndex >= index }
  }

  // MARK: - Entries

  /// Finds the entries that follow the database.
  private func entries(
    after start: UInt64,
    _ metadata: MemberMetadata,
    _ membership: Membership
  ) throws -> EntrySource {
    var own = try ownEntries(after: start)
    own.kept = parts.wal?.keptEntries ?? []
    // The member may have acknowledged entries that were cut off its WAL.
    // Use the last index of its own WAL, because a copied database may have a higher index.
    let end = min(own.lastIndex, parts.wal?.lastValidIndex ?? 0)
    let isCut = report.mayHaveLostEntries || auditor.commitWithoutQuorum > end
    let isBehind =
      isCut
      && witnesses.contains {
        $0.lastEntry > (own.lastTerm, own.lastIndex) && $0.lastEntry.index > start
      }
    guard leavesOthers || learnerRule != nil || isBehind || own.missing != nil else { return own }
    // A single voter needs no proof from a quorum, so it takes the most up-to-date WAL.
    let takesNewest = leavesOthers || membership.servesAlone(metadata.nodeID) && !needsOthers
    let newestFirst = try witnesses.sorted { $0.lastEntry > $1.lastEntry }.compactMap { witness in
      try witness.parts.entries(from: start, on: fileSystem).map { log, survey in
        (witness, log, survey.after(snapshot: start))
      }
    }.filter { $0.2.baseIndex <= start }
    // A more up-to-date WAL has every committed entry of this one (Raft, section 5.4.1).
    let isComplete =
      own.missing == nil
      || hasQuorum(without: metadata.nodeID, of: membership)
        && newestFirst.count == witnesses.count
    if takesNewest || isBehind && isComplete, let (witness, log, survey) = newestFirst.first,
      survey.lastIndex > start, witness.lastEntry > (own.lastTerm, own.lastIndex),
      !witnesses.contains(where: witness.mayBeOverwritten)
    {
      let owner = RepairStep.Entries.newestLog(of: witnesses.count)
      return EntrySource(
        entries: (log, survey),
        lastIndex: survey.lastIndex,
        owner: owner,
        kept: witness.wal.keptEntries
      )
    }
    guard own.missing != nil else { return own }
    if let last = own.entries?.survey.lastWritten, last.index > start,
      parts.wal?.end.isCorrupt == false
    {
      for (witness, log, survey) in newestFirst
      where witness.parts.wal?.term(at: last.index) == last.term {
        return EntrySource(
          entries: (log, survey),
          lastIndex: last.index,
          owner: .matchingLog(last.index),
          kept: witness.wal.keptEntries
        )
      }
    }
    guard hasQuorum(without: metadata.nodeID, of: membership),
      let (witness, log, survey) = newestFirst.first,
      witnesses.allSatisfy({ $0.lastEntry <= witness.lastEntry })
    else { return own }
    return EntrySource(
      entries: (log, survey),
      lastIndex: max(survey.lastIndex, start),
      owner: .newestLog(of: witnesses.count),
      kept: witness.wal.keptEntries
    )
  }

  /// Whether the witnesses have every entry that a majority with this member may have committed.
  ///
  /// Each such majority must have at least one witness in it.
  private func hasQuorum(without member: UInt64, of membership: Membership) -> Bool {
    let voters = Set(membership.confState.voters)
    let known = Set(witnesses.map(\.metadata.nodeID)).intersection(voters).subtracting([member])
    return voters.count > 1 && known.count >= voters.count - voters.count / 2
  }

  /// Returns the entries of the old log.
  private func ownEntries(after start: UInt64) throws -> EntrySource {
    // The WAL of a wiped member is new, and says nothing about the entries that it had confirmed.
    guard !wasWiped, let wal = parts.wal, let (log, whole) = try parts.entries(on: fileSystem)
    else {
      return EntrySource(lastIndex: start, missing: DataLoss(.mayBeLost, .entriesAfter(start)))
    }
    // A database from before the newest snapshot may be continued by entries that a server skips.
    guard
      let survey = ([whole.after(snapshot: start)] + whole.runs).first(where: {
        $0.baseIndex <= start
      })
    else {
      return EntrySource(lastIndex: start, missing: wal.loss(after: start))
    }
    // A server panics when it applies an entry whose request does not decode, and no log has a
    // term that falls.
    let invalid = report.findings.lazy.filter {
      $0.has(.panicsWhenApplied) || $0.problem == .termBackwards
    }.compactMap(
      \.place.index
    )
    let overwritten = try lineage.firstOverwrittenIndex() ?? .max
    let end = min(invalid.filter { $0 > start }.min() ?? .max, overwritten)
    let last = max(min(survey.lastIndex, end - 1), start)
    if overwritten - 1 <= last, wal.isWhole {
      return EntrySource(entries: (log, survey), lastIndex: last)
    }
    // The log may have lost entries that the damaged database had already applied.
    let applied = lineage.own.damage.skippedRestore ?? parts.backend?.consistentIndex ?? 0
    let missing =
      wal.loss(after: last)
      ?? (applied > last ? DataLoss(.lost, .entries(last + 1...applied)) : nil)
    return EntrySource(entries: (log, survey), lastIndex: last, missing: missing)
  }
}

extension EntrySource {
  /// Term of the last entry; 0 without entries.
  fileprivate var lastTerm: UInt64 { entries?.survey.lastTerm ?? 0 }
}

extension Membership {
  /// Whether the cluster has exactly one voter, and this member is not a learner.
  fileprivate func servesAlone(_ id: UInt64) -> Bool {
    confState.voters.count == 1 && !confState.learners.contains(id)
  }
}
