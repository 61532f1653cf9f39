internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Reads the rows on the pages of a database that may be damaged.
struct WitnessPages: Sendable {
  /// Receives a row, or nil at the end of the tree; whether nothing can be missing between it and
  /// the one before; its fields and its encoded value.
  typealias Body = (_ row: WitnessRow?, _ follows: Bool, KeyValueView, RawSpan) -> Void

  /// The file.
  let file: DatabaseFile
  /// The tree to follow; nil if no meta page is valid.
  let browser: BoltBrowser?
  /// What `verify` has found.
  let damage: KnownDamage
  let progress: any ProgressSink

  private static let sectorByteCount = 512
  /// Largest leaf that is read in free pages; a row of etcd has 1.5 MB unless a flag allows more.
  private static let leafByteCountMax = 64 << 20

  /// Calls a body with the rows of the tree, and in a damaged file with those of all other pages.
  ///
  /// - Returns: The pages that the tree leads to, although they belong elsewhere.
  /// - Throws: `FileError` if the file cannot be read.
  @discardableResult
  func forEachRow(_ body: Body) throws -> Set<UInt64> {
    progress.begin("rows", totalByteCount: file.byteCount)
    let bound = UInt64(file.byteCount / file.pageByteCount)
    var leaves = PageSet(bound: bound)
    var (follows, isLeafWhole) = (!damage.hidesEnds || damage.isRootLost, true)
    var (separators, misplaced) = (Separators(), Set<UInt64>())
    let isThere = try walk(.key) { event in
      switch event {
      case .damage: follows = false
      case .page(let page, let depth):
        progress.advance(byteCount: page.bytes.count)
        guard damage.isDamaged else { return }
        separators.take(page, depth: depth)
        if separators.isMisplaced { (follows, _) = (false, misplaced.insert(page.id.rawValue)) }
        guard page.header.flags == .leaf, !separators.isMisplaced else { return }
        isLeafWhole = isWhole(page)
        if page.id.rawValue < bound, !page.isInline { _ = leaves.insert(page.id.rawValue) }
      case .item(let page, _, let element):
        guard !element.isBucket, !separators.isMisplaced else { return }
        guard case (var row, let view)? = read(element, in: page) else {
          follows = follows && damage.hasStrays
          return
        }
        row.isTouched = row.isTouched || !isLeafWhole
        row.isRefuted = damage.revisions.contains(row.revision)
        body(row, follows, view, page.bytes.rawSpan.extracting(element.value))
        follows = true
      }
    }
    body(
      nil,
      follows && isThere && !damage.hidesEnds && !damage.isRootLost,
      KeyValueView(),
      RawSpan()
    )
    if damage.isDamaged || !isThere {
      try forEachUnreachedRow(in: leaves.gaps(in: 2..<max(2, bound)), body)
    }
    return misplaced
  }

  /// Returns the rows on free pages that are newer than the last row of their key in the tree.
  func rowsAheadOfTree(upTo last: Int64) throws -> [WitnessRow] {
    var newest: [UInt64: Revision] = [:]
    try forEachRow { row, _, _, _ in
      if let row, row.isReached { newest[row.content.key] = row.revision }
    }
    var found: [WitnessRow] = []
    let bound = UInt64(file.byteCount / file.pageByteCount)
    let pages = PageSet(bound: bound).gaps(in: 2..<max(2, bound))
    try forEachUnreachedRow(in: pages) { row, _, _, _ in
      guard let row, row.isIntact, !row.isTombstone, row.sum.main <= last else { return }
      if newest[row.content.key] ?? row.revision < row.revision { found.append(row) }
    }
    return found
  }

  /// Returns the pairs of a bucket besides `key` that a server can read, and whether these are all.
  func pairs(of bucket: EtcdBucket) throws -> (pairs: [[UInt8]: [UInt8]], isWhole: Bool) {
    var (pairs, isWhole) = ([[UInt8]: [UInt8]](), true)
    let isThere = try walk(bucket) { event in
      if case .damage = event { isWhole = false }
      // Later commits may have used the pages of an older root again.
      if case .page(let page, _) = event, damage.isRootLost, !page.isInline { isWhole = false }
      guard case .item(let page, _, let element) = event, !element.isBucket else { return }
      let key = page.bytes.rawSpan.array(element.key)
      let value = page.bytes.rawSpan.array(element.value)
      if bucket.accepts(key.rawSpan, value.rawSpan) { pairs[key] = value } else { isWhole = false }
    }
    return (pairs, isWhole && (isThere || browser != nil && !damage.isDamaged))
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

  private func forEachUnreachedRow(in runs: [Range<UInt64>], _ body: Body) throws {
    let size = file.pageByteCount
    // With damaged sizes, each page could claim the rest of the file.
    var spareByteCount = 4 * file.byteCount
    for number in try file.storedPages(runs).joined() {
      var bytes = try file.file.bytes(at: Int(number) * size, byteCount: size)
      guard let header = Self.header(bytes.rawSpan), header.flags == .leaf,
        header.id.rawValue == number
      else { continue }
      let more = min(Int(header.overflow) * size, spareByteCount, Self.leafByteCountMax)
      if more > 0 { bytes = try file.file.bytes(at: Int(number) * size, byteCount: size + more) }
      spareByteCount -= more
      let found = rows(of: BoltPage(header, bytes, pageByteCount: size))
      // Rows in the first page stay as they are when a later commit uses its overflow.
      let isSpoiled = header.overflow == 0 && found.contains { $0 == nil }
      var follows = false
      for item in found {
        defer { follows = item != nil }
        guard case (var row, let view, let value)? = item else { continue }
        (row.isReached, row.isTouched) = (false, row.isTouched || isSpoiled)
        body(row, follows, view, bytes.rawSpan.extracting(value))
      }
    }
  }

  /// Reads the items of a leaf; nil stands for each that is no row.
  private func rows(of page: BoltPage) -> [(WitnessRow, KeyValueView, Range<Int>)?] {
    var found: [(WitnessRow, KeyValueView, Range<Int>)?] = []
    do throws(BoltError) {
      for item in 0..<(try LeafPage.count(in: page.bytes.rawSpan)) {
        let element = try LeafPage.element(item, in: page.bytes.rawSpan)
        found.append(read(element, in: page).map { ($0, $1, element.value) })
      }
    } catch {
      found.append(nil)
    }
    return found
  }

  /// Whether all items of a leaf are rows.
  private func isWhole(_ page: BoltPage) -> Bool {
    do throws(BoltError) {
      for item in 0..<(try LeafPage.count(in: page.bytes.rawSpan))
      where Self.parse(try LeafPage.element(item, in: page.bytes.rawSpan), in: page) == nil {
        return false
      }
      return true
    } catch {
      return false
    }
  }

  private func read(_ element: LeafElement, in page: BoltPage) -> (WitnessRow, KeyValueView)? {
    guard let (at, view) = Self.parse(element, in: page) else { return nil }
    var row = WitnessRow(at, view, in: page.bytes.rawSpan.extracting(element.value))
    let start = element.value.lowerBound
    row.overflows = !page.isInline && element.value.upperBound > file.pageByteCount
    row.isTouched =
      damage.isDamaged
      && isOverwritten(start + view.value.lowerBound..<start + view.value.upperBound, in: page)
    return (row, view)
  }

  /// Decodes a row; nil if its bytes break the format, or its page belongs elsewhere.
  private static func parse(_ element: LeafElement, in page: BoltPage) -> (
    RevisionKey, KeyValueView
  )? {
    guard !element.isBucket, page.isInline || page.header.id == page.id else { return nil }
    do {
      let at = try RevisionKey(parsing: page.bytes.rawSpan.extracting(element.key))
      let view = try KeyValueView(decoding: page.bytes.rawSpan.extracting(element.value))
      // A restore with `--bump-revision` writes a row without a key.
      let isBare = at.isTombstone || element.value.isEmpty
      return at.revision.main > 0 && view.modRevision == (isBare ? 0 : at.revision.main)
        ? (at, view) : nil
    } catch {
      return nil
    }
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
    do throws(BoltError) { return try PageHeader(decoding: page) } catch { return nil }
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
