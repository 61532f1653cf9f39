internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// The row of each key that exists at a revision.
struct LiveKeys {
  private let newest: NewestRows

  /// Follows the rows of a tree up to a revision.
  init(
    _ rows: RowList,
    at revision: Int64 = .max,
    where counts: (HashedRow) -> Bool = { _ in true }
  ) {
    newest = NewestRows(liveIn: rows) { $0.sum.main <= revision && counts($0) }
  }

  /// The row of a key, by its hash.
  subscript(key: UInt64) -> HashedRow? { newest[key] }

  /// All rows, in order.
  var all: RowList { newest.all }

  /// Returns the keys that have another row in other rows, or exist on one side only.
  func differences(from other: LiveKeys) -> Set<UInt64> {
    Set(all.lazy.filter { !$0.isSame(as: other[$0.content.key]) }.map(\.content.key))
      .union(other.all.lazy.map(\.content.key).filter { self[$0] == nil })
  }

  /// Returns the keys that some puts and deletions would change.
  func changed(by contents: some Sequence<WrittenContent>) -> Set<UInt64> {
    Set(contents.lazy.filter { !has($0) }.map(\.key)).subtracting([WrittenContent.emptyKey])
  }

  /// Returns the keys of other rows that are missing here, or have another value or lease.
  func changed(from other: LiveKeys) -> Set<UInt64> {
    let rows = other.all.filter { !has($0.content) || self[$0.content.key]?.lease != $0.lease }
    return Set(rows.map(\.content.key))
  }

  /// Returns the keys that some writes ask for, after the last write that their row shows.
  func lacking(_ writes: some Sequence<HashedWrite>) -> Set<UInt64> {
    // The lease of the missing writes of each key; 0 if they have none, or several.
    var (missing, leased) = ([UInt64: Int64](), [Int64: [UInt64]]())
    var shownAt: [UInt64: UInt64] = [:]
    for write in writes where write.kind != .range {
      let (key, lease) = (write.content.key, write.lease)
      guard write.kind != .revocation else {
        for key in leased.removeValue(forKey: lease) ?? [] {
          if self[key] == nil, missing[key] == lease { missing[key] = nil }
          if self[key]?.lease == lease { missing[key] = 0 }
        }
        continue
      }
      // Only one branch of a transaction takes effect.
      if write.kind != .update, has(write.content) { shownAt[key] = write.index }
      let isShown = shownAt[key] == write.index
      missing[key] = isShown ? nil : missing[key] ?? lease == lease ? lease : 0
      if lease != 0 { leased[lease, default: []].append(key) }
    }
    return Set(missing.keys)
  }

  private func has(_ content: WrittenContent) -> Bool {
    self[content.key]?.content.value ?? 0 == content.value
  }
}

extension HashedRow {
  /// Whether another row has the same revision and bytes.
  func isSame(as other: HashedRow?) -> Bool {
    other.map { sum.isOfRow($0.sum) && sum.isEqual(to: $0.sum) } ?? false
  }

  /// Whether damage can turn one into the other: it keeps the size, and the key or the value.
  ///
  /// All tombstones look alike, so one on a free page may be that of another deletion.
  func resembles(_ other: HashedRow) -> Bool {
    content == other.content
      || (isPut || isReached) && sum.byteCount == other.sum.byteCount
        && (content.key == other.content.key || content.value == other.content.value)
  }
}

extension RowList {
  /// Returns the rows of a main revision; they are ordered by revision.
  func at(_ main: Int64) -> SubSequence {
    self[firstIndex(from: Revision(main: main, sub: .min))...].prefix { $0.sum.main == main }
  }

  /// Returns the rows after a main revision.
  func after(_ main: Int64) -> SubSequence {
    self[partitioningIndex { $0.sum.main > main }...]
  }

  /// Whether one of them has the revision and the bytes of a row.
  func has(_ row: HashedRow) -> Bool {
    self[firstIndex(from: row.revision)...]
      .prefix { $0.revision == row.revision }.contains { $0.isSame(as: row) }
  }
}
