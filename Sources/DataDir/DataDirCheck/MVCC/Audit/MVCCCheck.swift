internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
package import Findings
internal import SchemaFormat

/// Result of the checks of bucket `key`.
package struct MVCCResult: Sendable {
  /// Findings.
  package var findings: [Finding] = []
  /// What could not be proven.
  package var unproven: [String] = []
  /// Compact revision as etcd would restore it; nil if never compacted.
  package var compactRevision: Int64?
  /// HashKV at the current revision, by the rules of the server that wrote last.
  package var hashKV: UInt32 = 0
  /// The revisions, keys and rows in one line of text.
  package var summaryLine = ""
}

/// Checks the rows against bucket `meta` and the log (M7, M9, M10 and a part of B8).
package struct MVCCCheck {
  let backend: BackendFacts
  let rows: AuditedRows
  let wal: WALReport?
  var result = MVCCResult()

  /// Prepares the checks.
  package init(backend: BackendFacts, rows: AuditedRows, wal: WALReport?) {
    self.backend = backend
    self.rows = rows
    self.wal = wal
  }

  /// Runs every check.
  package consuming func run() -> MVCCResult {
    result.findings = rows.findings
    if rows.isBoundaryKnown {
      result.compactRevision = rows.boundary > 0 ? rows.boundary : nil
    } else {
      result.unproven.append("that no row is missing: the marks of the last compaction are lost")
    }
    checkMarks()
    checkHash()
    checkNewerOrphans()
    checkRevisionAgainstLog()
    checkLastWrites()
    checkCompactions()
    summarize()
    return result
  }

  private mutating func add(
    _ problem: Problem,
    _ place: Place,
    observed: String,
    expected: String
  ) {
    result.findings.append(Finding(problem, at: place, observed: observed, expected: expected))
  }

  private mutating func summarize() {
    let revision = backend.revision
    let compacted = result.compactRevision.map { ", compacted at \($0)" } ?? ""
    result.summaryLine =
      "revision \(revision)\(compacted), \(grouped(backend.keyCount)) keys,"
      + " \(grouped(rows.rowCount)) rows" + (backend.isWhole ? ", hash \(result.hashKV)" : "")
  }

  /// M7: the compaction marks decode and do not contradict each other.
  private mutating func checkMarks() {
    for key in [MetaKey.finishedCompactRev, .scheduledCompactRev] {
      guard let pair = backend.meta(key) else { continue }
      do throws(RevisionKeyError) {
        guard try RevisionKey(parsing: pair.value.rawSpan).isTombstone else { continue }
        addMark(pair, "a tombstone's revision")
      } catch {
        addMark(pair, error.message)
      }
    }
    let finished = backend.finishedCompactRevision ?? 0
    let scheduled = backend.scheduledCompactRevision ?? 0
    if isBumped(to: scheduled, below: finished) {
      result.unproven.append(
        "compact revision \(finished): it is from before a restore that bumped to \(scheduled)"
      )
    } else if isBeyondRows(finished: finished, scheduled: scheduled) {
      if finished > scheduled { result.findings.removeAll { $0.problem == .compactionRest } }
      add(
        .compactionBeyondRows,
        Place(file: backend.file, bucket: EtcdBucket.meta.rawValue),
        observed: "finished \(finished), scheduled \(scheduled)",
        expected: "both at or below \(rows.lastRevision?.main ?? 1), the revision of the last row"
      )
    } else if finished > scheduled {
      add(
        .compactionOrder,
        Place(file: backend.file, bucket: EtcdBucket.meta.rawValue),
        observed: "finished \(finished), scheduled \(scheduled)",
        expected: "finished at or below scheduled"
      )
    } else if scheduled > finished {
      add(
        .compactionPending,
        Place(file: backend.file, bucket: EtcdBucket.meta.rawValue),
        observed: "finished \(finished), scheduled \(scheduled)",
        expected: "both equal"
      )
    }
  }

  private mutating func addMark(_ pair: BucketPair, _ observed: String) {
    add(.compactionMark, place(pair), observed: observed, expected: "a revision of 17 bytes")
  }

  private func place(_ pair: BucketPair) -> Place {
    Place(
      file: backend.file,
      page: pair.page,
      bucket: EtcdBucket.meta.rawValue,
      key: .text(pair.key)
    )
  }

  /// M9: HashKV is the same by the old and the new rules.
  private mutating func checkHash() {
    let (old, new) = rows.hashKV
    result.hashKV = (backend.schemaVersion?.minor ?? 5) >= 6 ? new : old
    guard old != new else { return }
    add(
      .hashRules,
      Place(file: backend.file, bucket: EtcdBucket.key.rawValue),
      observed: "\(old) up to 3.4.33 and 3.5.15, \(new) in later releases",
      expected: "one hash"
    )
  }

  /// B8: the log explains rows above the last revision in free pages.
  private mutating func checkNewerOrphans() {
    guard let first = backend.newerOrphans.first else { return }
    let last = backend.newerOrphans.reduce(first.last) { max($0, $1.last) }
    let rowCount = backend.newerOrphans.reduce(0) { $0 + $1.rowCount }
    let observed =
      "\(rowCount) rows up to revision \(last) on \(backend.newerOrphans.count) free pages"
    let place = Place(file: backend.file, page: first.page, bucket: EtcdBucket.key.rawValue)
    // Every entry raises the revision by at most one.
    let missing = UInt64(clamping: last - backend.revision)
    if let wal, let lastIndex = wal.lastIndex, let index = backend.consistentIndex {
      let ahead = lastIndex > index ? lastIndex - index : 0
      guard ahead < missing else { return }
      if !backend.mayHaveRowsOfSender(wal) {
        return add(
          .orphanRows,
          place,
          observed: observed,
          expected: "none above revision \(backend.revision), because the WAL has only \(ahead) "
            + "entries after the consistent index"
        )
      }
    }
    // Without a log, a tree has probably lost rows if more rows are outside it than in it.
    result.findings.append(
      Finding(
        .uncommittedRows,
        at: place,
        observed: observed,
        expected: "none above revision \(backend.revision)",
        severity: rowCount > rows.rowCount ? .warning : nil,
        consequence: rowCount > rows.rowCount
          ? "more rows are outside the tree than in it: the tree may have lost a part" : nil
      )
    )
  }

  /// M10: the revision is not higher than the entries of a complete log allow.
  private mutating func checkRevisionAgainstLog() {
    guard let wal, let index = backend.consistentIndex else { return }
    guard let last = rows.lastRevision?.main, wal.isWhole, wal.beginsWithoutDatabase,
      let lastIndex = wal.lastIndex, lastIndex >= index
    else {
      result.unproven.append(
        "the number of revisions: the WAL does not have every entry since the first"
      )
      return
    }
    let highest = Int64(clamping: wal.mutationCount) + 1
    if last > highest {
      add(
        .revisionAboveLog,
        Place(file: backend.file, index: index, revision: Place.Row(Revision(main: last))),
        observed: "revision \(last)",
        expected:
          "at most \(highest): \(counted(wal.mutationCount, "entry")) up to \(index) may change keys"
      )
    }
    checkLowestRevision(wal, index)
  }

  /// M10: the revision is not lower than the puts that nothing can have refused require.
  private mutating func checkLowestRevision(_ wal: WALReport, _ index: UInt64) {
    guard !wal.hasOverwrites,
      !wal.keptEntries.contains(where: { $0.index <= index && $0.mayRefusePuts })
    else { return }
    let lowest = Int64(clamping: wal.certainPutCount) + 1
    guard backend.revision < lowest else { return }
    add(
      .revisionBelowLog,
      Place(
        file: backend.file,
        index: index,
        revision: Place.Row(Revision(main: backend.revision))
      ),
      observed: "revision \(backend.revision)",
      expected:
        "at least \(lowest): \(wal.certainPutCount) puts up to \(index) must have changed a key"
    )
  }
}

extension BackendFacts {
  /// Whether newer rows on free pages may have come with a snapshot from another server.
  ///
  /// They are explained until the member has applied as many entries after the snapshot.
  package func mayHaveRowsOfSender(_ wal: WALReport) -> Bool {
    let (index, arrival) = (consistentIndex ?? 0, wal.arrivalIndex)
    let missing = UInt64(clamping: (newerOrphans.map(\.last).max() ?? revision) - revision)
    return index < arrival || index - arrival < missing && arrival > 0
  }
}

extension WALReport {
  /// Index of the snapshot that the database came from, sent by a leader or restored; 0 for none.
  fileprivate var arrivalIndex: UInt64 {
    let indexes = snapshots.map(\.snapshot.index)
    guard let firstIndex else { return indexes.last ?? 0 }
    if isRestored { return indexes.first { $0 > 0 } ?? 0 }
    // After a snapshot from a leader, the entries begin at the next index.
    return firstIndex > 1 && indexes.contains(firstIndex - 1) ? firstIndex - 1 : 0
  }
}

extension LoggedEntry {
  /// Whether puts after this entry may be refused, because of an alarm or a missing permission.
  fileprivate var mayRefusePuts: Bool {
    switch payload.kind {
    case .alarm, .authEnable: true
    case _: false
    }
  }
}
