internal import BackendStore
internal import BoltStore
internal import Environment
internal import SchemaFormat

/// The file of a ``DatabaseRebuild`` while it is written.
///
/// No commit is synced. One sync at the end is enough, since an unfinished file is not used.
final class RebuiltFile {
  /// A part of the database.
  enum Part: Sendable {
    /// The next rows of bucket `key`.
    case rows(EncodedRows)
    /// All other buckets; this part is the last.
    case smallBuckets([EtcdBucket: [StoredRow]])
  }

  /// Bytes of rows in one commit; writeback is started after each.
  private static let commitByteCount = 4 << 20

  /// The file, to sync it.
  let file: any WritableFile
  private let database: Database
  private var transaction: Transaction?
  private var pendingByteCount = 0

  /// Creates an empty database; nothing may exist at the path.
  init(_ path: String, on fileSystem: any WritableFileSystem) throws {
    var options = BackendOptions().storage
    (options.noSync, options.noGrowSync) = (true, true)
    options.initialMapByteCount = 0
    // Nearly all pages are written only once.
    options.writeByteCountMax = 256 << 10
    database = try Database.open(path, in: fileSystem, options)
    file = try fileSystem.openForWriting(path)
  }

  /// Writes the next part.
  ///
  /// - Complexity: O(*n*) in its bytes
  func write(_ part: Part) throws(BoltStoreError) {
    switch part {
    case .rows(let rows):
      let target = try bucket(.key)
      target.fillPercent = Backend.sequentialFillPercent
      try rows.visit { key, value throws(BoltStoreError) in try target.put(value, for: key) }
      pendingByteCount += rows.byteCount
      if pendingByteCount >= Self.commitByteCount { try commit() }
    case .smallBuckets(let buckets):
      for name in EtcdBucket.allCases {
        guard let rows = buckets[name] else { continue }
        let target = try bucket(name)
        for row in rows { try target.put(row.value, for: row.key) }
      }
      try commit()
      // With an empty commit, both meta pages lead to the whole database.
      try database.update { _ in }
    }
  }

  /// Closes the database, without what is not committed.
  func close() throws(BoltStoreError) {
    transaction.take()?.rollback()
    try database.close()
  }

  private func bucket(_ name: EtcdBucket) throws(BoltStoreError) -> Bucket {
    let open = if let transaction { transaction } else { try database.beginWrite() }
    transaction = open
    return try open.createBucketIfNeeded(Array(name.rawValue.utf8))
  }

  private func commit() throws(BoltStoreError) {
    try transaction.take()?.commit()
    pendingByteCount = 0
    file.startWriteback()
  }
}
