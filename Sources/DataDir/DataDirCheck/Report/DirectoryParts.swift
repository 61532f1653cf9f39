internal import ByteCoding
package import DataDirReading
package import EtcdMessages
internal import ProtoWire
package import SchemaFormat
internal import SnapFormat

/// Results for each part of a directory.
///
/// Several parts together decide how a start ends, what helps, and how members compare.
package struct DirectoryParts: Sendable {
  /// The database file.
  package enum Database: Sendable {
    /// There is no file.
    case absent
    /// The file has 0 bytes; a server creates a new database in it.
    case empty
    /// Neither meta page is valid, so nothing in the file can be found; the error message of bolt.
    case unreadable(String)
    /// The tree was read, as far as it is intact.
    indirect case read(BackendFacts)
  }

  /// Where the parts are.
  package var layout: DataDirLayout
  /// The database.
  package var database: Database = .absent
  /// Checksums of the database's rows in revision order, if a follower of the check wants them.
  package var rowSums: [RowSum] = []
  /// Whether the replay fits the database only if some entries in doubt had a rare outcome.
  package var hasRareOutcomes = false
  /// The log; nil if its directory is missing, and without segments if the directory is empty.
  @Indirect package var wal: WALReport? = nil
  /// Whether the log's directory is a link whose target is missing.
  package var isLogLinkBroken = false
  /// The snapshot files; nil if their directory is missing.
  @Indirect package var snap: SnapReport? = nil

  /// Creates the parts of a directory of which nothing has been read yet.
  package init(layout: DataDirLayout) { self.layout = layout }

  /// Facts about the database; nil if it could not be read.
  package var backend: BackendFacts? {
    if case .read(let facts) = database { facts } else { nil }
  }
}

/// Members of the cluster, from all parts of the directory.
///
/// The log and the snapshot that a server starts from name the current members. If they are damaged
/// or missing, bucket `members` is used. Members publish their names and client URLs themselves,
/// and 3.5.1 to 3.5.19 lose some of them in the database, so these are taken from every part.
///
/// > Source: formats.md §6.1, §9.3; upstream `server/etcdserver/api/membership/cluster.go`.
extension DirectoryParts {
  /// Members in ascending order of their ids; empty if no part names any.
  package var members: [MemberRecord] {
    let stored = storedMembers
    var members = loggedMembers.current
    let isLogged = isMembershipLogged && (wal?.isWhole == true || isDamageSuperseded)
    if members.isEmpty || !isLogged, !stored.isEmpty, !hasForeignMembers {
      members = stored
    }
    for id in members.keys {
      if let row = stored[id] { members[id]?.fill(from: row) }
    }
    return members.values.ordered { $0.id < $1.id }
  }

  /// The learners; with a damaged WAL also those that only its readable entries have added.
  package var learners: [MemberRecord] {
    let known = members
    let logged = membership(at: soundIndex).members.filter { new in
      !known.contains { $0.id == new.id } && !removedIDs.contains(new.id)
    }
    return (known + logged).filter(\.isLearner)
  }

  /// The member whose directory this is; nil if no part knows it.
  package var owner: MemberRecord? {
    guard let id = wal?.metadata?.nodeID else { return nil }
    return members.first { $0.id == id }
  }

  /// Whether the member needs others for a quorum: it is a learner, or one of several voters.
  package var needsOthers: Bool { members.count { !$0.isLearner } > 1 || owner?.isLearner == true }

  /// The member whose directory this is, if the cluster removed it; otherwise nil.
  package var removedOwner: MemberRecord? {
    guard owner == nil else { return nil }
    return loggedMembers.removedOwner
  }

  /// Whether the database and the WAL have no member in common, so that only the WAL is trusted.
  package var hasForeignMembers: Bool {
    guard let owner = wal?.metadata?.nodeID, case let stored = storedMembers, !stored.isEmpty,
      stored[owner] == nil, isMembershipLogged, case let logged = loggedMembers.current,
      logged[owner] != nil
    else { return false }
    return Set(logged.keys).isDisjoint(with: stored.keys + removedIDs)
  }

  /// The ids in bucket `members_removed`.
  package var removedIDs: [UInt64] {
    (backend?.pairs(.membersRemoved) ?? []).compactMap {
      parseHexID(String(decoding: $0.key, as: UTF8.self))
    }
  }

  /// Whether the log goes on from the snapshot, or from nothing; a lost snapshot leaves a gap.
  private var isMembershipLogged: Bool { wal?.firstIndex ?? 0 <= (snap?.loaded?.index ?? 0) &+ 1 }

  /// Whether all WAL damage lies before the snapshot, and the database is not ahead of the WAL.
  private var isDamageSuperseded: Bool {
    guard let wal, let first = wal.firstIndex, let sound = wal.soundPart else { return false }
    return first > sound.lastIndex && wal.entries.laterIndexes == nil
      && backend?.consistentIndex ?? 0 <= wal.lastValidIndex
  }

  /// Index of the last entry up to which the log can be read without a gap.
  private var soundIndex: UInt64 {
    min(isDamageSuperseded ? .max : wal?.soundPart?.lastIndex ?? .max, wal?.lastValidIndex ?? 0)
  }

  /// Index of the last entry for which the log and its snapshot give the members; 0 for none.
  package var lastIndexWithMembers: UInt64 { isMembershipLogged ? soundIndex : 0 }

  /// Returns the peer URLs in the last snapshot and entries that the database has applied.
  private func loggedPeerURLs() -> [UInt64: [String]] {
    let applied = backend?.consistentIndex ?? 0
    let file = snap?.candidates.first { $0.store != nil && $0.metadata?.index ?? .max <= applied }
    var urls: [UInt64: [String]] = [:]
    for member in file?.store?.membership.members ?? [] { urls[member.id] = member.peerURLs }
    let start = file?.metadata?.index ?? 0
    for entry in wal?.keptEntries ?? [] where entry.index > start && entry.index <= applied {
      guard case .confChange(let change) = entry.payload, change.type == .updateNode,
        let new = MembershipState.record(of: change).peerURLs,
        !urls.contains(where: { $0 != change.nodeID && $1.contains(where: new.contains) })
      else { continue }
      urls[change.nodeID] = new
    }
    return urls
  }

  /// Rows of bucket `members` that can be read.
  private var storedMembers: [UInt64: MemberRecord] {
    var members = Dictionary((backend?.memberRows ?? []).map { ($0.id, $0) }) { $1 }
    // 3.5.1 to 3.5.19 never rewrite a row, so it has no client URL, and misses a `member update`.
    if backend?.confState != nil, members.values.contains(where: \.clientURLs.isEmpty) {
      for (id, urls) in loggedPeerURLs() where members[id]?.clientURLs.isEmpty == true {
        members[id]?.peerURLs = urls
      }
    }
    guard let backend, let state = backend.confState else { return members }
    // They also keep `isLearner` in the row after a promotion, so use the ConfState.
    for id in state.voters { members[id]?.isLearner = false }
    // A forced removal at the index of an applied entry changes only the ConfState. A restore
    // leaves an outdated ConfState instead, but no removed member.
    let isForced =
      wal?.entries.droppedByForce.last?.firstIndex ?? .max <= backend.consistentIndex ?? 0
      || state.voters.count == 1 && !backend.pairs(.membersRemoved).isEmpty
    guard isForced, let id = wal?.metadata?.nodeID ?? state.voters.first, state.voters.contains(id),
      members[id] != nil
    else { return members }
    return members.filter { (state.voters + state.learners).contains($0.key) }
  }

  /// Members after the entries that follow the snapshot are applied, and the member whose directory
  /// this is if one of these entries removed it.
  private var loggedMembers: (current: [UInt64: MemberRecord], removedOwner: MemberRecord?) {
    let (state, removedOwner) = loggedMembership(upTo: .max)
    guard let wal,
      state.members.values.filter({ !$0.isLearner }).map(\.id) == [wal.metadata?.nodeID]
    else { return (state.members, removedOwner) }
    // A member is not alone until the removal of the others is committed, and that needs their votes.
    let commit = max(wal.hardState?.commit ?? 0, backend?.consistentIndex ?? 0)
    let committed = loggedMembership(upTo: commit).state.members
    return (committed.values.count { !$0.isLearner } > 1 ? committed : state.members, removedOwner)
  }

  private func loggedMembership(
    upTo last: UInt64
  ) -> (state: MembershipState, removedOwner: MemberRecord?) {
    let start = snap?.loaded?.index ?? 0
    var state = initialMembership
    let ownID = wal?.metadata?.nodeID ?? 0
    var removedOwner: MemberRecord?
    for entry in wal?.keptEntries ?? [] where entry.index > start && entry.index <= last {
      let own = state.members[ownID]
      if state.apply(entry.payload) {
        if state.members[ownID] == nil, let own { removedOwner = own }
        continue
      }
      guard let record = entry.payload.publishedRecord else { continue }
      state.members[record.id]?.name = record.name
      state.members[record.id]?.clientURLs = record.clientURLs
    }
    return (state, removedOwner)
  }
}

/// The members of a cluster after some entry.
package struct Membership: Equatable, Sendable {
  /// The members, in ascending order of their ids.
  package var members: [MemberRecord]
  /// Ids of removed members, in ascending order.
  package var removed: [UInt64]
  /// The cluster version, such as `3.5.0`; nil if it is not known.
  package var version: String?

  /// Raft's form of it.
  package var confState: ConfState {
    ConfState.with { state in
      state.voters = members.filter { !$0.isLearner }.map(\.id)
      state.learners = members.filter(\.isLearner).map(\.id)
    }
  }
}

extension DirectoryParts {
  /// The membership with which a server begins to apply the log.
  package var initialMembership: MembershipState {
    MembershipState(snap: snap, wal: wal, backend: backend)
  }

  private func founders(upTo index: UInt64) -> [MemberRecord] {
    (wal?.keptEntries ?? []).prefix { $0.index <= index }.compactMap {
      if case .confChange(let change) = $0.payload {
        MembershipState.record(of: change)
      } else {
        nil
      }
    }
  }

  /// Whether the log and its snapshot give the members after an entry.
  package func logsMembers(at index: UInt64) -> Bool {
    snap?.loaded?.index ?? 0 <= index && soundIndex >= index && isMembershipLogged
      && snap?.loaded?.isConsistent != false
  }

  /// The membership after an entry.
  ///
  /// It comes from the log and the snapshot before it. If they are damaged, it comes from the
  /// database, in which 3.5 leaves promoted learners as learners; its ConfState is right.
  package func membership(at index: UInt64) -> Membership {
    let start = snap?.loaded?.index ?? 0
    if index > soundIndex, soundIndex >= start, hasForeignMembers {
      return membership(at: soundIndex)
    }
    if logsMembers(at: index) {
      let state = loggedMembership(upTo: index).state
      if !state.members.isEmpty {
        let stored = storedMembers
        // If the `.snap` file of a restore is lost, take the peer URLs from the first WAL entries.
        let founders = index == wal?.restorePoint ? founders(upTo: index) : []
        let members = state.members.values.map { member in
          var member = member
          if member.lacksPeerURL, let record = founders.first(where: { $0.id == member.id }) {
            member.peerURLs = record.peerURLs
          }
          if let row = stored[member.id] { member.fill(from: row) }
          return member
        }
        return Membership(
          members: members.ordered { $0.id < $1.id },
          removed: state.removed.sorted(),
          version: state.clusterVersion
        )
      }
    }
    // The entries with which a restore begins the log name all members.
    if index == wal?.restorePoint, case let founders = founders(upTo: index),
      founders.count == index
    {
      return Membership(members: founders.ordered { $0.id < $1.id }, removed: [], version: nil)
    }
    var members = storedMembers
    // A restore of 3.4 leaves the members of the old cluster in the database. A later snapshot
    // lists every member that this cluster has had.
    if index < start, snap?.loaded?.isConsistent == true, snap?.loaded?.membership != nil {
      let later = initialMembership
      members = members.filter { later.members[$0.key] != nil || later.removed.contains($0.key) }
    }
    // A repair removes members without an entry, and the database may be from before it.
    var removed = Set(removedIDs)
    if let state = wal?.snapshots.last(where: { $0.snapshot.index == index })?.snapshot.confState,
      state.voters.contains(where: members.keys.contains)
    {
      removed.formUnion(Set(members.keys).subtracting(state.voters + state.learners))
      members = members.filter { !removed.contains($0.key) }
    }
    if let state = backend?.confState {
      for id in members.keys { members[id]?.isLearner = state.learners.contains(id) }
    }
    let version = backend?.value(
      ClusterKey.clusterVersion.rawValue,
      in: EtcdBucket.cluster.rawValue
    )
    return Membership(
      members: members.values.ordered { $0.id < $1.id },
      removed: removed.sorted(),
      version: version.map { String(decoding: $0.value, as: UTF8.self) }
    )
  }
}

extension BackendFacts {
  /// Whether the database has more members than a membership, or others in its ConfState.
  package func isOutdated(by membership: Membership) -> Bool {
    let right = membership.confState
    return pairs(.members).count > membership.members.count
      || confState.map {
        Set($0.voters) != Set(right.voters) || Set($0.learners) != Set(right.learners)
      } == true
  }

  /// Raft's membership in the database; nil if it has none, or none that can be read.
  var confState: ConfState? {
    meta(.confState).flatMap { ConfState(ifValidRecord: $0.value) }
  }
}

extension ConfState {
  /// Reads the value of `confState` in bucket `meta`; nil if it does not parse.
  package init?(ifValidRecord value: [UInt8]) {
    do throws(RecordError) { self = try ConfStateRecord.parse(value.rawSpan) } catch { return nil }
  }
}

extension MemberRecord {
  /// The name, or the id if the member has no name.
  package var shownName: String { name.isEmpty ? idText : name }

  /// Fills in missing fields from another record of the same member.
  fileprivate mutating func fill(from other: MemberRecord) {
    if name.isEmpty { name = other.name }
    if clientURLs.isEmpty { clientURLs = other.clientURLs }
    if lacksPeerURL { peerURLs = other.peerURLs ?? peerURLs }
  }

  /// Whether it has no peer URL, so that another member panics when it starts with this record.
  package var lacksPeerURL: Bool { peerURLs?.isEmpty ?? true }

  /// The default of etcd's `--initial-advertise-peer-urls`.
  package static let defaultPeerURL = "http://localhost:2380"
}

extension LoadedSnapshot {
  /// Whether the v2 store names the members that raft knows.
  fileprivate var isConsistent: Bool {
    guard let membership, let confState else { return true }
    return Set(membership.members.map(\.id)) == Set(confState.voters + confState.learners)
  }
}
