internal import BoltFormat

/// Page usage of a bucket and all its nested buckets.
///
/// > Source: bbolt `bucket.go`, `BucketStats`.
package struct BucketStatistics: Equatable, Sendable {
  /// Number of branch pages, without overflow pages.
  package var branchPageCount = 0
  /// Number of overflow pages of branches.
  package var branchOverflowCount = 0
  /// Number of leaf pages, without overflow pages.
  package var leafPageCount = 0
  /// Number of overflow pages of leaves.
  package var leafOverflowCount = 0
  /// Number of items on leaves, including nested buckets.
  package var keyCount = 0
  /// Number of levels of the tree plus those of the deepest nested bucket.
  package var depth = 0
  /// Bytes of all branch pages.
  package var branchAllocatedByteCount = 0
  /// Used bytes of branch pages.
  package var branchUsedByteCount = 0
  /// Bytes of all leaf pages.
  package var leafAllocatedByteCount = 0
  /// Used bytes of leaf pages.
  package var leafUsedByteCount = 0
  /// Number of buckets, including this one.
  package var bucketCount = 0
  /// Number of inline buckets.
  package var inlineBucketCount = 0
  /// Used bytes of inline buckets; the leaves that contain them also count these bytes.
  package var inlineUsedByteCount = 0

  /// Creates counters at zero.
  package init() {}

  /// Adds other counters, except that the larger depth is kept.
  static func += (left: inout Self, right: Self) {
    left.branchPageCount += right.branchPageCount
    left.branchOverflowCount += right.branchOverflowCount
    left.leafPageCount += right.leafPageCount
    left.leafOverflowCount += right.leafOverflowCount
    left.keyCount += right.keyCount
    left.depth = max(left.depth, right.depth)
    left.branchAllocatedByteCount += right.branchAllocatedByteCount
    left.branchUsedByteCount += right.branchUsedByteCount
    left.leafAllocatedByteCount += right.leafAllocatedByteCount
    left.leafUsedByteCount += right.leafUsedByteCount
    left.bucketCount += right.bucketCount
    left.inlineBucketCount += right.inlineBucketCount
    left.inlineUsedByteCount += right.inlineUsedByteCount
  }
}

// MARK: - Statistics

extension Bucket {
  /// Counts the pages of the bucket and its nested buckets, without changes of this transaction.
  ///
  /// - Throws: ``BoltStoreError/pageReachedTwice(page:)``, or other damage found.
  /// - Complexity: O(*n*) in the pages, without recursion.
  ///
  /// > Source: bbolt `bucket.go`, `Stats`.
  package func statistics() throws(BoltStoreError) -> BucketStatistics {
    try requireOpen()
    var seen = PageSet(bound: UInt64(transaction.filePageCount))
    var frames = [StatisticsFrame()]
    try count(self, in: &frames[0], &seen)
    while true {
      if let inside = frames[frames.count - 1].inside.popLast() {
        guard frames.count <= BoltLimits.bucketDepthMax else {
          throw .bucketsTooDeep(limit: BoltLimits.bucketDepthMax)
        }
        var frame = StatisticsFrame()
        try count(inside, in: &frame, &seen)
        frames.append(frame)
        continue
      }
      let done = frames.removeLast().total
      guard !frames.isEmpty else { return done }
      frames[frames.count - 1].insideTotal += done
    }
  }

  /// A bucket whose pages were counted, and its nested buckets that still have to be counted.
  private struct StatisticsFrame {
    var own = BucketStatistics()
    var inside: [Bucket] = []
    var insideTotal = BucketStatistics()

    var total: BucketStatistics {
      var total = own
      total.depth += insideTotal.depth
      total += insideTotal
      return total
    }
  }

  /// Counts the pages of one bucket and lists its nested buckets.
  private func count(
    _ bucket: Bucket,
    in frame: inout StatisticsFrame,
    _ seen: inout PageSet
  ) throws(BoltStoreError) {
    frame.own.bucketCount = 1
    if let page = bucket.inlinePage {
      frame.own.inlineBucketCount = 1
      frame.own.keyCount = page.count
      frame.own.inlineUsedByteCount = try page.usedByteCount
      frame.own.depth = 1
      return
    }
    guard bucket.header.root.rawValue != 0 else { return }
    var pending = [(id: bucket.header.root, depth: 1)]
    while let (id, depth) = pending.popLast() {
      let page = try transaction.page(id)
      guard seen.insert(id.rawValue) else { throw .pageReachedTwice(page: id) }
      frame.own.depth = max(frame.own.depth, depth)
      try add(page, to: &frame)
      if page.isLeaf { continue }
      for index in 0..<page.count {
        pending.append((try page.inode(at: index).child, depth + 1))
      }
    }
  }

  /// Counts one page.
  private func add(_ page: Page, to frame: inout StatisticsFrame) throws(BoltStoreError) {
    let allocated = (Int(page.overflow) + 1) * transaction.pageByteCount
    if page.isLeaf {
      frame.own.leafPageCount += 1
      frame.own.leafOverflowCount += Int(page.overflow)
      frame.own.leafAllocatedByteCount += allocated
      frame.own.leafUsedByteCount += try page.usedByteCount
      frame.own.keyCount += page.count
      for index in 0..<page.count where page.isBucket(at: index) {
        frame.inside.append(try Bucket(value: try page.inode(at: index).value, in: transaction))
      }
    } else {
      frame.own.branchPageCount += 1
      frame.own.branchOverflowCount += Int(page.overflow)
      frame.own.branchAllocatedByteCount += allocated
      frame.own.branchUsedByteCount += try page.usedByteCount
    }
  }
}

extension Page {
  /// Number of bytes up to the end of the last item.
  fileprivate var usedByteCount: Int {
    get throws(BoltStoreError) {
      guard count > 0 else { return PageLayout.headerByteCount }
      let last = try inode(at: count - 1)
      let end = isLeaf ? last.value.count > 0 ? last.value.end : last.key.end : last.key.end
      return Int(bitPattern: end &- bytes.address)
    }
  }
}
