internal import Environment

/// Tries the cases of a law, and steers them toward states that few cases have visited.
///
/// A law reports abstract states with ``Choices/visit(_:)``. For each state, the search keeps the
/// shortest sequence of choices that has led there. Every second case repeats the choices that
/// lead to a rare state, and goes on at random. So a long, particular order of events is found
/// piece by piece. A case depends on the seed and on the cases before it.
///
/// > Source: Meng et al., "Greybox Fuzzing of Distributed Systems" (Mallory), CCS 2023.
package struct GuidedSearch {
  /// What is known of an abstract state.
  private struct Visited {
    /// The shortest sequence of choices that has led to it.
    var path: ArraySlice<UInt64>
    /// Number of cases that have visited it.
    var caseCount = 1
  }

  /// Number of states among which the rarest is chosen.
  private static let rivalCount = 4
  /// Highest number of states that are kept.
  private static let stateCountMax = 50_000

  private let law: Law
  private let seed: UInt64
  private let choices = Choices()
  private var random: SplitMix64
  private var states: [Visited] = []
  private var positions: [UInt64: Int] = [:]

  /// Number of cases that were tried.
  package private(set) var caseCount = 0
  /// The sums of what the cases have counted with ``Choices/count(_:_:)``.
  package private(set) var counts: [String: Int] = [:]

  /// Prepares a search.
  package init(_ law: Law, seed: UInt64) {
    (self.law, self.seed, random) = (law, seed, SplitMix64(seed: seed))
  }

  /// Tries the next case; returns the shrunk case if the law fails.
  ///
  /// - Parameters:
  ///   - shrinkRuns: Highest number of runs for shrinking.
  ///   - isOutOfTime: Whether shrinking must end.
  /// - Returns: The counterexample; nil if the law holds for the case.
  package mutating func tryNextCase(shrinkRuns: Int, isOutOfTime: @escaping () -> Bool)
    -> Counterexample?
  {
    let path = caseCount.isMultiple(of: 2) ? pathToRareState() : []
    choices.startRandom(seed: seed, case: caseCount)
    choices.tape.begin(with: path)
    caseCount += 1
    if case .failed(let failure) = law.attempt(choices) {
      var shrinker = Shrinker(
        law,
        choices.tape.values,
        failure,
        choices: choices,
        runs: shrinkRuns,
        isOutOfTime: isOutOfTime
      )
      return shrinker.run()
    }
    counts.merge(choices.counts, uniquingKeysWith: +)
    noteVisits()
    return nil
  }

  private mutating func pathToRareState() -> [UInt64] {
    guard !states.isEmpty else { return [] }
    let rivals = (0..<Self.rivalCount).map { _ in
      states[Int(random.next(upTo: UInt64(states.count - 1)))]
    }
    // A short path leaves more steps for what follows.
    let rarest = rivals.min { ($0.caseCount, $0.path.count) < ($1.caseCount, $1.path.count) }
    return Array(rarest?.path ?? [])
  }

  private mutating func noteVisits() {
    var seen: Set<UInt64> = []
    let values = choices.tape.values
    for (state, drawCount) in choices.visits where seen.insert(state).inserted {
      if let position = positions[state] {
        states[position].caseCount += 1
        if drawCount < states[position].path.count { states[position].path = values[..<drawCount] }
      } else if states.count < Self.stateCountMax {
        positions[state] = states.count
        states.append(Visited(path: values[..<drawCount]))
      }
    }
  }
}

/// What a law tells a ``GuidedSearch``.
extension Choices {
  /// Records that the choices so far have led to an abstract state, given by its hash.
  package func visit(_ state: UInt64) { visits.append((state, tape.values.count)) }

  /// Adds to the number of events of a kind that the case has had.
  package func count(_ event: String, _ number: Int = 1) {
    counts[event, default: 0] += number
    sometimes(event, if: number > 0)
  }

  /// Whether the notes of this case will be printed.
  package var keepsNotes: Bool { isExplaining }
}

extension Law {
  /// Tests the law on the case of a sequence of choices; nil if the law holds.
  ///
  /// A case that fails is shrunk until `isOutOfTime` returns true; by default, not at all.
  package func replay(_ sequence: [UInt64], isOutOfTime: @escaping () -> Bool = { true })
    -> Counterexample?
  {
    var run = LawRun(self, seed: 0, shrinkRuns: .max, isOutOfTime: isOutOfTime)
    return run.trySequence(sequence, of: 0)
  }
}
