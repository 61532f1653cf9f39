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

  /// Whether it takes a backup as the database with which a restore began the WAL.
  package var restoresAgain: Bool {
    guard case .repair(let steps, _) = verdict else { return false }
    return steps.contains { if case .restoreAgain = $0 { true } else { false } }
  }

  /// Whether its database is proven to belong with the WAL, so that no other one is worth a guess.
  var isTiedToLog: Bool {
    proof?.outcome(of: .link) == .holds && proof?.entries.pieces.isEmpty == false
  }

  /// Whether that WAL also leads to the last write that any file shows, or that the operator wants.
  var isExactToEnd: Bool {
    isTiedToLog && (proof?.outcome(of: .end) == .holds || basis?.isVouchedFor == true)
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

  /// The objections of all clauses, as losses without keys; a decision rests on these.
  var objections: [DataLoss] {
    Proof.Clause.allCases.flatMap { proof?.objections(to: $0) ?? [] }.map {
      DataLoss($0.kind, $0.subject)
    }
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

  /// Whether this loss is only a doubt about kept rows, from a warning or a damaged page.
  var isOfWarning: Bool {
    if case .database(let problem) = subject { return problem.severity == .warning }
    return subject == .keptRows(.damagedPage)
  }

  /// Whether some page has rows that the result lacks.
  var isOfRows: Bool { isOfKeys && !isOfEntries && subject != .keptRows(.uncommitted) }

  /// Whether the history of some key may lack a change, or have a wrong one.
  var leavesGaps: Bool {
    switch subject {
    case .bucket, .keptRows(.uncommitted): false
    case _: !isOfEntries
    }
  }

  /// Whether a member with this loss would forget entries, or answer other than the others.
  var splitsCluster: Bool {
    guard kind == .lost || kind == .mayBeLost else { return false }
    return subject != .passwords
  }
}
