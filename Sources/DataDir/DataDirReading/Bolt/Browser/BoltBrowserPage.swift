package import BoltFormat
internal import ByteCoding
package import Environment

/// A page with its overflow, read from the file, or the page image inside an inline bucket.
package struct BoltPage: Sendable {
  /// Page number; for an inline bucket, that of the page that holds the bucket.
  package var id: PageID
  /// The page header.
  package var header: PageHeader
  /// The bytes of the page and its overflow.
  package var bytes: [UInt8]
  /// Number of pages, overflow included; limited by the file, the high-water mark and the size of
  /// the items.
  package var pageCount: Int
  /// Whether it is the page image of an inline bucket.
  package var isInline = false
}

extension BoltPage {
  /// Creates a page that was read where its header says that it is.
  package init(_ header: PageHeader, _ bytes: [UInt8], pageByteCount: Int) {
    self.init(id: header.id, header: header, bytes: bytes, pageCount: bytes.count / pageByteCount)
  }

  /// Corrects an item count that is too low, in memory only, so that all items can be read.
  ///
  /// - Parameter bucket: Printable path of the page's bucket.
  /// - Returns: The damage; nil if the count is not too low.
  @discardableResult
  package mutating func mendCount(bucket: String = "") -> BoltDamage? {
    guard let count = ElementTable.higherCount(in: bytes.rawSpan) else { return nil }
    var damage = BoltDamage(
      page: id,
      item: Int(header.count),
      bucket: bucket,
      field: "count",
      observed: "\(header.count)",
      expected: "\(count)"
    )
    damage.isMended = true
    header.count = UInt16(count)
    bytes.replaceSubrange(10..<12, with: [UInt8(count & 0xff), UInt8(count >> 8)])
    return damage
  }
}

extension BoltBrowser {
  /// Reads a page and its overflow.
  ///
  /// - Parameters:
  ///   - id: Page number; it may be out of bounds.
  ///   - damage: Receives the damage of the page's header.
  /// - Returns: The page, also if its header is damaged; nil if it is not in the file.
  /// - Throws: `FileError` if the file cannot be read.
  package func load(_ id: PageID, damage: inout [BoltDamage]) throws(FileError) -> BoltPage? {
    try load(id, pageCountMax: .max, from: ReadAhead(self), damage: &damage)
  }

  /// The same within a walk, and with a limit on the number of pages, whatever the header says.
  func load(
    _ id: PageID,
    pageCountMax: Int,
    from reader: ReadAhead,
    damage: inout [BoltDamage]
  ) throws(FileError) -> BoltPage? {
    guard id.rawValue < pageBound, let start = id.byteOffset(pageByteCount: pageByteCount) else {
      damage.append(outOfRange(id))
      return nil
    }
    var bytes: [UInt8] = []
    try reader.extend(&bytes, from: start, to: pageByteCount)
    let header: PageHeader
    do throws(BoltError) {
      header = try PageHeader(decoding: bytes.rawSpan)
    } catch {
      damage.append(BoltDamage(error, page: id))
      return nil
    }
    if header.id != id {
      damage.append(
        BoltDamage(page: id, field: "id", observed: "\(header.id)", expected: "\(id)")
      )
    }
    let said = try runPageCount(of: header, at: id, first: (start, bytes), damage: &damage)
    let pageCount = min(said, pageCountMax)
    if pageCount > 1 { try reader.extend(&bytes, from: start, to: pageCount * pageByteCount) }
    return BoltPage(id: id, header: header, bytes: bytes, pageCount: pageCount)
  }

  /// The offset and the bytes of a page without its overflow.
  private typealias FirstPage = (start: Int, bytes: [UInt8])

  /// Number of pages by the header's overflow, but not more than the file has and the items need.
  ///
  /// A wrong overflow would include the next pages, and these would then be reported as having two
  /// references. The size of the items shows the right number.
  private func runPageCount(
    of header: PageHeader,
    at id: PageID,
    first: FirstPage,
    damage: inout [BoltDamage]
  ) throws(FileError) -> Int {
    guard header.overflow > 0 else { return 1 }
    let room = Int(pageBound - id.rawValue)
    let said = Int(header.overflow) + 1
    if said > room {
      damage.append(
        BoltDamage(
          page: id,
          field: "overflow",
          observed: "\(header.overflow)",
          expected: "at most \(room - 1), because pages end at \(pageBound)"
        )
      )
    }
    let needed = min(room, try neededPageCount(header, first, room: room))
    if needed < said, said <= room {
      damage.append(
        BoltDamage(
          page: id,
          field: "overflow",
          observed: "\(header.overflow)",
          expected: "at most \(needed - 1), because its items need no more"
        )
      )
    }
    return min(said, needed)
  }

  /// Number of pages that the items of a page need.
  private func neededPageCount(
    _ header: PageHeader,
    _ first: FirstPage,
    room: Int
  ) throws(FileError) -> Int {
    guard header.flags == .freelist else {
      let end = min(try reach(of: header, first), room * pageByteCount)
      return (end + pageByteCount - 1) / pageByteCount
    }
    var idCount = Int(header.count)
    if header.count == FreelistPage.longCount {
      let word = try file.bytes(at: first.start + PageHeader.byteCount, byteCount: 8)
      let number = word.count == 8 ? word.rawSpan.littleEndian(at: 0, as: UInt64.self) : 0
      idCount = Int(clamping: min(number, UInt64(fileByteCount)))
    }
    let pageCount = FreelistPage.pageCount(idCount: idCount, pageByteCount: pageByteCount)
    // bolt counts the pages for the freelist before it takes them from the list, so there may be
    // one too many.
    return Int(header.overflow) == pageCount ? pageCount + 1 : pageCount
  }

  /// End of the items of a page by its element table; that of the header on other pages.
  private func reach(of header: PageHeader, _ first: FirstPage) throws(FileError) -> Int {
    if header.flags == .buckets { return (Int(header.overflow) + 1) * pageByteCount }
    guard header.flags == .leaf || header.flags == .branch else { return PageHeader.byteCount }
    let tableEnd = PageHeader.byteCount + Int(header.count) * ElementTable.elementByteCount
    var table = first.bytes
    try file.extend(&table, from: first.start, to: tableEnd)
    var end = tableEnd
    for entry in stride(
      from: PageHeader.byteCount,
      through: min(table.count, tableEnd) - ElementTable.elementByteCount,
      by: ElementTable.elementByteCount
    ) {
      // Three 32-bit fields and an offset inside the table: no sum can overflow.
      let field = header.flags == .leaf ? entry + 4 : entry
      let position = Int(table.rawSpan.littleEndian(at: field, as: UInt32.self))
      let keySize = Int(table.rawSpan.littleEndian(at: field + 4, as: UInt32.self))
      let valueSize =
        header.flags == .leaf
        ? Int(table.rawSpan.littleEndian(at: field + 8, as: UInt32.self)) : 0
      end = max(end, entry + position + keySize + valueSize)
    }
    return end
  }

  private func outOfRange(_ id: PageID) -> BoltDamage {
    let mark = activeMeta?.highWaterMark.rawValue ?? .max
    let isPastMark = id.rawValue >= mark
    return BoltDamage(
      page: id,
      field: "pgid",
      observed: "page \(id), past the \(isPastMark ? "high-water mark" : "end of the file")",
      expected: isPastMark ? "a page below \(mark)" : "a page below \(filePageCount)"
    )
  }
}
