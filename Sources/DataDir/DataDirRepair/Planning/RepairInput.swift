internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import Replay
internal import SchemaFormat

/// What the search for a repair is given: the member, the further sources, and the goal.
struct RepairInput {
  /// The slow questions that a search asks.
  struct Checks {
    /// Verifies the directory as it would be after some changes.
    let verify: (FileChanges) throws -> TargetReport
    /// Checks only the database, which is quicker.
    let isDatabaseSound: (FileChanges) throws -> Bool
    /// Finds out what the log of a member leads to.
    let rebuild: (SourceReader, _ endsAtHole: Bool) throws -> DatabaseRebuild
    /// Frees the memory of the replay that was part of the check, once no rebuild will continue it.
    let endReplay: () -> Void
    /// Verifies a single database.
    let open: (_ path: String) throws -> SourceReader?
  }

  /// The report on the damaged directory.
  let report: TargetReport
  /// Its parts.
  let parts: DirectoryParts
  /// What other members and backups can give to its history.
  let related: RelatedSources
  /// Those of them that have no conflict with it.
  let sources: [Source]
  /// Those of them that may have the same log; beside a usable database, that must be shown.
  var peers: [Source] {
    sources.filter {
      $0.relative.relation.sharesLog || $0.relative.mayShareLog && !isOwnDatabaseUsable
    }
  }
  /// Those of them whose logs prove what this one held.
  let peerLogs: [PeerLog]
  /// The file system from which all sources are read.
  let fileSystem: any FileSystem
  let checks: Checks
  let progress: any ProgressSink
  /// What any plan does to a log that stays.
  let logChanges: WALChanges
  /// What a plan is to reach.
  let goal: RepairGoal
  /// Which history to keep, that of the database or that of the WAL; nil to use both.
  var choice: HistoryChoice?

  /// The facts of all sources.
  let pool: SourcePool
  /// Whether stray segments were put into the WAL.
  let isMended: Bool

  /// Sorts the sources.
  init(
    _ related: RelatedSources,
    _ goal: RepairGoal,
    segments: [String],
    isMended: Bool,
    on fileSystem: any FileSystem,
    _ checks: Checks,
    progress: any ProgressSink
  ) throws {
    guard let report = related.own.report, let parts = report.parts else {
      preconditionFailure("\(related.own.path) is not verified")
    }
    (self.report, self.parts, self.related, self.goal) = (report, parts, related, goal)
    (self.fileSystem, self.checks, self.progress) = (fileSystem, checks, progress)
    sources = related.usable.compactMap(Source.init)
    peerLogs = sources.compactMap { PeerLog($0, for: parts) }
    logChanges = try WALChanges(parts, on: fileSystem)
    pool = SourcePool(related, goal, segments: segments, on: fileSystem)
    self.isMended = isMended
  }

  /// The databases with which a restore may have begun the WAL; only backups, if any is named.
  var possibleOrigins: [TargetReport] {
    let found = sources.filter { source in
      source.hasSoundDatabase && !source.relative.relation.sharesLog
        && source.parts.backend?.consistentIndex != nil
        && source.parts.wal?.lastIndex == nil
    }.map(\.report)
    return found.contains { $0.kind == .backup } ? found.filter { $0.kind == .backup } : found
  }

  /// Whether the member needs others for a quorum.
  var needsOthers: Bool { MemberIdentity(self).needsOthers }

  /// Whether the member is the only voter afterwards.
  var isAlone: Bool {
    // A database that is kept without its WAL may list the members of another cluster.
    report.kind == .dataDir
      && (goal.goesOnAlone || choice?.kept.part == .database
        || !needsOthers)
  }

  /// Whether the member's database can stay as it is.
  var isOwnDatabaseUsable: Bool {
    guard report.kind == .dataDir else { return false }
    return !report.concernsDatabase && parts.backend != nil && !related.own.damage.isMixed
  }

  /// Returns a plan that does nothing, for a reason.
  func refused(_ reason: RepairRefusal) -> RepairPlan {
    let isEmpty = related.relatives.isEmpty && report.startsEmpty
    return RepairPlan(report, on: fileSystem, .refused(isEmpty ? .noData : reason))
  }

}
