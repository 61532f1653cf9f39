internal import ByteCoding
package import Findings
package import SchemaFormat

/// Checks the rows of bucket `key`, one by one in revision order.
///
/// Above the last compaction, nothing may be missing: revisions are consecutive, their changes are
/// numbered from zero, and each row follows from the previous row of its key. At or below it, there
/// may be only the rows that a compaction keeps.
///
/// > Source: formats.md §7; problems.md M3–M9.
package struct RowAudit {
  /// Path of the database in findings.
  package let file: String
  /// `finishedCompactRev`, or 0 if never compacted.
  package let finished: Int64
  /// Revision of the last scheduled compaction, or 0; a restart continues that compaction.
  ///
  /// If the compaction marks are lost, it is above every row, because any row may have been
  /// compacted.
  package let boundary: Int64
  /// Whether the compaction marks could be read, or are known never to have been written.
  package let isBoundaryKnown: Bool
  private let revisionMax: Int64

  /// Findings so far.
  package var collector = FindingCollector()
  /// The keys and the last row of each.
  package private(set) var table = KeyTable()
  /// Number of rows so far.
  package private(set) var rowCount = 0
  /// Revision of the last row; nil without rows.
  package internal(set) var lastRevision: Revision?
  /// The revisions above `boundary` that have rows.
  package internal(set) var runs = RevisionRuns()
  /// The newest rows.
  package private(set) var recent = RecentRows()
  /// Number of changes in the last transaction.
  var subCount: Int64 = 0
  private(set) var hash: HashKV

  /// Creates the audit of a store with these compaction marks; both are nil without compaction.
  ///
  /// Rows above `revisionMax` are left out. The hash is that of a store compacted at
  /// `hashCompactRevision`, if that is later.
  package init(
    file: String,
    finished: Int64?,
    scheduled: Int64?,
    isBoundaryKnown: Bool = true,
    revisionMax: Int64 = .max,
    hashCompactRevision: Int64 = 0
  ) {
    self.file = file
    self.revisionMax = revisionMax
    self.finished = isBoundaryKnown ? finished ?? 0 : 0
    self.isBoundaryKnown = isBoundaryKnown
    boundary = isBoundaryKnown ? max(finished ?? 0, scheduled ?? 0) : .max
    hash = HashKV(compactRevision: max(boundary, hashCompactRevision))
  }

  /// Checks the next rows.
  ///
  /// - Complexity: O(*n*) in the rows
  package mutating func add(_ batch: RowBatch) {
    for segment in batch.segments {
      if !segment.hasRowChecksums { hash.add(newRows: segment.crc, byteCount: segment.byteCount) }
      // Prefetch, because the table does not fit into the CPU cache.
      for place in segment.rows { table.prefetch(batch.rows[place].keyHash) }
      for place in segment.rows {
        let row = batch.rows[place]
        guard row.main <= revisionMax else { continue }
        let number = audit(row, key: batch.keys.rawSpan.extracting(row.keyRange))
        recent.append(
          main: row.main,
          keyHash: row.keyHash,
          valueByteCount: row.valueByteCount,
          isTombstone: row.at.isTombstone
        )
        guard segment.hasRowChecksums else { continue }
        if row.main <= hash.compactRevision {
          hash.add(oldRow: row, keyNumber: number, ordinal: table.states[number].ordinal)
        } else {
          hash.add(newRows: row.crc, byteCount: row.byteCount)
        }
      }
    }
  }

  /// Reserves memory for some rows; an array that grows needs its old memory, too, for a moment.
  mutating func reserveCapacity(rowCount: Int, keyByteCount: Int) {
    table.reserveCapacity(rowCount, keyByteCount: keyByteCount)
    if hash.compactRevision > 0 { hash.reserveCapacity(oldRowCount: rowCount) }
  }

  /// Checks one row against those before it, and updates the state of its key.
  private mutating func audit(_ row: ScannedRow, key: RawSpan) -> Int {
    rowCount += 1
    checkNumbering(row)
    let known = table.number(of: key, hash: row.keyHash)
    let before = known.map { table.states[$0] }
    checkShape(row, key: key)
    checkRebuild(row, key: key, after: before)
    checkChain(row, key: key, after: before)
    checkCompaction(row, key: key, after: before)
    let state = KeyState(
      main: row.main,
      sub: row.at.revision.sub,
      createRevision: row.createRevision,
      version: row.version,
      lease: row.lease,
      ordinal: UInt32(truncatingIfNeeded: rowCount - 1),
      isDeleted: row.at.isTombstone,
      hasTombstone: row.at.isTombstone || before?.main == row.main && before?.hasTombstone == true
    )
    if let known {
      table.states[known] = state
      return known
    }
    table.insert(key, hash: row.keyHash, state: state)
    return table.count - 1
  }

  /// Completes the last transaction after the last row.
  mutating func finish() {
    if let lastRevision, lastRevision.main > boundary {
      runs.append(main: lastRevision.main, subCount: subCount)
    }
  }
}

extension RowAudit {
  /// Adds a finding about a row, with its key.
  mutating func add(
    _ problem: Problem,
    _ row: ScannedRow,
    key: RawSpan,
    observed: String,
    expected: String
  ) {
    add(problem, row, key: .text(key.array(), limit: 120), observed: observed, expected: expected)
  }

  /// Adds a finding about a row.
  mutating func add(
    _ problem: Problem,
    _ row: ScannedRow,
    key: Place.Key? = nil,
    observed: String,
    expected: String
  ) {
    let place = Place(
      file: file,
      page: row.page,
      item: row.item,
      bucket: "key",
      revision: .at(row.at),
      key: key
    )
    collector.add(Finding(problem, at: place, observed: observed, expected: expected))
  }
}
