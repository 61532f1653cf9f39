internal import Applying
internal import ByteCoding
internal import ClusterState
internal import Environment
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import SnapStore
internal import StoreV2
internal import WALStore

/// The parts of a member that starts, for the first time or again.
///
/// A member without a log founds a cluster or joins one. With a log it goes on: with the newest
/// snapshot that the log confirms, the entries after it, and the database. If it stopped while it
/// took over a snapshot of the leader, its own database is older than the snapshot, and that of the
/// leader lies beside it.
///
/// > Source: features.md SRV-2 to SRV-10; `server/etcdserver/bootstrap.go`, in etcd.
struct StartedParts {
  var memberID: UInt64
  var clusterID: UInt64
  var node: RawNode
  var log: WAL
  var snapshots: Snapshotter
  var machine: StateMachine
  /// Last entry in the snapshot; 0 without one.
  var snapshotIndex: UInt64 = 0
  var promotionChecks: [PromotionCheck] = []
}

/// Starts the parts of a member.
struct MemberStart {
  let files: any WritableFileSystem
  /// The data directory.
  let directory: String
  let options: MemberOptions
  let now: Instant

  /// The directory with everything that belongs to the member.
  var path: String { directory + "/member" }

  private var logPath: String { options.logPath(in: directory) }
  private var release: WALRelease { options.logRelease }

  private var logOptions: WALOptions {
    WALOptions {
      $0.release = release
      $0.segmentByteCount = options.segmentByteCount
      $0.writesZerosAhead = true
    }
  }

  /// Starts the member.
  func run() throws(MemberError) -> StartedParts {
    let snap = path + "/snap"
    do throws(FileError) {
      for folder in [path, snap] where try !files.exists(folder) {
        try files.createDirectory(folder)
      }
      // Makes all directory entries durable, including those that a killed process did not sync.
      for folder in [directory, path, snap] { try files.syncDirectory(folder) }
    } catch {
      throw .file(error)
    }
    let snapshots = Snapshotter(snap, in: files, release.generation)
    do throws(SnapError) {
      try snapshots.removeLeftovers()
    } catch {
      throw .snapshot(error)
    }
    let hasLog: Bool
    do throws(WALError) {
      hasLog = try WAL.exists(logPath, in: files)
    } catch {
      throw .log(error)
    }
    return hasLog ? try restart(snapshots) : try begin(snapshots)
  }

  // MARK: The first start

  private func begin(_ snapshots: Snapshotter) throws(MemberError) -> StartedParts {
    let memberID: UInt64
    let clusterID: UInt64
    var peers: [Peer] = []
    switch options.start {
    case .found(let cluster):
      guard let own = cluster.member(named: options.name) else {
        throw .nameNotInCluster(options.name)
      }
      (memberID, clusterID) = (own.id, cluster.id)
      peers = cluster.members.map { Peer(id: $0.id, context: $0.encoded) }
    case .join(let member, _, let cluster): (memberID, clusterID) = (member, cluster)
    }
    let machine = try machine(of: memberID, from: nil)
    let node: RawNode
    do throws(RaftError) {
      var new = try RawNode(options.raft(id: memberID), MemoryStorage())
      if !peers.isEmpty { try new.bootstrap(peers) }
      node = new
    } catch {
      throw .raft(error)
    }
    let metadata = MemberMetadata(nodeID: memberID, clusterID: clusterID)
    let log: WAL
    do throws(WALError) {
      log = try WAL.create(
        logPath,
        metadata: metadata.encoded(as: release.generation),
        in: files,
        logOptions
      )
    } catch {
      throw .log(error)
    }
    return StartedParts(
      memberID: memberID,
      clusterID: clusterID,
      node: node,
      log: log,
      snapshots: snapshots,
      machine: machine
    )
  }

  // MARK: Later starts

  private func restart(_ snapshots: Snapshotter) throws(MemberError) -> StartedParts {
    let snapshot = try newestSnapshot(snapshots)
    let position = snapshot?.metadata ?? SnapshotMetadata()
    let log: WAL
    var contents: WALContents
    do throws(WALError) {
      (log, contents) = try WAL.open(
        logPath,
        after: WALSnapshot(index: position.index, term: position.term),
        in: files,
        logOptions
      )
    } catch {
      throw .log(error)
    }
    let metadata: MemberMetadata
    do throws(ProtoError) {
      metadata = try MemberMetadata(decoding: contents.metadata.rawSpan)
    } catch {
      throw .malformedMetadata
    }
    let machine = try openedMachine(of: metadata.nodeID, snapshots, snapshot)
    if options.forcesNewCluster {
      try forceNewCluster(
        of: metadata.nodeID,
        &contents,
        position.confState,
        applied: machine.consistentIndex.position.index,
        log
      )
    }
    return StartedParts(
      memberID: metadata.nodeID,
      clusterID: metadata.clusterID,
      node: try node(of: metadata.nodeID, contents, snapshot, machine),
      log: log,
      snapshots: snapshots,
      machine: machine,
      snapshotIndex: snapshot?.metadata.index ?? 0,
      promotionChecks: PromotionCheck.all(of: machine, contents.entries)
    )
  }

  /// Loads the newest snapshot that the log confirms; nil if there is none.
  private func newestSnapshot(_ snapshots: Snapshotter) throws(MemberError) -> RaftSnapshot? {
    let records: [WALSnapshot]
    do throws(WALError) {
      records = try WAL.validSnapshots(logPath, in: files, logOptions)
    } catch {
      throw .log(error)
    }
    let file: RaftSnapshot?
    do throws(SnapError) {
      file = try snapshots.load(matching: records)
    } catch {
      throw .snapshot(error)
    }
    // Since 3.7 etcd needs only the record in the log, and 3.8 writes no snapshot file.
    guard options.release.minor >= 7, let last = records.last,
      last.index > file?.metadata.index ?? 0, let confState = last.confState
    else { return file }
    let metadata = SnapshotMetadata(confState: confState, index: last.index, term: last.term)
    return RaftSnapshot(data: nil, metadata: metadata)
  }
}
