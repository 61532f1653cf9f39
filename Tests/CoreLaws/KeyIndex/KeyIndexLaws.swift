internal import KeyIndexing
package import PropertyTesting
internal import SchemaFormat

/// Laws of the key index.
///
/// Most histories change a key several times in one main revision: with only one change each, 20,000
/// histories do not reveal etcd#22376.
///
/// Items of features.md, sections 15 and 16, with the laws that check them:
///
/// | item | law |
/// |---|---|
/// | KI-1 KI-2 KI-3 generations, put, tombstone | ``compaction()``; errors in `KeyIndexTests` |
/// | KI-4 KI-5 get, since, walk, isEmpty | ``compaction()``, every small history |
/// | KI-6 compact, by release | ``compaction()``, ``watching()``, `histories.txt` |
/// | KI-7 keep | ``compaction()``, ``hashKV()``, ``checker()`` |
/// | KI-8 treeIndex | ``store()``, ``tree()``; `KeyTreeTests` for the B-tree alone |
/// | KI-9 compaction in steps, removal of empty keys | ``steps()``, ``store()`` |
/// | CMP-1 CMP-5 rejected compactions, compact revision | ``marks()`` |
/// | CMP-2 CMP-4 revisions on disk, interrupted compaction | ``crashes()`` |
/// | CMP-3 unavailable rows are deleted in batches | ``crashes()``, ``checker()`` |
/// | CMP-6 members compact in the same way | ``hashKV()`` |
/// | CMP-7 CMP-8 when compactions are requested | not checked here |
/// | CMP-9 a compaction only removes history | ``compaction()``, ``watching()`` |
/// | MV-10 MV-11 MV-12 start | ``rebuilding()``, ``store()``, ``crashes()`` |
package enum KeyIndexLaws {
  /// All laws.
  package static let all: [Law] = [
    compaction(), steps(), rebuilding(), hashKV(), crashes(), watching(), checker(), marks(),
    store(), tree(),
  ]

  /// Draws the emulated release.
  static func rules(_ choices: Choices) -> KeyIndexRules {
    // The newest release comes first, because cases shrink towards it.
    let release = choices.element(of: Array(KeyIndexRules.Release.allCases.reversed()))
    choices.note("as etcd \(release.rawValue)")
    return KeyIndexRules(release)
  }

  /// Draws the changes that a transaction makes to a key.
  package static func changes(
    _ choices: Choices,
    of model: KeyModel,
    main: Int64
  ) -> [KeyChange] {
    var isLive = model.isLive
    var sub: Int64 = 0
    return choices.array(count: 1...3) { choices in
      sub += choices.weighted([(weight: 4, value: 0), (weight: 1, value: 1)])
      let isTombstone = isLive && choices.bool()
      isLive = !isTombstone
      defer { sub += 1 }
      return KeyChange(main, sub, isTombstone: isTombstone)
    }
  }

  /// Draws a compact revision, most often one that changed the key, or the last one.
  package static func compactRevision(
    _ choices: Choices,
    of model: KeyModel,
    above floor: Int64,
    current: Int64
  ) -> Int64? {
    guard floor < current else { return nil }
    let changed = Set(model.changes.map(\.revision.main)).filter { $0 > floor }.sorted()
    if let last = changed.last, choices.chance(3, in: 4) {
      return choices.chance(1, in: 3) ? last : choices.element(of: changed)
    }
    return choices.integer(in: floor + 1...current)
  }

  /// Counts histories with special properties.
  static func tally(_ choices: Choices, _ model: KeyModel) {
    let pairs = zip(model.changes, model.changes.dropFirst())
      .filter { $0.revision.main == $1.revision.main }
    choices.tally("several changes in one revision", if: !pairs.isEmpty)
    choices.tally(
      "deleted and put again in one revision",
      if: pairs.contains { $0.isTombstone && !$1.isTombstone }
    )
  }

  // MARK: - One key

  /// KI-1…KI-7, CMP-3, CMP-9: a compaction does not change reads from its revision on.
  ///
  /// This holds for any order of writes and compactions. Exactly the revisions that such reads can
  /// find stay available.
  package static func compaction() -> Law {
    Law(
      "a compaction changes no read from its revision on, and leaves what reads can find, no more",
      cases: 1_000,
      reaching: ["compacted where deleted and put again", "compacted at a tombstone", "emptied"]
    ) { choices in
      try walk(choices) { run, compacted in
        if let compacted {
          let there = run.model.changes.filter { $0.revision.main == compacted }
          choices.sometimes(
            "compacted where deleted and put again",
            if: there.last?.isTombstone == false && there.contains(where: \.isTombstone)
          )
          choices.sometimes("compacted at a tombstone", if: there.last?.isTombstone == true)
          choices.sometimes("emptied", if: run.index.isEmpty && !there.isEmpty)
        } else {
          try run.checkReads()
          try run.checkGenerations()
          let floor = run.compactRevision
          for main in max(floor, 1)...run.model.lastMain + 1 { try run.checkKeep(at: main) }
        }
      }
    }
  }

  /// KI-9: several compactions have the same result as only the last one.
  package static func steps() -> Law {
    Law("compacting in steps leaves what compacting once does", cases: 500) { choices in
      let run = try history(choices)
      let mains = choices.array(count: 1...4) { $0.integer(in: 1...run.model.lastMain + 1) }
        .sorted()
      choices.note("compact \(mains)")
      try run.checkSteps(mains)
    }
  }

  /// MV-10, MV-11: an index restored from the remaining rows matches the one before the restart.
  package static func rebuilding() -> Law {
    Law(
      "an index rebuilt from the surviving rows answers as the live one, whatever is done next",
      cases: 1_000,
      reaching: ["a tombstone alone is left"]
    ) { choices in
      var run = try history(choices)
      let compacted = choices.array(count: 0...2) { $0.integer(in: 1...run.model.lastMain) }
        .sorted()
      for main in compacted {
        choices.note("compact \(main)")
        _ = try run.compact(at: main)
      }
      choices.sometimes(
        "a tombstone alone is left",
        if: run.index.generations.first?.revisions.count == 1 && !run.model.isLive
      )
      let next = run.model.lastMain + 1
      let changes = changes(choices, of: run.model, main: next)
      choices.note("restart; \(KeyModel(changes))")
      let later = choices.integer(in: max(run.compactRevision, 1)...next)
      choices.note("compact \(later)")
      try run.checkRebuilt(then: changes, compaction: later)
    }
  }

  /// Draws a key with a random history and without compactions.
  static func history(_ choices: Choices) throws -> KeyRun {
    var run = KeyRun(rules(choices))
    try choices.steps(1...6) { _ in
      let main =
        run.model.lastMain + choices.weighted([(weight: 3, value: 1), (weight: 1, value: 2)])
      for change in changes(choices, of: run.model, main: main) {
        choices.note("\(change)")
        try run.apply(change)
      }
    }
    tally(choices, run.model)
    return run
  }

  /// Runs random transactions and compactions, and calls a body after each.
  ///
  /// The body receives the compact revision if the step was a compaction.
  private static func walk(
    _ choices: Choices,
    _ body: (KeyRun, Int64?) throws -> Void
  ) throws {
    var run = KeyRun(rules(choices))
    try choices.steps(1...10) { _ in
      let current = run.model.lastMain
      if choices.chance(1, in: 3),
        let main = compactRevision(
          choices,
          of: run.model,
          above: run.compactRevision,
          current: current
        )
      {
        choices.note("compact \(main)")
        try run.compact(at: main)
        return try body(run, main)
      }
      let main = current + choices.weighted([(weight: 3, value: 1), (weight: 1, value: 2)])
      for change in changes(choices, of: run.model, main: main) {
        choices.note("\(change)")
        try run.apply(change)
      }
      try body(run, nil)
    }
    tally(choices, run.model)
  }
}
