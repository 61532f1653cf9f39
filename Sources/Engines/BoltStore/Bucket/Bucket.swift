internal import BoltFormat
internal import ByteCoding

/// A tree of keys and values inside a transaction, which may contain nested buckets.
///
/// In the file, a bucket is an item on a leaf of its parent: a root page id and a counter. A small
/// bucket is stored inline there instead, without pages of its own. In a write transaction, nodes
/// are copies of the pages that changed and of all pages above them.
///
///         parent's leaf        pages of the snapshot       nodes of the transaction
///     ┌──────────────────┐      ┌────────┐                  ┌────────┐
///     │ name → root, seq │ ───▶ │ branch │ ───────────────▶ │ branch │ root
///     └──────────────────┘      └─┬────┬─┘   changed        └──────┬─┘
///                            ┌────┘    └────┐                      └────┐
///                        ┌───┴──┐       ┌───┴──┐                    ┌───┴──┐
///                        │ leaf │       │ leaf │ ─────────────────▶ │ leaf │
///                        └──────┘       └──────┘                    └──────┘
///
/// A bucket keeps its transaction in memory, but cannot be used after the transaction has ended.
/// Keys and values passed in are copied. Bytes that it returns are valid as long as the bucket or
/// cursor they came from.
///
/// > Source: formats.md §5.5; bbolt `bucket.go`, `Bucket`.
package final class Bucket {
  /// The transaction the bucket was opened in.
  package let transaction: Transaction
  /// Root page and counter, as they will be stored in the parent.
  var header: BucketHeader
  /// The page of an inline bucket.
  var inlinePage: Page?
  /// All nodes in the order of their creation; merged ones stay and are marked as removed.
  let nodes = NodeTable()
  /// The root node; nil while nothing in the bucket has changed.
  var rootNode: Node?
  /// Node slot by page id, for cursors that are on a page; may lack the newest nodes.
  private var slots: [PageID: UInt32] = [:]
  /// Number of nodes that ``slots`` contains.
  private var slottedCount = 0
  /// Open nested buckets by name.
  var openBuckets: [[UInt8]: Bucket] = [:]
  /// Whether the bucket was deleted after it was opened.
  var isDeleted = false
  /// The inline value for the parent, once the bucket is known to be small enough.
  var storedInline: Bytes?
  /// Number of branches above the leaf of the last lookup; tells the next one what to prefetch.
  var leafDepth = 0
  /// Moving average of the number of leaves below a branch; also a hint for prefetching.
  var leafCountOfBranch = 0

  /// Fill percent: how full pages are made in this transaction, from 0.1 to 1.
  ///
  /// Raise it if keys are appended in order. It is not stored.
  package var fillPercent = BoltLimits.fillPercentDefault

  init(_ header: BucketHeader, in transaction: Transaction) {
    self.header = header
    self.transaction = transaction
  }

  /// Opens a bucket from its value in the parent's leaf.
  ///
  /// - Throws: ``BoltStoreError/malformedPage(page:_:)``.
  convenience init(value: Bytes, in transaction: Transaction) throws(BoltStoreError) {
    let header: BucketHeader
    do throws(BoltError) {
      header = try BucketHeader(decoding: value.span)
    } catch {
      throw .malformedPage(page: 0, error)
    }
    self.init(header, in: transaction)
    if header.isInline { inlinePage = try Page(inlineIn: value) }
  }

  /// Root page id of the bucket in the snapshot; zero if it is inline or not written yet.
  package var rootPage: UInt64 { header.root.rawValue }

  /// Throws if the transaction has ended or the bucket was deleted.
  @inline(__always)
  func requireOpen() throws(BoltStoreError) {
    guard transaction.isLive else { throw .transactionClosed }
    guard !isDeleted else { throw .bucketNotFound }
  }

  /// Throws unless the transaction can write.
  @inline(__always)
  func requireWritable() throws(BoltStoreError) {
    try requireOpen()
    guard transaction.isWritable else { throw .transactionNotWritable }
  }
}

// MARK: - Pages and nodes

extension Bucket {
  /// Returns the root: the node if there is one, else the page.
  @inline(__always)
  func rootSource() throws(BoltStoreError) -> PageNode {
    if let rootNode { return .node(rootNode) }
    if let inlinePage { return .page(inlinePage) }
    return .page(try transaction.page(header.root))
  }

  /// Returns the child of a branch item: the node if there is one, else the page.
  @inline(__always)
  func child(of parent: PageNode, at index: Int) throws(BoltStoreError) -> PageNode {
    switch parent {
    case .node(let node):
      let inode = node.inodes[index]
      if inode.childSlot != 0 { return .node(nodes[inode.childSlot]) }
      return .page(try transaction.page(inode.child))
    case .page(let page):
      let child = try page.inode(at: index).child
      // The page may have become a node after the cursor moved onto it.
      if rootNode != nil, let node = node(of: child) { return .node(node) }
      return .page(try transaction.page(child))
    }
  }

  /// Returns the node of the root, and creates it from the page if necessary.
  @discardableResult
  func materializeRoot() throws(BoltStoreError) -> Node {
    if let rootNode { return rootNode }
    let page = if let inlinePage { inlinePage } else { try transaction.page(header.root) }
    let root = try materialize(page, parent: nil)
    rootNode = root
    return root
  }

  /// Returns the node of a child, and creates it from the page if necessary.
  func materializeChild(of parent: Node, at index: Int) throws(BoltStoreError) -> Node {
    let inode = parent.inodes[index]
    if inode.childSlot != 0 { return nodes[inode.childSlot] }
    let page = try transaction.page(inode.child)
    guard page.count > 0 else { throw .emptyPage(page: page.id) }
    let node = try materialize(page, parent: parent)
    parent.inodes.setSlot(node.slot, at: index)
    return node
  }

  /// Returns the node that was created from a page, if any.
  private func node(of page: PageID) -> Node? {
    while slottedCount < nodes.count {
      slottedCount += 1
      slots[nodes[UInt32(slottedCount)].pageID] = UInt32(slottedCount)
    }
    return slots[page].map { nodes[$0] }
  }

  private func materialize(_ page: Page, parent: Node?) throws(BoltStoreError) -> Node {
    let node = try Node(
      slot: nodes.nextSlot,
      parent: parent,
      reading: page,
      in: transaction.arena
    )
    nodes.append(node)
    transaction.counters.nodeCount += 1
    return node
  }

  /// Adds an empty node that does not come from a page.
  func makeNode(isLeaf: Bool) -> Node {
    let node = Node(slot: nodes.nextSlot, isLeaf: isLeaf, in: transaction.arena)
    nodes.append(node)
    return node
  }
}
