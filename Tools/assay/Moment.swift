internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Replay
internal import SystemIO
internal import Unpacking

extension Option {
  /// `--revision`, a moment of the history.
  static let atRevision = Option.number("revision", "N", "the state at this revision")
  /// `--index`, a moment of the history.
  static let atIndex = Option.number("index", "N", "the state after this entry of the WAL")
  /// `--before-delete`, a moment of the history.
  static let beforeDelete = Option.text(
    "before-delete",
    "KEY",
    "the state just before KEY was deleted for the last time"
  )
  /// The options that name a moment.
  static let moments = [atRevision, atIndex, beforeDelete]
  /// `--source`, for verbs whose arguments leave no room for further paths.
  static let source = Option.text(
    "source",
    "OTHER",
    "a backup, a folder of them or another member; repeatable",
    isRepeatable: true
  )
}

extension ParsedArguments {
  /// Returns the moment that the command line names.
  func moment() throws(UsageError) -> LogMoment { LogMoment(try point()) }

  /// Returns the same as the library takes it; nil for the end.
  func point() throws(UsageError) -> RepairOptions.Point? {
    let given = Option.moments.filter(has).map { "--\($0.name)" }
    guard given.count <= 1 else {
      throw UsageError("\(given.joined(separator: " and ")) cannot be used together")
    }
    if let revision = try integer(.atRevision) {
      if revision == 0 { throw UsageError("--revision must be at least 1") }
      return .revision(Int64(revision))
    }
    if let index = number(.atIndex) { return .index(index) }
    return bytes(of: .beforeDelete).map { .beforeDeletion(of: $0) }
  }

  /// Returns a key that is given as text, or as `0x` and hexadecimal digits.
  func bytes(of option: Option) -> [UInt8]? {
    text(option).map { BackendRow.bytes(ofArgument: $0) }
  }

  /// Opens a path with further ones and those of `--source`; says which are of no use.
  func history(of path: String, and more: [String] = [], _ output: Output) throws -> ClusterHistory
  {
    try history(of: path, with: more + texts(.source), output)
  }

  /// Returns the history of a path with the sources in `named`; ignores `--source`.
  func history(of path: String, with named: [String], _ output: Output) throws -> ClusterHistory {
    output.freezeIfRunning(path, walDirectory: text(.logDirectory))
    let others = try output.sources(named, of: path)
    for other in others { output.freezeIfRunning(other) }
    let history = try ClusterHistory(
      path,
      walDirectory: text(.logDirectory),
      others: others,
      in: frozenFiles,
      runner: ThreadRunner(),
      progress: output.progress
    ) { layout, check in
      guard frozenFiles.isFrozen(layout) else { return try check() }
      let log = layout.outerLogPath
      return try frozenFiles.report(
        layout.path,
        walDirectory: log,
        progress: output.progress,
        check
      )
    }
    output.remark(sources: history.remarks)
    return history
  }
}

extension Output {
  /// Freezes a member if a server has locked it; says so if that fails.
  func freezeIfRunning(_ path: String, walDirectory: String? = nil) {
    let found = Result { try DataDirLayout(path, walDirectory: walDirectory, on: frozenFiles) }
    // The verb says why a path cannot be read.
    guard case .success(let layout) = found else { return }
    do {
      try frozenFiles.freezeIfLocked(layout, progress: progress)
    } catch {
      remark("\(shown(path)) is read while a server may change it: \(message(of: error))")
    }
  }

  /// Expands each backup folder into its files, and prints which files were skipped.
  func sources(_ named: [String], of path: String) throws -> [String] {
    let (paths, remarks) = try Assay(userFiles, progress: progress).sources(named, of: path)
    remarks.forEach(remark)
    return paths
  }

  /// Says why some paths are not used, or only in part.
  func remark(sources: [(path: String, reason: String)]) {
    for (path, reason) in sources { remark("\(shown(path)): \(reason)") }
  }
}
