internal import BoltFormat
internal import BoltStore
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import SchemaFormat

/// A new database with everything that can be read of a damaged one.
///
/// Most rows come from the pages that the tree still reaches. Where damage leaves a gap between
/// them, the pages of the state before the last commit and free pages often have the same rows,
/// because each commit writes changed pages to new places. Rows outside of gaps are never taken from
/// there: they were compacted.
///
/// The other buckets come from the newest state of the database in which they are whole.
package struct DatabaseSalvage {
  /// What is kept and what is lost.
  package private(set) var report = SalvageReport()
  private let rows: SalvagedTreeRows
  private let unreached: UnreachedRows
  /// State of the database from which each bucket is read.
  private var sources: [(bucket: EtcdBucket, tree: SalvageTree)] = []
  private let progress: any ProgressSink

  /// Number of bytes that are written with one commit.
  private static let batchByteCount = 4 << 20
  /// Errors that `verify` may report about the result.
  static let acceptedProblems = CheckedDatabase.missingRows

  /// Searches a database, without writing anything.
  ///
  /// - Parameters:
  ///   - path: The database.
  ///   - fileSystem: File system of the database.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: ``MissingProof`` if no page has the consistent index, `FileError` if the file cannot
  ///   be read.
  /// - Complexity: O(*n*) in the bytes of the file; keeps an index of the rows outside the tree
  package init(
    _ path: String,
    on fileSystem: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    let trees = try RootSearch(path: path, fileSystem: fileSystem).trees()
    guard let best = trees.first, let index = best.consistentIndex else {
      throw MissingProof(reason: "no page of it tells which entries it has applied")
    }
    progress.begin("salvage", totalByteCount: best.file.byteCount)
    rows = try SalvagedTreeRows(best, progress: progress)
    unreached = try UnreachedRows(
      missingIn: rows,
      others: Array(trees.dropFirst()),
      progress: progress
    )
    self.progress = progress
    report.consistentIndex = index
    report.term = best.term
    try chooseSources(trees)
    report.countRows(rows, unreached)
    try countOldKeys()
  }

  /// Chooses the newest state in which each bucket is whole, or else the newest that has it.
  private mutating func chooseSources(_ trees: [SalvageTree]) throws {
    for bucket in EtcdBucket.allCases where bucket != .key {
      var partial: SalvageTree?
      var whole: SalvageTree?
      for tree in trees where whole == nil {
        guard let isWhole = try tree.forEachPair(of: bucket, { _, _ in }) else { continue }
        if isWhole { whole = tree } else { partial = partial ?? tree }
      }
      if whole == nil { report.damagedBuckets.append(bucket.rawValue) }
      if let tree = whole ?? partial { sources.append((bucket, tree)) }
    }
  }

  /// Counts the keys that a lost revision may have changed or deleted.
  private mutating func countOldKeys() throws {
    guard let last = report.lostRevisions.last?.upperBound else { return }
    var keys: Set<UInt64> = []
    try forEachRow { page, row in
      let key = page.extracting(row.userKey).tableHash
      if row.revision.main <= last, !row.at.isTombstone {
        keys.insert(key)
      } else {
        keys.remove(key)
      }
    }
    report.oldKeyCount = keys.count
  }

  /// Calls a body with each row, in revision order, and with the page that has it.
  private func forEachRow(_ body: (RawSpan, LeafRows.Row) throws -> Void) throws {
    var reader = UnreachedPageReader(unreached)
    var next = 0
    func takeUnreached(below end: Revision) throws {
      while next < unreached.rows.count, unreached.rows[next].revision < end {
        if let (page, row) = try reader.find(unreached.rows[next]) { try body(page.rawSpan, row) }
        next += 1
      }
    }
    for leaf in rows.leaves {
      let (page, found) = try rows.rows(of: leaf)
      for row in found {
        try takeUnreached(below: row.revision)
        try body(page.rawSpan, row)
      }
    }
    try takeUnreached(below: SalvagedTreeRows.end)
  }
}

// MARK: - Writing

extension DatabaseSalvage {
  /// Writes the new database, which the caller makes durable.
  ///
  /// - Parameters:
  ///   - path: Path of the new file; nothing may exist there.
  ///   - fileSystem: File system of the path.
  /// - Returns: The file, to sync it.
  /// - Throws: `FileError` or `MemberFilesError`; the file is then not complete.
  /// - Complexity: O(*n*) in the bytes of the rows
  package func write(
    to path: String,
    on fileSystem: any WritableFileSystem
  ) throws -> any WritableFile {
    let options = BoltOptions {
      $0.pageByteCount = rows.tree.browser.pageByteCount
      $0.noFreelistSync = true
      // One sync at the end is enough, since an unfinished file is not used.
      $0.noSync = true
      // The file then grows only by the pages it needs.
      $0.release = .v1_3_6
    }
    do {
      let database = try Database.open(path, in: fileSystem, options)
      do {
        try copy(to: database)
      } catch {
        // The first error tells more than that of closing.
        _ = Result { () throws(BoltStoreError) in try database.close() }
        throw error
      }
      try database.close()
    } catch let error as BoltStoreError {
      throw MemberFilesError.database(error)
    }
    return try fileSystem.openForWriting(path)
  }

  private func copy(to database: Database) throws {
    try database.update { transaction throws(BoltStoreError) in
      for bucket in EtcdBucket.allCases {
        _ = try transaction.createBucket(Array(bucket.rawValue.utf8))
      }
    }
    for (bucket, tree) in sources {
      var batch = Batch(database, bucket)
      _ = try tree.forEachPair(of: bucket) { key, value in try batch.put(key, value) }
      try batch.commit()
    }
    progress.begin("write", totalByteCount: rows.tree.browser.fileByteCount)
    var batch = Batch(database, .key)
    try forEachRow { page, row in
      let (key, value) = (page.array(row.element.key), page.array(row.element.value))
      progress.advance(byteCount: key.count + value.count)
      try batch.put(key, value)
    }
    try batch.commit()
    // With an empty commit, both meta pages lead to the same rows.
    try database.update { _ in }
  }

  /// Pairs of a bucket that are written with one commit.
  private struct Batch {
    private let database: Database
    private let bucket: EtcdBucket
    private var pairs: [(key: [UInt8], value: [UInt8])] = []
    private var byteCount = 0

    init(_ database: Database, _ bucket: EtcdBucket) {
      self.database = database
      self.bucket = bucket
    }

    mutating func put(_ key: [UInt8], _ value: [UInt8]) throws(BoltStoreError) {
      pairs.append((key, value))
      byteCount += key.count + value.count
      if byteCount >= DatabaseSalvage.batchByteCount { try commit() }
    }

    mutating func commit() throws(BoltStoreError) {
      try database.update { transaction throws(BoltStoreError) in
        let name = Array(bucket.rawValue.utf8)
        let target = try transaction.createBucketIfNeeded(name)
        // Rows are only appended, so full pages stay full.
        target.fillPercent = 0.9
        for (key, value) in pairs { try target.put(value, for: key) }
      }
      (pairs, byteCount) = ([], 0)
    }
  }
}
