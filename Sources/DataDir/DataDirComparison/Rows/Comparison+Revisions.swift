internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// Checks that the revisions of two databases fit the entries between them.
///
/// If two databases of one cluster have different consistent indexes, their revisions differ by as
/// many as the entries in between made. This finds a database that was restored from another
/// backup, or to which entries were applied twice, even if its older rows are equal.
extension Comparison {
  /// Difference that is still healthy: servers up to 3.5.2 can write a consistent index and the
  /// rows of its entry in two commits.
  private static let slack: Int64 = 1

  /// Reports databases whose revision does not fit those of the others.
  mutating func checkRevisions() {
    while let (position, other, expected) = worstRevision() {
      let revision = members[position].database?.revision ?? 0
      faults[position] = "its revision does not fit its entries"
      if members[position].hasSoundDatabase, members[other].hasSoundDatabase {
        addRival(position)
      }
      add(
        .revisionsDiffer,
        position,
        index: members[position].appliedIndex,
        observed: "revision \(revision) after entry \(members[position].appliedIndex)",
        expected: "\(expected), calculated from \(members[other].path)"
      )
    }
  }

  /// Reports members that have the same raft log, but seem to be restored from different backups.
  ///
  /// No entry and no majority shows which backup is the right one.
  mutating func checkRestoredDatabases() throws {
    let restored = grouping.positions.filter {
      faults[$0] == nil && members[$0].log?.isRestored == true
    }
    let rivals = try restored.map { position in
      let own = members[position].reader
      let apart = try restored.filter {
        try $0 != position && EarlierRestore(own).wasRestoredApart(from: members[$0].reader)
      }
      return (position: position, apart: apart)
    }
    guard
      let most = rivals.filter({ !$0.apart.isEmpty }).min(by: { $0.apart.count < $1.apart.count })
    else { return }
    for position in most.apart {
      faults[position] = "its revisions differ since the restore"
      addRival(position)
      add(
        .revisionsDiffer,
        position,
        index: members[position].appliedIndex,
        observed: "another revision at the restore",
        expected: "a restore of the same backup as \(members[most.position].path)",
        consequence: "the members serve different keys or revisions, most likely because they were "
          + "restored from different backups"
      )
    }
  }

  /// Reports members that have joined from a WAL from which `--force-new-cluster` has dropped a write.
  ///
  /// The other checks miss this until the next write: they allow revisions to differ by one.
  mutating func checkDroppedWrites() throws {
    let sound = grouping.positions.filter { faults[$0] == nil && members[$0].hasSoundDatabase }
    for forced in sound.map({ members[$0] }) {
      guard let revision = forced.database?.revision,
        forced.reader.report?.findings.contains(where: {
          $0.problem == .overwrittenByForce && $0.severity == .warning
        }) == true
      else { continue }
      for position in sound where faults[position] == nil && grouping.standings[position].isMember {
        let (applied, log) = (members[position].appliedIndex, try members[position].reader.log())
        // A new member has consistent index 0 until its first backend commit.
        guard let own = members[position].database?.revision, own < revision,
          log.runs.contains(where: {
            $0.lowerBound <= max(applied, 1) && $0.upperBound >= forced.appliedIndex
          }),
          !log.writes.contains(where: { $0.index > applied && $0.index <= forced.appliedIndex })
        else { continue }
        faults[position] = "it lacks a write that --force-new-cluster has dropped"
        addRival(position)
        add(
          .revisionsDiffer,
          position,
          index: forced.appliedIndex,
          observed: "revision \(own) after entry \(forced.appliedIndex)",
          expected: "revision \(revision), as in \(forced.path)"
        )
      }
    }
  }

  /// The directory that has errors or contradicts the most others, one of those, and the revision
  /// that would fit it.
  private func worstRevision() -> (position: Int, other: Int, expected: String)? {
    let positions = grouping.positions.filter { position in
      // Databases with wrong rows are included, because such errors are searched here.
      faults[position] == nil && members[position].database?.isWhole == true
        && members[position].appliedIndex > 0
    }
    var misfits: [(position: Int, other: Int, expected: String)] = []
    for position in positions {
      for other in positions where other != position {
        if let expected = expectedRevisions(of: position, from: other) {
          misfits.append((position, other, expected))
        }
      }
    }
    func suspicion(_ position: Int) -> (Int, Int, Int) {
      (
        members[position].hasSoundDatabase ? 0 : 1, misfits.count { $0.position == position },
        position
      )
    }
    return misfits.max { suspicion($0.position) < suspicion($1.position) }
  }

  /// The revisions that would fit another database; nil if the database has one of them, or if no
  /// log has the entries in between.
  private func expectedRevisions(of position: Int, from other: Int) -> String? {
    guard let own = members[position].database, let base = members[other].database,
      let evidence = evidence(between: position, other), let entries = logs[evidence],
      let log = members[evidence].log, !log.hasOverwrites
    else { return nil }
    let indexes = [members[position].appliedIndex, members[other].appliedIndex].sorted()
    let (certain, most) = entries.revisionCount(after: indexes[0], through: indexes[1])
    let fewest = mayRefusePuts(log, own, base) ? 0 : certain
    let isLater = members[position].appliedIndex >= members[other].appliedIndex
    let (lowest, highest) = isLater ? (fewest, most) : (-most, -fewest)
    // Revisions are never negative, so their difference does not overflow; a sum may.
    let distance = own.revision - base.revision
    // Until the first write after a restore, the revisions of all members must be exactly equal.
    let isUnwritten =
      log.restorePoint.map { entries.revisionCount(after: $0, through: .max).1 == 0 } ?? false
    let slack = isUnwritten ? 0 : Self.slack
    guard distance < lowest - slack || distance > highest + slack else { return nil }
    let bounds = [lowest, highest].map { change in
      let (revision, isTooLarge) = base.revision.addingReportingOverflow(change)
      return isTooLarge ? .max : revision
    }
    return bounds[0] == bounds[1]
      ? "revision \(bounds[0])" : "a revision from \(bounds[0]) to \(bounds[1])"
  }

  /// Whether puts may have been refused because of an alarm or a missing permission.
  private func mayRefusePuts(_ log: WALReport, _ databases: BackendFacts...) -> Bool {
    let checksAuthAndQuota = databases.contains { database in
      !database.pairs(.alarm).isEmpty || database.auth(.authEnabled)?.value == [1]
    }
    return checksAuthAndQuota
      || log.keptEntries.contains { $0.alarmChange != nil || $0.payload.kind == .authEnable }
  }

  /// A log that has every entry between the consistent indexes of two databases; nil if there is
  /// none.
  func evidence(between one: Int, _ other: Int) -> Int? {
    let start = min(members[one].appliedIndex, members[other].appliedIndex)
    let end = max(members[one].appliedIndex, members[other].appliedIndex)
    return grouping.positions.first { position in
      guard faults[position] == nil, let log = members[position].log, log.isWhole else {
        return false
      }
      // Index before the first entry.
      let first = logs[position]?.entries[log.entries.indexes ?? 0...0].first?.index
      let base = first.map { $0 - 1 } ?? members[position].lastEntry.index
      return base <= start && members[position].lastEntry.index >= end
        && tails[position] ?? .max > end
    }
  }
}
