internal import BoltStore
internal import ByteCoding
package import ClusterState
internal import DataDirAdvice
package import DataDirCheck
package import DataDirReading
package import Environment
internal import Findings
package import SchemaFormat

/// Restores members of a new cluster from a database.
///
/// Each directory gets its name only when it is complete, durable and verified. The source is only
/// read.
///
/// > Source: formats.md §4.4; `etcdutl/snapshot/v3_snapshot.go`, `Restore`, in etcd.
package struct MemberRestore<Runner: WorkRunner> {
  /// The database.
  package let source: CheckedDatabase
  /// The members of the new cluster.
  package let cluster: InitialCluster
  /// How far to raise the revision; nil to keep it.
  private let revisionBump: Int64?
  private let fileSystem: any WritableFileSystem
  private let runner: Runner
  private let progress: any ProgressSink
  /// What the log beside the database adds to it.
  package let log: UnappliedLog

  /// Prepares a restore.
  ///
  /// - Parameters:
  ///   - source: The database.
  ///   - cluster: The members of the new cluster; all need the same database.
  ///   - revisionBump: How far to raise the revision, and to mark all older ones as compacted, so
  ///     that clients with a cache of the lost cluster notice; nil to keep the revision.
  ///   - fileSystem: File system of the new directories.
  ///   - runner: Runs the verification.
  ///   - progress: Receives the number of bytes written and read.
  /// - Throws: ``RestoreError/revisionTooHigh``, or ``DatabaseRefusal/damaged(_:)`` if etcd could
  ///   not start with rows of the database.
  package init(
    _ source: CheckedDatabase,
    as cluster: InitialCluster,
    revisionBump: Int64? = nil,
    on fileSystem: any WritableFileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    if let fault = source.faultOfKeptRows { throw DatabaseRefusal.damaged(fault) }
    if let revisionBump, source.lastRevision.addingReportingOverflow(revisionBump).overflow {
      throw RestoreError.revisionTooHigh
    }
    log = try UnappliedLog(of: source, on: fileSystem, progress: progress)
    self.source = source
    self.cluster = cluster
    self.revisionBump = revisionBump
    self.fileSystem = fileSystem
    self.runner = runner
    self.progress = progress
  }

  /// The current revision of the new cluster, before the entries of ``log`` are applied.
  package var revision: Int64 {
    revisionBump.map { source.lastRevision + $0 } ?? source.facts.revision
  }

  /// Writes the data directory of one member.
  ///
  /// - Parameters:
  ///   - member: One of the cluster's members.
  ///   - target: The data directory; does not exist or is empty.
  ///   - walDirectory: Directory of the log if it is not in the data directory; does not exist.
  /// - Returns: What the member holds.
  /// - Throws: `FileError`, ``MemberFilesError`` or ``RestoreError``.
  @discardableResult
  package func write(
    _ member: MemberRecord,
    to target: String,
    walDirectory: String? = nil
  ) throws -> BackupSummary {
    // An empty directory stays, because it may be a mounted disk; `member` in it is then the new one.
    let isThere = try fileSystem.exists(target)
    if isThere,
      try fileSystem.list(target).contains(where: {
        !DataDirLayout.isLeftover($0.name)
          && !$0.name.hasPrefix("member" + StagedOutput.partialSuffix)
      })
    {
      throw RestoreError.notEmpty(path: target)
    }
    let name = isThere ? target.trimmingSlashes + "/member" : target
    let directory = try StagedOutput(directory: name, on: fileSystem)
    let log = try walDirectory.map { path throws(FileError) in
      try StagedOutput(directory: path, on: fileSystem)
    }
    let path = isThere ? directory.path : directory.path + "/member"
    if !isThere { try fileSystem.createDirectory(path) }
    let summary = try writeFiles(of: member, to: path, walPath: log?.path)
    let owner = try ownership(like: isThere ? target : nil)
    try directory.complete(like: owner) { path in try verify(path, walDirectory: log?.path, summary)
    }
    try log?.complete(like: owner) { _ in }
    return summary
  }

  /// Puts the files of one member in the place of those of a stopped server, which stay beside them.
  ///
  /// - Parameters:
  ///   - member: One of the cluster's members.
  ///   - layout: The old data directory.
  ///   - read: Its files as they were when the caller read them; nil if it has read none.
  ///   - label: What a later run that finishes the exchange is told of the new files.
  /// - Returns: What the member holds, and where everything is.
  /// - Throws: `FileError`, ``MemberFilesError`` or ``RestoreError``.
  package func write(
    _ member: MemberRecord,
    replacing layout: DataDirLayout,
    asRead read: DirectoryState? = nil,
    label: String = ""
  ) throws -> (BackupSummary, ReplacedMember) {
    let exchange = try MemberExchange(layout, asRead: read, keptAs: "old", on: fileSystem)
    defer { exchange.unlock() }

    if let log = exchange.logPath { try fileSystem.remove(log) }
    let summary = try writeFiles(of: member, to: exchange.path, walPath: exchange.logPath)
    let replaced = try exchange.complete(label: label) { path in
      try verify(path, walDirectory: nil, summary)
    }
    return (summary, replaced)
  }

  /// Writes the data directories of all members into a new directory, each under its name.
  ///
  /// - Parameter target: The new directory; does not exist.
  /// - Returns: What each member holds.
  /// - Throws: `FileError`, ``MemberFilesError`` or ``RestoreError``.
  @discardableResult
  package func writeAll(to target: String) throws -> BackupSummary {
    for member in cluster.members where !member.name.isFileName {
      throw RestoreError.notFileName(member.name)
    }
    let directory = try StagedOutput(directory: target, on: fileSystem)
    var summary = BackupSummary(revision: revision)
    for member in cluster.members {
      let path = directory.path + "/" + member.name
      try fileSystem.createDirectory(path)
      try fileSystem.createDirectory(path + "/member")
      summary = try writeFiles(of: member, to: path + "/member", walPath: nil)
    }
    try directory.complete(like: ownership()) { path in
      for member in cluster.members {
        try verify(path + "/" + member.name, walDirectory: nil, summary)
      }
    }
    return summary
  }

  /// Writes everything below `member`.
  private func writeFiles(of member: MemberRecord, to path: String, walPath: String?) throws
    -> BackupSummary
  {
    if try !fileSystem.exists(path + "/snap") { try fileSystem.createDirectory(path + "/snap") }
    let database = path + "/snap/db"
    try FileCopy(fileSystem, progress: progress)
      .copy(source.path, to: database, byteCount: source.byteCount)
    var summary = try log.apply(to: database)
    if let revisionBump {
      let last = summary.appliedEntries == nil ? source.lastRevision : summary.revision
      guard !last.addingReportingOverflow(revisionBump).overflow else {
        throw RestoreError.revisionTooHigh
      }
      summary.revision = last + revisionBump
      try DatabaseEdit.run(on: database, of: fileSystem) { edit throws(BoltStoreError) in
        try edit.bump(to: last + revisionBump)
      }
    }
    try MemberFiles(of: member.id, in: cluster.members, release: source.release)
      .write(to: path, walPath: walPath, on: fileSystem)
    return summary
  }

  /// Returns whom the new files belong to: the owner of the directory that they are written to, or
  /// of the data directory that the database is from; nil for the user of this process.
  private func ownership(like target: String? = nil) throws(FileError) -> Ownership? {
    if let target { return try Ownership(directory: target, on: fileSystem) }
    guard source.report.kind == .dataDir else { return nil }
    return try Ownership(
      directory: source.path.parentDirectory,
      file: source.path,
      on: fileSystem
    )
  }

  /// Throws unless the directory has no error, and the same keys as the source.
  private func verify(_ path: String, walDirectory: String?, _ summary: BackupSummary) throws {
    let revision = summary.revision
    let result = try Verifier(fileSystem, runner: runner, progress: progress)
      .verify(path, walDirectory: walDirectory)
    try result.requireNoError(in: path, besides: source.acceptedProblems)
    try log.holdToProof(result)
    guard result.facts.revision == revision else {
      throw RestoreError.unverified(path: path, reason: "its revision is not \(revision)")
    }
    guard
      revisionBump != nil || summary.appliedEntries != nil
        || result.facts.hashKV == source.report.facts.hashKV
    else {
      throw RestoreError.unverified(path: path, reason: "its keys differ from those of the source")
    }
  }
}

extension String {
  /// Whether the text can be the name of a directory and holds no slash.
  fileprivate var isFileName: Bool {
    !isEmpty && !hasPrefix(".") && utf8.count <= 200
      && utf8.allSatisfy { $0 > 0x20 && $0 != 0x7f && $0 != UInt8(ascii: "/") }
  }
}

/// Why members were not restored.
package enum RestoreError: Error, Equatable, Sendable {
  /// The data directory already has files.
  case notEmpty(path: String)
  /// The name of a member cannot be that of its directory.
  case notFileName(String)
  /// The revision would exceed the highest number.
  case revisionTooHigh
  /// The result failed its check, and did not get its name.
  case unverified(path: String, reason: String)

  /// One-line error message.
  package var message: String {
    switch self {
    case .notEmpty(let path): "\(path): is not empty"
    case .notFileName(let name): "\(printable(Array(name.utf8))) cannot be the name of a directory"
    case .revisionTooHigh: "the revision would be too high"
    case .unverified(let path, let reason):
      "\(path): not written, because its check failed: \(reason)"
    }
  }
}
