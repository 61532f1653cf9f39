internal import BoltFormat
internal import ByteCoding

// MARK: - Writing nodes to new pages

extension Bucket {
  /// Writes every node to new pages and frees its old ones.
  ///
  /// Children are written before their parent, which needs their new page ids. Nodes of one level
  /// are written in key order.
  ///
  /// > Source: formats.md §5.10; bbolt `bucket.go`, `spill`.
  func spillNodes() throws(BoltStoreError) {
    guard var root = rootNode else { return }
    var parts = try writePages(of: root)
    // A root that was split gets a new root above it, which may need a split too.
    while parts.count > 1 {
      let above = makeNode(isLeaf: false)
      for part in parts { above.put(part, at: above.inodes.count, replacing: false) }
      root = above
      parts = try writePages(of: above)
    }
    rootNode = root
    header.root = root.pageID
  }

  /// Writes the nodes below a node, then the node itself.
  ///
  /// The recursion is as deep as the tree, which ``BoltLimits/treeDepthMax`` limits.
  ///
  /// - Returns: The items that replace the node in its parent: one for each new page.
  ///
  /// > Source: bbolt `node.go`, `spill`.
  private func writePages(of node: Node) throws(BoltStoreError) -> [Inode] {
    var index = 0
    while !node.isLeaf, index < node.inodes.count {
      let slot = node.inodes[index].childSlot
      guard slot != 0 else {
        index += 1
        continue
      }
      let parts = try writePages(of: nodes[slot])
      for (number, part) in parts.enumerated() {
        node.put(part, at: index + number, replacing: number == 0)
      }
      index += parts.count
    }
    try free(node)
    let parts = node.split(
      pageByteCount: transaction.pageByteCount,
      threshold: splitThreshold
    )
    transaction.counters.splitCount += parts.count - 1
    return try parts.map { (part) throws(BoltStoreError) in try write(node, part) }
  }

  /// Writes some items of a node to a new page.
  ///
  /// - Returns: The item for the parent. It has no slot, because the page needs no further write.
  private func write(_ node: Node, _ part: Range<Int>) throws(BoltStoreError) -> Inode {
    let pageByteCount = transaction.pageByteCount
    let pageCount = (node.byteCount(of: part) + pageByteCount - 1) / pageByteCount
    let image = try transaction.allocate(pageCount)
    let header = PageHeader(
      id: image.id,
      flags: node.isLeaf ? .leaf : .branch,
      count: UInt16(part.count),
      overflow: UInt32(pageCount - 1)
    )
    image.bytes.encode(node.inodes, part, header: header)
    transaction.counters.spillCount += 1
    guard part.lowerBound == 0 else {
      return Inode(key: node.inodes[part.lowerBound].key, child: image.id)
    }
    (node.pageID, node.overflow) = (image.id, header.overflow)
    let key = node.inodes.isEmpty ? Bytes.none : node.inodes[0].key
    if node !== rootNode, part.isEmpty { throw .emptyPage(page: image.id) }
    return Inode(key: key, child: image.id)
  }

  /// The fill percent, limited to the allowed range.
  var clampedFillPercent: Double {
    min(max(fillPercent, BoltLimits.fillPercents.lowerBound), BoltLimits.fillPercents.upperBound)
  }

  /// Number of bytes to which a page is filled before the next page begins.
  private var splitThreshold: Int {
    Int(Double(transaction.pageByteCount) * clampedFillPercent)
  }
}

// MARK: - Inline buckets and stored headers

extension Bucket {
  /// Whether the bucket is small enough to be stored inline, in its parent's leaf.
  ///
  /// It must be a single leaf node in memory, contain no nested bucket, and take at most a quarter
  /// of a page.
  ///
  /// > Source: formats.md §5.5; bbolt `bucket.go`, `inlineable`.
  var isInlineable: Bool {
    guard let rootNode, rootNode.isLeaf else { return false }
    let limit = transaction.pageByteCount / 4
    var total = PageHeader.byteCount
    for index in rootNode.inodes.indices {
      let inode = rootNode.inodes[index]
      total += inode.byteCount
      if inode.isBucket || total > limit { return false }
    }
    return true
  }

  /// Updates the leaf items of the nested buckets that were changed.
  ///
  /// - Precondition: The nested buckets have been written.
  ///
  /// > Source: bbolt `bucket.go`, `spill`.
  func storeOpenBuckets() throws(BoltStoreError) {
    for name in openBuckets.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      guard let bucket = openBuckets[name], let value = bucket.storedValue else { continue }
      let key = transaction.arena.copy(Bytes(borrowing: name.rawSpan))
      let place = try search(key)
      guard place.isExact, try place.leaf.inode(at: place.index).isBucket else {
        throw .keyOrder(page: header.root)
      }
      try put(Inode(key: key, value: value, flags: Inode.bucketFlag), at: place)
    }
  }

  /// Writes the bucket's nodes to pages, or encodes it as an inline value if it is small.
  func write() throws(BoltStoreError) {
    try storeOpenBuckets()
    guard self !== transaction.root, isInlineable, let rootNode else {
      try spillNodes()
      return
    }
    try freePages()
    storedInline = inlineValue(of: rootNode)
  }

  /// The value for the parent's leaf; nil if the bucket was not changed.
  private var storedValue: Bytes? {
    guard rootNode != nil else { return nil }
    if let storedInline { return storedInline }
    let value = Bytes(
      address: transaction.arena.allocate(BucketHeader.byteCount),
      count: BucketHeader.byteCount
    )
    value.store(Bytes(borrowing: header.encoded().rawSpan), at: 0)
    return value
  }

  /// Encodes an inline bucket: its header, then its leaf as page 0.
  private func inlineValue(of node: Node) -> Bytes {
    let byteCount = BucketHeader.byteCount + node.byteCount
    let value = Bytes(address: transaction.arena.allocate(byteCount), count: byteCount)
    value.store(Bytes(borrowing: header.encoded().rawSpan), at: 0)
    let page = PageHeader(id: 0, flags: .leaf, count: UInt16(node.inodes.count), overflow: 0)
    value.slice(BucketHeader.byteCount..<byteCount)
      .encode(node.inodes, node.inodes.indices, header: page)
    return value
  }
}
