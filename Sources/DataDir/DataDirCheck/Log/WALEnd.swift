internal import DataDirReading

/// How a WAL ends, and so what may be missing after its last entry.
///
/// etcd reserves 64,000,000 bytes for the last segment. So a power cut leaves zeros after the last
/// write, and a file without them was cut by something else, such as a copy that broke off.
///
/// > Source: formats.md §2.2, §2.8, §2.14.
package enum WALEnd: Equatable, Sendable {
  /// Nothing is missing.
  case shown
  /// One write is unfinished; no client was told that it had succeeded.
  case torn
  /// The last records are damaged; what fits into their bytes may be missing.
  case afterHole
  /// The file was truncated; any number of entries may be missing.
  case cut
  /// The same, and etcd has gone on from there since.
  case cutEarlier
  /// The disk has lost any number of entries, and so perhaps the newest pages of the database.
  case lost

  /// What the last segment has after its last write.
  package enum Rest: String, CaseIterable, Sendable {
    /// Preallocated zeros; also used if the last write has just filled the segment.
    case zeros
    /// No zeros, but a `.broken` copy shows that etcd's own repair truncated the file.
    case shortened
    /// No zeros, and the file is shorter than the preallocated size: it was truncated.
    case short
    /// No zeros, because the segment is full: the next segment should exist.
    case full
  }

  /// The state of the last write.
  package enum LastWrite: CaseIterable, Sendable {
    /// All its records are intact.
    case complete
    /// A power cut can explain what it lacks.
    case unfinished
    /// It is corrupt: a power cut cannot explain the damage.
    case damaged
  }

  /// A row of the table; nil matches any value.
  private typealias Row = (
    rest: [Rest], lastWrite: [LastWrite]?, wasResumed: Bool?, isBehind: Bool?, end: WALEnd
  )

  private static let table: [Row] = [
    // rest, last write, resumed after a cut, behind another file
    ([.short, .full], nil, nil, nil, .cut),
    ([.zeros, .shortened], [.complete], false, false, .shown),
    ([.zeros, .shortened], [.unfinished], false, false, .torn),
    ([.zeros, .shortened], [.damaged], false, nil, .afterHole),
    ([.zeros], [.complete, .unfinished], false, true, .lost),
    ([.shortened], [.complete, .unfinished], false, true, .cut),
    ([.zeros, .shortened], nil, true, nil, .cutEarlier),
  ]

  /// Looks an end up in the table.
  ///
  /// - Parameters:
  ///   - rest: What follows the last write.
  ///   - lastWrite: Its state.
  ///   - wasResumed: Whether etcd has gone on from a truncation.
  ///   - isBehind: Whether another file of the member shows a later entry.
  /// - Precondition: Exactly one row matches; `WALEndTests` tries all arguments.
  package init(_ rest: Rest, _ lastWrite: LastWrite, wasResumed: Bool, isBehind: Bool) {
    let rows = Self.table.filter { row in
      row.rest.contains(rest) && row.lastWrite?.contains(lastWrite) != false
        && row.wasResumed ?? wasResumed == wasResumed && row.isBehind ?? isBehind == isBehind
    }
    precondition(rows.count == 1, "\(rows.count) rows match \(rest), \(lastWrite)")
    self = rows[0].end
  }

  /// Whether the WAL has every entry that its member has acknowledged, up to any earlier holes.
  package var isKnown: Bool { self == .shown || self == .torn }

  /// Whether the file was truncated, now or before etcd went on.
  package var isTruncated: Bool { self == .cut || self == .cutEarlier }
}

extension WALReport {
  /// Returns how it ends.
  func end(isBehind: Bool) -> WALEnd {
    let lastWrite: WALEnd.LastWrite =
      switch tail {
      case .torn: .unfinished
      case .corrupt(let file, let offset):
        isBehind && mayHaveLostTail(at: offset, of: file) ? .unfinished : .damaged
      case .clean: entries.endsInHole ? .damaged : .complete
      }
    return WALEnd(rest, lastWrite, wasResumed: resumedIndex != nil, isBehind: isBehind)
  }

  /// Whether the corrupt tail may be a zeroed one, which can hide any number of records.
  ///
  /// The check cannot rule that out if the segment has no valid record, or has earlier damage.
  private func mayHaveLostTail(at offset: Int, of file: String) -> Bool {
    segments.last?.recordCount == 0 || soundPart?.file == file && soundPart?.offset != offset
  }
}
