internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat
internal import SnapFormat

/// One of the compared directories, with the results of its own report.
struct ComparedMember: Sendable {
  /// The path from the command line.
  var path: String
  /// Reports of its log, snapshots and database.
  var parts: DirectoryParts
  /// Whether its database has rows that no entry of its log has made.
  var hasUnloggedRows: Bool
  /// Whether its database may belong to another WAL, or its consistent index cannot be right.
  var hasForeignDatabase: Bool
  /// Whether its WAL is from a restore, and its database may be from before that.
  var isFromBeforeRestore: Bool
  /// Parts in which its own report found an error.
  var damagedLayers: Set<Layer>
  /// Whether its own report found rows that differ from a replay of the log.
  var hasWrongRows: Bool
  /// Why a server of its release could not continue with it; nil if it could, or if that is not
  /// known.
  var startFault: String?
  /// Whether it is a stored digest, and a running member suggests that it has gone on since.
  var isOutdated = false
  /// Facts of its own report.
  var facts: Facts

  /// Its rows and entries.
  let reader: SourceReader

  /// Creates the member from a source; nil if that was not verified.
  ///
  /// - Parameters:
  ///   - source: The directory or backup.
  ///   - versions: The etcd minor versions of all members; used if this member's is unknown.
  /// - Throws: `FileError` if a file can no longer be read.
  init?(_ source: SourceReader, beside versions: Set<String>) throws {
    guard let report = source.report, let parts = report.parts else { return nil }
    reader = source
    path = report.path
    self.parts = parts
    hasUnloggedRows = report.hasUnloggedRows
    facts = report.facts
    let errors = report.findings.filter { $0.severity == .error }
    hasForeignDatabase = try EarlierRestore(source).hasForeignDatabase()
    isFromBeforeRestore = hasForeignDatabase && parts.wal?.isRestored == true && !hasUnloggedRows
    damagedLayers = Set(errors.map(\.problem.layer))
    hasWrongRows = errors.contains {
      $0.has(.foundByReplay) && $0.problem != .rowsUnlogged
        || $0.isOne(of: [.rowChangedSinceDigest, .restoredDataMissing])
    }
    // The database is older than the repair that wrote the WAL, so it may have rolled-back rows.
    if try source.consistentIndex ?? .max < source.log().repairIndex ?? 0 { hasWrongRows = true }
    let shared = report.relevantStart.filter { versions.contains($0.minor) }
    // The patch release is not known, so one that cannot continue is enough.
    startFault = (shared.isEmpty ? report.relevantStart : shared).compactMap(\.outcome.fault).first
  }

  /// The log; nil if there is none or it has no segment.
  var log: WALReport? { parts.wal.flatMap { $0.segments.isEmpty ? nil : $0 } }
  /// The database; nil if it could not be read.
  var database: BackendFacts? { parts.backend }
  /// Whether a server had its files open.
  var isRunning: Bool { reader.report?.isRunning == true }
  /// Member id and cluster id, from the log's metadata.
  var identity: MemberMetadata? { log?.metadata }
  /// Raft index of the last entry the database has applied; 0 if it is not known.
  var appliedIndex: UInt64 { hasForeignDatabase ? 0 : database?.consistentIndex ?? 0 }

  /// Term and index of the log's newest entry or snapshot, which elections compare.
  var lastEntry: LogPosition {
    guard let log else { return LogPosition(term: 0, index: 0) }
    let snapshot =
      log.snapshots.map {
        LogPosition(term: $0.snapshot.term, index: $0.snapshot.index)
      }.max() ?? LogPosition(term: 0, index: 0)
    guard let index = log.lastIndex, let term = log.term(at: index) else { return snapshot }
    return max(snapshot, LogPosition(term: term, index: index))
  }

  /// The highest index that this directory knows to be committed.
  ///
  /// A hard state that only advances the commit index is not synced, so the database can have
  /// applied later entries.
  var committedIndex: UInt64 {
    max(log?.hardState?.commit ?? 0, log == nil ? 0 : appliedIndex)
  }

  /// The index of its newest snapshot file; 0 for a sound member, whose WAL shows that index.
  ///
  /// A later snapshot beside a sound WAL is a leftover of another cluster, which etcd ignores.
  var snapshotIndex: UInt64 { isSound ? 0 : parts.snap?.lastUsedIndex ?? 0 }

  /// The highest index that its WAL (also behind damage), its snapshots or its database show.
  var reachedIndex: UInt64 { max(log?.lastKnownIndex ?? 0, snapshotIndex, appliedIndex) }
}

extension ComparedMember {
  /// Whether the database was lost, and etcd created an empty one when it failed to start.
  var hasLostDatabase: Bool {
    !isSound && database?.rowCount == 0 && database?.isWhole == true
      && database?.consistentIndex == nil
  }

  /// Returns whether the database is empty and the WAL has no client request since index 1.
  func isUnused() throws -> Bool {
    try database?.revision == 1 && database?.isWhole == true && log?.isWhole == true
      && reader.log().isUnused
  }

  /// Whether the rows are reliable: the database is complete and has no error.
  var hasSoundDatabase: Bool {
    database?.isWhole == true && !hasWrongRows && !isFromBeforeRestore
      && damagedLayers.isDisjoint(with: [.bolt, .mvcc])
  }

  /// Whether this member seems to have received its database from `other`, as a raft snapshot.
  ///
  /// The two databases are then equal, and this one is ahead of its own WAL.
  func hasReceived(databaseOf other: ComparedMember) throws -> Bool {
    guard log != nil, appliedIndex > lastEntry.index, facts.hashKV == other.facts.hashKV,
      appliedIndex == other.database?.consistentIndex,
      case .sameEntry = try SourceRelation(reader, other.reader).evidence
    else { return false }
    return true
  }

  /// Whether its consistent index lies beyond every WAL, although its rows do not.
  ///
  /// The index has no checksum. With a flipped bit, the member would pass for the newest one.
  func hasImpossibleIndex(beside all: [ComparedMember]) -> Bool {
    let cluster = all.filter { $0.identity?.clusterID == identity?.clusterID }
    guard let log, log.soundPart == nil, hasSoundDatabase, let revision = database?.revision,
      let end = cluster.map({ max($0.log?.lastKnownIndex ?? 0, $0.snapshotIndex) }).max(),
      appliedIndex > end
    else { return false }
    return cluster.contains { other in
      guard other.isSound, let theirs = other.database?.revision else { return false }
      // It is unlikely that 1,000 consecutive entries change no key.
      return revision < theirs
        || appliedIndex - end > 1_000 && revision - theirs <= end - min(end, other.appliedIndex)
    }
  }

  /// Why the rows are not reliable, if they are not.
  var databaseFault: String {
    guard database != nil else { return "no database" }
    if isFromBeforeRestore { return "the database has none of the writes since the restore" }
    return reader.damage.hasOtherHistory && reader.damage.hasWholeTree
      ? "the database and the WAL have different histories" : "the database is damaged"
  }

  /// Whether a server can continue with the directory as it is.
  ///
  /// Warnings are ignored: etcd rebuilds a missing database from a complete WAL, and does not read
  /// free pages.
  var isSound: Bool { log != nil && damagedLayers.isEmpty && startFault == nil }
}

extension StartOutcome {
  /// Why the member cannot continue where it stopped; nil if it can.
  var fault: String? {
    switch self {
    case .servesAll, .refusesWrites: nil
    case .lacks(let lack): "a server \(lack.text)"
    case .startsNewCluster: "a server treats it as a new member"
    case .refuses(let message): "a server refuses it: \(message)"
    case .panics(let message): "a server panics: \(message)"
    }
  }
}

/// Term and index of a log's last entry.
///
/// The greater position belongs to the more up-to-date log.
///
/// > Source: Raft, section 5.4.1; `raftLog.isUpToDate` in etcd's raft.
struct LogPosition: Comparable, Sendable {
  /// Raft term of the entry.
  var term: UInt64
  /// Raft index of the entry.
  var index: UInt64

  static func < (left: LogPosition, right: LogPosition) -> Bool {
    (left.term, left.index) < (right.term, right.index)
  }
}
