internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
internal import PropertyTesting
internal import RepairAudit
internal import Replay
internal import SchemaFormat
internal import SystemIO

/// The repair of member `m1`, and the comparison of what it serves with the ledger.
///
/// Of the plan only its claims are read: the verdict and the losses. What a repair cannot know, and
/// what it must achieve, follow from the life and from the damage that the law has done.
struct RepairTrial {
  /// What a repair has given.
  struct Outcome {
    let served: Ledger.State
    let losses: [DataLoss]
    /// The kinds of items that must be as in the ledger.
    var buckets: Set<EtcdBucket>
  }

  let cluster: LivedCluster
  let files: DamagedFiles
  let choices: Choices
  /// What is named beside `m1`.
  var sources: [LivedCluster.Source]
  var server = LedgerServer.lone
  let traces: Traces
  var ledger: Ledger { cluster.ledger }

  init(
    _ cluster: LivedCluster,
    _ files: DamagedFiles,
    sources: [LivedCluster.Source],
    _ choices: Choices
  ) throws {
    (self.cluster, self.files, self.sources, self.choices) = (cluster, files, sources, choices)
    traces = try Traces(cluster, files)
    if let folder = ThisProcess.environment("ASSAY_KEEP") { try files.write(to: folder) }
  }

  // MARK: What the files allow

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
  var beginsWithFirstWrite: Bool { traces.firstIndex == 1 && !cluster.isRestored }

  /// The number of writes from which on the log leads to every state; nil if nothing leads into it.
  var firstLoggedCount: Int? {
    guard files.isLogSpared else { return nil }
    if beginsWithFirstWrite { return 0 }
    // Equal indexes prove nothing: the source must have a value that the log has put. If the log
    // has denied puts, up to three such values may be old ones that were written again.
    let hadAuth = ledger.writes.contains { $0.items.contains(.authEnabled) }
    return sources.filter { $0.kinship == .own }.map(\.count).filter { count in
      (hadAuth ? 3 : 0)
        < ledger.writes[count].state.keys.count { item in
          item.bucket == .key
            && traces.entries.contains(
              ledger.writes[ledger.lastChange(of: item, within: count)].index
            )
        }
    }.min()
  }

  /// The number of writes up to the last entry that can be read.
  private var loggedCount: Int { ledger.count(upTo: traces.entries.max() ?? 0) }

  /// The number of writes that a repair must answer for.
  ///
  /// These are all, unless the log ends early and after everything that any file shows.
  private var tracedCount: Int {
    guard let end = traces.entries.max(), end >= traces.lastIndex else { return ledger.count }
    let count = ledger.count(upTo: end)
    let isPassed =
      traces.lastRevision > ledger.writes[count].revision || sources.contains { $0.count > count }
    return isPassed ? ledger.count : count
  }

  /// Takes back damage inside a value that no other file has: pages have no checksums.
  ///
  /// One copy without a digest shows the damage, but not which of the two has it.
  func withoutUnseenDamage(_ served: Ledger.State, _ losses: [DataLoss]) -> Ledger.State {
    guard files.mayHaveChangedValues else { return served }
    var mended = served
    for (item, value) in served where item.bucket == .key {
      let place = ledger.writes.firstIndex { $0.state[item]?.revision == value.revision }
      guard let place, let written = ledger.writes[place].state[item]?.bytes,
        written.count == value.bytes.count,
        zip(written, value.bytes).allSatisfy({ $0 == $1 || $0 ^ 2 == $1 || $1 == 0 })
      else { continue }
      let index = ledger.writes[place].index
      let isLogged =
        traces.entries.contains(index) && index <= traces.wholeIndex && hasSucceeded(place)
      let copies = sources.filter {
        $0.kinship == .own && ledger.writes[$0.count].state[item]?.revision == value.revision
      }
      // If the row is the last of a backup, the two may have gone on differently there.
      // If the cluster had a learner, the backup may have been taken from that.
      let votes = copies.map { copy in
        let states = [ledger.writes[copy.count].state, ledger.state]
        return copy.path.hasSuffix(".db") && ledger.writes[copy.count].revision > value.revision
          && !states.contains { $0.keys.contains { $0.bucket == .members } } ? 2 : 1
      }
      let isTied = votes == [1] && losses.contains { $0.names(item) }
      if !isLogged, copies.isEmpty || isTied { mended[item]?.bytes = written }
    }
    return mended
  }

  /// Whether the files show that a write in the log has made a row.
  ///
  /// At the beginning of a log that lacks the first writes, a sound member looks the same if the
  /// write has failed and the row is older. Only the rows of earlier entries rule that out. Before
  /// lost entries it takes a later row, or one of those may have written the key again.
  private func hasSucceeded(_ place: Int) -> Bool {
    let live = ledger.items(in: .key).map { ledger.lastChange(of: $0, within: ledger.count) }
    let isFollowed = live.contains { $0 > place && ledger.writes[$0].index <= traces.wholeIndex }
    guard files.isLogSpared || isFollowed else { return false }
    guard !beginsWithFirstWrite, couldRefuse || ledger.writes[place].isConditional else {
      return true
    }
    return live.count { $0 < place && traces.entries.contains(ledger.writes[$0].index) } > 3
  }

  /// Whether an old leaf hides a write, and the files look as after a compaction.
  ///
  /// Only an entry that nothing can have refused shows the difference.
  private func isHidden(_ write: Ledger.Write, served: Ledger.Value?) -> Bool {
    guard firstLoggedCount == nil, !beginsWithFirstWrite || write.index > traces.wholeIndex else {
      return false
    }
    let isProven = traces.entries.contains(write.index) && !write.isConditional && !couldRefuse
    let isAfterAllRows = files.damages.contains(.losePages) && write.revision > traces.lastRevision
    if !isProven, isAfterAllRows, traces.entries.contains(write.index) { return true }
    return !isProven
      && !traces.hiddenRevisions.isDisjoint(with: [write.revision, served?.revision ?? 0])
  }

  /// Whether a lease, user or role came from a restored backup that the repair was not given.
  ///
  /// The repair cannot name such an item, because no file that it reads has a trace of it.
  private func isOnlyInOrigin(_ item: Ledger.Item) -> Bool {
    guard let copied = files.copiedBackup, ["early.db", "late.db"].contains(copied),
      !sources.contains(where: { [.origin, .own].contains($0.kinship) })
    else { return false }
    return cluster.ledgers[copied]?.state[item] != cluster.ledgers["origin.db"]?.state[item]
  }

  /// Whether an alarm or auth was ever on.
  var couldRefuse: Bool {
    ledger.writes.contains { $0.items.contains { $0.bucket == .alarm || $0 == .authEnabled } }
  }

  // MARK: Repairs

  /// Repairs with the loss accepted, and starts the server; nil if there is no result.
  ///
  /// It follows the advice of a refusal: a member that is the only one left is told so, and its name.
  func repair(_ change: (inout RepairGoal) -> Void = { _ in }) throws -> Outcome? {
    var (goal, refusal) = (RepairGoal(change), RepairRefusal?.none)
    if let outcome = try repair(to: goal, &refusal) { return outcome }
    guard cluster.memberCount == 1 || goal.goesOnAlone else { return nil }
    let hadLearner = ledger.writes.contains { $0.items.contains { $0.bucket == .members } }
    switch refusal {
    case .ownerUnknown, .membersUnknown:
      goal.member = MemberRecord(id: 0, peerURLs: ["http://m1:2380"], name: "m1")
    case _: guard !goal.goesOnAlone, hadLearner || cluster.isForced else { return nil }
    }
    goal.goesOnAlone = true
    return try repair(to: goal, &refusal)
  }

  /// The plan forecasts the audit, no source changes, and a second repair has nothing to do.
  private func carryOut(_ plan: RepairPlan, on disk: InMemoryFileSystem) throws {
    let found = try Repair(plan, on: disk, runner: SerialRunner()).write(to: "new")
    try choices.hold(found == plan.losses, "the written files lose \(found.map(\.clause))")
    for (path, bytes) in files.files {
      try choices.hold(
        try disk.contents(of: path, byteCountMax: .max) == bytes,
        "\(path) has changed"
      )
    }
    let second = try RepairPlanner(disk, runner: SerialRunner()).plan("new").verdict
    guard case .sound = second else { throw Falsified("a second repair is needed: \(second)") }
  }

  /// Logs the plan, and fails if it accuses a healthy member, or takes its database for a foreign one.
  private func examine(_ plan: RepairPlan) throws {
    choices.note(
      "findings: \(plan.report.groups.map(\.first.problem)); unused: \(plan.unusedPaths)"
    )
    for loss in plan.losses {
      choices.note("loses \(loss.clause): \(loss.keys.map { printable($0) })")
    }
    let errors = plan.report.findings.filter { $0.severity == .error && $0.has(.foundByReplay) }
    try choices.hold(
      errors.isEmpty || files.files != cluster.files || !files.damages.isEmpty,
      "a healthy member has \(errors.map(\.problem))"
    )
    let isCalledForeign = plan.report.findings.contains { $0.problem == .rowsUnlogged }
    try choices.hold(
      files.copiedBackup != nil || files.hasRun || !isCalledForeign && plan.keptHistory == nil,
      "the member's own database is taken for a foreign one"
    )
  }

  private func repair(to goal: RepairGoal, _ reason: inout RepairRefusal?) throws -> Outcome? {
    let disk = InMemoryFileSystem(files.files)
    for folder in ["m1", "m1/member", "m1/member/snap"] where try !disk.exists(folder) {
      try disk.createDirectory(folder)
    }
    choices.note("repair with \(sources.map(\.path))\(goal.goesOnAlone ? ", alone" : "")")
    let plan: RepairPlan
    do {
      plan = try RepairPlanner(
        DyingDisk(disk, badSectors: files.badSectors),
        runner: SerialRunner()
      )
      .plan("m1", others: sources.map(\.path), goal: goal)
    } catch let error where error is LogMomentError || error is RangeError || error is NotEtcd {
      choices.note("\(error)")
      return nil
    }
    try examine(plan)
    var losses = plan.losses
    switch plan.verdict {
    case .refused(.undecided(let loss)):
      // The member is sound, and stays as it is.
      losses = [loss]
      try disk.rename("m1", to: "new")
    case .refused(.unprovenSource(let path))
    where sources.contains { $0.path == path && $0.kinship != .origin }
      && loggedCount < ledger.count:
      losses = [DataLoss(.mayBeLost, .unusedSource(path))]
      try disk.rename("m1", to: "new")
    // Beside an old database or after a rollback, a fork can look like a later backup. As advised, retry without it.
    case .refused(.unprovenSource(let path))
    where sources.contains { $0.path == path && $0.kinship == .fork }
      && (files.hasRun || files.damages == [.losePages]
        || files.isLogSpared && files.damages.last == .rollBackDatabase):
      var chosen = self
      chosen.sources.removeAll { $0.path == path }
      return try chosen.repair(to: goal, &reason)
    case .refused(let refusal):
      reason = refusal
      choices.tally("refused")
      choices.note("refused: \(refusal.reason)")
      return nil
    // The files are from before the forced start, and the plan says that they need a quorum.
    case _
    where cluster.isForced && !goal.goesOnAlone && loggedCount < ledger.count
      && plan.report.facts.members.count(where: { !$0.isLearner }) > 1:
      return nil
    case .sound:
      choices.tally("sound")
      try disk.rename("m1", to: "new")
    case .repair(let steps, _):
      choices.note("steps: \(steps.map(\.action))")
      for step in steps { choices.tally(step.name) }
      try carryOut(plan, on: disk)
    }
    choices.tally("with a loss", if: !plan.losses.isEmpty)
    return Outcome(
      served: withoutUnseenDamage(try server.serve(disk), losses),
      losses: losses,
      buckets: server.buckets.subtracting(goal.goesOnAlone ? [.members] : [])
    )
  }

  /// Repairs, and holds the result to the ledger; whole, if the files have every write.
  @discardableResult
  func check(mustBeWhole: Bool, _ change: (inout RepairGoal) -> Void = { _ in }) throws -> Outcome?
  {
    guard let outcome = try repair(change) else {
      try choices.hold(!mustBeWhole, "refused, although the files have all")
      let isAlone = cluster.memberCount == 1 || RepairGoal(change).goesOnAlone
      try choices.hold(!isAlone || !canBeRead, "refused, although rows or entries can be read")
      return nil
    }
    if mustBeWhole {
      let wrong = wrongItems(in: outcome).map(\.text)
      try choices.hold(wrong.isEmpty, "\(wrong) differ, although the files have all")
      // Nothing may tell whether another history is a later part of this one.
      let mayDoubt = sources.contains { $0.kinship == .fork || $0.kinship == .twin }
      let isTied =
        files.mayHaveChangedValues
        && outcome.losses.allSatisfy { $0.subject == .keptRows(.disputed) }
      try choices.hold(
        outcome.losses.isEmpty || mayDoubt || isTied,
        "a loss, although the files have all"
      )
    }
    try checkLosses(of: outcome)
    return outcome
  }

  /// Returns the items that are not as after some writes; without a loss, also by their revisions.
  func wrongItems(in outcome: Outcome, after count: Int? = nil) -> [Ledger.Item] {
    let state = ledger.writes[count ?? ledger.count].state
    return outcome.served
      .differences(from: state, in: outcome.buckets, withRevisions: outcome.losses.isEmpty)
      .filter { item in
        let write = ledger.writes[ledger.lastChange(of: item, within: count ?? ledger.count)]
        return item.bucket == .key
          ? !isHidden(write, served: outcome.served[item]) : !isOnlyInOrigin(item)
      }
  }

  /// Each wrong item is named, or its last write is declared or has left no trace.
  func checkLosses(of outcome: Outcome) throws {
    let traced = tracedCount
    let wrong = Set(wrongItems(in: outcome, after: traced))
    choices.tally("writes without a trace", if: traced < ledger.count)
    for item in wrongItems(in: outcome) where wrong.contains(item) {
      let places = [traced, ledger.count].map { ledger.lastChange(of: item, within: $0) }
      let write = ledger.writes[places[0]]
      try choices.hold(
        outcome.losses.contains { loss in
          loss.names(item) || places.contains { $0 > 0 && declares(loss, ledger.writes[$0]) }
        },
        "\(item.text) is \(outcome.served[item] == nil ? "missing" : "wrong") and not named; its "
          + "last write is entry \(write.index), at revision \(write.revision)"
      )
    }
  }

  /// Whether a write lies in the range of a loss; a doubt about everything declares nothing.
  func declares(_ loss: DataLoss, _ write: Ledger.Write) -> Bool {
    let revision = write.revision + (write.items.contains { $0.bucket == .key } ? 0 : 1)
    switch loss.subject {
    case .revisions(let ranges, _), .unreadableRows(let ranges):
      return ranges.contains { $0.contains(revision) }
    case .entries(let range), .cutEntries(let range, _): return range.contains(write.index)
    case .entriesAfter(let index), .truncatedWrites(let index): return write.index > index
    case .writesOfOthers, .unusedSource: return write.index > traces.entries.max() ?? 0
    case _: return false
    }
  }
}

extension DataLoss {
  /// Whether it names a key, or the bucket of another item.
  func names(_ item: Ledger.Item) -> Bool {
    item.bucket == .key ? isOfKeys && keys.contains(item.name) : subject == .bucket(item.bucket)
  }
}
