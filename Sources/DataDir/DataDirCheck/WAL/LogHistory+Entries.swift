internal import DataDirReading
internal import EtcdMessages
internal import Findings

/// Checks the order of the entries, and keeps the facts about the valid ones.
extension LogHistory {
  /// Takes the next run of entries.
  ///
  /// ``ValidEntries`` decides which of them are valid.
  mutating func take(_ run: EntryRun) {
    guard run.isProven else { return passDamage() }
    if let last = report.entries.writtenIndex {
      if run.firstIndex <= last {
        if !isAfterDamage { checkOverwrite(run) }
      } else if run.firstIndex - last > 1 {
        reportGap(before: run, after: last)
      } else if !isAfterDamage {
        checkTerm(run)
      }
    }
    // Damage that is too short to hide an entry can still begin a misdirected write.
    if isAfterDamage, run.firstIndex <= report.hardState?.commit ?? 0 {
      report.entries.takeDamage()
    }
    isAfterDamage = false
    let ordinal = entryCount + run.ordinal
    switch report.entries.take(
      run.firstIndex...run.lastIndex,
      term: run.term,
      ordinal: ordinal,
      isConfChange: run.beginsWithConfChange
    ) {
    case .follow, .none: break
    case .replace(let index):
      report.hasOverwrites = true
      dropRequests(from: index)
    case .begin: parts.append((report.keptEntries.count, report.clientV2Requests.count))
    }
  }

  private mutating func reportGap(before run: EntryRun, after last: UInt64) {
    report.isWhole = false
    guard !isAfterDamage else { return }
    let finding = Finding(
      .entryGap,
      at: Place(file: file, offset: run.offset, index: run.firstIndex),
      observed: "entry \(run.firstIndex) after \(last)",
      expected: "entry \(last + 1)"
    )
    gaps.append((finding, run.firstIndex))
  }

  private mutating func checkTerm(_ run: EntryRun) {
    guard let last = report.entries.term(before: run.firstIndex), run.term < last else { return }
    report.unusableIndexes.append(run.firstIndex)
    add(
      .termBackwards,
      at: run.offset,
      index: run.firstIndex,
      observed: "term \(run.term) after term \(last)",
      expected: "\(last) or higher"
    )
  }

  /// Reports a run that overwrites entries although raft does not allow it.
  private mutating func checkOverwrite(_ run: EntryRun) {
    let index = run.firstIndex
    if let commit = report.hardState?.commit, index <= commit {
      add(
        .committedOverwritten,
        at: run.offset,
        index: index,
        observed: "entry \(index) of term \(run.term) written again",
        expected: "an index after \(commit), the commit index"
      )
      report.isWhole = false
      return
    }
    guard let oldTerm = report.term(at: index) else { return }
    if run.term == oldTerm {
      add(
        run.beginsWithConfChange ? .overwrittenByForce : .overwrittenInTerm,
        at: run.offset,
        index: index,
        observed: "entry \(index) of term \(run.term) written again",
        expected: "a term other than \(oldTerm)"
      )
    } else if run.term < oldTerm, highestTerm <= oldTerm {
      let finding = Finding(
        .overwrittenInTerm,
        at: Place(file: file, offset: run.offset, index: index),
        observed: "entry \(index) of term \(oldTerm) overwritten by one of term \(run.term)",
        expected: "a hard state with a term above \(oldTerm)"
      )
      openOverwrite = (finding, oldTerm)
    }
  }

  /// Drops the kept requests of entries that were replaced.
  mutating func dropRequests(from index: UInt64) {
    let start = parts.last ?? (0, 0)
    while report.keptEntries.count > start.keptCount, let last = report.keptEntries.last,
      last.index >= index
    {
      report.keptEntries.removeLast()
    }
    while report.clientV2Requests.count > start.clientV2Count,
      let last = report.clientV2Requests.last, last.index >= index
    {
      report.clientV2Requests.removeLast()
    }
  }

  /// Drops the kept requests of entries that do not count because of a gap.
  mutating func dropRequestsAfterGap() {
    let position = report.entries.partPosition
    if position + 1 < parts.count {
      let end = parts[position + 1]
      report.keptEntries.removeSubrange(end.keptCount...)
      report.clientV2Requests.removeSubrange(end.clientV2Count...)
    }
    guard position > 0 else { return }
    let base = report.entries.baseIndex
    let start = parts[position]
    let isOld = { (place: Int, index: UInt64, count: Int) in place < count && index > base }
    report.keptEntries = report.keptEntries.enumerated()
      .filter { !isOld($0.offset, $0.element.index, start.keptCount) }.map(\.element)
    report.clientV2Requests = report.clientV2Requests.enumerated()
      .filter { !isOld($0.offset, $0.element.index, start.clientV2Count) }.map(\.element)
  }
}
