internal import ByteCoding
internal import DataDirReading
package import EtcdMessages
package import SchemaFormat
internal import SnapFormat

/// Members, removed members and cluster version at an index of the log.
///
/// Changes are applied as in etcd: if its validation rejects a change, raft receives it as a change
/// of node 0, which has no effect.
///
/// > Source: formats.md §9.3; upstream `server/etcdserver/api/membership/cluster.go`,
/// > `ValidateConfigurationChange`.
package struct MembershipState: Equatable, Sendable {
  /// Members by id; peer URLs are nil where they are not known.
  package var members: [UInt64: MemberRecord] = [:]
  /// Ids of removed members, which cannot be used again.
  package var removed: Set<UInt64> = []
  /// Cluster version; nil if it is not known.
  package var clusterVersion: String?

  /// Learners whose peer URLs were changed; some releases then store them as voters.
  private(set) var movedLearners: Set<UInt64> = []
  /// Ids for which the directory shows that etcd accepted them as learners.
  private var admitted: Set<UInt64> = []
  /// Peer URLs of the members of a snapshot that names only ids, as far as other parts show them.
  private var earlierURLs: [UInt64: [String]] = [:]
  /// Ids that an applied entry adds, and that the database knows neither as members nor as removed.
  private var unstored: Set<UInt64> = []

  /// Creates a state without members.
  package init() {}

  /// Creates the state with which a server begins to apply a log: that of its snapshot, if any.
  package init(snap: SnapReport?, wal: WALReport?, backend: BackendFacts?) {
    admitted = Self.admitted(wal, backend)
    guard let snapshot = snap?.loaded else { return }
    if let membership = snapshot.membership {
      for member in membership.members { members[member.id] = member }
      removed = Set(membership.removed)
      clusterVersion = membership.version
    } else if let state = snapshot.confState {
      let ids = MembershipIDs(state)
      for id in ids.voters { members[id] = MemberRecord(id: id) }
      for id in ids.learners { members[id] = MemberRecord(id: id, isLearner: true) }
      removed = Self.removed(upTo: snapshot.index, wal, backend)
      earlierURLs = Self.peerURLs(at: snapshot, snap, wal, backend)
      unstored = Self.unstored(wal, backend)
    }
  }

  /// Returns the peer URLs at a snapshot, from its file, the entries before it, or the database.
  ///
  /// Since 3.7 a server starts from the WAL's record of the snapshot, which has only ids.
  private static func peerURLs(
    at snapshot: LoadedSnapshot,
    _ snap: SnapReport?,
    _ wal: WALReport?,
    _ backend: BackendFacts?
  ) -> [UInt64: [String]] {
    let entries = wal?.keptEntries ?? []
    let file = snap?.candidates.first {
      $0.metadata?.index == snapshot.index && $0.metadata?.term == snapshot.term
    }
    var records = file?.store?.membership.members ?? []
    if wal?.isWhole == true, wal?.firstIndex == 1 {
      var state = MembershipState(snap: nil, wal: wal, backend: backend)
      for entry in entries where entry.index <= snapshot.index { _ = state.apply(entry.payload) }
      records += state.members.values
    }
    if let backend, let applied = backend.consistentIndex, applied >= snapshot.index {
      let moved = changes(in: entries.filter { $0.index > snapshot.index && $0.index <= applied })
        .filter { $0.type == .updateNode }.map(\.nodeID)
      records += backend.memberRows.filter { !moved.contains($0.id) }
    }
    let known = records.filter { !$0.lacksPeerURL }.map { ($0.id, $0.peerURLs ?? []) }
    return Dictionary(known) { first, _ in first }
  }

  private static func unstored(_ wal: WALReport?, _ backend: BackendFacts?) -> Set<UInt64> {
    guard let backend, backend.isWhole, let applied = backend.consistentIndex else { return [] }
    let added = changes(in: (wal?.keptEntries ?? []).filter { $0.index <= applied }).map(\.nodeID)
    return Set(added).subtracting(ids(of: backend.pairs(.members) + backend.pairs(.membersRemoved)))
  }

  private static func changes(in entries: [LoggedEntry]) -> [ConfChange] {
    entries.compactMap { if case .confChange(let change) = $0.payload { change } else { nil } }
  }

  /// Returns the removed members of the database, without those that the log removes after an index.
  private static func removed(
    upTo index: UInt64,
    _ wal: WALReport?,
    _ backend: BackendFacts?
  ) -> Set<UInt64> {
    var ids = ids(of: backend?.pairs(.membersRemoved) ?? [])
    for entry in wal?.keptEntries ?? [] where entry.index > index {
      if case .confChange(let change) = entry.payload, change.type == .removeNode {
        ids.remove(change.nodeID)
      }
    }
    return ids
  }

  private static func ids(of rows: [BucketPair]) -> Set<UInt64> {
    Set(rows.compactMap { parseHexID(String(decoding: $0.key, as: UTF8.self)) })
  }

  /// Returns the ids that the database knows, and those of the servers that have run.
  ///
  /// A promotion is proposed only for a learner that runs, so it counts, too.
  ///
  /// A member's id is a hash of its peer URLs and the time in seconds. A refused learner that is added
  /// as a voter in the same second therefore has the same id. So an id that the log adds as a voter
  /// counts only if a row, a ConfState or a promotion shows it as a learner.
  private static func admitted(_ wal: WALReport?, _ backend: BackendFacts?) -> Set<UInt64> {
    let addsLearner = changes(in: wal?.keptEntries ?? []).contains { $0.type == .addLearnerNode }
    guard addsLearner else { return [] }
    let rows = [EtcdBucket.members, .membersRemoved].flatMap { backend?.pairs($0) ?? [] }
    var ids = ids(of: rows)
    var learners = Set((backend?.memberRows ?? []).filter(\.isLearner).map(\.id))
    var addedVoters: Set<UInt64> = []
    let states = [backend?.confState] + (wal?.snapshots ?? []).map(\.snapshot.confState)
    for case let state? in states {
      ids.formUnion(MembershipIDs(state).all)
      learners.formUnion(state.learners)
    }
    if let owner = wal?.metadata?.nodeID { ids.insert(owner) }
    for entry in wal?.keptEntries ?? [] {
      if let record = entry.payload.publishedRecord { ids.insert(record.id) }
      guard case .confChange(let change) = entry.payload, change.type == .addNode else { continue }
      if record(of: change).isPromote == true {
        learners.insert(change.nodeID)
      } else {
        addedVoters.insert(change.nodeID)
      }
    }
    return ids.subtracting(addedVoters).union(learners)
  }

  /// Ids of voters and learners.
  package var ids: MembershipIDs { MembershipIDs(members.values.ordered { $0.id < $1.id }) }

  /// Applies an entry; returns false if it cannot have changed the state.
  package mutating func apply(_ payload: EntryPayload) -> Bool {
    switch payload {
    case .confChange(let change): return apply(change)
    case .confChangeV2(let change): return apply(change)
    case .v2(let request): return apply(request)
    case .request(let request): return apply(request)
    case .empty: return false
    }
  }

  private mutating func apply(_ change: ConfChange) -> Bool {
    let id = change.nodeID
    guard id != 0, !removed.contains(id) else { return false }
    switch change.type {
    case .addNode, .addLearnerNode:
      let context = Self.record(of: change)
      if context.isPromote == true {
        guard members[id]?.isLearner == true else { return false }
        members[id]?.isLearner = false
        return true
      }
      guard members[id] == nil, !isTaken(context.peerURLs, by: id) else { return false }
      // The request may have named a peer URL that no file shows; then the database decides.
      if unstored.contains(id), members.values.contains(where: { peerURLs(of: $0) == nil }) {
        return false
      }
      // A flag that no file records can allow more than one learner.
      let isSurplus = change.type == .addLearnerNode && members.values.contains(where: \.isLearner)
      guard !isSurplus || admitted.contains(id) else { return false }
      members[id] = context
      if change.type == .addLearnerNode { members[id]?.isLearner = true }
    case .removeNode:
      guard members.removeValue(forKey: id) != nil else { return false }
      removed.insert(id)
    case .updateNode:
      let urls = Self.record(of: change).peerURLs
      guard members[id] != nil, !isTaken(urls, by: id) else { return false }
      members[id]?.peerURLs = urls
      if members[id]?.isLearner == true { movedLearners.insert(id) }
    default: return false
    }
    return true
  }

  /// Returns the member in a change; if its context does not decode, only the id is known.
  static func record(of change: ConfChange) -> MemberRecord {
    MemberRecord(ifValid: change.context ?? []) ?? MemberRecord(id: change.nodeID)
  }

  private func isTaken(_ peerURLs: [String]?, by id: UInt64) -> Bool {
    let urls = Set(peerURLs ?? [])
    return members.values.contains { other in
      other.id != id && !urls.isDisjoint(with: self.peerURLs(of: other) ?? [])
    }
  }

  private func peerURLs(of member: MemberRecord) -> [String]? {
    member.peerURLs ?? earlierURLs[member.id]
  }

  private mutating func apply(_ change: ConfChangeV2) -> Bool {
    for step in change.changes {
      switch step.type {
      case .addNode: members[step.nodeID] = MemberRecord(id: step.nodeID)
      case .addLearnerNode:
        members[step.nodeID] = MemberRecord(id: step.nodeID, isLearner: true)
      case .removeNode: members[step.nodeID] = nil
      default: continue
      }
    }
    return !change.changes.isEmpty
  }

  private mutating func apply(_ request: V2Request) -> Bool {
    guard request.method == "PUT", request.path == V2Path.version else { return false }
    clusterVersion = request.val
    return true
  }

  private mutating func apply(_ request: InternalRaftRequest) -> Bool {
    if case .v2(let request) = request.request { return apply(request) }
    guard case .clusterVersionSet(let set) = request.request else { return false }
    clusterVersion = set.ver
    return true
  }
}

extension EntryPayload {
  /// The name and the client URLs that an entry publishes.
  ///
  /// > Source: `server/etcdserver/server.go`, `publishV3` and `publish`; formats.md §3.3.
  package var publishedRecord: MemberRecord? {
    switch self {
    case .v2(let request): return request.publishedRecord
    case .request(let request):
      if case .v2(let inner) = request.request { return inner.publishedRecord }
      guard case .clusterMemberAttrSet(let set) = request.request,
        let attributes = set.memberAttributes
      else { return nil }
      return MemberRecord(
        id: set.memberID,
        name: attributes.name,
        clientURLs: attributes.clientURLs
      )
    case .empty, .confChange, .confChangeV2: return nil
    }
  }
}

extension V2Request {
  /// The member whose node `attributes` the request writes.
  fileprivate var publishedRecord: MemberRecord? {
    let parts = path.split(separator: "/")
    guard path.hasPrefix(V2Path.members + "/"), parts.count == 4,
      parts[3] == V2Path.attributes, let id = parseHexID(parts[2])
    else { return nil }
    do throws(RecordError) {
      return try MemberRecord(
        id: id,
        raftAttributes: Array("{}".utf8).rawSpan,
        attributes: Array(val.utf8)
      )
    } catch { return nil }
  }
}
