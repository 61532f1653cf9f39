internal import BoltFormat
internal import BoltStore
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import RepairProof
internal import Replay
internal import SchemaFormat
internal import WALFormat

/// Carries out a plan, on a copy of the data directory or in place.
///
/// The result gets its name when everything in it is written, durable and verified, so an error or a
/// crash leaves nothing that looks whole and is not.
package struct Repair<Runner: WorkRunner>: Sendable {
  let plan: RepairPlan
  let fileSystem: any WritableFileSystem
  private let runner: Runner
  private let progress: any ProgressSink

  /// Prepares a repair.
  package init(
    _ plan: RepairPlan,
    on fileSystem: any WritableFileSystem,
    runner: Runner,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.plan = plan
    self.fileSystem = fileSystem
    self.runner = runner
    self.progress = progress
  }

  /// Writes the repaired directory, or the repaired database if the source is a single file.
  ///
  /// - Parameter target: Path of the new directory or file; nothing may exist there.
  /// - Throws: `FileError`, ``RepairError``, or the error of what is written anew.
  /// - Precondition: The plan is a repair.
  package func write(to target: String) throws {
    let (promise, parts) = details
    let lock = try parts.layout.lockDatabase(on: fileSystem)
    defer { lock?.unlock() }
    guard plan.report.kind == .dataDir else {
      let file = try StagedOutput(file: target, on: fileSystem)
      var database = try writeDatabase(to: file.path, isShared: false)
      try file.complete { path in try verify(path, promise, syncing: database.take()) }
      return
    }
    let sources = [parts.layout.path, parts.wal == nil ? nil : parts.layout.wal?.path].compactMap {
      $0
    }
    let directory = try StagedOutput(directory: target, on: fileSystem, outside: sources)
    let member = directory.path + "/member"
    try fileSystem.createDirectory(member)
    let database = try writeFiles(to: member, shared: .none)
    let root = parts.layout.rootPath ?? plan.path
    let owner = try Ownership(directory: root, file: plan.anyFile, on: fileSystem)
    try directory.complete(like: owner) { path in try verify(path, promise, syncing: database) }
  }

  /// Which files a repaired directory has in common with the old one.
  enum SharedFiles {
    /// None: the repaired directory is a copy.
    case none
    /// Those that a server never changes.
    case withoutDatabase
    /// The database, too, although a server changes it.
    case withDatabase
  }

  /// Size of the database if it stays as it is; 0 if a new one is written.
  var keptDatabaseByteCount: Int {
    get throws(FileError) {
      guard case .file = plan.database, plan.edits.isEmpty, plan.wipedRanges.isEmpty,
        plan.jump == nil,
        let path = details.1.layout.database?.path, isKept(path)
      else { return 0 }
      return try fileSystem.status(path).byteCount
    }
  }

  /// Whether the plan does not change a file.
  private func isKept(_ path: String) -> Bool {
    let changes = plan.changes
    return changes.cuts[path] == nil && changes.patches[path] == nil
      && changes.substitutes[path] == nil && !plan.mendedPaths.contains(path)
  }

  var details: (RepairPromise, DirectoryParts) {
    guard case .repair(_, let promise) = plan.verdict, let parts = plan.report.parts else {
      preconditionFailure("there is nothing to carry out")
    }
    return (promise, parts)
  }

  /// Writes everything below `member`, the database and the rest at the same time.
  ///
  /// - Parameters:
  ///   - member: The new directory.
  ///   - log: The empty directory to which its `wal` links; nil if that is no link.
  ///   - shared: Which files get a second name instead of being copied.
  /// - Returns: The database, which is not durable yet; nil if there is nothing to sync.
  /// - Throws: `FileError`, or the error of what is written anew.
  func writeFiles(
    to member: String,
    log: String? = nil,
    shared: SharedFiles
  ) throws -> (any WritableFile)? {
    if try !fileSystem.exists(member + "/snap") { try fileSystem.createDirectory(member + "/snap") }
    if let log { try fileSystem.remove(log) }
    if let jump = plan.jump { return try writeFiles(to: member, log: log ?? member + "/wal", jump) }
    return try runner.together {
      try writeDatabase(to: member + "/snap/db", isShared: shared == .withDatabase)
    } and: {
      try writeLog(to: member, at: log ?? member + "/wal", isShared: shared != .none)
    }
  }

  /// Writes the database, holds it to the proof, and then lets its revision jump.
  private func writeFiles(to member: String, log: String, _ jump: RevisionJump) throws -> (
    any WritableFile
  )? {
    let path = member + "/snap/db"
    let file = try writeDatabase(to: path, isShared: false)
    if jump.pending != nil, file != nil {
      let verifier = Verifier(fileSystem, runner: runner, progress: progress)
      try holdToProof(try verifier.verify(path, follower: RowSumKeeper()))
    }
    try jump.carryOut(on: path, of: fileSystem).write(
      wal: log,
      snap: member + "/snap",
      on: fileSystem
    )
    return file
  }

  /// Writes the database, which is not durable yet; returns nil if there is nothing to sync.
  private func writeDatabase(
    to newDatabase: String,
    isShared: Bool
  ) throws -> (any WritableFile)? {
    let file: any WritableFile
    switch plan.database {
    case .file:
      guard let path = details.1.layout.database?.path,
        try ChangedView(base: fileSystem, changes: plan.changes).exists(path)
      else { return nil }
      if isShared, isKept(path) {
        try fileSystem.link(path, as: newDatabase)
        return nil
      }
      file = try copyWithoutSync(path, to: newDatabase)
      try fillUnusedEnd(of: file, at: newDatabase)
      for range in plan.wipedRanges {
        try file.write([UInt8](repeating: 0, count: range.count), at: range.lowerBound)
      }
    case .rebuilt(let rebuild): file = try rebuild.write(to: newDatabase, on: fileSystem)
    case .joined(let joined): file = try joined.write(to: newDatabase, on: fileSystem)
    case .keys(let state):
      try ExportedDatabase(on: fileSystem, runner: runner, progress: progress).writeDatabase(
        try state.read(),
        at: details.0.revision,
        to: newDatabase
      )
      file = try fileSystem.openForWriting(newDatabase)
    }
    if !plan.edits.isEmpty { try plan.edits.apply(to: newDatabase, of: fileSystem) }
    return file
  }

  /// Extends a truncated database with zeros up to its high-water mark.
  ///
  /// etcd accepts a file that lacks its last free pages, but `BoltStore` refuses to open it.
  private func fillUnusedEnd(of file: any WritableFile, at path: String) throws(FileError) {
    let database = try DatabaseFile(try fileSystem.open(path), name: "db")
    guard let meta = database.activeMeta.flatMap({ database.metas[$0] }),
      let end = meta.highWaterMark.byteOffset(pageByteCount: database.pageByteCount),
      end > database.byteCount
    else { return }
    try file.truncate(to: end)
  }

  /// Writes log and snapshots.
  private func writeLog(to member: String, at target: String, isShared: Bool) throws {
    let layout = details.1.layout
    if let log = plan.log {
      return try log.write(wal: target, snap: member + "/snap", on: fileSystem)
    }
    if let snap = layout.snap {
      try copySnapshots(from: snap.path, to: member + "/snap", isShared: isShared)
    }
    if let wal = layout.wal {
      try copyLog(from: wal.path, to: target, isShared: isShared)
    }
  }

  /// Copies a file with the changes of the plan, and makes it durable.
  private func copy(_ source: String, to target: String, isShared: Bool) throws(FileError) {
    if isShared, isKept(source) { return try fileSystem.link(source, as: target) }
    try copyWithoutSync(source, to: target).sync()
  }

  /// Copies a file with the changes of the plan; the caller makes it durable.
  private func copyWithoutSync(
    _ source: String,
    to target: String
  ) throws(FileError) -> any WritableFile {
    let changes = plan.changes
    let file = try FileCopy(fileSystem, reading: plan.reader, progress: progress).copyWithoutSync(
      changes.substitutes[source] ?? source,
      to: target,
      byteCount: changes.cuts[source] ?? changes.erasures[source]
    )
    if let patch = changes.patches[source] { try file.write(patch.bytes, at: patch.offset) }
    return file
  }

  private func copySnapshots(
    from source: String,
    to target: String,
    isShared: Bool
  ) throws(FileError) {
    guard try fileSystem.exists(source) else { return }
    for entry in try fileSystem.list(source)
    where entry.status.kind == .file && entry.name.contains(".snap") {
      let path = source + "/" + entry.name
      // The result has a pending `.snap.db` as its `db`.
      guard !plan.changes.hidden.contains(path), path != details.1.layout.database?.path else {
        continue
      }
      try copy(path, to: target + "/" + entry.name, isShared: isShared)
    }
  }

  private func copyLog(
    from source: String,
    to target: String,
    isShared: Bool
  ) throws(FileError) {
    try fileSystem.createDirectory(target)
    let segments = try WALDirectory(fileSystem: plan.reader, path: source).segments
      .filter { !plan.changes.hidden.contains($0.path) }
    for segment in segments.dropLast() {
      try copy(segment.path, to: target + "/" + segment.fileName, isShared: isShared)
    }
    guard let last = segments.last else { return }
    // A server goes on writing to this one. Without its reserve, it would look truncated.
    let path = target + "/" + last.fileName
    let file = try copyWithoutSync(last.path, to: path)
    let isShortened = !isKept(last.path) || plan.changes.erasures[last.path] != nil
    if isShortened || details.1.wal?.rest != .zeros {
      try file.allocate(byteCount: SegmentEncoder.segmentByteCount)
    }
    try file.sync()
  }

  /// Whether all buckets but `key` are as planned, if the database was written anew from the log;
  /// otherwise true.
  private func hasSmallBuckets(_ path: String) throws -> Bool {
    guard case .rebuilt(let rebuild) = plan.database, plan.jump == nil else { return true }
    let layout = try DataDirLayout(path, on: fileSystem)
    guard let path = layout.database?.path else { return false }
    let edited: [EtcdBucket] = plan.edits.isEmpty ? [] : [.members, .membersRemoved]
    return try rebuild.hasSmallBuckets(path, on: fileSystem, except: edited)
  }

  /// Checks the result, and holds it to the proof, while the disk writes its database.
  ///
  /// - Throws: ``RepairError`` unless the result is what the plan promised; `FileError` if it is not
  ///   durable.
  func verify(_ path: String, _ promise: RepairPromise, syncing database: (any WritableFile)?)
    throws
  {
    try runner.together {
      let written = try verify(path, promise)
      // A database to which entries were applied was held to the proof before.
      if plan.jump?.pending == nil { try holdToProof(written) }
    } and: {
      try database?.sync()
    }
  }

  /// Throws unless the written files are what the proof of the plan expects.
  private func holdToProof(_ written: TargetReport) throws {
    guard let proof = plan.proof,
      let files = try SourceReader(written, on: fileSystem, runner: runner, progress: progress)
    else { throw RepairError.unverified(path: written.path, reason: "nothing is proven of it") }
    let promise = RepairPromise(written)
    var result = RepairResult(
      consistentIndex: promise.consistentIndex,
      lastIndex: promise.lastIndex
    )
    (result.state, result.newLog) = (plan.state, plan.log?.state)
    try result.read(files, on: fileSystem, progress: progress)
    if plan.log != nil { result.entries = try files.log().entries }
    let accepted = proof.objections(to: .result)
    guard
      let objection = proof.objections(toWritten: result).first(where: { !accepted.contains($0) })
    else { return }
    let loss = DataLoss(objection.kind, objection.subject)
    throw RepairError.unverified(path: written.path, reason: "it loses \(loss.clause)")
  }

  /// Throws unless the result is what the plan promised.
  ///
  /// The plan has compared the rows with the log. If it has their hash, they are not compared again.
  private func verify(_ path: String, _ promise: RepairPromise) throws -> TargetReport {
    let result =
      promise.hashKV == nil
      ? try fileSystem.verify(path, runner, progress).report
      : try Verifier(fileSystem, runner: runner, progress: progress).verify(
        path,
        follower: RowSumKeeper()
      )
    guard result.isServable else {
      let start = result.relevantStart.first { $0.severity == .error }?.text
      let reason = result.firstError?.problem.title ?? start ?? "no server starts on it"
      throw RepairError.unverified(path: path, reason: reason)
    }
    let found = RepairPromise(result)
    guard found.revision == promise.revision,
      found.consistentIndex == promise.consistentIndex, found.lastIndex == promise.lastIndex,
      promise.hashKV == nil || found.hashKV == promise.hashKV,
      try hasSmallBuckets(path)
    else {
      throw RepairError.unverified(path: path, reason: "its contents are not those of the plan")
    }
    return result
  }
}

extension [DatabaseChange] {
  /// Makes the changes in one commit.
  func apply(to path: String, of files: any WritableFileSystem) throws(MemberFilesError) {
    try DatabaseEdit.run(on: path, of: files) { edit throws(BoltStoreError) in
      for change in self { try change.apply(to: edit) }
    }
  }
}

extension DatabaseChange {
  fileprivate func apply(to edit: DatabaseEdit) throws(BoltStoreError) {
    switch self {
    case .delete(let deletion):
      try edit.delete(deletion.key, isBucket: deletion.isBucket, in: deletion.bucket)
    case .compact(let revision):
      try edit.put(
        RevisionKey(revision: Revision(main: revision)).encoded,
        for: .scheduledCompactRev
      )
    case .addLeases(let ids):
      for id in ids {
        try edit.put(Lease.placeholder(id), for: UInt64(bitPattern: id).bigEndianBytes, in: .lease)
      }
    case .disableAuth: try edit.put([0], for: Array(AuthKey.authEnabled.rawValue.utf8), in: .auth)
    case .bump(let revision): try edit.bump(to: revision)
    case .setPosition(let index, let term):
      try edit.put(index, for: .consistentIndex)
      if let term { return try edit.put(term, for: .term) }
      let name = Array(MetaKey.term.rawValue.utf8)
      try edit.delete(name, isBucket: false, in: EtcdBucket.meta.rawValue)
    case .replaceMembers(let membership, let hasConfState):
      try edit.replaceMembers(membership.members, removed: membership.removed)
      if hasConfState {
        try edit.put(ConfStateRecord.encode(membership.confState), for: .confState)
      }
    }
  }
}

/// An error that stopped a repair.
package enum RepairError: Error, Equatable, Sendable {
  /// The log has other entries than when the repair was planned.
  case logChanged
  /// The result failed its check, and did not get its name.
  case unverified(path: String, reason: String)

  /// One-line error message.
  package var message: String {
    switch self {
    case .logChanged: "the WAL has changed since the repair was planned; is etcd still running?"
    case .unverified(let path, let reason): "\(path): the check of the result failed: \(reason)"
    }
  }
}
