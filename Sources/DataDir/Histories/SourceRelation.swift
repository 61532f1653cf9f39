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
    /// They differ in an entry or a row.
    case conflict
    /// They have nothing to compare.
    case unknown
  }

  /// What decides it.
  package enum Evidence: Equatable, Sendable {
    /// Both have the same entry or row, or the rows of one have the puts of the other.
    case sameEntry(UInt64), sameRow(Int64), loggedRows
    /// An entry or a row differs, or one source has rows that the other's WAL did not write.
    case otherEntry(UInt64), otherRow(Int64), unloggedRows
    /// They share no row, and have one that differs no more than it would by damage.
    case similarRow(Int64)
    /// Keys have another `create_revision` in each.
    case otherCreations
    /// Their logs have different cluster ids, or they have no member in common.
    case otherCluster
    /// There is none.
    case none
  }

  /// How they are related.
  package private(set) var kind = Kind.unknown
  /// What decides it.
  package private(set) var evidence = Evidence.none
  /// The last revision at which both have the same row, before any fork; nil for none.
  package private(set) var sharedRevision: Int64?
  /// The last revision whose difference looks like corruption; nil for none, or after a fork.
  package private(set) var differingRevision: Int64?
  /// Whether an index means the same entry in both; a restore begins a new log.
  package private(set) var sharesLog = false
  /// Whether they have an entry or a row in common.
  private var hasCommonPast = false

  /// Whether they differ in an entry or a row.
  package var isConflict: Bool { kind == .conflict }

  /// Whether they had one history, and went on differently.
  package var isFork: Bool { isConflict && hasCommonPast }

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
      if logs.isSilent { logs = try LogEvidence.fit(one, into: other) }
    }
    // Such a database is a fault of its own directory, and says nothing of that of the log.
    let isRefuted = one.damage.contradictsLog || other.damage.contradictsLog
    let isRenumbered = one.damage.lacksRestoredData || other.damage.lacksRestoredData
    if !isRefuted || logs.isSilent && !isRenumbered {
      rows = try RowEvidence.compareRows(one, other)
    }
    (sharedRevision, differingRevision) = (rows.revision, rows.similarRevision)
    hasCommonPast = logs.shared != nil && logs.conflict != .unloggedRows || rows.shared != nil
    let hasOtherIDs = try Self.haveOtherIDs(one, other)
    if let conflict = rows.conflict ?? logs.conflict {
      (kind, evidence) = (.conflict, conflict)
    } else if hasOtherIDs, rows.shared == nil, try !Self.mayBeOrigin(one, other) {
      (kind, evidence, hasCommonPast) = (.conflict, .otherCluster, false)
    } else if let shared = logs.shared ?? rows.shared {
      (kind, evidence) = (.same, shared)
      sharedRevision = [rows.revision, logs.revision].compactMap { $0 }.max()
      sharesLog = try !hasOtherIDs && LogEvidence.shareLog(one, other, by: logs.shared)
    } else if try RowEvidence.haveOtherCreations(one, other) {
      (kind, evidence) = (.conflict, .otherCreations)
    } else if let revision = rows.similarRevision {
      evidence = .similarRow(revision)
    }
    if kind == .same,
      let fork = try hiddenFork(one, other, after: rows.revision, isRefuted: isRefuted)
    {
      (kind, evidence, sharesLog) = (.conflict, fork, false)
    }
  }

  /// Returns what shows a fork of two sources whose differing rows and entries are gone.
  private func hiddenFork(
    _ one: SourceReader,
    _ other: SourceReader,
    after lastRow: Int64?,
    isRefuted: Bool
  ) throws -> Evidence? {
    if case .sameEntry = evidence {
      if try RowEvidence.haveOtherBeginnings(one, other) {
        return .otherRow(min(lastRow ?? 1, .max - 1) + 1)
      }
    } else if !isRefuted, let shared = sharedRevision,
      let revision = try RowEvidence.firstUndoneWrite(one, other, after: shared)
    {
      return .otherRow(revision)
    }
    return sharesLog ? LogEvidence.firstCommitOfLaterTerm(one, other).map(Evidence.otherEntry) : nil
  }

  /// The last thing that two parts have in common, and the first in which they differ.
  struct Outcome {
    var shared: Evidence?
    var conflict: Evidence?
    /// The last revision that a row or entry shows both to have.
    var revision: Int64?

    var similarRevision: Int64?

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

  /// Whether a restore began the WAL of one source, and the other is a database without any WAL.
  ///
  /// It may be the backup that was restored, whose ids, index and term are of another cluster.
  static func mayBeOrigin(_ one: SourceReader, _ other: SourceReader) throws -> Bool {
    try [(one, other), (other, one)].contains { member, database in
      try member.log().restoreIndex != nil && database.log().entries.isEmpty
    }
  }

}

extension SourceRelation.Evidence {
  /// Whether it is a difference between entries, which their checksums prove to be no damage.
  package var isOfEntries: Bool { if case .otherEntry = self { true } else { false } }

  /// The evidence as a clause.
  package var text: String {
    switch self {
    case .sameEntry(let index): "both have the same entry \(index)"
    case .sameRow(let revision): "both have the same row at revision \(revision)"
    case .loggedRows: "the rows of one have what the WAL of the other writes"
    case .otherEntry(let index): "they have different entries at index \(index)"
    case .otherRow(let revision): "they have different rows at revision \(revision)"
    case .unloggedRows: "the rows of one are not what the WAL of the other writes"
    case .similarRow(let revision):
      "they share no row, and differ at revision \(revision) as they would by damage"
    case .otherCreations: "they have created keys at different revisions"
    case .otherCluster: "they are of different clusters"
    case .none: "they have no row and no entry to compare"
    }
  }
}
