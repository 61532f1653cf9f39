internal import BoltFormat
internal import ByteCoding

/// Writes the trees of buckets to consecutive pages, children before parents.
///
/// > Source: formats.md §5.5 and §5.10; bbolt `node.go`, `spill` and `splitIndex`, and `bucket.go`,
/// > `inlineable`.
internal struct BoltImageSpill {
  /// Page size in bytes.
  internal let pageByteCount: Int
  /// Fraction of a page that is filled before the next page is started.
  internal let fillPercent: Double
  /// ID of the next page.
  internal private(set) var next: Int
  /// The complete pages written so far.
  internal private(set) var bytes: [UInt8] = []

  /// A node with at most this number of items is not split.
  private static let keptTogether = 4
  /// Minimum number of items on a page after a split.
  private static let itemCountMin = 2

  /// Starts without pages; `first` is the ID of the first page.
  internal init(pageByteCount: Int, fillPercent: Double, first: Int) {
    self.pageByteCount = pageByteCount
    self.fillPercent = min(max(fillPercent, 0.1), 1)
    next = first
  }

  /// Returns pairs and buckets as items in key order, and writes the pages of the buckets.
  internal mutating func items(
    of buckets: [BoltImage.Bucket],
    pairs: [(key: [UInt8], value: [UInt8])]
  ) -> [LeafItem] {
    var items = pairs.map { LeafItem(key: $0.key, value: $0.value) }
    for bucket in buckets {
      let value = value(of: bucket)
      items.append(LeafItem(flags: LeafElement.bucketFlag, key: bucket.name, value: value))
    }
    items.sort { $0.key.lexicographicallyPrecedes($1.key) }
    return items
  }

  /// Writes the tree of a bucket.
  ///
  /// - Parameter items: All items in key order.
  /// - Returns: The root page.
  internal mutating func root(of items: [LeafItem]) -> PageID {
    var level: [BranchItem] = []
    for part in split(items.map(\.byteCount)) {
      level.append(BranchItem(key: items[part].first?.key ?? [], child: leaf(Array(items[part]))))
    }
    while level.count > 1 {
      var above: [BranchItem] = []
      for part in split(level.map(\.byteCount)) {
        above.append(BranchItem(key: level[part.lowerBound].key, child: branch(Array(level[part]))))
      }
      level = above
    }
    return level[0].child
  }

  /// Writes a leaf page, with overflow pages if needed.
  internal mutating func leaf(_ items: [LeafItem]) -> PageID {
    let used = items.reduce(PageHeader.byteCount) { $0 + $1.byteCount }
    let (id, overflow) = allocate(byteCount: used)
    append(LeafPage.encoded(items, id: id, overflow: overflow))
    return id
  }

  private mutating func branch(_ items: [BranchItem]) -> PageID {
    let used = items.reduce(PageHeader.byteCount) { $0 + $1.byteCount }
    let (id, overflow) = allocate(byteCount: used)
    append(BranchPage.encoded(items, id: id, overflow: overflow))
    return id
  }

  private mutating func value(of bucket: BoltImage.Bucket) -> [UInt8] {
    let items = items(of: bucket.buckets, pairs: bucket.pairs)
    let used = items.reduce(PageHeader.byteCount) { $0 + $1.byteCount }
    let isInline =
      switch bucket.storage {
      case .automatic: bucket.buckets.isEmpty && used <= pageByteCount / 4
      case .inline: true
      case .pages: false
      }
    if isInline { return BucketHeader.inlineValue(items, sequence: bucket.sequence) }
    return BucketHeader(root: root(of: items), sequence: bucket.sequence).encoded()
  }

  /// Splits the items of a node into pages.
  private func split(_ sizes: [Int]) -> [Range<Int>] {
    var parts: [Range<Int>] = []
    var start = 0
    var rest = sizes.reduce(PageHeader.byteCount, +)
    while sizes.count - start > Self.keptTogether, rest >= pageByteCount {
      let end = splitIndex(sizes, from: start)
      parts.append(start..<end)
      rest -= sizes[start..<end].reduce(0, +)
      start = end
    }
    parts.append(start..<sizes.count)
    return parts
  }

  private func splitIndex(_ sizes: [Int], from start: Int) -> Int {
    let threshold = Int(Double(pageByteCount) * fillPercent)
    let last = sizes.count - Self.itemCountMin - 1
    var used = PageHeader.byteCount
    for index in start...last {
      if index - start >= Self.itemCountMin, used + sizes[index] > threshold { return index }
      used += sizes[index]
    }
    return last
  }

  internal mutating func allocate(byteCount: Int) -> (id: PageID, overflow: UInt32) {
    let pageCount = (byteCount + pageByteCount - 1) / pageByteCount
    let id = PageID(UInt64(next))
    next += pageCount
    return (id, UInt32(pageCount - 1))
  }

  internal mutating func append(_ page: [UInt8]) {
    bytes += page
    let excess = page.count % pageByteCount
    if excess > 0 { bytes += [UInt8](repeating: 0, count: pageByteCount - excess) }
  }
}
