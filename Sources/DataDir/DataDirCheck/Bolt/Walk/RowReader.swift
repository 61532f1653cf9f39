internal import BoltFormat
internal import ByteCoding
package import DataDirReading
package import Environment
internal import Findings
internal import SchemaFormat

/// Reads the rows of bucket `key` on all cores, and delivers them in revision order.
///
/// A row is delivered as its key, its size and a checksum; values are not copied. Rows that cannot
/// be read are skipped, and ``BoltWalk`` reports them.
package struct RowReader {
  /// The database.
  package let database: DatabaseFile
  /// Whether every page of the bucket was reached and valid.
  package private(set) var isWhole = true
  private let wants: LeafWants

  /// Opens the rows of a database.
  ///
  /// - Parameters:
  ///   - database: The database.
  ///   - hasValueChecksums: Whether each row has a checksum of the user value.
  package init(_ database: DatabaseFile, hasValueChecksums: Bool = false) {
    self.database = database
    wants = hasValueChecksums ? [.rows, .valueChecksums] : .rows
  }

  /// Combines all rows into a value.
  ///
  /// - Parameters:
  ///   - initial: The value without rows.
  ///   - runner: Runs the work, possibly on several threads.
  ///   - progress: Receives the number of bytes read.
  ///   - body: Adds a row, given with its user key, to the value.
  /// - Returns: The value with all rows.
  /// - Throws: `FileError` if the file cannot be read; damage sets ``isWhole`` to false.
  /// - Complexity: O(*n*) in the bytes of the bucket
  package mutating func reduce<Value>(
    into initial: Value,
    _ runner: some WorkRunner,
    progress: any ProgressSink,
    _ body: (inout Value, ScannedRow, RawSpan) -> Void
  ) throws(FileError) -> Value {
    var value = initial
    guard let tree = try findTree() else {
      isWhole = false
      return value
    }
    guard case .page(let root) = tree else {
      if case .inline(let page) = tree { take(scan(page), &value, body) }
      return value
    }
    if try read(root, isCareful: false, &value, runner, progress, body) { return value }
    // The leaves are on different levels, which needs a careful walk.
    value = initial
    _ = try read(root, isCareful: true, &value, runner, SilentProgress(), body)
    return value
  }

  /// Returns the checksum of each row.
  ///
  /// - Throws: `FileError` if the file cannot be read; damage sets ``isWhole`` to false.
  package mutating func sums(_ runner: some WorkRunner, progress: any ProgressSink)
    throws(FileError) -> [RowSum]
  {
    progress.begin("rows", totalByteCount: database.byteCount)
    return try reduce(into: [], runner, progress: progress) { sums, row, _ in
      sums.append(RowSum(row.at, crc: row.crc, byteCount: row.byteCount))
    }
  }

  /// The tree of bucket `key`; nil without that bucket.
  private mutating func findTree() throws(FileError) -> BoltTree? {
    do {
      let browser = try BoltBrowser(file: database.file, path: database.name)
      var damage: [BoltDamage] = []
      let bucket = try browser.findBucket([Array(BoltWalk.rowBucket.utf8)], damage: &damage)
      if !damage.isEmpty { isWhole = false }
      return bucket.tree
    } catch let error as FileError {
      throw error
    } catch {
      return nil
    }
  }

  /// Scans the page image of an inline bucket.
  private func scan(_ page: BoltPage) -> LeafResult {
    var scan = LeafScan(
      database: database.name,
      bucket: BoltWalk.rowBucket,
      wants: wants,
      rowChecksumsUpTo: .max,
      separators: SeparatorTable()
    )
    let ref = LeafRef(
      page: page.id.rawValue,
      lower: SeparatorTable.none,
      upper: SeparatorTable.none
    )
    scan.scan(page.bytes.rawSpan, ref, isNext: false, isLast: true)
    return scan.result
  }

  /// Reads a tree; false if its leaves are on different levels.
  private mutating func read<Value>(
    _ root: PageID,
    isCareful: Bool,
    _ value: inout Value,
    _ runner: some WorkRunner,
    _ progress: any ProgressSink,
    _ body: (inout Value, ScannedRow, RawSpan) -> Void
  ) throws(FileError) -> Bool {
    var options = WalkOptions()
    options.copiesPairs = false
    guard var walk = BoltWalk(database, options: options) else { return true }
    let scan = try walk.scanBranches(.rows(at: root), isCareful: isCareful)
    let reader = LeafReader(
      database: database,
      reached: walk.reached,
      bucket: BoltWalk.rowBucket,
      wants: wants,
      rowChecksumsUpTo: .max,
      separators: scan.separators
    )
    var isLevel = true
    try reader.readAll(scan.leaves, runner, progress) { leaves in
      isLevel = isCareful || !leaves.hasMisfit
      if isLevel { take(leaves, &value, body) }
      return isLevel
    }
    if !walk.isWhole { isWhole = false }
    return isLevel
  }

  /// Delivers the rows of a batch, in tree order.
  private mutating func take<Value>(
    _ leaves: LeafResult,
    _ value: inout Value,
    _ body: (inout Value, ScannedRow, RawSpan) -> Void
  ) {
    if !leaves.isSound { isWhole = false }
    let keys = leaves.batch.keys.rawSpan
    for segment in leaves.segments {
      for place in segment.rows {
        let row = leaves.batch.rows[place]
        body(&value, row, keys.extracting(row.keyRange))
      }
    }
  }
}

extension BoltWalk.PendingBucket {
  /// Bucket `key` with a given root page.
  fileprivate static func rows(at root: PageID) -> Self {
    Self(
      path: BoltWalk.rowBucket,
      name: Array(BoltWalk.rowBucket.utf8),
      depth: 0,
      root: root.rawValue,
      inlinePage: [],
      page: 0,
      item: 0
    )
  }
}
