internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import SnapFormat

/// Checks the snapshot files, also against the log and the database.
///
/// A server up to 3.6 collects the committed snapshot records of its log and loads the newest
/// `.snap` file that has such a record. It renames files that it cannot load. 3.7 still writes the
/// files, but starts from the last committed record.
///
/// A `.snap` file is written in place, before its record, so after a crash the newest one may be
/// torn or without a record. If a leader sent the snapshot, its commit index is written after both.
///
/// > Source: formats.md §3.1, §3.2, §2.12; upstream `server/etcdserver/bootstrap.go`.
package struct SnapAudit {
  var report: SnapReport
  let wal: WALReport?
  let backend: BackendFacts?
  /// Whether the release of the directory reads `.snap` files; nil if the release is not known.
  let readsFiles: Bool?
  /// Name of the file that a server up to 3.6 tries first.
  let newestName: String?

  /// Prepares the checks; `wal` and `backend` are nil if they could not be read.
  package init(_ report: SnapReport, wal: WALReport?, backend: BackendFacts?) {
    self.report = report
    self.wal = wal
    self.backend = backend
    newestName = report.candidates.first?.name
    readsFiles = (backend?.schemaVersion).map { $0.minor < 7 }
  }

  /// Runs every check.
  ///
  /// - Returns: The report with the findings, what is unproven, and the snapshot that a server
  ///   would load.
  package consuming func run() -> SnapReport {
    report.loaded = chooseLoaded()
    for file in report.files where file.isSnapshot { checkFile(file) }
    if let finding = restoreFinding { report.findings.append(finding) } else { checkNewestRecord() }
    checkCoverage()
    checkDatabase()
    for file in report.files { checkLeftover(file) }
    report.findings = report.findings.ordered { $0.place.file ?? "" < $1.place.file ?? "" }
    return report
  }

  // MARK: What a server would load

  /// The committed snapshot records, in file order; a server uses only these.
  private var validRecords: [LoggedSnapshot] {
    guard let wal else { return [] }
    let commit = wal.hardState?.commit ?? 0
    return wal.snapshots.filter { $0.snapshot.index <= commit }
  }

  private func hasRecord(_ metadata: SnapshotMetadata, in records: [LoggedSnapshot]) -> Bool {
    records.contains {
      $0.snapshot.index == metadata.index && $0.snapshot.term == metadata.term
    }
  }

  private func chooseLoaded() -> LoadedSnapshot? {
    guard wal != nil else { return nil }
    let records = validRecords
    // In etcd 3.4 a snapshot record has no ConfState, so read the members from the first entries.
    let needsEntries = wal?.firstIndex == 1 && records.last?.snapshot.confState == nil
    let usesRecord =
      readsFiles == false || readsFiles == nil && report.candidates.isEmpty && !needsEntries
    if usesRecord {
      guard let last = records.last?.snapshot, last.index > 0 else { return nil }
      return LoadedSnapshot(index: last.index, term: last.term, confState: last.confState)
    }
    for file in report.candidates {
      guard let metadata = file.metadata, hasRecord(metadata, in: records) else { continue }
      return LoadedSnapshot(
        index: metadata.index,
        term: metadata.term,
        confState: metadata.confState,
        file: file.name,
        membership: file.store?.membership
      )
    }
    return nil
  }

  /// Whether the log has every entry after an index.
  private func logCovers(_ index: UInt64) -> Bool {
    guard let first = wal?.firstIndex else { return true }
    return first <= 1 || first - 1 <= index
  }

  var startIsCovered: Bool { logCovers(report.loaded?.index ?? 0) }

  // MARK: The log's records

  /// The error for a restored WAL without a usable snapshot file; otherwise nil.
  ///
  /// Such a leader still has entry 1, so it sends a new member the entries and not its database.
  private var restoreFinding: Finding? {
    guard readsFiles != false, let wal, let index = wal.restorePoint, wal.firstIndex == 1,
      report.loaded?.file == nil, validRecords.contains(where: { $0.snapshot.index == index })
    else { return nil }
    return Finding(
      .restoreUncovered,
      at: Place(file: report.path(SnapName.snapshotFile(term: 1, index: index)), index: index),
      observed: "no snapshot file that etcd can load",
      expected: "the one of the restore, or a later one"
    )
  }

  private mutating func checkNewestRecord() {
    guard readsFiles != false, let wal,
      let newest = validRecords.max(by: { $0.snapshot.index < $1.snapshot.index }),
      newest.snapshot.index > 0
    else { return }
    let (term, index) = (newest.snapshot.term, newest.snapshot.index)
    let name = SnapName.snapshotFile(term: term, index: index)
    let isThere = report.files.contains { file in
      file.name == name || (file.metadata?.index == index && file.metadata?.term == term)
    }
    guard !isThere else { return }
    guard readsFiles == true else {
      report.unproven.append(
        "whether the snapshot of index \(index) should have a .snap file: the version is not known"
      )
      return
    }
    let isBroken = report.files.contains { $0.name == name + ".broken" }
    report.findings.append(
      Finding(
        .snapshotFileMissing,
        at: Place(file: wal.directory + "/" + newest.file, offset: newest.offset, index: index),
        observed: isBroken ? "only \(name).broken" : "no file \(name)",
        expected: "\(report.path(name))",
        severity: startIsCovered ? .warning : .error,
        consequence: startIsCovered
          ? nil : "etcd refuses to start: the WAL does not reach back to an older snapshot"
      )
    )
  }

  private mutating func checkCoverage() {
    guard let wal, !report.findings.contains(where: { $0.severity == .error }) else { return }
    guard !startIsCovered, let first = wal.firstIndex else {
      // The log has the entries, but a server finds them only if the segments have the right names.
      let finding = wal.segmentFinding(snapshotIndex: report.loaded?.index ?? 0)
      report.findings += [finding].compactMap { $0 }
      return
    }
    let start = report.loaded.map { "snapshot \($0.index)" } ?? "no snapshot"
    report.findings.append(
      Finding(
        .logUncovered,
        at: Place(file: wal.directory, index: first),
        observed: "first entry \(first), etcd would start from \(start)",
        expected: "an entry \((report.loaded?.index ?? 0) + 1) or a snapshot of index \(first - 1)"
      )
    )
  }

  // MARK: The database

  private mutating func checkDatabase() {
    guard let loaded = report.loaded, let backend else { return }
    // C1 reports an index that is absent or malformed.
    guard let index = backend.consistentIndex, index < loaded.index else { return }
    let name = SnapName.databaseSnapshotFile(index: loaded.index)
    if report.hasDatabaseSnapshot(index: loaded.index) {
      report.unproven.append(
        "\(report.path(name)), which at the next start replaces \(backend.file)"
      )
      return
    }
    report.findings.append(
      Finding(
        .databaseBehindSnapshot,
        at: Place(file: backend.file, bucket: "meta", index: index),
        observed: "consistent index \(index), snapshot index \(loaded.index), no \(name)",
        expected: "a consistent index of at least \(loaded.index)"
      )
    )
  }
}
