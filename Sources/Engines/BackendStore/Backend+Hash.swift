internal import BoltStore
internal import ByteCoding
package import SchemaFormat

/// Rows that the hash of the whole backend leaves out because they may differ between members.
///
/// > Source: formats.md §8.1; `server/storage/schema/schema.go`, `DefaultIgnores`, in etcd.
package enum HashIgnores: String, CaseIterable, Sendable {
  /// No rows.
  case nothing
  /// The consistent index, as in 3.4.
  case v3_4 = "3.4"
  /// The consistent index and its term, as in 3.5.
  case v3_5 = "3.5"
  /// The consistent index, its term and the storage version, as in 3.6 and later.
  case v3_6 = "3.6"

  /// Keys of bucket `meta` that are left out.
  package var keys: [MetaKey] {
    switch self {
    case .nothing: []
    case .v3_4: [.consistentIndex]
    case .v3_5: [.consistentIndex, .term]
    case .v3_6: [.consistentIndex, .term, .storageVersion]
    }
  }
}

extension Backend {
  /// Commits pending writes, then hashes the names, keys and values of all buckets in order.
  ///
  /// - Parameter ignores: Rows to leave out.
  /// - Returns: The CRC-32C checksum.
  /// - Throws: ``BackendError/storage(_:)``, or the error that stopped the backend.
  /// - Precondition: No critical section is open.
  /// - Complexity: O(*n*) in the bytes of all rows.
  ///
  /// > Source: formats.md §8.1; `server/storage/backend/backend.go`, `Hash`, in etcd, whose only
  /// > caller commits first.
  package func hash(ignoring ignores: HashIgnores) throws(BackendError) -> UInt32 {
    try forceCommit()
    let ignored = Set(ignores.keys.map { Array($0.rawValue.utf8) })
    let metaName = EtcdBucket.meta.nameBytes
    let transaction = sharedRead.buckets.transaction
    var hash: UInt32 = 0
    try withStorage { () throws(BoltStoreError) in
      var names = try transaction.cursor()
      var isOnName = try names.first()
      while isOnName {
        let name = names.key.array()
        guard let bucket = try transaction.bucket(named: name) else {
          throw BoltStoreError.incompatibleValue
        }
        let skips = name == metaName
        hash = CRC32C.update(hash, names.key)
        var rows = try bucket.cursor()
        var isOnRow = try rows.first()
        while isOnRow {
          if !skips || !ignored.contains(rows.key.array()) {
            hash = CRC32C.update(CRC32C.update(hash, rows.key), rows.value)
          }
          isOnRow = try rows.next()
        }
        isOnName = try names.next()
      }
    }
    return hash
  }
}
