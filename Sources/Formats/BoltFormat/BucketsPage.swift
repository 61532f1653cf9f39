internal import ByteCoding

/// The page with all buckets in a file of format version 1; little-endian.
///
///     low address
///     ┌──────────────────────────────────┐ 0
///     │ page header, flags 0x08          │
///     ├──────────────────────────────────┤ 16
///     │ root         u64 │ sequence  u64 │  × count, in name order
///     ├──────────────────────────────────┤ 16 + 16 × count
///     │ length  u8 │ name  length bytes  │  × count
///     └──────────────────────────────────┘
///
/// Each entry is a ``BucketHeader`` whose root is never zero. The trees of the buckets have the
/// same pages as in version 2, but there are no nested buckets.
///
/// > Source: features.md BOLT-1; boltdb/bolt@feb84e3 `buckets.go`, `buckets`.
package enum BucketsPage {
  /// Reads the buckets as items: the keys are the names, and the values are the entries.
  ///
  /// - Parameter page: The whole page with its overflow pages; may be damaged.
  /// - Returns: Items with the bucket flag; their ranges lie inside the page.
  /// - Throws: ``BoltError`` if the page has another type, or a name ends past the end of the page.
  /// - Complexity: O(*n*) in the number of buckets.
  package static func elements(in page: RawSpan) throws(BoltError) -> [LeafElement] {
    let count = try ElementTable.count(in: page, kind: .buckets)
    var position = PageHeader.byteCount + count * BucketHeader.byteCount
    var elements: [LeafElement] = []
    for item in 0..<count {
      guard position < page.byteCount else {
        let room = position..<page.byteCount + 1
        throw .keyPosition(at: position, expected: room, found: position)
      }
      let size = Int(page.byte(at: position))
      let room = page.byteCount - position - 1
      guard size <= room else { throw .keySize(at: position, expected: room, found: size) }
      let entry = PageHeader.byteCount + item * BucketHeader.byteCount
      elements.append(
        LeafElement(
          flags: LeafElement.bucketFlag,
          key: position + 1..<position + 1 + size,
          value: entry..<entry + BucketHeader.byteCount
        )
      )
      position += 1 + size
    }
    return elements
  }
}
