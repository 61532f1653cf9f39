internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Findings

/// A key, or a bucket inside of a bucket, that must go from a database.
package struct DatabaseDeletion: Equatable, Sendable {
  /// Name of the top-level bucket.
  package var bucket: String
  /// The key, or the name of the nested bucket.
  package var key: [UInt8]
  /// Whether it is a nested bucket.
  package var isBucket: Bool
}

extension BackendFacts {
  /// Returns what is at the place of a finding; nil if that cannot be deleted.
  package func deletion(at place: Place) -> DatabaseDeletion? {
    guard let bucket = place.bucket, let key = place.key?.bytes else { return nil }
    let isBucket = nestedBuckets.contains { $0.parent == bucket && $0.name == key }
    guard isBucket || pairs(bucket).contains(where: { $0.key == key }) else { return nil }
    return DatabaseDeletion(bucket: bucket, key: key, isBucket: isBucket)
  }
}
