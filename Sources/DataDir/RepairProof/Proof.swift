package import DataDirCheck
package import Findings

/// The only code that may say that a repair loses nothing.
///
/// It takes a ``Claim`` and the facts of every source, and checks seven clauses. A clause holds
/// only on evidence: what is damaged, unread or not understood leaves it undecided. No clause has a
/// threshold, and no copy of a row outvotes another.
///
/// It assumes three things. Unless something contradicts it, a well-formed page is the last one that
/// was written there and belongs with the WAL beside it, and etcd has rightly applied the entries
/// that are gone. A write that left no trace cannot be named. The replay is faithful, and rows or
/// entries with the same hashes are the same.
package struct Proof: Grading, Sendable {
  /// What is checked; each has a file in `Clauses`.
  package enum Clause: String, CaseIterable, Sendable {
    /// The first state is one that the cluster had.
    case base
    /// The entries continue it, and both are of the member's history.
    case link
    /// The entries have no gap, and none was overwritten.
    case run
    /// No file shows a later entry or row.
    case end
    /// Nothing readable contradicts the result.
    case dissent
    /// No other member relies on, or alone has, what the result lacks.
    case quorum
    /// The files are what the entries make of the first state.
    case result
  }

  /// What the check of a clause has come to.
  package enum Outcome: String, Sendable {
    /// The files show it.
    case holds
    /// The files show the opposite.
    case fails
    /// The files do not tell.
    case undecided
  }

  /// The lagging members without whose WALs no quorum is met; no file tells one from an old copy.
  package let laggingPaths: [String]
  /// The revision that the entries lead to, before any bump.
  package let lastRevision: Int64
  /// The entries that lead to the result.
  package let entries: EntrySequence
  /// The rows of the base, and all that these entries make.
  package let rows: RowList
  /// The leases, users, roles and alarms after the last entry.
  package let settings: Settings
  /// The sources that are shown to be of the result's history.
  package let pathsOfHistory: Set<String>
  /// For each WAL of which a later term has overwritten some entries, the first of them.
  package private(set) var overwrittenIndexes: [String: UInt64] = [:]
  /// A clause that is missing here was not checked.
  private var checked: [Clause: [Objection]] = [:]
  private let resultClause: ResultClause

  /// Checks a claim.
  ///
  /// - Parameters:
  ///   - claim: What the repair says.
  ///   - sources: All that is named, and all files in those directories; the member first.
  /// - Throws: `FileError` if a source cannot be read again.
  /// - Complexity: O(*n* log *n*) in the rows and entries of all sources
  package init(of claim: Claim, in sources: [SourceFacts]) throws {
    let pool = try Pool(claim, sources)
    let logs = IntactLogs(pool)
    (rows, lastRevision) = (pool.history.rows, pool.revision)
    laggingPaths = logs.laggingPaths
    (entries, settings) = (pool.run, pool.history.settings)
    pathsOfHistory = Set(pool.sources.filter(pool.isOfHistory).map(\.path))
    resultClause = ResultClause(pool)
    for source in pool.sources {
      guard case .overwritten(let first) = pool.conflict(of: source) else { continue }
      overwrittenIndexes[source.path] = first
    }
    checked[.base] = BaseClause(pool).objections()
    // A link that cannot be checked stays undecided.
    checked[.link] = LinkClause(pool, logs).objections(baseHolds: checked[.base] == [])
    checked[.run] = RunClause(pool).objections()
    checked[.end] = EndClause(pool, logs).objections()
    checked[.dissent] = DissentClause(pool).objections()
    checked[.quorum] = QuorumClause(pool, logs).objections()
    checked[.quorum]? += RunningQuorumClause(pool)?.objections() ?? []
    checked[.result] = resultClause.objections(to: claim.result)
  }

  /// What is proven.
  package var grade: Grade.Kind {
    let open = Clause.allCases.filter { outcome(of: $0) != .holds }
    guard !open.isEmpty else { return .whole }
    return open.allSatisfy { $0 == .end || $0 == .quorum } ? .earlier : .unproven
  }

  /// Returns what the check of a clause has come to.
  package func outcome(of clause: Clause) -> Outcome {
    guard let objections = checked[clause] else { return .undecided }
    let isCertain = objections.contains { $0.kind == .lost || $0.kind == .changed }
    return objections.isEmpty ? .holds : isCertain ? .fails : .undecided
  }

  /// Returns why a clause does not hold.
  package func objections(to clause: Clause) -> [Objection] { checked[clause] ?? [] }

  /// Returns the row of each key that the result serves, or has served at an earlier revision.
  ///
  /// - Complexity: O(*n*) in the rows
  package func servedRows(upTo revision: Int64 = .max) -> RowList {
    LiveKeys(rows, at: min(revision, lastRevision)).all
  }

  /// Returns what is wrong with the written files.
  package func objections(toWritten result: RepairResult) -> [Objection] {
    resultClause.objections(to: result)
  }
}
