package import BoltFormat
internal import ByteCoding
package import Environment

/// A page of the file and its use.
package struct BoltPageRow: Equatable, Sendable {
  /// Use of a page.
  package enum Kind: Equatable, Sendable {
    /// Part of the database, with the type in its header.
    case used(PageFlags)
    /// Free: on the freelist, or unreachable in an undamaged database without a stored freelist.
    case free
    /// Neither reached nor on the freelist.
    case unreached
    /// Above the high-water mark, because bolt makes its files larger in advance.
    case unallocated

    /// The word in the output.
    package var word: String {
      switch self {
      case .used(let flags): flags.description
      case .free: "free"
      case .unreached: "unreached"
      case .unallocated: "unallocated"
      }
    }
  }

  /// Page number.
  package var id: PageID
  /// Use of the page.
  package var kind: Kind
  /// Number of items on a used page.
  package var itemCount: Int
  /// Number of overflow pages, or of further pages above the high-water mark.
  package var overflow: Int
}

extension BoltBrowser {
  /// Number of pages that are read at once.
  private static let windowPageCount = 64

  /// Lists the pages of the file in order.
  ///
  /// A page and its overflow pages make one row, and so do all pages above the high-water mark.
  ///
  /// - Parameters:
  ///   - survey: The survey of the database; nil if neither meta page is valid, and then only the
  ///     page headers are used.
  ///   - body: Called with each row; returns false to stop.
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*) in the pages
  package func forEachPage(
    in survey: BoltSurvey?,
    _ body: (BoltPageRow) -> Bool
  ) throws(FileError) {
    let free = freePages(in: survey)
    let isWhole = survey.map { $0.damageCount == 0 } ?? false
    var window: [UInt8] = []
    var windowStart = 0
    var page = 0
    while page < filePageCount {
      let offset = page * pageByteCount
      if offset < windowStart || offset + PageHeader.byteCount > windowStart + window.count {
        windowStart = offset
        window = try file.bytes(at: offset, byteCount: Self.windowPageCount * pageByteCount)
      }
      let start = offset - windowStart
      guard start + PageHeader.byteCount <= window.count else { return }
      let header = header(window, at: start)
      let kind = kind(of: page, header: header, survey: survey, free: free, isWhole: isWhole)
      var row = BoltPageRow(id: PageID(UInt64(page)), kind: kind, itemCount: 0, overflow: 0)
      if case .used = kind {
        let isFreelist = row.id == activeMeta?.freelist
        row.itemCount = (isFreelist ? survey?.freelist?.count : nil) ?? Int(header.count)
        row.overflow = survey == nil ? 0 : min(Int(header.overflow), filePageCount - page - 1)
      }
      // A sparse file can have very many of these, so they make one row.
      if kind == .unallocated { row.overflow = filePageCount - page - 1 }
      guard body(row) else { return }
      page += 1 + row.overflow
    }
  }

  private func header(_ bytes: [UInt8], at start: Int) -> PageHeader {
    PageHeader(ifValid: bytes.rawSpan.extracting(start..<start + PageHeader.byteCount))
      ?? PageHeader(id: 0, flags: [])
  }

  private func freePages(in survey: BoltSurvey?) -> PageSet {
    var free = PageSet(bound: pageBound)
    for id in survey?.freelist ?? [] { _ = free.insert(id.rawValue) }
    return free
  }

  private func kind(
    of page: Int,
    header: PageHeader,
    survey: BoltSurvey?,
    free: PageSet,
    isWhole: Bool
  ) -> BoltPageRow.Kind {
    guard let survey else { return .used(header.flags) }
    let number = UInt64(page)
    if survey.reached.contains(number) { return .used(header.flags) }
    if number >= pageBound { return .unallocated }
    let isListed = survey.freelist != nil
    let isFree = isListed ? free.contains(number) : isWhole && activeMeta?.freelist == .absent
    return isFree ? .free : .unreached
  }
}
