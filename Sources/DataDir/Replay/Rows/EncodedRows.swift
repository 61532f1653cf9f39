internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Rows of bucket `key` in revision order, with their bytes in one array.
struct EncodedRows: Sendable {
  /// Size from which rows are handed on; small enough to stay in the processor's cache.
  private static let fullByteCount = 1 << 20

  private var bytes: [UInt8] = []
  /// Place of each row's value in ``bytes``; its key begins where the previous value ends.
  private var values: [Range<Int>] = []

  /// Size of all keys and values in bytes.
  var byteCount: Int { bytes.count }
  /// Whether there are enough rows to hand them on.
  var isFull: Bool { bytes.count >= Self.fullByteCount }

  /// Adds a row, whose value a closure appends to the bytes.
  mutating func append(key: RawSpan, value: (inout [UInt8]) -> Void) {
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
  /// Number of these rows.
  let count: Int
  /// The compact revision; all rows above it are left.
  let compactRevision: Int64
  /// Revisions of the other rows that are left, in ascending order.
  var older: ArraySlice<Revision>
  /// Checksums of all these rows.
  let sums: [RowSum]

  /// Moves to a row, and returns whether it is left; rows must come in ascending order.
  ///
  /// - Complexity: O(1) amortized
  mutating func advance(to revision: Revision) -> Bool {
    guard revision.main <= compactRevision else { return true }
    while let first = older.first, first < revision { older.removeFirst() }
    return older.first == revision
  }
}
