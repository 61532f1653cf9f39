internal import ByteCoding

/// The flags of a page, which give its type.
///
/// > Source: formats.md §5.1; bbolt `internal/common/page.go`, `BranchPageFlag` and its kin.
@frozen
@usableFromInline
package struct PageFlags: OptionSet, Hashable, Sendable {
  /// The flags as stored in the file.
  @usableFromInline
  package var rawValue: UInt16

  /// Creates flags; all values are allowed, because a file may be damaged.
  @inlinable
  package init(rawValue: UInt16) { self.rawValue = rawValue }

  /// A branch page, with separator keys and child pages.
  @inlinable
  package static var branch: PageFlags { PageFlags(rawValue: 0x01) }
  /// A leaf page, with keys and values.
  @inlinable
  package static var leaf: PageFlags { PageFlags(rawValue: 0x02) }
  /// A meta page, with the root page of the database.
  @inlinable
  package static var meta: PageFlags { PageFlags(rawValue: 0x04) }
  /// A page with the buckets of a file in format version 1.
  @inlinable
  package static var buckets: PageFlags { PageFlags(rawValue: 0x08) }
  /// A freelist page, with the IDs of free pages.
  @inlinable
  package static var freelist: PageFlags { PageFlags(rawValue: 0x10) }
}

extension PageFlags: CustomStringConvertible {
  /// Upstream's name of the page type, or `unknown` with the flags.
  @usableFromInline
  package var description: String {
    switch self {
    case .branch: "branch"
    case .leaf: "leaf"
    case .meta: "meta"
    case .buckets: "buckets"
    case .freelist: "freelist"
    case _: "unknown(0x\(String(rawValue, radix: 16)))"
    }
  }

  /// Whether the flags are exactly one of the four page types in the current format.
  @inlinable
  package var isKnown: Bool {
    self == .branch || self == .leaf || self == .meta || self == .freelist
  }
}

/// The first 16 bytes of every page, little-endian.
///
///      0                       8       10      12              16
///     ┌───────────────────────┬───────┬───────┬───────────────┐
///     │ id                u64 │ flags │ count │ overflow  u32 │
///     └───────────────────────┴───────┴───────┴───────────────┘
///      page number             kind    items   pages that follow
///
/// A page with `overflow` n continues on the next n pages, which have no header. In a damaged file,
/// `overflow` can have any value. So compare it with the high-water mark and the size of the file
/// before you allocate memory.
///
/// > Source: formats.md §5.1; bbolt `internal/common/page.go`, `Page`.
@frozen
package struct PageHeader: Equatable, Sendable {
  /// ID of this page; zero on the page of an inline bucket.
  package var id: PageID
  /// Type of the page.
  package var flags: PageFlags
  /// Number of items on a branch or leaf page, or of IDs on a freelist page; zero on a meta page.
  package var count: UInt16
  /// Number of overflow pages, which follow this page and continue it.
  package var overflow: UInt32

  /// Creates a header.
  @inlinable
  package init(id: PageID, flags: PageFlags, count: UInt16 = 0, overflow: UInt32 = 0) {
    self.id = id
    self.flags = flags
    self.count = count
    self.overflow = overflow
  }

  /// Encoded size in bytes.
  @inlinable
  package static var byteCount: Int { 16 }

  /// Byte offset of each field, in file order; tests compare decoder and encoder with it.
  package static let layout: [(field: String, offset: Int)] = [
    ("id", 0), ("flags", 8), ("count", 10), ("overflow", 12),
  ]
}

extension PageHeader {
  /// Decodes the header at the start of a page.
  ///
  /// - Parameter page: Bytes of a page; may be damaged.
  /// - Throws: ``BoltError/truncated(at:expected:found:)``.
  /// - Complexity: O(1)
  @inlinable
  package init(decoding page: RawSpan) throws(BoltError) {
    guard page.byteCount >= Self.byteCount else {
      throw .truncated(at: 0, expected: Self.byteCount, found: page.byteCount)
    }
    id = PageID(page.littleEndian(at: 0))
    flags = PageFlags(rawValue: page.littleEndian(at: 8))
    count = page.littleEndian(at: 10)
    overflow = page.littleEndian(at: 12)
  }
}
