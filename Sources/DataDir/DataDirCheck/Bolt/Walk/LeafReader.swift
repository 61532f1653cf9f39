internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings

/// Reads the leaf pages of one batch in file order, many at once, and scans each.
///
/// A batch has a few hundred consecutive leaves of the tree. Most of them are close to each other
/// in the file, too, so neighbors are read at once.
struct LeafReader: Sendable {
  /// Maximum number of pages to read ahead for one leaf, overflow pages included.
  private static let leafPageCountMax: UInt64 = 8
  /// Maximum gap, in pages, between two leaves that share one read call.
  private static let gapPageCountMax: UInt64 = 2
  /// Highest number of bytes that are read at once.
  private static let runByteCountMax = 1 << 20

  let database: DatabaseFile
  /// Pages that are in use, with all leaves of the tree.
  let reached: PageSet
  let bucket: String
  let wants: LeafWants
  let rowChecksumsUpTo: Int64
  let separators: SeparatorTable
  var keeper: (any FactKeeper)?

  /// Neighboring pages that were read at once.
  private struct Run {
    var bytes: [UInt8] = []
    var firstPage: UInt64 = 0
    var pageCount: UInt64 = 0

    /// Whether a page with its overflow is completely in the run.
    func holds(_ page: UInt64, pageCount count: UInt64) -> Bool {
      page - firstPage + count <= pageCount
    }
  }

  /// Number of leaves in a batch.
  private static let batchLeafCount = 256

  /// Reads all leaves of a tree, in batches on all cores.
  ///
  /// - Parameters:
  ///   - refs: Leaves in tree order; no page occurs twice in the whole walk.
  ///   - runner: Runs the work, possibly on several threads.
  ///   - progress: Receives the number of bytes read.
  ///   - take: Receives each batch in tree order; returns false to stop.
  /// - Throws: `FileError` if a page cannot be read.
  func readAll(
    _ refs: [LeafRef],
    _ runner: some WorkRunner,
    _ progress: any ProgressSink,
    _ take: (LeafResult) -> Bool
  ) throws(FileError) {
    let size = Self.batchLeafCount
    var failure: FileError?
    runner.inOrder((refs.count + size - 1) / size) { piece in
      let start = piece * size
      return Result { () throws(FileError) in
        try read(refs[start..<min(start + size, refs.count)])
      }
    } consume: { result in
      switch result {
      case .success(let leaves):
        progress.advance(byteCount: leaves.byteCount)
        return take(leaves)
      case .failure(let error):
        failure = error
        return false
      }
    }
    if let failure { throw failure }
  }

  /// Reads and scans pages.
  ///
  /// - Parameter refs: Leaves in tree order; no page occurs twice in the whole walk.
  /// - Returns: Contents and findings of the pages, in tree order.
  /// - Throws: `FileError` if a page cannot be read.
  func read(_ refs: ArraySlice<LeafRef>) throws(FileError) -> LeafResult {
    var scan = LeafScan(
      database: database.name,
      bucket: bucket,
      wants: wants,
      rowChecksumsUpTo: rowChecksumsUpTo,
      separators: separators
    )
    let order = refs.indices.sorted { refs[$0].page < refs[$1].page }
    var starts: [Int] = []
    var run = Run()
    var last = -1
    var place = 0
    while place < order.count {
      let end = runEnd(order, refs, from: place)
      let first = refs[order[place]].page
      try fill(&run, page: first, pageCount: likelyEnd(of: refs[order[end - 1]]) - first)
      for position in order[place..<end] {
        try scanPage(
          refs[position],
          in: run,
          &scan,
          isNext: position == last + 1,
          isLast: position == refs.endIndex - 1
        )
        while starts.count < scan.result.segments.count { starts.append(position) }
        last = position
      }
      place = end
    }
    let inTreeOrder = starts.indices.sorted { starts[$0] < starts[$1] }
    scan.result.segments = inTreeOrder.map { scan.result.segments[$0] }
    return scan.result
  }

  /// End of the run of neighbors that starts at a position in file order.
  private func runEnd(_ order: [Int], _ refs: ArraySlice<LeafRef>, from place: Int) -> Int {
    let pageCountMax = UInt64(max(Self.runByteCountMax / database.pageByteCount, 1))
    let first = refs[order[place]].page
    var end = place + 1
    while end < order.count {
      let page = refs[order[end]].page
      let reach = likelyEnd(of: refs[order[end - 1]]) + Self.gapPageCountMax
      guard page <= reach, page - first < pageCountMax else { break }
      end += 1
    }
    return end
  }

  /// Estimates where a leaf ends, before its header is read: at the next page that is in use.
  private func likelyEnd(of leaf: LeafRef) -> UInt64 {
    let limit = min(Self.leafPageCountMax, reached.bound - leaf.page)
    return leaf.page + reached.runLength(from: leaf.page, limit: limit)
  }

  private func fill(_ run: inout Run, page: UInt64, pageCount: UInt64) throws(FileError) {
    let wanted = Int(pageCount) * database.pageByteCount
    if run.bytes.count < wanted {
      run.bytes = [UInt8](repeating: 0, count: max(wanted, Self.runByteCountMax))
    }
    run.firstPage = page
    run.pageCount = pageCount
    let found = try database.file.read(
      at: Int(page) * database.pageByteCount,
      into: &run.bytes,
      from: 0,
      byteCount: wanted
    )
    // If the file shrinks while it is read, the rest is zeros, which are not a valid page.
    for offset in min(found, wanted)..<wanted { run.bytes[offset] = 0 }
  }

  /// Scans one page of a run.
  ///
  /// If its overflow continues after the run, the page is read again.
  private func scanPage(
    _ ref: LeafRef,
    in run: Run,
    _ scan: inout LeafScan,
    isNext: Bool,
    isLast: Bool
  ) throws(FileError) {
    let size = database.pageByteCount
    let offset = Int(ref.page - run.firstPage) * size
    let header = run.bytes.rawSpan.extracting(offset..<offset + PageHeader.byteCount)
    let pageCount = scan.open(header, ref, reached: reached)
    let byteCount = Int(pageCount) * size
    func take(_ bytes: RawSpan) {
      scan.scan(bytes, ref, isNext: isNext, isLast: isLast)
      keeper?.take(page: ref.page, bytes, pageByteCount: size)
    }
    if run.holds(ref.page, pageCount: pageCount) {
      return take(run.bytes.rawSpan.extracting(offset..<offset + byteCount))
    }
    let bytes = try database.file.bytes(at: Int(ref.page) * size, byteCount: byteCount)
    take(bytes.rawSpan)
  }
}

extension LeafScan {
  /// Checks the header of a page, and returns how many pages to read.
  ///
  /// Reports B4 if its overflow includes a page that is in use. All leaves are marked as in use
  /// before any is read, so no page is read twice.
  ///
  /// - Returns: Number of pages: the page and its overflow, up to the next page that is in use.
  mutating func open(_ header: RawSpan, _ ref: LeafRef, reached: PageSet) -> UInt64 {
    let claimed = UInt64(header.littleEndian(at: 12, as: UInt32.self)) + 1
    let room = reached.bound - ref.page
    let pageCount = reached.runLength(from: ref.page, limit: min(claimed, room))
    result.extents.append((ref.page, pageCount))
    let number: UInt64 = header.littleEndian(at: 0)
    if number != ref.page {
      note(.pageNumber, ref, observed: "page number \(number)", expected: "\(ref.page)")
    }
    if claimed > room {
      note(
        .pageLayout,
        ref,
        observed: "overflow of \(claimed - 1) pages",
        expected: "at most \(room - 1) up to the end of the database"
      )
    } else if claimed > pageCount {
      note(
        .doubleReference,
        ref,
        observed: "its overflow page \(ref.page + pageCount) belongs to another page, too",
        expected: "overflow pages that no other page uses"
      )
    }
    return pageCount
  }

  private mutating func note(
    _ problem: Problem,
    _ ref: LeafRef,
    observed: String,
    expected: String
  ) {
    result.isDamaged = true
    let place = Place(file: database, page: ref.page, bucket: bucket.isEmpty ? nil : bucket)
    result.findings.add(Finding(problem, at: place, observed: observed, expected: expected))
  }
}
