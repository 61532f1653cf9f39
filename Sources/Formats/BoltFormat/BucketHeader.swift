internal import ByteCoding

/// The first 16 bytes of a bucket's value, little-endian; also the root bucket in a meta page.
///
///      0                       8                       16
///     ┌───────────────────────┬───────────────────────┬──────────────────
///     │ root              u64 │ sequence          u64 │ inline page …
///     └───────────────────────┴───────────────────────┴──────────────────
///      page, 0 if inline       sequence number         only if root is 0
///
/// An inline bucket has no pages of its own. Its items are in a small leaf page with `id` 0 after
/// this header. In upstream, inline buckets never contain nested buckets.
///
/// > Source: formats.md §5.5; bbolt `internal/common/bucket.go`, `InBucket`.
@frozen
package struct BucketHeader: Equatable, Sendable {
  /// Root page of the bucket's tree; zero for an inline bucket.
  package var root: PageID
  /// Sequence number for applications; etcd does not use it, so it is zero.
  package var sequence: UInt64

  /// Creates a header.
  @inlinable
  package init(root: PageID, sequence: UInt64 = 0) {
    self.root = root
    self.sequence = sequence
  }

  /// Encoded size in bytes.
  @inlinable
  package static var byteCount: Int { 16 }

  /// Byte offset of each field, in file order.
  package static let layout: [(field: String, offset: Int)] = [("root", 0), ("sequence", 8)]

  /// Whether the bucket is inline: its items are in its value, not on pages.
  @inlinable
  package var isInline: Bool { root.rawValue == 0 }
}

extension BucketHeader {
  /// Decodes the header at the start of a bucket's value.
  ///
  /// - Parameter value: The value of a leaf element with the bucket flag.
  /// - Throws: ``BoltError/truncated(at:expected:found:)``.
  /// - Complexity: O(1)
  @inlinable
  package init(decoding value: RawSpan) throws(BoltError) {
    guard value.byteCount >= Self.byteCount else {
      throw .truncated(at: 0, expected: Self.byteCount, found: value.byteCount)
    }
    root = PageID(value.littleEndian(at: 0))
    sequence = value.littleEndian(at: 8)
  }

  /// Returns the position of the inline page in a bucket's value.
  ///
  /// Positions on the inline page count from the start of this range.
  ///
  /// - Parameter value: The value of an inline bucket.
  /// - Returns: The range of a leaf page with a valid header.
  /// - Throws: ``BoltError/truncated(at:expected:found:)`` or
  ///   ``BoltError/inlineHeader(at:expected:found:)``.
  /// - Complexity: O(1)
  package static func inlinePage(in value: RawSpan) throws(BoltError) -> Range<Int> {
    let least = byteCount + PageHeader.byteCount
    guard value.byteCount >= least else {
      throw .truncated(at: 0, expected: least, found: value.byteCount)
    }
    let range = byteCount..<value.byteCount
    let found = try PageHeader(decoding: value.extracting(range))
    // The value is exactly as long as its items need.
    let count = max(found.count, value.byteCount > least ? 1 : 0)
    let expected = PageHeader(id: 0, flags: .leaf, count: count, overflow: 0)
    guard found == expected else {
      throw .inlineHeader(at: byteCount, expected: expected, found: found)
    }
    return range
  }
}
