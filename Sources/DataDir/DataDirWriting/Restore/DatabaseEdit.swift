internal import BackendStore
package import BoltStore
internal import ByteCoding
package import Environment
package import Replay
package import SchemaFormat

/// A few changes to the database of a member that does not run, in one transaction.
///
/// Neither time nor memory depend on the size of the database.
package struct DatabaseEdit {
  private let transaction: Transaction

  /// Replaces a bucket by an empty one, or creates it.
  package func empty(_ bucket: EtcdBucket) throws(BoltStoreError) {
    let name = Array(bucket.rawValue.utf8)
    if try transaction.bucket(named: name) != nil { try transaction.deleteBucket(name) }
    _ = try transaction.createBucket(name)
  }

  /// Puts a row into a bucket, which is created if there is none.
  package func put(
    _ value: [UInt8],
    for key: [UInt8],
    in bucket: EtcdBucket
  ) throws(BoltStoreError) {
    try transaction.createBucketIfNeeded(Array(bucket.rawValue.utf8)).put(value, for: key)
  }

  /// Deletes a key, or a bucket inside of the bucket.
  package func delete(_ key: [UInt8], isBucket: Bool, in bucket: String) throws(BoltStoreError) {
    guard let parent = try transaction.bucket(named: Array(bucket.utf8)) else { return }
    if isBucket { try parent.deleteBucket(key) } else { try parent.delete(key) }
  }

  /// Replaces the members in the database.
  ///
  /// > Source: formats.md §6.1; `server/storage/schema/membership.go` in etcd.
  package func replaceMembers(
    _ members: [MemberRecord],
    removed: [UInt64] = []
  ) throws(BoltStoreError) {
    for bucket in [EtcdBucket.members, .membersRemoved] { try empty(bucket) }
    for member in members {
      try put(member.encoded, for: Array(member.idText.utf8), in: .members)
    }
    for id in removed {
      try put(Array("removed".utf8), for: Array(hexadecimal(id).utf8), in: .membersRemoved)
    }
  }

  /// Adds rows to bucket `key`, each above all others.
  package func append(_ rows: [StoredRow]) throws(BoltStoreError) {
    let bucket = try transaction.createBucketIfNeeded(Array(EtcdBucket.key.rawValue.utf8))
    bucket.fillPercent = Backend.sequentialFillPercent
    for row in rows { try bucket.put(row.value, for: row.key) }
  }

  /// Gives a bucket other rows, and writes only those that differ.
  package func replace(
    _ old: [StoredRow],
    by new: [StoredRow],
    in bucket: EtcdBucket
  ) throws(BoltStoreError) {
    let stored = try transaction.createBucketIfNeeded(Array(bucket.rawValue.utf8))
    let known = old.byKey
    let kept = Set(new.map(\.key))
    for row in old where !kept.contains(row.key) { try stored.delete(row.key) }
    for row in new where known[row.key] != row.value { try stored.put(row.value, for: row.key) }
  }

  /// Puts a value into bucket `meta`.
  package func put(_ value: [UInt8], for key: MetaKey) throws(BoltStoreError) {
    try put(value, for: Array(key.rawValue.utf8), in: .meta)
  }

  /// Puts a number into bucket `meta`.
  package func put(_ number: UInt64, for key: MetaKey) throws(BoltStoreError) {
    try put(number.bigEndianBytes, for: key)
  }

  /// Writes a row without a key at a new revision, and schedules the compaction of all others.
  ///
  /// The member carries out the compaction when it starts.
  ///
  /// > Source: formats.md §4.4; `modifyLatestRevision` in `etcdutl/snapshot`.
  package func bump(to main: Int64) throws(BoltStoreError) {
    let key = RevisionKey(revision: Revision(main: main, sub: 0)).encoded
    try put([], for: key, in: .key)
    try put(key, for: .scheduledCompactRev)
  }

  /// Opens a database, runs a body that changes it, and commits.
  ///
  /// - Throws: ``MemberFilesError/database(_:)``; the database is then as before, or unknown after
  ///   a failed write.
  package static func run(
    on path: String,
    of fileSystem: any WritableFileSystem,
    _ body: (DatabaseEdit) throws(BoltStoreError) -> Void
  ) throws(MemberFilesError) {
    do throws(BoltStoreError) {
      let database = try Database.open(path, in: fileSystem, options)
      do throws(BoltStoreError) {
        try database.update { transaction throws(BoltStoreError) in
          try body(DatabaseEdit(transaction: transaction))
        }
      } catch {
        try database.close()
        throw error
      }
      try database.close()
    } catch {
      throw .database(error)
    }
  }

  /// The options with which etcd opens its database, except that free pages are not searched.
  private static let options = BoltOptions {
    $0.noFreelistSync = true
    $0.ignoresFreePages = true
    // The file then grows only by the pages it needs.
    $0.release = .v1_3_6
  }
}
