internal import ByteCoding
internal import DataDirReading
internal import Findings
internal import SnapFormat

/// S7: the files that etcd ignores or deletes, and whether they have writes that the member lacks.
///
/// A defragmentation copies the database into `db.tmp.*` and renames that file; a member that gets
/// a snapshot does the same with a `.snap.db` file. A power cut can undo either rename.
///
/// > Source: formats.md §3.2; upstream `server/storage/backend/backend.go`, `defrag`.
extension SnapAudit {
  mutating func checkLeftover(_ file: SnapFileReport) {
    if let finding = findingOfLaterWrites(in: file) { return report.findings.append(finding) }
    if file.kind == .defragmentation, file.reach?.index == nil, file.byteCount > 0 {
      report.unproven.append(
        "that \(shown(report.path(file.name))) has no later writes: it is incomplete or damaged"
      )
    }
    guard let (what, consequence) = leftover(file) else { return }
    report.findings.append(
      Finding(
        .leftover,
        at: report.place(file),
        observed: "\(what), \(file.byteCount) bytes",
        expected: "nothing",
        consequence: consequence
      )
    )
  }

  private func leftover(_ file: SnapFileReport) -> (what: String, consequence: String?)? {
    switch file.kind {
    case .defragmentation:
      return ("a defragmentation that did not finish", "the next start deletes it")
    case .reception:
      return ("a database from another member that was not installed", "the next start deletes it")
    case .broken: return ("a snapshot that a server could not load", nil)
    case .databaseSnapshot(let index):
      guard index != report.loaded?.index else { return nil }
      return ("a database from another member, of index \(index), which no snapshot needs", nil)
    case .snapshot, .unnumberedSnapshot, .database, .other: return nil
    }
  }

  /// Returns the finding for a database that is ahead of both the WAL and the member's database.
  private func findingOfLaterWrites(in file: SnapFileReport) -> Finding? {
    let reached = max(backend?.consistentIndex ?? 0, wal?.lastValidIndex ?? 0)
    let expected = "at most entry \(reached), the last of the WAL and the database"
    if case .databaseSnapshot(let index) = file.kind, index > reached,
      index != report.loaded?.index
    {
      // The member has acknowledged none of these entries, and a leader sends them again.
      return Finding(
        .laterDatabase,
        at: report.place(file),
        observed: "a database from another member, of index \(index)",
        expected: expected,
        severity: .notice,
        consequence: "etcd ignores it, but it has later writes than the WAL and the database: keep "
          + "it until the member has caught up; `assay repair --alone` uses it"
      )
    }
    guard wal != nil || backend != nil, let index = lowestIndex(of: file), index > reached else {
      return nil
    }
    var place = report.place(file)
    place.index = index
    return Finding(
      .laterDatabase,
      at: place,
      observed: "the database of a defragmentation, which has applied entry \(index)",
      expected: expected
    )
  }

  /// Returns an entry that the output of a defragmentation has applied; nil if none is known.
  private func lowestIndex(of file: SnapFileReport) -> UInt64? {
    guard let reach = file.reach else { return nil }
    if let index = reach.index { return index }
    // Without its consistent index, the rows tell: each entry makes at most one revision.
    guard let backend, backend.isWhole, let applied = backend.consistentIndex,
      reach.revision > backend.revision
    else { return nil }
    let sum = applied.addingReportingOverflow(UInt64(reach.revision - backend.revision))
    return sum.overflow ? .max : sum.partialValue
  }
}
