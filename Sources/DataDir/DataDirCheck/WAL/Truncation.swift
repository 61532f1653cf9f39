internal import ByteCoding
internal import DataDirReading
package import Findings
internal import WALFormat

/// W8: the findings about a WAL that was truncated.
package enum Truncation {
  /// Returns the finding for a WAL whose end is cut, now or before etcd went on; otherwise nil.
  package static func finding(of wal: WALReport) -> Finding? {
    guard let last = wal.segments.last else { return nil }
    let file = wal.path(of: last)
    guard wal.rest == .short || wal.rest == .full else {
      return wal.resumedIndex.map { index in
        Finding(
          .truncatedEarlier,
          at: Place(file: wal.directory, index: index),
          observed: "a segment without its reserve, to which etcd has appended",
          expected: "zeros after the last record, in the segment or in its `.broken` copy"
        )
      }
    }
    let (size, reserve) = (grouped(last.byteCount), grouped(SegmentEncoder.segmentByteCount))
    return Finding(
      .truncated,
      at: Place(file: file, offset: last.byteCount, index: wal.lastIndex),
      observed: wal.rest == .full
        ? "the last segment is full, with \(size) bytes"
        : "the last segment ends after \(size) of \(reserve) bytes",
      expected: wal.rest == .full ? "a later segment" : "zeros after the last record",
      consequence: wal.rest == .full
        ? "unless etcd was killed as it began the next segment, newer segments are missing, and "
          + "etcd starts without their writes; look for them" : nil
    )
  }

  /// Adds that finding to the report on a directory.
  package static func add(to report: inout TargetReport) {
    guard var wal = report.parts?.wal,
      !report.findings.contains(where: { $0.problem == .segmentOfOtherFormat })
    else { return }
    // A running server is about to begin the next segment, or has gone on from the cut.
    if report.isRunning, wal.rest == .full { wal.rest = .zeros }
    if report.isRunning, wal.rest == .short {
      wal.rest = .shortened
      wal.resumedIndex = wal.resumedIndex ?? wal.startIndex(before: .max) ?? 0
    }
    report.parts?.wal = wal
    report.add([finding(of: wal)].compactMap { $0 })
  }

  /// Explains the differences between database and WAL, if etcd has run on a truncated WAL.
  ///
  /// The database then had entries that the WAL had lost. etcd has given their indexes to new
  /// entries, and has skipped these as applied already, so their clients got no answer:
  ///
  ///     database    1 ......... 50  51 ... 60    61 ... 70
  ///     WAL         1 ......... 50  skipped      61 ... 70
  ///
  /// Differences in the skipped entries are no damage of the database. Earlier ones still are.
  package static func explainDifferences(in report: inout TargetReport) {
    guard let parts = report.parts, let wal = parts.wal, !parts.needsOthers,
      report.logEnd?.isTruncated == true,
      let backend = parts.backend, backend.isWhole, let applied = backend.consistentIndex
    else { return }
    let differences = report.findings.filter(\.comparesRowsWithLog)
    // Without a replay, the entry of a missing write is only estimated. And a compacted row may have
    // been replaced by an entry that was cut off.
    let first = differences.filter { finding in
      let isCompacted =
        finding.place.revision?.main ?? .max <= backend.scheduledCompactRevision ?? 0
      return finding.problem != .lastWritesMissing && !(finding.problem == .rowLost && isCompacted)
    }.compactMap(\.place.index).min()
    // If not even the first row is from this WAL, the cut may have taken all of the first run.
    let term: UInt64 = differences.contains { $0.place.revision?.main == 2 } ? 2 : 3
    // One changed value is damage, and no sign of other entries.
    guard differences.contains(where: { $0.problem != .rowChanged }),
      let cut = wal.resumedIndex ?? wal.startIndex(before: first ?? applied, fromTerm: term),
      cut < min(first ?? .max, applied, wal.lastValidIndex),
      !report.findings.contains(where: { $0.concernsDatabase && !$0.comparesRowsWithLog })
    else { return }
    let skipped = cut + 1...min(applied, wal.lastValidIndex)
    report.parts?.wal?.skippedIndexes = skipped
    report.remove { $0.comparesRowsWithLog || $0.isOne(of: [.truncated, .truncatedEarlier]) }
    report.add([
      Finding(
        .ranOnTruncatedLog,
        at: Place(file: wal.directory, index: cut),
        observed: "a database with other entries than the WAL has after entry \(cut)",
        expected: "the same entries in both"
      )
    ])
  }
}

extension WALReport {
  /// Returns the last entry before the last restart up to an index; nil if the WAL shows none.
  ///
  /// The only voter begins a term at each start. Term 1 has the founders, and term 2 the first run.
  fileprivate func startIndex(before index: UInt64, fromTerm term: UInt64 = 3) -> UInt64? {
    termRuns.dropFirst().last { $0.firstIndex <= index && $0.term >= term }.map {
      $0.firstIndex - 1
    }
  }
}

extension Finding {
  /// Whether it says that the database is not what the entries of the WAL make.
  fileprivate var comparesRowsWithLog: Bool {
    severity > .notice
      && (has(.foundByReplay) || has(.rowsBeyondLog)
        || isOne(of: [.lastWritesMissing, .revisionBelowLog, .writesSkipped, .indexTerm]))
  }
}
