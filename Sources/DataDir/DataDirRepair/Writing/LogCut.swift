internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import Findings

/// Carries out a plan that only cuts or leaves out segments, as etcd's own repair does.
///
/// Each old segment stays beside the log as `NAME.broken`, and all other files stay as they are. An
/// error or a crash never loses the old files.
package struct LogCut: Sendable {
  private let fileSystem: any WritableFileSystem
  private let plan: RepairPlan
  private let layout: DataDirLayout
  private let changes: WALChanges

  /// Prepares the cut, or a plain copy of a sound directory; nil if the plan does more.
  package init?(_ plan: RepairPlan, on fileSystem: any WritableFileSystem) throws(FileError) {
    guard let parts = plan.report.parts, parts.wal != nil, !plan.hasUnreadableSectors else {
      return nil
    }
    changes = try WALChanges(parts, on: fileSystem)
    switch plan.verdict {
    case .sound: break
    case .repair(let steps, _): guard steps == changes.steps else { return nil }
    case .refused: return nil
    }
    (self.fileSystem, self.plan, layout) = (fileSystem, plan, parts.layout)
  }

  private var copier: FileCopy { FileCopy(fileSystem) }

  /// Writes a repaired copy of everything below the plan's path, with the log in it.
  ///
  /// - Throws: `FileError` or ``RepairError``.
  package func write(to target: String) throws {
    let source = layout.path.trimmingSlashes
    try checkBroken()
    let lock = try layout.lockDatabase(.shared, on: fileSystem)
    defer { lock?.unlock() }
    let new = try StagedOutput(directory: target, on: fileSystem, outside: [source])
    try copyTree(source, to: new.path)
    if let log = layout.wal?.path, let usual = layout.defaultLogPath, log != usual {
      try copyTree(log, to: new.path + usual.dropFirst(source.count))
    }
    let file = changes.cut?.segment.path ?? plan.anyFile
    let ownership = try Ownership(directory: source, file: file, on: fileSystem)
    try new.complete(like: ownership) { path in try verify(path) }
  }

  /// Repairs the log in place, after saving the old segments beside it.
  ///
  /// - Throws: `FileError` or ``RepairError``.
  package func repairInPlace() throws {
    guard !changes.isEmpty, let directory = layout.wal?.path else { return }
    let lock = try layout.lockDatabase(.exclusive, on: fileSystem)
    defer { lock?.unlock() }
    try checkBroken()
    // The oldest first, so that after a crash the log has no gap.
    for segment in changes.superseded {
      try fileSystem.rename(segment.path, to: segment.brokenPath)
      try fileSystem.syncDirectory(directory)
    }
    if let (segment, byteCount) = changes.cut {
      try save(segment)
      let file = try fileSystem.openForWriting(segment.path)
      try file.truncate(to: byteCount)
      try file.sync()
    }
    try verify(layout.path, walDirectory: directory == layout.defaultLogPath ? nil : directory)
  }

  private func save(_ segment: SegmentFile) throws {
    guard try !fileSystem.exists(segment.brokenPath) else { return }
    let copy = try StagedOutput(file: segment.brokenPath, on: fileSystem)
    try copier.copy(segment.path, to: copy.path)
    let owner = try Ownership(
      directory: segment.path.parentDirectory,
      file: segment.path,
      on: fileSystem
    )
    // etcd uses the same `.broken` file name when it repairs the segment.
    try copy.complete(like: owner) { path in
      guard try copier.isSame(path, segment.path) else {
        throw RepairError.unverified(path: segment.brokenPath, reason: "the saved segment differs")
      }
    }
  }

  /// Throws if a `.broken` file with other content already exists.
  private func checkBroken() throws {
    for segment in changes.superseded + [changes.cut?.segment].compactMap({ $0 }) {
      guard try fileSystem.exists(segment.brokenPath) else { continue }
      guard try copier.isSame(segment.brokenPath, segment.path) else {
        throw RepairError.occupied(path: segment.brokenPath)
      }
    }
  }

  /// Copies a directory and everything below it; of a segment to cut, both versions.
  private func copyTree(_ source: String, to target: String) throws {
    let (tree, files) = (try copier.tree(source), changes.files)
    for directory in [""] + tree.directories where try !fileSystem.exists(target + "/" + directory)
    {
      try fileSystem.createDirectory(target + "/" + directory)
    }
    for file in tree.files {
      let (old, new) = (source + "/" + file, target + "/" + file)
      if !files.hidden.contains(old) { try copier.copy(old, to: new, byteCount: files.cuts[old]) }
      let isChanged = files.hidden.contains(old) || files.cuts[old] != nil
      if isChanged, !tree.files.contains(file + ".broken") {
        try copier.copy(old, to: new + ".broken")
      }
    }
  }

  /// Checks the result: it must have no error, a clean end, and all records that should remain.
  private func verify(_ path: String, walDirectory: String? = nil) throws {
    let result = try Verifier(fileSystem, runner: SerialRunner()).verify(
      path,
      walDirectory: walDirectory
    )
    if let error = result.firstError {
      throw RepairError.unverified(path: path, reason: error.problem.title)
    }
    guard let log = result.parts?.wal, case .clean = log.end else {
      throw RepairError.unverified(path: path, reason: "its WAL does not end cleanly")
    }
    let kept = (plan.report.parts?.wal?.segments ?? []).dropFirst(changes.superseded.count)
    let (found, expected) = (log.recordCount, kept.reduce(0) { $0 + $1.recordCount })
    guard found == expected else {
      throw RepairError.unverified(path: path, reason: "\(found) records, expected \(expected)")
    }
  }
}

extension SegmentFile {
  /// Path under which a repair keeps the old segment.
  fileprivate var brokenPath: String { path + ".broken" }
}
