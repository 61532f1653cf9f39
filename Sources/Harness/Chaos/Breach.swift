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
  /// A compaction drops the tombstones at its revision.
  case lostDeletion = 18089
  /// A member at which no client waits skips the reads of a transaction, and so misses their errors.
  case refusedWrite = 18667
  /// A start does not restore a key that has only a tombstone.
  case lostFirstDeletion = 19179
  /// A snapshot from the leader moves watchers of a future revision to the current one.
  case earlyEvents = 20221

  /// Its issue, such as `etcd#13766`.
  package var name: String { "etcd#\(rawValue)" }

  /// What goes wrong.
  package var summary: String {
    switch self {
    case .skippedEntry: "after a kill, a member skips an entry"
    case .unwrittenEntry: "a lone member acknowledges a write before its log has it"
    case .stalePermissions: "after a snapshot from the leader, a member has its old permissions"
    case .staleIndex: "after a kill that follows a defragmentation, a member applies entries twice"
    case .earlyProgress: "a progress notification overtakes events"
    case .repeatedEvents: "after a snapshot from the leader, a watch gets its events again"
    case .lostDeletion: "a watch from the revision of a compaction misses its deletions"
    case .refusedWrite: "a transaction that one member refuses for a read is carried out by others"
    case .lostFirstDeletion: "after a restart, a compaction loses a deletion at its revision"
    case .earlyEvents: "a watch from a future revision gets earlier events"
    }
  }

  /// For each affected minor version, the patch release that fixes it; nil if there is no fix.
  private var fixes: [Int: Int?] {
    switch self {
    case .skippedEntry: [5: 3]
    case .unwrittenEntry: [4: 21, 5: 5]
    case .stalePermissions: [4: 22, 5: 6]
    case .staleIndex: [5: 6]
    case .earlyProgress: [4: 25, 5: 8]
    case .repeatedEvents: [4: 25, 5: 8]
    case .lostDeletion: [4: 34, 5: 16]
    case .refusedWrite: [4: nil, 5: nil, 6: nil]
    case .lostFirstDeletion: [4: 36, 5: 18]
    case .earlyEvents: [4: 38, 5: 22, 6: 2]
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
