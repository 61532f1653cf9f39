internal import ByteCoding
package import SchemaFormat
internal import SnapFormat

/// One key and value of a bucket, copied from the database.
package struct BucketPair: Equatable, Sendable {
  /// Key bytes.
  package var key: [UInt8]
  /// Value bytes.
  package var value: [UInt8]
  /// Page of the pair; for an inline bucket, the page that holds the bucket.
  package var page: UInt64

  /// Creates a pair.
  package init(key: [UInt8], value: [UInt8], page: UInt64) {
    self.key = key
    self.value = value
    self.page = page
  }
}

/// A pair in bucket `key` whose key is not a revision or whose value is not a `KeyValue`.
package struct StrayRow: Equatable, Sendable {
  /// Key bytes.
  package var key: [UInt8]
  /// Whether the value decodes as a `KeyValue`; true for a nested bucket, which has no value for a
  /// server.
  package var isReadable: Bool

  /// Creates a stray row.
  package init(key: [UInt8], isReadable: Bool) {
    self.key = key
    self.isReadable = isReadable
  }
}

/// A bucket inside a bucket of etcd.
package struct NestedBucket: Equatable, Sendable {
  /// Name of the outer bucket.
  package var parent: String
  /// Its own name.
  package var name: [UInt8]
  /// Page of its element.
  package var page: UInt64
}

/// A lease with the number of existing keys that name it.
package struct LeaseReference: Equatable, Sendable {
  /// Lease id.
  package var lease: Int64
  /// Number of existing keys that are attached to it.
  package var keyCount: Int
  /// The first such key in revision order.
  package var exampleKey: [UInt8]
  /// Revision of that key's row, as `main.sub`.
  package var exampleRevision: Revision

  /// Creates a reference.
  package init(lease: Int64, keyCount: Int, exampleKey: [UInt8], exampleRevision: Revision) {
    self.lease = lease
    self.keyCount = keyCount
    self.exampleKey = exampleKey
    self.exampleRevision = exampleRevision
  }
}

/// The consistent index and the compact revision on the root page of a commit.
package struct RootMarks: Equatable, Sendable {
  /// The consistent index.
  package var index: UInt64
  /// The revision of the last compaction that was begun; 0 for none.
  package var compactRevision: Int64
  /// The revision of the last compaction that has ended; 0 for none.
  var finishedCompactRevision: Int64 = 0
  /// The term of the entry at the consistent index; 0 up to 3.4.
  package var term: UInt64 = 0
  /// The page that has them, if it is free; otherwise 0.
  package var page: UInt64 = 0
  /// Whether its page is above the high-water mark; a backup has no such pages.
  package internal(set) var isBeyondEnd = false
  /// Checksum of its entry for bucket `key`.
  var rowsChecksum: UInt32?
  /// Whether it leads to the same rows as the root in use.
  package internal(set) var hasPresentRows = false

  /// Creates the marks.
  package init(index: UInt64, compactRevision: Int64) {
    (self.index, self.compactRevision) = (index, compactRevision)
  }

  /// Whether the compact revision is above the index, which is possible only after a restore.
  package var isAfterRestore: Bool { compactRevision > 1 && index < compactRevision - 1 }
}

/// Facts about a database: the contents of the other buckets, and a summary of bucket `key`.
///
/// The cross checks use this and do not read the file.
package struct BackendFacts: Sendable {
  /// Path of the database relative to the directory that was checked.
  package var file: String
  /// Pairs of every top-level bucket but `key`, in bucket and key order.
  package var buckets: [String: [BucketPair]] = [:]
  /// Top-level bucket names in key order.
  package var bucketNames: [String] = []
  /// Buckets that were too large to be copied completely.
  package var truncatedBuckets: Set<String> = []
  /// The first buckets inside top-level buckets; etcd never creates any.
  package var nestedBuckets: [NestedBucket] = []
  /// The first keys of the root bucket that are not buckets.
  package var strayRootKeys: [[UInt8]] = []
  /// Whether the root page is really a leaf of the `key` bucket, left from another commit.
  package var isRootALeafOfRows = false
  /// The first pairs of bucket `key` that are not rows.
  package var strayRows: [StrayRow] = []
  /// Size of a page in bytes.
  package var pageByteCount = 0
  /// Pages below the high-water mark.
  package var pageCount: UInt64 = 0
  /// Highest number of nested buckets, and of stray rows, that are kept.
  static let strayCountMax = 64
  /// Whether every page was reached and valid, so that nothing is missing here because of damage.
  package var isWhole = false
  /// Size of the file in bytes.
  package var fileByteCount = 0
  /// Whether the file has the size of a backup; a restore cuts the SHA-256 off, and a copy keeps it.
  package var hasTrailer: Bool {
    if case .present = BackupTrailer(fileByteCount: fileByteCount) { true } else { false }
  }
  /// Current revision as etcd would restore it; at least 1.
  package var revision: Int64 = 1
  /// Main revision of the last row in bucket `key`; nil if it has none.
  package var lastRowRevision: Int64?
  /// `finishedCompactRev`; nil if never compacted.
  package var finishedCompactRevision: Int64?
  /// `scheduledCompactRev`; nil if never compacted.
  package var scheduledCompactRevision: Int64?
  /// Leases that existing keys name, in lease order.
  package var leaseReferences: [LeaseReference] = []
  /// Rows in bucket `key`.
  package var rowCount = 0
  /// Number of existing keys.
  package var keyCount = 0

  /// What the log shows about the server that wrote the database; nil without a log.
  var author: LoggedAuthor?

  /// The root pages of other commits.
  package var freeRoots: [RootMarks] = []
  /// Whether one of them has a higher consistent index.
  package var hasLaterRoot: Bool { freeRoots.contains { $0.index > consistentIndex ?? .max } }
  /// The highest revision of a row on an overflow page that may have lost its leaf; 0 for none.
  package internal(set) var looseRevision: Int64 = 0
  /// Free pages with rows above the last revision.
  ///
  /// They are from a commit that never finished, or from a lost part of the tree; the log shows
  /// which.
  package var newerOrphans: [OrphanPage] = []

  /// Whether no server has applied an entry to the database yet, so that nothing can be missing.
  package var isUnused: Bool {
    rowCount == 0 && consistentIndex ?? 0 == 0 && pairs("members").isEmpty && strayRootKeys.isEmpty
  }

  /// Creates the facts of a database that was not read yet.
  package init(file: String) { self.file = file }

  /// The pairs of a bucket; empty if the bucket is absent.
  package func pairs(_ bucket: String) -> [BucketPair] { buckets[bucket] ?? [] }

  /// Whether every pair of a bucket was copied, so that none is missing here.
  package func isComplete(_ bucket: String) -> Bool { !truncatedBuckets.contains(bucket) }

  /// The value of a key in a bucket; nil if absent.
  package func value(_ key: String, in bucket: String) -> BucketPair? {
    pairs(bucket).first { $0.key == Array(key.utf8) }
  }

  /// `consistent_index` of bucket `meta`: raft index of the last applied entry.
  package var consistentIndex: UInt64? { metaInteger("consistent_index") }
  /// `term` of bucket `meta`: raft term of that entry, since 3.5.
  package var term: UInt64? { metaInteger("term") }

  private func metaInteger(_ key: String) -> UInt64? {
    guard let pair = value(key, in: "meta"), pair.value.count == 8 else { return nil }
    return pair.value.rawSpan.bigEndian(at: 0)
  }
}
