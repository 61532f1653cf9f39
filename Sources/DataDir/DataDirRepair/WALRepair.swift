internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import Findings

/// Carries out the repair of a log: into a new directory, or in place.
///
/// An error or a crash never loses the old files. A new directory gets its name only after it was
/// written, made durable and verified. A repair in place first makes a durable copy of the old
/// segment under its `.broken` name, and then cuts the segment.
package struct WALRepair: Sendable {
  /// Where files are read and written.
  private let fileSystem: any WritableFileSystem
  /// The plan to carry out.
  private let plan: WALRepairPlan

  /// Prepares a repair.
  package init(_ fileSystem: any WritableFileSystem, _ plan: WALRepairPlan) {
    self.fileSystem = fileSystem
    self.plan = plan
  }

  private var copier: FileCopy { FileCopy(fileSystem) }

  /// Writes a repaired copy of everything below the plan's path.
  ///
  /// The copy is also written if the log needs no repair. After a crash or an error, only a
  /// directory with the name `target` and `NewDirectory.partialSuffix` may be left; later runs do not touch
  /// it.
  ///
  /// - Precondition: the plan was not refused.
  /// - Throws: `FileError` or ``WALRepairError``.
  package func write(to target: String) throws {
    precondition(!plan.isRefused, "a refused plan is not carried out")
    let source = plan.path.trimmingSlashes
    try checkBroken()
    let lock = try lockDatabase(.shared)
    defer { lock?.unlock() }
    let new = try NewDirectory(target, on: fileSystem, outside: [source])
    try copyTree(source, to: new.path)
    if let log = plan.logTarget { try copyTree(plan.directory.path, to: new.path + log) }
    let segment = plan.directory.segments.last?.path ?? source
    let ownership = try Ownership(directory: source, file: segment, on: fileSystem)
    try new.complete(like: ownership) { path in try verify(path) }
  }

  /// Copies a directory and everything below it, and applies the repair to the log.
  private func copyTree(_ source: String, to target: String) throws {
    let tree = try copier.tree(source)
    if try !fileSystem.exists(target) { try fileSystem.createDirectory(target) }
    for directory in tree.directories {
      try fileSystem.createDirectory(target + "/" + directory)
    }
    for file in tree.files {
      try copy(file, from: source, to: target, isThere: tree.files.contains)
    }
  }

  /// Repairs the log in place, after saving the old segments beside it.
  ///
  /// - Precondition: the plan was not refused.
  /// - Throws: `FileError` or ``WALRepairError``.
  package func repairInPlace() throws {
    precondition(!plan.isRefused, "a refused plan is not carried out")
    guard case .repair(let changes) = plan.verdict else { return }
    let lock = try lockDatabase(.exclusive)
    defer { lock?.unlock() }
    try checkBroken()
    let directory = plan.directory.path
    // The oldest first, so that after a crash the log has no gap.
    for segment in changes.superseded {
      try fileSystem.rename(segment.path, to: directory + "/" + segment.brokenName)
      try fileSystem.syncDirectory(directory)
    }
    if let cut = changes.cut { try carryOut(cut, in: directory) }
    try verify(plan.member, walDirectory: plan.walDirectory)
  }

  private func carryOut(_ cut: WALCut, in directory: String) throws {
    let broken = directory + "/" + cut.segment.brokenName
    if try !fileSystem.exists(broken) {
      let partial = broken + NewDirectory.partialSuffix
      // An interrupted earlier run may have left this file; the segment itself is still complete.
      if try fileSystem.exists(partial) { try fileSystem.remove(partial) }
      try copier.copy(cut.segment.path, to: partial)
      try fileSystem.rename(partial, to: broken)
      try fileSystem.syncDirectory(directory)
    }
    guard try copier.isSame(broken, cut.segment.path) else {
      throw WALRepairError.unverified(path: broken, reason: "the saved segment differs")
    }
    let file = try fileSystem.openForWriting(cut.segment.path)
    try file.truncate(to: cut.keptByteCount)
    try file.sync()
  }

  /// Locks the database, so that no server starts during the repair; nil without a database.
  private func lockDatabase(_ mode: LockMode) throws -> (any FileLock)? {
    guard let path = plan.report.parts?.layout.database?.path, try fileSystem.exists(path) else {
      return nil
    }
    return try fileSystem.lock(path, mode)
  }

  /// Throws if a `.broken` file with other content already exists.
  private func checkBroken() throws {
    guard case .repair(let changes) = plan.verdict else { return }
    for segment in changes.superseded + [changes.cut?.segment].compactMap({ $0 }) {
      let broken = plan.directory.path + "/" + segment.brokenName
      guard try fileSystem.exists(broken) else { continue }
      guard try copier.isSame(broken, segment.path) else {
        throw WALRepairError.occupied(path: broken)
      }
    }
  }

  /// Copies one file of the tree; of the segment to cut, both the cut and the complete version.
  private func copy(
    _ file: String,
    from source: String,
    to target: String,
    isThere: (String) -> Bool
  ) throws {
    let path = source + "/" + file
    let broken = file + ".broken"
    guard case .repair(let changes) = plan.verdict else {
      try copier.copy(path, to: target + "/" + file)
      return
    }
    if let cut = changes.cut, cut.segment.path == path {
      try copier.copy(path, to: target + "/" + file, byteCount: cut.keptByteCount)
      if !isThere(broken) { try copier.copy(path, to: target + "/" + broken) }
    } else if changes.superseded.contains(where: { $0.path == path }) {
      if !isThere(broken) { try copier.copy(path, to: target + "/" + broken) }
    } else {
      try copier.copy(path, to: target + "/" + file)
    }
  }

  /// Checks the result: it must have no error, a clean end, and all records that should remain.
  private func verify(_ path: String, walDirectory: String? = nil) throws {
    let result = try Verifier(fileSystem, runner: SerialRunner())
      .verify(path, walDirectory: walDirectory)
    if let error = result.firstError {
      throw WALRepairError.unverified(path: path, reason: error.problem.title)
    }
    guard let log = result.parts?.wal, case .clean = log.end else {
      throw WALRepairError.unverified(path: path, reason: "its log does not end cleanly")
    }
    let (found, expected) = (log.recordCount, plan.keptRecordCount)
    guard found == expected else {
      throw WALRepairError.unverified(path: path, reason: "\(found) records, expected \(expected)")
    }
  }
}

extension WALRepairPlan {
  /// Whether the repair was refused.
  package var isRefused: Bool {
    if case .refused = verdict { true } else { false }
  }

  /// Number of records that the log must hold after the repair.
  fileprivate var keptRecordCount: Int {
    var superseded: Set<String> = []
    if case .repair(let changes) = verdict { superseded = Set(changes.superseded.map(\.fileName)) }
    return (report.parts?.wal?.segments ?? [])
      .reduce(0) { superseded.contains($1.name) ? $0 : $0 + $1.recordCount }
  }
}

/// An error that stopped a repair.
package enum WALRepairError: Error, Equatable {
  /// A file to be written already exists, with other content.
  case occupied(path: String)
  /// The result failed its check; it was left for inspection.
  case unverified(path: String, reason: String)

  /// One line for people.
  package var message: String {
    switch self {
    case .occupied(let path): "\(path): already exists with other content; move it away first"
    case .unverified(let path, let reason): "\(path): written, but the check failed: \(reason)"
    }
  }
}
