internal import ByteCoding
package import Environment
package import EtcdMessages
package import SchemaFormat

/// Which entries of a log made which revisions, for rows from anywhere; see ``RowOrigins``.
package struct LogTies {
  /// Rows to tie to a log.
  package struct Rows {
    fileprivate var rows: [RowOrigins.Row] = []

    /// Creates an empty list.
    package init() {}

    /// Adds the next row, with its encoded value.
    package mutating func append(_ at: RevisionKey, _ view: KeyValueView, in value: RawSpan) {
      rows.append(RowOrigins.Row(at, view, in: value))
    }
  }

  /// Revisions with the number of the write that made each, from 1, in ascending order.
  package let ties: [(main: Int64, write: Int)]
  /// Index of each entry that may have made a revision.
  package private(set) var writeIndexes: [UInt64] = []
  /// Main revisions of rows that no entry writes, although the log must have their entries.
  package let contradicted: [Int64]

  /// Reads a log.
  ///
  /// - Parameters:
  ///   - rows: The rows.
  ///   - log: The log.
  ///   - survey: Which of its entries count.
  ///   - last: Index of the last entry that the rows include.
  ///   - revision: The revision after that entry; nil if it is not known.
  /// - Throws: `FileError` if the log cannot be read.
  /// - Complexity: O(*n*) in the rows and in the bytes of the log
  package init(
    _ rows: Rows,
    _ log: EntryLog,
    _ survey: LogSurvey,
    through last: UInt64,
    revision: Int64?
  ) throws(FileError) {
    var origins = RowOrigins(rows.rows, isWhole: true)
    var indexes: [UInt64] = []
    try log.forEach(of: survey) { entry, data, _ in
      guard entry.index <= last else { return false }
      if entry.type == .normal, origins.take(data) { indexes.append(entry.index) }
      return true
    }
    let revision = survey.lastIndex >= last ? revision : nil
    let isFounding = survey.baseIndex == 0
    writeIndexes = indexes
    ties = origins.trustedTies(revision: revision, isFounding: isFounding)
      .map { ($0.main, Int($0.write)) }
    contradicted = origins.verdict(revision: revision, isFounding: isFounding).damaged
      .map(\.at.revision.main)
  }
}
