internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat
internal import SnapFormat

/// Voters according to raft, and members according to the server.
struct StartMembers: Equatable {
  /// Ids whose votes raft counts.
  var voters: Set<UInt64> = []
  /// Voters after the entries that are known to be committed; only they can elect the first leader.
  var electors: Set<UInt64> = []
  /// Ids of the members that the server knows.
  var known: Set<UInt64> = []
  /// Ids of removed members.
  var removed: Set<UInt64> = []
  /// Version the cluster has agreed on; nil if not known.
  var clusterVersion: SemanticVersion?
}

/// Recovers members, cluster version and downgrade, and applies the changes in the log.
///
/// > Source: upstream `server/etcdserver/api/membership/cluster.go`, `Recover`,
/// > `ValidateConfigurationChange`; `server/etcdserver/version/downgrade.go`.
extension StartSequence {
  /// Recovers the members, then applies the changes in the log.
  mutating func recoverMembers(
    _ snapshot: Snapshot?,
    _ log: LogAtStart,
    owner: UInt64,
    consistentIndex: UInt64
  ) throws(StartEnd) -> StartMembers {
    var members = StartMembers()
    if let state = snapshot?.confState { members.voters = Set(MembershipIDs(state).voters) }
    if release.trustsDatabase {
      try readStoredMembers(&members)
      if release.line >= .v3_7 { members.voters = members.known.subtracting(storedLearners) }
    } else {
      try take(snapshot?.membership, &members)
      if snapshot?.membership?.members.contains(where: { $0.id != owner && $0.lacksPeerURL })
        == true
      {
        throw .panics("failed NewURLs")
      }
      if release.readsStoredMembers {
        var stored = StartMembers()
        try readStoredMembers(&stored)
      }
    }
    try checkDowngrade(members.clusterVersion)
    let usesRows = usesMemberRows(at: consistentIndex)
    if usesRows { try checkLearners(snapshot) }
    members.electors = members.voters
    let commit = max(log.state.commit, log.start.index)
    let refused = parts.refusedAdditions
    let usesStore =
      !release.trustsDatabase && parts.wal?.isWhole == true
      && (snapshot?.membership != nil || log.start.index == 0)
    for entry in parts.wal?.keptEntries ?? []
    where entry.index > log.start.index && entry.index <= log.lastIndex {
      guard !refused.contains(entry.index) else { continue }
      try apply(entry, to: &members, isStored: entry.index <= consistentIndex)
      if usesRows || usesStore, let id = entry.payload.publishedRecord?.id,
        !members.known.contains(id),
        !members.removed.contains(id)
      {
        throw .unknownMember
      }
      if entry.index <= commit { members.electors = members.voters }
    }
    return members
  }

  /// Whether the server takes its members from the rows that were read.
  ///
  /// The rows are not known if the database is damaged, or if a received one replaces it.
  func usesMemberRows(at consistentIndex: UInt64) -> Bool {
    release.trustsDatabase && parts.backend?.isWhole == true
      && parts.backend?.consistentIndex == consistentIndex
  }

  /// Fails if the database has more learners than a server allows by default.
  private mutating func checkLearners(_ snapshot: Snapshot?) throws(StartEnd) {
    guard let backend = parts.backend else { return }
    let count = backend.learnerCount(correctedBy: snapshot?.membership)
    guard count > 1 else { return }
    // If 3.6 or later has run with these learners, its flags allow them.
    assumptions.append(.maxLearners(backend.isAuthoritative ? count : 1))
    if backend.isAuthoritative { return }
    throw .refuses("membership: too many learner members in cluster")
  }

  private func take(_ store: V2Membership?, _ members: inout StartMembers) throws(StartEnd) {
    guard let store else { return }
    guard store.faults.isEmpty else { throw .panics("failed to nodeToMember") }
    members.known = Set(store.members.map(\.id))
    members.removed = Set(store.removed)
    members.clusterVersion = store.version.flatMap { SemanticVersion($0) }
  }

  // MARK: What the database says

  private var storedLearners: [UInt64] {
    parts.backend?.memberRows.filter(\.isLearner).map(\.id) ?? []
  }

  private func readStoredMembers(_ members: inout StartMembers) throws(StartEnd) {
    guard let backend = parts.backend else { return }
    for bucket in [EtcdBucket.members, .membersRemoved] {
      let names =
        backend.pairs(bucket).map(\.key)
        + backend.nestedBuckets.filter { $0.parent == bucket.rawValue }.map(\.name)
      for name in names {
        guard let id = parseHexID(String(decoding: name, as: UTF8.self)) else {
          throw .panics("failed to parse member id from key")
        }
        if bucket == .members { members.known.insert(id) } else { members.removed.insert(id) }
      }
    }
    guard backend.memberRows.count == backend.pairs(.members).count else {
      throw .panics("couldn't read members from backend")
    }
    let isNested = backend.nestedBuckets.contains {
      $0.parent == EtcdBucket.cluster.rawValue
        && $0.name == Array(ClusterKey.clusterVersion.rawValue.utf8)
    }
    guard let version = isNested ? [] : backend.cluster(.clusterVersion)?.value else { return }
    members.clusterVersion = SemanticVersion(parsing: version.rawSpan)
    guard members.clusterVersion != nil || release.line < .v3_6 else {
      throw .panics("is not in dotted-tri format")
    }
  }

  /// Fails if the server is older than the cluster version, or if a downgrade to another version is
  /// active.
  private func checkDowngrade(_ version: SemanticVersion?) throws(StartEnd) {
    let target = release.line >= .v3_5 ? try parts.backend?.downgradeTarget() : nil
    if let target, release.line == .v3_5 {
      // The target of a downgrade accepts any cluster version.
      if target == release.line.version { return }
      throw .refuses("server version is not allowed to join when downgrade is enabled")
    }
    guard let version, release.line.version < version else { return }
    let message = "server version is lower than determined cluster version"
    throw release.line < .v3_6 ? .refuses(message) : .panics(message)
  }

  // MARK: What the log says

  private func apply(
    _ entry: LoggedEntry,
    to members: inout StartMembers,
    isStored: Bool
  ) throws(StartEnd) {
    switch entry.payload {
    case .confChange(let change): try apply(change, to: &members, isStored: isStored)
    case .confChangeV2(let change):
      for step in change.changes {
        switch step.type {
        case .addNode: members.voters.insert(step.nodeID)
        case .removeNode, .addLearnerNode: members.voters.remove(step.nodeID)
        default: continue
        }
      }
    case .v2(let request): try apply(request, to: &members)
    case .request(let request):
      if case .v2(let request) = request.request { return try apply(request, to: &members) }
      // 3.4 does not know this request, and skips it if the database has applied it.
      guard release.line > .v3_4, case .clusterVersionSet(let set) = request.request else { return }
      try agree(on: set.ver, &members)
    case .empty: return
    }
  }

  private func apply(_ request: V2Request, to members: inout StartMembers) throws(StartEnd) {
    guard request.method == "PUT", request.path == V2Path.version else { return }
    try agree(on: request.val, &members)
  }

  private func agree(on text: String, _ members: inout StartMembers) throws(StartEnd) {
    guard let version = SemanticVersion(text) else { return }
    members.clusterVersion = version
    try checkDowngrade(version)
  }

  private func apply(
    _ change: ConfChange,
    to members: inout StartMembers,
    isStored: Bool
  ) throws(StartEnd) {
    let id = change.nodeID
    // Changes that the database has applied are checked only against the v2 store.
    let isChecked = release.line < .v3_6 || !isStored
    switch change.type {
    case .addNode, .addLearnerNode:
      let isPromotion = members.known.contains(id) && isPromotion(change)
      if isChecked, members.removed.contains(id) || (members.known.contains(id) && !isPromotion) {
        // Raft receives an invalid change as one of node 0, and panics if there is no voter.
        guard !members.voters.isEmpty else { throw .panics("removed all voters") }
        return
      }
      if change.type == .addNode { members.voters.insert(id) }
      if isChecked { members.known.insert(id) }
    case .removeNode:
      // `--force-new-cluster` on a learner logs the removal of every voter (etcd#13213).
      guard members.voters != [id] else { throw .panics("removed all voters") }
      members.voters.remove(id)
      members.known.remove(id)
      members.removed.insert(id)
    default: return
    }
  }

  private func isPromotion(_ change: ConfChange) -> Bool {
    MemberRecord(ifValid: change.context ?? [])?.isPromote == true
  }
}

extension DirectoryParts {
  /// Indexes of the entries that add a new member in vain: its peer URL is taken, or it is one
  /// learner too many.
  fileprivate var refusedAdditions: Set<UInt64> {
    var state = initialMembership
    var refused: Set<UInt64> = []
    for entry in wal?.keptEntries ?? [] where entry.index > snap?.loaded?.index ?? 0 {
      guard !state.apply(entry.payload), case .confChange(let change) = entry.payload,
        [.addNode, .addLearnerNode].contains(change.type), change.nodeID != 0,
        state.members[change.nodeID] == nil, !state.removed.contains(change.nodeID)
      else { continue }
      refused.insert(entry.index)
    }
    return refused
  }
}

extension BackendFacts {
  /// Returns the target of the downgrade that is enabled; nil if there is none.
  func downgradeTarget() throws(StartEnd) -> SemanticVersion? {
    guard let pair = cluster(.downgrade) else { return nil }
    let record: DowngradeRecord
    do throws(RecordError) {
      record = try DowngradeRecord(parsing: pair.value.rawSpan)
    } catch { throw .panics("failed to unmarshal downgrade information") }
    guard record.enabled, !record.targetVersion.isEmpty else { return nil }
    guard let target = SemanticVersion(record.targetVersion) else {
      throw .panics("version")
    }
    return target
  }

  /// Counts the learners, after 3.6 has promoted those that are voters in the v2 store.
  ///
  /// > Source: upstream `server/etcdserver/bootstrap.go`, `Finalize`, in release-3.6.
  func learnerCount(correctedBy store: V2Membership?) -> Int {
    let voters = Set((store?.members ?? []).filter { !$0.isLearner }.map(\.id))
    return memberRows.count { $0.isLearner && !voters.contains($0.id) }
  }
}
