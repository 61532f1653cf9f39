internal import ByteCoding
internal import DataDirCheck
internal import Synchronization

/// How each of several sources is related to the first one.
///
/// The source that is named first chooses the history. No majority of others changes that.
package struct RelatedSources: Sendable {
  /// The source that is named first.
  package let own: SourceReader
  /// The others, in their order.
  package let relatives: [RelatedSource]
  private let cache = HistoryCache()

  /// Compares the first source with the others.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and entries, for each of the others
  package init(_ own: SourceReader, _ others: [SourceReader]) throws {
    self.own = own
    var found = try others.map { try RelatedSource($0, beside: own) }
    // Two branches of a fork both continue an older source, so each is held to the newest one, too.
    // The branch that shares more revisions with the first source goes first, and so is kept.
    let order = found.indices.ordered {
      found[$0].relation.sharedRevision ?? 0 > found[$1].relation.sharedRevision ?? 0
    }
    var newest: SourceReader?
    for position in order where !found[position].relation.isConflict {
      let other = others[position]
      if let rival = newest, case let relation = try SourceRelation(rival, other),
        relation.isConflict, try relation.evidence.isOfEntries || rival.isSound() && other.isSound()
      {
        found[position].note(relation, with: rival)
      } else if try newest.map({
        try ($0.revision(), $0.lastIndex()) < (other.revision(), other.lastIndex())
      }) ?? true {
        newest = other
      }
    }
    relatives = found
  }

  /// The further sources without a conflict.
  package var usable: [RelatedSource] { relatives.filter { !$0.relation.isConflict } }

  /// The sources whose logs may be of this history, the member itself first.
  package var logs: [SourceReader] { [own] + relatives.filter(\.mayShareLog).map(\.source) }

  /// Returns what the sources prove; they are read when it is first asked for.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func history() throws -> KnownHistory {
    if let known = cache.history.withLock({ $0 }) { return known }
    let found = try KnownHistory(self)
    cache.history.withLock { $0 = found }
    return found
  }

  /// Returns the sources whose rows may be of this history, the member itself first.
  func sources() -> [HistorySource] {
    [HistorySource(own)]
      + usable.map { relative in
        var source = HistorySource(relative.source)
        // An export has no index, and may have only some of the keys.
        source.hasAllKeys = relative.relation.kind == .same && source.appliedIndex != nil
        if !relative.relation.sharesLog { source.appliedIndex = nil }
        return source
      }
  }

  /// Returns the first entry of the member's WAL that another source proves to be overwritten.
  ///
  /// A leader that was cut off keeps entries that were never committed (Raft, section 5.3).
  ///
  /// - Throws: `FileError` if a WAL cannot be read.
  package func firstOverwrittenIndex() throws -> UInt64? {
    try relatives.filter(\.relation.sharesLog).map(\.source).compactMap { source in
      let (log, other) = (try own.log(), try source.log())
      let commit = max(log.committed.upperBound, (own.consistentIndex ?? 0) &+ 1)
      let applied = try source.isSound() ? source.consistentIndex ?? .max : .max
      return log.entries[log.entries.partitioningIndex { $0.index >= commit }...].first { entry in
        // Terms never fall, so an earlier commit of a higher term is a proof, too.
        let term = other.committedTerm(at: min(entry.index, other.committed.upperBound &- 1))
        return term ?? 0 > entry.term || entry.index >= applied && source.term ?? 0 > entry.term
      }?.index
    }.min()
  }

}

/// Keeps the history of some sources once it is known.
private final class HistoryCache: Sendable {
  fileprivate let history = Mutex<KnownHistory?>(nil)
}
