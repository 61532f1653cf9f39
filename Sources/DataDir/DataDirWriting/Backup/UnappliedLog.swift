internal import BoltStore
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Histories
internal import ProofReading
internal import Replay
internal import SchemaFormat

/// The entries of a log that its database lacks, for a backup or a restore.
package struct UnappliedLog {
  private let source: CheckedDatabase
  private let fileSystem: any WritableFileSystem
  private let continuation: DatabaseContinuation
  private let progress: any ProgressSink
  /// The proof that the result is whole; nil if nothing says so, or a single file is only copied.
  private var proof: CopyProof?
  /// Each reason why the result may lack acknowledged writes; none if it has all that the member had.
  package private(set) var missing: [String] = []

  /// Whether the database lies in a data directory, whether or not that was named.
  package private(set) var isOfMember = false

  /// Reads the log beside a database.
  init(
    of source: CheckedDatabase,
    on fileSystem: any WritableFileSystem,
    progress: any ProgressSink
  ) throws {
    (self.source, self.fileSystem, self.progress) = (source, fileSystem, progress)
    continuation = try DatabaseContinuation(
      source.layout,
      checked: source.report.parts?.wal,
      after: source.facts.consistentIndex ?? 0,
      in: fileSystem,
      progress: progress
    )
    if let unnamed = try UnnamedLog(beside: source.layout, on: fileSystem) {
      missing = [unnamed.missing(after: continuation.consistentIndex)].compactMap { $0 }
      isOfMember = true
      return
    }
    isOfMember = source.layout.kind == .dataDir
    guard source.layout.kind != .backup else { return }
    missing = continuation.missing
    // These reasons say more than the proof; only that can say that there is none.
    guard missing.isEmpty, source.layout.kind == .dataDir,
      let own = try SourceReader(source.report, on: fileSystem, progress: progress)
    else { return }
    let last = continuation.entries?.upperBound ?? continuation.consistentIndex
    let proof = try CopyProof(of: own, through: last, in: [own], isDatabase: true)
    if let doubt = proof.doubt() { missing.append(doubt) } else { self.proof = proof }
  }

  /// Throws unless a written database has what the proof expects.
  func holdToProof(_ written: TargetReport) throws {
    guard let proof, let files = try SourceReader(written, on: fileSystem, progress: progress),
      let fault = try proof.fault(in: files, on: fileSystem, progress: progress)
    else { return }
    throw RestoreError.unverified(path: written.path, reason: fault)
  }

  /// Entries that the result holds although the member did not know that they were committed.
  ///
  /// A client may have been told that they succeeded. If not, the other members may have replaced
  /// them. Nil for none, and for the single member of a cluster, which commits all it has.
  package var uncertainEntries: ClosedRange<UInt64>? {
    guard let entries = continuation.entries,
      source.report.facts.members.count > 1
    else { return nil }
    return continuation.survey.uncommitted(of: entries)
  }

  /// Applies the entries to a copy of the database.
  func apply(to copy: String) throws -> BackupSummary {
    guard let entries = continuation.entries else {
      return BackupSummary(revision: source.facts.revision)
    }
    let before = try StoredDatabase(opening: copy, in: fileSystem)
    let outcome = try continuation.apply(to: before, .file(copy, on: fileSystem))
    try DatabaseEdit.run(on: copy, of: fileSystem) { edit throws(BoltStoreError) in
      for (bucket, rows) in outcome.buckets.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
        try edit.replace(before.buckets[bucket] ?? [], by: rows, in: bucket)
      }
    }
    return BackupSummary(
      revision: outcome.revision,
      appliedEntries: entries,
      usersWithoutPassword: outcome.usersWithoutPassword
    )
  }
}

extension DatabaseContinuation.Sink {
  /// Stores new rows in a database file.
  static func file(_ path: String, on fileSystem: any WritableFileSystem) -> Self {
    Self(
      append: { rows in
        try DatabaseEdit.run(on: path, of: fileSystem) { edit throws(BoltStoreError) in
          try edit.append(rows)
        }
      },
      reopen: { try StoredDatabase(opening: path, in: fileSystem) }
    )
  }
}
