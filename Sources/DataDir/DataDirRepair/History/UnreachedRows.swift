internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Histories
internal import SchemaFormat

/// A row on a page that the tree does not reach.
struct UnreachedRow {
  /// Main revision.
  var main: Int64
  /// Number of the change within it.
  var sub: UInt32
  /// Page with the row.
  var page: UInt32
  /// Checksum of key and value, to find rows that differ.
  var hash: UInt32
  /// Position in the page's element table.
  var item: UInt16
  /// State of the database to which the page belongs; the newest one is the lowest.
  var rank: UInt8
  /// Whether another page has other bytes for the same revision.
  var isDisputed = false

  /// Revision of the row.
  var revision: Revision { Revision(main: main, sub: Int64(sub)) }
}

/// Searches the pages that the tree does not reach for rows that fall into its gaps.
///
/// A free page keeps its old contents until it is used again. Each commit writes the pages that it
/// changes to new places, so most rows in free pages are copies. Rows that fall into no gap were
/// compacted or are in the tree.
struct UnreachedRows {
  /// The rows, in revision order.
  private(set) var rows: [UnreachedRow] = []

  private let file: DatabaseFile
  private let tree: SalvagedTreeRows
  /// Pages of the other states of the database, the newest first.
  private var others: [PageSet] = []
  /// Latest revision of each key at or below the compact revision, by the hash of the key.
  private var latest: [UInt64: Revision] = [:]
  /// Bytes of overflow pages that may still be read; with damaged sizes, it could be far too many.
  private var overflowByteCount: Int
  /// Largest leaf that is read; a row of etcd has 1.5 MB unless a flag allows more.
  private static let overflowByteCountMax = 64 << 20
  /// Number of rows at which copies are removed.
  private var copyLimit = 1 << 18

  /// The compact revision of the database.
  var compactRevision: Int64 { tree.tree.compactRevision }

  /// Searches the pages.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*) in the pages; keeps 32 bytes for each row that is found
  init(
    missingIn tree: SalvagedTreeRows,
    _ known: RowWitnesses?,
    others trees: [SalvageTree],
    progress: any ProgressSink
  ) throws(FileError) {
    file = tree.tree.file
    self.tree = tree
    overflowByteCount = 4 * file.byteCount
    guard !tree.gaps.isEmpty else { return }
    for other in trees {
      guard let root = other.rows else { continue }
      // Pages that both trees reach are not read again.
      var seen = tree.reached
      try other.browser.walk(root, bucket: EtcdBucket.key.rawValue, seen: &seen) { _ in true }
      others.append(seen)
    }
    let bound = UInt64(file.byteCount / file.pageByteCount)
    for run in try file.storedPages(tree.used.gaps(in: 2..<max(2, bound))) {
      for page in run {
        try search(page, known)
        progress.advance(byteCount: file.pageByteCount)
      }
    }
    removeCopies()
    try removeCompacted()
    latest = [:]
  }

  /// Adds the rows of a page that fall into a gap.
  private mutating func search(_ page: UInt64, _ known: RowWitnesses?) throws(FileError) {
    let boundary = tree.tree.compactRevision
    let size = file.pageByteCount
    let overflowPageCountMax = min(overflowByteCount, Self.overflowByteCountMax) / size
    guard let bytes = try read(page, overflowPageCountMax: overflowPageCountMax),
      let number = UInt32(exactly: page)
    else { return }
    overflowByteCount -= min(overflowByteCount, bytes.count - size)
    let isReached = tree.reached.contains(page)
    let rank = isReached ? others.count : others.firstIndex { $0.contains(page) } ?? others.count
    let needsLatest = tree.gaps[0].lower.main < boundary
    for row in LeafRows(bytes.rawSpan, compactedAt: boundary)?.rows ?? [] {
      if needsLatest, row.revision.main <= boundary {
        let key = bytes.rawSpan.extracting(row.userKey).tableHash
        latest[key] = max(latest[key] ?? row.revision, row.revision)
      }
      guard tree.isMissing(row.revision), let sub = UInt32(exactly: row.revision.sub) else {
        continue
      }
      let range = row.element.key.lowerBound..<row.element.value.upperBound
      let crc = CRC32C.checksum(bytes.rawSpan.extracting(range))
      guard known?.admits(row.revision, crc: crc) ?? true else { continue }
      rows.append(
        UnreachedRow(
          main: row.revision.main,
          sub: sub,
          page: number,
          hash: crc,
          item: UInt16(truncatingIfNeeded: row.item),
          rank: UInt8(clamping: rank)
        )
      )
    }
    if rows.count >= copyLimit {
      removeCopies()
      copyLimit = max(copyLimit, 2 * rows.count)
    }
  }

  /// Reads a leaf that the tree does not reach, up to the first page of it that was used again.
  ///
  /// - Returns: The bytes; nil if the page is no leaf.
  func read(_ page: UInt64) throws(FileError) -> [UInt8]? {
    try read(page, overflowPageCountMax: Self.overflowByteCountMax / file.pageByteCount)
  }

  private func read(
    _ page: UInt64,
    overflowPageCountMax: Int
  ) throws(FileError) -> [UInt8]? {
    let size = file.pageByteCount
    let first = try file.file.bytes(at: Int(page) * size, byteCount: size)
    guard let header = Self.header(of: first.rawSpan), header.flags == .leaf,
      header.id.rawValue == page || tree.misnumbered.contains(page)
    else { return nil }
    let room = file.byteCount / size - Int(page) - 1
    let overflow = min(Int(header.overflow), overflowPageCountMax, room)
    guard overflow > 0 else { return first }
    let bytes = try file.file.bytes(at: Int(page) * size, byteCount: (overflow + 1) * size)
    for place in 1..<max(1, bytes.count / size) {
      let number = page + UInt64(place)
      let next = Self.header(of: bytes.rawSpan.extracting(place * size..<bytes.count))
      let isOther = next?.id.rawValue == number && next?.flags.isKnown == true
      if isOther || tree.used.contains(number) { return Array(bytes.prefix(place * size)) }
    }
    return bytes
  }

  private static func header(of page: RawSpan) -> PageHeader? {
    do throws(BoltError) { return try PageHeader(decoding: page) } catch { return nil }
  }

  /// Keeps one row for each revision, from the newest state of the database that has it.
  private mutating func removeCopies() {
    rows.sort { ($0.revision, $0.rank, $0.page) < ($1.revision, $1.rank, $1.page) }
    var kept = 0
    for row in rows {
      if kept > 0, rows[kept - 1].revision == row.revision {
        if rows[kept - 1].hash != row.hash || row.isDisputed { rows[kept - 1].isDisputed = true }
      } else {
        rows[kept] = row
        kept += 1
      }
    }
    rows.removeLast(rows.count - kept)
  }

  /// Removes rows at or below the compact revision that a compaction removes.
  ///
  /// It keeps only the latest row of each key, and no tombstone.
  ///
  /// > Source: formats.md §7.4.
  private mutating func removeCompacted() throws(FileError) {
    let boundary = tree.tree.compactRevision
    let end = rows.partitioningIndex { $0.main > boundary }
    guard end > 0 else { return }
    for leaf in tree.leaves where leaf.first.main <= boundary {
      let (bytes, found) = try tree.rows(of: leaf)
      for row in found where row.revision.main <= boundary {
        let key = bytes.rawSpan.extracting(row.userKey).tableHash
        if let known = latest[key], known < row.revision { latest[key] = row.revision }
      }
    }
    var kept: [UnreachedRow] = []
    var reader = UnreachedPageReader(self)
    for row in rows[..<end] {
      guard let (bytes, found) = try reader.find(row), !found.at.isTombstone else { continue }
      let key = bytes.rawSpan.extracting(found.userKey).tableHash
      if latest[key] == row.revision { kept.append(row) }
    }
    rows.replaceSubrange(..<end, with: kept)
  }
}

/// Reads rows of unreached pages again, most of which lie on the same page as the one before.
struct UnreachedPageReader {
  private let source: UnreachedRows
  private var page: (number: UInt32, bytes: [UInt8], rows: [LeafRows.Row])?

  /// Creates a reader.
  init(_ source: UnreachedRows) { self.source = source }

  /// Returns a row with the bytes of its page; nil if it can no longer be read.
  mutating func find(_ row: UnreachedRow) throws(FileError) -> ([UInt8], LeafRows.Row)? {
    if page?.number != row.page {
      let bytes = try source.read(UInt64(row.page)) ?? []
      let rows = LeafRows(bytes.rawSpan, compactedAt: source.compactRevision)?.rows ?? []
      page = (row.page, bytes, rows)
    }
    guard let page, let found = page.rows.first(where: { $0.item == row.item }) else { return nil }
    return (page.bytes, found)
  }
}
