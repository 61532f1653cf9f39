internal import BoltFormat
internal import ByteCoding

// MARK: - Loading the freelist

extension Database {
  /// Reads the stored freelist, or finds the free pages if none is stored.
  func loadFreelist() throws(BoltStoreError) {
    let snapshot = Transaction(self, meta: meta, memory: memory, isWritable: false)
    defer { snapshot.end() }
    let ids = try snapshot.freePages()
    do throws(FreelistError) {
      try freelist.load(ids)
    } catch {
      throw .freelist(error)
    }
  }
}

extension Transaction {
  /// Returns the free pages of the snapshot, ascending: the stored freelist, or all unused pages.
  func freePages() throws(BoltStoreError) -> [PageID] {
    meta.freelist == .absent ? try unreachedPages() : try listedPages()
  }

  /// Number of pages of the snapshot that the file contains.
  var filePageCount: Int { Int(min(pageLimit, UInt64(file.count / pageByteCount))) }

  /// Returns the freelist in memory if it describes this snapshot, else the stored one.
  ///
  /// An open write transaction changes the list in memory, and older snapshots have other free
  /// pages.
  func knownFreePages() throws(BoltStoreError) -> [PageID] {
    if database.target != nil, database.writer == nil, meta.txid == database.meta.txid {
      return database.freelist.allIDs
    }
    return try freePages()
  }

  /// Reads the stored freelist.
  ///
  /// > Source: formats.md §5.4; bbolt `internal/freelist/shared.go`, `Read`.
  private func listedPages() throws(BoltStoreError) -> [PageID] {
    let (_, bytes) = try extent(of: meta.freelist)
    var ids: [PageID]
    do throws(BoltError) {
      ids = try FreelistPage.ids(in: bytes.span)
    } catch {
      throw .malformedPage(page: meta.freelist, error)
    }
    ids.sort()
    let pages = 2..<max(2, meta.highWaterMark.rawValue)
    for id in [ids.first, ids.last].compactMap({ $0 }) where !pages.contains(id.rawValue) {
      throw .wrongFreePage(page: id, expected: pages)
    }
    return ids
  }

  /// Visits every page in use and returns all others.
  ///
  /// > Source: formats.md §5.4; bbolt `db.go`, `freepages`.
  private func unreachedPages() throws(BoltStoreError) -> [PageID] {
    var reached = try reachedPages()
    reached.insert(0)
    reached.insert(1)
    return (2..<max(2, meta.highWaterMark.rawValue)).compactMap { number in
      reached.contains(number) ? nil : PageID(number)
    }
  }

  /// Visits every page of the root bucket and its nested buckets.
  ///
  /// Each page is visited once; a second reference to a page is an error, so the walk always ends.
  ///
  /// - Throws: ``BoltStoreError/pageReachedTwice(page:)``, or other damage found.
  /// - Complexity: O(*n*) in the items of all pages, without recursion.
  func reachedPages() throws(BoltStoreError) -> PageSet {
    var reached = PageSet(bound: UInt64(filePageCount))
    var pending = [meta.root]
    while let id = pending.popLast() {
      let page = try self.page(id)
      for number in id.rawValue...(id.rawValue + UInt64(page.overflow)) {
        guard reached.insert(number) else { throw .pageReachedTwice(page: PageID(number)) }
      }
      if page.isLeaf {
        try appendBuckets(in: page, to: &pending)
      } else {
        for index in 0..<page.count { pending.append(try page.inode(at: index).child) }
      }
    }
    return reached
  }

  /// Adds the root pages of the buckets on a leaf, including those in its inline buckets.
  private func appendBuckets(
    in page: Page,
    to pending: inout [PageID]
  ) throws(BoltStoreError) {
    var leaves = [page]
    while let leaf = leaves.popLast() {
      for index in 0..<leaf.count where leaf.isBucket(at: index) {
        let bucket = try Bucket(value: try leaf.inode(at: index).value, in: self)
        if let inline = bucket.inlinePage {
          leaves.append(inline)
        } else {
          pending.append(bucket.header.root)
        }
      }
    }
  }
}
