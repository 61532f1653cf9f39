internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Findings

extension BoltWalk {
  /// B7: the item count in the header of a branch is not too low.
  mutating func checkCount(_ count: Int, in page: RawSpan, _ ref: LeafRef, _ bucket: String) {
    guard let written = ElementTable.higherCount(in: page) else { return }
    add(
      .countTooLow,
      page: ref.page,
      bucket: bucket,
      observed: "count \(count)",
      expected: "\(written)"
    )
  }

  /// B7, B4: the page has the right number, and no other page uses its overflow pages.
  ///
  /// - Returns: Number of pages up to the next one that is in use.
  mutating func checkBranchHeader(
    _ header: PageHeader,
    _ ref: LeafRef,
    _ bucket: String
  ) -> UInt64 {
    if header.id.rawValue != ref.page {
      add(
        .pageNumber,
        page: ref.page,
        bucket: bucket,
        observed: "page number \(header.id)",
        expected: "\(ref.page)"
      )
    }
    let claimed = UInt64(header.overflow) + 1
    let room = bound - ref.page
    let pageCount = reached.runLength(from: ref.page, limit: min(claimed, room))
    if claimed > room {
      add(
        .pageLayout,
        page: ref.page,
        bucket: bucket,
        observed: "overflow of \(claimed - 1) pages",
        expected: "at most \(room - 1) up to the end of the database"
      )
    } else if claimed > pageCount {
      add(
        .doubleReference,
        page: ref.page,
        bucket: bucket,
        observed: "its overflow page \(ref.page + pageCount) belongs to another page, too",
        expected: "overflow pages that no other page uses"
      )
    }
    return pageCount
  }

  /// B6: separators ascend, and the first is not below the page's own separator.
  mutating func checkSeparator(
    _ key: RawSpan,
    _ previous: RawSpan,
    item: Int,
    _ ref: LeafRef,
    _ separators: SeparatorTable,
    _ bucket: String
  ) {
    if item == 0 {
      guard !separators.isAtOrAbove(key, ref.lower) else { return }
      return add(
        .keyBounds,
        page: ref.page,
        item: item,
        bucket: bucket,
        observed: keyText(key),
        expected: "at or above \(separators.text(ref.lower)), the page's separator"
      )
    }
    guard previous.compare(key) >= 0 else { return }
    add(
      .keyOrder,
      page: ref.page,
      item: item,
      bucket: bucket,
      observed: keyText(key),
      expected: "above \(keyText(previous))"
    )
  }

  /// Highest number of ancestors that are searched for a cycle; no real tree is deeper.
  private static var ancestorCountMax: Int { 64 }

  /// Whether a page is a given branch or one of its ancestors.
  func isAncestor(_ page: UInt64, of branch: Int, _ scan: BranchScan) -> Bool {
    guard reached.contains(page) else { return false }
    var next = branch
    for _ in 0..<Self.ancestorCountMax where next >= 0 {
      if scan.branches[next].page == page { return true }
      next = scan.branches[next].parent
    }
    return false
  }

  /// Adds a page to the walk if it is in bounds and has no other reference; otherwise reports it.
  mutating func admit(
    _ page: UInt64,
    from: UInt64,
    item: Int,
    bucket: String,
    isCycle: Bool
  ) -> Bool {
    guard page >= 2, page < bound else {
      add(
        .outOfBounds,
        page: from,
        item: item,
        bucket: bucket,
        observed: "page \(page)",
        expected: "a page from 2 to \(bound == 0 ? 0 : bound - 1)"
      )
      return false
    }
    guard reached.insert(page) else {
      add(
        isCycle ? .cycle : .doubleReference,
        page: from,
        item: item,
        bucket: bucket,
        observed: isCycle
          ? "page \(page), which is an ancestor of this page"
          : "page \(page), which has another reference",
        expected: "a page without another reference"
      )
      return false
    }
    return true
  }
}
