package import BoltFormat
internal import ByteCoding
package import Environment

/// Place of a bucket's items.
package enum BoltTree: Sendable {
  /// The items are in the tree with this root page.
  case page(PageID)
  /// The items are in this page image, copied from the bucket's value.
  case inline(BoltPage)
}

/// An event of a walk, in key order.
package enum BoltEvent: Sendable {
  /// A branch or leaf page; the root has depth 1.
  case page(BoltPage, depth: Int)
  /// An item of the last leaf page.
  case item(BoltPage, position: Int, LeafElement)
  /// Damage; the walk continues with the rest.
  case damage(BoltDamage)
}

extension BoltBrowser {
  /// Returns the pages of a cached leaf, so that the walk skips them; nil to read the page.
  ///
  /// It must return nil if one of those pages was already visited.
  package typealias Pass = (PageID, _ depth: Int, _ seen: PageSet) -> Range<UInt64>?

  /// Walks the items of one bucket in key order.
  ///
  /// This is the descent for whoever needs a key, a range, or pairs one after the other. `BoltWalk`
  /// in DataDirCheck reads whole buckets in file order and on all cores, which is faster, but must
  /// know all leaves before it reads the first.
  ///
  /// Inner buckets are items, and their contents are not read.
  ///
  /// - Parameters:
  ///   - tree: Place of the bucket's items.
  ///   - lowerBound: The lowest key; lower items are skipped, as are pages that have only lower
  ///     ones.
  ///   - bucket: Printable path of the bucket, for damage.
  ///   - seen: Pages that were read so far; a second reference to a page is damage and is not
  ///     followed.
  ///   - pass: Called before a page is read; a leaf that it skips produces no events.
  ///   - body: Called with each event; returns false to stop.
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*) in the pages and items; keeps a few pages and a stack of page numbers
  package func walk(
    _ tree: BoltTree,
    from lowerBound: [UInt8] = [],
    bucket: String,
    seen: inout PageSet,
    passing pass: Pass = { _, _, _ in nil },
    _ body: (BoltEvent) -> Bool
  ) throws(FileError) {
    switch tree {
    case .inline(var page):
      if let damage = page.mendCount(bucket: bucket), !body(.damage(damage)) { return }
      guard body(.page(page, depth: 1)) else { return }
      _ = walkLeaf(page, from: lowerBound, bucket: bucket, body)
    case .page(let root):
      try walkPages(root, from: lowerBound, bucket: bucket, seen: &seen, pass, body)
    }
  }

  /// Walks one bucket by itself, from a key on; a bucket with a damaged value has no events.
  package func walk(_ bucket: BoltBucket, from key: [UInt8] = [], _ body: (BoltEvent) -> Bool)
    throws(FileError)
  {
    guard let tree = bucket.tree else { return }
    var seen = freshPageSet()
    try walk(tree, from: key, bucket: bucket.pathText, seen: &seen, body)
  }

  private func walkPages(
    _ root: PageID,
    from lowerBound: [UInt8],
    bucket: String,
    seen: inout PageSet,
    _ pass: Pass,
    _ body: (BoltEvent) -> Bool
  ) throws(FileError) {
    var stack = [Reference(page: root, depth: 1)]
    // Pages that were read as part of several others. A damaged file has some; a crafted one could
    // have the rest of the file in each page.
    var repeatedPageCount = 0
    var (reader, leafDepth) = (ReadAhead(self), 0)
    while let reference = stack.popLast() {
      let id = reference.page
      guard !seen.contains(id.rawValue) else {
        guard body(.damage(reference.blamed(metTwice(id, bucket: bucket)))) else { return }
        continue
      }
      if let pages = pass(id, reference.depth, seen) {
        for page in pages { _ = seen.insert(page) }
        continue
      }
      var damage: [BoltDamage] = []
      let isCrafted = repeatedPageCount > filePageCount
      if reference.depth == leafDepth {
        let siblings = stack.reversed().lazy.prefix { $0.depth == reference.depth }
        try reader.prepare(id.rawValue, before: siblings.map(\.page.rawValue))
      }
      let page = try load(id, pageCountMax: isCrafted ? 1 : .max, from: reader, damage: &damage)
      for var damage in damage {
        damage.bucket = bucket
        guard body(.damage(page == nil ? reference.blamed(damage) : damage)) else { return }
      }
      guard var page else { continue }
      if let damage = page.mendCount(bucket: bucket), !body(.damage(damage)) { return }
      if let number = claim(page, seen: &seen) {
        repeatedPageCount += page.pageCount - Int(number - id.rawValue)
        guard body(.damage(metTwice(PageID(number), bucket: bucket))) else { return }
      }
      guard body(.page(page, depth: reference.depth)) else { return }
      if page.header.flags == .branch {
        let children = children(of: page, from: lowerBound, bucket: bucket, body)
        guard let children else { return }
        for (position, child) in children.reversed() {
          let depth = reference.depth + 1
          stack.append(Reference(page: child, depth: depth, parent: id, item: position))
        }
      } else {
        leafDepth = reference.depth
        reader.note(leaf: page)
        guard walkLeaf(page, from: lowerBound, bucket: bucket, body) else { return }
      }
    }
  }

  /// A reference to a page, with the item that has it.
  private struct Reference {
    var page: PageID
    var depth: Int
    var parent: PageID?
    var item: Int?

    /// The damage, with the item that refers to the page as its place.
    func blamed(_ damage: BoltDamage) -> BoltDamage {
      guard let parent else { return damage }
      var damage = damage
      damage.page = parent
      damage.item = item
      return damage
    }
  }

  /// Marks a page and its overflow as read, up to the first page that was read before.
  ///
  /// - Returns: The number of that page; nil if there is none.
  private func claim(_ page: BoltPage, seen: inout PageSet) -> UInt64? {
    (page.id.rawValue..<(page.id.rawValue + UInt64(page.pageCount))).first { !seen.insert($0) }
  }

  /// Children that can have keys at or above a bound, with their positions; nil if the walk must
  /// stop.
  private func children(
    of page: BoltPage,
    from lowerBound: [UInt8],
    bucket: String,
    _ body: (BoltEvent) -> Bool
  ) -> [(item: Int, page: PageID)]? {
    var children: [(item: Int, page: PageID)] = []
    let span = page.bytes.rawSpan
    do throws(BoltError) {
      for position in 0..<(try BranchPage.count(in: span)) {
        do throws(BoltError) {
          let key = try BranchPage.element(position, in: span).key
          let isBelow = span.extracting(key).compare(lowerBound.rawSpan) <= 0
          if isBelow, !lowerBound.isEmpty { children.removeAll(keepingCapacity: true) }
        } catch {
          let damage = BoltDamage(error, page: page.id, item: position, bucket: bucket)
          guard body(.damage(damage)) else { return nil }
        }
        children.append((position, try BranchPage.child(position, in: span)))
      }
    } catch {
      guard body(.damage(BoltDamage(error, page: page.id, bucket: bucket))) else { return nil }
    }
    return children
  }

  private func walkLeaf(
    _ page: BoltPage,
    from lowerBound: [UInt8],
    bucket: String,
    _ body: (BoltEvent) -> Bool
  ) -> Bool {
    if page.header.flags == .buckets, activeMeta?.isFirstFormat == true {
      return walkBuckets(page, from: lowerBound, bucket: bucket, body)
    }
    let span = page.bytes.rawSpan
    let count: Int
    do throws(BoltError) {
      count = try LeafPage.count(in: span)
    } catch {
      return body(.damage(BoltDamage(error, page: page.id, bucket: bucket)))
    }
    for position in 0..<count {
      do throws(BoltError) {
        let element = try LeafPage.element(position, in: span)
        if !lowerBound.isEmpty, span.extracting(element.key).compare(lowerBound.rawSpan) < 0 {
          continue
        }
        guard body(.item(page, position: position, element)) else { return false }
      } catch {
        let damage = BoltDamage(error, page: page.id, item: position, bucket: bucket)
        guard body(.damage(damage)) else { return false }
      }
    }
    return true
  }

  /// Walks the page that holds the buckets of a file of format version 1.
  private func walkBuckets(
    _ page: BoltPage,
    from lowerBound: [UInt8],
    bucket: String,
    _ body: (BoltEvent) -> Bool
  ) -> Bool {
    let span = page.bytes.rawSpan
    do throws(BoltError) {
      for (position, element) in try BucketsPage.elements(in: span).enumerated()
      where span.extracting(element.key).compare(lowerBound.rawSpan) >= 0 {
        guard body(.item(page, position: position, element)) else { return false }
      }
      return true
    } catch {
      return body(.damage(BoltDamage(error, page: page.id, bucket: bucket)))
    }
  }

  private func metTwice(_ id: PageID, bucket: String) -> BoltDamage {
    BoltDamage(
      page: id,
      bucket: bucket,
      field: "pgid",
      observed: "a second reference to page \(id)",
      expected: "one reference to each page"
    )
  }
}
