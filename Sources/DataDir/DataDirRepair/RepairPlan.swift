internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Replay
internal import WALStore

/// Description of one step of a repair.
package struct RepairStep: Equatable, Sendable {
  /// What is done, such as `writes the database anew from the log`.
  package var action: String
  /// Why the result can be trusted.
  package var proof: String
  /// What is lost by it; nil for nothing.
  package var loss: String?

  /// Creates a step.
  package init(_ action: String, proof: String, loss: String? = nil) {
    self.action = action
    self.proof = proof
    self.loss = loss
  }
}

/// What the repaired directory will hold.
package struct RepairPromise: Equatable, Sendable {
  /// Index of the last entry that the database has applied.
  package var consistentIndex: UInt64
  /// Index of the last entry in the log.
  package var lastIndex: UInt64
  /// Current revision of the database, before a server applies later entries.
  package var revision: Int64
  /// HashKV at that revision; nil if it is not known before the database is written.
  package var hashKV: UInt32?
}

/// Why a directory is not repaired, and what to do instead.
package struct RepairRefusal: Equatable, Sendable {
  /// The proof that is missing.
  package var reason: String
  /// What to do instead.
  package var advice: String
}

/// A change to single keys of a database.
enum DatabaseChange: Equatable, Sendable {
  /// Deletes a key or a nested bucket.
  case delete(DatabaseDeletion)
  /// Replaces the members, and raft's ConfState if the release keeps it there.
  case replaceMembers(Membership, hasConfState: Bool)
}

/// The repair of a data directory, found without writing anything.
///
/// The parts are chosen one after the other. First the database: the member's own, its state before
/// the last commit, or one made anew from the log. Then the log that continues it: the old one, with
/// at most its torn end cut off, or a new one with the entries that the database lacks. A plan is made
/// only if a server of the release that wrote the directory starts on the result and serves it.
package struct RepairPlan: Sendable {
  /// The decision.
  package enum Verdict: Sendable {
    /// Nothing needs to be repaired.
    case sound
    /// The directory can be repaired.
    case repair([RepairStep], RepairPromise)
    /// A proof is missing.
    case refused(RepairRefusal)
  }

  /// Where the database comes from.
  enum DatabaseSource {
    /// The file of the member, with the changes of the plan.
    case own
    /// The log.
    case rebuilt(DatabaseRebuild)
    /// What can be read of the member's own file.
    case salvaged(DatabaseSalvage)
  }

  /// The data directory.
  package let path: String
  /// The report on it.
  package let report: TargetReport
  /// The decision.
  package internal(set) var verdict: Verdict
  /// Paths of other members that prove nothing: they have errors, or are not of this cluster.
  package internal(set) var unusedPaths: [String] = []
  /// Whether the same must be done to all members before one starts, because peer URLs change.
  package internal(set) var mustMatchOthers = false
  /// Changes to files that stay.
  var changes = FileChanges()
  /// Where the database comes from.
  var database = DatabaseSource.own
  /// Changes to single keys of the database, after it was copied or written.
  var edits: [DatabaseChange] = []
  /// The new log; nil if the old one stays.
  var log: ContinuedLog?

  init(_ report: TargetReport, _ verdict: Verdict) {
    path = report.path
    self.report = report
    self.verdict = verdict
  }

  /// Errors that may remain in the result, because rows are missing that nothing has.
  var acceptedProblems: [Problem] {
    if case .salvaged = database { DatabaseSalvage.acceptedProblems } else { [] }
  }

  /// Whether something is lost that the directory may hold.
  package var losesData: Bool {
    guard case .repair(let steps, _) = verdict else { return false }
    return steps.contains { $0.loss != nil }
  }
}

extension RepairPromise {
  /// The promise for a directory whose database stays as it was checked; nil without a database.
  init?(_ result: TargetReport) {
    guard let backend = result.parts?.backend else { return nil }
    consistentIndex = backend.consistentIndex ?? 0
    lastIndex = result.parts?.wal?.lastValidIndex ?? consistentIndex
    revision = backend.revision
    hashKV = result.facts.hashKV
  }
}

extension TargetReport {
  /// Whether an error is about the database and not only about how it fits the log.
  var concernsDatabase: Bool { rootFindings.contains(where: \.concernsDatabase) }

  /// The findings that do not follow from others.
  var rootFindings: [Finding] { groups.flatMap(\.causes) }

  /// Whether a server serves everything as it is, and no finding asks for a repair.
  var needsNoRepair: Bool {
    isServable && !rootFindings.contains { $0.isRepairable || $0.has(.memberRows) }
  }

  /// The release whose files fit the directory.
  var release: WALRelease {
    switch facts.etcdVersion {
    case "3.4": .v3_4
    case "3.5", "3.6", nil: .v3_5
    default: .v3_7
    }
  }

  /// Whether there is no error, and a server of the release that wrote the directory serves
  /// everything.
  ///
  /// The directory does not say which patch release it belongs to, so all of them count.
  var isServable: Bool { isServable(despite: []) }

  /// The same, but findings about some problems are ignored.
  func isServable(despite problems: [Problem]) -> Bool {
    guard firstError(except: problems) == nil else { return false }
    return kind != .dataDir || start(despite: problems).allSatisfy { $0.severity != .error }
  }
}
