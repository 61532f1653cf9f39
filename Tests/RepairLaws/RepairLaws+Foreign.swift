internal import DataDirRepair
internal import Findings
package import PropertyTesting
internal import SchemaFormat

/// The laws for a database of another history under the WAL, with further damage.
extension RepairLaws {
  /// Returns the law for a repair that is not told which history to keep.
  package static func foreignDatabase(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a repair of a foreign database names every write that it loses", cases: cases) {
      choices in
      let histories = try TwoHistories(choices, traffic)
      guard let outcome = try histories.trial.requireRepair() else { return }
      let mixed = histories.foreignKeys(mixedInto: outcome)
      choices.tally("the files show the fork", if: histories.isForkShown)
      choices.tally("keys of both histories", if: !mixed.isEmpty)
      if histories.isForkShown { return try histories.checkOneHistory(in: outcome) }
      guard !histories.mayLookContinued else { return }
      try histories.trial.oracle.check(outcome)
    }
  }

  /// Returns the law for `--keep`, which needs no proof that there are two histories.
  package static func keptHistory(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a repair keeps the history that is chosen, and names the other", cases: cases) {
      choices in
      let histories = try TwoHistories(choices, traffic)
      let part = choices.element(of: HistoryPart.allCases)
      choices.note("keep \(part)")
      // A database without a revision of its own is also an earlier state of each named backup.
      if part == .database, histories.isWithoutOwnRevision, !histories.trial.sources.isEmpty {
        try choices.discard()
      }
      guard let outcome = try histories.trial.repair({ $0.keptHistory = part }) else {
        let isPlain = histories.canBeRead(part) && histories.trial.files.damages.count == 1
        choices.tally("no result")
        return try choices.hold(!isPlain, "refused, although \(part) has data")
      }
      try histories.check(outcome, isOf: part)
    }
  }
}

/// A member whose `db` was replaced by that of a twin, of a branch, or of an abandoned history.
private struct TwoHistories {
  let trial: RepairTrial
  /// What the clients of the copied database were told.
  private let other: Ledger
  /// The number of writes that both histories have.
  private let sharedCount: Int
  private let isKubernetes: Bool
  private var choices: Choices { trial.choices }

  init(_ choices: Choices, _ traffic: Traffic) throws {
    let (past, path) = choices.element(of: [
      (LivedCluster.Past.nothing, "twin.db"), (.branched, "branch.db"),
      (.branchedLate, "branch.db"), (.forked, "abandoned.db"),
    ])
    isKubernetes = choices.bool()
    let cluster = try LivedCluster(
      choices,
      traffic,
      memberCount: 1,
      past: past,
      hasTwin: past == .nothing,
      isKubernetes: isKubernetes
    )
    var files = DamagedFiles(cluster, choices)
    files.replaceDatabase(by: path)
    choices.steps(0...1) { _ in
      files.apply(choices.element(of: [.cutLog, .zeroPage, .cutDatabase]))
    }
    let own = cluster.sources.filter { [.own, .origin].contains($0.relation) }
    let sources = own.filter { $0.path.hasSuffix(".db") && choices.chance(1, in: 3) }
    trial = try RepairTrial(cluster, files, sources: sources, choices)
    other = cluster.ledgers[path] ?? Ledger()
    sharedCount = cluster.sources.first { $0.path == path }?.count ?? 0
  }

  /// Whether the files prove that the database is of another history.
  ///
  /// That takes revisions after the fork that both still have. The WAL must also tell which of its
  /// entries made them: it begins with the first write, or its transactions compare with them.
  var isForkShown: Bool {
    let (ledger, traces) = (trial.ledger, trial.traces)
    let fork = ledger.writes[sharedCount].revision
    let common = ledger.writes.filter { write in
      write.revision > fork && write.revision <= traces.lastRevision
        && write.index >= traces.firstIndex && write.index <= traces.wholeIndex
        && write.items.contains { $0.bucket == .key }
    }
    let hasAllRows = trial.cluster.compactRevision == 0 && isDatabaseSpared
    return trial.oracle.beginsWithFirstWrite
      ? common.count >= 10
        && (trial.files.isLogSpared && isDatabaseSpared
          || trial.cluster.compactRevision == 0 && !trial.files.damages.contains(.cutDatabase))
      : hasAllRows && isKubernetes && common.count >= 25
  }

  /// Whether the database may look like a later state of the WAL's history.
  ///
  /// The WAL has lost its writes after the fork, or a compaction may have removed their rows.
  var mayLookContinued: Bool {
    let isAhead = trial.traces.lastIndex > trial.traces.entries.max() ?? 0
    return !trial.files.isLogSpared
      || isAhead && trial.cluster.compactRevision > 0 && sharedCount > 0
  }

  /// Whether the other history has written no key since the fork.
  var isWithoutOwnRevision: Bool { other.revision == other.writes[sharedCount].revision }

  private var isDatabaseSpared: Bool {
    Set(trial.files.damages).isDisjoint(with: [.zeroPage, .cutDatabase])
  }

  /// Whether a part has any row or write left.
  func canBeRead(_ part: HistoryPart) -> Bool {
    part == .database
      ? trial.traces.lastRevision > 0
      : trial.ledger.writes.contains {
        !$0.items.isEmpty && trial.traces.entries.contains($0.index)
      }
  }

  /// Returns the served keys whose values only one part's history had.
  private func keys(of outcome: RepairTrial.Outcome, onlyOf part: HistoryPart) -> [Ledger.Item] {
    let (own, rest) = part == .wal ? (trial.ledger, other) : (other, trial.ledger)
    return outcome.served.filter { item, value in
      let isWritten = { (write: Ledger.Write) in write.state[item]?.bytes == value.bytes }
      return item.bucket == .key && own.writes.contains(where: isWritten)
        && !rest.writes.contains(where: isWritten)
    }.keys.sorted { $0.text < $1.text }
  }

  /// Returns the served keys that only the other history had, if some only the member's had.
  func foreignKeys(mixedInto outcome: RepairTrial.Outcome) -> [Ledger.Item] {
    keys(of: outcome, onlyOf: .wal).isEmpty ? [] : keys(of: outcome, onlyOf: .database)
  }

  /// Requires no value of the other history, and the last state of a part that has all of it.
  func check(_ outcome: RepairTrial.Outcome, isOf part: HistoryPart) throws {
    let ledger = part == .wal ? trial.ledger : other
    let foreign = keys(of: outcome, onlyOf: part == .wal ? .database : .wal).map(\.text)
    try choices.hold(foreign.isEmpty, "\(foreign) are not of the history of \(part)")
    if part == .wal ? trial.oracle.firstLoggedCount == 0 : isDatabaseSpared {
      let buckets: Set<EtcdBucket> = [.key, .lease, .authUsers, .authRoles]
      let wrong = outcome.served.differences(from: ledger.state, in: buckets, withRevisions: true)
      try choices.hold(wrong.isEmpty, "\(wrong.map(\.text)) are not as \(part) has them")
    }
    try checkOneHistory(in: outcome)
  }

  /// Requires the keys of one history, and a name for all that either has otherwise.
  func checkOneHistory(in outcome: RepairTrial.Outcome) throws {
    let mixed = foreignKeys(mixedInto: outcome).map(\.text)
    // Without a choice, the plan says that nothing ties the database to the WAL.
    let isDoubted = outcome.losses.contains { $0.subject == .unprovenSource("m1/member/snap/db") }
    try choices.hold(
      mixed.isEmpty || isDoubted,
      "\(mixed) are served beside keys of the other history"
    )
    try trial.oracle.check(outcome)
    // With earlier rows of the WAL's history, a database that differs elsewhere looks only damaged.
    guard isDatabaseSpared, !isWithoutOwnRevision else { return }
    let buckets: Set<EtcdBucket> = [.key, .lease, .authUsers, .authRoles]
    for item in outcome.served.differences(from: other.state, in: buckets, withRevisions: false)
    where other.state[item] != nil {

      try choices.hold(
        outcome.losses.contains { $0.names(item) },
        "\(item.text) of the copied database is not kept, and not named"
      )
    }
  }
}
