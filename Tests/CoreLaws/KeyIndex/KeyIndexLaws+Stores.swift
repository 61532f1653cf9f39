internal import EtcdMessages
internal import KeyIndexing
package import PropertyTesting
internal import SchemaFormat

extension KeyIndexLaws {
  private static let keys: [[UInt8]] = [Array("a".utf8), Array("b".utf8), Array("c".utf8)]

  /// Draws a transaction, which often changes the same key several times.
  static func transaction(_ choices: Choices) -> [(key: [UInt8], isTombstone: Bool)] {
    let changes = choices.array(count: 1...4) { choices in
      let key = choices.weighted([
        (weight: 3, value: 0), (weight: 2, value: 1), (weight: 1, value: 2),
      ])
      return (key: keys[key], isTombstone: choices.bool())
    }
    choices.note(
      changes.map {
        "\($0.isTombstone ? "delete" : "put") \(String(decoding: $0.key, as: UTF8.self))"
      }
      .joined(separator: ", ")
    )
    return changes
  }

  /// Draws a compact revision, most often the current revision.
  static func revision(_ choices: Choices, of member: IndexMember) -> Int64? {
    let floor = max(member.compactRevision, 0)
    guard floor < member.currentRevision else { return nil }
    if choices.chance(1, in: 2) { return member.currentRevision }
    return choices.integer(in: floor + 1...member.currentRevision)
  }

  // MARK: - CMP-6

  /// CMP-3, CMP-6: members agree on HashKV once they are compacted at the same revision.
  ///
  /// This holds for any earlier compactions and any releases.
  package static func hashKV() -> Law {
    Law(
      "HashKV is equal for any two compaction histories and releases",
      cases: 1_500,
      reaching: ["compacted at a tombstone", "no key is left"]
    ) { choices in
      var members = [
        IndexMember(rules(choices)), IndexMember(rules(choices)),
      ]
      try choices.steps(1...6) { _ in
        let transaction = transaction(choices)
        for number in members.indices {
          try members[number].apply(transaction)
          guard choices.chance(1, in: 4), let main = revision(choices, of: members[number]) else {
            continue
          }
          // The last compaction must be the same on both members and come after all others.
          guard main < members[number].currentRevision else { continue }
          choices.note("member \(number): compact \(main)")
          try members[number].compact(at: main, rowCountMax: 2)
        }
      }
      let last = members.map(\.currentRevision).max() ?? 1
      let floor = max(members.map(\.compactRevision).max() ?? 0, 0)
      guard floor < last else { return }
      let main = choices.chance(1, in: 2) ? last : choices.integer(in: floor + 1...last)
      choices.note("compact \(main)")
      for number in members.indices {
        try members[number].compact(at: main)
        if choices.bool() { try members[number].restart() }
      }
      choices.sometimes(
        "compacted at a tombstone",
        if: members[0].rows.contains { $0.at.isTombstone && $0.at.revision.main == main }
      )
      choices.sometimes("no key is left", if: members[0].index.keep(at: last).isEmpty)
      for at in main...last {
        try choices.equal(
          members[0].hashKV(at: at),
          members[1].hashKV(at: at),
          "HashKV at \(at), compacted at \(main)"
        )
      }
    }
  }

  // MARK: - CMP-2, CMP-3, CMP-4, MV-12

  /// CMP-2, CMP-3, CMP-4: after a crash in a compaction, no revision is assigned again.
  ///
  /// The restarted store resumes the compaction, with the same result as without the crash.
  package static func crashes() -> Law {
    Law(
      "a crash in a compaction takes no revision back, and the compaction ends as it would have",
      cases: 1_000,
      reaching: ["the row of the current revision is gone", "cut off between batches"]
    ) { choices in
      var member = IndexMember(rules(choices))
      try choices.steps(1...6) { _ in
        try member.apply(transaction(choices))
        guard choices.chance(1, in: 3), let main = revision(choices, of: member) else { return }
        let rowCountMax = choices.int(in: 1...4)
        let batchCount = choices.int(in: 0...4)
        choices.note("compact \(main), batches of \(rowCountMax), crash after \(batchCount)")
        let before = member.currentRevision
        var whole = member
        try whole.compact(at: main, rowCountMax: rowCountMax)
        try member.compact(at: main, rowCountMax: rowCountMax, batchCountMax: batchCount)
        choices.sometimes(
          "cut off between batches",
          if: member.marks.interrupted != nil && batchCount > 0
        )
        choices.sometimes(
          "the row of the current revision is gone",
          if: member.marks.interrupted != nil && member.rows.last?.at.revision.main != before
        )
        try member.restart()
        let fixes = ReleaseFixes(member.rules.release)
        if fixes.countsScheduledCompaction {
          try choices.equal(member.currentRevision, before, "current revision after the crash")
        } else if member.currentRevision < before {
          // That release had a bug here (etcd#17780), so nothing more can be checked.
          try choices.discard()
        }
        try member.resume()
        try choices.equal(member.marks, whole.marks, "marks")
        // Releases between the two fixes lose a tombstone without earlier revisions (etcd#19179),
        // and its row.
        if fixes.restoresTombstones || !fixes.keepsTombstoneAtCompaction {
          try choices.equal(member.rows, whole.rows, "rows")
        }
        try whole.restart()
        try member.restart()
        try choices.hold(member.index == whole.index, "the indexes differ after the compaction")
      }
    }
  }

  // MARK: - Watchers

  /// KI-6, CMP-9: a watcher from the compact revision on sees the last change of each key in each
  /// revision.
  ///
  /// The index and the rows must agree on this.
  package static func watching() -> Law {
    Law(
      "a watcher from the compact revision on misses nothing that a revision left behind",
      cases: 1_000,
      reaching: ["a deletion at the compact revision"]
    ) { choices in
      var member = IndexMember(rules(choices))
      var models: [[UInt8]: KeyModel] = [:]
      try choices.steps(1...8) { _ in
        let before = member.rows
        try member.apply(transaction(choices))
        for row in member.rows.dropFirst(before.count) {
          let change = KeyChange(
            row.at.revision.main,
            row.at.revision.sub,
            isTombstone: row.at.isTombstone
          )
          models[row.key, default: KeyModel()].changes.append(change)
        }
        if choices.chance(1, in: 3), let main = revision(choices, of: member) {
          choices.note("compact \(main)")
          try member.compact(at: main)
          if choices.chance(1, in: 3) { try member.restart() }
        }
        // Releases that drop a tombstone at the compact revision only keep later changes complete.
        let fixes = ReleaseFixes(member.rules.release)
        let isPromised = fixes.keepsTombstoneAtCompaction && fixes.restoresTombstones
        let first = max(member.compactRevision + (isPromised ? 0 : 1), 1)
        guard first <= member.currentRevision else { return }
        for start in first...member.currentRevision {
          try checkWatchers(choices, member, models, from: start)
        }
      }
    }
  }

  private static func checkWatchers(
    _ choices: Choices,
    _ member: IndexMember,
    _ models: [[UInt8]: KeyModel],
    from start: Int64
  ) throws {
    for key in keys {
      let expected = models[key, default: KeyModel()].since(start)
      choices.sometimes(
        "a deletion at the compact revision",
        if: expected.contains { $0.isTombstone && $0.revision.main == member.compactRevision }
      )
      try choices.equal(member.events(of: key, from: start), expected, "events from \(start)")
    }
  }

  // MARK: - CMP-1

  /// CMP-1, CMP-5, MV-12: a compaction is rejected unless its revision is above the last one.
  ///
  /// It must also not be above the current revision. The stored revisions tell a start which
  /// compaction to resume.
  package static func marks() -> Law {
    Law("marks of compaction only rise, and say what is to be gone on with", cases: 300) {
      choices in
      let rules = rules(choices)
      var marks = CompactionMarks()
      var (current, finished, unfinished) = (Int64(1), Int64?.none, [Int64]())
      try choices.steps(0...12) { _ in
        current += choices.integer(in: Int64(0)...2)
        let before = marks
        let main = choices.integer(in: Int64(-1)...current + 2)
        choices.note("current \(current), compact \(main)")
        let outcome = Result { () throws(CompactionRefusal) in
          try marks.schedule(main, currentRevision: current)
        }
        if main <= before.compactRevision {
          let refusal = CompactionRefusal.compacted(
            revision: main,
            compactRevision: before.compactRevision
          )
          try choices.hold(outcome.failure == refusal, "compact \(main): \(outcome)")
        } else if main > current {
          let refusal = CompactionRefusal.future(revision: main, currentRevision: current)
          try choices.hold(outcome.failure == refusal, "compact \(main): \(outcome)")
        } else {
          try choices.hold(outcome.failure == nil, "compact \(main): \(outcome)")
          try choices.equal(marks.compactRevision, main, "compact revision")
          try choices.equal(marks.interrupted, main, "interrupted")
          unfinished.append(main)
        }
        if outcome.failure != nil { try choices.equal(marks, before, "marks after a refusal") }
        // Further compactions may be scheduled before the first one ends.
        while !unfinished.isEmpty, choices.bool() {
          let oldest = unfinished.removeFirst()
          if unfinished.isEmpty, choices.bool() { marks.finish() } else { marks.finish(oldest) }
          finished = oldest
        }
        try choices.equal(marks.finished, finished, "finished")
        try choices.equal(marks.interrupted, unfinished.last, "interrupted")
        let found = CompactionMarks(scheduled: marks.scheduled, finished: marks.finished)
        try choices.equal(found.interrupted, marks.interrupted, "interrupted after a start")
        try choices.equal(found.compactRevision, marks.finished ?? -1, "compacted after a start")
        // Without any row, only the marks show which revisions were used.
        let begun = ReleaseFixes(rules.release).countsScheduledCompaction ? unfinished.last : nil
        let used = max(begun ?? finished ?? 1, 1)
        try choices.equal(found.currentRevision(lastRow: nil, rules), used, "current revision")
      }
    }
  }
}

extension Result {
  /// The error; nil for a success.
  fileprivate var failure: Failure? {
    if case .failure(let failure) = self { failure } else { nil }
  }
}
