internal import ByteCoding
import DataDirCheck
internal import Findings
internal import PropertyTesting
internal import RepairProof
internal import SchemaFormat

/// Judges a repair by the ledger and by the bytes of the files; it knows no rule of the product.
///
/// - *whole*: the result serves the last state of the ledger.
/// - *earlier*: it serves some state of the ledger.
/// - Unless it is whole, it names each wrong key whose last write can be read. Only a write that
///   cannot be read may lie in a range instead.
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
      return traces.entries.contains(ledger.writes[last].index)
    }.min()
  }

  /// The number of writes up to the last entry that can be read.
  var loggedCount: Int { ledger.count(upTo: traces.entries.max() ?? 0) }

  /// Whether an alarm or auth was ever on.
  var couldRefuse: Bool {
    hadAuth || ledger.writes.contains { $0.items.contains { $0.bucket == .alarm } }
  }

  private var isDatabaseSpared: Bool {
    files.readable("m1/member/snap/db") == trial.cluster.files["m1/member/snap/db"]
  }

  private var hadAuth: Bool { ledger.writes.contains { $0.items.contains(.authEnabled) } }

  /// Whether a named source has something that the member lacks or has otherwise, while etcd serves
  /// on the member; or nothing is left of the member, and the sources are of several histories.
  var mayLeaveChoice: Bool {
    let isOfOtherHistory = trial.sources.contains { $0.relation == .fork || $0.relation == .twin }
    guard canBeRead else { return isOfOtherHistory }
    // Nothing may tell whose the files are; such a member of several is replaced.
    if trial.cluster.memberCount > 1, !hasLoggedKey, !isDatabaseSpared { return true }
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
  private func isUnseenDamage(_ value: Ledger.Value, of item: Ledger.Item) -> Bool {
    guard files.mayHaveChangedValues,
      let write = ledger.writes.first(where: { $0.state[item]?.revision == value.revision }),
      let right = write.state[item]?.bytes, right.count == value.bytes.count, right != value.bytes,
      zip(right, value.bytes).allSatisfy({ $0 == $1 || $0 ^ 2 == $1 || $1 == 0 })
    else { return false }
    let isLogged =
      traces.entries.contains(write.index) && write.index <= traces.wholeIndex && files.isLogSpared
      && (beginsWithFirstWrite || !write.isConditional && !couldRefuse)
    let isCopied = trial.sources.contains {
      $0.relation == .own && ledger.writes[$0.count].state[item]?.revision == value.revision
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

  /// Whether no write up to an entry would change the state of the copied database, because its
  /// alarm or its auth refuses them.
  ///
  /// A healthy member that began with this state has the same files.
  private func isRefusedByCopy(upTo index: UInt64) -> Bool {
    guard !beginsWithFirstWrite,
      let copy = files.copiedBackup.flatMap({ trial.cluster.ledgers[$0] })?.state
    else { return false }
    let (hasAlarm, hasAuth) = (
      copy.keys.contains { $0.bucket == .alarm }, copy[.authEnabled] != nil
    )
    let logged = ledger.writes.filter { $0.index <= index && traces.entries.contains($0.index) }
    return (hasAlarm || hasAuth)
      && logged.allSatisfy { write in
        let buckets = Set(write.items.map(\.bucket))
        let adds = write.items.contains {
          [.key, .lease].contains($0.bucket) && write.state[$0] != nil
        }
        return write.items.allSatisfy { copy[$0]?.bytes == write.state[$0]?.bytes }
          || hasAlarm && adds
          || hasAuth && write.state[.authEnabled] == nil
            && buckets.isSubset(of: [.key, .authUsers, .authRoles])
      }
  }

  /// Whether the database is of another history, and nothing in the WAL can show that.
  ///
  /// It refuses every write. Or it is ahead of the WAL, and has each of its values that auth cannot
  /// have refused, or a compaction have left an equal one of.
  var isForeignDatabaseUnseen: Bool {
    let database = files.readable("m1/member/snap/db")
    guard hasForeignDatabase else { return false }
    let index = Traces.consistentIndexes(in: database).max() ?? 0
    guard index > traces.entries.max() ?? 0 else { return isRefusedByCopy(upTo: index) }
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
          isUnseenDamage(value, of: item)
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
  /// A lease, user or role may be of another time if the result names its bucket.
  func count(ofStateOf outcome: RepairTrial.Outcome) -> Int? {
    var past = outcome
    past.buckets = past.buckets.filter { bucket in
      // The ledger has the alarms of several members as one write, and the log as several.
      bucket == .key
        || bucket != .members && (bucket != .alarm || trial.cluster.memberCount == 1)
          && !outcome.losses.contains { $0.subject == .bucket(bucket) }
    }
    return (0...ledger.count).last { wrongItems(in: past, after: $0).isEmpty }
  }

  /// Requires every write of the ledger, and a proof of that unless something can be in doubt.
  func checkAllIsKept(in outcome: RepairTrial.Outcome) throws {
    let wrong = wrongItems(in: outcome).filter { item in
      // A learner cannot stay beside a result that is not proven.
      guard item.bucket != .members else { return !outcome.losses.contains { $0.names(item) } }
      // One other copy shows that a value has changed, but not where.
      return !files.mayHaveChangedValues || beginsWithFirstWrite
        || !outcome.losses.contains { $0.kind == .doubtful && $0.names(item) }
    }
    try choices.hold(wrong.isEmpty, "\(wrong.map(\.text)) differ, although the files have all")
    let isPlain =
      beginsWithFirstWrite && files.isLogSpared && trial.sources.allSatisfy { $0.relation == .own }
    try choices.hold(outcome.grade == .whole || !isPlain, "not whole, although the log has all")
  }

  /// Holds a result to its grade, and requires each wrong item to be named or declared.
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
        "graded earlier, and the state never existed"
      )
    }
    for item in late where early.contains(item) {
      let places = [traced, ledger.count].map { ledger.lastChange(of: item, within: $0) }
      let write = ledger.writes[places[0]]
      if places[1] == 0, hasForeignDatabase,
        outcome.openClauses.contains(where: ["link", "dissent"].contains)
      {
        choices.tally("excused: a key of another history, in a result that is said to be of none")
        continue
      }
      let isSame = outcome.served[item]?.bytes == ledger.state[item]?.bytes
      try choices.hold(
        outcome.losses.contains { loss in
          loss.names(item)
            || (isSame || !isReadable(ledger.writes[places[1]], item))
              && places.contains { $0 > 0 && declares(loss, ledger.writes[$0]) }
            // No write of this history has made the key, so its own revision must be in doubt.
            || places[1] == 0 && doubts(loss, revision: outcome.served[item]?.revision ?? 0)
        },
        "graded \(outcome.grade), and \(item.text) is \(outcome.served[item] == nil ? "missing" : "wrong") "
          + "and not named; its last write is entry \(write.index), at revision \(write.revision)"
      )
    }
  }

  /// Whether the member's files show that a write has put a key.
  private func isReadable(_ write: Ledger.Write, _ item: Ledger.Item) -> Bool {
    guard item.bucket == .key, write.state[item] != nil else { return false }
    let isStored =
      isDatabaseSpared && write.revision <= traces.lastRevision
    // The checksum of the first record behind damage cannot be tested, and no file tells whether a
    // later request about the key has failed.
    return isStored
      || traces.entries.isSuperset(of: [write.index, max(write.index, 1) - 1]) && !hadAuth
        && !files.damages.contains(.misdirectLogSector)
        && !traces.mentions(item.name, after: write.index)
  }

  /// Whether a write lies in the range of a loss.
  func declares(_ loss: DataLoss, _ write: Ledger.Write) -> Bool {
    let revision = write.revision + (write.items.contains { $0.bucket == .key } ? 0 : 1)
    switch loss.subject {
    case .revisions, .unreadableRows: return doubts(loss, revision: revision)
    case .entries(let range), .cutEntries(let range, _), .skippedEntries(let range):
      return range.contains(write.index)
    case .entriesAfter(let index), .truncatedWrites(let index): return write.index > index
    case .writesOfOthers, .unusedSource: return write.index > traces.entries.max() ?? 0
    case _: return false
    }
  }

  private func doubts(_ loss: DataLoss, revision: Int64) -> Bool {
    choices.tally("any revision is in doubt", if: loss.isOfAnyKey)
    return switch loss.subject {
    case .revisions(let ranges, _), .unreadableRows(let ranges): ranges.holds(revision)
    case _: false
    }
  }
}

extension DataLoss {
  /// Whether it names a key, or the bucket of another item.
  func names(_ item: Ledger.Item) -> Bool {
    item.bucket == .key ? isOfKeys && keys.contains(item.name) : subject == .bucket(item.bucket)
  }
}
