internal import BoltFormat
internal import BoltStore
internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import EtcdMessages
package import Histories
internal import ProtoWire
package import RepairAudit
package import Replay
internal import SchemaFormat

/// A new database with everything that can be read of a damaged one, and of all other sources.
///
/// Most rows come from the pages that the tree still reaches. Where damage leaves a gap between
/// them, or a row is wrong, the ``RowHistory`` has those of the log, of other databases and of free
/// pages. Rows outside of gaps are never added: they were compacted.
///
/// The other buckets come from the newest state of the database in which they are whole.
package struct JoinedDatabase: Sendable {
  /// Raft index of the last entry that the database has applied.
  package let consistentIndex: UInt64
  /// Raft term of that entry; nil if it is not stored.
  let term: UInt64?
  /// The current revision.
  package private(set) var revision: Int64
  /// Where its rows come from.
  package private(set) var counts = JoinedRowCounts()

  private var history: RowHistory
  /// The pairs of all buckets but `key`.
  private(set) var buckets: [EtcdBucket: [[UInt8]: [UInt8]]] = [:]
  private let progress: any ProgressSink

  /// Whether the rows of some key have a gap that no compaction explains.
  var lacksHistory: Bool { history.firstBreak != nil }

  /// Returns how much of a proven state has versions that follow each other; nil for nothing.
  func unbrokenRevision(upTo proven: Int64, lastGap: Int64) -> Int64? {
    guard let first = history.firstBreak, first <= proven else { return proven }
    return first - 1 > max(history.compactRevision, lastGap) ? first - 1 : nil
  }

  /// Number of bytes that are written with one commit.
  private static let batchByteCount = 4 << 20

  /// Joins the sources, without writing anything.
  ///
  /// - Parameters:
  ///   - path: The damaged database.
  ///   - damaged: What is known of its damage; nil for nothing.
  ///   - first: The revision from which on its tree may have old leaves; nil for none.
  ///   - marks: What to assume if no page is a root; nil to refuse then.
  ///   - others: Other databases of the same history, damaged or not.
  ///   - replay: What the beginning of the log leads to; nil if it does not reach back.
  ///   - logs: Entries of that history, each sequence without a gap.
  ///   - fileSystem: File system of all these.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: ``RepairRefusal`` if no page has the consistent index, `FileError` if a file cannot
  ///   be read.
  /// - Complexity: O(*n*) in the bytes of the files; keeps an index of the rows outside the tree
  package init(
    _ path: String,
    _ damaged: Witnesses? = nil,
    distrusting first: Int64? = nil,
    marks: RootMarks? = nil,
    others: [(source: Witnesses, lastRevision: Int64, sharesLog: Bool)] = [],
    replay: DatabaseRebuild? = nil,
    logs: [(log: EntryLog, survey: LogSurvey)] = [],
    on fileSystem: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    let (damage, known) = (damaged?.damage ?? KnownDamage(), try damaged?.rows())
    let search = RootSearch(path: path, damage, fileSystem: fileSystem)
    let trees = try marks.map { [try search.emptyTree($0)] } ?? search.trees()
    guard let best = trees.first, let index = best.consistentIndex else {
      throw RepairRefusal.indexUnreadable
    }
    (consistentIndex, term, self.progress) = (index, best.term, progress)
    revision = max(best.compactRevision, 1)
    progress.begin("join", totalByteCount: best.file.byteCount)
    let rows = try SalvagedTreeRows(best, known: known, distrusting: first, progress: progress)
    let older = Array(trees.dropFirst())
    let databases = try others.compactMap { other -> RowHistory.Other? in
      guard let path = other.source.layout.database?.path, try fileSystem.exists(path),
        let tree = try RootSearch(path: path, other.source.damage, fileSystem: fileSystem).trees()
          .first
      else { return nil }
      return RowHistory.Other(
        rows: try SalvagedTreeRows(tree, progress: progress),
        isSealed: other.source.isSealed,
        lastRevision: other.lastRevision,
        sharesLog: other.sharesLog
      )
    }
    let unreached = try UnreachedRows(missingIn: rows, known, others: older, progress: progress)
    history = try RowHistory(rows, unreached, databases)
    let peers = databases.filter(\.sharesLog).map(\.rows.tree).filter {
      $0.consistentIndex == index
    }
    let hasLeases = try readBuckets(from: [best] + peers + older)
    if let replay, replay.lastIndex <= index, !rows.gaps.isEmpty {
      // What else free pages have of these revisions was compacted.
      history.additions = history.additions.filter {
        $0.main > replay.report.revision || $1.origin != .freePage
      }
      try replay.forEachRow { at, value in
        guard rows.isMissing(at.revision) else { return }
        history.additions[at.revision] = .init(place: .made(at, value.array()), origin: .log)
      }
    }
    var fromLog = RowsFromLog(history, refuted: Set(damaged?.report?.refutedRevisions ?? []))
    for run in logs { try fromLog.take(run, through: index) }
    history = fromLog.history
    let leases = buckets[.lease, default: [:]].keys.map {
      Int64(bitPattern: $0.rawSpan.bigEndian(at: 0))
    }
    if let damaged, damage.isMixed { try history.replaceOutdated(from: damaged) }
    try history.removeCompacted(leases: hasLeases ? Set(leases) : nil, logs, through: index)
    if !history.additions.isEmpty || damaged?.isDamaged == true { try history.mendChains() }
    try countRows()
  }

  /// Describes it for the audit.
  ///
  /// - Parameter lastIndex: Index of the last entry of the log that continues it.
  /// - Returns: Its rows, and its other buckets.
  package func result(lastIndex: UInt64) -> RepairResult {
    var result = RepairResult(
      consistentIndex: consistentIndex,
      lastIndex: lastIndex,
      revision: revision
    )
    let finished = buckets[.meta]?[Array(MetaKey.finishedCompactRev.rawValue.utf8)]
    result.compaction = (
      history.compactRevision,
      finished.map { Int64(clamping: $0.rawSpan.bigEndian(at: 0, as: UInt64.self)) }
        ?? (buckets[.meta] == nil ? history.compactRevision : 0)
    )
    result.buckets = buckets
    result.forEachRow = { body in try history.forEachRow { at, _, value, _ in body(at, value) } }
    return result
  }

  /// Returns the keys that exist at a revision.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n*) in the bytes of the rows; keeps the keys with their values
  func keys(at revision: Int64) throws -> ExportedKeys {
    var live: [[UInt8]: (Revision, KeyValue)] = [:]
    try history.forEachRow { at, view, value, _ in
      guard at.revision.main <= revision, !view.key.isEmpty else { return }
      live[value.array(view.key)] =
        at.isTombstone ? nil : (at.revision, try KeyValue(decoding: value))
    }
    return ExportedKeys(Array(live.values), at: revision, buckets: buckets)
  }

  /// Takes each bucket from the first tree in which it is whole, or else the first that has it.
  ///
  /// - Returns: Whether the leases are whole in the first tree.
  private mutating func readBuckets(from trees: [SalvageTree]) throws -> Bool {
    var hasLeases = false
    for bucket in EtcdBucket.allCases where bucket != .key {
      var isWhole = false
      // The consistent index and the compaction marks belong to the rows.
      for (place, tree) in trees.prefix(bucket == .meta ? 1 : .max).enumerated() where !isWhole {
        var pairs: [[UInt8]: [UInt8]] = [:]
        guard let found = try tree.forEachPair(of: bucket, { pairs[$0] = $1 }) else { continue }
        isWhole = found
        if isWhole || buckets[bucket] == nil { buckets[bucket] = pairs }
        if bucket == .lease, place == 0 { hasLeases = isWhole }
      }
    }
    return hasLeases
  }

  private mutating func countRows() throws {
    let history = history
    try history.forEachRow { at, _, _, origin in
      revision = max(revision, at.revision.main)
      switch history.additions[at.revision]?.place {
      case nil: counts.own += 1
      case .other: counts.others += 1
      case .made where origin == .freePage: counts.freePages += 1
      case .made: counts.log += 1
      case .unreached: counts.freePages += 1
      }
    }
  }
}

// MARK: - Writing

extension JoinedDatabase {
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
      $0.pageByteCount = history.tree.tree.browser.pageByteCount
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
    for bucket in EtcdBucket.allCases {
      guard let pairs = buckets[bucket] else { continue }
      var batch = Batch(database, bucket)
      for (key, value) in pairs.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
        try batch.put(key, value)
      }
      try batch.commit()
    }
    progress.begin("write", totalByteCount: history.tree.tree.browser.fileByteCount)
    var batch = Batch(database, .key)
    try history.forEachRow { at, _, bytes, _ in
      let (key, value) = (at.encoded, bytes.array())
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
      if byteCount >= JoinedDatabase.batchByteCount { try commit() }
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
