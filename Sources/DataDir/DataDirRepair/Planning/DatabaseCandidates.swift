internal import BoltFormat
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings
internal import Histories

/// Finds the databases that exist as files, and with which the member may go on.
///
/// It hands on a ``DatabaseChoice`` for each. Only the proof tells whether one of them is right.
struct DatabaseCandidates {
  private let input: RepairInput

  private var report: TargetReport { input.report }
  private var parts: DirectoryParts { input.parts }
  private var fileSystem: any FileSystem { input.fileSystem }

  init(_ input: RepairInput) { self.input = input }

  /// Returns the undamaged databases of the sources with the same log, the newest first.
  ///
  /// Two kinds are tried last. From another host, fetching single rows is cheaper than the whole
  /// database. And a database beside a damaged WAL could not be checked against that WAL.
  func databasesOfPeers(asLastResort: Bool) throws -> [DatabaseChoice] {
    try databases(
      of: input.peers.filter { peer in
        asLastResort == (peer.relative.source.isFar || peer.isLogWrong)
      }
    )
  }

  /// Returns the undamaged databases of some sources, the newest first.
  func databases(of sources: [Source]) throws -> [DatabaseChoice] {
    try sources.filter(\.hasSoundDatabase).compactMap { source in
      guard let index = source.parts.backend?.consistentIndex,
        !source.report.findings.contains(where: \.needsDeletion)
      else { return nil }
      let step = RepairStep.copyDatabase(from: source.report.path, index: index)
      return DatabaseChoice(source.report, try substitution(by: source.report), [step])
    }.ordered { $0.index > $1.index }
  }

  /// Returns the databases with which a restore may have begun the log.
  ///
  /// These are the newest named backup, and the member's own if it has no row of its log: the backup
  /// was copied over it. Only the proof tells whether one is right.
  func origins() throws -> [DatabaseChoice] {
    let own = input.related.own
    guard report.kind == .dataDir, case let log = try own.log(), let index = log.restoreIndex,
      log.runs.first?.lowerBound ?? 0 <= index + 1
    else { return [] }

    let isCopied =
      try own.damage.skippedRestore != nil
      || parts.backend?.consistentIndex ?? 0 > index && EarlierRestore(own).hasNoRowOfItsLog()
    // `--bump-revision` writes a row without a key, and marks its revision as compacted.
    let row = try own.rows().rows.last { $0.isIntact && $0.content.key == WrittenContent.emptyKey }
    let mark = parts.wal?.compactions.isEmpty == true ? own.compactRevision : 0
    let bumped = isCopied ? 0 : min(row?.sum.main ?? mark, MemberCommands.plausibleRevisionBound)
    guard isCopied || !input.isOwnDatabaseUsable else { return [] }
    let newest = input.possibleOrigins.max { one, other in
      let (left, right) = (one.parts?.backend, other.parts?.backend)
      return (left?.revision ?? 1, left?.consistentIndex ?? 0) < (
        right?.revision ?? 1, right?.consistentIndex ?? 0
      )
    }
    return try [newest, isCopied ? report : nil].compactMap { $0 }.map { origin in
      let revision = origin.parts?.backend?.revision ?? 1
      let bump = max(bumped - revision, 0)
      var choice = DatabaseChoice(
        origin: try substitution(by: origin),
        .restoreAgain(from: origin.path, index: index, bump: bump),
        index: index,
        revision: revision + bump
      )
      choice.isBumped = bump > 0
      return choice
    }

  }

  /// Returns the changes that put the database of a source in the place of the member's.
  private func substitution(by source: TargetReport) throws(FileError) -> FileChanges {
    guard let path = parts.layout.database?.path, let file = source.parts?.layout.database?.path
    else { return FileChanges() }
    var changes = try withoutDigest(file, as: path)
    changes.substitutes[path] = file
    return changes
  }

  /// Returns the cut that takes the SHA-256 off a backup, which would not match after a change.
  private func withoutDigest(_ file: String, as path: String)
    throws(FileError) -> FileChanges
  {
    var changes = FileChanges()
    let byteCount = try fileSystem.status(file).byteCount
    if byteCount % 512 == 32 { changes.cuts[path] = byteCount - 32 }
    return changes
  }

  /// Returns the state of a damaged database before its last commit; nil if it is damaged, too.
  func olderState() throws -> DatabaseChoice? {
    guard !input.isOwnDatabaseUsable, let part = parts.layout.database, parts.backend != nil,
      !report.findings.contains(where: { $0.isOne(of: [.otherTreeDamaged, .databaseUnrestored]) })
    else { return nil }
    let database = try DatabaseFile(try fileSystem.open(part.path), name: part.name)
    guard let active = database.activeMeta, let newer = database.metas[active],
      let older = database.metas[1 - active], older.isValid, older.txid != newer.txid
    else { return nil }
    // Both meta pages are then the same, so one is left if the next commit is interrupted.
    let offset = active * database.pageByteCount + Meta.pageOffset
    var changes = try withoutDigest(part.path, as: part.path)
    changes.patches[part.path] = FileChanges.Patch(offset: offset, bytes: older.encoded())
    guard try input.checks.isDatabaseSound(changes) else { return nil }
    var all = input.logChanges.files
    all.add(changes)
    let result = try input.checks.verify(all)
    // Such a state can be so old that a server takes a `.snap.db` file instead.
    guard !result.concernsDatabase, result.parts?.layout.database == part,
      !result.findings.contains(where: { $0.problem == .keyBounds || $0.needsDeletion })
    else { return nil }
    return DatabaseChoice(result, changes, [.olderState(transaction: UInt64(older.txid))])
  }
}

extension Finding {
  /// Whether a pair must be taken out of the database; a repair does that only in the member's own.
  fileprivate var needsDeletion: Bool { severity == .error && has(.deletable) }
}
