internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Rows of bucket `key` in revision order, with their bytes in one array.
package struct EncodedRows: Sendable {
  /// Size from which rows are handed on; small enough to stay in the processor's cache.
  ///
  /// The memory of a larger batch would go back to the kernel, and be paged in anew for the next.
  private static let fullByteCount = 256 << 10

  private var bytes: [UInt8] = []
  /// Place of each row's value in ``bytes``; its key begins where the previous value ends.
  private var values: [Range<Int>] = []

  /// Size of all keys and values in bytes.
  var byteCount: Int { bytes.count }
  /// Whether there are enough rows to hand them on.
  package var isFull: Bool { bytes.count >= Self.fullByteCount }

  /// Creates a batch without rows.
  package init() {}

  /// Adds a row, whose value a closure appends to the bytes.
  package mutating func append(key: RawSpan, value: (inout [UInt8]) -> Void) {
    if bytes.isEmpty { bytes.reserveCapacity(2 * Self.fullByteCount) }
    bytes.append(key)
    let start = bytes.count
    value(&bytes)
    values.append(start..<bytes.count)
  }

  /// Calls a closure with the key and the value of each row.
  ///
  /// - Complexity: O(*n*)
  func visit<Failure>(_ body: (RawSpan, RawSpan) throws(Failure) -> Void) throws(Failure) {
    var start = 0
    for value in values {
      try body(bytes.rawSpan.extracting(start..<value.lowerBound), bytes.rawSpan.extracting(value))
      start = value.upperBound
    }
  }
}

/// The rows that are left at the end of a replay, after all its compactions.
struct RemainingRows: Sendable {
  /// The compact revision; all rows above it are left.
  let compactRevision: Int64
  /// Checksums of these rows, in ascending order.
  let sums: [RowSum]
  /// Cursor in `sums`: the search for the next row starts here.
  private var position = 0

  init(_ sums: [RowSum], compactRevision: Int64) {
    (self.sums, self.compactRevision) = (sums, compactRevision)
  }

  /// Moves to a row, and returns whether it is left; rows must come in ascending order.
  ///
  /// - Complexity: O(1) amortized
  mutating func advance(to revision: Revision) -> Bool {
    guard revision.main <= compactRevision else { return true }
    while position < sums.count, sums[position].at.revision < revision { position += 1 }
    return position < sums.count && sums[position].at.revision == revision
  }
}
