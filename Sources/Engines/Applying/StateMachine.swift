package import AuthCore
package import BackendStore
package import ClusterState
package import Environment
internal import EtcdMessages
package import LeaseCore
package import MVCCStore
package import SchemaFormat
internal import SnapFormat
package import StoreV2

/// Everything that an etcd member does to apply an entry of the log.
///
/// Entries come in log order, and each is applied once. The database already contains the entries
/// up to its consistent index, so they change only the state that lives in memory. An entry's
/// writes and its index go into one critical section of the backend, so a crash keeps all of them
/// or none:
///
///     entry ──▶ decode ──▶ alarms ▶ auth ▶ quota ──▶ store, lessor, users, members
///                 │                                           │
///                 ▼                                           ▼
///     consistent index: begin ───── critical section saves it ───── finish
///
/// Nothing here reads a clock or asks another member. Members that apply the same entries have the
/// same rows, whatever their batches, compactions and crashes were.
///
/// > Source: features.md §3; `server/etcdserver/server.go`, `apply`, and `apply.go`, in etcd.
package final class StateMachine {
  /// The emulated release.
  package let rules: ApplyRules
  /// The backend.
  package let backend: Backend
  /// The consistent index: the last entry whose effects the database contains.
  package let consistentIndex: ConsistentIndex
  /// The lessor, with the keys attached to each lease.
  package let leases: SharedLessor
  /// The key space.
  package let store: KVStore
  /// The auth store: users, roles, and whether auth is enabled.
  package internal(set) var auth: AuthStore
  /// The members and the cluster version.
  package internal(set) var cluster: RaftCluster
  /// The members that ``promoteStaleLearners()`` has promoted.
  package internal(set) var staleLearners: [UInt64] = []
  /// The v2 store; nil from 3.6 on.
  package internal(set) var storeV2: V2LiveStore?
  /// The release whose schema the database follows; nil up to 3.5.
  package internal(set) var storageVersion: SemanticVersion?
  /// Index of the last entry contained in the state that lives only in memory: members, v2 store.
  var memoryIndex: UInt64
  /// The active alarms.
  package internal(set) var alarms: AlarmStore
  /// Whether lease checkpoints are persisted whatever the cluster version is.
  let persistsCheckpoints: Bool
  /// The appliers that are in front of the backend.
  var chain = ApplierChain()
  /// Hashes passwords.
  let hasher: any PasswordHasher & Sendable
  /// In a replay, the last password of each user whose entry has no hash; empty in a server.
  package internal(set) var plainPasswords: [[UInt8]: PlainPassword] = [:]
  /// Quota of the database; nil for none.
  package let quota: Quota?
  /// The releases that may have applied the log, in a replay; nil in a server.
  var inference: Inference?
  /// Raft's membership.
  package internal(set) var confState: ConfStateTracker
  /// Id of this member.
  package let memberID: UInt64
  /// Whether the removal of the last voter is ignored.
  let keepsLastVoter: Bool
  /// Index of the last entry passed to `apply`, whether it was new or already applied.
  package internal(set) var appliedIndex: UInt64
  /// The current time, set by the caller; used for leases, auth tokens and the v2 store.
  package var now = Instant(milliseconds: 0)
  /// The error that stopped the state machine, if any.
  var end: ApplyError?

  /// Opens a database, or creates it if there is none.
  ///
  /// - Parameters:
  ///   - files: File system of the database.
  ///   - path: Path of the database.
  ///   - options: The emulated release and other options.
  ///   - storage: Where rows of keys are kept instead of the database; nil for the database.
  ///   - arbiter: Decides outcomes on which releases, flags or restarts disagree; nil to follow
  ///     the options.
  /// - Throws: ``ApplyError`` for a database that no member wrote.
  /// - Complexity: O(*n* log *n*) in the rows
  package init(
    in files: any WritableFileSystem,
    path: String,
    _ options: ApplyOptions,
    storage: (any RowStorage)? = nil,
    arbiter: (any Arbiter)? = nil
  ) throws(ApplyError) {
    rules = options.rules
    (memberID, keepsLastVoter) = (options.memberID, options.keepsLastVoter)
    hasher = options.hasher
    var limit = options.quota
    limit?.countsNestedPuts = options.rules.countsNestedPuts
    quota = limit
    persistsCheckpoints = options.persistsCheckpoints
    let storeRules = options.rules.store
    let index = ConsistentIndex(rules: storeRules)
    consistentIndex = index
    do throws(BackendError) {
      backend = try Backend(opening: path, in: files, options.backend) {
        batch throws(BackendError) in
        // 3.4 saves the index with each change of keys, not before each commit.
        if !storeRules.savesIndexWithWrites { try index.save(to: batch) }
      }
      try backend.write { batch throws(BackendError) in
        for bucket in EtcdBucket.allCases { try batch.createBucket(bucket) }
      }
      try index.load(from: backend)
    } catch {
      throw .backend(error)
    }
    appliedIndex = index.position.index
    storageVersion = try Self.storageVersion(in: backend)
    auth = try Self.authStore(in: backend, options)
    if let snapshot = options.snapshot, options.rules.hasV2Store {
      cluster = RaftCluster(snapshot.store.nodes.membership, options.cluster)
      storeV2 = snapshot.store
      memoryIndex = snapshot.index
    } else {
      cluster = try Self.cluster(in: backend, options)
      storeV2 = options.rules.hasV2Store ? V2LiveStore() : nil
      memoryIndex = index.position.index
    }
    storeV2?.rules.updatesDirectories = options.rules.updatesV2Directories
    alarms = try Self.alarms(in: backend)
    confState = try ConfStateTracker(cluster.confState)
    chain = ApplierChain(alarms)
    leases = SharedLessor(try Self.lessor(in: backend, options))
    do throws(KVError) {
      store = try KVStore(
        on: backend,
        rules: storeRules,
        consistentIndex: index,
        leases: leases,
        storage: storage
      )
    } catch {
      throw .store(error)
    }
    if let arbiter { beginInference(by: arbiter) }
  }

  /// Loads the auth store; a new database gets its initial row.
  private static func authStore(
    in backend: Backend,
    _ options: ApplyOptions
  ) throws(ApplyError) -> AuthStore {
    let stored = try rows(of: [.auth, .authUsers, .authRoles], in: backend)
    var changes: [RowChange] = []
    let store: AuthStore
    var rules = options.rules.auth
    rules.tokenTTL = options.tokenMilliseconds &* 1_000_000
    do throws(AuthRowError) {
      store = try AuthStore(rules: rules, stored: stored, into: &changes)
    } catch {
      throw .undecodable("bucket \(error.bucket.rawValue): \(error.reason)")
    }
    try write(changes, to: backend)
    return store
  }

  private static func cluster(
    in backend: Backend,
    _ options: ApplyOptions
  ) throws(ApplyError) -> RaftCluster {
    let stored = try rows(of: [.members, .membersRemoved, .cluster], in: backend)
    do throws(ClusterRowError) {
      return try RaftCluster(rules: options.cluster, stored: stored)
    } catch {
      throw .undecodable("bucket \(error.bucket.rawValue): \(error.reason)")
    }
  }

  private static func alarms(in backend: Backend) throws(ApplyError) -> AlarmStore {
    let stored = try rows(of: [.alarm], in: backend)
    do throws(ClusterRowError) {
      return try AlarmStore(stored: stored)
    } catch {
      throw .undecodable("bucket \(error.bucket.rawValue): \(error.reason)")
    }
  }

  /// Returns the rows of some buckets.
  private static func rows(
    of buckets: [EtcdBucket],
    in backend: Backend
  ) throws(ApplyError) -> [RowChange] {
    do throws(BackendError) {
      var rows: [RowChange] = []
      for bucket in buckets {
        for row in try backend.rows(in: bucket) {
          rows.append(RowChange(bucket, key: row.key, value: row.value))
        }
      }
      return rows
    } catch {
      throw .backend(error)
    }
  }

  /// Writes rows that belong to no entry.
  private static func write(
    _ changes: [RowChange],
    to backend: Backend
  ) throws(ApplyError) {
    guard !changes.isEmpty else { return }
    do throws(BackendError) {
      try backend.write { batch throws(BackendError) in try batch.write(changes) }
    } catch {
      throw .backend(error)
    }
  }

  private static func lessor(
    in backend: Backend,
    _ options: ApplyOptions
  ) throws(ApplyError) -> Lessor {
    let rows = try rows(of: [.lease], in: backend)
    do throws(LeaseError) {
      return try Lessor(
        options: options.lease,
        restoring: rows.map { (key: $0.key, value: $0.value ?? []) }
      )
    } catch {
      throw .undecodable(error.description)
    }
  }

  /// Throws the error that stopped the state machine, if any.
  func requireRunning() throws(ApplyError) {
    if let end { throw end }
  }
}

// MARK: - Reading

extension StateMachine {
  /// Main revision of the last change of keys; 1 before the first change.
  package var revision: Int64 { store.currentRevision }
  /// Revision of the last compaction, below which reads are rejected; -1 if there was none.
  package var compactRevision: Int64 { store.compactRevision }
  /// Number of leases.
  package var leaseCount: Int { leases.lessor.count }

  /// Revision of the auth store; nil while authentication is off.
  package var authRevision: UInt64? { auth.isEnabled ? auth.revision : nil }

  /// Returns the hash of the key space at a revision, as a server of the emulated release does.
  ///
  /// - Parameter revision: The revision; 0 for the current one.
  /// - Returns: The hash.
  /// - Throws: ``ApplyError/store(_:)``, also for a revision that cannot be read.
  package func hashKV(at revision: Int64 = 0) throws(ApplyError) -> UInt32 {
    do throws(KVError) { return try store.hashKV(at: revision).hash } catch { throw .store(error) }
  }

  /// Runs the scheduled compactions up to a revision to their end.
  package func finishCompactions(through revision: Int64 = .max) throws(ApplyError) {
    do throws(KVError) {
      try store.finishCompactions(through: revision)
    } catch {
      throw .store(error)
    }
  }

  /// Writes the rows of roles that a replay has deferred.
  package func writeDeferredRows() throws(ApplyError) {
    try Self.write(auth.takeDeferredRows(), to: backend)
  }

  /// Makes all applied entries durable and closes the database.
  package func close() throws(ApplyError) {
    do throws(BackendError) { try backend.close() } catch { throw .backend(error) }
  }

  /// Makes all applied entries durable.
  package func commit() throws(ApplyError) {
    try writeDeferredRows()
    do throws(KVError) { try store.commit() } catch { throw .store(error) }
  }
}
