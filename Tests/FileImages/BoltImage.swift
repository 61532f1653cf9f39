package import BoltFormat

/// A description of a small database file, for tests and for the recipes of damaged fixtures.
///
/// ``encoded()`` writes the file as a single transaction of bbolt would. Pages 0 and 1 are the meta
/// pages. After them come the freelist if it is stored, the trees of the buckets, the free pages,
/// and pages past the high-water mark.
///
///     let image = BoltImage(buckets: [.init("meta", [("consistent_index", index)])])
///     let bytes = image.encoded()
package struct BoltImage: Sendable {
  /// Whether the freelist is stored in the file.
  package enum FreelistStorage: Sendable {
    /// The freelist is stored on a page, the default of bbolt.
    case stored
    /// The freelist is not stored but rebuilt when the file is opened, the setting of etcd.
    case absent
  }

  /// Page size in bytes; a power of two from 512 to 65536.
  package var pageByteCount: Int
  /// Top-level buckets, in any order.
  package var buckets: [Bucket]
  /// Transaction ID of the active meta; the other meta has the previous ID and the same content.
  package var txid: UInt64
  /// Whether the freelist is stored.
  package var freelist: FreelistStorage
  /// Fraction of a page that is filled before the next page is started, from 0.1 to 1.
  package var fillPercent: Double
  /// Items of leaf pages that are now free: old data of previous transactions.
  package var freeLeaves: [[LeafItem]] = []
  /// Number of further free pages, which contain only zeros.
  package var zeroPageCount = 0
  /// Number of zero pages past the high-water mark, to which bbolt since 1.3.7 grows its files.
  package var pageCountPastHighWaterMark = 0

  /// Creates a description.
  package init(
    pageByteCount: Int = PageSize.byteCountDefault,
    buckets: [Bucket] = [],
    txid: UInt64 = 16,
    freelist: FreelistStorage = .absent,
    fillPercent: Double = 0.5
  ) {
    precondition(PageSize.isSupported(pageByteCount), "page size \(pageByteCount)")
    self.pageByteCount = pageByteCount
    self.buckets = buckets
    self.txid = txid
    self.freelist = freelist
    self.fillPercent = fillPercent
  }
}

extension BoltImage {
  /// A bucket with its keys, values and nested buckets.
  package struct Bucket: Sendable {
    /// Whether the bucket is inline, or has its own pages.
    package enum Storage: Sendable {
      /// The bucket is inline if bbolt would make it inline.
      case automatic
      /// The bucket is inline, even if it is large.
      case inline
      /// The bucket has its own pages, even if it is small.
      case pages
    }

    /// Name of the bucket.
    package var name: [UInt8]
    /// Keys and values, in any order.
    package var pairs: [(key: [UInt8], value: [UInt8])]
    /// Nested buckets, in any order.
    package var buckets: [Bucket]
    /// Sequence number of the bucket.
    package var sequence: UInt64
    /// Whether the bucket is inline.
    package var storage: Storage

    /// Creates a bucket whose name and keys are bytes.
    package init(
      name: [UInt8],
      pairs: [(key: [UInt8], value: [UInt8])] = [],
      buckets: [Bucket] = [],
      sequence: UInt64 = 0,
      storage: Storage = .automatic
    ) {
      self.name = name
      self.pairs = pairs
      self.buckets = buckets
      self.sequence = sequence
      self.storage = storage
    }

    /// Creates a bucket whose name and keys are strings.
    package init(
      _ name: String,
      _ pairs: [(key: String, value: [UInt8])] = [],
      buckets: [Bucket] = [],
      sequence: UInt64 = 0,
      storage: Storage = .automatic
    ) {
      self.init(
        name: Array(name.utf8),
        pairs: pairs.map { (Array($0.key.utf8), $0.value) },
        buckets: buckets,
        sequence: sequence,
        storage: storage
      )
    }
  }
}

extension BoltImage {
  /// Encodes the database file.
  ///
  /// - Returns: A file that passes `bbolt check`, unless a key occurs twice, or a bucket with
  ///   nested buckets has the storage `inline`.
  /// - Complexity: O(*n* log *n*) in the number of pairs. The recursion is as deep as the buckets
  ///   are nested; for very deep nesting, use ``bucketChain(depth:pageByteCount:)``.
  package func encoded() -> [UInt8] {
    let freeCount = unreachedPageCount + zeroPageCount
    let listPageCount =
      freelist == .stored
      ? FreelistPage.pageCount(idCount: freeCount, pageByteCount: pageByteCount) : 0
    var spill = BoltImageSpill(
      pageByteCount: pageByteCount,
      fillPercent: fillPercent,
      first: 2 + listPageCount
    )
    let root = spill.root(of: spill.items(of: buckets, pairs: []))
    let firstFree = spill.next
    for items in freeLeaves { _ = spill.leaf(items) }
    let highWaterMark = spill.next + zeroPageCount
    let list: PageID = freelist == .stored ? 2 : .absent

    var file: [UInt8] = []
    file.reserveCapacity((highWaterMark + pageCountPastHighWaterMark) * pageByteCount)
    for id in [UInt64(0), 1] {
      let meta = Meta(
        pageByteCount: pageByteCount,
        root: root,
        freelist: list,
        highWaterMark: PageID(UInt64(highWaterMark)),
        txid: txid % 2 == id ? txid : txid == 0 ? 1 : txid - 1
      )
      file += meta.encodedPage(id: PageID(id), pageByteCount: pageByteCount)
    }
    if freelist == .stored {
      let ids = (firstFree..<highWaterMark).map { PageID(UInt64($0)) }
      file += FreelistPage.encoded(ids, id: list, overflow: UInt32(listPageCount - 1))
      file += [UInt8](repeating: 0, count: (2 + listPageCount) * pageByteCount - file.count)
    }
    file += spill.bytes
    let emptyPageCount = zeroPageCount + pageCountPastHighWaterMark
    file += [UInt8](repeating: 0, count: emptyPageCount * pageByteCount)
    return file
  }

  /// Encodes a file with a chain of nested buckets, which can be too deep for recursive code.
  ///
  /// Every bucket has one page with a single item, the nested bucket `b`. The innermost bucket is
  /// empty.
  ///
  /// - Complexity: O(*depth*), without recursion.
  package static func bucketChain(
    depth: Int,
    pageByteCount: Int = PageSize.byteCountMin
  ) -> [UInt8] {
    let first: UInt64 = 2
    var image = BoltImageSpill(pageByteCount: pageByteCount, fillPercent: 1, first: Int(first))
    for level in 0..<depth {
      let below = BucketHeader(root: PageID(first + UInt64(level) + 1)).encoded()
      let item = LeafItem(flags: LeafElement.bucketFlag, key: [UInt8(ascii: "b")], value: below)
      _ = image.leaf([item])
    }
    _ = image.leaf([])
    let end = PageID(UInt64(image.next))
    let metas = [UInt64(0), 1].map { id in
      Meta(
        pageByteCount: pageByteCount,
        root: PageID(first),
        freelist: .absent,
        highWaterMark: end,
        txid: id + 2
      ).encodedPage(id: PageID(id), pageByteCount: pageByteCount)
    }
    return metas[0] + metas[1] + image.bytes
  }

  private var unreachedPageCount: Int {
    freeLeaves.reduce(0) { count, items in
      let used = items.reduce(PageHeader.byteCount) { $0 + $1.byteCount }
      return count + (used + pageByteCount - 1) / pageByteCount
    }
  }
}
