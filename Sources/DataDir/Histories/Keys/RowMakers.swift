internal import ByteCoding
package import DataDirCheck

/// Tells by a log which of two databases has the right row at a revision.
///
/// The rows that both have tie entries to revisions. That leaves few entries which can have made the
/// revision in question.
package struct RowMakers {
  /// What the log shows about a row.
  package enum Evidence: Equatable, Sendable {
    /// The entry with this index writes it.
    case made(by: UInt64)
    /// The log has all entries that can have made its revision, and none writes it.
    case refuted
    /// The log does not show it.
    case unknown
  }

  private let log: KnownLog
  private var match: EntryMatch

  /// Matches the entries of a source with the rows that two databases have in common.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and writes
  package init(log source: SourceReader, _ one: SourceReader, _ other: SourceReader) throws {
    log = try KnownLog([source], [one, other].map(HistorySource.init))
    match = EntryMatch(log, marks: [])
    let theirs = try other.rows()
    match.tie(
      try one.rows().rows.lazy.filter { row in
        theirs.copies(at: row.revision).contains { $0.sum.isEqual(to: row.sum) }
      },
      to: log
    )
    let tied = match
    for entry in try source.log().entries where entry.isCertainPut {
      let step = match.stepCount(through: entry.index) - 1
      if log.unrefused.holds(entry.index) { match.decide(step, hasEffect: true) }
    }
    match.propagate()
    if match.isContradictory { match = tied }
  }

  /// Returns what the log shows about a row.
  package func evidence(for row: HashedRow) -> Evidence {
    guard !match.isContradictory else { return .unknown }
    let steps = match.steps[match.steps(around: row.sum.main)]
    var isOpen = steps.isEmpty
    for step in steps where step.hasEffect != false {
      for write in log.writes[step.writes] {
        if write.content == row.content, write.kind != .update { return .made(by: write.index) }
        let isWide = write.kind == .range || write.kind == .revocation
        let mayFit = row.isTombstone ? isWide : write.kind == .update
        isOpen = isOpen || mayFit
      }
      isOpen = isOpen || step.isGap
    }
    return isOpen ? .unknown : .refuted
  }
}
