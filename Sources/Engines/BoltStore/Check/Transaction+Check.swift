internal import BoltFormat

// MARK: - Checking the file

extension Transaction {
  /// Checks every page of the snapshot: whether it is referenced once or free, and its key order.
  ///
  /// Uncommitted changes of a write transaction are not checked.
  ///
  /// - Returns: All problems found; empty for a sound database.
  /// - Throws: ``BoltStoreError/transactionClosed``.
  /// - Complexity: O(*n*) in the items of all pages, without recursion.
  ///
  /// > Source: formats.md §5.14; bbolt `tx_check.go`, `check`.
  package func checkInvariants() throws(BoltStoreError) -> [BoltFinding] {
    try requireOpen()
    var check = BoltCheck(self)
    check.run()
    return check.findings
  }

  /// Checks a commit after its pages were written and before its meta is written.
  func checkBeforeMeta() -> [BoltFinding] {
    let memory = database.memory
    let after = Transaction(database, meta: meta, memory: memory, isWritable: false)
    defer { after.end() }
    var check = BoltCheck(after, freePages: database.freelist.allIDs)
    check.run()
    return check.findings
  }
}

extension Database {
  /// Checks every page of the newest commit, and the freelist in memory.
  ///
  /// - Throws: ``BoltStoreError/databaseNotOpen`` or ``BoltStoreError/poisoned(_:)``.
  package func checkInvariants() throws(BoltStoreError) -> [BoltFinding] {
    if target != nil { freelist.checkInvariants() }
    return try view { (transaction) throws(BoltStoreError) in try transaction.checkInvariants() }
  }
}

/// A check of a whole snapshot, which records problems and continues.
struct BoltCheck {
  private let transaction: Transaction
  private(set) var findings: [BoltFinding] = []
  private var reached: PageSet
  private var freed: PageSet
  /// Number of pages below the high-water mark.
  private let pageCount: UInt64
  /// The free pages, if they must not come from the transaction.
  private let freePages: [PageID]?

  init(_ transaction: Transaction, freePages: [PageID]? = nil) {
    self.transaction = transaction
    self.freePages = freePages
    pageCount = transaction.meta.highWaterMark.rawValue
    // A high-water mark past the end of the file is damage; do not count those pages one by one.
    let inFile = UInt64(transaction.memory.byteCount / transaction.pageByteCount)
    let bound = min(pageCount, inFile &+ 1)
    reached = PageSet(bound: bound)
    freed = PageSet(bound: bound)
  }

  mutating func run() {
    noteFreePages()
    reached.insert(0)
    reached.insert(1)
    noteFreelistPages()
    var pending: [(root: PageID, depth: Int)] = [(transaction.meta.root, 0)]
    while let (root, depth) = pending.popLast() {
      guard depth <= BoltLimits.bucketDepthMax else {
        findings.append(.unreadable(.bucketsTooDeep(limit: BoltLimits.bucketDepthMax)))
        return
      }
      let inside = walk(root)
      checkOrder(root)
      for bucket in inside.reversed() { pending.append((bucket, depth + 1)) }
    }
    for number in 0..<pageCount where !reached.contains(number) && !freed.contains(number) {
      if number >= reached.bound {
        let size = transaction.pageByteCount
        let end = Int(truncatingIfNeeded: pageCount) * size
        let found = transaction.memory.byteCount
        let page = PageID(pageCount - 1)
        findings.append(.unreadable(.pagePastEnd(page: page, expected: end, found: found)))
        return
      }
      findings.append(.unreachableUnfreed(PageID(number)))
    }
  }

  /// Records the pages in the freelist.
  private mutating func noteFreePages() {
    do throws(BoltStoreError) {
      let ids = if let freePages { freePages } else { try transaction.knownFreePages() }
      for id in ids where !freed.insert(id.rawValue) {
        findings.append(.alreadyFreed(id))
      }
    } catch {
      findings.append(.unreadable(error))
    }
  }

  /// Records the pages that store the freelist.
  private mutating func noteFreelistPages() {
    let list = transaction.meta.freelist
    guard list != .absent else { return }
    do throws(BoltStoreError) {
      let overflow = try transaction.extent(of: list).overflow
      for number in list.rawValue...(list.rawValue + UInt64(overflow)) { reached.insert(number) }
    } catch {
      findings.append(.unreadable(error))
    }
  }
}

// MARK: - Pages

extension BoltCheck {
  /// Checks the pages of one bucket, each once.
  ///
  /// - Returns: Root pages of the nested buckets, in key order.
  private mutating func walk(_ root: PageID) -> [PageID] {
    var buckets: [PageID] = []
    var pending: [(page: PageID, stack: [PageID])] = [(root, [root])]
    while let (id, stack) = pending.popLast() {
      do throws(BoltStoreError) {
        guard let page = try visit(id, stack) else { continue }
        if page.isLeaf {
          buckets += try self.buckets(on: page)
          continue
        }
        for index in (0..<page.count).reversed() {
          let child = try page.inode(at: index).child
          pending.append((child, stack + [child]))
        }
      } catch {
        findings.append(.unreadable(error))
      }
    }
    return buckets
  }

  /// Checks one page; returns nil if it was seen before or is neither branch nor leaf.
  private mutating func visit(_ id: PageID, _ stack: [PageID]) throws(BoltStoreError) -> Page? {
    guard id.rawValue >= 2, id.rawValue < pageCount else {
      findings.append(.outOfBounds(id, highWaterMark: PageID(pageCount), stack: stack))
      return nil
    }
    let (overflow, bytes) = try transaction.extent(of: id)
    let flags = PageFlags(rawValue: bytes.load(8))
    var isNew = true
    for number in id.rawValue...(id.rawValue + UInt64(overflow))
    where !reached.insert(number) {
      findings.append(.multipleReferences(PageID(number), stack: stack))
      isNew = false
    }
    if freed.contains(id.rawValue) {
      findings.append(.reachableFreed(id))
    } else if flags != .leaf, flags != .branch {
      findings.append(.invalidType(id, flags, stack: stack))
    }
    guard isNew, flags == .leaf || flags == .branch else { return nil }
    guard stack.count <= BoltLimits.treeDepthMax else {
      throw .treeTooDeep(page: id, limit: BoltLimits.treeDepthMax)
    }
    return try Page(id, overflow: overflow, bytes: bytes)
  }

  /// Returns the root pages of the buckets on a leaf.
  private func buckets(on leaf: Page) throws(BoltStoreError) -> [PageID] {
    var roots: [PageID] = []
    for index in 0..<leaf.count where leaf.isBucket(at: index) {
      let bucket = try Bucket(value: try leaf.inode(at: index).value, in: transaction)
      guard let page = bucket.inlinePage else {
        roots.append(bucket.header.root)
        continue
      }
      // An inline page belongs to this page, and a bucket in an inline bucket is never valid.
      for index in 0..<page.count where page.isBucket(at: index) {
        throw .malformedPage(page: leaf.id, .wrongKind(at: index, expected: .leaf, found: .branch))
      }
    }
    return roots
  }
}

// MARK: - Key order

extension BoltCheck {
  /// A page whose items are being checked, with the bounds that its ancestors set.
  private struct Frame {
    let page: Page
    var index = 0
    /// Lower bound of the next key: first the separator, then the previous key.
    var least: Bytes?
    /// Upper bound of all keys, exclusive.
    let bound: Bytes?
  }

  /// Checks all keys of a bucket against the keys before them and the separators above them.
  private mutating func checkOrder(_ root: PageID) {
    var frames: [Frame] = []
    do throws(BoltStoreError) {
      frames.append(Frame(page: try transaction.page(root), least: nil, bound: nil))
      var visited = 0
      while let frame = frames.last {
        guard frames.count <= BoltLimits.treeDepthMax, visited <= Int(pageCount) else { return }
        let top = frames.count - 1
        guard frame.index < frame.page.count else {
          frames.removeLast()
          if frame.page.count > 0, top > 0 { frames[top - 1].least = frame.least }
          continue
        }
        let inode = try frame.page.inode(at: frame.index)
        check(inode, in: frame, stack: frames.map(\.page.id))
        frames[top].index += 1
        frames[top].least = inode.key
        if frame.page.isLeaf { continue }
        let next = frame.index + 1
        let bound = next < frame.page.count ? try frame.page.key(at: next) : frame.bound
        visited += 1
        let child = try transaction.page(inode.child)
        frames.append(Frame(page: child, least: inode.key, bound: bound))
      }
    } catch {
      // The check of the pages has already reported this error.
    }
  }

  /// Checks one key against its bounds.
  private mutating func check(
    _ inode: Inode,
    in frame: Frame,
    stack: @autoclosure () -> [PageID]
  ) {
    let key = inode.key
    let order = frame.least?.compare(key) ?? -1
    let isBelow = frame.index == 0 ? order > 0 : order >= 0
    let isAbove = frame.bound.map { key.compare($0) >= 0 } ?? false
    guard isBelow || isAbove else { return }
    let place = BoltFinding.Place(
      page: frame.page.isLeaf ? frame.page.id : inode.child,
      isLeaf: frame.page.isLeaf,
      index: frame.index,
      stack: stack()
    )
    if isBelow, let least = frame.least?.array {
      findings.append(
        frame.index == 0
          ? .firstKeyBelowSeparator(place, key: key.array, separator: least)
          : .keyNotAscending(place, key: key.array, previous: least)
      )
    }
    if isAbove, let next = frame.bound?.array {
      findings.append(.keyNotBelowNext(place, key: key.array, next: next))
    }
  }
}
