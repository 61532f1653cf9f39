internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

extension Comparison {
  /// Excludes sources that differ only because they are older than a repair, and warns about each.
  ///
  /// A repair with a loss leaves out rows, and may guess `version` and `create_revision`. Older
  /// backups and removed members still have the originals, but they must not outvote the repaired
  /// member, because clients have used its data since.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  mutating func setAsideSources(beforeRepairOf difference: RowDifference, _ sides: [RowSide]) throws
  {
    let (row, pair) = (difference.row, [difference.sides.first, difference.sides.second])
    let both = sides.filter { pair.contains($0.position) }
    let isMember = { [grouping] (side: RowSide) in grouping.standings[side.position].isMember }
    guard let live = both.first(where: isMember), members[live.position].isSound,
      let old = both.first(where: { !isMember($0) })
    else { return }
    let (kept, earlier) = (try live.holding(at: row.revision), try old.holding(at: row.revision))
    let rows = [kept, earlier].compactMap(\.row)
    for side in sides where !isMember(side) && faults[side.position] == nil {
      guard try side.holding(at: row.revision) == earlier,
        try isExplainedByRepair(rows, in: side.source)
      else { continue }
      let key = try (kept.row?.isSame(as: row) == true ? live : old).source.name(of: row)
      faults[side.position] = "it is from before a repair of the cluster"
      add(
        .rowsDiffer,
        side.position,
        revision: Place.Row(row.revision),
        key: .text(key, limit: 120),
        observed: "the key as it was before a repair",
        expected: "the key as in \(members[live.position].path)",
        consequence: "a repair with a loss leaves such differences; take a new backup. If no "
          + "repair has named this key or its revision, compare the keys with `assay diff`"
      )
      report.findings[report.findings.count - 1].severity = .warning
    }
  }

  /// Whether an earlier repair can explain a missing row, or two different rows at one revision.
  private func isExplainedByRepair(_ rows: [HashedRow], in old: SourceReader) throws -> Bool {
    if rows.count == 2 {
      // Damage changes only one of the two numbers.
      let (one, other) = (rows[0].numbers, rows[1].numbers)
      guard rows[0].content == rows[1].content, min(one.version, other.version) > 0,
        one.version != other.version, one.createRevision != other.createRevision
      else { return false }
    }
    return try grouping.positions.contains {
      try members[$0].isSound && old.lastIndex() <= members[$0].reader.log().repairedIndex
    }
  }
}
