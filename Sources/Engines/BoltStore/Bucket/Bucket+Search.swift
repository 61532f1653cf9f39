internal import BoltFormat

/// Result of a search for a key.
struct SearchResult {
  /// The leaf, as a node if it has one.
  let leaf: PageNode
  /// Position of the first item whose key is not below the key; the number of items if there is
  /// none.
  let index: Int
  /// Whether that item has exactly the key.
  let isExact: Bool
  /// The path from the root to the leaf.
  let searchPath: SearchPath
}

/// Positions on the branches that a search passed, from the root down.
struct SearchPath {
  private var positions = InlineArray<64, UInt16>(repeating: 0)
  private(set) var count = 0

  /// Appends the position on the next branch.
  ///
  /// - Throws: ``BoltStoreError/treeTooDeep(page:limit:)`` if the tree has more levels than
  ///   allowed.
  @inline(__always)
  mutating func append(_ position: Int, on page: PageID) throws(BoltStoreError) {
    guard count < BoltLimits.treeDepthMax - 1 else {
      throw .treeTooDeep(page: page, limit: BoltLimits.treeDepthMax)
    }
    positions[count] = UInt16(truncatingIfNeeded: position)
    count &+= 1
  }

  /// Returns the position on the branch at a level.
  subscript(level: Int) -> Int { Int(positions[level]) }
}

// MARK: - Searching and touching

extension Bucket {
  /// Finds an item by its key.
  ///
  /// - Complexity: O(log *n*)
  func find(_ key: Bytes) throws(BoltStoreError) -> Inode? {
    let place = try search(key)
    return place.isExact ? try place.leaf.inode(at: place.index) : nil
  }

  /// Searches for a key, first in nodes and then in the pages below them.
  ///
  /// - Complexity: O(log *n*)
  func search(_ key: Bytes) throws(BoltStoreError) -> SearchResult {
    var searchPath = SearchPath()
    var page: Page
    if let rootNode {
      var node = rootNode
      while true {
        if node.isLeaf {
          let (index, isExact) = node.lowerBound(key)
          return SearchResult(
            leaf: .node(node),
            index: index,
            isExact: isExact,
            searchPath: searchPath
          )
        }
        let index = try node.childIndex(key)
        try searchPath.append(index, on: node.pageID)
        let inode = node.inodes[index]
        guard inode.childSlot != 0 else {
          page = try transaction.page(inode.child)
          break
        }
        node = nodes[inode.childSlot]
      }
    } else if let inlinePage {
      page = inlinePage
    } else {
      page = try transaction.page(header.root)
    }
    while !page.isLeaf {
      let index = try page.childIndex(key)
      try searchPath.append(index, on: page.id)
      page = try transaction.page(try page.inode(at: index).child)
    }
    let (index, isExact) = try page.lowerBound(key)
    return SearchResult(leaf: .page(page), index: index, isExact: isExact, searchPath: searchPath)
  }

  /// Creates nodes for all pages on the path of a search, and returns that of the leaf.
  func touch(_ place: SearchResult) throws(BoltStoreError) -> Node {
    if case .node(let node) = place.leaf { return node }
    var node = try materializeRoot()
    for level in 0..<place.searchPath.count {
      node = try materializeChild(of: node, at: place.searchPath[level])
    }
    return node
  }

  /// Writes an item at the position that a search found.
  @inline(__always)
  func put(_ inode: Inode, at place: SearchResult) throws(BoltStoreError) {
    try touch(place).put(inode, at: place.index, replacing: place.isExact)
  }

  /// Deletes the item at the position that a search found.
  func delete(at place: SearchResult) throws(BoltStoreError) {
    let node = try touch(place)
    node.inodes.remove(at: place.index)
    node.isUnbalanced = true
  }
}
