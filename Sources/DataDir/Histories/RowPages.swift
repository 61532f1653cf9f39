internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Reads the rows on the pages of a database that may be damaged.
struct RowPages: Sendable {
  /// Where a row was found.
  struct Place {
    /// Its leaf; nil if that lies inside another page.
    var page: UInt64?
    /// Whether it is the first item of that leaf.
    var isFirst = false
    /// Whether it is the last one.
    var isLast = false
    /// Whether it directly follows the previous row, with no damage in between.
    var follows: Bool
  }

  /// Receives a row, or nil at the end of the tree; its place, its fields and its encoded value.
  typealias Body = (_ row: HashedRow?, Place, KeyValueView, RawSpan) -> Void

  /// The file.
  let file: DatabaseFile
  /// The tree to follow; nil if no meta page is valid.
  let browser: BoltBrowser?
  /// What `verify` has found.
  let damage: KnownDamage
  let runner: any WorkRunner
  var progress: any ProgressSink

  /// Bytes of the pages that one thread hands to the other at a time.
  private static let batchByteCount = 128 << 10
  private static let sectorByteCount = 512
  /// Largest leaf that is read in free pages; a row of etcd has 1.5 MB unless a flag allows more.
  private static let leafByteCountMax = 64 << 20

  /// Calls a body with the rows of the tree, and in a damaged file with those of all other pages.
  ///
  /// - Returns: The branches of bucket `key` in a damaged file, also those on free pages.
  /// - Throws: `FileError` if the file cannot be read.
  @discardableResult
  func forEachRow(_ body: Body) throws -> [UInt64: OldTrees.Branch] {
    progress.begin("rows", totalByteCount: file.byteCount)
    let bound = allPages.upperBound
    var leaves = PageSet(bound: bound)
    var follows = !damage.hidesEnds || damage.isRootLost
    var (separators, leaf) = (Separators(), LeafCheck())
    let isThere = try walkAhead(.key) { event in
      switch event {
      case .damage(let found): follows = follows && found.isMended
      case .page(let page, let depth):
        progress.advance(byteCount: page.bytes.count)
        guard damage.isDamaged || damage.isUnknown || damage.mayBeUnwritten else { return }
        separators.take(page, depth: depth)
        if separators.isMisplaced { follows = false }
        guard page.header.flags == .leaf, !separators.isMisplaced else { return }
        leaf = LeafCheck(page, pageByteCount: file.pageByteCount)
        if page.id.rawValue < bound, !page.isInline { _ = leaves.insert(page.id.rawValue) }
      case .item(let page, let item, let element):
        guard !separators.isMisplaced else { return }
        guard case (var row, let view)? = read(element, in: page, leaf) else {
          follows = follows && damage.hasStrays
          return
        }
        row.isRefuted = damage.revisions.contains(row.revision)
        let number = page.isInline ? nil : page.id.rawValue
        let place = Place(
          page: number,
          isFirst: item == 0,
          isLast: item == leaf.lastItem,
          follows: follows
        )
        body(row, place, view, page.bytes.rawSpan.extracting(element.value))
        follows = true
      }
    }
    let isEndShown = follows && isThere && !damage.hidesEnds && !damage.isRootLost
    body(nil, Place(follows: isEndShown), KeyValueView(), RawSpan())
    guard damage.isDamaged || !isThere else { return [:] }
    return try forEachUnreachedRow(in: leaves.gaps(in: allPages), body)
  }

  /// Returns the rows on some pages, as if the tree did not lead to them.
  func rows(in runs: [Range<UInt64>]) throws -> [HashedRow] {
    var rows: [HashedRow] = []
    try forEachUnreachedRow(in: runs) { row, _, _, _ in if let row { rows.append(row) } }
    return rows
  }

  /// Returns whether the compacted part of the tree has a leaf of another commit.
  ///
  /// No compaction removes a row and keeps an older one of its key. And a tree that lacks very many
  /// keys before its first row and after its last one is likely to be only a part.
  func hasOldLeaf(upTo last: Int64) throws -> Bool {
    var (newest, ends) = ([UInt64: Revision](), ClosedRange<Revision>?.none)
    var lastGap: Int64 = 0
    try forEachRow { row, _, _, _ in
      guard let row, row.isReached else { return }
      // The revisions that `--bump-revision` skips never had a row.
      if let ends, row.content.key != WrittenContent.emptyKey {
        lastGap = max(lastGap, RowSpan.lastMissing(between: ends.upperBound, row.revision))
      }
      newest[row.content.key] = row.revision
      ends = min(ends?.lowerBound ?? row.revision, row.revision)...row.revision
    }
    var (isAhead, outside) = (false, Set<UInt64>())
    try forEachUnreachedRow(in: [allPages]) { row, _, _, _ in
      guard let row, row.isIntact, !row.isTombstone, row.sum.main <= last else { return }
      let known = newest[row.content.key]
      isAhead = isAhead || known ?? row.revision < row.revision
      if known == nil, ends?.contains(row.revision) != true { outside.insert(row.content.key) }
    }
    return isAhead || lastGap > damage.gaplessAfter || outside.count > newest.count
  }

  private var allPages: Range<UInt64> {
    2..<max(2, UInt64((file.byteCount + file.pageByteCount - 1) / file.pageByteCount))
  }

  /// Returns the pairs of a bucket besides `key` that a server can read, and whether these are all.
  func pairs(of bucket: EtcdBucket) throws -> (pairs: [[UInt8]: [UInt8]], isWhole: Bool) {
    var (pairs, isWhole) = ([[UInt8]: [UInt8]](), true)
    let isThere = try walk(bucket) { event in
      if case .damage(let found) = event, !found.isMended { isWhole = false }
      // Later commits may have used the pages of an older root again.
      if case .page(let page, _) = event, damage.isRootLost, !page.isInline { isWhole = false }
      guard case .item(let page, _, let element) = event, !element.isBucket else { return }
      let key = page.bytes.rawSpan.array(element.key)
      let value = page.bytes.rawSpan.array(element.value)
      if bucket.accepts(key.rawSpan, value.rawSpan) { pairs[key] = value } else { isWhole = false }
    }
    let isAbsent = browser != nil && !damage.isDamaged && !damage.isUnknown
    return (pairs, isWhole && (isThere || isAbsent))
  }

  /// Returns the rows of the bucket `lease` on any page, also those of leases that have ended.
  func leasesOnAnyPage() throws -> [[UInt8]: [UInt8]] {
    var leases: [[UInt8]: [UInt8]] = [:]
    try forEachLeaf(in: [allPages]) { page in
      for case let element? in LeafCheck.elements(of: page) where !element.isBucket {
        let bytes = page.bytes.rawSpan
        guard element.key.count == 8,
          EtcdBucket.lease.accepts(bytes.extracting(element.key), bytes.extracting(element.value))
        else { continue }
        leases[bytes.array(element.key)] = bytes.array(element.value)
      }
    }
    return leases
  }

  /// Walks a bucket whose pages another thread reads; returns false if it cannot be found.
  private func walkAhead(_ bucket: EtcdBucket, _ body: (BoltEvent) -> Void) throws -> Bool {
    var end = Result<Bool, any Error>.success(false)
    runner.pipe { (send: (([BoltEvent], Result<Bool, any Error>?)) -> Bool) in
      var (events, byteCount) = ([BoltEvent](), 0)
      let end = Result {
        try walk(bucket) { event in
          events.append(event)
          if case .page(let page, _) = event { byteCount += page.bytes.count }
          guard byteCount >= Self.batchByteCount || events.count >= 4_096 else { return }
          _ = send((events, nil))
          (events, byteCount) = ([], 0)
        }
      }
      _ = send((events, end))
    } consume: { events, last in
      for event in events { body(event) }
      end = last ?? end
      return true
    }
    return try end.get()
  }

  /// Walks a bucket; returns false if it cannot be found.
  private func walk(_ bucket: EtcdBucket, _ body: (BoltEvent) -> Void) throws -> Bool {
    guard let browser else { return false }
    var met: [BoltDamage] = []
    do {
      let found = try browser.findBucket([Array(bucket.rawValue.utf8)], damage: &met)
      guard let tree = found.tree, met.allSatisfy({ $0.item != nil }) else { return false }
      var seen = browser.freshPageSet()
      try browser.walk(tree, bucket: bucket.rawValue, seen: &seen) { event in
        body(event)
        return true
      }
      return true
    } catch is BoltBrowserError {
      return false
    }
  }

  /// Calls a body with the rows of the leaves among some pages, and returns the branches.
  @discardableResult
  private func forEachUnreachedRow(in runs: [Range<UInt64>], _ body: Body) throws
    -> [UInt64: OldTrees.Branch]
  {
    try forEachLeaf(in: runs) { page in
      let leaf = LeafCheck(page, pageByteCount: file.pageByteCount)
      var place = Place(page: page.id.rawValue, follows: false)
      for (item, element) in LeafCheck.elements(of: page).enumerated() {
        let found = element.flatMap { read($0, in: page, leaf) }
        defer { place.follows = found != nil }
        guard let element, case (var row, let view)? = found else { continue }
        (row.isReached, place.isFirst, place.isLast) = (false, item == 0, item == leaf.lastItem)
        body(row, place, view, page.bytes.rawSpan.extracting(element.value))
      }
    }
  }

  /// Calls a body with the leaves of any bucket among some pages, and returns the branches of `key`.
  @discardableResult
  private func forEachLeaf(in runs: [Range<UInt64>], _ body: (BoltPage) -> Void) throws
    -> [UInt64: OldTrees.Branch]
  {
    let size = file.pageByteCount
    var branches: [UInt64: OldTrees.Branch] = [:]
    // With damaged sizes, each page could claim the rest of the file.
    var spareByteCount = 4 * file.byteCount
    // To find the holes of a large file takes longer than to read one page.
    let isOnePage = runs.count == 1 && runs[0].count == 1
    for number in try (isOnePage ? runs : file.storedPages(runs)).joined() {
      // Most are overflow pages, of which the first bytes tell enough.
      var bytes = try file.file.bytes(at: Int(number) * size, byteCount: PageHeader.byteCount)
      guard let header = Self.header(bytes.rawSpan), header.id.rawValue == number else { continue }
      // Rows prove themselves by their revisions, so a page of no known kind is tried as a leaf.
      let isLeaf = header.flags == .leaf || !header.flags.isKnown
      let more =
        isLeaf ? min(Int(header.overflow) * size, spareByteCount, Self.leafByteCountMax) : 0
      try file.file.extend(&bytes, from: Int(number) * size, to: size + more)
      spareByteCount -= more
      if header.flags == .branch { branches[number] = Self.branch(bytes.rawSpan) }
      guard isLeaf else { continue }
      bytes.replaceSubrange(8..<10, with: [UInt8(PageFlags.leaf.rawValue), 0])
      var page = BoltPage(header, bytes, pageByteCount: size)
      page.mendCount()
      body(page)
    }
    return branches
  }

  /// Reads a branch; nil unless its keys are revisions in ascending order.
  private static func branch(_ page: RawSpan) -> OldTrees.Branch? {
    var children: OldTrees.Branch = []
    do {
      for item in 0..<(try BranchPage.count(in: page)) {
        let key = page.extracting(try BranchPage.element(item, in: page).key)
        let first = try RevisionKey(parsing: key).revision
        guard children.last?.first ?? HashedRows.start < first else { return nil }
        children.append((first, try BranchPage.child(item, in: page).rawValue))
      }
    } catch {
      return nil
    }
    return children
  }

  /// Returns the encoded values of the rows in one leaf; page 0 stands for an inline bucket.
  func values(onPage number: UInt32) throws -> [Revision: [UInt8]] {
    var values: [Revision: [UInt8]] = [:]
    guard number > 0 else {
      try forEachRow { row, _, _, value in
        if let row, row.page == 0 { values[row.revision] = value.array() }
      }
      return values
    }
    try forEachUnreachedRow(in: [UInt64(number)..<UInt64(number) + 1]) { row, _, _, value in
      if let row { values[row.revision] = value.array() }
    }
    return values
  }

  private func read(_ element: LeafElement, in page: BoltPage, _ leaf: LeafCheck)
    -> (HashedRow, KeyValueView)?
  {
    guard let (at, view) = LeafCheck.parse(element, in: page) else { return nil }
    var row = HashedRow(at, view, in: page.bytes.rawSpan.extracting(element.value))
    let start = element.value.lowerBound
    row.page = page.isInline ? 0 : UInt32(clamping: page.id.rawValue)
    row.overflows =
      !page.isInline
      && element.value.upperBound > LeafCheck.blockByteCount(pageByteCount: file.pageByteCount)
      && !((damage.isDamaged || damage.mayBeUnwritten) && leaf.confirms(element))
    row.isTouched =
      leaf.isSpoiled(element)
      || damage.isDamaged
        && isOverwritten(start + view.value.lowerBound..<start + view.value.upperBound, in: page)
    return (row, view)
  }

  /// Whether a value has a sector of zeros, or the header of a page that was there before.
  ///
  /// A single zero is the ordinary end of many values.
  private func isOverwritten(_ value: Range<Int>, in page: BoltPage) -> Bool {
    let (bytes, step) = (page.bytes, Self.sectorByteCount)
    let first = (value.lowerBound + step - 1) / step * step
    return stride(from: first, to: value.upperBound - 1, by: step).contains { sector in
      if bytes.rawSpan.isZero(sector..<min(sector + step, value.upperBound)) { return true }
      guard sector % file.pageByteCount == 0, !page.isInline else { return false }
      let number = page.id.rawValue + UInt64(sector / file.pageByteCount)
      return Self.header(bytes.rawSpan.extracting(sector..<bytes.count))?.id.rawValue == number
    }
  }

  private static func header(_ page: RawSpan) -> PageHeader? {
    PageHeader(ifValid: page)
  }
}

/// Follows a walk, and finds pages that are not those which their branch was written with.
///
/// A branch has the first key of each child. After a lost write, an older page has another.
///
/// > Source: bbolt, `node.spill`.
private struct Separators {
  private var expected: [PageID: [UInt8]] = [:]
  /// Depth of the page that does not fit; nothing below it does either.
  private var misplacedDepth: Int?

  /// Whether the last page does not belong where it is.
  var isMisplaced: Bool { misplacedDepth != nil }

  mutating func take(_ page: BoltPage, depth: Int) {
    if depth <= misplacedDepth ?? 0 { misplacedDepth = nil }
    let (bytes, isBranch) = (page.bytes, page.header.flags == .branch)
    do throws(BoltError) {
      if let key = expected.removeValue(forKey: page.id) {
        let first =
          isBranch
          ? try BranchPage.element(0, in: bytes.rawSpan).key
          : try LeafPage.element(0, in: bytes.rawSpan).key
        if !bytes[first].elementsEqual(key) { misplacedDepth = misplacedDepth ?? depth }
      }
      guard isBranch, !isMisplaced else { return }
      for item in 0..<(try BranchPage.count(in: bytes.rawSpan)) {
        let key = try BranchPage.element(item, in: bytes.rawSpan).key
        expected[try BranchPage.child(item, in: bytes.rawSpan)] = Array(bytes[key])
      }
    } catch {
      // The walk reports what cannot be read.
      return
    }
  }
}
