internal import KeyIndexing
package import PropertyTesting

extension KeyIndexLaws {
  /// KI-8, KI-9, MV-8, MV-10: an index of few keys with long histories matches its model.
  ///
  /// The runs include compactions at once and in steps, with writes in between, and restarts.
  package static func store() -> Law {
    Law(
      "an index of a few keys answers as a model that keeps everything",
      cases: 400
    ) { choices in
      try run(choices, keyCount: 6, changeCountMax: 5, steps: 1...24)
    }
  }

  /// KI-8: an index of many keys finds, visits and removes them correctly, for any shape of the
  /// tree.
  package static func tree() -> Law {
    Law(
      "an index of many keys holds them in order, whatever is put in and taken out",
      cases: 200
    ) { choices in
      guard choices.chance(1, in: 4) else {
        return try run(choices, keyCount: 80, changeCountMax: 30, steps: 1...24)
      }
      // Inner nodes borrow and merge only if a deep tree loses many keys.
      var machine = TreeIndexMachine(choices, keyCount: 80, changeCountMax: 60)
      for _ in 0..<6 { try machine.step(.put, choices) }
      let compaction = choices.element(of: [TreeIndexMachine.Action.compact, .compactStep])
      try choices.steps(1...8) { _ in
        for action in [.delete, compaction, compaction] {
          try machine.step(action, choices)
        }
      }
    }
  }

  private static func run(
    _ choices: Choices,
    keyCount: Int,
    changeCountMax: Int,
    steps: ClosedRange<Int>
  ) throws {
    var machine = TreeIndexMachine(
      choices,
      keyCount: keyCount,
      changeCountMax: changeCountMax
    )
    let actions = choices.swarm(TreeIndexMachine.Action.allCases)
    try choices.steps(steps) { _ in
      try machine.step(choices.element(of: actions), choices)
    }
  }
}
