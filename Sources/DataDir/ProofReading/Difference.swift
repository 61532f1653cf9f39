internal import ByteCoding
internal import DataDirCheck
package import Findings
package import RepairProof
package import SchemaFormat

/// All that the sources have and a result does not serve; it has no say in the grade.
///
/// It takes the newest row and the last write of each key in each source, and each lease, user and
/// role. It leaves out what the result has, and what a later change has replaced.
package struct Difference {
  /// A change of a key that the result lacks.
  package struct Change {
    /// Where a source has it.
    package enum Place {
      /// A row has it, at this revision.
      case row(Int64)
      /// An entry asks for it.
      case entry(UInt64)
    }

    /// Hash of the key.
    package let key: UInt64
    /// Where the source has it.
    package let place: Place
    /// The source.
    package let path: String

    var isRow: Bool { if case .row = place { true } else { false } }
  }

  /// The changes of keys, source by source.
  package private(set) var changes: [Change] = []
  /// The leases, users and roles, and the setting whether auth is on.
  package private(set) var names: [(bucket: EtcdBucket, names: [[UInt8]])] = []
  /// The keys that may be wrong in the result, because a source database has different rows.
  private(set) var doubts: [HashedLoss] = []
  /// Whether all missing entries are known to come after the last entry of the result.
  ///
  /// False if the result is a salvage, or its database may belong to another history.
  let knowsOrder: Bool

  /// Compares the result of a claim with the sources of its proof.
  ///
  /// Unless the result is exact, `guessedKeys` are listed as doubtful.
  ///
  /// - Complexity: O(*n* log *n*) in the rows and writes of all sources
  package init(
    of claim: Claim,
    by proof: Proof,
    in sources: [SourceFacts],
    guessedKeys: Set<UInt64> = []
  ) {
    let result = ServedState(claim, proof)
    knowsOrder = proof.outcome(of: .base) == .holds && result.doubtedBases.isEmpty
    let trusted = sources.filter(result.isTrusted).compactMap(\.log)
    // The leader sends a member of several what the others have beyond it.
    let sources = sources.filter { claim.result.isAlone || $0.isOwn || result.isObjected(to: $0) }
      .map { Self.withUntestedRequests($0, beside: result.isTrusted($0) ? trusted : []) }
    let rows = UnservedRows(result, in: sources)
    let writes = UnservedWrites(result, in: sources)
    for source in sources {
      changes += rows.keys(of: source).map { Change(key: $0, place: .row($1), path: source.path) }
      changes += writes.keys(of: source).map {
        Change(key: $0, place: .entry($1), path: source.path)
      }
    }
    names = [EtcdBucket.lease, .auth, .authUsers, .authRoles].map { bucket in
      (bucket, sources.flatMap { Self.names(in: bucket, of: $0, beside: result) })
    }
    doubt(.keptRows(.disputed), about: sources.compactMap(\.database).flatMap(result.disputedKeys))
    if !result.isExact { doubt(.keptRows(.guessed), about: Array(guessedKeys)) }
    guard let own = sources.first?.database else { return }
    let isUnlinked =
      proof.outcome(of: .link) != .holds
      && (own.contradiction != nil || sources[0].hasNoRowOfItsLog)
    guard isUnlinked || result.mayBeForeign(sources[0]) else { return }
    let stored = NewestRows(liveIn: own.rows, where: \.isReached).all.map(\.content)
    doubt(.unprovenSource(own.path), about: stored.filter { !result.shows($0) }.map(\.key))
  }

  /// Adds what the entries right after damage ask for, unless a checked entry has their place.
  private static func withUntestedRequests(_ source: SourceFacts, beside others: [LogFacts])
    -> SourceFacts
  {
    guard var log = source.log else { return source }
    let logs = others + [log]
    let untested = log.untested.filter { next in !logs.contains { $0.hasOrReplaces(next.entry) } }
    guard !untested.isEmpty else { return source }
    log.writes = (log.writes + untested.flatMap(\.writes)).ordered { $0.index < $1.index }
    log.changes += untested.flatMap(\.changes)
    var source = source
    source.log = log
    return source
  }

  private mutating func doubt(_ subject: DataLoss.Subject, about keys: [UInt64]) {
    guard !keys.isEmpty else { return }
    doubts.append(HashedLoss(kind: .doubtful, subject: subject, keys: Set(keys)))
  }

  /// These have no revisions, so an older source counts only if the result may have lost some.
  private static func names(
    in bucket: EtcdBucket,
    of source: SourceFacts,
    beside result: ServedState
  ) -> [[UInt8]] {
    let (ours, first) = (result.proof.settings, result.firstOpenIndex(of: source))
    let isDoubted =
      !result.doubtedBases.isEmpty
      || result.objections.contains { $0.subject == .anything || $0.subject == .bucket(bucket) }
    let logged = (source.log?.changes ?? []).filter { $0.bucket == bucket }
    let present = ours.names(in: bucket)
    // A state that is put together from rows has the buckets of the member's database.
    let hasBucket = source.isOwn && source.database?.damagedBuckets.contains(bucket) == false
    let last = result.lastIndex == 0 && hasBucket ? source.database?.index ?? 0 : result.lastIndex
    var names = logged.filter { change in
      guard change.index <= last, !result.hasRivalLog(source) else { return true }
      return change.index >= first && isDoubted && bucket != .lease
        && change.name.map(present.contains) == false
    }.compactMap { bucket == .auth ? [] : $0.name }
    guard let database = source.database else { return names }
    // A higher index beside a lower revision is one from before a restore.
    let isLevel = source.isOwn || database.revision == result.revision
    let isLater =
      database.revision > result.revision || isLevel && database.index ?? 0 > result.lastIndex
    guard isDoubted || isLater || result.isRival(source) else { return names }
    let theirs = Settings(database.buckets)
    let isWhole = isLater && bucket != .lease && !database.damagedBuckets.contains(bucket)
    let stored = theirs.names(in: bucket)
    names += theirs.differences(from: ours, in: bucket, withPasswords: source.isOwn).filter {
      isWhole || stored.contains($0)
    }
    return names
  }
}

/// What a result serves, and what its proof says of each source.
struct ServedState {
  let proof: Proof
  let objections: [Objection]
  /// The newest row of each key, which may be a tombstone.
  let newest: NewestRows
  /// The last entry whose effects it has.
  let lastIndex: UInt64
  /// The revision up to which its first state is compacted.
  let compaction: Int64
  /// Paths of the databases that the result starts from, if they may be from another history.
  let doubtedBases: [String]
  /// Whether it is what its entries make of a state that the cluster had.
  let isExact: Bool
  /// Whether the operator has given up the member's database.
  let setsDatabaseAside: Bool
  var revision: Int64 { proof.lastRevision }

  init(_ claim: Claim, _ proof: Proof) {
    (self.proof, lastIndex, compaction) = (proof, claim.lastIndex, claim.start.compaction)
    objections = Proof.Clause.allCases.flatMap(proof.objections)
    newest = NewestRows(proof.rows) { $0.sum.main <= proof.lastRevision }
    doubtedBases = objections.compactMap {
      if case .unprovenSource(let path) = $0.subject { path } else { nil }
    }
    isExact =
      doubtedBases.isEmpty && [.base, .link, .run].allSatisfy { proof.outcome(of: $0) == .holds }
    setsDatabaseAside = claim.setsDatabaseAside
  }

  /// The row that it serves for a key.
  subscript(key: UInt64) -> HashedRow? { newest[key].flatMap { $0.isPut ? $0 : nil } }

  /// Whether the key of a put has its value, or that of a deletion is absent.
  func shows(_ content: WrittenContent) -> Bool {
    self[content.key]?.content.value ?? 0 == content.value
  }

  /// Returns the keys whose row in an inexact result differs from a readable row at that revision.
  func disputedKeys(beside database: DatabaseFacts) -> [UInt64] {
    guard !isExact else { return [] }
    return newest.all.filter { row in
      let stored = database.rows.at(row.revision).filter { $0.isReached && $0.isReadable }
      return stored.contains { $0.content != row.content }
    }.map(\.content.key)
  }

  func isObjected(to source: SourceFacts) -> Bool { objections.contains { $0.path == source.path } }

  /// Whether a source's database may be from another history than the replayed entries.
  func mayBeForeign(_ source: SourceFacts) -> Bool {
    doubtedBases.contains(source.database?.path ?? "")
      || !doubtedBases.isEmpty && source.hasNoRowOfItsLog
  }

  /// Whether a source has rows or entries of another history.
  func isRival(_ source: SourceFacts) -> Bool {
    proof.objections(to: .dissent).contains { $0.path == source.path && $0.kind == .lost }
  }

  /// The same for its WAL, which may be right although its database is not.
  func hasRivalLog(_ source: SourceFacts) -> Bool {
    let path = source.log?.path ?? ""
    return isRival(source)
      && (!proof.entries.pieces.contains { $0.log.path == path }
        || objections.contains { $0.subject == .otherHistory(path) })
  }

  /// Whether a source is shown to be of this history, and contradicts it nowhere.
  func isTrusted(_ source: SourceFacts) -> Bool {
    (source.isOwn || proof.pathsOfHistory.contains(source.path)) && !isRival(source)
  }

  /// Returns the first entry of a source of which neither the proof nor its rows tell the effect.
  func firstOpenIndex(of source: SourceFacts) -> UInt64 {
    let applied = source.database.flatMap {
      $0.isWhole && $0.contradiction ?? $0.warning == nil && !mayBeForeign(source) ? $0.index : nil
    }
    let known = max(
      isExact && proof.pathsOfHistory.contains(source.path) ? lastIndex : 0,
      min(applied ?? 0, lastIndex)
    )
    let objected = objections.filter { $0.path ?? source.path == source.path }.compactMap(
      \.subject.indexes
    )
    return objected.map(\.lowerBound).reduce(min(known, .max - 1) + 1, min)
  }
}

extension DataLoss.Subject {
  /// The entries that it is about; nil if it is about none.
  package var indexes: ClosedRange<UInt64>? {
    switch self {
    case .entries(let range), .cutEntries(let range, _), .skippedEntries(let range): range
    case .otherHistory: 0 ... .max
    case _: nil
    }
  }
}
