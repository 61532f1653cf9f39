internal import AssayKit
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import DataDirWriting
internal import Environment
internal import Findings
internal import Replay
internal import SystemIO
internal import Unpacking

/// Writes a member as a backup; a damaged member is repaired in a copy first.
///
/// Some systems, such as Talos, recover from a backup and from nothing else.
struct MemberBackup {
  /// A data directory, a database or a backup.
  let path: String
  /// Directory of its WAL, if that lies elsewhere.
  let walDirectory: String?
  /// The file to write; nil to only say whether that is possible.
  let target: String?
  /// Whether writes may be missing.
  let acceptsLoss: Bool
  /// The command line, which may name a moment and further sources.
  let arguments: ParsedArguments
  /// Takes the report.
  let output: Output

  /// Writes a backup of the keys at one revision, without their older versions.
  func writeKeys() throws -> ExitStatus {
    let keys = try output.state(of: path, walDirectory: walDirectory, arguments)
    try output.describeV2Keys(
      in: try DataDirLayout(path, walDirectory: walDirectory, on: userFiles)
    )
    guard keys.damage.isEmpty || output.accepts(loss: acceptsLoss) else { return .errorsFound }
    guard let target else {
      output.line("nothing was written: give the FILE to write")
      return .clean
    }
    try ExportedDatabase(on: userFiles, runner: ThreadRunner(), progress: output.progress)
      .write(keys, to: target)
    output.line("wrote \(target) at revision \(keys.revision), synced and verified")
    return .clean
  }

  /// Writes the latest state, with its history.
  func writeLatest() throws -> ExitStatus {
    let direct = Result { try prepare(path, walDirectory: walDirectory) }
    let isDamaged =
      switch direct {
      case .success(let (source, backup)):
        !backup.log.missing.isEmpty
          || source.report.findings.contains {
            $0.refutesRows || $0.isOne(of: CheckedDatabase.missingRows)
          }
      case .failure(DatabaseRefusal.inUse): false
      case .failure: true
      }
    guard isDamaged, let repair = try plannedRepair() else { return try write(direct) }
    if repair.outcome == .possible, !repair.losesData { return try write(after: repair) }
    // A young member needs no database, because etcd makes one from the WAL.
    if repair.outcome == .sound, repair.plan.report.parts?.backend?.isUnused ?? true {
      return try writeKeys()
    }
    return try write(direct)
  }

  private typealias Prepared = (source: CheckedDatabase, backup: DatabaseBackup<ThreadRunner>)

  private func prepare(_ path: String, walDirectory: String?) throws -> Prepared {
    let (runner, progress) = (ThreadRunner(), output.progress)
    let source = try CheckedDatabase(
      path,
      walDirectory: walDirectory,
      on: userFiles,
      runner: runner,
      acceptsLoss: acceptsLoss,
      progress: progress
    )
    return (
      source, try DatabaseBackup(of: source, on: userFiles, runner: runner, progress: progress)
    )
  }

  /// Returns what `assay repair` would do; nil unless the path is a data directory.
  private func plannedRepair() throws -> PlannedRepair? {
    guard try DataDirLayout(path, walDirectory: walDirectory, on: userFiles).kind == .dataDir else {
      return nil
    }
    do {
      // A backup has no clients; its restore decides on the revision.
      let goal = RepairGoal { $0.keepsRevision = true }
      return try Assay(userFiles, progress: output.progress)
        .planRepair(of: path, using: [], walDirectory: walDirectory, goal: goal)
    } catch {
      output.remark("no repair can be planned: \(error)")
      return nil
    }
  }

  private func write(after repair: PlannedRepair) throws -> ExitStatus {
    output.line("\(shown(repair.plan.path)) is damaged; the backup is made from a repaired copy:")
    for line in repair.resultLines { output.line(line) }
    guard let target else {
      output.line("nothing was written: give the FILE to write")
      return .clean
    }
    if try userFiles.exists(target) { throw FileError.alreadyExists(path: target) }
    // This folder is never completed, so it goes at the end.
    let folder = try StagedOutput(directory: target + ".repair", on: userFiles)
    defer { extendLifetime(folder) }
    try repair.write(to: folder.path + "/data")
    return try write(Result { try prepare(folder.path + "/data", walDirectory: nil) })
  }

  private func write(_ prepared: Result<Prepared, any Error>) throws -> ExitStatus {
    if case .failure(let refusal as DatabaseRefusal) = prepared {
      return try output.describe(refusal)
    }
    let (source, backup) = try prepared.get()
    defer { source.close() }
    let lacksWrites = output.describeLosses(backup.log, source)
    for warning in source.report.rowWarnings { output.remark(warning) }
    try output.describeV2Keys(in: source.layout)
    guard !lacksWrites || output.accepts(loss: acceptsLoss) else { return .errorsFound }
    guard let target else {
      output.line("the database is sound; nothing was written: give the FILE to write")
      return .clean
    }
    output.describe(try backup.write(to: target), target)
    return .clean
  }
}
