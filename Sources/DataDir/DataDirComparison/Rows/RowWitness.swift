internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// What a log shows about a revision in one database.
enum RowEvidence: Equatable, Sendable {
  /// This entry wrote the revision as it is in the database.
  case made(by: RevisionMaker)
  /// The rows do not fit the log. From the newest entry back, this is the first that does not fit.
  case refuted(at: RevisionMaker)
  /// The log does not show it, for this reason.
  case unknown(String)
}

/// Checks by the log which of two databases is right about a revision.
///
/// Rows and entries are aligned backwards from the consistent index. In a healthy database, every
/// entry fits the revision that it made. If rows were damaged, or if an entry was applied twice,
/// the alignment reaches an entry that fits no revision.
struct RowWitness: Sendable {
  /// The log; members of one cluster have the same.
  let log: WALDirectory
  /// The file system of the log.
  let fileSystem: any FileSystem
  /// Receives the number of bytes read.
  let progress: any ProgressSink

  /// Number of previous revisions that must fit, too.
  private static let revisionCount: Int64 = 64

  /// Checks the rows of a database against the log, back to a revision.
  ///
  /// - Parameters:
  ///   - rows: The rows of the database.
  ///   - revision: Main revision to check.
  ///   - key: Key to check, for rows that a compaction kept.
  /// - Returns: What the log shows.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows, and in the entries back to the revision
  func testify(
    on rows: inout RowStream,
    at revision: Int64,
    key: [UInt8]
  ) throws(FileError) -> RowEvidence {
    guard let consistentIndex = rows.consistentIndex else {
      return .unknown("the database has no consistent index")
    }
    var index = RevisionIndex(compactRevision: rows.compactRevision)
    try rows.forEach(progress: progress) { row, value in
      index.add(row.at, value, row.view)
      return true
    }
    index.finish(finishedCompactRevision: rows.finishedCompactRevision)
    let before =
      index.compactRevision < revision
      ? Array(max(revision - Self.revisionCount, index.compactRevision + 1)..<revision) : []
    var alignment = RevisionAlignment(
      index,
      consistentIndex: consistentIndex,
      wanted: Set(before + [revision]),
      keys: Set([index.number(of: key)].compactMap { $0 })
    )
    var entries = LogEntries(log, in: fileSystem)
    try entries.forEach(progress: progress) { entry, payload in
      entry.index > consistentIndex || alignment.take(entry, payload)
    }
    alignment.endOfLog()
    if let contradiction = alignment.contradiction { return .refuted(at: contradiction) }
    if let maker = alignment.makers[revision] { return .made(by: maker) }
    return .unknown(alignment.stop ?? "more than one entry can have made the revision")
  }

  /// Description of an entry's request; nil if the log does not have the entry.
  ///
  /// - Throws: `FileError` if the log cannot be read.
  func request(at index: UInt64) throws(FileError) -> String? {
    var request: String?
    var entries = LogEntries(log, in: fileSystem)
    try entries.forEach(progress: progress) { entry, payload in
      if entry.index == index { request = payload.describe() }
      return entry.index > index
    }
    return request
  }
}
