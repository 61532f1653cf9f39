internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Finds out which pages of a leaf are damaged, and which overflow pages really belong to it.
///
/// An overflow page has no header. After a lost write it still has older bytes, and in a free leaf
/// it may have been used again. Two things show that it belongs to the leaf: a row begins in it
/// where the element table says, or the last row ends in it and only zeros follow.
///
/// A page that is larger than a block of the file system may be written in part, so each of its
/// blocks after the first counts as an overflow page.
///
/// > Source: bbolt, `db.allocate` and `tx.write`: each page is written from a buffer of zeros.
struct LeafCheck {
  /// Position of the last item; nil if bytes follow it, so that the count may be wrong.
  private(set) var lastItem: Int?
  private let pageByteCount: Int
  /// The size of a file system block; the blocks of one page can reach the disk separately.
  private var blockByteCount: Int { pageByteCount == .max ? .max : min(pageByteCount, 4_096) }
  /// Pages, counted from the first one of the leaf, with an item that is no row.
  private var spoiled: Set<Int> = []
  /// The offsets of the items that do not end where the next one begins.
  private var resized: Set<Int> = []
  /// Blocks, counted in the same way, that are known to belong to the leaf.
  private var confirmed: Set<Int> = [0]

  private static let sectorByteCount = 512

  /// Describes a leaf that is not checked.
  init(pageByteCount: Int) { self.pageByteCount = pageByteCount }

  /// Checks a leaf.
  ///
  /// - Complexity: O(*n*) in its items
  init(_ page: BoltPage, pageByteCount size: Int) {
    pageByteCount = page.isInline ? .max : size
    let elements = Self.elements(of: page)
    for element in elements {
      guard let element else {
        spoiled.insert(0)
        continue
      }
      if Self.parse(element, in: page) != nil {
        confirmed.insert(blocks(of: element).lowerBound)
      } else {
        // A lost overflow page does no harm to the page on which the item begins.
        let pages = pages(of: element)
        spoiled.formUnion(pages.dropFirst(pages.count > 1 ? 1 : 0))
      }
    }
    for case (let one?, let next?) in zip(elements, elements.dropFirst())
    where one.value.upperBound != next.key.lowerBound {
      resized.insert(one.key.lowerBound)
    }
    // The leaf may be empty, or its last element unreadable.
    guard case let last?? = elements.last else { return }
    let (bytes, end, position) = (page.bytes, last.value.upperBound, pages(of: last).upperBound)
    if page.isInline
      || bytes.rawSpan.isZero(end..<max(end, min((position + 1) * size, bytes.count)))
    {
      lastItem = elements.count - 1
      // Zeros may be a block that was never written; values of Kubernetes end with only one.
      if !bytes.rawSpan.isZero(max(end - 2, 0)..<end) {
        confirmed.insert(blocks(of: last).upperBound)
      }
    } else if position > 0 {
      spoiled.insert(position)
    }
  }

  /// Whether an item has a wrong size, or lies in a page that is known to be damaged.
  private func isSpoiled(_ element: LeafElement) -> Bool {
    !spoiled.isEmpty && pages(of: element).contains(where: spoiled.contains)
      || !resized.isEmpty && resized.contains(element.key.lowerBound)
  }

  /// Whether all blocks of an item are known to belong to the leaf.
  func confirms(_ element: LeafElement) -> Bool {
    blocks(of: element).allSatisfy(confirmed.contains)
  }

  /// Hashes the row of an item; in a damaged file, also checks its value for lost writes.
  func row(_ element: LeafElement, in page: BoltPage, isDamaged: Bool) -> (HashedRow, KeyValueView)?
  {
    guard let (at, view) = Self.parse(element, in: page) else { return nil }
    var row = HashedRow(at, view, in: page.bytes.rawSpan.extracting(element.value))
    let start = element.value.lowerBound
    row.page = page.isInline ? 0 : UInt32(clamping: page.id.rawValue)
    row.overflows = !page.isInline && element.value.upperBound > blockByteCount
    let value = start + view.value.lowerBound..<start + view.value.upperBound
    // A flipped bit in a protobuf tag makes a duplicate or an unknown field.
    let hasStrayBytes = view.encodedByteCount != element.value.count
    row.isTouched =
      isSpoiled(element) || isDamaged && (hasStrayBytes || isOverwritten(value, in: page))
    return (row, view)
  }

  /// Whether a value shows a lost write: a zeroed sector, or an old page header inside it.
  ///
  /// One zero byte at the end does not count, because many healthy values end that way.
  private func isOverwritten(_ value: Range<Int>, in page: BoltPage) -> Bool {
    let (bytes, step) = (page.bytes, Self.sectorByteCount)
    let first = (value.lowerBound + step - 1) / step * step
    return stride(from: first, to: value.upperBound - 1, by: step).contains { sector in
      if bytes.rawSpan.isZero(sector..<min(sector + step, value.upperBound)) { return true }
      guard sector % pageByteCount == 0, !page.isInline else { return false }
      let header = PageHeader(ifValid: bytes.rawSpan.extracting(sector..<bytes.count))
      return header?.id.rawValue == page.id.rawValue + UInt64(sector / pageByteCount)
    }
  }

  private func pages(of element: LeafElement) -> ClosedRange<Int> {
    pieces(of: element, byteCount: pageByteCount)
  }

  private func blocks(of element: LeafElement) -> ClosedRange<Int> {
    pieces(of: element, byteCount: blockByteCount)
  }

  private func pieces(of element: LeafElement, byteCount: Int) -> ClosedRange<Int> {
    let first = element.key.lowerBound
    return first / byteCount...max(first, element.value.upperBound - 1) / byteCount
  }

  /// Returns the element table of a leaf; nil stands for each element that points outside of it.
  static func elements(of page: BoltPage) -> [LeafElement?] {
    func element(_ item: Int) -> LeafElement? {
      do throws(BoltError) { return try LeafPage.element(item, in: page.bytes.rawSpan) } catch {
        return nil
      }
    }
    do throws(BoltError) {
      return (0..<(try LeafPage.count(in: page.bytes.rawSpan))).map(element)
    } catch {
      return [nil]
    }
  }

  /// Decodes a row; nil if its bytes break the format, or its page belongs elsewhere.
  private static func parse(_ element: LeafElement, in page: BoltPage) -> (
    RevisionKey, KeyValueView
  )? {
    guard !element.isBucket, page.isInline || page.header.id == page.id else { return nil }
    do {
      let at = try RevisionKey(parsing: page.bytes.rawSpan.extracting(element.key))
      let view = try KeyValueView(decoding: page.bytes.rawSpan.extracting(element.value))
      // Only the empty row that `--bump-revision` writes has no key.
      guard !view.key.isEmpty || element.value.isEmpty else { return nil }
      let isBare = at.isTombstone || element.value.isEmpty
      // No transaction has as many changes.
      guard (0...Int64(Int32.max)).contains(at.revision.sub) else { return nil }
      return at.revision.main > 0 && view.modRevision == (isBare ? 0 : at.revision.main)
        ? (at, view) : nil
    } catch {
      return nil
    }
  }
}

extension KeyValueView {
  /// The size of a row with these fields; etcd leaves out those that are zero or empty.
  fileprivate var encodedByteCount: Int {
    func ofNumber(_ number: Int64) -> Int {
      number == 0 ? 0 : 1 + varintByteCount(UInt64(bitPattern: number))
    }
    func ofBytes(_ range: Range<Int>) -> Int { ofNumber(Int64(range.count)) + range.count }
    return ofBytes(key) + ofNumber(createRevision) + ofNumber(modRevision) + ofNumber(version)
      + ofBytes(value) + ofNumber(lease)
  }
}
