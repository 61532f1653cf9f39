internal import ByteCoding
internal import EtcdMessages
package import KeyIndexing
internal import SchemaFormat

/// Our own index as a ``RevisionIndex``.
package final class ReferenceIndex: RevisionIndex {
  private var index: TreeIndex

  /// Creates an empty index that follows the rules of a release.
  package init(rules: KeyIndexRules = .latest) { index = TreeIndex(rules: rules) }

  package func record(_ row: IndexRow) throws {
    let (revision, key) = (
      Revision(main: row.revision.main, sub: row.revision.sub), Array(row.key.utf8)
    )
    try row.isTombstone ? index.tombstone(revision, for: key) : index.put(revision, for: key)
  }

  package func restore(_ rows: [IndexRow]) throws {
    for row in rows {
      let (revision, key) = (
        Revision(main: row.revision.main, sub: row.revision.sub), Array(row.key.utf8)
      )
      try index.restore(
        RevisionKey(revision: revision, isTombstone: row.isTombstone),
        for: key.rawSpan,
        createRevision: row.created,
        version: row.version
      )
    }
  }

  package func range(from key: String, to end: String, at main: Int64) -> [IndexRow] {
    index.range(.range(Array(key.utf8), Array(end.utf8)), at: main).map { key, revision in
      let state = index.get(key, at: main)
      return IndexRow(
        key: String(decoding: key, as: UTF8.self),
        revision: IndexRevision(revision),
        created: state?.created.main ?? 0,
        version: state?.version ?? 0
      )
    }
  }

  package func compact(at main: Int64) -> Set<IndexRevision> {
    Set(index.compact(at: main).sorted.map(IndexRevision.init))
  }

  package func keep(at main: Int64) -> Set<IndexRevision> {
    Set(index.keep(at: main).sorted.map(IndexRevision.init))
  }
}

extension IndexRevision {
  fileprivate init(_ revision: Revision) { self.init(main: revision.main, sub: revision.sub) }
}
