internal import Applying
internal import BackendStore
internal import BoltStore
internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
package import SchemaFormat

/// A database that is made anew by applying the log of its member.
///
/// It begins empty, or with a database that the member received as a snapshot, and gets the rows that
/// the server wrote, with the outcomes that fit the old database best.
///
/// The log is applied twice. The first replay writes nothing, and tells what the database will hold.
/// The second one gives the bytes of the rows, which another thread writes. Rows that a later entry
/// compacts are never written.
package struct DatabaseRebuild: Sendable {
  private let context: ReplayContext
  private let assumptions: Assumptions
  /// What the database will hold; compared with what can be read of the old one.
  package let report: ReplayReport
  /// The rows that it will have in all buckets but `key`.
  package let smallBuckets: [EtcdBucket: [StoredRow]]
  /// Which rows it will have in bucket `key`.
  private let remainingRows: RemainingRows

  /// Rebuilds the database to which a replay has led.
  init(_ replay: FinishedReplay) throws {
    var context = replay.context
    context.verified = nil
    self.context = context
    assumptions = replay.assumptions
    report = replay.report
    remainingRows = replay.remainingRows()
    smallBuckets = try replay.smallBuckets()
  }

  /// Rebuilds the database from a replay that has ended with the old database's last entry.
  ///
  /// - Returns: The rebuild, which ends with the last entry that is known to be committed; nil if the
  ///   replay does not begin with an empty state, or has gone beyond that entry.
  init?(continuing replay: FinishedReplay) throws {
    let (context, applied) = (replay.context, replay.context.stored?.consistentIndex ?? 0)
    let last = max(context.survey.commit, min(applied, context.survey.lastIndex))
    guard context.base == .nothing, replay.report.lastIndex <= last, let run = replay.run else {
      return nil
    }
    var replay = replay
    replay.report = try run.proceed(through: last)
    try self.init(replay)
  }

  /// Why the log is enough, as a clause.
  package var proof: String {
    context.base.start.map {
      "the WAL has every entry since \($0.file.name), which ends at \($0.index)"
    }
      ?? "the WAL has every entry since the first"
  }

  /// Path of the database that it begins with; nil for an empty state.
  package var basePath: String? { context.base.start?.file.path }

  /// How it applies the entries.
  package var choices: ApplyChoices { ApplyChoices(context, assumptions) }

  /// Checksums of the rows that it will have.
  package var rowSums: [RowSum] { remainingRows.sums }

  /// Applies the log, and calls a body with each row that it will have and its encoded value.
  ///
  /// - Throws: ``ReplayError`` or `FileError`.
  package func forEachRow(_ body: (RevisionKey, RawSpan) -> Void) throws {
    var failure: RevisionKeyError?
    try replay { part in
      guard case .rows(let rows) = part else { return false }
      do throws(RevisionKeyError) {
        try rows.visit { key, value throws(RevisionKeyError) in
          body(try RevisionKey(parsing: key), value)
        }
      } catch {
        failure = error
      }
      return failure == nil
    }
    if let failure { throw failure }
  }

  /// Index of the last entry that the database will have applied.
  package var lastIndex: UInt64 { report.lastIndex }

  /// Writes the database, which the caller makes durable.
  ///
  /// - Parameters:
  ///   - path: Path of the new file; nothing may exist there.
  ///   - fileSystem: File system of the path.
  /// - Returns: The file, to sync it.
  /// - Throws: ``ReplayError`` or `FileError`; the file is then not complete.
  /// - Complexity: O(*n* log *n*) in the entries and in the rows
  package func write(
    to path: String,
    on fileSystem: any WritableFileSystem
  ) throws -> any WritableFile {
    do {
      return try RebuiltFile.write(path, on: fileSystem, runner: context.runner) {
        try replay(to: $0)
      }
    } catch let error as BoltStoreError {
      throw ReplayError.failed(path: path, index: lastIndex, .backend(.storage(error)))
    }
  }

  /// Returns whether a written database has the rows of the replay in all buckets but `key`.
  ///
  /// HashKV tells the same of bucket `key`.
  ///
  /// - Parameters:
  ///   - path: Path of the database.
  ///   - fileSystem: File system of the path.
  ///   - ignored: Buckets that have been changed since.
  /// - Returns: Whether all other buckets are as planned.
  /// - Throws: `FileError`, or `BoltBrowserError` if it is no database.
  package func hasSmallBuckets(
    _ path: String,
    on fileSystem: any FileSystem,
    except ignored: [EtcdBucket] = []
  ) throws -> Bool {
    let written = try StoredDatabase(opening: path, in: fileSystem)
    return written.damage.isEmpty
      && BucketProof.buckets.allSatisfy {
        ignored.contains($0)
          || written.buckets[$0, default: []] == smallBuckets[$0, default: []]
      }
  }

  /// Applies the log, and hands on the parts of the database until `send` returns false.
  private func replay(to send: (RebuiltFile.Part) -> Bool) throws {
    let run = try ReplayRun(context, assumptions)
    guard try run.copy(remainingRows, through: lastIndex, to: { send(.rows($0)) }) else { return }
    var buckets = try run.smallBuckets()
    // These have their password hashes already.
    buckets[.authUsers] = smallBuckets[.authUsers]
    _ = send(.smallBuckets(buckets))
  }
}
