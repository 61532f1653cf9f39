internal import BackendStore
internal import ByteCoding
internal import DataDirReading
internal import Findings
package import SchemaFormat

/// The comparison of one small bucket with the replay.
package struct BucketProof: Equatable, Sendable {
  /// The buckets that the log determines, in the order of the report.
  package static let buckets: [EtcdBucket] = [
    .lease, .auth, .authUsers, .authRoles, .members, .membersRemoved, .cluster, .alarm,
  ]

  /// The bucket.
  package let bucket: EtcdBucket
  /// Counts of proven, unproven and different rows.
  package private(set) var counts = RowCounts()
  /// The first difference in key order.
  package private(set) var first: ReplayDifference?
  /// The users who have an empty password in the place of the logged one; they count as unproven.
  private(set) var emptyPasswordUsers: [[UInt8]] = []

  /// Creates an empty comparison.
  init(_ bucket: EtcdBucket) { self.bucket = bucket }

  /// Compares a bucket of the database with that of the replay.
  ///
  /// - Throws: `BackendError` if the bucket of the replay cannot be read.
  /// - Complexity: O(*n*) in the rows of both
  init(
    _ bucket: EtcdBucket,
    of stored: StoredDatabase,
    against backend: Backend,
    _ meaning: RowMeaning,
    _ emptyPasswords: EmptyPasswords
  ) throws(BackendError) {
    self.bucket = bucket
    let found = stored.buckets[bucket] ?? []
    let made = try backend.rows(in: bucket)
    var place = 0
    for row in made {
      while place < found.count, found[place].key.lexicographicallyPrecedes(row.key) {
        add(found[place].key, stored: found[place].value, replayed: nil)
        place += 1
      }
      if place < found.count, found[place].key == row.key {
        switch meaning.match(found[place].value, row.value, in: bucket) {
        case .proven: counts.proven += 1
        case .unproven: counts.unproven += 1
        case .different
        where bucket == .authUsers && emptyPasswords.explain(found[place].value, for: row.value):
          counts.unproven += 1
          emptyPasswordUsers.append(row.key)
        case .different: add(row.key, stored: found[place].value, replayed: row.value)
        }
        place += 1
      } else {
        add(row.key, stored: nil, replayed: row.value)
      }
    }
    for row in found[place...] { add(row.key, stored: row.value, replayed: nil) }
  }

  private mutating func add(_ key: [UInt8], stored: [UInt8]?, replayed: [UInt8]?) {
    counts.different += 1
    if stored == nil { counts.missing += 1 }
    guard first == nil else { return }
    let (observed, expected) = (text(key, stored), text(key, replayed))
    // The summary of a user omits the password hash, so both texts can be equal.
    let isHidden = bucket == .authUsers && observed == expected
    first = ReplayDifference(
      bucket,
      key: .decoded(key, in: bucket),
      observed: isHidden ? "another password hash" : observed,
      expected: isHidden ? "the hash in the WAL" : expected
    )
  }

  private func text(_ key: [UInt8], _ value: [UInt8]?) -> String {
    guard let value else { return "no row" }
    let row = BackendRow(key: key.rawSpan, value: value.rawSpan, bucket: bucket.rawValue)
    return row.fields.isEmpty ? "a row" : row.summary
  }
}

extension BucketProof {
  /// Whether neither the database nor the replay has a row.
  package var isEmpty: Bool { counts == RowCounts() }
}
