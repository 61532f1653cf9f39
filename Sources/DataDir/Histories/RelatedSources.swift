internal import ByteCoding
internal import DataDirCheck
internal import Synchronization

/// What each of several sources can give to the history of the first one.
///
/// The source that is named first chooses the history. No majority of others changes that.
package struct RelatedSources: Sendable {
  /// The source that is named first.
  package let own: SourceReader
  /// The others, in their order.
  package internal(set) var relatives: [RelatedSource] = []
  var cache = HistoryCache()

  /// Compares the first source with the others.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and entries, for each of the others
  package init(_ own: SourceReader, _ others: [SourceReader]) throws {
    self.own = own
    for other in others {
      let relation = try SourceRelation(own, other)
      let (use, isPending) = (
        try SourceJudge(own: own).use(of: other, relation), try other.hasPendingWrites()
      )
      relatives.append(
        RelatedSource(source: other, relation: relation, use: use, hasPendingWrites: isPending)
      )
    }
    if !relatives.isEmpty { relatives = try ThirdSources.corrected(self).relatives }
  }

  /// The sources whose logs are of this history, the member itself first.
  package var logs: [SourceReader] {
    [own] + relatives.filter { $0.use == .everything }.map(\.source)
  }

  /// Returns what the sources prove; they are read when it is first asked for.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func history() throws -> KnownHistory {
    if let known = cache.history.withLock({ $0 }) { return known }
    let found = try KnownHistory(self)
    cache.history.withLock { $0 = found }
    return found
  }

  /// Returns the sources with rows of this history, the member itself first.
  func sources() throws -> [HistorySource] {
    try [HistorySource(own)]
      + relatives.filter { $0.lastRevision > 0 }.map { relative in
        var source = try source(relative)
        if relative.isUnproven { source.appliedIndex = nil }
        return source
      }
  }

  /// Describes how far a further source is of this history.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func source(_ relative: RelatedSource) throws -> HistorySource {
    var source = HistorySource(relative.source)
    source.lastRevision = relative.lastRevision
    // After the last row that both have, the two may have gone on differently.
    if relative.source.isSealed {
      source.lastSealedRevision = relative.relation.sharedRevision ?? .max
    }
    switch relative.use {
    case .everything, .unproven: break
    case .origin: source.appliedIndex = try own.log().restoreIndex
    case .someRows, .rowsBeforeRepair: (source.appliedIndex, source.hasAllKeys) = (nil, false)
    case .rows, .nothing: source.appliedIndex = nil
    }
    return source
  }

  /// Returns the first entry of the member's WAL that another source proves to be overwritten.
  ///
  /// A leader that was cut off keeps entries that were never committed (Raft, section 5.3).
  ///
  /// - Throws: `FileError` if a WAL cannot be read.
  package func firstOverwrittenIndex() throws -> UInt64? {
    try logs.dropFirst().compactMap { source in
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

  // MARK: Sources that a repair leaves out, or uses without a proof

  /// Returns the same without the sources whose last state is not proven to be of this history.
  ///
  /// If a compaction has removed the last rows of an older source, the two may have forked there.
  /// Beside a sound database, such a source has no better state to offer.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  package func withoutUnproven() throws -> RelatedSources {
    var copy = self
    copy.cache = HistoryCache()
    try copy.relatives.removeAll { relative in
      if relative.use == .unproven { return true }
      guard let shared = relative.relation.sharedRevision, try own.isSound() else { return false }
      return try shared < min(relative.source.revision(), own.compactRevision)
        && !SourceJudge(own: own).isLoggedToItsEnd(relative.source, relative.relation)
    }
    return copy
  }

  /// Returns the sources with the copies of a discarded database marked as unusable.
  ///
  /// A copy stays usable if it is the only source and the divergence is not proven.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  package func withoutCopies(of database: SourceReader) throws -> RelatedSources {
    guard let last = try database.lastPut() else { return self }
    let copies = try relatives.indices.filter { position in
      let (source, use) = (relatives[position].source, relatives[position].use)
      return try (database.damage.hasOtherHistory || use == .origin(isProven: false))
        && source.rows().copies(at: last.revision).contains { $0.sum.isEqual(to: last.sum) }
    }
    let hasOther = relatives.indices.contains { !copies.contains($0) && relatives[$0].mayBeginLog }
    var copy = self
    guard database.damage.hasOtherHistory || hasOther else {
      for position in copies { copy.relatives[position].isCopyOfRejected = true }
      return copy
    }
    copy.cache = HistoryCache()
    for position in copies {
      copy.relatives[position].use = .nothing
      copy.relatives[position].relation = SourceRelation(copyOfRejectedAt: last.sum.main)
    }
    return copy
  }

  /// Trusts the sources that do not overlap with the member, if they all share one history.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package mutating func assumeUnproven() throws {
    var open = relatives.indices.filter { relatives[$0].use == .unproven }
    // Ignore wiped members, which have only bootstrap entries, if another source has data.
    if try !open.allSatisfy({ try relatives[$0].source.isBlank() }) {
      try open.removeAll { try relatives[$0].source.isBlank() && !relatives[$0].source.hasNoData() }
    }
    // A directory without a database and a WAL contradicts no other source.
    let sources = try open.map { relatives[$0].source }.filter { try !$0.hasNoData() }
    // Two branches of a fork both continue an older source, so compare with the newest one too.
    let newest = try sources.max { try $0.revision() < $1.revision() }
    for source in sources.dropFirst() {
      guard try SourceRelation(sources[0], source).sharesLog else { return }
      if let newest, newest !== source, try SourceRelation(newest, source).kind == .forked {
        return
      }
    }
    cache = HistoryCache()
    for position in open {
      (relatives[position].use, relatives[position].isAssumed) = (.everything, true)
    }
  }

  /// Uses the whole of the newest backup that ends before the WAL and fits its transactions.
  ///
  /// The transactions prove the backup only up to the highest `mod_revision` that they compare.
  /// Without the rest, a member that has lost its database would also lose all users and leases.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package mutating func assumeTiedBackup() throws {
    let tied = try relatives.indices.filter { try relatives[$0].endsBeforeLog(of: own) }
    let ranks = try tied.map {
      (relatives[$0].lastRevision, try relatives[$0].source.revision(), $0)
    }
    guard let (proven, revision, position) = ranks.max(by: <),
      try relatives.allSatisfy({ try $0.use != .everything || $0.source.revision() < revision })
    else { return }
    // If another source fits the WAL as well and has other rows, the operator must choose.
    let source = relatives[position].source
    guard
      try !relatives.contains(where: {
        try $0.source !== source && $0.lastRevision >= proven
          && SourceRelation($0.source, source).isConflict
      })
    else { return }
    cache = HistoryCache()
    (relatives[position].use, relatives[position].isAssumed) = (.everything, true)
  }

  /// Returns the sources without the later rows of the backups that a discarded WAL has led to.
  ///
  /// After a compaction, such a backup can look like a later state of the database that is kept.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func withoutStates(ofLogIn whole: RelatedSources) throws -> RelatedSources {
    var copy = self
    copy.cache = HistoryCache()
    for (position, relative) in relatives.enumerated() where relative.use == .everything {
      guard whole.relatives[position].relation.evidence == .loggedRows,
        let index = relative.source.consistentIndex, index > own.consistentIndex ?? .max,
        try whole.own.log().runs.holds(index), let shared = relative.relation.sharedRevision,
        try shared < own.revision()
      else { continue }
      copy.relatives[position].use = .rows(through: shared)
    }
    return copy
  }

  /// Returns the sources with those marked as unproven if only an empty member made them usable.
  package func withoutAssumed() -> RelatedSources {
    var copy = self
    copy.cache = HistoryCache()
    for position in relatives.indices where relatives[position].isAssumed {
      (copy.relatives[position].use, copy.relatives[position].isAssumed) = (.unproven, false)
    }
    return copy
  }
}

/// Keeps the history of some sources once it is known.
final class HistoryCache: Sendable {
  fileprivate let history = Mutex<KnownHistory?>(nil)
}
