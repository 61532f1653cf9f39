/// A key of bucket `meta`.
///
/// > Source: formats.md §6.2; upstream `server/storage/schema/schema.go` and `cindex.go`.
package enum MetaKey: String, CaseIterable, Sendable {
  /// Consistent index: raft index of the last entry applied to the database.
  case consistentIndex = "consistent_index"
  /// Raft term of that entry; since 3.5.
  case term
  /// Raft's ConfState as of that entry; since 3.5.
  case confState
  /// Revision of the last compaction that was started.
  case scheduledCompactRev
  /// Revision of the last compaction that was finished.
  case finishedCompactRev
  /// Version of the schema; since 3.6.
  case storageVersion

  /// The format of a value.
  package enum Shape: Equatable, Sendable {
    /// An unsigned 64-bit integer, big-endian.
    case integer
    /// A ``RevisionKey`` without the mark of a tombstone.
    case revision
    /// A ``ConfStateRecord`` as JSON.
    case confState
    /// A ``SemanticVersion`` as text.
    case version
  }

  /// The format of the key's value.
  package var shape: Shape {
    switch self {
    case .consistentIndex, .term: .integer
    case .confState: .confState
    case .scheduledCompactRev, .finishedCompactRev: .revision
    case .storageVersion: .version
    }
  }
}
