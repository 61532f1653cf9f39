internal import Applying
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import SchemaFormat

/// A replay that has ended, and can proceed.
///
/// A repair that writes the database anew from the log first has to know what the log leads to. If
/// the directory was verified before, that replay already tells most of it.
package struct FinishedReplay {
  private(set) var context: ReplayContext
  /// The outcomes of the entries in doubt.
  let assumptions: Assumptions
  /// What the replay found.
  var report: ReplayReport
  /// The replay; nil if it was given up to free memory.
  private(set) var run: ReplayRun?
  private var lastBuckets: [EtcdBucket: [StoredRow]] = [:]
  private var lastPasswords: [[UInt8]: PlainPassword] = [:]
  private var lastRows: RemainingRows?
  /// The result of ``rebuild()``, saved before the replay's memory was freed.
  private var keptRebuild: Result<DatabaseRebuild?, any Error>?

  init(
    _ context: ReplayContext,
    _ assumptions: Assumptions,
    _ report: ReplayReport,
    _ run: ReplayRun
  ) {
    self.context = context
    self.assumptions = assumptions
    self.report = report
    self.run = run
  }

  /// Frees most of the memory; the replay cannot proceed then.
  mutating func giveUpRun() throws {
    if let run { (lastBuckets, lastPasswords) = (try run.smallBuckets(), run.plainPasswords) }
    if !context.endsWithDatabase { lastRows = remainingRows() }
    run = nil
    context.verified?.rowSums = []
  }

  /// Frees the replay's memory, and keeps only what a repair needs to rebuild the database.
  ///
  /// This lowers the peak memory, because a repair next reads all rows and entries.
  package mutating func keepOnlyRebuild() throws {
    if run != nil, context.endsWithDatabase { keptRebuild = Result { try rebuild() } }
    try giveUpRun()
  }

  /// Returns the database that the whole log leads to; nil if that needs another replay.
  func rebuild() throws -> DatabaseRebuild? {
    if let keptRebuild { return try keptRebuild.get() }
    return report.refusedWrites.isEmpty ? try DatabaseRebuild(continuing: self) : nil
  }

  /// Returns whether another state of the database has a row with the same wrong contents.
  ///
  /// A row never changes once it is written, so that state differs from the log, too.
  ///
  /// - Parameters:
  ///   - other: A file with the other state.
  ///   - path: Its path, for errors.
  /// - Returns: Whether it has such a row; false if it cannot be read as a database.
  /// - Throws: `FileError` if a file cannot be read.
  package func hasSameDamage(as other: any ReadableFile, path: String) throws -> Bool {
    let changed = report.mismatches.filter { $0.kind == .changed }
    guard let stored = context.stored, !changed.isEmpty else { return false }
    do {
      let other = try StoredDatabase(other, path: path, name: stored.name)
      return try changed.contains { try stored.value(of: $0.at) == other.value(of: $0.at) }
    } catch is BoltBrowserError {
      return false
    }
  }

  /// Returns the rows of all buckets but `key`, as of the last entry.
  func smallBuckets() throws -> [EtcdBucket: [StoredRow]] {
    var buckets = try run?.smallBuckets() ?? lastBuckets
    let index = context.stored?.consistentIndex ?? 0
    PasswordHashes(passwords: run?.plainPasswords ?? lastPasswords, hashedIndex: index)
      .fill(in: &buckets)
    return buckets
  }

  /// Returns which rows of bucket `key` are left after the last entry.
  ///
  /// - Precondition: If the replay was part of a check, it was not given up.
  func remainingRows() -> RemainingRows {
    guard let rows = run?.remainingRows() ?? lastRows else {
      preconditionFailure("the replay of the check of \(context.path) was given up")
    }
    return rows
  }
}
