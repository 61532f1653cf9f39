internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// The sources that a repair leaves out, or uses without a proof.
extension Lineage {
  /// Returns the same without the sources whose last state is not proven to be of this history.
  ///
  /// If a compaction has removed the last rows of an older source, the two may have forked there.
  /// Beside a sound database, such a source has no better state to offer.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  package func withoutUnproven() throws -> Lineage {
    var copy = self
    copy.cache = HistoryCache()
    try copy.relatives.removeAll { relative in
      if relative.use == .unproven { return true }
      guard let shared = relative.kinship.sharedRevision, try own.isSound() else { return false }
      return try shared < min(relative.source.revision(), own.compactRevision)
        && !isWitnessedToItsEnd(relative.source, relative.kinship)
    }
    return copy
  }

  /// Returns the lineage with the copies of a discarded database marked as unusable.
  ///
  /// A copy stays usable if it is the only source and the divergence is not proven.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  package func withoutCopies(of database: Witnesses) throws -> Lineage {
    guard let last = try database.lastPut() else { return self }
    let copies = try relatives.indices.filter { place in
      let (source, use) = (relatives[place].source, relatives[place].use)
      return try (database.damage.hasOtherHistory || use == .origin(isProven: false))
        && source.rows().copies(at: last.revision).contains { $0.sum.isEqual(to: last.sum) }
    }
    let hasOther = relatives.indices.contains { !copies.contains($0) && relatives[$0].mayBeginLog }
    var copy = self
    guard database.damage.hasOtherHistory || hasOther else {
      for place in copies { copy.relatives[place].isCopyOfRejected = true }
      return copy
    }
    copy.cache = HistoryCache()
    for place in copies {
      copy.relatives[place].use = .nothing
      copy.relatives[place].kinship = Kinship(copyOfRejectedAt: last.sum.main)
    }
    return copy
  }

  /// Trusts the sources that do not overlap with the member, if they all share one history.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package mutating func adoptUnproven() throws {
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
      guard try Kinship(sources[0], source).sharesLog else { return }
      if let newest, newest !== source, try Kinship(newest, source).kind == .forked { return }
    }
    cache = HistoryCache()
    for place in open { (relatives[place].use, relatives[place].isAdopted) = (.everything, true) }
  }

  /// Uses the whole of the newest backup that ends before the WAL and fits its transactions.
  ///
  /// The transactions prove the backup only up to the highest `mod_revision` that they compare.
  /// Without the rest, a member that has lost its database would also lose all users and leases.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package mutating func adoptTiedBackup() throws {
    let tied = try relatives.indices.filter { try relatives[$0].endsBeforeLog(of: own) }
    let ranks = try tied.map {
      (relatives[$0].lastRevision, try relatives[$0].source.revision(), $0)
    }
    guard let (proven, revision, place) = ranks.max(by: <),
      try relatives.allSatisfy({ try $0.use != .everything || $0.source.revision() < revision })
    else { return }
    // If another source fits the WAL as well and has other rows, the operator must choose.
    let source = relatives[place].source
    guard
      try !relatives.contains(where: {
        try $0.source !== source && $0.lastRevision >= proven
          && Kinship($0.source, source).isConflict
      })
    else { return }
    cache = HistoryCache()
    (relatives[place].use, relatives[place].isAdopted) = (.everything, true)
  }

  /// Returns the lineage without the later rows of the backups that a discarded WAL has led to.
  ///
  /// After a compaction, such a backup can look like a later state of the database that is kept.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func withoutStates(ofLogIn whole: Lineage) throws -> Lineage {
    var copy = self
    copy.cache = HistoryCache()
    for (place, relative) in relatives.enumerated() where relative.use == .everything {
      guard whole.relatives[place].kinship.witness == .loggedRows,
        let index = relative.source.consistentIndex, index > own.consistentIndex ?? .max,
        try whole.own.log().runs.holds(index), let shared = relative.kinship.sharedRevision,
        try shared < own.revision()
      else { continue }
      copy.relatives[place].use = .rows(through: shared)
    }
    return copy
  }

  /// Returns the lineage with sources marked as unproven if only an empty member made them usable.
  package func withoutAdopted() -> Lineage {
    var copy = self
    copy.cache = HistoryCache()
    for place in relatives.indices where relatives[place].isAdopted {
      (copy.relatives[place].use, copy.relatives[place].isAdopted) = (.unproven, false)
    }
    return copy
  }
}
