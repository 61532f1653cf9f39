internal import DataDirReading
internal import EtcdMessages

extension BackendFacts {
  /// Returns the highest index beyond a log that a free page shows to have been applied, or nil.
  ///
  /// Only indexes up to 1,000 past the WAL count; higher ones are likely from before a restore.
  package func laterIndex(than wal: WALReport) -> UInt64? {
    guard let roots = freeRoots(writtenWith: wal) else { return nil }
    let last = wal.lastKnownIndex
    let loose = looseIndex(after: wal.restorePoint ?? 0, margin: isInterrupted(wal) ? 1 : 10)
    return (roots.map(\.index) + [loose].compactMap { $0 })
      .filter { $0 > last && $0 - last <= 1_000 }.max()
  }

  /// Returns the entries that a free page shows as applied, and that a later term has replaced.
  ///
  /// etcd was then started after the disk had lost the end of the log and the last commit.
  package func replacedEntries(in wal: WALReport) -> ClosedRange<UInt64>? {
    guard wal.entries.droppedByForce.isEmpty, let roots = freeRoots(writtenWith: wal) else {
      return nil
    }
    return entries(replacedIn: wal, upTo: roots) ?? entriesOfLooseRow(replacedIn: wal)
  }

  private func entries(replacedIn wal: WALReport, upTo roots: [RootMarks]) -> ClosedRange<UInt64>? {
    // If the terms differ, the database may contain these entries, or 3.4 left a stale term.
    guard let index = consistentIndex, let term, wal.term(at: index) == term else { return nil }
    let runs = wal.termRuns
    return roots.compactMap { root in
      guard root.term > 1, let own = runs.firstIndex(where: { $0.term == root.term }),
        let next = runs.dropFirst(own + 1).first?.firstIndex, root.index >= next,
        root.index - next <= 1_000
      else { return nil }
      return next...root.index
    }.max { $0.upperBound < $1.upperBound }
  }

  /// Each start adds entries that make no revision: the no-op of the election, and the member's name.
  private func entriesOfLooseRow(replacedIn wal: WALReport) -> ClosedRange<UInt64>? {
    guard let needed = looseIndex(after: wal.restorePoint ?? 0, margin: 10),
      let applied = consistentIndex, let last = wal.lastIndex, needed <= last
    else { return nil }
    // No entry that the report keeps can raise the revision.
    let idle = Set(wal.termRuns.dropFirst().map(\.firstIndex) + wal.keptEntries.map(\.index))
    let idleCount = UInt64(idle.count { $0 > applied && $0 <= last })
    guard idleCount > last - needed, idle.contains(last) else { return nil }
    var first = last
    while idle.contains(first - 1), first > 1 { first -= 1 }
    return first...first &+ min(idleCount - (last - needed) - 1, .max - first)
  }

  /// Returns the free root pages that belong to this WAL; nil if the file may be from a leader.
  ///
  /// A database that was restored, or received as a snapshot, has free pages of another log.
  private func freeRoots(writtenWith wal: WALReport) -> [RootMarks]? {
    guard let first = wal.firstIndex else { return nil }
    // Nobody sends a snapshot to the only voter, but a repair begins its WAL with one.
    let isPurged = wal.segments.first?.sequence ?? 0 > 0
    let mayBeReceived = wal.snapshots.map(\.snapshot).contains { snapshot in
      snapshot.index == first - 1
        && (!isPurged || snapshot.confState?.voters != [wal.metadata?.nodeID ?? 0])
    }
    guard first == 1 || wal.isRestored || !mayBeReceived else { return nil }
    // No page of the backup has the mark of a compaction that was asked for after the restore.
    let asked = Set(wal.compactions.map(\.revision))
    return freeRoots.filter { root in
      // Skip the root page that `--mark-compacted` wrote: it still has the backup's index.
      !wal.isRestored || root.isBeyondEnd && root.term > 1 && root.term == term
        || root.isAfterRestore && (isInterrupted(wal) || asked.contains(root.compactRevision))
          && root.finishedCompactRevision >= finishedCompactRevision ?? 0
    }
  }

  /// Whether the files show a write that has not ended.
  func isInterrupted(_ wal: WALReport) -> Bool {
    wal.tail != .clean || !newerOrphans.isEmpty
  }

  /// Returns the lowest raft index that can have written the newest row outside any leaf page.
  ///
  /// An entry adds at most one revision. After a restore, such a row may come from the backup. It
  /// then counts only if the member has applied `margin` entries for each missing revision.
  private func looseIndex(after start: UInt64, margin: UInt64) -> UInt64? {
    let known = max(revision, newerOrphans.map(\.last).max() ?? 0)
    guard isWhole, looseRevision > known, let index = consistentIndex,
      case let distance = UInt64(looseRevision - revision), index >= start,
      start == 0 || (index - start) / margin >= distance
    else { return nil }
    return index &+ distance
  }
}
