internal import BoltFormat
internal import ByteCoding

// MARK: - Reading pages

extension Transaction {
  /// Reads a branch or leaf page.
  ///
  /// - Parameter id: Id of the page; comes from the file, so nothing about it is trusted.
  /// - Returns: A page whose items can be read.
  /// - Throws: The error in the id, the header or the extent of the page.
  /// - Complexity: O(1)
  ///
  /// > Source: formats.md §5.1; bbolt `db.go`, `page`.
  @inline(__always)
  func page(_ id: PageID) throws(BoltStoreError) -> Page {
    let (overflow, bytes) = try extent(of: id)
    return try Page(id, overflow: overflow, bytes: bytes)
  }

  /// Returns the bytes of a page of any kind, after checking its id and extent.
  @inline(__always)
  func extent(of id: PageID) throws(BoltStoreError) -> (overflow: UInt32, bytes: Bytes) {
    // Opening the database limits the high-water mark, so offsets below it cannot overflow.
    guard id.rawValue >= 2, id.rawValue < pageLimit else { throw outOfBounds(id, overflow: 0) }
    let start = Int(truncatingIfNeeded: id.rawValue) &* pageByteCount
    guard start &+ pageByteCount <= file.count else {
      throw .pagePastEnd(page: id, expected: start &+ pageByteCount, found: file.count)
    }
    let found = PageID(rawValue: file.load(start))
    guard found.rawValue == id.rawValue else { throw .wrongPageID(page: id, found: found) }
    let overflow: UInt32 = file.load(start &+ 12)
    var byteCount = pageByteCount
    if overflow > 0 {
      guard id.rawValue &+ UInt64(overflow) < pageLimit else {
        throw outOfBounds(id, overflow: overflow)
      }
      byteCount = (Int(overflow) &+ 1) &* pageByteCount
      guard start &+ byteCount <= file.count else {
        throw .pagePastEnd(page: id, expected: start &+ byteCount, found: file.count)
      }
    }
    let address = file.address &+ UInt(bitPattern: start)
    return (overflow, Bytes(address: address, count: byteCount))
  }

  /// Returns the bytes of a page without reading them, to prefetch them; empty if there are none.
  @inline(__always)
  func uncheckedPage(_ id: PageID) -> Bytes {
    let start = Int(truncatingIfNeeded: id.rawValue) &* pageByteCount
    guard id.rawValue < pageLimit, start &+ pageByteCount <= file.count else { return .none }
    return Bytes(address: file.address &+ UInt(bitPattern: start), count: pageByteCount)
  }

  @inline(never)
  private func outOfBounds(_ id: PageID, overflow: UInt32) -> BoltStoreError {
    let pages = 2..<max(2, pageLimit)
    return .pageOutOfBounds(page: id, expected: pages, overflow: overflow)
  }
}

// MARK: - Allocating and freeing pages

extension Transaction {
  /// Allocates consecutive pages: free ones, or new ones at the high-water mark.
  ///
  /// - Returns: Memory for the pages, which the commit will write.
  ///
  /// > Source: formats.md §5.12; bbolt `db.go`, `allocate`.
  func allocate(_ count: Int) throws(BoltStoreError) -> PageImage {
    let id: PageID
    if let free = database.freelist.allocate(count, for: meta.txid) {
      id = free
    } else {
      id = meta.highWaterMark
      let (end, isTooFar) = id.rawValue.addingReportingOverflow(UInt64(count))
      let limit = UInt64(Database.byteCountMax / pageByteCount)
      guard !isTooFar, end <= limit else {
        throw .pageOutOfBounds(page: id, expected: 2..<limit, overflow: UInt32(count - 1))
      }
      meta.highWaterMark = PageID(end)
      database.reserveMap(byteCount: (Int(end) + 1) * pageByteCount)
    }
    let byteCount = count * pageByteCount
    let image = PageImage(
      id: id,
      bytes: Bytes(address: pageArena.allocate(byteCount), count: byteCount)
    )
    dirty.append(image)
    counters.pageCount += count
    counters.pageByteCount += byteCount
    return image
  }

  /// Frees a page, which can be reused when no open snapshot needs it any more.
  ///
  /// - Throws: ``BoltStoreError/freelist(_:)``.
  func free(_ id: PageID, overflow: UInt32) throws(BoltStoreError) {
    do throws(FreelistError) {
      try database.freelist.free(id, overflow: overflow, by: meta.txid)
    } catch {
      throw .freelist(error)
    }
  }
}
