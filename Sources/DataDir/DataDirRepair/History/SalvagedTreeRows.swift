internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Histories
internal import SchemaFormat

/// A leaf page of bucket `key` with rows that can be read.
struct SalvagedLeaf {
  /// The page.
  var page: PageID
  /// Number of pages with its overflow.
  var pageCount: Int
  /// Revision of its first row.
  var first: Revision
  /// Revision of its last row.
  var last: Revision
  /// Number of rows.
  var rowCount: Int
  /// Whether something between the previous leaf and the first row could not be read.
  var isAfterDamage: Bool
  /// Whether rows may be missing between its first and its last one.
  var hasGaps: Bool
}

/// Collects the leaves of a walk, and notes where damage may have hidden others.
private struct LeafWalk {
  private(set) var leaves: [SalvagedLeaf] = []
  /// Leaves that may not belong to the tree, because they or a branch above have the number of
  /// another page.
  private(set) var strays: [SalvagedLeaf] = []
  /// Pages of the leaves that have such a number themselves.
  private(set) var misnumbered: Set<UInt64> = []
  /// Page image if the bucket is stored inside the page of its parent.
  private(set) var inlinePage: BoltPage?
  /// Pages that are known to belong elsewhere.
  var misplaced: Set<UInt64> = []
  /// Whether there was damage since the last row.
  var isAfterDamage = false
  /// Depth of a damaged branch whose pages are being read; any of them may be missing.
  private(set) var damagedDepth: Int?
  /// Depth of a branch with the number of another page, whose pages are being read.
  private var strayDepth: Int?

  private let boundary: Int64
  private var page: (id: PageID, isLeaf: Bool, depth: Int)?

  init(compactedAt boundary: Int64) { self.boundary = boundary }

  mutating func take(_ event: BoltEvent) {
    switch event {
    case .item: return
    case .damage(let damage):
      let isHere = damage.item != nil && damage.page == page?.id
      // `LeafRows` finds out which items of a leaf are damaged.
      if isHere, page?.isLeaf == true { return }
      isAfterDamage = true
      if isHere, let depth = page?.depth { damagedDepth = min(damagedDepth ?? depth, depth) }
    case .page(let found, let depth):
      if let damaged = damagedDepth {
        isAfterDamage = true
        if depth <= damaged { damagedDepth = nil }
      }
      if let stray = strayDepth, depth <= stray { strayDepth = nil }
      let isLeaf = found.header.flags != .branch
      page = (found.id, isLeaf, depth)
      if found.isInline { inlinePage = found }
      if isLeaf {
        takeLeaf(found)
      } else if found.header.id != found.id {
        damagedDepth = min(damagedDepth ?? depth, depth)
        strayDepth = strayDepth ?? depth
      }
    }
  }

  private mutating func takeLeaf(_ page: BoltPage) {
    guard page.isInline || !misplaced.contains(page.id.rawValue) else {
      isAfterDamage = true
      return
    }
    let rows = LeafRows(page.bytes.rawSpan, compactedAt: boundary)
    guard let rows, let first = rows.rows.first, let last = rows.rows.last else {
      if rows?.endsInDamage != false { isAfterDamage = true }
      return
    }
    let leaf = SalvagedLeaf(
      page: page.id,
      pageCount: page.pageCount,
      first: first.revision,
      last: last.revision,
      rowCount: rows.rows.count,
      isAfterDamage: isAfterDamage || first.isAfterDamage,
      hasGaps: !rows.gaps(compactedAt: boundary).isEmpty
    )
    let isMisnumbered = page.header.id != page.id && !page.isInline
    if isMisnumbered { misnumbered.insert(page.id.rawValue) }
    guard strayDepth == nil, !isMisnumbered else {
      strays.append(leaf)
      isAfterDamage = true
      return
    }
    leaves.append(leaf)
    isAfterDamage = rows.endsInDamage
  }
}

/// The leaves to which the tree of bucket `key` leads, and the gaps between their rows.
struct SalvagedTreeRows {
  /// The state of the database with the tree.
  let tree: SalvageTree
  /// Leaves in revision order.
  private(set) var leaves: [SalvagedLeaf] = []
  /// Places where rows may be missing, in revision order.
  private(set) var gaps: [RevisionGap] = []
  /// Pages to which the tree leads, also damaged ones.
  private(set) var reached: PageSet
  /// Pages of the leaves.
  private(set) var used: PageSet
  /// Other leaves to which the tree leads, with the number of another page in their headers.
  private(set) var misnumbered: Set<UInt64> = []
  /// Page image if the bucket is stored inside the page of its parent.
  private var inlinePage: BoltPage?

  /// Revision at the end of a gap after which no row follows.
  static let end = Revision(main: .max, sub: .max)

  /// Walks the tree, with what is known of its ends and of pages that belong elsewhere.
  ///
  /// Leaves with rows from the revision `first` on count as free pages.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the bucket; keeps a few words for each leaf
  init(
    _ tree: SalvageTree,
    known: RowWitnesses? = nil,
    distrusting first: Int64? = nil,
    progress: any ProgressSink
  ) throws(FileError) {
    self.tree = tree
    let browser = tree.browser
    let boundary = tree.compactRevision
    reached = browser.freshPageSet()
    used = reached
    var walk = LeafWalk(compactedAt: boundary)
    walk.isAfterDamage =
      tree.rows == nil
      || known?.shownByTree.contains { $0.lowerBound == RowWitnesses.start } == false
    walk.misplaced = known?.misplacedPages ?? []
    if let root = tree.rows {
      try browser.walk(root, bucket: EtcdBucket.key.rawValue, seen: &reached) { event in
        if case .page(let page, _) = event { progress.advance(byteCount: page.bytes.count) }
        walk.take(event)
        return true
      }
    }
    inlinePage = walk.inlinePage
    let endsInDamage =
      first != nil || known?.shownByTree.contains { $0.upperBound == RowWitnesses.end } == false
      || walk.isAfterDamage || walk.damagedDepth != nil
    misnumbered = walk.misnumbered
    let others = takeInOrder(walk.leaves.filter { $0.last.main < first ?? .max }) + walk.strays
    for leaf in leaves {
      for place in 0..<leaf.pageCount { _ = used.insert(leaf.page.rawValue + UInt64(place)) }
    }
    let lacksLast = markGaps(at: others)
    try findGaps(endsInDamage: endsInDamage || lacksLast)
  }

  /// Reads the rows of a leaf again.
  func rows(of leaf: SalvagedLeaf) throws(FileError) -> (page: [UInt8], rows: [LeafRows.Row]) {
    let (bytes, rows) = try read(leaf)
    return (bytes, rows?.rows ?? [])
  }

  private func read(_ leaf: SalvagedLeaf) throws(FileError) -> ([UInt8], LeafRows?) {
    var damage: [BoltDamage] = []
    var page = inlinePage
    if page == nil { page = try tree.browser.load(leaf.page, damage: &damage) }
    guard let page else { return ([], nil) }
    return (page.bytes, LeafRows(page.bytes.rawSpan, compactedAt: tree.compactRevision))
  }

  /// Keeps the longest sequence of leaves in which each begins after the end of the one before.
  ///
  /// A leaf of another place has replaced the right one after a lost or a misdirected write.
  ///
  /// - Returns: The other leaves.
  /// - Complexity: O(*n* log *n*) in the leaves, O(*n*) if all are in order
  private mutating func takeInOrder(_ found: [SalvagedLeaf]) -> [SalvagedLeaf] {
    if zip(found, found.dropFirst()).allSatisfy({ $0.last < $1.first }) {
      leaves = found
      return []
    }
    // For each length, the leaf with the lowest end that closes a sequence of that length.
    var ends: [Int] = []
    var previous = [Int](repeating: -1, count: found.count)
    for place in found.indices {
      let first = found[place].first
      let length = ends.partitioningIndex { found[$0].last >= first }
      previous[place] = length > 0 ? ends[length - 1] : -1
      if length == ends.count {
        ends.append(place)
      } else if found[place].last < found[ends[length]].last {
        ends[length] = place
      }
    }
    var kept: [Int] = []
    var next = ends.last ?? -1
    while next >= 0 {
      kept.append(next)
      next = previous[next]
    }
    var others: [SalvagedLeaf] = []
    var after = 0
    for place in kept.reversed() {
      var leaf = found[place]
      if place > after { leaf.isAfterDamage = true }
      others += found[after..<place]
      leaves.append(leaf)
      after = place + 1
    }
    return others + found[after...]
  }

  /// Notes that the rows of other leaves are missing, each where it belongs.
  ///
  /// - Returns: Whether some of them belong after the last leaf.
  private mutating func markGaps(at others: [SalvagedLeaf]) -> Bool {
    var lacksLast = false
    for revision in others.flatMap({ [$0.first, $0.last] }) {
      let next = leaves.partitioningIndex { $0.first > revision }
      if next < leaves.count { leaves[next].isAfterDamage = true } else { lacksLast = true }
    }
    return lacksLast
  }

  private mutating func findGaps(endsInDamage: Bool) throws(FileError) {
    let boundary = tree.compactRevision
    var last = Revision(main: 0)
    for leaf in leaves {
      if leaf.isAfterDamage || !leaf.first.follows(last, compactedAt: boundary) {
        gaps.append(RevisionGap(lower: last, upper: leaf.first))
      }
      if leaf.hasGaps { gaps += try read(leaf).1?.gaps(compactedAt: boundary) ?? [] }
      last = leaf.last
    }
    if endsInDamage { gaps.append(RevisionGap(lower: last, upper: Self.end)) }
  }

  /// Whether a revision lies in a gap.
  ///
  /// - Complexity: O(log *n*) in the gaps
  func isMissing(_ revision: Revision) -> Bool {
    let next = gaps.partitioningIndex { $0.upper > revision }
    return next < gaps.count && gaps[next].contains(revision)
  }
}
