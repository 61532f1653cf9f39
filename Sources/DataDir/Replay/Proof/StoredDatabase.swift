internal import BackendStore
internal import BoltFormat
internal import BoltStore
internal import ByteCoding
internal import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import MVCCStore
package import SchemaFormat

/// A key and its value in a bucket of the database, copied out.
package struct StoredRow: Equatable, Sendable {
  /// The key.
  package var key: [UInt8]
  /// The value.
  package var value: [UInt8]

  /// Creates a row.
  package init(_ key: [UInt8], _ value: [UInt8]) {
    self.key = key
    self.value = value
  }
}

extension [StoredRow] {
  /// The values of the rows by their keys.
  package var byKey: [[UInt8]: [UInt8]] { Dictionary(map { ($0.key, $0.value) }) { $1 } }
}

/// The database on disk, with which the replay is compared.
///
/// It is read by the code of the checks, not by the storage engine of the replay, so a bug of that
/// engine cannot hide itself. Unreadable parts are reported as damage; the rest is compared.
package struct StoredDatabase: Sendable {
  /// The file, to read its rows.
  package let file: DatabaseFile
  /// Reader of the pages.
  package let browser: BoltBrowser
  /// Name of the database in the directory.
  package let name: String
  /// Rows of every existing bucket except `key`, in key order.
  package private(set) var buckets: [EtcdBucket: [StoredRow]] = [:]
  /// Damage in these buckets, one line each.
  package private(set) var damage: [String] = []

  /// Reads all buckets except `key`.
  ///
  /// - Throws: `FileError` if the file cannot be read, `BoltBrowserError` if it is no database or
  ///   has no meta to follow.
  package init(_ file: any ReadableFile, path: String, name: String) throws {
    self.file = try DatabaseFile(file, name: name)
    browser = try BoltBrowser(file: file, path: path)
    self.name = name
    _ = try browser.requiredMeta()
    for bucket in EtcdBucket.allCases where bucket != .key {
      buckets[bucket] = try rows(of: bucket)
    }
  }

  /// Opens the database at `path`; findings show `name`, or the path if that is nil.
  package init(opening path: String, name: String? = nil, in files: any FileSystem) throws {
    try self.init(try files.open(path), path: path, name: name ?? path)
  }

  /// Passes the rows of bucket `key` to a store, in order, and returns whether all could be read.
  ///
  /// Unreadable rows are left out; the report has an error about them.
  func restoreRows(_ body: (StreamedRow, RawSpan) throws(KVError) -> Void) throws(KVError) -> Bool {
    var (failure, isComplete) = (KVError?.none, false)
    do {
      var stream = try RowStream(browser)
      try stream.forEach(progress: SilentProgress()) { row, value in
        do throws(KVError) { try body(row, value) } catch { failure = error }
        return failure == nil
      }
      isComplete = stream.damage.isEmpty
    } catch {
      isComplete = false
    }
    if let failure { throw failure }
    return isComplete
  }

  private mutating func rows(of bucket: EtcdBucket) throws -> [StoredRow]? {
    var met: [BoltDamage] = []
    defer { damage += met.map(\.line) }
    let found: BoltBucket
    do {
      found = try browser.findBucket([Array(bucket.rawValue.utf8)], damage: &met)
    } catch BoltBrowserError.noSuchBucket {
      return nil
    }
    var rows: [StoredRow] = []
    try browser.walk(found) { event in
      switch event {
      case .page: break
      case .damage(let damage): met.append(damage)
      case .item(let page, _, let element):
        let bytes = page.bytes.rawSpan
        rows.append(StoredRow(bytes.array(element.key), bytes.array(element.value)))
      }
      return met.count < RowStream.damageMax
    }
    return rows
  }

  /// Returns the encoded value of a row of bucket `key`; empty if it cannot be found any more.
  package func value(of row: RevisionKey) throws(FileError) -> [UInt8] {
    var damage: [BoltDamage] = []
    do {
      let bucket = try browser.findBucket([Array(EtcdBucket.key.rawValue.utf8)], damage: &damage)
      let found = try browser.findItem(row.encoded, in: bucket, damage: &damage)
      return found.map { $0.page.bytes.rawSpan.array($0.element.value) } ?? []
    } catch let error as FileError {
      throw error
    } catch {
      return []
    }
  }

  /// Returns the value of a key in a bucket; nil if there is none.
  package func value(_ key: String, in bucket: EtcdBucket) -> [UInt8]? {
    buckets[bucket]?.first { $0.key == Array(key.utf8) }?.value
  }

  /// Returns the value of a key in a bucket whose rows are in order; nil if there is none.
  ///
  /// - Complexity: O(log *n*)
  func value(_ key: [UInt8], in bucket: EtcdBucket) -> [UInt8]? {
    let rows = buckets[bucket] ?? []
    let low = rows.partitioningIndex { !$0.key.lexicographicallyPrecedes(key) }
    return low < rows.count && rows[low].key == key ? rows[low].value : nil
  }

  /// Returns whether the database has kept the tombstones at the revision of a compaction.
  ///
  /// - Returns: nil if it has not reached that compaction.
  func keeps(_ tombstones: [RevisionKey]) -> Bool? {
    guard let main = tombstones.first?.revision.main, main <= scheduledCompactRevision
    else { return nil }
    return tombstones.contains { row in
      // The comparison of the rows reads the same page, and throws.
      do throws(FileError) { return try !value(of: row).isEmpty } catch { return true }
    }
  }

  /// The leases that can be read.
  var leases: [Lease] { (buckets[.lease] ?? []).compactMap { Lease(ifValid: $0.value) } }
}

// MARK: - Copying

extension StoredDatabase {
  /// Creates a database with all buckets except `key`.
  ///
  /// - Throws: `BackendError` if the database cannot be written.
  func copySmallBuckets(
    to path: String,
    in files: InMemoryFileSystem
  ) throws(BackendError) {
    // With the server's default mmap size, this small file would start at 16 MiB.
    var options = BackendOptions()
    options.storage.initialMapByteCount = 0
    let backend = try Backend(opening: path, in: files, options)
    try backend.write { batch throws(BackendError) in
      for (bucket, rows) in buckets.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
        try batch.createBucket(bucket)
        for row in rows { try batch.put(row.value, for: row.key, in: bucket) }
      }
    }
    try backend.close()
  }
}

// MARK: - Bookkeeping

extension StoredDatabase {
  /// Raft index of the last entry that the database has applied; 0 if none was saved.
  ///
  /// At most the second highest number, so that a damaged one still has a next index.
  package var consistentIndex: UInt64 { min(integer(.consistentIndex) ?? 0, .max - 1) }
  /// Raft term of that entry, since 3.5.
  package var term: UInt64? { integer(.term) }
  /// Revision of the last compaction that was started; 0 for none.
  package var scheduledCompactRevision: Int64 { revision(.scheduledCompactRev) }
  /// Revision of the last compaction that was finished; 0 for none.
  package var finishedCompactRevision: Int64 { revision(.finishedCompactRev) }

  /// Returns a copy with a different consistent index; the file does not change.
  func moved(to index: UInt64) -> Self {
    var (moved, key) = (self, Array(MetaKey.consistentIndex.rawValue.utf8))
    moved.buckets[.meta] = buckets[.meta]?.map {
      $0.key == key ? StoredRow(key, index.bigEndianBytes) : $0
    }
    return moved
  }

  /// The storage version of the database.
  package var schema: SchemaVersion? {
    SchemaVersion.detect(
      meta: { value($0.rawValue, in: .meta) },
      clusterVersion: value(ClusterKey.clusterVersion.rawValue, in: .cluster)
    )
  }

  private func integer(_ key: MetaKey) -> UInt64? {
    guard let value = value(key.rawValue, in: .meta), value.count == 8 else { return nil }
    return value.rawSpan.bigEndian(at: 0)
  }

  private func revision(_ key: MetaKey) -> Int64 {
    value(key.rawValue, in: .meta).flatMap { RevisionKey(ifValid: $0.rawSpan) }?.revision.main ?? 0
  }
}

/// Checksums of the rows of bucket `key` in the database.
struct StoredRowSums {
  /// The rows in revision order.
  var sums: [RowSum]
  /// Whether every row could be read.
  var isWhole: Bool
  /// Number of keys that exist; nil if `verify` has not counted all of them.
  var keyCount: Int?
}

extension ReplayContext {
  /// Returns the checksums that `verify` has kept, or else reads the rows.
  func rowSums(of stored: StoredDatabase) throws(FileError) -> StoredRowSums {
    let keyCount = verified?.backend.flatMap { $0.isWhole ? $0.keyCount : nil }
    if let verified, let backend = verified.backend, verified.rowSums.count == backend.rowCount {
      return StoredRowSums(sums: verified.rowSums, isWhole: backend.isWhole, keyCount: keyCount)
    }
    var reader = RowReader(stored.file)
    let sums = try reader.sums(runner, progress: progress)
    return StoredRowSums(sums: sums, isWhole: reader.isWhole, keyCount: keyCount)
  }
}
