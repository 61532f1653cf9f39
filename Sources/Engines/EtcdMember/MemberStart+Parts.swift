internal import Applying
internal import ByteCoding
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import SnapFormat
internal import SnapStore
internal import StoreV2
internal import WALStore

// The raft node and the state machine, each from what is on the disk.
extension MemberStart {
  /// Opens the database; puts the one received from the leader in its place if it is too old.
  ///
  /// > Source: features.md SRV-10; `RecoverSnapshotBackend` in `server/storage/backend.go`, in etcd.
  func openedMachine(
    of memberID: UInt64,
    _ snapshots: Snapshotter,
    _ snapshot: RaftSnapshot?
  ) throws(MemberError) -> StateMachine {
    let machine = try machine(of: memberID, from: snapshot)
    let index = machine.consistentIndex.position.index
    guard let snapshot, index < snapshot.metadata.index else { return machine }
    do throws(ApplyError) {
      try machine.close()
    } catch {
      throw .state(error)
    }
    do throws(SnapError) {
      try snapshots.installDatabase(index: snapshot.metadata.index)
    } catch .noDatabase {
      throw .databaseTooOld(index: index, snapshot: snapshot.metadata.index)
    } catch {
      throw .snapshot(error)
    }
    return try self.machine(of: memberID, from: snapshot)
  }

  /// Opens the database, with the v2 store of a snapshot.
  func machine(
    of memberID: UInt64,
    from snapshot: RaftSnapshot?
  ) throws(MemberError) -> StateMachine {
    var applying = options.applying(memberID)
    if let snapshot, applying.rules.hasV2Store || options.refusesV2Content {
      let store: V2LiveStore
      do throws(V2RecoveryError) {
        let data = snapshot.data ?? []
        store =
          data.isEmpty && !applying.rules.hasV2Store
          ? V2LiveStore() : try V2LiveStore(recovering: data.rawSpan)
      } catch {
        throw .malformedSnapshot(index: snapshot.metadata.index, error.message)
      }
      if options.refusesV2Content, store.nodes.nodes.contains(where: \.isOfUser) {
        throw .v2Content
      }
      if applying.rules.hasV2Store { applying.snapshot = (store, snapshot.metadata.index) }
    } else if applying.rules.hasV2Store {
      // Entries from the first one on are applied to the v2 store again.
      applying.snapshot = (V2LiveStore(), 0)
    }
    do throws(ApplyError) {
      let machine = try StateMachine(in: files, path: path + "/snap/db", applying)
      machine.now = now
      try machine.promoteStaleLearners()
      return machine
    } catch {
      throw .state(error)
    }
  }

  /// Creates the raft node with the state that the log holds.
  ///
  /// Up to 3.5 a member applies the entries after the snapshot again, because its membership and its
  /// v2 store live in memory only. Since 3.6 it goes on after the last entry that its database has.
  func node(
    of memberID: UInt64,
    _ contents: WALContents,
    _ snapshot: RaftSnapshot?,
    _ machine: StateMachine
  ) throws(MemberError) -> RawNode {
    if options.refusesV2Content, !machine.rules.hasV2Store,
      let entry = contents.entries.first(where: \.isV2Write)
    {
      throw .v2Request(index: entry.index)
    }
    let next = (snapshot?.metadata.index ?? 0) + 1
    if let first = contents.entries.first, first.index != next {
      throw .log(.missingEntries(expected: next, found: first.index))
    }
    var storage = MemoryStorage()
    var raft = options.raft(id: memberID)
    do throws(StorageError) {
      if let snapshot { try storage.apply(Snapshot(snapshot)) }
      storage.hardState = contents.state ?? HardState()
      storage.append(contents.entries)
      let index = machine.consistentIndex.position.index
      if index >= storage.firstIndex, index <= storage.lastIndex {
        // What is applied was committed, also if the log did not get to note it.
        storage.hardState.commit = max(storage.hardState.commit, index)
        if !machine.rules.hasV2Store {
          raft.applied = index
          let id = EntryID(term: try storage.term(at: index), index: index)
          storage.currentSnapshot = Snapshot(id: id, confState: machine.confState.confState)
        }
      }
    } catch {
      throw .storage(error)
    }
    do throws(RaftError) {
      return try RawNode(raft, storage)
    } catch {
      throw .raft(error)
    }
  }
}

extension Entry {
  /// Whether a client changes v2 keys, users or roles by this entry, which 3.6 would lose.
  fileprivate var isV2Write: Bool {
    guard case .v2(let request)? = request else { return false }
    return !["SYNC", "QGET"].contains(request.method) && !request.path.hasPrefix("/0/")
  }
}

extension V2Node {
  /// Whether the node is a key, a user or a role, which 3.6 would lose.
  ///
  /// > Source: `IsMetaStoreOnly` in `server/etcdserver/api/membership/storev2.go`, release-3.6.
  fileprivate var isOfUser: Bool {
    let parts = path.split(separator: "/")
    return parts.first != "0" && parts.count > (parts.first == "2" ? 2 : 1)
  }
}

// MARK: - Settings of the parts

extension MemberOptions {
  /// The release whose log is written.
  var logRelease: WALRelease {
    let minor = release.minor
    return minor < 5 ? .v3_4 : minor < 7 ? .v3_5 : .v3_7
  }

  /// Settings of the raft node.
  ///
  /// > Source: wire.md §10, Raft; `server/etcdserver/bootstrap.go`, `raftConfig`, in etcd.
  func raft(id: UInt64) -> Config {
    var config = Config(id: id)
    config.electionTick = electionTicks
    config.maxSizePerMsg = 1 << 20
    config.maxInflightMsgs = 512
    // etcd has no such limit; our transport drops what exceeds twice as much.
    config.maxInflightBytes = 32 << 20
    config.checkQuorum = true
    config.recordsEvents = true
    config.preVote = preVote
    config.electionSeed = electionSeed
    config.entryEncoding = logRelease.generation
    if release.minor < 7 { config.earlierBehavior = .readContextInHeartbeats }
    return config
  }

  /// Settings of the state machine.
  func applying(_ memberID: UInt64) -> ApplyOptions {
    var applying = ApplyOptions()
    applying.rules = ApplyRules(release)
    applying.memberID = memberID
    applying.lease.minTTL = LeaseOptions.minTTL(
      electionTicks: Int64(electionTicks),
      heartbeatMilliseconds: heartbeatMilliseconds
    )
    applying.lease.checkpoints = checkpointsLeases
    applying.persistsCheckpoints = checkpointsLeases && persistsCheckpoints
    applying.learnerCountMax = learnerCountMax
    applying.backend = backend
    applying.hasher = hasher
    applying.tokenMilliseconds = tokenMilliseconds
    applying.quota = quota
    return applying
  }
}
