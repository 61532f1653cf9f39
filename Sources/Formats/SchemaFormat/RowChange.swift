/// A change of one key in a bucket of the backend: a put or a delete.
///
/// State machines do not write to the backend; they return these changes. The caller writes them in
/// order, in the same backend transaction as the consistent index of the entry.
package struct RowChange: Equatable, Sendable {
  /// Bucket that contains the key.
  package var bucket: EtcdBucket
  /// Key in the bucket.
  package var key: [UInt8]
  /// New value; nil deletes the key.
  package var value: [UInt8]?

  /// Creates a change.
  package init(_ bucket: EtcdBucket, key: [UInt8], value: [UInt8]?) {
    self.bucket = bucket
    self.key = key
    self.value = value
  }
}
