internal import Applying
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import RepairProof
internal import Replay
internal import SchemaFormat
internal import SnapFormat
internal import SnapStore
internal import StoreV2
internal import WALFormat
internal import WALStore

/// A new log that begins where the database of a member ends.
///
/// It has a copy of the entries after the database's consistent index. A new
/// snapshot stands for the entries before, as on a member that received the database from its leader:
///
///     snap/0000000000000005-00000000000003e8.snap     membership and v2 store, as of entry 1000
///     wal/0000000000000000-0000000000000000.wal       record of that snapshot, entries 1001…
///
/// So damage in the old log before that index does not matter.
struct ContinuedLog {
  /// Index and term of the last entry that the database has applied.
  private(set) var start: (index: UInt64, term: UInt64)
  /// Ids of member and cluster.
  let metadata: MemberMetadata
  /// Term, vote and commit index.
  private(set) var state: HardState
  /// The members after entry `start`.
  private(set) var membership: Membership
  /// The run that ends with its entries; empty if it has none.
  private(set) var entries: EntrySequence
  /// Index of the last entry.
  private(set) var lastIndex: UInt64
  /// The release that will start with the files.
  let release: WALRelease
  /// The input for rebuilding the v2 store at entry `start`.
  private(set) var v2: V2History
  /// Whether configuration changes are replaced by empty entries.
  let dropsMemberChanges: Bool

  private var confState: ConfState { membership.confState }

  /// Moves the snapshot one index past the old log, for a rolled-back or salvaged database.
  ///
  /// The replaced database and its last backup are then older than the snapshot. If one is put back
  /// by mistake, etcd does not start, instead of applying later writes to the old keys.
  mutating func skipIndex() {
    start.index = lastIndex + 1
    (lastIndex, state.commit, entries) = (
      start.index, start.index, EntrySequence()
    )
  }

  /// Returns the log that begins after an index, when all of its entries have been applied.
  func applied(through index: UInt64, members: Membership, v2: V2History) -> ContinuedLog {
    var log = self
    log.lastIndex = index
    log.start.term = state.term
    log.membership = members
    log.v2 = v2
    log.skipIndex()
    return log
  }

  /// Returns the lower of the voter counts at the commit index and at the last entry.
  ///
  /// A single voter commits a member addition alone. So does `--force-new-cluster` for removals.
  func remainingVoterCount() throws -> Int {
    var voters = Set(confState.voters)
    var committedCount = voters.count
    guard !dropsMemberChanges else { return voters.count }
    for entry in try entries.memberChanges(after: start.index) {
      guard case .confChange(let change) = entry.payload else { continue }
      if change.type == .removeNode { voters.remove(change.nodeID) }
      if change.type == .addNode { voters.insert(change.nodeID) }
      if entry.index <= state.commit { committedCount = voters.count }
    }

    return min(committedCount, voters.count)
  }

  /// Writes the snapshot and the log; both are durable afterwards.
  ///
  /// - Parameters:
  ///   - wal: Directory of the log; must not exist.
  ///   - snap: Directory of the snapshots.
  ///   - fileSystem: File system of both.
  /// - Throws: `WALError`, `SnapError`, `FileError`, or ``RepairError/logChanged``.
  func write(wal: String, snap: String, on fileSystem: any WritableFileSystem) throws {
    let log = try WAL.create(
      wal,
      metadata: metadata.encoded(as: release.generation),
      in: fileSystem,
      WALOptions { $0.release = release }
    )
    if start.index > 0 {
      // From 3.7 on, a server needs only the snapshot record of the log, and no `.snap` file.
      if release != .v3_7 {
        try Snapshotter(snap, in: fileSystem, release.generation).save(try snapshot())
      }
      // A server ignores the record unless a hard state says that it is committed.
      try log.save(WALSnapshot(index: start.index, term: start.term, confState: confState))
    }
    try copyEntries(to: log)
    try log.save(state, [])
    log.requireSync()
    try log.sync()
    try log.close()
  }

  /// Appends the entries in pieces, so that little memory is needed.
  private func copyEntries(to log: WAL) throws {
    let pieceByteCount = 1 << 20
    var (piece, byteCount) = ([Entry](), 0)
    let last = try entries.forEach(after: start.index) { entry, data in
      piece.append(
        dropsMemberChanges && entry.type != .normal
          ? Entry(term: entry.term, index: entry.index, data: nil)
          : Entry(type: entry.type, term: entry.term, index: entry.index, data: data.array())
      )
      byteCount += data.byteCount
      guard byteCount >= pieceByteCount else { return }
      try log.save(nil, piece)
      try log.sync()
      (piece, byteCount) = ([], 0)
    }
    guard last == lastIndex else { throw RepairError.logChanged }
    try log.save(nil, piece)
  }

  // MARK: - Snapshot

  private func snapshot() throws(V2Error) -> RaftSnapshot {
    var store = v2.snapshot
    store.replay(v2.requests)
    try putMembership(into: &store)
    let metadata = SnapshotMetadata(confState: confState, index: start.index, term: start.term)
    return RaftSnapshot(data: store.saved, metadata: metadata)
  }

  /// Replaces members and cluster version in the v2 store, from which servers up to 3.5 take them.
  ///
  /// > Source: formats.md §3.4; `server/etcdserver/api/membership/storev2.go` in etcd.
  private func putMembership(into store: inout V2LiveStore) throws(V2Error) {
    let now = V2Time(unixNanoseconds: 0)
    for path in [V2Path.members, V2Path.removedMembers, V2Path.version] {
      do throws(V2Error) {
        try store.writeUncounted { store throws(V2Error) in
          _ = try store.delete(path, directory: true, recursive: true, now: now)
        }
      } catch {
        guard error.code == .keyNotFound else { throw error }
      }
    }
    func create(_ path: String, _ value: String) throws(V2Error) {
      try store.writeUncounted { store throws(V2Error) in
        _ = try store.create(path, value: value, now: now)
      }
    }
    for member in membership.members {
      let directory = V2Path.members + "/" + member.idText
      let raft = String(decoding: member.encodedRaftAttributes, as: UTF8.self)
      try create("\(directory)/\(V2Path.raftAttributes)", raft)
      guard !member.name.isEmpty else { continue }
      let own = String(decoding: member.encodedAttributes, as: UTF8.self)
      try create("\(directory)/\(V2Path.attributes)", own)
    }
    for id in membership.removed {
      let path = "\(V2Path.removedMembers)/\(hexadecimal(id))"
      try create(path, "removed")
    }
    if let version = membership.version {
      try create(V2Path.version, version)
    }
  }
}
