import BoltStore
import Environment
import TestRunning
import Testing

/// Trees with the same shape as upstream's: formats.md §5.10, §5.11 and §5.5.
@Suite(.deadline)
struct ShapeTests {
  /// An item of 108 bytes; a page of 4096 bytes holds 37 of them, and is half full with 18.
  private let item = value(itemByteCount: 108)

  private func putAll(_ numbers: Range<Int>, _ bucket: Bucket) throws {
    for number in numbers { try bucket.put(item, for: key(number)) }
  }

  // MARK: Split

  @Test func `a page is split only when it is full`() throws {
    let bench = try Bench()
    // 16 + 37 × 108 = 4012 bytes, one more item makes 4120.
    try bench.update { try putAll(0..<37, $0) }
    #expect(try bench.leafCounts == [37])
    try bench.update { try putAll(37..<38, $0) }
    #expect(try bench.leafCounts == [18, 20])
  }

  @Test func `a page that is exactly full is split`() throws {
    let bench = try Bench()
    // 16 + 40 × 102 = 4096.
    try bench.update { bucket in
      for number in 0..<40 { try bucket.put(value(itemByteCount: 102), for: key(number)) }
    }
    #expect(try bench.leafCounts == [19, 21])
  }

  @Test(arguments: [(0.5, [18, 18, 18, 18, 28]), (0.9, [33, 33, 34]), (1.0, [37, 37, 26])])
  func `leaves are filled to the fill percent, the rest stays whole`(
    fillPercent: Double,
    expected: [Int]
  ) throws {
    let bench = try Bench()
    try bench.update(fillPercent: fillPercent) { try putAll(0..<100, $0) }
    #expect(try bench.leafCounts == expected)
  }

  @Test func `a fill percent out of bounds is that at the bound`() throws {
    let low = try Bench()
    let lowest = try Bench()
    try low.update(fillPercent: 0) { try putAll(0..<100, $0) }
    try lowest.update(fillPercent: 0.1) { try putAll(0..<100, $0) }
    #expect(try low.leafCounts == lowest.leafCounts)
    let high = try Bench()
    try high.update(fillPercent: 7) { try putAll(0..<100, $0) }
    #expect(try high.leafCounts == [37, 37, 26])
  }

  @Test func `a leaf of four items overflows rather than being split`() throws {
    let bench = try Bench()
    try bench.update { bucket in
      for number in 0..<4 { try bucket.put(value(itemByteCount: 3000), for: key(number)) }
    }
    #expect(try bench.tree.leafCounts == [4])
    // 16 + 4 × 3000 bytes need three pages.
    #expect(try bench.tree.leafOverflows == [2])
  }

  @Test func `five large items become a page of two and one of three`() throws {
    let bench = try Bench()
    try bench.update { bucket in
      for number in 0..<5 { try bucket.put(value(itemByteCount: 3000), for: key(number)) }
    }
    #expect(try bench.tree.leafCounts == [2, 3])
    #expect(try bench.tree.leafOverflows == [1, 2])
  }

  @Test func `a split leaves three items where the large ones come last`() throws {
    let bench = try Bench()
    try bench.update { bucket in
      for number in 0..<4 { try bucket.put([], for: key(number)) }
      for number in 4..<6 { try bucket.put(value(itemByteCount: 4000), for: key(number)) }
    }
    #expect(try bench.tree.leafCounts == [3, 3])
  }

  @Test func `branches are split like leaves`() throws {
    let bench = try Bench { $0.pageByteCount = 512 }
    try bench.update { try putAll(0..<200, $0) }
    // The threshold is 256 bytes: two items per leaf, and (256 - 16) / 24 = 10 separators per
    // branch.
    let tree = try bench.tree
    #expect(tree.depth == 3)
    #expect(tree.leafCounts.dropLast().allSatisfy { $0 == 2 })
    guard case .branch(_, _, let middle) = tree, case .branch(_, _, let lower)? = middle.first
    else {
      Issue.record("no branch at the top")
      return
    }
    #expect(lower.count == 10)
  }

  @Test func `the order of puts in a transaction does not matter`() throws {
    let upward = try Bench()
    let downward = try Bench()
    try upward.update { try putAll(0..<200, $0) }
    try downward.update { bucket in
      for number in (0..<200).reversed() { try bucket.put(item, for: key(number)) }
    }
    #expect(try FileShape(upward.files) == FileShape(downward.files))
  }

  @Test func `a separator is the first key of what is below it`() throws {
    let bench = try Bench()
    try bench.update { try putAll(100..<200, $0) }
    try bench.update { try putAll(0..<10, $0) }
    try bench.update { try $0.delete(key(118)) }
    guard case .branch(let keys, _, let children) = try bench.tree else {
      Issue.record("no branch at the top")
      return
    }
    for (separator, child) in zip(keys, children) {
      guard case .leaf(let keys, _) = child else { continue }
      #expect(keys.first == separator)
    }
    #expect(keys.first == key(0))
  }

  // MARK: Rebalance

  @Test func `a small leaf goes to its left neighbor, the first to its right one`() throws {
    let bench = try Bench()
    try bench.update { try putAll(0..<100, $0) }
    #expect(try bench.leafCounts == [18, 18, 18, 18, 28])
    // A leaf with 16 + 10 × 108 = 1096 bytes stays, one with 988 is merged.
    try bench.update { bucket in for number in 36..<44 { try bucket.delete(key(number)) } }
    #expect(try bench.leafCounts == [18, 18, 10, 18, 28])
    try bench.update { try $0.delete(key(44)) }
    #expect(try bench.leafCounts == [18, 27, 18, 28])
    try bench.update { bucket in for number in 0..<9 { try bucket.delete(key(number)) } }
    #expect(try bench.leafCounts == [36, 18, 28])
  }

  @Test func `a leaf with a quarter of its bytes is merged, with one byte more it stays`() throws {
    for (last, expected) in [(112, [27, 18]), (113, [18, 9, 18])] {
      let bench = try Bench()
      try bench.update { bucket in
        for number in 0..<38 { try bucket.put(value(itemByteCount: 112), for: key(number)) }
      }
      try bench.update { bucket in
        for number in 38..<56 { try bucket.put(value(itemByteCount: 112), for: key(number)) }
      }
      #expect(try bench.leafCounts == [18, 18, 20])
      // The second leaf has 16 + 9 × 112 = 1024 bytes left.
      try bench.update { bucket in
        for number in 18..<27 { try bucket.delete(key(number)) }
        for number in 54..<56 { try bucket.delete(key(number)) }
        try bucket.put(value(itemByteCount: last), for: key(27))
      }
      #expect(try bench.leafCounts == expected)
    }
  }

  @Test func `releases differ in when a page is small`() throws {
    // With a fill percent of 0.9, the limit in 1.4 is 1843 bytes: 16 items of 108 bytes are merged,
    // 17 are not.
    for (release, expected) in [(BoltRelease.v1_3_7, [33, 16, 33, 34]), (.v1_4, [49, 33, 34])] {
      let bench = try Bench { $0.release = release }
      try bench.update(fillPercent: 0.9) { try putAll(0..<133, $0) }
      #expect(try bench.leafCounts == [33, 33, 33, 34])
      try bench.update(fillPercent: 0.9) { bucket in
        for number in 33..<49 { try bucket.delete(key(number)) }
      }
      #expect(try bench.leafCounts == [33, 17, 33, 34], "\(release)")
      try bench.update(fillPercent: 0.9) { try $0.delete(key(49)) }
      // In 1.4 the two leaves are merged into one of 49 items, which is too large and is split
      // again.
      #expect(try bench.leafCounts == (release == .v1_4 ? [33, 16, 33, 34] : expected))
    }
  }

  @Test func `a root with one child becomes that child`() throws {
    let bench = try Bench()
    try bench.update { try putAll(0..<40, $0) }
    #expect(try bench.tree.depth == 2)
    try bench.update { bucket in for number in 0..<40 { try bucket.delete(key(number)) } }
    #expect(try bench.tree.depth == 1)
    #expect(try FileShape(bench.files).inline["/bucket"] == [])
  }

  @Test func `emptied leaves vanish, and their parents shrink with them`() throws {
    let bench = try Bench { $0.pageByteCount = 512 }
    try bench.update { try putAll(0..<200, $0) }
    try bench.update { bucket in for number in 0..<190 { try bucket.delete(key(number)) } }
    let tree = try bench.tree
    #expect(tree.leafCounts.reduce(0, +) == 10)
    #expect(tree.depth == 2)
  }

  // MARK: Inline buckets

  @Test func `a bucket is inline up to a quarter of a page`() throws {
    for (last, isInline) in [(112, true), (113, false)] {
      let bench = try Bench()
      try bench.update { bucket in
        let inside = try bucket.createBucket(Array("in".utf8))
        for number in 0..<8 { try inside.put(value(itemByteCount: 112), for: key(number)) }
        try inside.put(value(itemByteCount: last), for: key(8))
      }
      let shape = try FileShape(bench.files)
      #expect((shape.inline["/bucket/in"] != nil) == isInline)
      #expect((shape.trees["/bucket/in"] != nil) != isInline)
    }
  }

  @Test func `a bucket with a bucket inside has pages, and is inline again without it`() throws {
    let bench = try Bench()
    let name = Array("in".utf8)
    try bench.update { bucket in
      let inside = try bucket.createBucket(name)
      try inside.setSequence(7)
      _ = try inside.createBucket(name)
    }
    var shape = try FileShape(bench.files)
    #expect(shape.trees["/bucket/in"]?.leafCounts == [1])
    #expect(shape.inline["/bucket/in/in"] == [])
    try bench.update { bucket in
      try #require(try bucket.bucket(named: name)).deleteBucket(name)
    }
    shape = try FileShape(bench.files)
    #expect(shape.inline["/bucket/in"] == [])
    #expect(shape.sequences["/bucket/in"] == 7)
  }

  @Test func `what was only looked at is not written`() throws {
    let bench = try Bench()
    try bench.update { try putAll(0..<100, $0) }
    let root = try bench.database.view { (transaction) throws(BoltStoreError) in
      try transaction.bucket(named: Bench.name)?.rootPage
    }
    try bench.update { bucket in
      #expect(try bucket.value(for: key(50)) == item)
      try bucket.delete(key(500))
      var cursor = try bucket.cursor()
      while try cursor.isOnItem ? cursor.next() : cursor.first() {}
    }
    let after = try bench.database.view { (transaction) throws(BoltStoreError) in
      try transaction.bucket(named: Bench.name)?.rootPage
    }
    #expect(root == after)
  }
}
