import Environment
import EtcdMessages
import MVCCStore
package import PropertyTesting
import SchemaFormat

extension MVCCLaws {
  /// Returns the law that members with the same log agree on HashKV at every revision.
  ///
  /// This must hold regardless of how each member batches, compacts, restarts and crashes, and of
  /// which member the client asked. Covers CMP-6, MV-13 and MV-14.
  package static func members() -> Law {
    Law(
      "members that apply one log agree on HashKV at every revision",
      cases: 360,
      reaching: ["compacted at different speeds", "a member crashed", "a hash is of a compaction"]
    ) { choices in
      let members = try (0..<2).map { number in
        let settings = MemberSettings(choices)
        choices.note("member \(number): \(settings)")
        return try StoreMember(rules, settings)
      }
      var log: [LogEntry] = []
      var model = HistoryModel()
      try choices.steps(0...24) { _ in
        let entry = LogEntry(choices, model)
        choices.note("\(log.count + 1): \(entry)")
        log.append(entry)
        let expected = entry.apply(to: &model)
        for (number, member) in members.enumerated() {
          try catchUp(choices, member, number, log, expected.verdict)
        }
        try compareHashes(choices, members, model)
      }
      for member in members { while try member.store.compactBatch() {} }
      try compareHashes(choices, members, model)
    }
  }

  /// Applies the missing entries to a member; sometimes compacts, commits or crashes it.
  private static func catchUp(
    _ choices: Choices,
    _ member: StoreMember,
    _ number: Int,
    _ log: [LogEntry],
    _ verdict: String
  ) throws {
    if choices.chance(1, in: 6) {
      choices.note("member \(number) crashes")
      choices.sometimes("a member crashed")
      try member.crash { choices.int(in: 0...($0.answerCount - 1)) }
    }
    while member.applied < log.count {
      let entry = log[Int(member.applied)]
      // The first member is the one that answers the client.
      let answer = try member.apply(entry, isAnswered: number == 0)
      if member.applied == log.count {
        try choices.equal(answer.verdict, verdict, "verdict of member \(number)")
      }
      try choices.steps(0...2) { _ in
        choices.note("member \(number) compacts a batch")
        try member.store.compactBatch(member.settings.pace)
      }
      if choices.chance(1, in: 4) { try member.store.commit() }
    }
  }

  /// Compares the hashes at each revision that can be read.
  ///
  /// Without any key, upstream's hash includes all old rows that still exist, so members agree only
  /// after all have finished compacting; see ``HashKVScope/counts(_:)``.
  private static func compareHashes(
    _ choices: Choices,
    _ members: [StoreMember],
    _ model: HistoryModel
  ) throws {
    let (one, other) = (members[0].store, members[1].store)
    try choices.equal(one.currentRevision, other.currentRevision, "current revision")
    try choices.equal(one.compactRevision, other.compactRevision, "compact revision")
    choices.sometimes(
      "compacted at different speeds",
      if: one.isCompacting != other.isCompacting
    )
    let isCompacting = members.contains(where: \.store.isCompacting)
    for main in max(1, one.compactRevision)...one.currentRevision {
      if isCompacting, model.state(at: main).isEmpty { continue }
      let (hash, otherHash) = (try one.hashKV(at: main), try other.hashKV(at: main))
      // A crash loses the hashes that a member stored during compactions.
      guard hash.compactRevision == otherHash.compactRevision else {
        choices.sometimes("a hash is of a compaction")
        continue
      }
      try choices.equal(hash, otherHash, "HashKV at \(main)")
    }
  }

  // MARK: - Crashes

  /// Returns the law that a restart finds exactly the effects up to the consistent index.
  ///
  /// This must hold after a power failure at any point, and all committed entries must be included.
  /// Covers MV-10, MV-12, MV-14 and CMP-2.
  package static func durability() -> Law {
    Law(
      "a start finds what the log up to its consistent index says, wherever the power went",
      cases: 900,
      reaching: [
        "the power went in a step", "a commit came before the entry's effects",
        "a compaction was taken up", "crashed between two batches",
      ]
    ) { choices in
      if choices.chance(1, in: 6) { return try crashOfOldRelease(choices) }
      var run = try CrashRun(choices, rules)
      try choices.steps(0...24) { _ in try run.step() }
      try run.crash()
    }
  }

  /// Checks a crash under the rules of 3.4, which saves the consistent index only with key changes.
  private static func crashOfOldRelease(_ choices: Choices) throws {
    let rules = StoreRules(of: SemanticVersion(major: 3, minor: 4, patch: 40))
    let member = try StoreMember(rules, MemberSettings(choices))
    choices.note("3.4, \(member.settings)")
    var (model, revisions) = (HistoryModel(), [member.store.currentRevision])
    try choices.steps(1...8) { _ in
      let entry = LogEntry(choices, model)
      choices.note("\(revisions.count): \(entry)")
      _ = (entry.apply(to: &model), try member.apply(entry))
      revisions.append(member.store.currentRevision)
    }
    try member.crash { choices.int(in: 0...($0.answerCount - 1)) }
    let index = Int(member.applied)
    try choices.equal(
      member.store.currentRevision,
      revisions[index],
      "the revision at entry \(index)"
    )
  }
}

/// A member that loses power, with the log and the expected state after each entry.
private struct CrashRun {
  let choices: Choices
  let member: StoreMember
  /// The log, with the state before the first entry and after each one in `models`.
  var log: [LogEntry] = []
  var models = [HistoryModel()]
  /// Last entry whose effects must survive a crash.
  var committed: UInt64 = 0

  init(_ choices: Choices, _ rules: StoreRules) throws {
    self.choices = choices
    let settings = MemberSettings(choices)
    choices.note("\(settings)")
    member = try StoreMember(rules, settings)
    if choices.bool() { losePower() }
  }

  private func losePower() {
    let count = choices.int(in: 1...40)
    choices.note("power goes with change \(count)")
    member.files.losePower(at: count)
  }

  mutating func step() throws {
    do {
      switch choices.weighted([(6, 0), (5, 1), (2, 2), (2, 3)]) {
      case 0: try apply()
      case 1:
        choices.note("compact a batch")
        try member.store.compactBatch(member.settings.pace)
      case 2:
        choices.note("commit")
        try member.store.commit()
        committed = member.applied
        try choices.equal(member.consistentIndex.position.index, committed, "index at a commit")
      default:
        try crash()
        if choices.bool() { losePower() }
      }
    } catch let error as KVError where error.message.contains("the power is off") {
      choices.sometimes("the power went in a step")
      try crash()
    }
  }

  /// Applies the next entry of the log, or a new one if there is none.
  private mutating func apply() throws {
    if member.applied == log.count {
      var entry = LogEntry(choices, models[models.count - 1])
      entry.term = UInt64(log.count / 4 + 1)
      log.append(entry)
      var model = models[models.count - 1]
      _ = entry.apply(to: &model)
      models.append(model)
    }
    let entry = log[Int(member.applied)]
    choices.note("\(member.applied + 1): \(entry)")
    let store = member.store
    let commits = choices.chance(1, in: 3)
    let answer = try member.apply(entry) {
      guard commits else { return }
      choices.note("commit before its effects")
      choices.sometimes("a commit came before the entry's effects")
      try store.commit()
    }
    guard case .answered(.compaction) = answer else { return }
    try choices.steps(0...3) { _ in
      choices.note("compact a batch")
      try store.compactBatch(member.settings.pace)
    }
    choices.sometimes("crashed between two batches", if: store.isCompacting)
    try crash()
  }

  /// Crashes the member and checks the state after its restart.
  mutating func crash() throws {
    choices.note("crash")
    let begun = member.applied + (member.consistentIndex.applying == nil ? 0 : 1)
    try member.crash { choices.int(in: 0...($0.answerCount - 1)) }
    let position = member.consistentIndex.position
    choices.note("found the effects of \(position.index) entries")
    try choices.hold(
      (committed...max(committed, begun)).contains(position.index),
      "consistent index \(position.index), expected \(committed) to \(begun)"
    )
    if position.index > 0 {
      try choices.equal(position.term, log[Int(position.index) - 1].term, "term")
    }
    committed = position.index
    choices.sometimes("a compaction was taken up", if: member.store.isCompacting)
    try MVCCLaws.compare(choices, member, models[Int(position.index)])
    guard choices.bool() else { return }
    choices.note("finish compactions")
    while try member.store.compactBatch(member.settings.pace) {}
    try MVCCLaws.compare(choices, member, models[Int(position.index)])
  }
}
