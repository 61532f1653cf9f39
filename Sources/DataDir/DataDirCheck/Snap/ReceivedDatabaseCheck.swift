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
/// In 3.8 nothing syncs the folder before that, so the file can even have its temporary name again.
///
/// > Source: formats.md §3.2.
struct ReceivedDatabaseCheck {
  let fileSystem: any FileSystem
  let layout: DataDirLayout
  let backend: BackendFacts

  /// What a comparison shows.
  private enum Outcome {
    /// The member has the writes of the file.
    case holds
    /// It must have this revision, and has not.
    case lacks(Int64)
    /// What can be read of the file shows no difference, but the rest may.
    case unknown
  }

  /// The rows that were asked for, as far as they can be read.
  private struct Read<Rows> {
    var rows: Rows
    var isDamaged: Bool
  }

  private typealias Row = (at: Revision, bytes: [UInt8])

  /// Returns a finding for each received database that has, or may have, writes that were skipped.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(1), unless a received file is left that the WAL has recorded
  func findings(_ snap: SnapReport, _ wal: WALReport) throws -> [Finding] {
    try snap.files.compactMap { file in
      guard let folder = layout.snap?.path, let index = try index(of: file, in: folder),
        let applied = backend.consistentIndex, applied >= index,
        let own = layout.database, own == layout.lockedDatabase,
        wal.snapshots.contains(where: { $0.snapshot.index == index })
      else { return nil }
      switch try compare(own.path, with: folder + "/" + file.name, applied: applied) {
      case .holds: return nil
      case .lacks(let revision):
        return Finding(
          .receivedDatabaseUnused,
          at: snap.place(file),
          observed:
            "\(backend.file) is at entry \(applied), and lacks revision \(revision) of this file",
          expected: "this file in the place of \(backend.file)"
        )
      // An interrupted transfer leaves such a file on a healthy member.
      case .unknown where file.kind == .reception: return nil
      case .unknown:
        return Finding(
          .receivedDatabaseUnreadable,
          at: snap.place(file),
          observed: "a damaged database of index \(index), which was not renamed",
          expected: "this file in the place of \(backend.file), or rows that show it is not needed"
        )
      }
    }
  }

  /// Returns the index of a received database; nil for another file, or if nothing shows it.
  private func index(of file: SnapFileReport, in folder: String) throws -> UInt64? {
    switch file.kind {
    case .databaseSnapshot(let index): index
    case .reception: try rows(at: folder + "/" + file.name)?.consistentIndex
    case _: nil
    }
  }

  private func compare(_ own: String, with path: String, applied: UInt64) throws -> Outcome {
    // A running server may have purged the file.
    guard try fileSystem.exists(path) else { return .holds }
    guard let stream = try rows(at: path), let index = stream.consistentIndex else {
      return .unknown
    }
    let last = try lastRow(at: path, through: Revision(main: .max, sub: .max))
    let rest: Outcome = last.isDamaged ? .unknown : .holds
    guard let received = last.rows else { return rest }
    // The file may be ahead of its name, and each entry makes at most one revision.
    let sure = received.at.main - Int64(clamping: index - min(index, applied))
    if backend.revision < sure { return .lacks(sure) }
    if sure <= backend.scheduledCompactRevision ?? 0 {
      let missed = try missedRevisions(own, path, through: sure, compacted: stream.compactRevision)
      // One difference may be a flipped bit.
      return missed.count > 1 ? .lacks(missed.max() ?? sure) : rest
    }
    // A member that has served since then has other writes at these revisions.
    guard let theirs = try lastRow(at: path, through: Revision(main: sure, sub: .max)).rows,
      let ours = try lastRow(at: own, from: theirs.at.main, through: theirs.at).rows,
      ours.at == theirs.at, ours.bytes != theirs.bytes
    else { return rest }
    return .lacks(theirs.at.main)
  }

  /// Returns the revisions in which a compacted database differs from a received one.
  ///
  /// A compaction keeps the last row of a key, or none.
  private func missedRevisions(
    _ own: String,
    _ path: String,
    through last: Int64,
    compacted: Int64
  ) throws -> [Int64] {
    let theirs = try lastRevisions(at: path, through: last)
    let ours = try lastRevisions(at: own, through: last)
    guard !theirs.rows.isEmpty, !ours.isDamaged else { return [] }
    return ours.rows.compactMap { key, revision in
      // Damage can hide rows of the received database, but it adds none.
      if theirs.isDamaged { return theirs.rows[key].flatMap { $0 > revision ? $0 : nil } }
      guard let other = theirs.rows[key] else { return revision > compacted ? revision : nil }
      return other == revision ? nil : other
    }
  }

  /// Reads the last row up to a revision; pages below a main revision are skipped.
  private func lastRow(at path: String, from first: Int64 = 0, through end: Revision) throws
    -> Read<Row?>
  {
    guard var rows = try rows(at: path) else { return Read(rows: nil, isDamaged: true) }
    var last: Row?
    try rows.forEach(from: first, progress: SilentProgress()) { row, value in
      if row.at.revision <= end { last = (row.at.revision, value.array()) }
      return row.at.revision <= end
    }
    return Read(rows: last, isDamaged: !rows.damage.isEmpty)
  }

  /// Returns the last revision of each key by its hash.
  private func lastRevisions(at path: String, through last: Int64) throws -> Read<[UInt64: Int64]> {
    guard var rows = try rows(at: path) else { return Read(rows: [:], isDamaged: true) }
    var revisions: [UInt64: Int64] = [:]
    try rows.forEach(from: 0, progress: SilentProgress()) { row, value in
      if row.main <= last { revisions[value.extracting(row.view.key).tableHash] = row.main }
      return row.main <= last
    }
    return Read(rows: revisions, isDamaged: !rows.damage.isEmpty)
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
