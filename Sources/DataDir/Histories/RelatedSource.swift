internal import DataDirCheck
internal import DataDirReading

/// A source beside the first one, and how the two are related.
///
/// It counts as a whole or not at all: a repair may use whatever has no conflict, and the proof
/// decides what that is worth.
package struct RelatedSource: Sendable {
  /// Its rows and entries.
  package let source: SourceReader
  /// What it has in common with the first source, or with its rival.
  package private(set) var relation: SourceRelation
  /// Another source that is kept and has a conflict with it; nil for none.
  package private(set) var rivalPath: String?
  /// Whether nothing shows that its indexes are those of another log, as they are before a restore.
  package private(set) var mayShareLog: Bool

  /// Compares a source with the first one.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package init(_ source: SourceReader, beside own: SourceReader) throws {
    let relation = try SourceRelation(own, source)
    (self.source, self.relation) = (source, relation)
    let isOpen =
      relation.kind == .unknown || relation.kind == .same && source.layout.kind == .dataDir
    let mayBeOrigin = try own.log().restoreIndex != nil && source.log().entries.isEmpty
    mayShareLog = relation.sharesLog || isOpen && !mayBeOrigin
  }

  /// Notes a conflict with a further source.
  mutating func note(_ conflict: SourceRelation, with rival: SourceReader) {
    (relation, rivalPath, mayShareLog) = (conflict, rival.path, false)
  }

  /// Returns the hashes of the keys that the source wrote after the fork; empty without a conflict.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func keysAfterFork() throws -> Set<UInt64> {
    guard relation.isConflict else { return [] }
    let log = try source.log()
    var (keys, first) = ([UInt64](), (source.consistentIndex ?? 0) &+ 1)
    if case .otherEntry(let index) = relation.evidence, !log.entries.isEmpty { first = index }
    // The WAL may lack the first writes after the fork (purge, or snapshot), so use the rows too.
    if relation.evidence != .otherEntry(first) || log.runs.last?.contains(first) != true {
      keys = try source.rows().rows.filter { $0.sum.main > relation.sharedRevision ?? 0 }.map(
        \.content.key
      )
    }
    let writes = log.writes.filter { $0.index >= first && !log.droppedByForce.holds($0.index) }
    return Set(keys + writes.map(\.content.key))
  }

  /// Why the source is not proven to be of this history, as a clause; nil if it is.
  package var remark: String? {
    switch relation.kind {
    case .same: nil
    case .unknown: "nothing proves that it is of this history: \(relation.evidence.text)"
    case .conflict:
      (rivalPath.map { "it has another history than \(shown($0))" } ?? "it is of another history")
        + ": \(relation.evidence.text)"
    }
  }
}
