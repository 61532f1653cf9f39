internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import EtcdMessages
internal import Findings
internal import RepairProof
internal import SchemaFormat

/// What a search asks about a plan and its losses.
extension RepairPlan {
  /// Whether the member needs a repair and the planner has refused it.
  var isDeadEnd: Bool {
    switch verdict {
    case .refused(.undecided), .refused(.unprovenSource), .refused(.noRightValue), .sound, .repair:
      false
    case .refused: true
    }
  }

  /// Whether the keys of the result are put together from the rows and entries of all sources.
  var joinsKeys: Bool {
    guard case .repair(let steps, _) = verdict else { return false }
    return steps.contains { step in
      if case .provenKeys = step { true } else if case .salvageKeys = step { true } else { false }
    }
  }

  /// Whether it takes a backup as the database with which a restore began the WAL.
  package var restoresAgain: Bool {
    guard case .repair(let steps, _) = verdict else { return false }
    return steps.contains { if case .restoreAgain = $0 { true } else { false } }
  }

  /// The revision before the first whose rows are missing or in doubt; nil if there is none.
  var lastProvenRevision: Int64? {
    proof?.objections(to: .base).compactMap { objection in
      switch objection.subject {
      case .revisions(let ranges, _), .unreadableRows(let ranges):
        ranges.first.map { $0.lowerBound - 1 }
      case _: nil
      }
    }.min()
  }

  /// Number of keys whose newest row the member's own pages have, and the result has not.
  var droppedKeyCount: Int {
    let objections = [.end, .dissent].flatMap { proof?.objections(to: $0) ?? [] }.filter {
      if case .revisions = $0.subject { return $0.path == path }
      return $0.subject == .rows(of: report.parts?.layout.database?.path ?? path)
    }
    // Rows of another history than a proven one are not worth a salvage.
    let isProven = [.base, .link].allSatisfy { proof?.outcome(of: $0) == .holds }
    if isProven, proof?.outcome(of: .dissent) == .fails { return 0 }
    return Set(objections.flatMap(\.keys)).count
  }

  /// Whether both results serve the same keys with the same values.
  func hasSameKeys(as other: RepairPlan) -> Bool {
    guard let own = proof?.servedRows(), let theirs = other.proof?.servedRows() else {
      return false
    }
    return own.count == theirs.count && Set(own.map(\.content)) == Set(theirs.map(\.content))
  }

  /// Whether the result needs one start of a later release than the member runs.
  var repeatsDowngrade: Bool {
    guard case .repair(let steps, _) = verdict else { return false }
    return steps.contains { if case .repeatDowngrade = $0 { true } else { false } }
  }

  /// Whether the plan drops the WAL because the chosen database is older than its first entry.
  var dropsLogForOlderDatabase: Bool {
    guard let log, let first = report.parts?.wal?.firstIndex else { return false }
    return log.lastIndex + 1 < first && losses.contains { $0.isOfEntries && !$0.keys.isEmpty }
  }

  /// Lets a server compact the rows when it starts, so that no watcher reads a history with gaps.
  ///
  /// - Throws: ``RepairRefusal`` if a member of several has such a gap; it must not compact alone.
  mutating func compact() throws(RepairRefusal) {
    guard case .repair(let steps, let promise) = verdict else { return }
    guard log?.membership.confState.voters.count ?? 1 == 1 else {
      guard case .joined(let joined) = database, joined.lacksHistory else { return }
      throw .wouldDiffer(DataLoss(.lost, .history(before: promise.revision)))
    }
    verdict = .repair(steps + [.compact(revision: promise.revision)], promise)
    edits.append(.compact(revision: promise.revision))
    guard case .joined(var joined) = database else { return }
    uncompacted = database
    joined.dropRowsBeforeGaps()
    database = .joined(joined)
  }
}

extension DataLoss {
  /// Whether it only says that a bucket besides `key` may lack something.
  var mayBeOfOtherBucket: Bool { kind == .mayBeLost && !isOfKeys }

  /// Whether some page has rows that the result lacks.
  var isOfRows: Bool { isOfKeys && !isOfEntries }

  /// Whether the history of some key may lack a change, or have a wrong one.
  var leavesGaps: Bool {
    switch subject {
    case .bucket, .leasesOfKeys: false
    case _: !isOfEntries
    }
  }

  /// Whether a member with this loss would forget entries, or answer other than the others.
  var splitsCluster: Bool {
    guard kind == .lost || kind == .mayBeLost else { return false }
    return subject != .passwords
  }
}
