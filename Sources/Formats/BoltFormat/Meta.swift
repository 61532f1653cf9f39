internal import ByteCoding

/// The content of a meta page: the root page of the database, and the transaction that wrote it.
///
/// It has 64 bytes, follows the page header, and is little-endian.
///
///      0           4           8           12          16
///     ┌───────────┬───────────┬───────────┬───────────┐
///     │ magic u32 │ vers. u32 │ pgsz. u32 │ flags u32 │
///     ├───────────┴───────────┼───────────┴───────────┤ 32
///     │ root              u64 │ sequence          u64 │
///     ├───────────────────────┼───────────────────────┤ 48
///     │ freelist          u64 │ highWaterMark     u64 │
///     ├───────────────────────┼───────────────────────┤ 64
///     │ txid              u64 │ checksum          u64 │
///     └───────────────────────┴───────────────────────┘
///
/// Transaction `txid` writes its meta to page `txid` mod 2. So after a torn write, the meta of the
/// previous transaction is still valid. The active meta is the valid one with the higher `txid`.
///
/// Format version 1, which bolt wrote up to April 2014, has no `sequence`, so the fields after
/// `root` are 8 bytes earlier. `root` is a ``BucketsPage``. A checksum of zero means that there is
/// none.
///
/// > Source: formats.md §5.2; bbolt `internal/common/meta.go`, `Meta`; boltdb/bolt@feb84e3
/// > `meta.go`.
package struct Meta: Equatable, Sendable {
  /// The magic number of bbolt files; see ``magicNumber``.
  package var magic: UInt32
  /// Version of the file format: ``formatVersion`` or ``firstFormatVersion``.
  package var version: UInt32
  /// Size of every page in bytes.
  package var pageSize: UInt32
  /// Always zero.
  package var flags: UInt32
  /// Root page of the root bucket, whose items are the top-level buckets.
  package var root: PageID
  /// Sequence number of the root bucket.
  package var sequence: UInt64
  /// First page of the freelist; ``PageID/absent`` if none is stored.
  package var freelist: PageID
  /// The high-water mark: the first page ID that was never allocated.
  package var highWaterMark: PageID
  /// ID of the transaction that wrote this meta.
  package var txid: UInt64
  /// FNV-1a hash of all fields before it.
  package var checksum: UInt64

  /// The magic number at the start of every meta.
  package static let magicNumber: UInt32 = 0xED0C_DAED
  /// The current version.
  package static let formatVersion: UInt32 = 2
  /// The version that bolt wrote up to April 2014, without nested buckets.
  package static let firstFormatVersion: UInt32 = 1
  /// Encoded size in bytes.
  package static let byteCount = 64
  /// Byte offset of the meta on its page.
  package static let pageOffset = PageHeader.byteCount

  /// Byte offset of each field, in file order; tests compare decoder and encoder with it.
  package static let layout: [(field: String, offset: Int)] = [
    ("magic", 0), ("version", 4), ("pageSize", 8), ("flags", 12), ("root", 16), ("sequence", 24),
    ("freelist", 32), ("highWaterMark", 40), ("txid", 48), ("checksum", 56),
  ]

  /// Creates a valid meta.
  package init(
    pageByteCount: Int,
    root: PageID,
    sequence: UInt64 = 0,
    freelist: PageID,
    highWaterMark: PageID,
    txid: UInt64,
    version: UInt32 = Self.formatVersion
  ) {
    magic = Self.magicNumber
    self.version = version
    pageSize = UInt32(pageByteCount)
    flags = 0
    self.root = root
    self.sequence = sequence
    self.freelist = freelist
    self.highWaterMark = highWaterMark
    self.txid = txid
    checksum = 0
    checksum = computedChecksum
  }
}

extension Meta {
  /// Decodes the meta of a meta page; use ``isValid`` to check the result.
  ///
  /// Like upstream when it opens a file, this ignores the page type in the header.
  ///
  /// - Parameter page: A page with its header at 0.
  /// - Throws: ``BoltError/truncated(at:expected:found:)``.
  /// - Complexity: O(1)
  package init(decoding page: RawSpan) throws(BoltError) {
    let needed = Self.pageOffset + Self.byteCount
    guard page.byteCount >= needed else {
      throw .truncated(at: 0, expected: needed, found: page.byteCount)
    }
    let start = Self.pageOffset
    magic = page.littleEndian(at: start)
    version = page.littleEndian(at: start + 4)
    pageSize = page.littleEndian(at: start + 8)
    flags = page.littleEndian(at: start + 12)
    root = PageID(page.littleEndian(at: start + 16))
    let hasSequence = version != Self.firstFormatVersion
    sequence = hasSequence ? page.littleEndian(at: start + 24) : 0
    let rest = start + (hasSequence ? 32 : 24)
    freelist = PageID(page.littleEndian(at: rest))
    highWaterMark = PageID(page.littleEndian(at: rest + 8))
    txid = page.littleEndian(at: rest + 16)
    checksum = page.littleEndian(at: rest + 24)
  }

  /// Encoded size in bytes, which depends on the version.
  package var encodedByteCount: Int { isFirstFormat ? Self.byteCount - 8 : Self.byteCount }

  /// Whether the format version is ``firstFormatVersion``.
  package var isFirstFormat: Bool { version == Self.firstFormatVersion }

  /// Byte offset of each field of this version, in file order.
  package var fieldLayout: [(field: String, offset: Int)] {
    guard isFirstFormat else { return Self.layout }
    return Self.layout.filter { $0.field != "sequence" }.map { field, offset in
      (field, offset > 24 ? offset - 8 : offset)
    }
  }

  /// Encodes the meta in 64 bytes, or 56 in version 1; writes ``checksum`` unchanged.
  package func encoded() -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(Self.byteCount)
    for word in [magic, version, pageSize, flags] { bytes.appendLittleEndian(word) }
    bytes.appendLittleEndian(root.rawValue)
    if !isFirstFormat { bytes.appendLittleEndian(sequence) }
    bytes.appendLittleEndian(freelist.rawValue)
    bytes.appendLittleEndian(highWaterMark.rawValue)
    bytes.appendLittleEndian(txid)
    bytes.appendLittleEndian(checksum)
    return bytes
  }

  /// The correct checksum for the current fields.
  package var computedChecksum: UInt64 {
    let fields = encoded().dropLast(8)
    return FNV1a64.hash(fields.rawSpan)
  }

  /// Returns the meta with the correct checksum.
  package func checksummed() -> Meta {
    var meta = self
    meta.checksum = computedChecksum
    return meta
  }
}
