internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// Rows on one unreachable page.
package struct OrphanPage: Sendable {
  /// The page.
  package var page: UInt64
  /// Number of rows above the compaction that the tree does not have.
  package var rowCount: Int
  /// Lowest of their main revisions.
  package var first: Int64
  /// Highest of their main revisions.
  package var last: Int64
}

/// Searches unreachable pages for rows.
///
/// Free pages usually have old copies of rows, because each commit writes changed pages to new
/// places. But a row above the compaction whose revision is not in the tree is lost. So this finds
/// a lost part of the tree even if the rest of the tree is valid.
///
/// > Source: problems.md, law 4 and B8; bbolt#1033.
struct OrphanScan: Sendable {
  /// Number of pages that are read at once.
  private static let piecePageCount: UInt64 = 256
  /// Number of further pages that are read, for the overflow of the last leaf.
  private static let marginPageCount: UInt64 = 16

  let database: DatabaseFile
  let boundary: Int64
  let runs: RevisionRuns
  /// Whether the last row of the tree is older than the compact revision.
  let endsEarly: Bool
  /// Receives each page whose header has the right page number.
  var keeper: (any FactKeeper)?

  /// The result of scanning a range of pages.
  struct Found {
    var orphans: [OrphanPage] = []
    var roots: [RootMarks] = []
    /// The highest revision of a row on an overflow page; 0 for none.
    var looseRevision: Int64 = 0
    var byteCount = 0
  }

  /// Scans runs of pages, and calls a body with each piece of them, in order.
  func scan(
    _ runs: [Range<UInt64>],
    _ runner: some WorkRunner,
    _ body: (Found) -> Void
  ) throws(FileError) {
    let pieces = runs.flatMap { run in
      stride(from: run.lowerBound, to: run.upperBound, by: Int(Self.piecePageCount)).map { start in
        (
          pages: start..<min(start + Self.piecePageCount, run.upperBound),
          end: min(start + Self.piecePageCount + Self.marginPageCount, run.upperBound)
        )
      }
    }
    var failure: FileError?
    runner.inOrder(pieces.count) { piece in
      Result { () throws(FileError) in try scan(pieces[piece].pages, readingTo: pieces[piece].end) }
    } consume: { result in
      switch result {
      case .success(let found): body(found)
      case .failure(let error): failure = error
      }
      return failure == nil
    }
    if let failure { throw failure }
  }

  /// Scans the pages of one piece for rows, and for root pages.
  fileprivate func scan(_ pages: Range<UInt64>, readingTo end: UInt64, areFree: Bool = true)
    throws(FileError) -> Found
  {
    let size = database.pageByteCount
    let bytes = try database.file.bytes(
      at: Int(pages.lowerBound) * size,
      byteCount: Int(end - pages.lowerBound) * size
    )
    var found = Found(byteCount: pages.count * size)
    for page in pages {
      let offset = Int(page - pages.lowerBound) * size
      guard offset + size <= bytes.count else { break }
      let rest = bytes.rawSpan.extracting(offset..<bytes.count)
      guard rest.littleEndian(at: 0, as: UInt64.self) == page else {
        let last = LooseRows.lastRevision(on: rest.extracting(0..<size))
        found.looseRevision = max(found.looseRevision, last)
        continue
      }
      keeper?.take(page: page, rest, pageByteCount: size)
      if let orphan = rows(on: rest, page: page) { found.orphans.append(orphan) }
      guard var marks = BoltWalk.marks(onRoot: rest.extracting(0..<size)) else { continue }
      marks.page = areFree ? page : 0
      found.roots.append(marks)
    }
    return found
  }

  /// Rows on a leaf page that the tree does not have; nil if there are none.
  private func rows(on bytes: RawSpan, page: UInt64) -> OrphanPage? {
    let size = database.pageByteCount
    let claimed = (Int(bytes.littleEndian(at: 12, as: UInt32.self)) + 1)
      .multipliedReportingOverflow(by: size)
    let leaf = bytes.extracting(
      0..<(claimed.overflow ? bytes.byteCount : min(claimed.partialValue, bytes.byteCount))
    )
    var found: OrphanPage?
    var packedEnd = 0
    do throws(BoltError) {
      for item in 0..<(try LeafPage.count(in: leaf)) {
        let element = try LeafPage.element(item, in: leaf)
        guard element.key.lowerBound >= packedEnd else { break }
        packedEnd = element.value.upperBound
        guard !element.isBucket, let main = lostRevision(leaf, element) else { continue }
        var orphan = found ?? OrphanPage(page: page, rowCount: 0, first: main, last: main)
        orphan.rowCount += 1
        orphan.first = min(orphan.first, main)
        orphan.last = max(orphan.last, main)
        found = orphan
      }
    } catch {
      // An unreachable page may be partly overwritten; the rows before that count.
      return found
    }
    return found
  }

  /// The main revision of an element, if it is a row that the tree does not have; otherwise nil.
  private func lostRevision(_ leaf: RawSpan, _ element: LeafElement) -> Int64? {
    guard let key = RevisionKey(ifValid: leaf.extracting(element.key)) else { return nil }
    let at = key.revision
    // A compaction at revision N keeps the puts made at N.
    let isKept = at.main > boundary || at.main == boundary && endsEarly && !key.isTombstone
    guard isKept, !runs.contains(main: at.main, sub: at.sub),
      isRow(leaf.extracting(element.value), key)
    else { return nil }
    return at.main
  }

  private func isRow(_ value: RawSpan, _ key: RevisionKey) -> Bool {
    KeyValueView(ifValid: value)?.modRevision == (key.isTombstone ? 0 : key.revision.main)
  }
}

extension BoltWalk {
  /// B8: unreachable pages have no rows that the tree lacks.
  mutating func searchOrphans(
    _ runner: some WorkRunner,
    _ progress: some ProgressSink
  ) throws(FileError) {
    guard let rows, bound > 2 else { return }
    // This includes pages above the high-water mark, because the file grows before a commit.
    let filePageCount = UInt64(database.byteCount / database.pageByteCount)
    let scan = OrphanScan(
      database: database,
      boundary: rows.boundary,
      runs: rows.runs,
      endsEarly: rows.lastRevision?.main ?? 0 < rows.boundary
    )
    let gaps = reached.gaps(in: 2..<max(filePageCount, bound))
    let stored = try database.storedPages(gaps)
    passHoles(pageCount: Self.pageCount(gaps) - Self.pageCount(stored), progress)
    let last = max(rows.lastRevision?.main ?? 0, rows.boundary)
    try scan.scan(stored, runner) { found in
      for orphan in found.orphans { note(orphan, lastRevision: last) }
      facts.freeRoots += found.roots
      facts.looseRevision = max(facts.looseRevision, found.looseRevision)
      readByteCount += found.byteCount
      searchedPageCount += found.byteCount / database.pageByteCount
      progress.advance(byteCount: found.byteCount)
    }
    if !facts.freeRoots.isEmpty, let meta = database.activeMeta.flatMap({ database.metas[$0] }),
      case let root = meta.root.rawValue, root < bound,
      let present = try scan.scan(root..<root + 1, readingTo: root + 1).roots.first?.rowsChecksum
    {
      for place in facts.freeRoots.indices {
        facts.freeRoots[place].hasPresentRows = facts.freeRoots[place].rowsChecksum == present
        facts.freeRoots[place].isBeyondEnd = facts.freeRoots[place].page >= bound
      }
    }
    // The root of another commit may have been reached in the place of a leaf.
    for nested in facts.nestedBuckets where nested.name.elementsEqual(EtcdBucket.meta.rawValue.utf8)
    {
      facts.freeRoots += try scan.scan(
        nested.page..<nested.page + 1,
        readingTo: nested.page + 1,
        areFree: false
      )
      .roots
    }
  }

  private static func pageCount(_ runs: [Range<UInt64>]) -> Int {
    runs.reduce(0) { $0 + $1.count }
  }

  /// Counts pages in holes of the file as searched, because they are zero.
  private mutating func passHoles(pageCount: Int, _ progress: some ProgressSink) {
    readByteCount += pageCount * database.pageByteCount
    searchedPageCount += pageCount
    progress.advance(byteCount: pageCount * database.pageByteCount)
  }

  private mutating func note(_ orphan: OrphanPage, lastRevision: Int64) {
    guard orphan.first <= lastRevision else {
      facts.newerOrphans.append(orphan)
      return
    }
    let isOne = orphan.rowCount == 1
    let rows =
      isOne ? "1 row" : "\(orphan.rowCount) rows of revisions \(orphan.first)…\(orphan.last)"
    add(
      .orphanRows,
      page: orphan.page,
      bucket: Self.rowBucket,
      revision: isOne ? .within(main: orphan.first) : nil,
      observed: "\(rows) that the tree does not have",
      expected: "every row above the compaction reachable from the root"
    )
  }
}
