internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading

/// The hashed rows of the undamaged leaf pages that a check has read, by page number.
///
/// Damage in other pages does not change these rows. `RowPages` reads all other leaves again.
struct HashedLeaves: Sendable {
  /// A row, and whether its overflow pages are known to belong to its leaf.
  typealias Item = (row: HashedRow, isConfirmed: Bool)

  /// The rows of one leaf page.
  struct Leaf: Sendable {
    /// The page numbers of the leaf, including its overflow pages.
    let pages: Range<UInt64>
    let items: ArraySlice<Item>
  }

  /// Rows are stored in chunks, because growing one large array copies it and raises peak memory.
  private static let chunkItemCount = 4_096

  private var numbers = Numbering()
  private var places: [(chunk: Int32, items: Range<Int32>, pageCount: Int32)] = []
  private var chunks: [[Item]] = []

  /// The leaf that begins on a page; nil if it must be read.
  subscript(page: UInt64) -> Leaf? {
    guard let place = numbers[page].map({ places[$0] }) else { return nil }
    let items = Int(place.items.lowerBound)..<Int(place.items.upperBound)
    return Leaf(
      pages: page..<page + UInt64(place.pageCount),
      items: chunks[Int(place.chunk)][items]
    )
  }

  mutating func insert(_ leaf: Leaf) {
    guard numbers.insert(leaf.pages.lowerBound) == places.count else { return }
    if chunks.last.map({ $0.count + leaf.items.count > Self.chunkItemCount }) ?? true {
      chunks.append([])
    }
    let (last, start) = (chunks.count - 1, chunks[chunks.count - 1].count)
    chunks[last] += leaf.items
    places.append((Int32(last), Int32(start)..<Int32(chunks[last].count), Int32(leaf.pages.count)))
  }
}

extension HashedLeaves.Leaf {
  /// Hashes the rows of a page; nil unless it is a leaf of bucket `key` with no sign of damage.
  init?(page number: UInt64, _ bytes: RawSpan, pageByteCount size: Int) {
    guard let header = PageHeader(ifValid: bytes), header.id.rawValue == number,
      header.flags == .leaf, Int(header.overflow) < bytes.byteCount / size,
      ElementTable.higherCount(in: bytes) == nil
    else { return nil }
    pages = number..<number + UInt64(header.overflow) + 1
    for page in pages.dropFirst()
    where bytes.littleEndian(at: Int(page - number) * size, as: UInt64.self) == page {
      return nil
    }
    let page = BoltPage(header, bytes.array(0..<pages.count * size), pageByteCount: size)
    let (check, elements) = (LeafCheck(page, pageByteCount: size), LeafCheck.elements(of: page))
    guard check.lastItem != nil, case let last?? = elements.last,
      last.value.upperBound > page.bytes.count - size
    else { return nil }
    var found: [HashedLeaves.Item] = []
    for element in elements {
      guard let element, case (let row, _)? = check.row(element, in: page, isDamaged: true),
        !row.isTouched
      else { return nil }
      found.append((row, check.confirms(element)))
    }
    items = found[...]
  }
}
