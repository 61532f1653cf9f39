internal import BoltFormat
internal import ByteCoding
package import DataDirReading
package import Environment
package import Findings
internal import SchemaFormat

/// Walks all buckets of a database and checks the structure of every page.
///
/// This is the descent for whoever needs all pages of a bucket: it reads them in file order and on
/// all cores. To find a key, or to read pairs one after the other, use ``BoltBrowser``, which reads
/// only the pages on the way and keeps one of them.
///
/// The branch pages of a tree are read first, to get its leaves in tree order. Then the leaves are
/// read in batches on all cores, each batch in file order, and the results are joined in tree
/// order. The file is not mapped, and no page is kept. Only page numbers, separators and the user
/// keys stay in memory.
package struct BoltWalk {
  /// Deepest nesting of buckets that is followed.
  static let nestingMax = BoltBrowser.nestingMax

  /// The database.
  package let database: DatabaseFile
  let meta: Meta
  let options: WalkOptions
  let bound: UInt64
  var reached: PageSet
  var collector = FindingCollector()
  /// Facts about the database.
  package internal(set) var facts: BackendFacts
  /// Number of buckets that were walked, inner ones included.
  var bucketCount = 0
  /// Result of checking the rows; nil if not requested, or without bucket `key`.
  package internal(set) var rows: AuditedRows?
  /// Checksums of all rows in revision order, if requested.
  package internal(set) var rowSums: [RowSum] = []
  /// Hashes of the rows; nil if not requested, or if damage was found before their leaves were read.
  var rowContents: RowContents?
  /// CRC-32C over names, keys and values of all top-level buckets, as `snapshot status` prints it.
  package internal(set) var statusHash: UInt32 = 0
  /// Number of pairs in all top-level buckets, which `snapshot status` of 3.5 prints as keys.
  package internal(set) var statusPairCount = 0
  /// Main revision of the last row, as `snapshot status` prints it; 0 without rows.
  package internal(set) var statusRevision: Int64 = 0
  /// Whether every page was reached and valid.
  package internal(set) var isWhole = true
  /// Number of unreachable pages that were searched for rows.
  package internal(set) var searchedPageCount = 0
  /// Whether every page of the root bucket was reached and valid.
  var isRootWhole = false
  /// Whether the root bucket has keys that are not buckets.
  var hasStrayPairs = false
  /// Names of top-level buckets that exist but cannot be opened.
  var unreadableNames: Set<String> = []
  /// Bytes read so far.
  package internal(set) var readByteCount = 0
  /// Number of pages that the tree, the meta pages and the freelist use.
  package var reachedPageCount: Int { reached.count }
  /// The findings so far.
  package var findings: [Finding] { collector.findings }

  /// Creates a walk.
  ///
  /// - Returns: nil if neither meta page is valid; see ``DatabaseFile/metaFindings()``.
  package init?(_ database: DatabaseFile, options: WalkOptions) {
    guard let active = database.activeMeta, let meta = database.metas[active] else { return nil }
    self.init(database, meta: meta, options: options)
  }

  init(_ database: DatabaseFile, meta: Meta, options: WalkOptions) {
    self.database = database
    self.meta = meta
    self.options = options
    bound = database.readablePageCount(meta)
    reached = PageSet(bound: bound)
    facts = BackendFacts(file: database.name)
    facts.fileByteCount = database.byteCount
    facts.pageCount = meta.highWaterMark.rawValue
    facts.pageByteCount = database.pageByteCount
  }

  /// Walks the database at a path.
  ///
  /// - Returns: The layout of the path, and the finished walk.
  /// - Throws: `FileError` or ``NotEtcd`` if there is no database, or if neither meta page is valid.
  static func finished(
    _ path: String,
    options: WalkOptions,
    on fileSystem: any FileSystem,
    _ runner: some WorkRunner,
    _ progress: any ProgressSink
  ) throws -> (DataDirLayout, BoltWalk) {
    let (layout, database) = try DatabaseFile.find(path, on: fileSystem)
    guard var walk = BoltWalk(database, options: options) else {
      throw NotEtcd(message: "\(path): neither meta page is valid; see `assay bolt info`")
    }
    progress.begin("db", totalByteCount: database.byteCount)
    try walk.run(runner, progress: progress)
    return (layout, walk)
  }

  /// Walks the whole database.
  ///
  /// - Parameters:
  ///   - runner: Runs the work, possibly on several threads.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError` if the file cannot be read; damage is reported as findings.
  /// - Complexity: O(*n*) in the size of the file
  package mutating func run(
    _ runner: some WorkRunner,
    progress: some ProgressSink
  ) throws(FileError) {
    checkMeta()
    for page in 0..<min(2, bound) where reached.insert(page) {
      readByteCount += database.pageByteCount
    }
    let freelist = try readFreelist()
    try walkBuckets(runner, progress)
    if let freelist { checkFreelist(freelist) }
    finishRows()
    checkBucketNames()
    if options.searchesOrphans { try searchOrphans(runner, progress) }
    facts.isWhole = isWhole
  }

  /// Adds the facts about the rows.
  private mutating func finishRows() {
    facts.finishedCompactRevision = compactionMark("finishedCompactRev")
    facts.scheduledCompactRevision = compactionMark("scheduledCompactRev")
    guard let rows else { return }
    facts.rowCount = rows.rowCount
    facts.lastRowRevision = rows.lastRevision?.main
    facts.revision = rows.revision
    facts.keyCount = rows.keyCount
    facts.leaseReferences = rows.leaseReferences
  }

  /// Adds a finding; an error marks the database as damaged.
  mutating func add(
    _ problem: Problem,
    page: UInt64? = nil,
    item: Int? = nil,
    bucket: String = "",
    revision: Place.Row? = nil,
    observed: String,
    expected: String
  ) {
    if problem.severity == .error { isWhole = false }
    let place = Place(
      file: database.name,
      page: page,
      item: item,
      bucket: bucket.isEmpty ? nil : bucket,
      revision: revision
    )
    collector.add(Finding(problem, at: place, observed: observed, expected: expected))
  }
}

extension BoltWalk {
  /// The high-water mark: number of pages in the database.
  package var highWaterMark: UInt64 { meta.highWaterMark.rawValue }

  /// The number of pages and buckets in one line of text.
  package var summaryLine: String {
    "\(grouped(highWaterMark)) pages of \(database.pageByteCount) bytes,"
      + " \(counted(bucketCount, "bucket")), transaction \(meta.txid)"
  }
}

/// What a walk reads and checks besides the structure of the pages.
package struct WalkOptions: Sendable {
  /// Whether the rows of bucket `key` are decoded and checked.
  package var auditsRows = false
  /// Whether decoded rows are checked against those before them; needs `auditsRows`.
  var comparesRows = true
  /// What is kept of each row; needs `auditsRows`.
  var rowFacts = RowFacts.none
  /// Receives the leaf pages of bucket `key`.
  var keeper: (any FactKeeper)?
  /// Rows above this main revision are left out, as if they had not been written yet.
  package var revisionMax = Int64.max
  /// HashKV is computed as if the database was compacted at this revision, if its own compaction is
  /// earlier.
  package var hashCompactRevision: Int64 = 0
  /// Whether the pairs of the other buckets are copied.
  package var copiesPairs = true
  /// Highest number of bytes that are copied from one bucket.
  package var copiedByteCountMax = 64 << 20
  /// Whether unreachable pages are searched for rows; needs `auditsRows`.
  package var searchesOrphans = false
  /// Whether to stop reading leaves after the first damage.
  var stopsAtDamage = false

  /// Creates the default options: only the structure is checked, and the other buckets are copied.
  package init() {}

  /// The options of `verify`.
  package static var all: WalkOptions {
    var options = WalkOptions()
    options.auditsRows = true
    options.searchesOrphans = true
    return options
  }
}
