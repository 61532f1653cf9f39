internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SystemIO

/// Copies one commit of a database to which a server writes, without a lock.
///
/// Bolt uses the pages of a commit again soon after the next commit, often within 100 ms. But etcd
/// only appends to bucket `key`, unless it compacts. So of that bucket, only the pages on the way to
/// the last row can change. These pages and the small buckets are read between two commits. All
/// other pages can be read slowly, and are right if no compaction has begun by the end.
///
/// Free pages are not copied: they are zeros in the copy.
///
/// > Source: `tx.go`, `Commit`, and `db.go`, `freePages`, in bbolt; `server/mvcc/kvstore.go`,
/// > `updateCompactRev`, in etcd.
struct DatabaseCopier {
  /// How long to wait for the end of a compaction.
  private static let patienceSeconds = 120.0
  /// Number of pages after which the copy is given up if a compaction has begun.
  private static let checkPageCount = 4096

  private let path: String
  private let files: any FileSystem
  private let progress: any ProgressSink

  init(_ path: String, on files: any FileSystem, progress: any ProgressSink) {
    (self.path, self.files, self.progress) = (path, files, progress)
  }

  /// Returns the copy, which lies in temporary space.
  ///
  /// - Throws: `FileError`, also if compactions leave no time for a copy.
  /// - Complexity: O(*n*) in the pages in use, for each attempt
  func copy() throws -> any ReadableFile {
    let watch = Stopwatch()
    while watch.seconds < Self.patienceSeconds {
      if let copy = try attempt() { return copy }
      SystemThread.sleep(milliseconds: 20)
    }
    let reason =
      "the server compacted it during each attempt for \(Int(Self.patienceSeconds)) seconds; "
      + "try again later, or verify with --endpoints"
    throw FileError.failed(path: path, operation: "copy", reason: reason)
  }

  /// Returns a copy of the current commit; nil if the server has changed one of its pages.
  private func attempt() throws -> (any ReadableFile)? {
    guard let commit = try currentCommit() else { return nil }
    let database = commit.database
    // No server has committed to a file without a valid meta page.
    guard let meta = database.activeMeta.flatMap({ database.metas[$0] }) else {
      return database.file
    }
    var walk = PageWalk(database, meta)
    var changing = [(0, try database.file.bytes(at: 0, byteCount: 2 * database.pageByteCount))]
    while let page = try walk.nextChanging() { changing.append(page) }
    guard try commit.isCurrent() else { return nil }

    let byteCount = Int(database.readablePageCount(meta)) * database.pageByteCount
    let scratch = try AnonymousFile()
    try scratch.requireRoom(for: byteCount)
    progress.begin("copy", totalByteCount: byteCount)
    for (offset, bytes) in changing { try scratch.write(bytes.rawSpan, at: offset) }
    var count = 0
    while let (offset, bytes) = try walk.nextStable() {
      try scratch.write(bytes.rawSpan, at: offset)
      progress.advance(byteCount: bytes.count)
      count += 1
      if count.isMultiple(of: Self.checkPageCount), try !keepsRows(of: commit) { return nil }
    }
    return try keepsRows(of: commit) ? try scratch.finish(byteCount: database.byteCount) : nil
  }

  /// Whether no row of a commit can have been removed since.
  private func keepsRows(of commit: Commit) throws -> Bool {
    if try commit.isCurrent() { return true }
    guard let marks = commit.marks, !marks.isCompacting else { return false }
    for _ in 0..<100 {
      guard let later = try currentCommit() else { continue }
      return later.marks?.compactRevision == marks.compactRevision
    }
    return false
  }

  /// Opens the file anew, because a defragmentation replaces it; nil if a commit came between.
  private func currentCommit() throws -> Commit? {
    let database = try DatabaseFile(try files.open(path), name: path)
    let commit = Commit(database: database, marks: try CommitMarks(of: database.file))
    return try files.status(path).byteCount == database.byteCount && commit.isCurrent()
      ? commit : nil
  }
}

/// A database with the meta pages that it had at one moment.
private struct Commit {
  var database: DatabaseFile
  var marks: CommitMarks?

  /// Whether there is no later commit, so that all pages are unchanged.
  func isCurrent() throws(FileError) -> Bool {
    try DatabaseFile(database.file, name: database.name).metas == database.metas
  }
}

/// What bucket `meta` says about a commit.
struct CommitMarks {
  var consistentIndex: UInt64?
  /// Revision of the last compaction that has begun.
  var compactRevision: Int64
  var isCompacting: Bool

  /// Reads the marks; nil if damage hides them.
  init?(of file: any ReadableFile) throws {
    do {
      let rows = try RowStream(try BoltBrowser(file: file, path: ""))
      guard rows.damage.isEmpty else { return nil }
      (consistentIndex, compactRevision) = (rows.consistentIndex, rows.compactRevision)
      isCompacting = rows.finishedCompactRevision < rows.compactRevision
    } catch is BoltBrowserError {
      return nil
    }
  }
}
