internal import EtcdMessages

/// What two sources have in common, by their rows and entries.
///
/// Equal ids prove nothing: etcd derives them from names and URLs, so a cluster that is wiped,
/// restored or forced has them again. Evidence is the same entry at one index, the same row at
/// one revision, or a row with the content of a put.
package struct SourceRelation: Equatable, Sendable {
  /// How two sources are related.
  package enum Kind: String, Sendable {
    /// One is an earlier state of the other, or both are the same.
    case same
    /// They had one history, and went on differently.
    case forked
    /// They differ, and have no row or entry in common.
    case unrelated
    /// They have nothing to compare.
    case untold
  }

  /// What decides it.
  package enum Evidence: Equatable, Sendable {
    /// Both have the same entry or row, or the rows of one have the puts of the other.
    case sameEntry(UInt64), sameRow(Int64), loggedRows
    /// The transactions of a restored log expect the rows and the revision of the other.
    case expectedRows
    /// An entry or a row differs, or one source has rows that the other's WAL did not write.
    case otherEntry(UInt64), otherRow(Int64), unloggedRows
    /// They share no row, and have one that differs no more than it would by damage.
    case similarRow(Int64)
    /// Keys have another `create_revision` in each.
    case otherCreations
    /// Their logs have different cluster ids, or they have no member in common.
    case otherCluster
    /// One has a row of the database that is set aside, at this revision.
    case rejectedRow(Int64)
    /// There is none.
    case none
  }

  /// How they are related.
  package private(set) var kind = Kind.untold
  /// What decides it.
  package private(set) var evidence = Evidence.none
  /// The last revision at which both have the same row, before any fork; nil for none.
  package private(set) var sharedRevision: Int64?
  /// The last revision at which their rows are the same, or differ as by damage; nil after a fork.
  private(set) var comparedRevision: Int64?
  /// The last revision whose difference looks like corruption; nil for none, or after a fork.
  package private(set) var differingRevision: Int64?
  /// Whether an index means the same entry in both; a restore begins a new log.
  package private(set) var sharesLog = false
  /// Whether rows of one match puts of the other, but perhaps only repeated or early ones.
  private(set) var hasWeakMatch = false

  /// Whether the two sources have diverged or are unrelated.
  package var isConflict: Bool { kind == .forked || kind == .unrelated }

  /// Describes a source with the last row of a database that is set aside.
  init(copyOfRejectedAt revision: Int64) { (kind, evidence) = (.unrelated, .rejectedRow(revision)) }

  /// Compares two sources.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in their rows and entries
  package init(_ one: SourceReader, _ other: SourceReader) throws {
    self = try one.relations.relation(to: other.relations) {
      try SourceRelation(comparing: one, other)
    }
  }

  private init(comparing one: SourceReader, _ other: SourceReader) throws {
    var (logs, rows) = (try LogEvidence.compareLogs(one, other), Outcome())
    // After a restore with a bump, the index and the term of an older database are of another log.
    if logs.isSilent, try !one.isBumped(since: other) && !other.isBumped(since: one) {
      logs = try LogEvidence.fit(other, into: one)
      hasWeakMatch = logs.hasWeakMatch
      if logs.isSilent { logs = try LogEvidence.fit(one, into: other) }
    }
    // Such a database is a fault of its own directory, and says nothing of that of the log.
    let isRefuted = one.damage.contradictsLog || other.damage.contradictsLog
    let isRenumbered = one.damage.lacksRestoredData || other.damage.lacksRestoredData
    if !isRefuted || logs.isSilent && !isRenumbered {
      rows = try RowEvidence.compareRows(one, other)
    }
    (sharedRevision, comparedRevision) = (rows.revision, rows.comparedRevision)
    differingRevision = rows.similarRevision
    let isForeign = try Self.haveOtherIDs(one, other)
    let isShared = logs.shared != nil && logs.conflict != .unloggedRows || rows.shared != nil
    if let conflict = rows.conflict ?? logs.conflict {
      (kind, evidence) = (isShared ? .forked : .unrelated, conflict)
      // A restore begins a new log, and the rows go on from those of its backup.
      if rows.conflict == nil, rows.shared != nil, try Self.isOrigin(one, other) { kind = .same }
    } else if isForeign, rows.shared == nil {
      (kind, evidence) = (.unrelated, .otherCluster)
    } else if let shared = logs.shared ?? rows.shared {
      (kind, evidence) = (.same, shared)
      sharedRevision = [rows.revision, logs.revision].compactMap { $0 }.max()
      sharesLog = try !isForeign && LogEvidence.shareLog(one, other, by: logs.shared)
    }
    let hasSameEntry = if case .sameEntry = evidence { true } else { false }
    for (member, backup) in [(one, other), (other, one)]
    where try sharesLog && !hasSameEntry && EarlierRollback(member).mayHaveLeft(backup) {
      (sharesLog, hasWeakMatch) = (false, true)
      sharedRevision = [rows.revision, try EarlierRollback(member).endOfLoggedRows(in: backup)]
        .compactMap { $0 }
        .max()
    }
    if !sharesLog, rows.conflict == nil {
      try noteRestore(of: one, from: other)
      try noteRestore(of: other, from: one)
    }
    if kind == .same, !hasSameEntry, !isRefuted, let shared = sharedRevision,
      let revision = try RowEvidence.firstUndoneWrite(one, other, after: shared)
    {
      (kind, evidence, comparedRevision, sharesLog) = (.forked, .otherRow(revision), nil, false)
    }
    if kind == .same, hasSameEntry, try RowEvidence.haveOtherBeginnings(one, other) {
      let first = min(rows.revision ?? 1, .max - 1) + 1
      (kind, evidence, comparedRevision, sharesLog) = (.forked, .otherRow(first), nil, false)
    }
    if sharesLog, let index = LogEvidence.firstCommitOfLaterTerm(one, other) {
      (kind, evidence, comparedRevision, sharesLog) = (.forked, .otherEntry(index), nil, false)
    }
    if kind == .untold, try RowEvidence.haveOtherCreations(one, other) {
      (kind, evidence) = (.unrelated, .otherCreations)
    }
    if kind == .untold, let revision = rows.similarRevision { evidence = .similarRow(revision) }
  }

  /// Corrects the verdict on a database from before a restore, whose index is of another log.
  private mutating func noteRestore(of member: SourceReader, from database: SourceReader) throws {
    guard try database.log().entries.isEmpty, let fit = try OriginFit(database, under: member)
    else { return }
    if fit.isProven, database.consistentIndex != nil {
      (kind, evidence, sharedRevision) = (.same, .expectedRows, try database.revision())
    } else if kind == .unrelated, evidence != .otherCluster,
      try EarlierRestore(member).revisionAtRestore()?.lowerBound ?? 0 >= database.revision()
    {
      (kind, evidence) = (.untold, .none)
    }
  }

  /// The last thing that two parts have in common, and the first in which they differ.
  struct Outcome {
    var shared: Evidence?
    var conflict: Evidence?
    /// The last revision that a row or entry shows both to have.
    var revision: Int64?
    var comparedRevision: Int64?
    var similarRevision: Int64?
    var hasWeakMatch = false

    var isSilent: Bool { shared == nil && conflict == nil }
  }

  private static func haveOtherIDs(_ one: SourceReader, _ other: SourceReader) throws -> Bool {
    let clusters = try [one, other].compactMap { try $0.log().metadata?.clusterID }.filter {
      $0 != 0
    }
    if clusters.count == 2 { return clusters[0] != clusters[1] }
    let members = (try one.memberIDs(), try other.memberIDs())
    return !members.0.isEmpty && !members.1.isEmpty && members.0.isDisjoint(with: members.1)
  }

  /// Whether one of two sources ends before the restore with which the log of the other begins.
  private static func isOrigin(_ one: SourceReader, _ other: SourceReader) throws -> Bool {
    try EarlierRestore(one).revisionAtRestore()?.upperBound ?? 0 >= other.revision()
      || EarlierRestore(other).revisionAtRestore()?.upperBound ?? 0 >= one.revision()
  }

}

extension SourceRelation.Evidence {
  /// Whether it is a difference between entries, which their checksums prove to be no damage.
  var isOfEntries: Bool { if case .otherEntry = self { true } else { false } }

  /// The evidence as a clause.
  package var text: String {
    switch self {
    case .sameEntry(let index): "both have the same entry \(index)"
    case .sameRow(let revision): "both have the same row at revision \(revision)"
    case .loggedRows: "the rows of one have what the WAL of the other writes"
    case .expectedRows: "the WAL of one goes on from the rows of the other"
    case .otherEntry(let index): "they have different entries at index \(index)"
    case .otherRow(let revision): "they have different rows at revision \(revision)"
    case .unloggedRows: "the rows of one are not what the WAL of the other writes"
    case .similarRow(let revision):
      "they share no row, and differ at revision \(revision) as they would by damage"
    case .otherCreations: "they have created keys at different revisions"
    case .otherCluster: "they are of different clusters"
    case .rejectedRow(let revision): "it has revision \(revision) of the database that is not kept"
    case .none: "they have no row and no entry to compare"
    }
  }
}
