internal import BoltFormat

/// Where a key probably is on a page, estimated from the separators on both sides of the page.
///
/// A lookup in a large file spends its time waiting for memory, and each step of a binary search
/// waits for two cache lines. The keys of etcd's rows are revisions, which are spread evenly, so an
/// estimate is rarely off by more than a few items. A wrong estimate only costs time.
private struct KeyEstimate {
  /// The first eight bytes of the key, and of the separators; zero for one that is not known.
  private let key: UInt64
  private var lower: UInt64 = 0
  private var upper: UInt64 = 0
  /// The share of the page's items that come before the key, from 0 to 1; nil if it is not known.
  private(set) var share: Double?

  /// Creates the estimate for a root page, which has no separators around it.
  @inline(__always)
  init(_ key: Bytes) { self.key = key.firstWord }

  /// Makes this the estimate for a child of a branch.
  @inline(__always)
  mutating func descend(to index: Int, of branch: Page) throws(BoltStoreError) {
    lower = try branch.key(at: index).firstWord
    if index &+ 1 < branch.count { upper = try branch.key(at: index &+ 1).firstWord }
    share = lower <= key && key < upper ? Double(key &- lower) / Double(upper &- lower) : nil
  }

  /// Returns the index of the item that probably has the key; nil if it is not known.
  @inline(__always)
  func index(on page: Page) -> Int? {
    guard let share, page.count > 0 else { return nil }
    return min(Int(share * Double(page.count)), page.count &- 1)
  }

  /// Prefetches the start of a leaf's element table, and the part of the leaf that has the item.
  @inline(__always)
  func prefetch(leaf: Bytes) {
    let tableByteCount = leaf.count / 8
    leaf.prefetch(from: 0, byteCount: tableByteCount)
    guard let share else { return }
    // The item is here if the leaf is full, and half as far from the start if it is half full.
    let offset = tableByteCount &+ Int(share * Double(leaf.count &- tableByteCount))
    leaf.prefetch(from: offset / 2, byteCount: offset / 2)
  }

  /// Prefetches the header of a branch, and the elements and keys around the estimated item.
  ///
  /// - Parameters:
  ///   - branch: The bytes of the branch.
  ///   - count: The probable number of its items.
  ///   - keyByteCount: The probable length of its keys.
  @inline(__always)
  func prefetch(branch: Bytes, count: Int, keyByteCount: Int) {
    guard let share else { return }
    let (index, line) = (Int(share * Double(count)), Bytes.cacheLineByteCount)
    let element = index &* PageLayout.elementByteCount
    let separator = count &* PageLayout.elementByteCount &+ index &* keyByteCount
    branch.prefetch(from: 0, byteCount: line)
    branch.prefetch(from: element &- 2 * line, byteCount: 6 * line)
    branch.prefetch(from: separator &- 4 * line, byteCount: 10 * line)
  }
}

extension Bucket {
  /// Finds an item by its key, to read it.
  ///
  /// - Complexity: O(log *n*)
  func lookUp(_ key: Bytes) throws(BoltStoreError) -> Inode? {
    guard rootNode == nil, inlinePage == nil else { return try find(key) }
    var page = try transaction.page(header.root)
    var estimate = KeyEstimate(key)
    var depth = 0
    while true {
      let (index, isExact) = try page.lowerBound(key, near: estimate.index(on: page))
      if page.isLeaf {
        leafDepth = depth
        return isExact ? try page.inode(at: index) : nil
      }
      guard page.count > 0 else { throw .emptyPage(page: page.id) }
      depth &+= 1
      guard depth < BoltLimits.treeDepthMax else {
        throw .treeTooDeep(page: page.id, limit: BoltLimits.treeDepthMax)
      }
      let position = isExact ? index : max(index &- 1, 0)
      let child = page.child(at: position)
      try estimate.descend(to: position, of: page)
      let bytes = transaction.uncheckedPage(child)
      if depth == leafDepth {
        estimate.prefetch(leaf: bytes)
        leafCountOfBranch = (7 &* leafCountOfBranch &+ page.count) / 8
      } else if depth &+ 1 == leafDepth {
        estimate.prefetch(branch: bytes, count: leafCountOfBranch, keyByteCount: key.count)
      }
      page = try transaction.page(child)
    }
  }
}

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
