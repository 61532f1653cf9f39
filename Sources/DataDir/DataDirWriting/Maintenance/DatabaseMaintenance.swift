internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
package import Findings
internal import ProtoWire
internal import Replay
internal import SchemaFormat
internal import WALStore

/// Work on the database of a stopped member, for when its disk or its quota is full.
///
/// The result is a new directory or file; the source is only read.
///
/// A defragmentation changes no row, so any member can be defragmented alone. Compactions and alarms
/// are entries of the log, which a quorum must have. So only the single member of a cluster can be
/// compacted or disarmed: its new log has the entry, and its new database what comes of it.
package struct DatabaseMaintenance<Runner: WorkRunner> {
  private let source: CheckedDatabase
  private let fileSystem: any WritableFileSystem
  private let runner: Runner
  private let progress: any ProgressSink

  /// Prepares the work on a database.
  ///
  /// - Parameters:
  ///   - source: The database, with everything beside it.
  ///   - fileSystem: File system of the result.
  ///   - runner: Runs the verification.
  ///   - progress: Receives the number of bytes written and read.
  package init(
    of source: CheckedDatabase,
    on fileSystem: any WritableFileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.source = source
    self.fileSystem = fileSystem
    self.runner = runner
    self.progress = progress
  }

  /// Writes the result, which gets its name when it is complete, durable and verified.
  ///
  /// - Parameters:
  ///   - change: What to do.
  ///   - target: The new directory, or the new file if the source is one; does not exist.
  /// - Returns: What was written.
  /// - Throws: `FileError`, `ReplayError`, ``MemberFilesError``, ``MaintenanceRefusal``,
  ///   ``DatabaseRefusal`` or ``RestoreError``.
  package func write(_ change: MaintenanceChange, to target: String) throws -> MaintenanceSummary {
    // The new database has no free pages, which may be the only sign that the WAL has lost writes.
    if source.report.facts.members.count <= 1,
      let sign = source.report.findings.first(where: { $0.problem == .commitBeyondLog })
    {
      throw DatabaseRefusal.damaged(sign)
    }
    try requirePossible(change)
    guard source.layout.kind == .dataDir else { return try writeFile(change, to: target) }
    let root = source.layout.path.trimmingSlashes
    let outerLog = source.layout.outerLogPath?.trimmingSlashes
    let sources = [root] + [outerLog].compactMap { $0 }
    let new = try StagedOutput(directory: target, on: fileSystem, outside: sources)
    if let outerLog, let inner = source.layout.defaultLogPath {
      // With `--wal-dir`, etcd ignores `member/wal`. The WAL may also be inside the data directory.
      try copy(root, to: new.path, without: [source.path, inner, outerLog])
      let log = new.path + inner.dropFirst(root.count)
      try fileSystem.createDirectory(log)
      try copy(outerLog, to: log, without: [])
    } else {
      try copy(root, to: new.path, without: [source.path])
    }
    let database = new.path + source.path.dropFirst(root.count)
    var users: [String] = []
    if case .defragment = change {
      try DatabaseRewrite(fileSystem: fileSystem, progress: progress)
        .write(source.path, to: database)
    } else {
      try propose(change, in: new.path)
      users = try applyLog(of: new.path, to: database, endingWith: change)
    }
    var summary = MaintenanceSummary(byteCount: try fileSystem.status(database).byteCount)
    summary.usersWithoutPassword = users
    let ownership = try Ownership(directory: root, file: source.path, on: fileSystem)
    try new.complete(like: ownership) { path in summary.keptErrors = try verify(path, change) }
    return summary
  }

  /// Copies the contents of a directory, except for the paths in `omitted`.
  private func copy(_ root: String, to target: String, without omitted: [String]) throws {
    let copier = FileCopy(fileSystem, progress: progress)
    let tree = try copier.tree(root)
    let isCopied = { (name: String) in
      !omitted.contains { (root + "/" + name + "/").hasPrefix($0 + "/") }
    }
    for name in tree.directories where isCopied(name) {
      try fileSystem.createDirectory(target + "/" + name)
    }
    for name in tree.files where isCopied(name) {
      try copier.copy(root + "/" + name, to: target + "/" + name)
    }
  }

  /// Appends the entries of a change to the log of the new directory.
  private func propose(_ change: MaintenanceChange, in directory: String) throws {
    guard let log = source.report.parts?.wal, let state = log.hardState else {
      throw MaintenanceRefusal.noLog
    }
    let requests: [InternalRaftRequest.Request] =
      switch change {
      case .defragment: []
      case .compact(let revision):
        [.compaction(CompactionRequest.with { $0.revision = revision })]
      case .disarm:
        try possibleAlarms().map { alarm in
          .alarm(
            AlarmRequest.with {
              ($0.action, $0.memberID, $0.alarm) = (.deactivate, alarm.memberID, alarm.alarm)
            }
          )
        }
      }
    let layout = try DataDirLayout(directory, on: fileSystem)
    guard let path = layout.wal?.path else { throw MaintenanceRefusal.noLog }
    try LogAppendix(fileSystem: fileSystem, generation: source.release.generation)
      .append(requests, to: path, after: state)
  }

  /// Returns the active alarms, and those that entries may raise which the database lacks.
  private func possibleAlarms() throws -> [AlarmMember] {
    var alarms = try source.facts.pairs(.alarm).map { row in
      try AlarmMember(decoding: row.key.rawSpan)
    }
    for member in source.report.facts.members {
      for type in [AlarmType.noSpace, .corrupt] {
        let alarm = AlarmMember.with { ($0.memberID, $0.alarm) = (member.id, type) }
        if !alarms.contains(alarm) { alarms.append(alarm) }
      }
    }
    return alarms
  }

  /// Writes the database as it is after the last entry of the new directory's log.
  ///
  /// - Returns: The users whose passwords could not be hashed.
  /// - Throws: ``MaintenanceRefusal`` if the entries before the change make it impossible.
  private func applyLog(
    of directory: String,
    to target: String,
    endingWith change: MaintenanceChange
  ) throws -> [String] {
    let base = target + ".old"
    try FileCopy(fileSystem, progress: progress)
      .copy(source.path, to: base, byteCount: source.byteCount)
    let continuation = try DatabaseContinuation(
      try DataDirLayout(directory, on: fileSystem),
      after: source.facts.consistentIndex ?? 0,
      in: fileSystem,
      progress: progress
    )
    let outcome = try continuation.apply(
      to: try StoredDatabase(opening: base, in: fileSystem),
      carriesOutCompactions: true,
      .file(base, on: fileSystem)
    )
    if case .compact(let revision) = change, revision != outcome.compactRevision {
      throw revision > outcome.revision
        ? MaintenanceRefusal.futureRevision(current: outcome.revision)
        : .alreadyCompacted(at: outcome.compactRevision)
    }
    try rewrite(base, outcome, to: target)
    try fileSystem.remove(base)
    return outcome.usersWithoutPassword
  }

  private func rewrite(
    _ path: String,
    _ outcome: DatabaseContinuation.Outcome,
    to target: String
  ) throws {
    var rewrite = DatabaseRewrite(fileSystem: fileSystem, progress: progress)
    rewrite.buckets = outcome.buckets
    rewrite.compaction = outcome.compaction
    try rewrite.write(path, to: target)
  }

  private func writeFile(_ change: MaintenanceChange, to target: String) throws
    -> MaintenanceSummary
  {
    let file = try StagedOutput(file: target, on: fileSystem)
    try writeDatabase(change, to: file.path)
    var summary = MaintenanceSummary(byteCount: try fileSystem.status(file.path).byteCount)
    if source.layout.kind == .backup {
      try DatabaseSeal(fileSystem: fileSystem, progress: progress).seal(file.path)
    }
    try file.complete { path in summary.keptErrors = try verify(path, change) }
    return summary
  }

  private func requirePossible(_ change: MaintenanceChange) throws {
    if case .defragment = change, source.layout.kind == .dataDir { return }
    if source.layout.kind == .dataDir {
      let count = source.report.facts.members.count
      if count > 1 { throw MaintenanceRefusal.severalMembers(count) }
      guard source.report.parts?.wal?.tail == .clean, source.report.parts?.wal?.rest != .short
      else { throw MaintenanceRefusal.noLog }
    }
    // The new database would count the missing entries as applied, and so hide their loss.
    let log = try UnappliedLog(of: source, on: fileSystem, progress: progress)
    if log.isOfMember, let reason = log.missing.first {
      throw MaintenanceRefusal.missingWrites(reason)
    }
    guard case .compact(let revision) = change else { return }
    let compacted = source.report.facts.compactRevision ?? 0
    if revision <= compacted { throw MaintenanceRefusal.alreadyCompacted(at: compacted) }
    // Entries that the database lacks may reach the revision, which shows when they are applied.
    if revision > source.facts.revision, source.unappliedEntryCount == 0 {
      throw MaintenanceRefusal.futureRevision(current: source.facts.revision)
    }
  }

  /// Writes the changed database of a backup, which belongs to no log.
  private func writeDatabase(_ change: MaintenanceChange, to target: String) throws {
    switch change {
    case .defragment:
      try DatabaseRewrite(fileSystem: fileSystem, progress: progress).write(source.path, to: target)
    case .compact(let revision):
      let continuation = try DatabaseContinuation(
        source.layout,
        after: source.facts.consistentIndex ?? 0,
        in: fileSystem
      )
      let outcome = try continuation.apply(
        to: try StoredDatabase(opening: source.path, in: fileSystem),
        compactingAt: revision,
        carriesOutCompactions: true,
        .file(target, on: fileSystem)
      )
      try rewrite(source.path, outcome, to: target)
    case .disarm:
      var rewrite = DatabaseRewrite(fileSystem: fileSystem, progress: progress)
      rewrite.buckets = [.alarm: []]
      try rewrite.write(source.path, to: target)
    }
  }

  /// Checks the result; returns the errors that it has from the source.
  private func verify(_ path: String, _ change: MaintenanceChange) throws -> [Problem] {
    let result = try Verifier(fileSystem, runner: runner, progress: progress).verify(path)
    try result.requireNoError(in: path, besides: source.report.findings.map(\.problem))
    switch change {
    case .defragment:
      guard result.facts.hashKV == source.report.facts.hashKV else {
        throw RestoreError.unverified(
          path: path,
          reason: "its keys differ from those of the source"
        )
      }
    case .compact(let revision):
      guard result.facts.compactRevision == revision else {
        throw RestoreError.unverified(path: path, reason: "it is not compacted at \(revision)")
      }
    case .disarm:
      guard result.parts?.backend?.pairs(.alarm).isEmpty == true else {
        throw RestoreError.unverified(path: path, reason: "an alarm is still on")
      }
    }
    return result.errorCauses
  }
}

/// What the work on a database has written.
package struct MaintenanceSummary: Sendable {
  /// Size of the new database in bytes.
  package let byteCount: Int
  /// Users whose password is missing in the new database, and must be set again.
  ///
  /// etcd 3.4 logs a password as plain text, and it could not be hashed during the replay.
  package fileprivate(set) var usersWithoutPassword: [String] = []
  /// Errors of the source that the result has, too, such as those of the WAL.
  package fileprivate(set) var keptErrors: [Problem] = []
}

/// What to do with a database.
package enum MaintenanceChange: Equatable, Sendable {
  /// Leave out free pages.
  case defragment
  /// Delete what only reads before a revision need, and leave out free pages.
  case compact(at: Int64)
  /// Turn off all alarms.
  case disarm
}

/// Why a database was not changed.
package enum MaintenanceRefusal: Error, Equatable, Sendable {
  /// The member belongs to a cluster of several.
  case severalMembers(Int)
  /// The log is missing, or does not end cleanly.
  case noLog
  /// The log does not continue the database with all writes, for this reason.
  case missingWrites(String)
  /// The revision is above the current one.
  case futureRevision(current: Int64)
  /// Everything before this revision is compacted.
  case alreadyCompacted(at: Int64)
}
