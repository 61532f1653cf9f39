internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
package import Findings
internal import Histories
internal import ProofReading
package import RepairProof
internal import Replay
internal import WALStore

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

/// A state that the cluster really had, as the result of `repair --consistent`.
package struct ConsistentResult: Equatable, Sendable {
  /// Its revision; the repaired member goes on at a far higher one.
  package var revision: Int64
  /// Whether that is proven, or only likely.
  package var grade: Grade
  /// What it gives up.
  package var losses: [DataLoss]
}

/// The choice between the history of the database and that of the WAL.
package struct KeptHistory: Sendable {
  /// The part that stays.
  package let part: HistoryPart
  /// Whether the files show that the two differ.
  package let isProven: Bool
  /// Whether the restored database was lost, and etcd has replayed the WAL into an empty one.
  package let lacksRestoredData: Bool
}

/// What a repair makes of a further path.
package struct SourceUse: Equatable, Sendable {
  /// The path, as it was given.
  package var path: String
  /// Whether the result may have something of it.
  package var isUsed: Bool
  /// Why not all of it can be used, as a clause; nil if it can.
  package var reason: String?
  /// Whether the source has no row or entry that can be compared with the member.
  package var isUntold = false
}

/// A change to single keys of a database.
enum DatabaseChange: Equatable, Sendable {
  /// Deletes a key or a nested bucket.
  case delete(DatabaseDeletion)
  /// Begins a compaction, which a server carries out when it starts.
  case compact(revision: Int64)
  /// Raises the revision, and marks all earlier ones as compacted.
  case bump(to: Int64)
  /// Adds a placeholder lease for each of these IDs.
  case addLeases([Int64])
  /// Turns auth off.
  case disableAuth
  /// Sets the consistent index and its term; a nil term deletes that key, which 3.4 never updates.
  case setPosition(index: UInt64, term: UInt64?)
  /// Replaces the members, and raft's ConfState if the release keeps it there.
  case replaceMembers(Membership, hasConfState: Bool)
}

/// The repair of a data directory, found without writing anything.
///
/// It has a database and a log that continues it. A plan is made only if a server of the release that
/// wrote the directory starts on the result and serves it.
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
    /// A file, with the changes of the plan.
    case file
    /// The log.
    case rebuilt(DatabaseRebuild)
    /// What can be read of a damaged file, and what other sources have.
    case joined(JoinedDatabase)
    /// The keys of an earlier moment, or those that can still be read.
    case keys(KeptState)
  }

  /// Suffix of the directory in which a repair in place keeps the old files.
  package static let keptName = "before-repair"

  /// The data directory.
  package let path: String
  /// The report on it.
  package let report: TargetReport
  /// What was asked for.
  package internal(set) var goal = RepairGoal()
  /// The decision.
  package var verdict: Verdict
  /// What is proven of the result; nil for a refusal, and if a sound member needed no proof.
  package internal(set) var proof: Proof?
  /// What that proof rests on.
  package internal(set) var basis: ProofBasis?
  /// What the result lacks or may have wrong, by that proof.
  package internal(set) var losses: [DataLoss] = []
  /// The second result where something is lost: the newest state that the cluster really had.
  package internal(set) var consistent: ConsistentResult?
  /// What became of each further path.
  package internal(set) var sources: [SourceUse] = []
  /// The named paths that have another history; if none has as a whole, those of which a part has.
  package internal(set) var conflictingPaths: [String] = []
  /// Its files as they were before they were read; nil if the plan was made from a report.
  var files: DirectoryState?
  /// The reports on these paths.
  package internal(set) var otherReports: [TargetReport] = []
  /// Whether the same must be done to all members before one starts, because peer URLs change.
  package internal(set) var mustMatchOthers = false
  /// The history that the result has, if that of the other part is set aside; otherwise nil.
  package internal(set) var keptHistory: KeptHistory?
  /// Changes to files that stay.
  var changes = FileChanges()
  /// Where the database comes from.
  var database = DatabaseSource.file
  /// Changes to single keys of the database, after it was copied or written.
  var edits: [DatabaseChange] = []
  /// Bytes of free pages that are zeroed in the new database, because they have rows that are lost.
  var wipedRanges: [Range<Int>] = []
  /// The new log; nil if the old one stays.
  var log: ContinuedLog?
  /// The bump of the revision after the database is written; nil if the revision stays.
  var jump: RevisionJump?
  /// Segments that the reader has from other sources, as a whole or in part.
  var mendedPaths: Set<String> = []
  /// The database before old rows were left out for a compaction; nil if there is none.
  var uncompacted: DatabaseSource?
  /// Finds the name of a key by its hash, in any source; nil until the plan has a proof.
  var lookup: SourceLookup?
  /// Reads the sources, also around bad sectors.
  let reader: any FileSystem

  init(_ report: TargetReport, on reader: any FileSystem, _ verdict: Verdict) {
    self.reader = reader
    path = report.path
    self.report = report
    self.verdict = verdict
  }

  /// Further paths that were of no use, because nothing shows that they are of this history.
  package var unusedPaths: [String] { sources.filter { !$0.isUsed }.map(\.path) }

  /// The other directories and backups without which the result or its losses would be others.
  package var neededPaths: [String] {
    otherReports.map(\.path).filter { path in
      !unusedPaths.contains(path)
        || losses.contains { [.unusedSource(path), .rows(of: path)].contains($0.subject) }
    }
  }

  /// Which state of the cluster the result is.
  var state: RepairResult.State {
    if case .keys(let kept) = database { kept.state } else { .latest }
  }

  /// Whether the rows of the database stay as they are.
  var keepsOwnRows: Bool {
    guard case .file = database, let path = report.parts?.layout.database?.path else {
      return false
    }
    return changes.patches[path] == nil && changes.substitutes[path] == nil
  }

  /// Whether the revision of the result is above all that clients may have seen.
  package var raisesRevision: Bool { jump != nil || state != .latest && !goal.keepsRevision }

  /// Whether it is not proven that the result has all that the directory may hold.
  package var losesData: Bool { !losses.isEmpty }

  /// Whether this plan is a repair that needs `--accept-loss`.
  package var needsAcceptance: Bool { if case .repair = verdict { losesData } else { false } }

  /// The keys that change although no entry shows the member's value to be wrong, in order.
  package var outvotedKeys: [[UInt8]] {
    let isOwn =
      proof?.objections(to: .dissent).contains {
        $0.path == path && $0.subject == .keptRows(.disputed)
      } == true
    return isOwn ? losses.filter { $0.subject == .keptRows(.disputed) }.flatMap(\.keys) : []
  }

  /// The keys that are lost or in doubt, as far as any source names them, in order.
  package var affectedKeys: [[UInt8]] {
    Set(losses.filter(\.isOfKeys).flatMap(\.keys)).sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Whether the disk could not read a part of a source, so that its files must not stay in use.
  var hasUnreadableSectors: Bool { report.hasUnreadableSectors }

  /// A file of the old directory, whose owner the new files get.
  var anyFile: String {
    guard let parts = report.parts else { return path }
    if case .absent = parts.database {
      let segments = (parts.wal?.segments ?? []).map {
        (parts.layout.wal?.path ?? path) + "/" + $0.name
      }
      return segments.last { !mendedPaths.contains($0) } ?? path
    }
    return parts.layout.database?.path ?? path
  }

}

extension RepairPromise {
  /// The promise for a directory whose database stays as it was checked.
  init(_ result: TargetReport) {
    consistentIndex = result.parts?.backend?.consistentIndex ?? 0
    lastIndex = result.parts?.wal?.lastValidIndex ?? consistentIndex
    revision = result.parts?.backend?.revision ?? 1
    hashKV = result.facts.hashKV
  }
}

extension TargetReport {
  /// Whether an error is about the database and not only about how it fits the log.
  var concernsDatabase: Bool { rootFindings.contains(where: \.concernsDatabase) }

  /// The first error; nil if there is none.
  var firstError: Finding? { findings.first { $0.severity == .error } }

  /// Whether a server serves everything as it is, and no finding asks for a repair.
  package var needsNoRepair: Bool {
    isServable
      && (kind != .dataDir
        || !rootFindings.contains { $0.isRepairable || $0.problem == .memberMalformed })
  }

  /// Whether etcd finds no data in the directory, and starts a new cluster.
  var startsEmpty: Bool {
    firstError == nil && relevantStart.contains { $0.outcome == .startsNewCluster }
  }

  /// Whether there is no error, and a server of the release that wrote the directory serves
  /// everything.
  ///
  /// The directory does not say which patch release it belongs to, so all of them count.
  var isServable: Bool {
    firstError == nil
      && (kind != .dataDir || relevantStart.allSatisfy { $0.severity != .error })
  }
}

extension Finding {
  /// Whether this finding may indicate lost writes.
  ///
  /// Both `verify` and `repair` use it. An alarm is no damage. A stale meta page and an earlier
  /// truncation are left out, because the member's own files cannot repair them.
  package var isSignOfLoss: Bool {
    severity > .notice && [.wal, .bolt, .cross].contains(problem.layer) && !has(.isAlarm)
      && !has(.leavesDataIntact) && !isOne(of: [.metaStale, .truncatedEarlier])
  }
}
