internal import BoltStore
internal import ByteCoding
package import SchemaFormat

/// A reader of the database that also sees the buffered writes.
///
/// Every read returns what it would return if the buffered writes were already in the database.
///
/// > Source: `server/storage/backend/read_tx.go`, `baseReadTx`, in etcd.
///
/// > Deviation: Upstream returns buffered rows after those of the database and applies the limit to
/// > the buffer first (features.md BE-9), so it allows ranges only on bucket `key`.
package protocol BufferedReader: AnyObject {
  /// Returns a copy of a key's value.
  func value(for key: [UInt8], in bucket: EtcdBucket) throws(BackendError) -> [UInt8]?

  /// Calls a body with the rows of a key range, in key order.
  ///
  /// - Parameters:
  ///   - bucket: The bucket; one that does not exist has no rows.
  ///   - start: First key of the range.
  ///   - end: First key after the range; nil for no upper bound.
  ///   - limit: Maximum number of rows.
  ///   - body: Receives a key and its value, and returns whether to continue.
  /// - Throws: ``BackendError/storage(_:)`` for damage, or the error that stopped the backend.
  func visit(
    _ bucket: EtcdBucket,
    from start: [UInt8],
    to end: [UInt8]?,
    limit: Int,
    _ body: (RawSpan, RawSpan) -> Bool
  ) throws(BackendError)
}

/// A copied key and value.
package struct Row: Hashable, Sendable {
  /// The key.
  package var key: [UInt8]
  /// The value.
  package var value: [UInt8]

  /// Creates a row.
  package init(_ key: [UInt8], _ value: [UInt8]) {
    self.key = key
    self.value = value
  }
}

extension BufferedReader {
  /// Returns copies of the rows of a key range.
  ///
  /// - Parameters:
  ///   - bucket: The bucket; one that does not exist has no rows.
  ///   - start: First key of the range.
  ///   - end: First key after the range; nil for no upper bound.
  ///   - limit: Maximum number of rows; upstream's 0 for no limit is `Int.max` here.
  /// - Returns: The rows, in key order.
  /// - Throws: As ``visit(_:from:to:limit:_:)``.
  /// - Complexity: O(log *n* + *m*) in the rows returned.
  package func rows(
    in bucket: EtcdBucket,
    from start: [UInt8] = [],
    to end: [UInt8]? = nil,
    limit: Int = .max
  ) throws(BackendError) -> [Row] {
    var rows: [Row] = []
    try visit(bucket, from: start, to: end, limit: limit) { key, value in
      rows.append(Row(key.array(), value.array()))
      return true
    }
    return rows
  }

  /// Calls a body with every row of a bucket, in key order.
  ///
  /// > Source: `server/storage/backend/read_tx.go`, `UnsafeForEach`.
  package func forEach(
    in bucket: EtcdBucket,
    _ body: (RawSpan, RawSpan) -> Void
  ) throws(BackendError) {
    try visit(bucket, from: [], to: nil, limit: .max) { key, value in
      body(key, value)
      return true
    }
  }
}
