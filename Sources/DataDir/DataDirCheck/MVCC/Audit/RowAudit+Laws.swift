internal import ByteCoding
internal import Findings
internal import SchemaFormat

extension RowAudit {
  /// M3, M4: the fields of a row are valid.
  mutating func checkShape(_ row: ScannedRow, key: RawSpan) {
    if row.at.isTombstone {
      let isBare =
        row.createRevision == 0 && row.modRevision == 0 && row.version == 0 && row.lease == 0
        && row.valueByteCount == 0
      guard !isBare else { return }
      return add(
        .rowChain,
        row,
        key: key,
        observed: "a tombstone with revisions, a value or a lease",
        expected: "a tombstone with only the key"
      )
    }
    // `snapshot restore --bump-revision` writes a row without a key at the revision that it
    // compacts. Later compactions keep it, as the newest row of the empty key.
    if key.byteCount == 0, row.modRevision == 0, row.main <= boundary, row.version == 0 { return }
    if key.byteCount == 0 {
      add(.rowChain, row, key: key, observed: "a put without a key", expected: "a key")
    } else if row.modRevision != row.main {
      add(
        .modRevision,
        row,
        key: key,
        observed: "mod_revision \(row.modRevision)",
        expected: "\(row.main)"
      )
    } else if row.createRevision < 1 || row.createRevision > row.main || row.version < 1 {
      add(
        .rowChain,
        row,
        key: key,
        observed: "create_revision \(row.createRevision), version \(row.version)",
        expected: "create_revision 1…\(row.main) and a version of at least 1"
      )
    }
  }

  /// M8: the rows of each key are in ascending order, as the index requires.
  mutating func checkRebuild(_ row: ScannedRow, key: RawSpan, after before: KeyState?) {
    guard let before else { return }
    let last = before.revision
    guard row.at.revision <= last else { return }
    add(
      .indexRebuild,
      row,
      key: key,
      observed: "the previous row of the key has revision \(last)",
      expected: "rows of a key in ascending order"
    )
  }

  /// M3: each row follows from the previous row of its key.
  mutating func checkChain(_ row: ScannedRow, key: RawSpan, after before: KeyState?) {
    let live = before.flatMap { $0.isDeleted ? nil : $0 }
    if row.at.isTombstone {
      guard row.main > boundary, live == nil else { return }
      return add(
        .rowChain,
        row,
        key: key,
        observed: before.map { "deletes a key that was deleted at \($0.revision)" }
          ?? "deletes a key that has no earlier row",
        expected: "a put of the key below \(row.at.revision)"
      )
    }
    guard row.version >= 1, row.createRevision >= 1 else { return }
    if row.main > boundary { return checkNextVersion(row, key: key, live: live) }
    let isLater = before.map { state in
      row.createRevision == state.createRevision && !state.isDeleted
        ? row.version > state.version : row.createRevision >= state.main
    }
    let isFirstOfItsLife = row.version != 1 || row.createRevision == row.main
    guard isLater == false || !isFirstOfItsLife else { return }
    add(
      .rowChain,
      row,
      key: key,
      observed: "create_revision \(row.createRevision), version \(row.version)"
        + (before.map { " after create_revision \($0.createRevision), version \($0.version)" } ?? ""),
      expected: "a higher version with the same create_revision, or a later create_revision"
    )
  }

  /// M3: above the compaction, each row has the next version of its key.
  private mutating func checkNextVersion(_ row: ScannedRow, key: RawSpan, live: KeyState?) {
    let create = live?.createRevision ?? row.main
    // Versions come from the file: an overflow must not trap.
    let version = (live?.version ?? 0).addingReportingOverflow(1).partialValue
    guard row.createRevision != create || row.version != version else { return }
    add(
      .rowChain,
      row,
      key: key,
      observed: "create_revision \(row.createRevision), version \(row.version)",
      expected: "create_revision \(create), version \(version), "
        + (live.map { "after the row at \($0.revision)" } ?? "because the key is new")
    )
  }

  /// M6: at or below the finished compaction, a key has at most its newest row.
  mutating func checkCompaction(_ row: ScannedRow, key: RawSpan, after before: KeyState?) {
    // A bump can write its row, which has no key, below a compaction that is already finished.
    guard row.main <= finished, key.byteCount > 0 else { return }
    if let before, before.main < finished {
      add(
        .compactionRest,
        row,
        key: key,
        observed: "the row at \(before.revision) is still there",
        expected: "only the newest row at or below \(finished)"
      )
    } else if row.at.isTombstone, row.main < finished {
      add(
        .compactionRest,
        row,
        key: key,
        observed: "a tombstone",
        expected: "no tombstone below \(finished)"
      )
    }
  }
}
