internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import PropertyTesting
internal import RepairProof
internal import SchemaFormat

/// Judges a repair by the ledger and by the bytes of the files; it knows no rule of the product.
///
/// - *whole*: the result serves the last state of the ledger.
/// - *earlier*: it serves some state of the ledger.
/// - Unless it is whole, it names each wrong key whose last write can be read, and calls no key lost
///   that it serves.
///
/// It excuses what no file shows, and counts each: writes without a trace, a changed value without a
/// second copy, an old leaf that looks as after a compaction, and a fork with the same values.
struct Oracle {
  private let trial: RepairTrial
  private var ledger: Ledger { trial.ledger }
  private var traces: Traces { trial.traces }
  private var files: DamagedFiles { trial.files }
  private var choices: Choices { trial.choices }

  init(_ trial: RepairTrial) { self.trial = trial }

  // MARK: What the files have

  /// Whether any row, or any entry of a client, can be read.
  var canBeRead: Bool {
    traces.lastRevision > 0
      || ledger.writes.contains { !$0.items.isEmpty && traces.entries.contains($0.index) }
  }

  /// Whether any entry that changes a key can be read.
  var hasLoggedKey: Bool {
    ledger.writes.contains { write in
      traces.entries.contains(write.index) && write.items.contains { $0.bucket == .key }
    }
  }

  /// Whether the sound log has every write from the first.
  var beginsWithFirstWrite: Bool { traces.firstIndex == 1 && !trial.cluster.isRestored }

  /// The number of writes from which on the log leads to every state; nil if nothing leads into it.
  ///
  /// Equal indexes prove nothing. So a source leads into the log only if that has the entry of its
  /// last put, and of every write since, and no other request of the life can have made that row.
  var firstLoggedCount: Int? {
    guard files.isLogSpared else { return nil }
    if beginsWithFirstWrite { return 0 }
    return trial.sources.filter { $0.relation == .own && !hadAuth }.map(\.count).filter { count in
      let puts = ledger.writes[count].state.keys.filter { $0.bucket == .key }
      let last = puts.map { ledger.lastChange(of: $0, within: count) }.max() ?? 0
      // The entry of a put that keeps its value does not have that value.
      let hasValue =
        last == 0
        || ledger.writes[last].items.contains { item in
          ledger.writes[last].state[item]?.bytes != ledger.writes[last - 1].state[item]?.bytes
        }
      return hasValue && traces.entries.contains(ledger.writes[last].index)
    }.min()
  }

  /// The number of writes up to the last entry that can be read.
  var loggedCount: Int { ledger.count(upTo: traces.entries.max() ?? 0) }

  /// Whether an alarm or auth was ever on.
  var couldRefuse: Bool {
    hadAuth || ledger.writes.contains { $0.items.contains { $0.bucket == .alarm } }
  }

  /// Whether the database is as the member has left it.
  var isDatabaseSpared: Bool {
    files.readable("m1/member/snap/db") == trial.cluster.files["m1/member/snap/db"]
  }

  private var hadAuth: Bool { ledger.writes.contains { $0.items.contains(.authEnabled) } }

  /// Whether a named source has something that the member lacks or has otherwise, while etcd serves
  /// on the member; or nothing is left of the member, and the sources are of several histories.
  var mayLeaveChoice: Bool {
    let isOfOtherHistory = trial.sources.contains { $0.relation == .fork || $0.relation == .twin }
    // Nothing may tell whose the files are; such a member of several is replaced.
    if trial.cluster.memberCount > 1, !hasLoggedKey, !isDatabaseSpared { return true }
    guard canBeRead else { return isOfOtherHistory }
    let mayDiffer =
      isOfOtherHistory || trial.sources.contains { $0.count > loggedCount }
      || !trial.sources.isEmpty
        && (files.mayHaveChangedValues || files.hasRun || files.damages.contains(.losePages))
    return mayDiffer && files.servesAsItIs
  }

  /// The number of writes that a repair must answer for.
  ///
  /// These are all, unless the log ends early and after everything that any file shows.
  private var tracedCount: Int {
    if let count = trial.countTracedByAll { return count }
    guard let end = traces.entries.max(), end >= traces.lastIndex else { return ledger.count }
    let count = ledger.count(upTo: end)
    let isPassed =
      !hasForeignDatabase && traces.lastRevision > ledger.writes[count].revision
      || trial.sources.contains { $0.count > count }
    return isPassed ? ledger.count : count
  }

  // MARK: What no file shows

  /// Whether damage has changed a value, and no other file has the right one: pages have no checksums.
  ///
  /// An entry has it only if it shows that it made this row. That takes a log from the first write,
  /// or a put that nothing can have refused.
  private func isUnseenDamage(
    _ value: Ledger.Value,
    of item: Ledger.Item,
    without leftOut: [String]
  ) -> Bool {
    guard files.mayHaveChangedValues,
      let write = ledger.writes.first(where: { $0.state[item]?.revision == value.revision }),
      let right = write.state[item]?.bytes, right.count == value.bytes.count, right != value.bytes,
      zip(right, value.bytes).allSatisfy({ $0 == $1 || $0 ^ 2 == $1 || $1 == 0 })
    else { return false }
    let isLogged =
      traces.entries.contains(write.index) && write.index <= traces.wholeIndex
      && (files.isLogSpared || write.index <= traces.wholeCommit)
      && (beginsWithFirstWrite || !write.isConditional && !couldRefuse)
    let isCopied = trial.sources.contains {
      $0.relation == .own && !leftOut.contains($0.path)
        && ledger.writes[$0.count].state[item]?.revision == value.revision
    }
    choices.tally("excused: a changed value without a copy", if: !isLogged && !isCopied)
    return !isLogged && !isCopied
  }

  /// Whether an old leaf hides a write, and the files look as after a compaction.
  ///
  /// Only an entry that nothing can have refused shows the difference.
  private func isHidden(_ write: Ledger.Write, served: Ledger.Value?) -> Bool {
    guard files.damages.contains(.losePages), firstLoggedCount == nil,
      !beginsWithFirstWrite || write.index > traces.wholeIndex,
      !traces.entries.contains(write.index) || write.isConditional || couldRefuse
    else { return false }
    let isHidden =
      write.revision > traces.lastRevision && traces.entries.contains(write.index)
      || !traces.hiddenRevisions.isDisjoint(with: [write.revision, served?.revision ?? 0])
    choices.tally("excused: an old leaf", if: isHidden)
    return isHidden
  }

  private var hasForeignDatabase: Bool {
    trial.cluster.sources.contains { $0.path == files.copiedBackup && $0.relation != .own }
  }

  /// Whether the database is of another history, and nothing in the WAL can show that.
  ///
  /// It is ahead of the WAL, and has each of its values that auth cannot have refused, or a
  /// compaction have left an equal one of.
  var isForeignDatabaseUnseen: Bool {
    let database = files.readable("m1/member/snap/db")
    guard hasForeignDatabase else { return false }
    let index = Traces.consistentIndexes(in: database).max() ?? 0
    guard index > traces.entries.max() ?? 0 else { return false }
    let puts = ledger.writes.flatMap { write in
      write.items.compactMap { item in write.state[item].map { item.name + $0.bytes } }
    }
    return hadAuth || trial.cluster.compactRevision > 0 && Set(puts).count < puts.count
      || ledger.writes.filter { traces.entries.contains($0.index) }.allSatisfy { write in
        write.items.filter { $0.bucket == .key }.compactMap { write.state[$0]?.bytes }
          .allSatisfy { $0.isEmpty || !Traces.offsets(of: $0, in: database).isEmpty }
      }
  }

  // MARK: Judgments

  /// Returns the items that are not as after some writes; of a proven state, also by their revisions.
  func wrongItems(in outcome: RepairTrial.Outcome, after count: Int? = nil) -> [Ledger.Item] {
    let count = count ?? ledger.count
    let state = ledger.writes[count].state
    return outcome.served
      .differences(from: state, in: outcome.buckets, withRevisions: outcome.grade != .unproven)
      .filter { item in
        guard item.bucket == .key else { return true }
        if let value = outcome.served[item], value.revision == state[item]?.revision,
          isUnseenDamage(value, of: item, without: outcome.leftOut)
        {
          return false
        }
        return !isHidden(
          ledger.writes[ledger.lastChange(of: item, within: count)],
          served: outcome.served[item]
        )
      }
  }

  /// Returns the number of writes whose state a result has; nil if it never existed.
  ///
  /// If its grade names a revision, only a state at that revision counts.
  func count(ofStateOf outcome: RepairTrial.Outcome) -> Int? {
    var past = outcome
    past.buckets = past.buckets.filter { bucket in
      // The ledger has the alarms of several members as one write, and the log as several.
      let namesAlarm = outcome.losses.contains { $0.subject == .bucket(.alarm) }
      return bucket != .members
        && (bucket != .alarm || trial.cluster.memberCount == 1 && !namesAlarm)
    }
    return (0...ledger.count).last { count in
      let revision = ledger.writes[count].revision
      return outcome.revision ?? revision == revision && wrongItems(in: past, after: count).isEmpty
    }
  }

  /// Requires a whole result of one damage that the files can mend; other yield is only counted.
  func checkAllIsKept(in outcome: RepairTrial.Outcome) throws {
    let isPlain =
      trial.sources.allSatisfy { $0.relation == .own } && files.copiedBackup == nil && !files.hasRun
      && (beginsWithFirstWrite && files.isLogSpared || files.damages.isEmpty)
      // Nothing shows whether etcd has served from well-formed old pages.
      && !files.damages.contains(.losePages)
    try choices.hold(outcome.grade == .whole || !isPlain, "not whole, although the log has all")
    choices.tally("the files have all, and so has the result", if: wrongItems(in: outcome).isEmpty)
    choices.tally("the files have all")
  }

  /// Holds a result to its grade, and its losses to what the files have.
  func check(_ outcome: RepairTrial.Outcome) throws {
    let traced = tracedCount
    choices.tally("excused: writes without a trace", if: traced < ledger.count)
    let (early, late) = (Set(wrongItems(in: outcome, after: traced)), wrongItems(in: outcome))
    if outcome.isRepaired, late.isEmpty {
      choices.tally(
        outcome.grade == .whole ? "right and whole" : "right, but open: \(outcome.openClauses[0])"
      )
    }
    if outcome.grade == .earlier {
      try choices.hold(
        count(ofStateOf: outcome) != nil,
        "graded earlier, and the state never existed at revision \(outcome.revision ?? 0)"
      )
    }
    for item in late where early.contains(item) {
      let write = ledger.writes[ledger.lastChange(of: item, within: ledger.count)]
      let isSame = outcome.served[item]?.bytes == ledger.state[item]?.bytes
      let isExcused = outcome.grade != .whole && (isSame || !isReadable(write, item))
      try choices.hold(
        isExcused || outcome.losses.contains { $0.names(item) },
        "graded \(outcome.grade), and \(item.text) is \(outcome.served[item] == nil ? "missing" : "wrong") "
          + "and not named; its last write is entry \(write.index), at revision \(write.revision)"
      )
    }
    try checkNoKeptKeyIsLost(in: outcome)
  }

  /// Requires that no key is called lost whose last value is served, unless a file has another one.
  private func checkNoKeptKeyIsLost(in outcome: RepairTrial.Outcome) throws {
    guard trial.sources.allSatisfy({ $0.relation == .own }), files.copiedBackup == nil,
      !files.hasRun, !files.mayHaveChangedValues,
      trial.cluster.memberCount == 1,
      outcome.served.filter({ $0.key.bucket == .key })
        == ledger.state.filter({ $0.key.bucket == .key })
    else { return }
    let lost = outcome.losses.filter(\.isCertain).unservedKeys.map { Ledger.Item(.key, $0) }.filter
    { item in
      let write = ledger.writes[ledger.lastChange(of: item, within: ledger.count)]
      return outcome.served[item] != nil && !traces.mentions(item.name, after: write.index)
    }
    try choices.hold(lost.isEmpty, "\(lost.map(\.text).sorted()) are called lost, and are served")
  }

  /// Whether the member's files show that a write has put a key.
  private func isReadable(_ write: Ledger.Write, _ item: Ledger.Item) -> Bool {
    guard item.bucket == .key, write.state[item] != nil else { return false }
    let isStored =
      isDatabaseSpared && write.revision <= traces.lastRevision
    // A later request for the same key may have failed, and no file records that.
    return isStored
      || traces.entries.contains(write.index) && !hadAuth
        && !traces.mentions(item.name, after: write.index)
  }

}

extension DataLoss {
  /// Whether it names a key, or the bucket of another item.
  func names(_ item: Ledger.Item) -> Bool {
    item.bucket == .key ? isOfKeys && keys.contains(item.name) : subject == .bucket(item.bucket)
  }
}
