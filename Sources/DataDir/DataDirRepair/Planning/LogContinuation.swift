internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import SchemaFormat

/// Takes a database, and hands on the new WAL that continues it: members, term, vote and entries.
struct LogContinuation {
  private let input: RepairInput
  private let change: MembershipChange

  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }
  private var goal: RepairGoal { input.goal }
  private var peerLogs: [PeerLog] { input.peerLogs }
  private var ownPath: String? { parts.layout.wal?.path }

  init(_ input: RepairInput, _ change: MembershipChange) {
    (self.input, self.change) = (input, change)
  }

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
    let isOverwritten = try related.firstOverwrittenIndex() ?? .max <= start
    let old = try self.membership(after: database, usingOwnLog: !isOverwritten)
    let metadata = try MemberIdentity(input).metadata(old, leavesOthers: change.leavesOthers)
    let source = takesEntries ? try entries(after: start, of: metadata, old) : EntrySequence()
    let lastIndex = source.entries.last?.index ?? start
    let isOwn = source.pieces.allSatisfy {
      $0.log.path == ownPath || $0.indexes.upperBound <= start
    }
    let changes = try source.memberChanges(after: start)
    // A learner would keep the old keys.
    let leavesOthers =
      change.leavesOthers
      || (database.isNewState || goal.goesOnAlone)
        && (old.members + parts.members).contains { $0.id != metadata.nodeID }
      || goal.goesOnAlone && !isOwn && !changes.isEmpty
    let membership = leavesOthers ? try change.alone(metadata.nodeID, in: old, after: start) : old
    let isAlone =
      membership.servesAlone(metadata.nodeID)
      && (leavesOthers || !addsVoter(changes, areOwn: isOwn))
    guard start < WALReport.indexBound, isAlone || isReached(start) else {
      throw peerLogs.isEmpty && start < WALReport.indexBound
        ? RepairRefusal.wouldForget(
          DataLoss(.mayBeLost, .entriesAfter(wal?.lastValidIndex ?? start))
        )
        : .indexUnproven(start)
    }
    // At index 0 there is no snapshot, so the entries must provide the voters and all rows.
    guard start > 0 || lastIndex > 0 && database.revision <= 1 || !isAlone else {
      throw RepairRefusal.indexUnreadable
    }
    let term = try self.term(of: database, old, usingOwnLog: !isOverwritten, isAlone: isAlone)
    let state = try hardState(of: metadata.nodeID, after: (start, term), source)
    guard let startTerm = term ?? (isAlone ? state.term : nil) else {
      throw RepairRefusal.termUnknown(start)
    }
    let (moved, moveStep) = try change.withPeerURLs(
      membership,
      before: leavesOthers ? [] : changes,
      owner: metadata.nodeID
    )
    var log = ContinuedLog(
      start: (start, startTerm),
      metadata: metadata,
      state: state,
      membership: moved,
      entries: source,
      lastIndex: lastIndex,
      release: input.report.release,
      // No database has the keys of the v2 API, so they stay as this member has served them.
      v2: try V2History(
        of: related,
        through: takesEntries ? start : max(start, wal?.lastValidIndex ?? 0)
      ),
      dropsMemberChanges: leavesOthers
    )
    if database.isNewState { log.skipIndex() }
    let entryCount = log.lastIndex - log.start.index
    let steps: [RepairStep?] = [
      moveStep, .newLog(after: log.start.index, entryCount: entryCount, areOwn: isOwn),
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
    if !isAlone, try related.own.log().restoreIndex == database.index { return 1 }
    let logs = try related.logs.dropFirst(usingOwnLog ? 0 : 1).map { try $0.log() }
    let logged = logs.lazy.compactMap { $0.term(at: database.index) }.first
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
    let others =
      peerLogs.ordered { $0.lastEntry > $1.lastEntry }.map(\.parts) + input.peers.map(\.parts)
    // The rows of a database may have members from before a restore, or old peer URLs.
    let isLogged = { (parts: DirectoryParts) in parts.logsMembers(at: database.index) }
    let all = ((usingOwnLog ? [joined] : []) + others).ordered { isLogged($0) && !isLogged($1) }
      .map { $0.membership(at: database.index) }
    var found =
      try membershipBesideForeignDatabase ?? all.first { !$0.confState.voters.isEmpty }
      ?? lastKnownMembership()
    // Without its snapshot file, a WAL has only the ids of the members.
    let records = all.flatMap(\.members) + (database.facts?.memberRows ?? [])
    for (position, member) in found.members.enumerated() where member.lacksPeerURL {
      guard var record = records.first(where: { $0.id == member.id && !$0.lacksPeerURL }) else {
        continue
      }
      record.isLearner = member.isLearner
      found.members[position] = record
    }
    return found
  }

  /// Returns the steps that give the directory a member's id, and that remove the other members.
  private func memberSteps(of id: UInt64, in old: Membership, leavesOthers: Bool) -> [RepairStep] {
    let later = (parts.members.filter { !$0.isLearner } + parts.learners)
      .filter { member in !old.members.contains { $0.id == member.id } }
    let others = (old.members + later).filter { $0.id != id }
    let isGuessed = parts.wal?.metadata?.nodeID != id && !others.isEmpty && goal.peerURLs.isEmpty
    let known = (old.members + peerLogs.flatMap(\.parts.learners)).filter { $0.id == id }
    let owner = isGuessed ? known.ordered { !$0.name.isEmpty && $1.name.isEmpty }.prefix(1) : []
    return owner.map { .takeOwner($0.shownName) }
      + (leavesOthers ? [.dropMembers(others.map(\.shownName))] : [])
  }

  /// Whether some changes add a voter, and the member then needs others for a quorum.
  private func addsVoter(_ changes: [LoggedEntry], areOwn: Bool) -> Bool {
    (parts.needsOthers || !areOwn)
      && changes.contains { entry in
        if case .confChange(let change) = entry.payload { change.type == .addNode } else { false }
      }
  }

  /// Returns term, vote and commit index for a new log.
  private func hardState(
    of member: UInt64,
    after start: (index: UInt64, term: UInt64?),
    _ source: EntrySequence
  ) throws -> HardState {
    let log = try input.pool.log()
    var state = parts.wal?.hardState ?? HardState()
    let last = source.entries.last
    let terms: [UInt64] =
      related.logs.compactMap(\.report?.parts?.wal?.hardState?.term) + [
        last?.term ?? 0, start.term ?? 1,
      ]
    let term = max(state.term, terms.max() ?? 1)
    if term > state.term || log.wal(at: ownPath)?.vote == nil {
      // The member may have voted in this term; a vote for itself keeps it from voting again.
      state.vote = member
    }
    state.term = term
    state.commit = max(start.index, min(state.commit, last?.index ?? 0))
    return state
  }

  /// The lone member of the WAL, if the database has the members of another cluster; otherwise nil.
  private var membershipBesideForeignDatabase: Membership? {
    guard let wal = parts.wal, input.peers.isEmpty,
      input.report.findings.contains(where: {
        $0.problem == .databaseForeign && $0.severity == .error
      })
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
    index == 0 || related.logs.contains { $0.report?.parts?.wal?.lastKnownIndex ?? 0 >= index }
  }

  /// Returns the entries that follow a database.
  ///
  /// A member of several whose WAL lacks nothing keeps its own: its leader sends the rest.
  private func entries(after start: UInt64, of metadata: MemberMetadata, _ membership: Membership)
    throws -> EntrySequence
  {
    let log = try input.pool.log()
    let limit = try related.firstOverwrittenIndex() ?? .max
    let own = log.entries(after: start, endingIn: ownPath, before: limit)
    let isAlone =
      change.leavesOthers || membership.servesAlone(metadata.nodeID) && !input.needsOthers
    let isWhole = input.report.logEnd == .shown && parts.wal?.isWhole == true && !related.wasWiped
    let reachesEnd = own?.entries.last?.index ?? start >= parts.wal?.lastKnownIndex ?? 0
    if !isAlone, change.learnerRule == nil, isWhole, reachesEnd { return own ?? EntrySequence() }
    let others = log.entries(after: start, endingIn: log.wals.map(\.path).filter { $0 != ownPath })
    return (others?.isMoreUpToDate(than: own) == true ? others : own) ?? EntrySequence()
  }
}

extension EntrySequence {
  /// Reads the changes of the members after an index.
  func memberChanges(after start: UInt64) throws -> [LoggedEntry] {
    // The founders have no hash; any other entry without a request and without a hash is empty.
    guard
      entries.after(start).contains(where: { $0.changesMembers || !$0.isUnique && $0.term == 1 })
    else { return [] }
    var found: [LoggedEntry] = []
    try forEach(after: start) { entry, data in
      guard entry.type != .normal else { return }
      let payload = try EntryPayload(decoding: data, type: entry.type)
      found.append(LoggedEntry(index: entry.index, term: entry.term, payload: payload))
    }
    return found
  }
}

extension Membership {
  /// Whether the cluster has exactly one voter, and this member is not a learner.
  fileprivate func servesAlone(_ id: UInt64) -> Bool {
    confState.voters.count == 1 && !confState.learners.contains(id)
  }
}
