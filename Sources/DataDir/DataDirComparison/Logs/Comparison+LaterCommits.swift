internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories

/// A member whose snapshot files or pages show commits that no WAL and no whole database has.
package struct LaterMember: Equatable, Sendable {
  /// Index of the member among the compared paths.
  package var position: Int
  /// The cluster has committed at least the entries up to this index.
  package var index: UInt64
  /// Whether a repair can salvage some of these writes from its pages.
  package var hasRows: Bool
}

extension Comparison {
  /// N3: reports the members whose files show commits after the last entry that can be read.
  ///
  /// - Parameters:
  ///   - last: The index of that entry.
  ///   - trusted: The members and databases that are of the cluster's history.
  ///   - log: What their WALs show.
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func checkLaterCommits(
    after last: UInt64,
    in trusted: [ComparedMember],
    _ log: ClusterLog
  ) throws {
    // The report on a single member has these signs already.
    guard rivals.isEmpty, grouping.roster.members.count > 1 else { return }
    guard !members.contains(where: \.isOutdated) else {
      return report.addUnproven(
        "whether the WALs have all that a member has applied: a digest may be older than its member"
      )
    }
    let logs = trusted.filter { $0.log != nil }
    let base = try trusted.filter { try $0.hasSoundDatabase && $0.isIndexed(like: logs) }
      .max { $0.appliedIndex < $1.appliedIndex }
    // Without any database, only a WAL from entry 1 tells which revisions its entries make.
    let isFounding = logs.contains { $0.log?.beginsWithoutDatabase == true }
    let end = try LaterCommits.End(
      revision: base?.database?.revision ?? (isFounding ? 1 : .max),
      applied: base?.appliedIndex ?? 0,
      last: last,
      in: logs.map(\.reader),
      log
    )
    for position in members.indices
    where faults[position] == nil && !members[position].isRunning
      && (grouping.standings[position].isMember || isDirectoryWithoutID(position))
    {
      let source = members[position].reader
      guard let found = try LaterCommits(in: source, after: end),
        try !logs.contains(where: {
          try $0.reader !== source && SourceRelation($0.reader, source).isConflict
        })
      else { continue }
      try add(found, of: position, after: max(last, base?.appliedIndex ?? 0))
    }
  }

  private mutating func add(_ found: LaterCommits, of position: Int, after last: UInt64) throws {
    let hasRows = !found.rows.isEmpty
    report.laterMembers.append(
      LaterMember(position: position, index: found.index, hasRows: hasRows)
    )
    if hasRows {
      ownKeys[position] = try members[position].reader.names(ofKeys: found.keys)
        .sorted { $0.lexicographicallyPrecedes($1) }
    }
    let entries = DataLoss.text(ofEntries: last + 1...found.index)
    add(
      .commitOnMinority,
      position,
      index: found.index,
      observed: found.rows.last.map { "rows up to revision \($0.sum.main)" }
        ?? "a snapshot file or a page from entry \(found.index)",
      expected: "nothing after entry \(last), the last one that can be read",
      consequence: "this member has applied at least \(entries), which none of these WALs has; "
        + "a cluster that starts on them lacks acknowledged writes"
    )
  }
}
