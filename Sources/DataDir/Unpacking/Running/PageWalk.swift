internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SchemaFormat

/// Reads all pages that a meta page leads to, also damaged ones.
struct PageWalk {
  /// What a page belongs to.
  private enum Role {
    /// The bucket that holds the other buckets.
    case root
    /// The way to the last row of bucket `key`.
    case lastRow
    /// The rest of bucket `key`.
    case earlierRows
    /// Another bucket, or the list of free pages.
    case other
  }

  private let database: DatabaseFile
  private var seen: PageSet
  private var changing: [(PageID, Role)]
  private var stable: [PageID] = []
  /// Number of overflow pages that may still be read; damaged headers can claim any number.
  private var overflowBudget: UInt64

  init(_ database: DatabaseFile, _ meta: Meta) {
    self.database = database
    overflowBudget = database.readablePageCount(meta)
    seen = PageSet(bound: overflowBudget)
    changing = [(meta.freelist, .other), (meta.root, .root)]
  }

  /// Returns offset and bytes of the next page that any commit may replace.
  mutating func nextChanging() throws(FileError) -> (Int, [UInt8])? {
    while let (id, role) = changing.popLast() {
      if let page = try read(id, role) { return page }
    }
    return nil
  }

  /// Returns offset and bytes of the next page that only a compaction replaces.
  mutating func nextStable() throws(FileError) -> (Int, [UInt8])? {
    while let id = stable.popLast() {
      if let page = try read(id, .earlierRows) { return page }
    }
    return nil
  }

  private mutating func read(_ id: PageID, _ role: Role) throws(FileError) -> (Int, [UInt8])? {
    guard id.rawValue >= 2, seen.insert(id.rawValue) else { return nil }
    let size = database.pageByteCount
    let offset = Int(id.rawValue) * size
    var bytes = try database.file.bytes(at: offset, byteCount: size)
    guard case .success(let header) = Result(catching: { try PageHeader(decoding: bytes.rawSpan) })
    else { return nil }
    let overflow = UInt64(header.overflow)
    if overflow > 0, overflow <= overflowBudget, overflow < seen.bound - id.rawValue {
      overflowBudget -= overflow
      bytes += try database.file.bytes(at: offset + size, byteCount: Int(overflow) * size)
    }
    for item in (0..<Int(header.count)).reversed() where [.branch, .leaf].contains(header.flags) {
      do throws(BoltError) {
        try follow(item, of: header, bytes.rawSpan, role)
      } catch {
        // The checks report the damaged element, which is in the copy.
        continue
      }
    }
    return (offset, bytes)
  }

  /// Notes the page to which an element leads, if there is one.
  private mutating func follow(_ item: Int, of header: PageHeader, _ page: RawSpan, _ role: Role)
    throws(BoltError)
  {
    var (child, childRole) = (PageID(0), role)
    if header.flags == .branch {
      child = try BranchPage.child(item, in: page)
      if role == .lastRow, item + 1 < Int(header.count) { childRole = .earlierRows }
    } else {
      let element = try LeafPage.element(item, in: page)
      guard element.isBucket else { return }
      child = try BucketHeader(decoding: page.extracting(element.value)).root
      let hasRows = role == .root && page.array(element.key) == Array(EtcdBucket.key.rawValue.utf8)
      if role != .earlierRows { childRole = hasRows ? .lastRow : .other }
    }
    if childRole == .earlierRows {
      stable.append(child)
    } else {
      changing.append((child, childRole))
    }
  }
}
