internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// What each of several sources can give to the history of the first one.
///
/// The source that is named first chooses the history. No majority of others changes that.
package struct Lineage: Sendable {
  /// What a source can give.
  package enum Use: Equatable, Sendable {
    /// Rows, entries, or its whole database.
    case everything
    /// Only its rows up to a revision; later rows are of another history, or are not proven.
    case rows(through: Int64)
    /// Rows, but their absence proves nothing: it has only some of the keys.
    case someRows(through: Int64)
    /// Rows, but an earlier repair of the member may have lost any of them.
    case rowsBeforeRepair(through: Int64)
    /// The database with which a restore began the log.
    case origin(isProven: Bool)
    /// Perhaps everything, but no witness shows that.
    case unproven
    /// Nothing.
    case nothing
  }

  /// A further source.
  package struct Relative: Sendable {
    /// Its rows and entries.
    package let source: Witnesses
    /// What it has in common with the first source.
    package internal(set) var kinship: Kinship
    /// What it can give.
    package internal(set) var use: Use
    /// Whether its WAL has writes that its database has not applied.
    let hasPendingWrites: Bool
    /// Whether it is used without any witness: nothing can be compared, or the operator has chosen it.
    package internal(set) var isAdopted = false
    /// An earlier source that continues the first one differently; ``kinship`` is then with that.
    package fileprivate(set) var rivalPath: String?
    /// Whether it is used although it is a copy of the database that a repair sets aside.
    var isCopyOfRejected = false
  }

  /// The source that is named first.
  package let own: Witnesses
  /// The others, in their order.
  package internal(set) var relatives: [Relative] = []
  var cache = HistoryCache()

  /// Compares the first source with the others.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and entries, for each of the others
  package init(_ own: Witnesses, _ others: [Witnesses]) throws {
    self.own = own
    for other in others {
      let kinship = try Kinship(own, other)
      let (use, isPending) = (try use(of: other, kinship), try other.hasPendingWrites())
      relatives.append(
        Relative(source: other, kinship: kinship, use: use, hasPendingWrites: isPending)
      )
    }
    guard !relatives.isEmpty else { return }
    try followChains()
    try trustThroughLogs()
    try adoptOtherMembers()
    try followForks()
    try separateBranches()
    try doubtRivalOrigins()
  }

  private func use(of other: Witnesses, _ kinship: Kinship) throws -> Use {
    guard !other.damage.lacksRestoredData else { return .rows(through: 0) }
    let revision = try other.revision()
    if kinship.kind == .same, try lacksKeys(other) {
      return .someRows(through: kinship.sharesLog ? revision : kinship.sharedRevision ?? 0)
    }
    if let shared = kinship.sharedRevision ?? (kinship.sharesLog ? revision : nil),
      try own.mayHaveGivenUp(rowsOf: other)
    {
      return .rowsBeforeRepair(through: shared)
    }
    if kinship.sharesLog, try !mayHaveGoneOn(other, kinship) {
      // Where the own rows cannot be read after the last witness, the two may have forked unseen.
      let shared = kinship.sharedRevision ?? 0
      guard shared < revision, try !isWitnessedToItsEnd(other, kinship) else { return .everything }
      let (first, last) = (Revision(main: shared), Revision(main: revision))
      let isShown = try (own.rows().shown + own.rows().spans.map(\.range)).contains {
        $0.upperBound >= last && $0.lowerBound.main <= first.main
      }
      return isShown ? .everything : .rows(through: shared)
    }
    if try mayBeOrigin(other, kinship) {
      let known = own.damage.skippedRestore == nil ? try own.revisionAtRestore() : nil
      let isOpen =
        try kinship.sharedRevision != nil || own.damage.skippedRestore != nil
        || !own.rows().rows.contains(where: \.isIntact)
      let isExpected = kinship.witness == .expectedRows
      let bumped = try revision + (OriginFit(other, under: own)?.bump ?? 0)
      if isExpected || known.map({ $0.contains(revision) || $0.contains(bumped) }) ?? isOpen {
        // An alarm blocks puts, so a later backup can have the same revision.
        let hadAlarm = try own.log().beginsWithAlarm || !other.pairs(of: .alarm).pairs.isEmpty
        let isSame = (isExpected || known == revision...revision) && !hadAlarm
        return .origin(
          isProven: try kinship.sharedRevision != nil && isSame
            && OriginBuckets(other).fit(own) == .consistent
        )
      }
    }
    if let shared = kinship.sharedRevision {
      return .rows(
        through: kinship.kind == .same ? max(shared, kinship.comparedRevision ?? 0) : shared
      )
    }
    return kinship.kind == .untold ? .unproven : .nothing
  }

  /// Whether the source is a removed member whose log may have diverged from this one.
  ///
  /// After `--force-new-cluster` on one member, the other members may keep accepting writes.
  private func mayHaveGoneOn(_ other: Witnesses, _ kinship: Kinship) throws -> Bool {
    guard let parts = own.report?.parts, let id = try other.log().metadata?.nodeID,
      id != parts.wal?.metadata?.nodeID
    else { return false }
    // If this member's WAL ends before the removal, only its database shows the removal.
    let end = parts.wal?.lastValidIndex ?? 0
    if let index = own.consistentIndex, index > end, parts.removedIDs.contains(id),
      let theirs = other.report?.parts, let last = theirs.wal?.lastValidIndex, last > index,
      !theirs.membership(at: last).removed.contains(id)
    {
      return true
    }
    if case .sameEntry = kinship.witness { return false }
    return parts.membership(at: end).removed.contains(id)
  }

  /// Whether the own log has the last entry that a database has applied, or ends before it.
  func isWitnessedToItsEnd(_ other: Witnesses, _ kinship: Kinship) throws -> Bool {
    let (runs, index) = (try own.log().runs, other.consistentIndex ?? 0)
    if case .sameEntry(let last) = kinship.witness, last >= index { return true }
    if case .sameRow = kinship.witness { return false }
    return runs.contains { $0.contains(index) }
      || index >= max(runs.last?.upperBound ?? 0, own.consistentIndex ?? 0)
  }

  /// Whether the own log was begun by a restore, and nothing shows that it was not of a database.
  private func mayBeOrigin(_ other: Witnesses, _ kinship: Kinship) throws -> Bool {
    let log = try own.log()
    guard let start = log.restoreIndex, log.runs.first?.lowerBound ?? 0 <= start + 1,
      try other.isSound(), try other.log().entries.isEmpty, other.consistentIndex != nil
    else { return false }
    // A database that was copied over the restored one rules out no other backup.
    if own.damage.skippedRestore == nil {
      if case .otherRow = kinship.witness { return false }
      if kinship.witness == .otherCreations { return false }
    }
    if let fit = try OriginFit(other, under: own) {
      if fit.bump > 0 || fit.isProven { return true }
      if fit.isTooLate { return false }
    }
    // Unless a bump explains them, no replay from the backup reaches such revisions.
    let highest = try other.revision() &+ Int64(log.writes.count) &+ 1
    return !log.writes.contains { $0.expectedRevision ?? 0 > highest }
  }

  /// Whether a database has only some of the keys, as `export --prefix` writes it.
  private func lacksKeys(_ other: Witnesses) throws -> Bool {
    guard try other.isSound(), try other.log().entries.isEmpty else { return false }
    guard other.consistentIndex != nil else { return true }
    let (end, rows) = (other.compactRevision, try own.rows().rows)
    guard try other.revision() == end else { return false }
    let theirs = try other.rows().rows
    // No deletion is missing after this revision, because each later one has a row.
    var first = end
    let revisions = Set((rows + theirs).lazy.map(\.sum.main))
    while first > own.compactRevision, revisions.contains(first) { first -= 1 }
    var live: [UInt64: HashedRow] = [:]
    for row in rows where row.sum.main <= end && (row.isReached || row.isTombstone) {
      live[row.content.key] = row
    }
    for row in theirs { live[row.content.key] = nil }
    return live.values.contains { row in
      row.isIntact && !row.isTombstone && (row.sum.main >= first || first <= own.compactRevision)
    }
  }

  /// Marks sources as forked if a third source proves that they have diverged from the first.
  ///
  /// A compaction and a purge can remove every row and entry in which two branches differ.
  private mutating func followForks() throws {
    let all = relatives
    for place in all.indices where all[place].use == .everything && !all[place].sharesEntry {
      for third in all where third.source !== all[place].source {
        guard let fork = try all[place].fork(shownBy: third) else { continue }
        let shared = min(fork.sharedRevision ?? 0, all[place].kinship.sharedRevision ?? .max)
        (relatives[place].use, relatives[place].kinship) = (.rows(through: shared), fork)
      }
    }
  }

  /// Keeps the first branch if other sources fork after the end of the first source.
  private mutating func separateBranches() throws {
    var longest: Witnesses?
    for place in relatives.indices where relatives[place].use == .everything {
      let source = relatives[place].source
      guard try source.lastIndex() > own.lastIndex() else { continue }
      if let longest, case let kinship = try Kinship(longest, source), kinship.isConflict,
        try kinship.witness.isOfEntries || longest.isSound() && source.isSound()
      {
        let shared = kinship.sharedRevision ?? relatives[place].kinship.sharedRevision
        relatives[place].use = .rows(through: shared ?? 0)
        (relatives[place].kinship, relatives[place].rivalPath) = (kinship, longest.path)
      } else if try source.lastIndex() > (longest ?? own).lastIndex() {
        longest = source
      }
    }
  }

  /// Marks the possible restore sources as unproven if they differ in leases, users or roles.
  private mutating func doubtRivalOrigins() throws {
    let places = relatives.indices.filter { relatives[$0].use == .origin(isProven: true) }
    let buckets = try places.map { try OriginBuckets(relatives[$0].source) }
    guard buckets.contains(where: { !$0.isSame(as: buckets[0]) }) else { return }
    for place in places { relatives[place].use = .origin(isProven: false) }
  }

  /// Uses a member in full if another member's WAL proves all of its rows.
  ///
  /// After a repair or a snapshot, its own WAL may have no entry to compare with the first source.
  private mutating func trustThroughLogs() throws {
    let hasLog = try !own.log().entries.isEmpty
    let links = try relatives.filter {
      try $0.use == .everything && ($0.sharesEntry || !hasLog && !$0.source.log().entries.isEmpty)
    }
    for (place, relative) in relatives.enumerated() where !relative.kinship.isConflict {
      let source = relative.source
      var isOpen = relative.use == .origin(isProven: false)
      if case .rows = relative.use { isOpen = true }
      guard isOpen, try source.log().metadata != nil else { continue }
      let kinships = try links.map { try Kinship($0.source, source) }
      let revision = try source.revision()
      if !kinships.contains(where: \.isConflict),
        kinships.contains(where: { $0.sharesLog && $0.sharedRevision ?? 0 >= revision })
      {
        relatives[place].use = .everything
      }
    }
  }

  /// Trusts the other members if only a few rows of this one are left, and they have these too.
  private mutating func adoptOtherMembers() throws {
    let proven = relatives.indices.filter {
      relatives[$0].use == .everything && relatives[$0].source.report?.parts?.owner != nil
    }
    guard own.layout.kind == .dataDir, own.isDamaged, own.consistentIndex == nil || !proven.isEmpty,
      try own.log().entries.allSatisfy({ $0.hash == 0 })
    else { return }
    let places = relatives.indices.filter { place in
      guard case .rows = relatives[place].use, let parts = relatives[place].source.report?.parts
      else { return false }
      return relatives[place].kinship.kind == .same && parts.owner != nil && parts.needsOthers
    }
    guard try places.contains(where: { try relatives[$0].hasEveryWrite(of: own) }),
      try (places.dropFirst() + proven).allSatisfy({
        try Kinship(relatives[places[0]].source, relatives[$0].source).sharesLog
      })
    else { return }
    for place in places { (relatives[place].use, relatives[place].isAdopted) = (.everything, true) }
  }

  /// Relates the sources that have nothing to compare with the first one through the others.
  private mutating func followChains() throws {
    let open = relatives.indices.filter { relatives[$0].use == .unproven }
    // Where nothing can be read, there is nothing to mix.
    if try !open.isEmpty && (own.isBlank() || own.isAloneWithoutKeys()) { try adoptUnproven() }
    var known = relatives.indices.filter { relatives[$0].use == .everything }[...]
    // Two branches of a fork both continue their common ancestor, so a conflict ends a chain.
    var conflicting: Set<Int> = []
    while let next = known.popFirst() {
      for place in open where relatives[place].use == .unproven && !conflicting.contains(place) {
        let kinship = try Kinship(relatives[next].source, relatives[place].source)
        if kinship.isConflict { conflicting.insert(place) }
        guard kinship.sharesLog, try !own.mayHaveLeft(relatives[place].source) else { continue }
        relatives[place].use = .everything
        known.append(place)
      }
    }
  }
}
