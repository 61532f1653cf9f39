internal import BoltFormat
internal import ByteCoding
internal import SchemaFormat

/// Estimates the size of a database after a defragmentation, with or without a compaction before it.
///
/// A defragmentation writes the rows in their order, and fills each page to 90%. A page has at least
/// two rows, so large rows take more room than their bytes.
///
/// > Source: `server/mvcc/backend/backend.go`, `defragdb`, in etcd; `node.go`, `splitIndex`, in
/// > bbolt.
struct SizeForecast {
  private let pageByteCount: Int
  /// The size of each row, in the order of revisions.
  private var rows: [Int] = []
  /// The position of the newest row of each key that exists, by a hash of the key.
  private var live: [UInt64: Int] = [:]

  init(pageByteCount: Int) { self.pageByteCount = pageByteCount }

  /// Adds the next row.
  mutating func take(_ row: StreamedRow, _ key: RawSpan) {
    live[key.tableHash] = row.at.isTombstone ? nil : rows.count
    rows.append(row.byteCount)
  }

  /// Returns the size of the file with the pages of the rows, the meta pages and some other pages.
  func byteCount(isCompacted: Bool, besides otherPageCount: Int) -> Int {
    let revisionByteCount = 17
    var level = isCompacted ? live.values.sorted().map { rows[$0] } : rows
    // A new database has two meta pages, and its first commit frees two more.
    var pageCount = 4 + otherPageCount
    while !level.isEmpty {
      let (nodes, pages) = pack(level)
      pageCount += pages
      guard nodes > 1 else { break }
      level = Array(repeating: revisionByteCount, count: nodes)
    }
    return pageCount * pageByteCount
  }

  /// Returns how many nodes and pages one level of the tree takes.
  private func pack(_ elements: [Int]) -> (nodeCount: Int, pageCount: Int) {
    var (nodeCount, pageCount) = (0, 0)
    var (count, size) = (0, PageHeader.byteCount)
    func close() {
      nodeCount += 1
      pageCount += (size + pageByteCount - 1) / pageByteCount
      (count, size) = (0, PageHeader.byteCount)
    }
    for element in elements {
      let added = ElementTable.elementByteCount + element
      if count >= 2, size + added > pageByteCount * 9 / 10 { close() }
      (count, size) = (count + 1, size + added)
    }
    close()
    return (nodeCount, pageCount)
  }
}
