internal import DataDirCheck
internal import DataDirReading

/// A source beside the first one: what a repair may take from it, and why.
package struct RelatedSource: Sendable {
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
    /// Perhaps everything, but no row or entry shows that.
    case unproven
    /// Nothing.
    case nothing
  }

  /// Its rows and entries.
  package let source: SourceReader
  /// What it has in common with the first source.
  package internal(set) var relation: SourceRelation
  /// What it can give.
  package internal(set) var use: Use
  /// Whether its WAL has writes that its database has not applied.
  let hasPendingWrites: Bool
  /// Whether it is used without any evidence: nothing can be compared, or the operator has chosen it.
  package internal(set) var isAssumed = false
  /// An earlier source that continues the first one differently; ``relation`` is then with that.
  package internal(set) var rivalPath: String?
  /// Whether it is used although it is a copy of the database that a repair sets aside.
  var isCopyOfRejected = false

  /// The last revision up to which its rows are proven to be of this history; 0 for none.
  package var lastRevision: Int64 {
    switch use {
    case .everything, .origin(isProven: true): .max
    case .rows(let last), .someRows(let last), .rowsBeforeRepair(let last): last
    case .origin(isProven: false), .unproven, .nothing: relation.sharedRevision ?? 0
    }
  }

  /// Whether the WAL may continue its database.
  package var mayBeginLog: Bool { if case .origin = use { true } else { use == .everything } }

  /// Whether it may be of this history, although no row or entry shows that.
  package var isUnproven: Bool { use == .unproven || use == .origin(isProven: false) }

  /// Whether it is older than a repair of the member, which may have lost any of its rows.
  package var isFromBeforeRepair: Bool { if case .rowsBeforeRepair = use { true } else { false } }

  /// Whether its whole database may be of this WAL, although only its earlier rows are proven.
  package var mayBeWhole: Bool {
    if case .rows = use { relation.sharesLog } else { false }
  }

  /// Returns whether this is an undamaged backup that ends before the member's WAL starts.
  ///
  /// The WAL must prove part of it, and the member must have no rows after that part.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func endsBeforeLog(of own: SourceReader) throws -> Bool {
    try mayBeWhole && relation.evidence == .loggedRows && source.layout.kind != .dataDir
      && source.consistentIndex ?? .max < own.log().runs.first?.lowerBound ?? 0
      && own.lastRowRevision() <= lastRevision && source.isSound()
  }

  /// Returns whether it has each put on the pages of `own`, as a row or, after a compaction, as an entry.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func hasEveryWrite(of own: SourceReader) throws -> Bool {
    let later = try own.rows().rows.filter {
      $0.isIntact && !$0.isTombstone && $0.sum.main > lastRevision
    }
    return try later.isEmpty
      || Set(source.log().writes.lazy.map(\.content)).isSuperset(of: later.map(\.content))
  }

  /// Returns whether this source has a usable row that is missing or damaged in `own`.
  ///
  /// - Throws: `FileError` if a database cannot be read.
  package func addsRows(to own: SourceReader) throws -> Bool {
    let known = try own.rows()
    return try source.rows().rows.prefix { $0.sum.main <= lastRevision }.contains { row in
      row.isIntact && !known.copies(at: row.revision).contains(where: \.isIntact)
    }
  }

  /// The revision of its database; one more if its WAL has later writes.
  private var reachedRevision: Int64 {
    (source.report?.facts.revision ?? 0) &+ (hasPendingWrites ? 1 : 0)
  }

  /// Returns whether nothing tells if its writes after a revision are of a member's history.
  ///
  /// - Throws: `FileError` if the WAL of the member cannot be read.
  package func mayGoOn(after revision: Int64, of own: SourceReader) throws -> Bool {
    // A backup with a higher revision than a healthy member has writes that the member lacks.
    // Assume the same if the WAL has no put, because then nothing rules the backup out.
    if use == .origin(isProven: false),
      try own.report?.verdict != .errors || !own.log().writes.contains(where: { $0.kind == .put })
    {
      return source.report?.facts.revision ?? 0 > revision
    }
    guard case .rows(let last) = use else { return use == .unproven }
    guard relation.kind == .same, reachedRevision > max(last, revision) else { return false }
    // Otherwise it would have a row of the member's WAL.
    return try relation.sharesLog || relation.hasWeakMatch || source.compactRevision > last
      || !own.log().writes.contains { $0.kind == .put }
  }

  /// Returns whether it is undamaged and has no known fork, but its last rows are unproven.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func mayBeRestored() throws -> Bool {
    guard case .rows = use, relation.kind == .same else { return false }
    return try source.isSound()
  }

  /// Returns whether it may go on from the member's rows, after a restore with `--bump-revision`.
  ///
  /// Such a restore begins the indexes again, so they do not show that it is the later one.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func isBumped(since own: SourceReader, beyond revision: Int64) throws -> Bool {
    guard case .rows = use, relation.kind == .same else { return false }
    return try source.lastRowRevision() > revision && source.isBumped(since: own, needsProof: true)
  }

  /// Whether its WAL has an entry of the first source.
  var sharesEntry: Bool { if case .sameEntry = relation.evidence { true } else { false } }

  /// Whether its rows differ from the member's, although the member's WAL asks for all of them.
  ///
  /// That is no fork: the member has lost rows, and has used their revisions again.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func hasOnlyWrites(of member: SourceReader) throws -> Bool {
    guard case .otherRow(let first) = relation.evidence, let index = source.consistentIndex else {
      return false
    }
    let writes = try member.log().writes.prefix { $0.index <= index }
    let puts = Set(writes.map(\.content))
    let updated = Set(writes.filter { $0.kind == .update }.map(\.content.key))
    let later = try source.rows().rows.filter { $0.sum.main >= first && !$0.isTombstone }
    return !later.isEmpty
      && later.allSatisfy { puts.contains($0.content) || updated.contains($0.content.key) }
  }

  /// Returns how it has diverged from the first source, if `third` proves that; otherwise nil.
  func fork(shownBy third: Self) throws -> SourceRelation? {
    guard !source.damage.contradictsLog, !third.source.damage.contradictsLog else { return nil }
    if third.sharesEntry, third.use == .everything {
      guard try source.log().metadata != nil, try source.isSound() else { return nil }
      let found = try SourceRelation(third.source, source)
      return found.kind == .forked ? found : nil
    }
    guard third.relation.kind == .forked,
      relation.sharedRevision ?? 0 <= third.relation.sharedRevision ?? 0,
      try source.revision() > third.relation.sharedRevision ?? 0,
      case let found = try SourceRelation(third.source, source), found.kind == .same
    else { return nil }
    let isOnBranch =
      switch (third.relation.evidence, found.evidence) {
      case (.otherEntry(let first), .sameEntry(let last)): last >= first
      case (.otherRow(let first), _): found.sharedRevision ?? 0 >= first
      case (_, _): false
      }
    return isOnBranch ? third.relation : nil
  }

  /// Returns the hashes of the keys that the source wrote after the fork; empty without a conflict.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func keysAfterFork() throws -> Set<UInt64> {
    guard relation.isConflict || rivalPath != nil else { return [] }
    let log = try source.log()
    var (keys, first) = ([UInt64](), (source.consistentIndex ?? 0) &+ 1)
    if case .otherEntry(let index) = relation.evidence, !log.entries.isEmpty { first = index }
    // The WAL may lack the first writes after the fork (purge, or snapshot), so use the rows too.
    if relation.evidence != .otherEntry(first) || log.runs.last?.contains(first) != true {
      keys = try source.rows().rows.filter { $0.sum.main > lastRevision }.map(\.content.key)
    }
    let writes = log.writes.filter { $0.index >= first && !log.droppedByForce.holds($0.index) }
    return Set(keys + writes.map(\.content.key))
  }

  /// Why the source cannot be used in full, as part of a sentence; nil if it can.
  package var remark: String? {
    let why = relation.evidence.text
    if let rivalPath {
      return "it has another history than \(shown(rivalPath)), which is named before it: \(why)"
    }
    switch use {
    case .everything, .origin(isProven: true): return nil
    case .rows(let last) where relation.kind == .forked,
      .rowsBeforeRepair(let last) where relation.kind == .forked:
      return "it has another history after revision \(last): \(why)"
    case .rows(through: 0): return "nothing proves up to which revision it is of this history"
    case .rows(let last) where last == reachedRevision:
      return "it is of this history, but has nothing after revision \(last)"
    case .rows(let last):
      return "only its rows up to revision \(last) are proven to be of this history"
    case .someRows: return "it has only some of the keys"
    case .rowsBeforeRepair:
      return "it is from before an earlier repair; `assay diff` lists any keys that only it has"
    case .origin where isCopyOfRejected:
      return "it is a copy of the rejected database; unless the member was restored from it, the "
        + "result mixes two histories, so leave it out"
    case .origin: return "the member may have been restored from it, but nothing proves that"
    case .unproven: return "nothing proves that it is of this history: \(why)"
    case .nothing: return "it is of another history: \(why)"
    }
  }
}
