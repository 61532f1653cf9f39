package import DataDirCheck

/// The `mod_revision` of each key while writes are applied, as far as their outcomes are certain.
package struct ModRevisions {
  private var keys: [UInt64: (revision: Int64?, lease: Int64)] = [:]
  /// The keys that each lease has had.
  private var leased: [Int64: [UInt64]] = [:]
  /// The current revision; nil after an entry that may or may not have made one.
  private var revision: Int64?
  private var lastIndex: UInt64 = 0

  /// Begins with the rows of a database at a revision.
  package init(_ rows: [HashedRow], at revision: Int64) {
    self.revision = revision
    for row in rows where row.isReached {
      set(row.content.key, to: row.isTombstone ? nil : row.sum.main, lease: row.lease)
    }
  }

  /// Gives a key a `mod_revision` and a lease; nil deletes it.
  package mutating func set(_ key: UInt64, to revision: Int64?, lease: Int64) {
    keys[key] = revision.map { ($0, lease) }
    if lease != 0 { leased[lease, default: []].append(key) }
  }

  /// 0 for a key that does not exist; nil if it is not known.
  package subscript(key: UInt64) -> Int64? { keys[key, default: (0, 0)].revision }

  /// Evaluates the comparison of a write, and applies the write if that succeeds.
  ///
  /// - Returns: Whether it succeeded; nil if that is unknown.
  package mutating func take(_ write: HashedWrite) -> Bool? {
    guard let expected = write.expectedRevision else {
      let isCertain = write.condition == .always
      apply(write, isCertain: isCertain)
      return isCertain ? true : nil
    }
    let succeeds = self[write.content.key].map { $0 == expected }
    if succeeds != false { apply(write, isCertain: succeeds == true) }
    return succeeds
  }

  /// Applies a write that is certain to take effect, or else forgets what it may change.
  mutating func apply(_ write: HashedWrite, isCertain: Bool) {
    let key = write.content.key
    guard isCertain, write.kind != .range else { return (revision, keys[key]) = (nil, (nil, 0)) }
    let isPut = write.kind == .put || write.kind == .update
    let changed =
      write.kind == .revocation
      ? (leased.removeValue(forKey: write.lease) ?? []).filter { keys[$0]?.lease == write.lease }
      : isPut || keys[key] != nil ? [key] : []
    if !changed.isEmpty, write.index != lastIndex {
      (revision, lastIndex) = (revision.flatMap { $0 < .max ? $0 + 1 : nil }, write.index)
    }
    for key in changed { keys[key] = isPut ? (revision, write.lease) : nil }
    if isPut, write.lease != 0 { leased[write.lease, default: []].append(key) }
  }
}
