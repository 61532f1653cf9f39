internal import AssayKit
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Findings
internal import Replay
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay backup`: makes a backup from the data directory of a stopped member.
  static let snapBackup = Command(
    "backup",
    "makes a backup from the data directory of a stopped member",
    discussion: """
      FILE is what `etcdctl snapshot save` would write after a restart of the member: the
      database, the entries of the WAL that it lacks, and a sha256 checksum. etcdctl, etcdutl
      and `assay restore` accept it. PATH is only read.

      A damaged member is backed up if `assay repair` proves that nothing is lost. That needs
      room for a repaired copy beside FILE. Otherwise nothing is written if writes may be missing
      that a client was told had succeeded; --accept-loss writes what there is. Other members of
      the cluster can have later writes: compare them with `assay verify PATH PATH...`, and
      back up the one that is ahead.

      With --revision, --index or --before-delete, FILE has an earlier state. With --source, an
      older backup stands in for what is compacted or damaged. FILE then has the keys of that
      moment, without their history.
      """,
    arguments: [.dataDirectory, backupFile],
    options: [.logDirectory, acceptLoss, digestFile] + Option.moments + [.source],
    examples: [Example("snap backup demo.etcd new.db", "a backup without a running etcd")],
    run: backUp
  )
}

private let backupFile = Argument("FILE", "the backup to write; must not exist", count: .optional)
private let acceptLoss = Option.flag("accept-loss", "write the backup even if writes are missing")
private let digestFile = Option.text("digest", "FILE", "also write the digest of the backup")

private func backUp(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  guard let digest = arguments.text(digestFile) else { return try writeBackup(arguments, output) }
  guard let backup = arguments.all(backupFile).first else {
    throw UsageError("--digest needs FILE")
  }
  try Command.snapBackup.keepOutsideSources([digest], arguments)
  let status = try writeBackup(arguments, output)
  guard status == .clean else { return status }
  let result = try Assay(userFiles, progress: output.progress).writeDigest(of: backup, to: digest)
  guard !result.isSound else {
    output.line("wrote \(shown(digest))")
    return .clean
  }
  if result.failures.isEmpty { _ = output.show(result, arguments, isBrief: true) }
  for text in result.failures + ["no digest was written"] {
    output.remark("assay backup: \(text)")
  }
  return result.failures.isEmpty ? .errorsFound : .unreadable
}

private func writeBackup(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  try Command.snapBackup.keepOutsideSources(arguments.all(backupFile), arguments)
  let backup = MemberBackup(
    path: arguments.one(.dataDirectory),
    walDirectory: arguments.text(.logDirectory),
    target: arguments.all(backupFile).first,
    acceptsLoss: arguments.has(acceptLoss),
    arguments: arguments,
    output: output
  )
  return try arguments.namesHistory ? backup.writeKeys() : backup.writeLatest()
}

/// Names the keys of the v2 API that a directory has beside its database; nil if it has none.
func v2Keys(in layout: DataDirLayout, _ output: Output) throws -> String? {
  let count = try layout.v2KeyCount(in: userFiles, progress: output.progress)
  return count == 0 ? nil : "\(countedGrouped(count, "key")) of the v2 API"
}

extension ParsedArguments {
  /// Whether the command line names a moment or a further source.
  var namesHistory: Bool { (Option.moments + [.source]).contains(where: has) }
}

extension Output {
  /// Reads the state that the command line names, and says what it lacks.
  func state(
    of path: String,
    walDirectory: String?,
    _ arguments: ParsedArguments
  ) throws -> ExportedKeys {
    let (keys, remarks) = try Assay(userFiles, progress: progress).state(
      at: try arguments.moment(),
      of: path,
      using: try sources(arguments.texts(.source), of: path),
      walDirectory: walDirectory
    )
    remark(sources: remarks)
    let source = keys.databasePath.map(shown) ?? "the WAL"
    line(
      "\(countedGrouped(keys.keys.count, "key")) as of revision \(keys.revision), from \(source)"
    )
    if keys.index == nil { line("users, roles and leases are as that database has them now") }
    describeDoubts(of: keys) { line($0) }
    return keys
  }

  /// Says what some keys lack or may lack, and which of their writes may not be committed.
  func describeDoubts(of keys: ExportedKeys, by say: (String) -> Void) {
    (keys.damage + keys.warnings).forEach(say)
    describe(uncertain: keys.uncertainEntries, by: say)
  }

  /// Returns `isAccepted`; if it is false, prints a hint about `--accept-loss`.
  func accepts(loss isAccepted: Bool) -> Bool {
    if isAccepted { return true }
    line(
      "nothing was written; --accept-loss writes what there is, and `assay repair` may keep more"
    )
    return false
  }

  /// Says what a backup or restore would lack; returns whether writes may be missing.
  func describeLosses(_ log: UnappliedLog, _ source: CheckedDatabase) -> Bool {
    for finding in source.report.findings where finding.refutesRows {
      line("a row is wrong or missing, which `assay repair` would mend: \(finding.place.text)")
    }
    for reason in log.missing { line("writes may be missing: \(reason)") }
    describe(uncertain: log.uncertainEntries) { line($0) }
    if source.lacksLog {
      line("if etcd runs with --wal-dir, give that option to `assay backup`, and use its FILE")
    }
    return !log.missing.isEmpty
  }

  /// Warns if a result has entries that the other members may have replaced.
  private func describe(uncertain entries: ClosedRange<UInt64>?, by say: (String) -> Void) {
    guard let entries else { return }
    let text = DataLoss.text(ofEntries: entries)
    say("\(text) may not be committed; `assay verify` with the other members tells")
  }

  /// Says how many keys of the v2 API a backup of a directory leaves out.
  func describeV2Keys(in layout: DataDirLayout) throws {
    if let keys = try v2Keys(in: layout, self) { line("a backup leaves out \(keys)") }
  }

  /// Says what a backup holds.
  func describe(_ summary: BackupSummary, _ target: String) {
    describeEntries(summary)
    line("wrote \(target) at revision \(summary.revision), synced and verified")
    for error in summary.keptErrors { line("it has an error of the database: \(error)") }
  }

  /// Says which entries of the log were applied, and what that leaves to do.
  func describeEntries(_ summary: BackupSummary) {
    if let entries = summary.appliedEntries {
      line("applied \(countedGrouped(entries.count, "entry")) of the WAL to the copy")
    }
    describe(usersWithoutPassword: summary.usersWithoutPassword)
  }

  /// Prints the users whose passwords must be set again.
  func describe(usersWithoutPassword users: [String]) {
    for user in users {
      line("set the password of \(printable(Array(user.utf8))) again: only the WAL has it")
    }
  }
}
