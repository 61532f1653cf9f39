internal import BoltFormat

/// Position of a cursor: the branches from the root down, a leaf, and an item on it.
///
/// A step refers to a page or to its node, depending on which existed when the cursor passed it. A
/// cursor on a page therefore continues over that page even after the transaction deleted items
/// from its node, as upstream's cursor does.
///
/// This is a class, because a value type would be copied at each access to the cursor's key.
///
/// > Source: bbolt `cursor.go`, `Cursor`.
final class Path {
  /// A branch and the index of the child that the path continues with.
  struct Step {
    let branch: PageNode
    var index: Int
  }

  /// Prefetches the next leaf, one piece for each item of the current one.
  ///
  /// A processor does not prefetch across pages by itself, and it stalls if it is asked for a whole
  /// page at once.
  private struct ReadAhead {
    var leaf = Bytes.none
    var pieceByteCount = 0

    @inline(__always)
    func prefetchPiece(_ index: Int) {
      leaf.prefetch(from: index &* pieceByteCount, byteCount: pieceByteCount)
    }
  }

  /// The bucket of the cursor.
  let bucket: Bucket
  /// Whether the last move reached an item.
  private(set) var isOnItem = false
  /// That item, as it was when the cursor reached it.
  private(set) var inode = Inode(key: .none, value: .none, flags: 0)

  /// Branches from the root down.
  private var steps: [Step] = []
  /// Whether the cursor has reached a leaf.
  private var hasLeaf = false
  /// The leaf if it is a node, else nil.
  private var node: Node?
  /// The leaf if it is a page.
  ///
  /// Kept apart from ``node``: scans mostly read pages, and a page is copied without reference
  /// counting.
  private var page = Page.empty
  /// The next leaf, once the cursor has moved forward from one leaf to another.
  private var readAhead = ReadAhead()
  /// Index of the item on the leaf; the number of items if a search went past the last one.
  private var index = 0
  /// Number of moves to a next leaf since the last search, minus moves to a previous one.
  private var leavesMoved = 0

  init(in bucket: Bucket) { self.bucket = bucket }

  /// Creates a copy at the same position.
  init(copying other: Path) {
    bucket = other.bucket
    isOnItem = other.isOnItem
    inode = other.inode
    steps = other.steps
    hasLeaf = other.hasLeaf
    node = other.node
    page = other.page
    index = other.index
    leavesMoved = other.leavesMoved
  }

  /// The leaf; nil before the first search.
  private var leaf: PageNode? {
    guard hasLeaf else { return nil }
    return if let node { .node(node) } else { .page(page) }
  }

  /// Number of items on the leaf.
  @inline(__always)
  private var leafCount: Int { node?.inodes.count ?? page.count }

  /// Moves to an item of a leaf.
  private func stand(on leaf: PageNode, at index: Int) {
    switch leaf {
    case .page(let page):
      self.page = page
      node = nil
    case .node(let node):
      self.node = node
      page = .empty
    }
    self.index = index
    hasLeaf = true
    readAhead = ReadAhead()
  }

  /// Resets the position, so that a failed search does not leave a partial path.
  private func leave() {
    steps.removeAll(keepingCapacity: true)
    hasLeaf = false
    isOnItem = false
    node = nil
    page = .empty
    index = 0
    leavesMoved = 0
  }

  /// Reads the current item.
  ///
  /// - Returns: Always true, as the result of the move.
  /// - Precondition: There is an item at the current index.
  @inline(__always)
  private func arrive() throws(BoltStoreError) -> Bool {
    isOnItem = false
    inode = if let node { node.inodes[index] } else { try page.inode(at: index) }
    isOnItem = true
    return true
  }

  /// Records that a move did not reach an item, and returns false.
  private func endWithoutItem() -> Bool {
    isOnItem = false
    return false
  }
}

// MARK: - Searching

extension Path {
  /// Moves to the first item whose key is not below a key.
  ///
  /// - Returns: Whether there is one.
  /// - Complexity: O(log *n*)
  func seek(_ key: Bytes) throws(BoltStoreError) -> Bool {
    leave()
    var place = try bucket.rootSource()
    while !place.isLeaf {
      let index = try place.childIndex(key)
      try push(place, index)
      place = try bucket.child(of: place, at: index)
    }
    stand(on: place, at: try place.lowerBound(key).index)
    if index < leafCount { return try arrive() }
    return try nextLeaf()
  }

  /// Moves to the first item of the bucket.
  ///
  /// - Returns: Whether there is one.
  func first() throws(BoltStoreError) -> Bool {
    leave()
    try descend(from: try bucket.rootSource(), toLast: false)
    return leafCount > 0 ? try arrive() : try nextLeaf()
  }

  /// Moves to the last item of the bucket.
  ///
  /// - Returns: Whether there is one.
  func last() throws(BoltStoreError) -> Bool {
    leave()
    try descend(from: try bucket.rootSource(), toLast: true)
    return leafCount > 0 ? try arrive() : try previousLeaf()
  }

  /// Moves to the first or last item of the first or last leaf below a page or node.
  private func descend(from top: PageNode, toLast: Bool) throws(BoltStoreError) {
    var place = top
    while !place.isLeaf {
      guard place.count > 0 else { throw .emptyPage(page: place.pageID) }
      let index = toLast ? place.count - 1 : 0
      try push(place, index)
      place = try bucket.child(of: place, at: index)
    }
    stand(on: place, at: toLast ? place.count - 1 : 0)
  }

  /// Adds a step; throws if the tree has more levels than allowed.
  private func push(_ branch: PageNode, _ index: Int) throws(BoltStoreError) {
    guard steps.count < BoltLimits.treeDepthMax - 1 else {
      throw .treeTooDeep(page: branch.pageID, limit: BoltLimits.treeDepthMax)
    }
    steps.append(Step(branch: branch, index: index))
  }
}

// MARK: - Moving

extension Path {
  /// Moves to the next item, or stays on the last one if there is none.
  ///
  /// Leaves that this transaction has emptied are skipped.
  ///
  /// - Returns: Whether there was a next item.
  ///
  /// > Deviation: If this transaction has emptied the leaves after the last item, upstream's cursor
  /// > stays on one of them, and moving back returns the last item again.
  @inline(__always)
  func next() throws(BoltStoreError) -> Bool {
    readAhead.prefetchPiece(index)
    if index &+ 1 < leafCount {
      index &+= 1
      return try arrive()
    }
    return hasLeaf ? try nextLeaf() : false
  }

  /// Calls a body with the current item and those after it; see ``Cursor/advance(while:)``.
  func advance(while body: (RawSpan, RawSpan) -> Bool) throws(BoltStoreError) -> Bool {
    while isOnItem {
      guard body(inode.key.span, inode.visibleValue.span) else { return true }
      // A page does not change, so the position is stored only when the loop ends.
      let (page, readAhead) = (page, readAhead)
      var position = index
      isOnItem = false
      while position &+ 1 < page.count {
        readAhead.prefetchPiece(position)
        position &+= 1
        let item = try page.inode(at: position)
        guard body(item.key.span, item.visibleValue.span) else {
          index = position
          return try arrive()
        }
      }
      index = position
      try bucket.requireOpen()
      _ = try next()
    }
    return false
  }

  /// Moves to the previous item, or stays on the first one if there is none.
  ///
  /// - Returns: Whether there was a previous item.
  ///
  /// > Deviation: If this transaction has emptied the previous leaf, upstream's cursor reports the
  /// > beginning, although there are items before that leaf.
  @inline(__always)
  func previous() throws(BoltStoreError) -> Bool {
    if index > 0 {
      index &-= 1
      return try arrive()
    }
    return hasLeaf ? try previousLeaf() : false
  }

  @inline(never)
  private func nextLeaf() throws(BoltStoreError) -> Bool {
    let stoodOnItem = index < leafCount
    repeat {
      guard let level = steps.lastIndex(where: { $0.index &+ 1 < $0.branch.count }) else {
        // Return to the last item, unless a search went past it.
        if leafCount == 0, stoodOnItem { _ = try last() }
        return endWithoutItem()
      }
      try enterLeaf(below: level, by: 1)
    } while leafCount == 0
    beginReadAhead()
    return try arrive()
  }

  /// Prepares to prefetch the next leaf, and prefetches the header of the one after it.
  @inline(__always)
  private func beginReadAhead() {
    guard page.count > 0, let step = steps.last, case .page(let branch) = step.branch,
      step.index &+ 1 < branch.count
    else { return }
    let id = branch.child(at: step.index &+ 1)
    let next = bucket.transaction.uncheckedPage(id)
    // Reading the id makes the kernel map the page; a prefetch of an unmapped page does nothing.
    guard next.count > 0, next.load(0) == id.rawValue else { return }
    readAhead = ReadAhead(leaf: next, pieceByteCount: next.count / page.count)
    guard step.index &+ 2 < branch.count else { return }
    bucket.transaction.uncheckedPage(branch.child(at: step.index &+ 2))
      .prefetch(from: 0, byteCount: PageLayout.headerByteCount)
  }

  @inline(never)
  private func previousLeaf() throws(BoltStoreError) -> Bool {
    repeat {
      guard let level = steps.lastIndex(where: { $0.index > 0 }) else {
        // Return to the first item, from which a move forward reaches the second.
        if leafCount == 0 { _ = try first() }
        return endWithoutItem()
      }
      try enterLeaf(below: level, by: -1)
    } while leafCount == 0
    return try arrive()
  }

  /// Moves to the nearest leaf below the next or previous child of a branch on the path.
  private func enterLeaf(below level: Int, by distance: Int) throws(BoltStoreError) {
    if level + 1 < steps.count { steps.removeLast(steps.count - level - 1) }
    steps[level].index += distance
    // A sound tree has at most as many leaves as pages; more moves mean a cycle.
    leavesMoved += distance
    guard leavesMoved.magnitude <= bucket.transaction.pageLimit else {
      let id = steps[level].branch.pageID
      leave()
      throw .pageReachedTwice(page: id)
    }
    let top = try bucket.child(of: steps[level].branch, at: steps[level].index)
    try descend(from: top, toLast: distance < 0)
  }
}

// MARK: - Deleting

extension Path {
  /// Deletes the current item from the node of its leaf; does nothing if there is none.
  ///
  /// - Throws: ``BoltStoreError/incompatibleValue`` if it is a bucket.
  func delete() throws(BoltStoreError) {
    guard let leaf, index >= 0, index < leaf.count else { return }
    let standing = try leaf.inode(at: index)
    guard !standing.isBucket else { throw .incompatibleValue }
    try touchedLeaf(leaf).delete(standing.key)
  }

  /// Creates nodes for all pages on the path, and returns the one of the leaf.
  ///
  /// The steps still refer to the pages; only the nodes of the bucket change.
  ///
  /// > Source: bbolt `cursor.go`, `node`.
  private func touchedLeaf(_ leaf: PageNode) throws(BoltStoreError) -> Node {
    if case .node(let node) = leaf { return node }
    var node = try bucket.materializeRoot()
    for step in steps {
      guard step.index < node.inodes.count, !node.isLeaf else { throw .keyOrder(page: node.pageID) }
      node = try bucket.materializeChild(of: node, at: step.index)
    }
    guard node.isLeaf else { throw .keyOrder(page: node.pageID) }
    return node
  }
}
