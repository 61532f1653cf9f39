package import DataDirCheck
package import SchemaFormat

/// What a repair would write, as the audit sees it: contents and origins, but no verdict on them.
package struct RepairResult {
  /// How the database is made.
  package enum Database: Equatable, Sendable {
    /// The member's own file, in its last state; it may be missing.
    case own
    /// A file without damage: an earlier state, a backup, or that of another member.
    case copied
    /// By applying the log.
    case replayed
    /// Row by row from several sources; the log has shown all that these revisions did.
    case joined(logged: [ClosedRange<Int64>])
    /// With the keys of an earlier revision, and the index of that moment if it is known.
    case earlier(revision: Int64, index: UInt64?)
  }

  /// Where a row comes from, the weakest first.
  package enum Origin: UInt8, Comparable, Sendable {
    /// A page that the tree does not reach.
    case freePage
    /// The log, without a proof of the row's numbers.
    case inferred
    /// A database from before the last compaction.
    case olderSource
    /// A page that the tree of a database reaches.
    case page
    /// A record of the log.
    case log

    package static func < (left: Origin, right: Origin) -> Bool { left.rawValue < right.rawValue }
  }

  /// Calls a body with the key, the encoded value and the origin of each row, in order.
  package typealias Rows = (_ body: (RevisionKey, RawSpan, Origin) -> Void) throws -> Void

  /// How the database is made.
  package var database: Database
  /// Index of the last entry that the database has applied.
  package var consistentIndex: UInt64
  /// Index of the last entry of the log.
  package var lastIndex: UInt64
  /// Current revision of the database.
  package var revision: Int64
  /// Its compact revision; 0 for none.
  package var compactRevision: Int64 = 0
  /// The rows of bucket `key`.
  package var forEachRow: Rows = { _ in }
  /// Checksums of these rows, if they are known without reading the rows.
  package var rowSums: [RowSum]?
  /// The pairs of the other buckets.
  package var buckets: [EtcdBucket: [[UInt8]: [UInt8]]] = [:]
  /// For a new log, the index of the snapshot whose v2 store it has, or 0; nil if the log stays.
  package var newLogStoreIndex: UInt64?
  /// Whether the member is the only voter, so that nobody sends it what it lacks.
  package var isAlone = true

  /// Describes a result without rows.
  package init(_ database: Database, consistentIndex: UInt64, lastIndex: UInt64, revision: Int64) {
    self.database = database
    self.consistentIndex = consistentIndex
    self.lastIndex = lastIndex
    self.revision = revision
  }

  /// Whether the rows are those of the member's own pages, as far as these can be read.
  var usesOwnPages: Bool {
    switch database {
    case .own, .joined: true
    case .copied, .replayed, .earlier: false
    }
  }

  var isJoined: Bool { if case .joined = database { true } else { false } }
}
