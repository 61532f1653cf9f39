internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings
internal import SchemaFormat

/// Checksum, size and number of a bucket's pairs in key order.
struct TreeSum: Sendable {
  var crc: UInt32 = 0
  var byteCount = 0
  var pairCount = 0

  mutating func add(_ segment: RowSegment) {
    crc = CRC32C.combine(crc, segment.crc, secondByteCount: segment.byteCount)
    byteCount += segment.byteCount
  }
}

/// Result of walking one bucket.
struct BucketWalk {
  var sum = TreeSum()
  var subBuckets: [SubBucket] = []
  var pairs: [BucketPair] = []
  let path: String
  var audit: RowAudit?
  var rowSums: [RowSum] = []
  var rowContents: RowContents?
  var isLevel = true
  var copiedByteCount = 0
  var lastKey: [UInt8] = []
}

extension BoltWalk {
  /// Walks one bucket, inline or a tree, and stores the result.
  mutating func walk(
    _ bucket: PendingBucket,
    _ runner: some WorkRunner,
    _ progress: some ProgressSink
  ) throws(FileError) -> BucketWalk {
    var found = try bucket.root == 0 ? walkInline(bucket) : walkTree(bucket, runner, progress)
    if bucket.depth >= 0 { bucketCount += 1 }
    if let audit = found.audit.take() {
      (rows, rowSums, rowContents) = (AuditedRows(audit), found.rowSums, found.rowContents)
    }
    if bucket.depth == 0, bucket.path == Self.rowBucket { noteRevision(found.lastKey) }
    if bucket.depth == 0, options.copiesPairs, bucket.path != Self.rowBucket {
      facts.buckets[bucket.path] = found.pairs.ordered {
        $0.key.lexicographicallyPrecedes($1.key)
      }
    }
    return found
  }

  static var rowBucket: String { "key" }

  private func wants(_ bucket: PendingBucket) -> LeafWants {
    guard bucket.depth == 0 else { return bucket.depth < 0 && options.copiesPairs ? .pairs : [] }
    if bucket.path == Self.rowBucket {
      guard options.auditsRows else { return [] }
      switch options.rowFacts {
      case .none: return .rows
      case .sums: return [.rows, .rowChecksums]
      case .contents: return [.rows, .valueChecksums]
      }
    }
    return options.copiesPairs ? .pairs : []
  }

  private func begin(_ bucket: PendingBucket) -> BucketWalk {
    var found = BucketWalk(path: bucket.path)
    if wants(bucket).contains(.valueChecksums), isWhole { found.rowContents = RowContents() }
    if wants(bucket).contains(.rows), options.comparesRows {
      found.audit = RowAudit(
        file: database.name,
        finished: compactionMark("finishedCompactRev"),
        scheduled: compactionMark("scheduledCompactRev"),
        isBoundaryKnown: hasReadableMarks,
        revisionMax: options.revisionMax,
        hashCompactRevision: options.hashCompactRevision
      )
    }
    return found
  }

  /// The revision up to which each row needs its own checksum; the highest one if newer rows are
  /// left out.
  private func rowChecksumRevision(_ found: BucketWalk) -> Int64 {
    guard options.revisionMax == .max else { return .max }
    return found.audit.map { max($0.boundary, options.hashCompactRevision) } ?? 0
  }

  private mutating func walkInline(_ bucket: PendingBucket) -> BucketWalk {
    var found = begin(bucket)
    var scan = LeafScan(
      database: database.name,
      bucket: bucket.path,
      wants: wants(bucket),
      rowChecksumsUpTo: rowChecksumRevision(found),
      separators: SeparatorTable()
    )
    let ref = LeafRef(page: bucket.page, lower: SeparatorTable.none, upper: SeparatorTable.none)
    scan.scan(bucket.inlinePage.rawSpan, ref, isNext: false, isLast: true)
    if scan.result.hasMisfit {
      add(
        .pageKind,
        page: bucket.page,
        bucket: bucket.path,
        observed: "a branch page",
        expected: "a leaf page"
      )
    }
    // The bytes were counted with the page that holds the bucket.
    scan.result.byteCount = 0
    take(scan.result, into: &found)
    return found
  }

  /// Walks a tree; a second time, carefully, if its leaves are on different levels.
  private mutating func walkTree(
    _ bucket: PendingBucket,
    _ runner: some WorkRunner,
    _ progress: some ProgressSink
  ) throws(FileError) -> BucketWalk {
    let before = self
    let found = try walkTree(bucket, isCareful: false, runner, progress)
    guard !found.isLevel else { return found }
    self = before
    return try walkTree(bucket, isCareful: true, runner, SilentProgress())
  }

  private mutating func walkTree(
    _ bucket: PendingBucket,
    isCareful: Bool,
    _ runner: some WorkRunner,
    _ progress: some ProgressSink
  ) throws(FileError) -> BucketWalk {
    var found = begin(bucket)
    let scan = try scanBranches(bucket, isCareful: isCareful)
    if !isWhole { found.rowContents = nil }
    let reader = LeafReader(
      database: database,
      reached: reached,
      bucket: bucket.path,
      wants: wants(bucket),
      rowChecksumsUpTo: rowChecksumRevision(found),
      separators: scan.separators,
      keeper: wants(bucket).contains(.rows) ? options.keeper : nil
    )
    try reader.readAll(scan.leaves, runner, progress) { leaves in
      if found.sum.pairCount == 0 { reserve(for: scan.leaves.count, like: leaves, in: &found) }
      take(leaves, into: &found)
      return (found.isLevel || isCareful) && (isWhole || !options.stopsAtDamage)
    }
    return found
  }

  /// Reserves memory for the rows of all leaves, if they are about as full as the first ones.
  private func reserve(for leafCount: Int, like first: LeafResult, in found: inout BucketWalk) {
    func estimate(_ count: Int) -> Int {
      // The first leaves of a damaged file can be unlike all others.
      min(count * (leafCount / max(first.extents.count, 1) + 1) * 5 / 4, database.byteCount / 64)
    }
    let rowCount = estimate(first.batch.rows.count)
    found.audit?.reserveCapacity(rowCount: rowCount, keyByteCount: estimate(first.batch.keys.count))
    found.rowContents?.rows.reserveLargeCapacity(rowCount)
    if options.rowFacts == .sums { found.rowSums.reserveLargeCapacity(rowCount) }
  }

  /// Adds the leaves of one batch, in tree order.
  private mutating func take(_ leaves: LeafResult, into found: inout BucketWalk) {
    readByteCount += leaves.byteCount
    if leaves.hasMisfit { found.isLevel = false }
    if leaves.isDamaged { isWhole = false }
    collector.add(contentsOf: leaves.findings)
    for extent in leaves.extents {
      reachOverflow(extent.page, extent.pageCount)
    }
    found.sum.pairCount += leaves.pairCount
    found.subBuckets += leaves.subBuckets
    if !leaves.lastKey.isEmpty { found.lastKey = leaves.lastKey }
    copy(leaves.pairs, into: &found)
    let room = BackendFacts.strayCountMax - facts.strayRows.count
    facts.strayRows += leaves.strayRows.prefix(room)
    for segment in leaves.segments { found.sum.add(segment) }
    if !options.comparesRows { facts.rowCount += leaves.batch.rows.count }
    guard found.audit != nil else { return }
    var batch = leaves.batch
    batch.segments = leaves.segments
    found.audit?.add(batch)
    if !leaves.isSound { found.rowContents?.isWhole = false }
    for segment in batch.segments where options.rowFacts != .none {
      for row in batch.rows[segment.rows] {
        found.rowContents?.rows.append(RowContent(row))
        guard options.rowFacts == .sums else { continue }
        found.rowSums.append(RowSum(row.at, crc: row.crc, byteCount: row.byteCount))
      }
    }
  }

  /// Copies pairs of a bucket, up to a number of bytes.
  private mutating func copy(_ pairs: [BucketPair], into found: inout BucketWalk) {
    guard !pairs.isEmpty else { return }
    found.copiedByteCount += pairs.reduce(0) { $0 + $1.key.count + $1.value.count }
    guard found.copiedByteCount <= options.copiedByteCountMax else {
      facts.truncatedBuckets.insert(found.path)
      return
    }
    found.pairs += pairs
  }

  /// Marks the overflow pages of a page as reached.
  mutating func reachOverflow(_ page: UInt64, _ pageCount: UInt64) {
    for overflow in page..<page + pageCount { _ = reached.insert(overflow) }
  }

  /// The revision that `snapshot status` prints: the main part of the last row's key.
  private mutating func noteRevision(_ lastKey: [UInt8]) {
    statusRevision = RevisionKey(ifValid: lastKey.rawSpan)?.revision.main ?? 0
  }

  /// Whether bucket `meta` exists and its compaction marks decode.
  private var hasReadableMarks: Bool {
    guard facts.buckets["meta"] != nil, facts.isComplete("meta") else { return false }
    return ["finishedCompactRev", "scheduledCompactRev"].allSatisfy { key in
      facts.value(key, in: "meta") == nil || compactionMark(key) != nil
    }
  }

  /// A compaction mark of bucket `meta`; nil if it is absent or malformed.
  func compactionMark(_ key: String) -> Int64? {
    facts.value(key, in: "meta").flatMap { RevisionKey(ifValid: $0.value.rawSpan) }?.revision.main
  }
}
