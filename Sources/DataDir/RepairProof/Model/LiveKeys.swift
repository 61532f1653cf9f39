internal import ByteCoding
package import DataDirCheck
package import SchemaFormat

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

  /// Whether the key of a put has its value, or that of a deletion is absent.
  func shows(_ content: WrittenContent) -> Bool {
    self[content.key]?.content.value ?? 0 == content.value
  }
}

extension HashedRow {
  /// Whether another row has the same revision and bytes.
  package func isSame(as other: HashedRow?) -> Bool {
    other.map { sum.isOfRow($0.sum) && sum.isEqual(to: $0.sum) } ?? false
  }

  /// Whether damage can turn one into the other: it keeps the size, and the key or the value.
  ///
  /// All tombstones look alike, so one on a free page may be that of another deletion.
  package func resembles(_ other: HashedRow) -> Bool {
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
  package func has(_ row: HashedRow) -> Bool { at(row.revision).contains { $0.isSame(as: row) } }

  /// Returns the copies of the row at a revision.
  package func at(_ revision: Revision) -> SubSequence {
    self[firstIndex(from: revision)...].prefix { $0.revision == revision }
  }
}
