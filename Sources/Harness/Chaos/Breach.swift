package import EtcdSimulation
internal import SchemaFormat

/// A law that a cluster has broken.
package struct Breach: Equatable, Sendable {
  /// The law.
  package var law: ClusterLaw
  /// What was observed.
  package var evidence: String
  /// The bug of etcd that has this symptom in the releases that ran; nil if none is known.
  package var bug: KnownBug?
  /// The finding or the panic, which tells causes apart that break the same law; nil for none.
  package var symptom: String?

  /// The key by which breaches are grouped: the name of the bug, or else the law and the symptom.
  package var kind: String { bug?.name ?? law.rawValue + (symptom ?? "") }
}

/// A bug that etcd has had.
///
/// > Source: etcd's changelogs of 3.4 to 3.6, and the table in `tests/robustness/README.md`.
package enum KnownBug: Int, CaseIterable, Sendable {
  /// A start that installs a snapshot from the leader goes on with the database that it has closed.
  case closedDatabase = 13501
  /// The consistent index is saved before the rows of its entry.
  case skippedEntry = 13766
  /// An entry is applied before it is in the log.
  case unwrittenEntry = 14370
  /// A snapshot from the leader does not renew the cache of permissions.
  case stalePermissions = 14571
  /// A defragmentation commits rows without the consistent index.
  case staleIndex = 14685
  /// A progress request is answered for a watcher that lags.
  case earlyProgress = 15220
  /// After a snapshot from the leader, synced watchers resume from an old revision.
  case repeatedEvents = 15271
  /// A watcher that cannot be told of a compaction, because its queue is full, is moved on instead.
  case starvedWatch = 17529
  /// A start counts the revision from the rows, which an unfinished compaction has removed.
  case lostRevision = 17780
  /// A newer snapshot from the leader removes the file of one that is not yet installed.
  case releasedSnapshot = 18055
  /// A compaction drops the tombstones at its revision.
  case lostDeletion = 18089
  /// A member at which no client waits skips the reads of a transaction, and so misses their errors.
  case refusedWrite = 18667
  /// A start does not restore a key that has only a tombstone.
  case lostFirstDeletion = 19179
  /// A snapshot from the leader moves watchers of a future revision to the current one.
  case earlyEvents = 20221
  /// A defragmentation renames its copy of the old database over the one from the leader.
  case replacedDatabase = 20271
  /// A repeated request for the read index has its old id, so an old heartbeat confirms later reads.
  case staleRead = 20418

  /// Finds the bug by which a member ends with a message.
  init?(lastMessage: String) {
    switch lastMessage {
    case "panic: assertion failed: tx closed": self = .closedDatabase
    case "failed to open snapshot backend": self = .releasedSnapshot
    default: return nil
    }
  }

  /// Its issue, such as `etcd#13766`.
  package var name: String { "etcd#\(rawValue)" }

  /// What goes wrong.
  package var summary: String {
    switch self {
    case .closedDatabase:
      "after a kill during a snapshot from the leader, a member panics at its start"
    case .skippedEntry: "after a kill, a member skips an entry"
    case .unwrittenEntry: "a lone member acknowledges a write before its log has it"
    case .stalePermissions: "after a snapshot from the leader, a member has its old permissions"
    case .staleIndex: "after a kill that follows a defragmentation, a member applies entries twice"
    case .earlyProgress: "a progress notification overtakes events"
    case .repeatedEvents: "after a snapshot from the leader, a watch gets its events again"
    case .starvedWatch: "a watch that is read slowly skips compacted events without notice"
    case .lostRevision: "after a kill during a compaction, the revision goes back"
    case .releasedSnapshot: "a member that gets two snapshots in quick order panics"
    case .lostDeletion: "a watch from the revision of a compaction misses its deletions"
    case .refusedWrite: "a transaction that one member refuses for a read is carried out by others"
    case .lostFirstDeletion: "after a restart, a compaction loses a deletion at its revision"
    case .earlyEvents: "a watch from a future revision gets earlier events"
    case .replacedDatabase: "a defragmentation overwrites the snapshot that a member installs"
    case .staleRead: "a leader that was paused serves a stale read"
    }
  }

  /// For each affected minor version, the patch release that fixes it; nil if there is no fix.
  private var fixes: [Int: Int?] {
    switch self {
    case .closedDatabase, .skippedEntry: [5: 3]
    case .unwrittenEntry: [4: 21, 5: 5]
    case .stalePermissions: [4: 22, 5: 6]
    case .staleIndex: [5: 6]
    case .earlyProgress: [4: 25, 5: 8]
    case .repeatedEvents: [4: 25, 5: 8]
    case .starvedWatch: [4: 31, 5: 13]
    case .lostRevision: [4: 32, 5: 14]
    case .releasedSnapshot: [4: nil, 5: nil, 6: nil, 7: nil, 8: nil]
    case .lostDeletion: [4: 34, 5: 16]
    case .refusedWrite: [4: nil, 5: nil, 6: nil]
    case .lostFirstDeletion: [4: 36, 5: 18]
    case .earlyEvents: [4: 38, 5: 22, 6: 2]
    case .replacedDatabase: [4: 38, 5: 23, 6: 5]
    case .staleRead: [4: 42, 5: 28, 6: 9]
    }
  }

  /// Returns this bug if any of the servers has it; otherwise nil.
  func of(_ servers: [Server]) -> KnownBug? {
    let isThere = servers.map(\.release).contains { release in
      fixes[release.minor].map { release.patch < $0 ?? .max } ?? false
    }
    return isThere ? self : nil
  }
}
