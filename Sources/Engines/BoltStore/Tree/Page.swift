internal import BoltFormat
internal import ByteCoding

/// A branch or leaf page of a snapshot.
///
/// Its bytes come from a file and are not trusted. Id, kind, item count and extent are checked when
/// the page is reached, the ranges of an item when it is read.
struct Page {
  /// All bytes of the page, including overflow pages.
  let bytes: Bytes
  /// Id of the page; zero for an inline bucket.
  let id: PageID
  /// Number of items.
  let count: Int
  /// Number of overflow pages.
  let overflow: UInt32
  /// Whether this is a leaf page; otherwise a branch page.
  let isLeaf: Bool

  /// A leaf without items that is not part of the file.
  static var empty: Page { Page() }

  private init() {
    bytes = .none
    id = 0
    count = 0
    overflow = 0
    isLeaf = true
  }

  /// Creates a page whose id and extent have been checked.
  ///
  /// - Throws: ``BoltStoreError/wrongPageKind(page:found:)`` or
  ///   ``BoltStoreError/malformedPage(page:_:)``.
  @inline(__always)
  init(_ id: PageID, overflow: UInt32, bytes: Bytes) throws(BoltStoreError) {
    let flags = PageFlags(rawValue: bytes.load(8))
    let isLeaf = flags.rawValue == PageFlags.leaf.rawValue
    guard isLeaf || flags.rawValue == PageFlags.branch.rawValue else {
      throw .wrongPageKind(page: id, found: flags)
    }
    let count = Int(bytes.load(10, as: UInt16.self))
    let room = (bytes.count &- PageLayout.headerByteCount) / PageLayout.elementByteCount
    guard count <= room else {
      let error = BoltError.elementTableTooLong(at: 10, expected: room, found: count)
      throw .malformedPage(page: id, error)
    }
    self.bytes = bytes
    self.id = id
    self.count = count
    self.overflow = overflow
    self.isLeaf = isLeaf
  }

  /// Creates the page of an inline bucket.
  ///
  /// - Throws: ``BoltStoreError/malformedPage(page:_:)`` with page id zero.
  init(inlineIn value: Bytes) throws(BoltStoreError) {
    do throws(BoltError) {
      let range = try BucketHeader.inlinePage(in: value.span)
      let bytes = value.slice(range)
      self.bytes = bytes
      id = 0
      count = try LeafPage.count(in: bytes.span)
      overflow = 0
      isLeaf = true
    } catch {
      throw .malformedPage(page: 0, error)
    }
  }
}

extension Page {
  /// Reads an item.
  ///
  /// - Precondition: `index` is below `count`, which was checked when the page was reached.
  /// - Throws: ``BoltStoreError/malformedPage(page:_:)``.
  /// - Complexity: O(1)
  @inline(__always)
  func inode(at index: Int) throws(BoltStoreError) -> Inode {
    assert(index >= 0 && index < count, "item \(index) of \(count)")
    let entry = PageLayout.headerByteCount &+ index &* PageLayout.elementByteCount
    // All fields are 32 bits wide, so no sum below can overflow.
    let field = isLeaf ? entry &+ 4 : entry
    let start = entry &+ Int(bytes.load(field, as: UInt32.self))
    let keyCount = Int(bytes.load(field &+ 4, as: UInt32.self))
    let valueCount = isLeaf ? Int(bytes.load(entry &+ 12, as: UInt32.self)) : 0
    let tableEnd = PageLayout.headerByteCount &+ count &* PageLayout.elementByteCount
    guard start >= tableEnd, start &+ keyCount &+ valueCount <= bytes.count else {
      throw fault(at: index)
    }
    let key = Bytes(address: bytes.address &+ UInt(bitPattern: start), count: keyCount)
    guard isLeaf else {
      return Inode(key: key, child: PageID(bytes.load(entry &+ 8)))
    }
    let value = Bytes(address: key.address &+ UInt(bitPattern: keyCount), count: valueCount)
    return Inode(key: key, value: value, flags: bytes.load(entry))
  }

  /// Reads the child of a branch item; does not check the item's ranges.
  @inline(__always)
  func child(at index: Int) -> PageID {
    assert(index >= 0 && index < count, "item \(index) of \(count)")
    return PageID(
      bytes.load(PageLayout.headerByteCount &+ index &* PageLayout.elementByteCount &+ 8)
    )
  }

  /// Whether an item of a leaf is a bucket; does not check the item's ranges.
  @inline(__always)
  func isBucket(at index: Int) -> Bool {
    let entry = PageLayout.headerByteCount &+ index &* PageLayout.elementByteCount
    return bytes.load(entry, as: UInt32.self) & Inode.bucketFlag != 0
  }

  /// Reads the key of an item.
  @inline(__always)
  func key(at index: Int) throws(BoltStoreError) -> Bytes {
    assert(index >= 0 && index < count, "item \(index) of \(count)")
    let entry = PageLayout.headerByteCount &+ index &* PageLayout.elementByteCount
    let field = isLeaf ? entry &+ 4 : entry
    let start = entry &+ Int(bytes.load(field, as: UInt32.self))
    let keyCount = Int(bytes.load(field &+ 4, as: UInt32.self))
    let tableEnd = PageLayout.headerByteCount &+ count &* PageLayout.elementByteCount
    guard start >= tableEnd, start &+ keyCount <= bytes.count else { throw fault(at: index) }
    return Bytes(address: bytes.address &+ UInt(bitPattern: start), count: keyCount)
  }

  /// Finds the first item whose key is not below a key.
  ///
  /// - Returns: The index of the item, or the number of items if there is none; and whether its key
  ///   is equal.
  /// - Complexity: O(log *n*)
  @inline(__always)
  func lowerBound(_ key: Bytes) throws(BoltStoreError) -> (index: Int, isExact: Bool) {
    try lowerBound(key, from: 0, to: count)
  }

  /// Does the same, but begins at an item, and goes on from there in steps that double.
  ///
  /// - Precondition: `guess` is nil or below `count`.
  /// - Complexity: O(log *n*) in the distance from the guess
  @inline(__always)
  func lowerBound(
    _ key: Bytes,
    near guess: Int?
  ) throws(BoltStoreError) -> (index: Int, isExact: Bool) {
    var (low, high) = (0, count)
    if var index = guess {
      if !isLeaf { prefetchSeparators(near: index, keyByteCount: key.count) }
      var step = 1
      while low <= index, index < high {
        let order = try self.key(at: index).compare(key)
        if order == 0 { return (index, true) }
        if order < 0 {
          (low, index) = (index &+ 1, index &+ step)
        } else {
          (high, index) = (index, index &- step)
        }
        step &*= 2
      }
    }
    return try lowerBound(key, from: low, to: high)
  }

  /// Prefetches the elements around a branch item, and their keys if all have the same length.
  @inline(__always)
  private func prefetchSeparators(near index: Int, keyByteCount: Int) {
    let element = PageLayout.headerByteCount &+ index &* PageLayout.elementByteCount
    let tableEnd = PageLayout.headerByteCount &+ count &* PageLayout.elementByteCount
    let line = Bytes.cacheLineByteCount
    bytes.prefetch(from: element &- line, byteCount: 3 * line)
    bytes.prefetch(from: tableEnd &+ index &* keyByteCount &- line, byteCount: 3 * line)
  }

  /// Searches a range of the items by halving it.
  @inline(__always)
  private func lowerBound(
    _ key: Bytes,
    from start: Int,
    to end: Int
  ) throws(BoltStoreError) -> (index: Int, isExact: Bool) {
    var (low, high) = (start, end)
    while low < high {
      let middle = (low &+ high) >> 1
      let order = try self.key(at: middle).compare(key)
      if order == 0 { return (middle, true) }
      if order < 0 { low = middle &+ 1 } else { high = middle }
    }
    return (low, false)
  }

  /// Returns the index of the child that a key belongs to: the last with a separator not above it.
  ///
  /// - Throws: ``BoltStoreError/emptyPage(page:)``, or the error in a separator.
  @inline(__always)
  func childIndex(_ key: Bytes) throws(BoltStoreError) -> Int {
    let (index, isExact) = try lowerBound(key)
    if isExact || index == 0 && count > 0 { return index }
    guard index > 0 else { throw .emptyPage(page: id) }
    return index &- 1
  }

  /// Returns the decoder's error for a damaged item.
  @inline(never)
  private func fault(at index: Int) -> BoltStoreError {
    do throws(BoltError) {
      if isLeaf {
        _ = try LeafPage.element(index, in: bytes.span)
      } else {
        _ = try BranchPage.element(index, in: bytes.span)
      }
    } catch {
      return .malformedPage(page: id, error)
    }
    preconditionFailure("item \(index) of page \(id) is invalid here but valid for its decoder")
  }
}

/// Sizes of the page format, copied here for speed.
///
/// They equal `PageHeader.byteCount` and `ElementTable.elementByteCount`, which a test checks.
/// Those are calls to another module, which cost 10 ns per level of the tree.
enum PageLayout {
  /// Size of the page header in bytes.
  static var headerByteCount: Int { 16 }
  /// Size of an element in the table after the header, in bytes.
  static var elementByteCount: Int { 16 }
}
