internal import Applying
internal import BackendStore
internal import ByteCoding
package import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
package import KeyIndexing
internal import MVCCStore
package import SchemaFormat

/// What the log of a member adds to its database.
///
/// The database ends at its consistent index, and the log continues after that. A member that
/// starts applies these entries first, also the last ones, whose commit is not recorded: they are
/// committed as soon as others follow them. Every write that a client was told had succeeded is
/// among them.
///
/// Nothing is written here: the caller stores rows and buckets in a copy of the database.
package struct DatabaseContinuation {
  /// Number of bytes of new rows at which they are handed over.
  private static let rowByteCountMax = 16 << 20

  /// Where new rows go.
  package struct Sink {
    /// Adds rows to bucket `key`, in order and above all others.
    package var append: ([StoredRow]) throws -> Void
    /// Opens the database with all rows so far.
    package var reopen: () throws -> StoredDatabase

    /// Creates a sink.
    package init(
      append: @escaping ([StoredRow]) throws -> Void,
      reopen: @escaping () throws -> StoredDatabase
    ) {
      self.append = append
      self.reopen = reopen
    }
  }

  /// The state after the last entry, except for bucket `key`.
  package struct Outcome {
    /// Rows of all other buckets.
    package var buckets: [EtcdBucket: [StoredRow]]
    /// The rows that the last compaction leaves; nil if none was carried out.
    package var compaction: Compaction?
    /// Users whose plain password in a WAL of 3.4 could not be hashed.
    package var usersWithoutPassword: [String]
    /// The current revision.
    package var revision: Int64
    /// The revision of the last compaction; -1 if there was none.
    package var compactRevision: Int64
  }

  /// The rows that a compaction leaves.
  package struct Compaction {
    /// The compacted revision.
    package var revision: Int64
    /// Rows up to that revision that stay.
    package var available: RevisionSet

    /// Whether a row stays.
    package func keeps(_ row: Revision) -> Bool {
      row.main > revision || available.contains(row)
    }
  }

  /// Raft index of the last entry that the database contains.
  package let consistentIndex: UInt64
  /// What the log holds; empty without a log.
  package var survey: LogSurvey { directory.survey }
  /// Each reason why the result may lack writes that clients rely on, as a clause.
  package let missing: [String]
  private let directory: LoggedDirectory

  /// Reads the log of a directory once.
  ///
  /// - Parameters:
  ///   - layout: The directory; without a log, there is nothing to add.
  ///   - wal: The report on its WAL; nil if there is none.
  ///   - consistentIndex: Consistent index of its database.
  ///   - files: File system of the directory.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError` if the log cannot be read.
  package init(
    _ layout: DataDirLayout,
    checked wal: WALReport? = nil,
    after consistentIndex: UInt64,
    in files: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    directory = try LoggedDirectory(layout, checked: wal, in: files, progress: progress)
      .continuing(after: consistentIndex)
    self.consistentIndex = consistentIndex
    missing = [
      directory.missing(after: consistentIndex), try directory.laterDatabase(than: consistentIndex),
    ].compactMap { $0 }
  }

  /// The entries that the log adds; nil for none.
  package var entries: ClosedRange<UInt64>? {
    guard survey.lastIndex > consistentIndex, survey.baseIndex <= consistentIndex else {
      return nil
    }
    return (consistentIndex + 1)...survey.lastIndex
  }

  /// Applies the entries that the log adds.
  ///
  /// - Parameters:
  ///   - database: The database; not changed.
  ///   - revision: Revision to compact afterwards, of a database without a log; nil for none.
  ///   - carriesOutCompactions: Whether scheduled compactions are carried out.
  ///   - sink: Stores the new rows.
  /// - Returns: The state after the last entry.
  /// - Throws: ``ReplayError`` if an entry cannot be applied, and the errors of the sink.
  /// - Complexity: O(*n* log *n*) in the rows of the database and in the entries.
  package func apply(
    to database: StoredDatabase,
    compactingAt revision: Int64? = nil,
    carriesOutCompactions: Bool = false,
    _ sink: Sink
  ) throws -> Outcome {
    let memory = InMemoryFileSystem()
    let rows = LaterRows(after: database)
    let machine = try directory.machine(after: database, storage: rows, in: memory)
    // The database and its transactions refer to each other; closing it breaks the reference cycle.
    defer { _ = Result { try machine.close() } }
    let first = try directory.firstNeeded(after: consistentIndex)
    try directory.forEachEntry(from: first) { entry, data, _ in
      do throws(ApplyError) {
        _ = try machine.apply(entry, data, isAnswered: false)
      } catch {
        throw ReplayError.failed(path: directory.path, index: entry.index, error)
      }
      if rows.byteCount >= Self.rowByteCountMax {
        try sink.append(rows.rows)
        rows.rowsWereStored(in: try sink.reopen())
      }
      return true
    }
    guard !rows.isIncomplete else {
      throw ReplayError.unreadableRows(path: directory.path)
    }
    if !rows.rows.isEmpty { try sink.append(rows.rows) }
    if let revision { try compact(machine, at: revision) }
    if carriesOutCompactions { try machine.finishCompactions() }
    try machine.commit()
    var buckets = try StoredDatabase(opening: "db", in: memory).buckets
    let users = PasswordHashes(passwords: machine.plainPasswords).fill(in: &buckets)
    return Outcome(
      buckets: buckets,
      compaction: rows.compaction,
      usersWithoutPassword: users,
      revision: machine.store.currentRevision,
      compactRevision: machine.store.compactRevision
    )
  }

  private func compact(_ machine: StateMachine, at revision: Int64) throws {
    do throws(KVError) {
      try machine.store.compact(at: revision)
    } catch {
      throw ReplayError.failed(path: directory.path, index: survey.lastIndex, .store(error))
    }
  }
}
