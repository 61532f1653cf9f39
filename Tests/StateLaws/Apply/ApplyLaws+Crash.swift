import Applying
import Environment
package import PropertyTesting

extension ApplyLaws {
  /// Returns the law that a crash and a replay of the log lead to the same state as no crash.
  ///
  /// After a power failure at any point, the database must contain the effects of exactly the
  /// entries up to its consistent index. Replaying the log from there must give the same state and
  /// the same refusals.
  package static func crashes() -> Law { crashes(kinds: nil) }

  /// Returns the same law for logs about keys and leases.
  package static func leaseCrashes() -> Law { crashes(kinds: [.keys, .leases]) }

  /// Returns the same law for logs with only some kinds of entries; nil for a random selection.
  private static func crashes(kinds: [LogWriter.Kind]?) -> Law {
    Law(
      "the log from where a crash left the database on leads to the same state",
      cases: 120,
      reaching: ["the power went in a step", "entries were applied again"]
    ) { choices in
      let writer = kinds.map { LogWriter($0) } ?? writer(choices)
      var run = try ApplyCrashRun(choices, rules, writer)
      try choices.steps(0...24) { _ in try run.step() }
      try run.crash()
      try run.catchUp()
    }
  }
}

/// A member that loses power, and a reference member that does not.
private struct ApplyCrashRun {
  let choices: Choices
  let reference: ApplyMember
  let member: ApplyMember
  var writer: LogWriter
  /// All entries so far.
  var log: [MadeEntry] = []
  /// State of the reference member before the first entry and after each one.
  var summaries: [ApplySummary]
  /// Results of the reference member for each entry.
  var outcomes: [Applied] = []
  /// Number of entries that the member has received since its start.
  var given: UInt64 = 0
  /// Last entry whose effects must survive a crash.
  var committed: UInt64 = 0

  init(_ choices: Choices, _ rules: ApplyRules, _ writer: LogWriter) throws {
    self.choices = choices
    self.writer = writer
    let settings = ApplySettings(choices)
    choices.note("\(settings)")
    reference = try ApplyMember(rules, ApplySettings())
    member = try ApplyMember(rules, settings)
    summaries = [try ApplySummary(reference.machine)]
  }

  private func losePower() {
    let count = choices.int(in: 1...16)
    choices.note("power goes with change \(count)")
    member.files.losePower(at: count)
  }

  mutating func step() throws {
    do {
      switch choices.weighted([(8, 0), (1, 1), (2, 2), (1, 3)]) {
      case 0: try apply()
      case 1: try member.machine.finishCompactions()
      case 2:
        choices.note("commit")
        try member.machine.commit()
        committed = member.index
      default:
        try crash()
      }
    } catch let error as ApplyError where error.message.contains("the power is off") {
      choices.sometimes("the power went in a step")
      try crash()
    }
  }

  /// Applies the next entry of the log, or a new one if there is none.
  mutating func apply() throws {
    if given == log.count { try write() }
    let entry = log[Int(given)]
    if choices.chance(1, in: 5) { losePower() }
    choices.note("apply \(entry)")
    let isNew = given >= member.index
    let changeCount = member.files.changeCount
    let applied = try member.apply(entry)
    // Check the disk now: the next commit would hide a commit in the middle of this entry.
    if member.files.changeCount > changeCount {
      let disk = try member.stateOnDisk()
      try ApplyLaws.compare(choices, disk.summary, summaries[Int(disk.index)])
    }
    given += 1
    try choices.hold(member.index >= given, "consistent index \(member.index) at entry \(given)")
    if isNew {
      let expected = outcomes[Int(given) - 1]
      try choices.hold(applied.refusal == expected.refusal, "\(applied), before \(expected)")
    }
    let index = Int(member.index)
    try ApplyLaws.compare(choices, ApplySummary(member.machine), summaries[index])
  }

  private mutating func write() throws {
    let machine = reference.machine
    let entry = writer.next(choices, machine)
    log.append(entry)
    outcomes.append(try reference.apply(entry))
    summaries.append(try ApplySummary(machine))
  }

  /// Crashes the member and checks the state after its restart.
  mutating func crash() throws {
    choices.note("crash")
    // The effects of an entry that was being applied may or may not survive.
    let begun = min(member.index + 1, UInt64(log.count))
    try member.crash { choices.int(in: 0...($0.answerCount - 1)) }
    let index = member.index
    choices.note("found the effects of \(index) entries")
    try choices.hold(
      (committed...max(committed, begun)).contains(index),
      "consistent index \(index), expected \(committed) to \(begun)"
    )
    choices.sometimes("entries were applied again", if: index < outcomes.count)
    committed = index
    // A server replays the log from its last snapshot; the database may contain these entries
    // already.
    given = choices.chance(1, in: 3) ? UInt64(choices.int(in: 0...Int(index))) : index
    try ApplyLaws.compare(choices, ApplySummary(member.machine), summaries[Int(index)])
  }

  /// Applies the rest of the log.
  mutating func catchUp() throws {
    while given < log.count {
      do {
        try apply()
      } catch let error as ApplyError where error.message.contains("the power is off") {
        try crash()
      }
    }
  }
}
