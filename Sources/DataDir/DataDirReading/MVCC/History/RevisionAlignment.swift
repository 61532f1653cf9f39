package import EtcdMessages

/// The entry of the log that made a revision.
package struct RevisionMaker: Equatable, Sendable {
  /// Raft index.
  package var index: UInt64
  /// Raft term.
  package var term: UInt64
}

/// Finds the entry of the log that made each revision, without the state before the log.
///
/// The database has exactly the changes of the entries up to its consistent index. So the entry at
/// that index belongs to the current revision, and from there the entries and the revisions are
/// read backwards. An entry made a revision if it produces exactly the rows of that revision from
/// the state before it. It made no revision if it changes nothing in the current state. If both are
/// possible, as for a lease that is revoked after its key was deleted, both hypotheses are followed
/// until older entries contradict one of them.
///
/// Above the compaction every state is known, so the remaining hypothesis is what happened. Below
/// it, only the rows that the compaction kept are known. Each belongs to the newest entry below the
/// compaction that puts its key.
package struct RevisionAlignment: Sendable {
  /// The entries that made the wanted revisions, as far as they are known.
  package internal(set) var makers: [Int64: RevisionMaker] = [:]
  /// The entry that does not fit any revision that it can have made; nil if all entries fit.
  package internal(set) var contradiction: RevisionMaker?
  /// Why the alignment stopped before it was complete; nil if it did not.
  package private(set) var stop: String?
  /// Whether older entries are not needed.
  package private(set) var isFinished = false

  /// Computes the changes that requests make.
  let rules: RequestEffects
  /// Main revisions whose entries are wanted.
  let wanted: Set<Int64>
  /// The lowest of them above the compaction.
  private let lowestWanted: Int64
  /// Rows that a compaction kept and whose entries are wanted.
  var oldRows: [OldRow] = []
  /// Positions in `oldRows` by key.
  var oldRowsOfKey: [Int: [Int]] = [:]
  /// Number of rows in `oldRows` whose entry is still searched.
  var unsettledCount = 0
  /// Hypotheses after each undecided entry, from the last certain state backwards.
  var layers: [[Node]]
  /// The undecided entries, newest first.
  var entries: [RevisionMaker] = []
  /// Undecided entries that put the key of a row in `oldRows`, by their position in `entries`.
  var undecided: [(place: Int, request: InternalRaftRequest)] = []
  /// Revisions that two equally good hypotheses assign to different entries.
  var disputed: Set<Int64> = []
  /// Raft index of the next entry.
  private var next: UInt64
  /// Whether the alignment is below the compaction, where states are not known.
  var isBelowCompaction = false

  /// Prepares the alignment.
  ///
  /// - Parameters:
  ///   - index: All rows.
  ///   - consistentIndex: Raft index of the last applied entry.
  ///   - wanted: Main revisions whose entries are wanted.
  ///   - keys: Numbers of the keys whose rows below the compaction are wanted.
  package init(
    _ index: RevisionIndex,
    consistentIndex: UInt64,
    wanted: Set<Int64>,
    keys: Set<Int>
  ) {
    rules = RequestEffects(index)
    self.wanted = wanted
    next = consistentIndex
    layers = [[Node(revision: index.currentRevision, refusalCount: 0, parent: 0)]]
    for row in index.rows where row.main <= index.compactRevision {
      guard !row.isTombstone, keys.contains(row.key), wanted.contains(row.main) else { continue }
      oldRowsOfKey[row.key, default: []].append(oldRows.count)
      oldRows.append(
        OldRow(main: row.main, key: row.key, valueHash: row.valueHash, lease: row.lease)
      )
    }
    unsettledCount = oldRows.count
    lowestWanted = wanted.filter { $0 > index.compactRevision }.min() ?? .max
    isBelowCompaction = isCompacted(layers[0])
    updateIsFinished()
  }

  /// Takes the next older entry.
  ///
  /// - Returns: Whether older entries are needed.
  package mutating func take(_ entry: RevisionMaker, _ payload: EntryPayload) -> Bool {
    guard !isFinished, stop == nil else { return false }
    guard entry.index == next else {
      let last = next
      return end("the WAL has no entry \(last)")
    }
    next = entry.index == 0 ? 0 : entry.index - 1
    guard case .request(let request) = payload, request.request?.kind.mayRaiseRevision == true
    else { return true }
    if isBelowCompaction {
      takeOld(entry, request)
    } else {
      align(entry, request)
    }
    updateIsFinished()
    return !isFinished && stop == nil
  }

  /// Ends the alignment because there are no older entries.
  package mutating func endOfLog() {
    guard !isFinished, stop == nil else { return }
    if !isBelowCompaction { commitAgreed(paths()) }
    for row in oldRows where !row.isSettled { makers[row.main] = row.candidate }
    let first = next == .max ? next : next + 1
    _ = end("the WAL begins at entry \(first), and no entry in it has certainly made them")
  }

  /// Stops the alignment for a reason.
  mutating func end(_ reason: String) -> Bool {
    stop = reason
    return false
  }

  private mutating func updateIsFinished() {
    let lowest = layers.count == 1 ? layers[0].map(\.revision).min() ?? 0 : .max
    let isAligned = isBelowCompaction || lowest < lowestWanted
    isFinished = isAligned && unsettledCount == 0
  }
}
