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
    var follows = false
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
  /// Cached leaves, which are not read again; their rows come with hashes but without bytes.
  var known: HashedLeaves?

  /// Bytes of the pages that one thread hands to the other at a time.
  private static let batchByteCount = 128 << 10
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
    var (separators, leaf) = (Separators(), LeafCheck(pageByteCount: file.pageByteCount))
    let isDoubted = damage.isDamaged || damage.isUnknown || damage.mayBeUnwritten
    func take(_ row: HashedRow, _ place: Place, _ view: KeyValueView, _ value: RawSpan) {
      var (row, place) = (row, place)
      (row.isRefuted, place.follows) = (damage.revisions.contains(row.revision), follows)
      body(row, place, view, value)
      follows = true
    }
    let isThere = try walkRows { event in
      switch event {
      case .damage(let found): follows = follows && found.isMended
      case .page(let page, let depth):
        progress.advance(byteCount: page.bytes.count)
        guard isDoubted else { return }
        separators.take(page, depth: depth)
        if separators.isMisplaced { follows = false }
        guard page.header.flags == .leaf, !separators.isMisplaced else { return }
        leaf = LeafCheck(page, pageByteCount: file.pageByteCount)
        if page.id.rawValue < bound, !page.isInline { _ = leaves.insert(page.id.rawValue) }
      case .item(let page, let item, let element):
        guard !separators.isMisplaced else { return }
        guard let (row, view) = read(element, in: page, leaf) else {
          follows = follows && damage.hasStrays
          return
        }
        let number = page.isInline ? nil : page.id.rawValue
        let place = Place(page: number, isFirst: item == 0, isLast: item == leaf.lastItem)
        take(row, place, view, page.bytes.rawSpan.extracting(element.value))
      }
    } known: { found, depth in
      progress.advance(byteCount: found.pages.count * file.pageByteCount)
      if isDoubted { separators.take(found, depth: depth) }
      guard !separators.isMisplaced else { return follows = false }
      for page in found.pages { _ = leaves.insert(page) }
      forEachRow(of: found) { take($0, $1, KeyValueView(), RawSpan()) }
    }
    let isEndShown = follows && isThere && !damage.hidesEnds && !damage.isRootLost
    body(nil, Place(follows: isEndShown), KeyValueView(), RawSpan())
    guard damage.isDamaged || !isThere else { return [:] }
    return try forEachUnreachedRow(in: leaves.gaps(in: allPages), body)
  }

  private func forEachRow(of leaf: HashedLeaves.Leaf, _ body: (HashedRow, Place) -> Void) {
    for (position, item) in leaf.items.enumerated() {
      var place = Place(page: leaf.pages.lowerBound, follows: position > 0)
      (place.isFirst, place.isLast) = (position == 0, position == leaf.items.count - 1)
      body(trusted(item), place)
    }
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
      guard case .item(let page, _, let element) = event else { return }
      // One flipped flag bit can make a key-value pair look like a nested bucket.
      guard !element.isBucket else { return isWhole = false }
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

  /// Walks bucket `key`; if no leaves are cached, a second thread reads ahead.
  ///
  /// - Returns: False if their bucket cannot be found.
  private func walkRows(
    _ body: (BoltEvent) -> Void,
    known takeKnown: (HashedLeaves.Leaf, _ depth: Int) -> Void
  ) throws -> Bool {
    if let known, let bound = browser?.pageBound {
      return try walk(.key, body) { page, depth, seen in
        guard let leaf = known[page.rawValue], leaf.pages.upperBound <= bound,
          !leaf.pages.contains(where: seen.contains)
        else { return nil }
        takeKnown(leaf, depth)
        return leaf.pages
      }
    }
    var end = Result<Bool, any Error>.success(false)
    runner.pipe { (send: (([BoltEvent], Result<Bool, any Error>?)) -> Bool) in
      var (events, byteCount) = ([BoltEvent](), 0)
      let end = Result {
        try walk(.key) { event in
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
  private func walk(
    _ bucket: EtcdBucket,
    _ body: (BoltEvent) -> Void,
    passing pass: BoltBrowser.Pass = { _, _, _ in nil }
  ) throws -> Bool {
    guard let browser else { return false }
    var met: [BoltDamage] = []
    do {
      let found = try browser.findBucket([Array(bucket.rawValue.utf8)], damage: &met)
      guard let tree = found.tree, met.allSatisfy({ $0.item != nil }) else { return false }
      var seen = browser.freshPageSet()
      try browser.walk(tree, bucket: bucket.rawValue, seen: &seen, passing: pass) { event in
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
    } known: { leaf in
      forEachRow(of: leaf) { row, place in
        var row = row
        row.isReached = false
        body(row, place, KeyValueView(), RawSpan())
      }
    }
  }

  /// Calls a body with the leaves of any bucket among some pages, and returns the branches of `key`.
  @discardableResult
  private func forEachLeaf(
    in runs: [Range<UInt64>],
    _ body: (BoltPage) -> Void,
    known takeKnown: (HashedLeaves.Leaf) -> Void = { _ in }
  ) throws -> [UInt64: OldTrees.Branch] {
    let size = file.pageByteCount
    var branches: [UInt64: OldTrees.Branch] = [:]
    // With damaged sizes, each page could claim the rest of the file.
    var spareByteCount = 4 * file.byteCount
    // To find the holes of a large file takes longer than to read one page.
    let isOnePage = runs.count == 1 && runs[0].count == 1
    var knownEnd: UInt64 = 0
    for number in try (isOnePage ? runs : file.storedPages(runs)).joined() where number >= knownEnd
    {
      if let leaf = known?[number] {
        takeKnown(leaf)
        knownEnd = leaf.pages.upperBound
        continue
      }
      // Most are overflow pages, of which the first bytes tell enough.
      var bytes = try file.file.bytes(at: Int(number) * size, byteCount: PageHeader.byteCount)
      guard let header = PageHeader(ifValid: bytes.rawSpan), header.id.rawValue == number else {
        continue
      }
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
    leaf.row(element, in: page, isDamaged: damage.isDamaged || damage.hasWrongRows).map {
      (trusted(($0, leaf.confirms(element))), $1)
    }
  }

  /// Returns the row; clears `overflows` if its overflow pages are known to belong to its leaf.
  ///
  /// The flag is cleared only if the file is damaged or may have lost writes.
  private func trusted(_ item: HashedLeaves.Item) -> HashedRow {
    var row = item.row
    if item.isConfirmed, damage.isDamaged || damage.mayBeUnwritten { row.overflows = false }
    return row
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

  mutating func take(_ leaf: HashedLeaves.Leaf, depth: Int) {
    if depth <= misplacedDepth ?? 0 { misplacedDepth = nil }
    guard let key = expected.removeValue(forKey: PageID(leaf.pages.lowerBound)) else { return }
    if leaf.items.first?.row.sum.at.encoded != key { misplacedDepth = misplacedDepth ?? depth }
  }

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
