package import BoltStore
internal import ByteCoding
internal import ClusterState
package import Environment
internal import EtcdMessages
internal import ProtoWire
package import SchemaFormat
package import SnapStore
internal import StoreV2
package import WALStore

/// The files with which a member of a new cluster starts from an existing database.
///
///     snap/db                                      the database, written by the caller
///     snap/0000000000000001-000000000000000n.snap  the membership, as of entry n
///     wal/0000000000000000-0000000000000000.wal    entries 1 ... n, which add the members
///
/// The keys in the database stay as they are. Its rows about the old cluster are replaced, and its
/// consistent index becomes n. All members must get the same database.
///
///     let files = MemberFiles(of: member.id, in: cluster.members, release: release)
///     try files.write(to: directory.path + "/member", on: disk)
///
/// The files are durable afterwards, but a crash may leave some of them. So write to a
/// ``StagedOutput``, which gets its name only when all are there.
///
/// > Source: formats.md §4.4; `etcdutl/snapshot/v3_snapshot.go`, `Restore`, in etcd.
/// > Deviation: upstream keeps the old cluster's ConfState in the database and, up to 3.4, its
/// > members, which later releases load.
package struct MemberFiles: Sendable {
  /// The member that the files are for.
  package let memberID: UInt64
  /// Id of the cluster.
  package let clusterID: UInt64
  /// Voters that found the cluster, by ascending id.
  package let members: [MemberRecord]
  /// The release whose files are written.
  package let release: WALRelease

  /// Describes the files of a member.
  ///
  /// - Parameters:
  ///   - memberID: Id of the member that the files are for.
  ///   - members: All founding members; at least the one with that id.
  ///   - release: The release that will start with the files.
  /// - Precondition: The members have different ids, and one is `memberID`.
  package init(of memberID: UInt64, in members: [MemberRecord], release: WALRelease) {
    precondition(members.contains { $0.id == memberID }, "member \(memberID) is not in the cluster")
    self.members = members.sorted { $0.id < $1.id }
    self.memberID = memberID
    clusterID = ClusterIDs.cluster(members: members.map(\.id))
    self.release = release
  }

  /// Term and index of the last entry of the new log.
  private var last: (term: UInt64, index: UInt64) { (1, UInt64(members.count)) }

  private var confState: ConfState { ConfState(voters: members.map(\.id)) }

  /// Changes the database, and writes the snapshot and the log beside it.
  ///
  /// - Parameters:
  ///   - path: The directory `member`; its `snap/db` exists, its `wal` does not.
  ///   - walPath: Directory of the log, if it is not `wal`; does not exist, but its parent does.
  ///   - fileSystem: File system of both.
  /// - Throws: ``MemberFilesError``; the directory cannot be used then.
  package func write(
    to path: String,
    walPath: String? = nil,
    on fileSystem: any WritableFileSystem
  ) throws(MemberFilesError) {
    let snap = path + "/snap"
    try DatabaseEdit.run(on: snap + "/db", of: fileSystem) { edit throws(BoltStoreError) in
      try replaceMembership(in: edit)
    }
    do throws(SnapError) {
      try Snapshotter(snap, in: fileSystem, release.generation).save(snapshot())
    } catch {
      throw .snapshot(error)
    }
    do throws(WALError) {
      try writeLog(to: walPath ?? path + "/wal", on: fileSystem)
    } catch {
      throw .log(error)
    }
  }
}

// MARK: - Database

extension MemberFiles {
  /// Replaces what the database says about its cluster and its log.
  private func replaceMembership(in edit: DatabaseEdit) throws(BoltStoreError) {
    try edit.replaceMembers(members)
    try edit.put(last.index, for: .consistentIndex)
    guard release != .v3_4 else { return }
    try edit.put(last.term, for: .term)
    try edit.put(ConfStateRecord.encode(confState), for: .confState)
  }
}

// MARK: - Snapshot and log

extension MemberFiles {
  /// The raft snapshot, whose v2 store holds the membership up to 3.5.
  private func snapshot() -> RaftSnapshot {
    var store = V2LiveStore()
    for member in members {
      let path = "/0/members/\(member.idText)/raftAttributes"
      let value = String(decoding: member.encodedRaftAttributes, as: UTF8.self)
      do throws(V2Error) {
        _ = try store.create(path, value: value, now: V2Time(unixNanoseconds: 0))
      } catch {
        preconditionFailure("\(path) exists twice: \(error)")
      }
    }
    let metadata = SnapshotMetadata(confState: confState, index: last.index, term: last.term)
    return RaftSnapshot(data: store.saved, metadata: metadata)
  }

  /// Writes a log that adds the members one by one, and then refers to the snapshot.
  private func writeLog(
    to path: String,
    on fileSystem: any WritableFileSystem
  ) throws(WALError) {
    let metadata = MemberMetadata(nodeID: memberID, clusterID: clusterID)
    let log = try WAL.create(
      path,
      metadata: metadata.encoded(as: release.generation),
      in: fileSystem,
      WALOptions { $0.release = release }
    )
    let entries = members.enumerated().map { place, member in
      let change = ConfChange.with {
        ($0.type, $0.nodeID, $0.context) = (.addNode, member.id, member.encoded)
      }
      return Entry(
        type: .confChange,
        term: last.term,
        index: UInt64(place + 1),
        data: change.encoded(as: release.generation)
      )
    }
    let state = HardState(term: last.term, vote: members[0].id, commit: last.index)
    try log.save(state, entries)
    try log.save(WALSnapshot(index: last.index, term: last.term, confState: confState))
    try log.close()
  }
}

/// Why the files of a member could not be written.
package enum MemberFilesError: Error, Equatable, Sendable {
  /// The database could not be changed.
  case database(BoltStoreError)
  /// The log could not be written.
  case log(WALError)
  /// The snapshot could not be written.
  case snapshot(SnapError)

  /// One-line error message.
  package var message: String {
    switch self {
    case .database(let error): "the database cannot be changed: \(error.message)"
    case .log(let error): "the WAL cannot be written: \(error.message)"
    case .snapshot(let error): "the snapshot cannot be written: \(error.message)"
    }
  }
}
