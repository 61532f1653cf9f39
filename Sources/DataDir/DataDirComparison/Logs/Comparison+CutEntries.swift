internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

extension Comparison {
  /// N3: reports committed entries that a quorum has lost, and that are only left in old files.
  ///
  /// The members may be consistent again, so this is reported as a loss and not as a fork.
  mutating func checkCutEntries() throws {
    let positions = grouping.positions.filter { grouping.standings[$0].isMember }
    guard rivals.isEmpty, positions.count > 1,
      let newest = positions.map({ members[$0] }).max(by: { $0.lastEntry < $1.lastEntry }),
      let wal = newest.log
    else { return }
    // The newest member may have received a snapshot, and so lack the entries to compare with.
    let earliest = positions.map { members[$0] }.filter { $0.log?.soundPart == nil }
      .min { $0.log?.firstIndex ?? .max < $1.log?.firstIndex ?? .max }
    let database = newestDatabase(of: positions)
    let isEveryVoterNamed = grouping.roster.voters.allSatisfy { voter in
      positions.contains { members[$0].identity?.nodeID == voter.id }
    }
    for position in positions {
      let own = members[position].reader
      var found = try own.cutEntries(beside: wal, with: try newest.reader.log())
      if let earliest, let log = earliest.log, log.firstIndex ?? .max < wal.firstIndex ?? .max {
        found += try own.cutEntries(beside: log, with: try earliest.reader.log()).filter { cut in
          cut.indexes.upperBound <= min(earliest.committedIndex, log.lastValidIndex)
            && !found.contains { $0.path == cut.path }
        }
      }
      let cuts = found.filter { cut in
        let (first, last) = (cut.indexes.lowerBound, cut.indexes.upperBound)
        // A database that is ahead of all WALs has applied these entries.
        if first > wal.lastValidIndex, last <= database?.appliedIndex ?? 0 { return false }
        // A single voter saves entries and their commit index in one write, so a torn write looks
        // committed although no client got an answer. Its own report has a warning (W1).
        return members[position].voterCount(before: first) != 1
      }
      guard let first = cuts.map(\.indexes.lowerBound).min(),
        let last = cuts.map(\.indexes.upperBound).max()
      else { continue }
      let served = try database?.reader.liveRows(at: .max) ?? NewestRows([])
      let keys = try cuts.flatMap { $0.keys(lackedBy: served, after: try newest.reader.log()) }
      ownKeys[position] = Set(keys + (ownKeys[position] ?? [])).sorted {
        $0.lexicographicallyPrecedes($1)
      }
      report.hasLostCommits = true
      add(
        .commitOnMinority,
        position,
        index: last,
        observed: "committed \(DataLoss.text(ofEntries: first...last)), which no member uses",
        expected: "the same entries in the WAL of \(newest.path)",
        consequence:
          "the acknowledged writes of \(DataLoss.text(ofEntries: first...last)) are lost"
          + (isEveryVoterNamed ? "; " : ", unless a member that is not named has them; ")
          + "`assay wal dump --index \(first)..\(last)` shows what is left of them in "
          + listed(cuts.map { shown($0.path) })
      )
    }
  }
}

extension ComparedMember {
  /// Counts the voters before an entry of its WAL, by undoing the later changes.
  fileprivate func voterCount(before index: UInt64) -> Int {
    var voters = Set(parts.members.filter { !$0.isLearner }.map(\.id))
    for entry in (log?.keptEntries ?? []).reversed().prefix(while: { $0.index >= index }) {
      guard case .confChange(let change) = entry.payload else { continue }
      // A removed learner counts, until the entry that added it is undone.
      if change.type == .removeNode {
        voters.insert(change.nodeID)
      } else if change.type != .updateNode {
        voters.remove(change.nodeID)
      }
    }
    return voters.count
  }
}
