package import DataDirCheck
package import SchemaFormat

/// The last put or deletion of a key.
package struct LastWrite: Sendable {
  /// Index of its entry; 0 if the WAL does not have it.
  package let index: UInt64
  /// The revision that it has made.
  package let revision: Int64
  /// What it has put; nil for a deletion.
  package let content: WrittenContent?
  /// The lease of the key; 0 for none.
  package let lease: Int64

  /// Describes the write that has made a row.
  package init(_ content: WrittenContent, lease: Int64, at row: RevisionKey, index: UInt64) {
    (self.index, revision, self.lease) = (index, row.revision.main, lease)
    self.content = row.isTombstone ? nil : content
  }
}

/// What a member's WAL changes in another database.
package struct ReplayedChanges: Sendable {
  /// The last write of each key that it changes.
  package private(set) var keys: [UInt64: LastWrite] = [:]
  /// The revision of the last change; nil if there is none.
  package private(set) var revision: Int64?
  /// The pairs of the other buckets after the last entry; a WAL of 3.4 gives no password hashes.
  package var buckets: [EtcdBucket: [[UInt8]: [UInt8]]] = [:]

  /// Has no changes.
  package init() {}

  /// Adds the next write.
  package mutating func add(_ write: LastWrite, of key: UInt64) {
    (keys[key], revision) = (write, write.revision)
  }
}
