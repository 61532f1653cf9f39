import Applying
import Environment
import EtcdMessages
package import PropertyTesting
import ProtoWire

/// Laws of the state machine.
package enum ApplyLaws {
  /// The behavior of the newest release.
  static let rules = ApplyRules.latest

  /// Creates a log writer with a random selection of entry kinds.
  static func writer(_ choices: Choices) -> LogWriter {
    LogWriter(
      choices.swarm([.keys, .leases, .compaction, .alarms, .auth, .cluster, .conf, .empty])
    )
  }

  /// Returns the law that members with the same log agree after every entry.
  ///
  /// This must hold regardless of how each member batches its writes and compacts.
  package static func determinism() -> Law {
    Law(
      "members that apply one log agree after every entry",
      cases: 120,
      reaching: ["a request was refused"]
    ) { choices in
      let one = try ApplyMember(rules, ApplySettings())
      let settings = ApplySettings(choices)
      choices.note("other member: \(settings)")
      let other = try ApplyMember(rules, settings)
      var writer = writer(choices)
      try choices.steps(0...20) { _ in
        let entry = writer.next(choices, one.machine)
        choices.note("\(entry)")
        let (left, right) = (try one.apply(entry), try other.apply(entry))
        choices.sometimes("a request was refused", if: left.isRefused)
        try choices.hold(left.refusal == right.refusal, "\(left) and \(right)")
        try choices.hold(!settings.isAnswered || left == right, "\(left) and \(right)")
        try choices.equal(other.machine.progress, one.machine.progress, "the progress")
        if choices.bool() { try other.machine.finishCompactions() }
        if choices.chance(1, in: 3) { try other.machine.commit() }
        try compare(choices, ApplySummary(one.machine), ApplySummary(other.machine))
      }
    }
  }

  /// Returns the law that the fast path for entries without a waiting client has the usual effect.
  package static func fastPath() -> Law {
    Law("a simple transaction does the same whether or not a client waits for it", cases: 200) {
      choices in
      var settings = ApplySettings()
      let answered = try ApplyMember(rules, settings)
      settings.isAnswered = false
      let unanswered = try ApplyMember(rules, settings)
      try choices.steps(1...20) { step in
        let txn = choices.simpleTxn(answered.machine.revision)
        let data = InternalRaftRequest(.txn(txn), header: RequestHeader()).encoded(as: .gogo)
        let entry = MadeEntry(term: 1, index: UInt64(step + 1), data: data)
        choices.note("\(entry)")
        _ = (try answered.apply(entry), try unanswered.apply(entry))
        try compare(choices, ApplySummary(answered.machine), ApplySummary(unanswered.machine))
      }
    }
  }

  /// Returns the law that members with the same log and commits write the same bytes to disk.
  package static func bytes() -> Law {
    Law("the same log, committed at the same entries, gives the same bytes", cases: 80) { choices in
      let settings = ApplySettings(choices)
      let members = try (0..<2).map { _ in try ApplyMember(rules, settings) }
      var writer = writer(choices)
      try choices.steps(0...20) { _ in
        let entry = writer.next(choices, members[0].machine)
        choices.note("\(entry)")
        let (commits, compacts) = (choices.chance(1, in: 3), choices.chance(1, in: 3))
        for member in members {
          _ = try member.apply(entry)
          if compacts { try member.machine.finishCompactions() }
          if commits { try member.machine.commit() }
        }
      }
      for member in members { try member.machine.commit() }
      // A member that is released closes its database, which changes the file.
      let (one, other) = withExtendedLifetime(members) {
        (members[0].files.files, members[1].files.files)
      }
      try choices.hold(one == other, "the files of two members differ")
    }
  }

  static func compare(
    _ choices: Choices,
    _ one: ApplySummary,
    _ other: ApplySummary
  ) throws {
    try choices.hold(one == other, "\(one) and \(other)")
  }
}

extension Applied {
  /// Reason for a refusal; nil if the request was accepted.
  var refusal: ApplyRefusal? {
    if case .refused(let refusal) = outcome { refusal } else { nil }
  }

  /// Whether the request was refused.
  var isRefused: Bool { refusal != nil }
}
