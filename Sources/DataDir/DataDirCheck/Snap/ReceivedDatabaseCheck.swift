internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import SnapFormat

/// Compares the database with those that the member has received from a leader (S5).
///
/// To install one, etcd renames the `.snap.db` file, and closes the old database with the new
/// consistent index. A power cut can undo the rename. The old database then seems to be up to date.
///
/// > Source: formats.md §3.2.
struct ReceivedDatabaseCheck {
  let fileSystem: any FileSystem
  let layout: DataDirLayout
  let backend: BackendFacts

  /// Returns a finding for each received database that has writes which the member has skipped.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(1), unless a `.snap.db` file is left that the WAL has recorded
  func findings(_ snap: SnapReport, _ wal: WALReport) throws -> [Finding] {
    try snap.files.compactMap { file in
      guard case .databaseSnapshot(let index) = file.kind, let folder = layout.snap?.path,
        let applied = backend.consistentIndex, applied >= index,
        layout.database == layout.lockedDatabase,
        wal.snapshots.contains(where: { $0.snapshot.index == index }),
        let revision = try missingRevision(of: folder + "/" + file.name, applied: applied)
      else { return nil }
      return Finding(
        .receivedDatabaseUnused,
        at: snap.place(file),
        observed:
          "\(backend.file) is at entry \(applied), and lacks revision \(revision) of this file",
        expected: "this file in the place of \(backend.file)"
      )
    }
  }

  /// Returns a revision of a received database that the member must have, and has not.
  private func missingRevision(of path: String, applied: UInt64) throws -> Int64? {
    guard let own = layout.database?.path, let received = try lastRow(at: path, in: 0 ... .max),
      let index = received.index
    else { return nil }
    // The file may be ahead of its name, and each entry makes at most one revision.
    let sure = received.revision - Int64(clamping: index - min(index, applied))
    if backend.revision < sure { return sure }
    if sure <= backend.scheduledCompactRevision ?? 0 {
      // A compaction keeps the last row of a key, or none. One difference may be a flipped bit.
      let theirs = try lastRevisions(at: path, through: sure)
      guard !theirs.isEmpty, let compacted = try rows(at: path)?.compactRevision else { return nil }
      let missed = try lastRevisions(at: own, through: sure).compactMap { key, revision in
        guard let other = theirs[key] else { return revision > compacted ? revision : nil }
        return other == revision ? nil : other
      }
      return missed.count > 1 ? missed.max() : nil
    }
    // A member that has served since then has other writes at these revisions.
    guard let theirs = try lastRow(at: path, in: sure...sure),
      let ours = try lastRow(at: own, in: sure...sure)
    else { return nil }
    return ours.bytes == theirs.bytes ? nil : sure
  }

  /// Reads the last row of some revisions; nil if there is none, or if the file is damaged or gone.
  private func lastRow(at path: String, in revisions: ClosedRange<Int64>) throws -> (
    revision: Int64, bytes: [UInt8], index: UInt64?
  )? {
    guard var rows = try rows(at: path) else { return nil }
    var last: (revision: Int64, bytes: [UInt8])?
    try rows.forEach(from: revisions.lowerBound, progress: SilentProgress()) { row, value in
      if revisions.contains(row.main) { last = (row.main, value.array()) }
      return row.main <= revisions.upperBound
    }
    guard let last, rows.damage.isEmpty else { return nil }
    return (last.revision, last.bytes, rows.consistentIndex)
  }

  /// Returns the last revision of each key by its hash; none if the file is damaged or gone.
  private func lastRevisions(at path: String, through last: Int64) throws -> [UInt64: Int64] {
    guard var rows = try rows(at: path) else { return [:] }
    var revisions: [UInt64: Int64] = [:]
    try rows.forEach(from: 0, progress: SilentProgress()) { row, value in
      if row.main <= last { revisions[value.extracting(row.view.key).tableHash] = row.main }
      return row.main <= last
    }
    return rows.damage.isEmpty ? revisions : [:]
  }

  private func rows(at path: String) throws -> RowStream? {
    guard try fileSystem.exists(path) else { return nil }
    do {
      return try RowStream(BoltBrowser(file: try fileSystem.open(path), path: path))
    } catch is BoltBrowserError {
      return nil
    }
  }
}
