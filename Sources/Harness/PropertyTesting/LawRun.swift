/// Result of one case.
enum Outcome {
  /// The law holds for the case.
  case held
  /// The case is not counted.
  case discarded
  /// The law does not hold for the case.
  case failed(Failure)
}

/// How a law failed for a case.
struct Failure {
  /// What is wrong.
  var message: String
  /// The check that has failed, or the type of the error; shrinking keeps it.
  var kind: String
}

extension Law {
  /// Tests the law on the case that was started.
  func attempt(_ choices: Choices) -> Outcome {
    do {
      try body(choices)
    } catch let error {
      if !choices.isDiscarded {
        let kind = (error as? any KindOfFailure)?.kind ?? String(reflecting: type(of: error))
        let message = (error as? Falsified)?.message ?? "the law threw \(error)"
        return .failed(Failure(message: message, kind: kind))
      }
    }
    return choices.isDiscarded ? .discarded : .held
  }
}

/// One run of a law: tries cases until one fails, and shrinks that one.
struct LawRun {
  /// The next action of a run.
  enum Event {
    /// Tries the case with this number.
    case tries(Int)
    /// Shrinks the case that failed.
    case shrinks
  }

  /// Highest number of discarded cases per counted case.
  static let discardsPerCaseMax = 10
  /// Counted cases that the limit assumes at least, so the first few cases cannot end a run.
  private static let discardsGrace = 10
  /// Factor by which a run may exceed the law's cases while a listed state is not reached.
  ///
  /// If one case in ten reaches a state, 40 cases miss it with one seed in 70. Such a seed does not
  /// disprove the law, and 400 cases do not miss the state.
  private static let reachingFactor = 10

  private let law: Law
  private let seed: UInt64
  private let shrinkRuns: Int
  private let choices = Choices()
  /// Whether the time for shrinking is over.
  private let isOutOfTime: () -> Bool
  /// Called before each action of the run.
  private let observe: (Event) -> Void

  /// Statistics of the cases so far.
  private(set) var statistics = Statistics()
  /// Number of the case that failed; nil if none failed or if it was read from a file.
  private(set) var failedCase: Int?

  /// Creates a run.
  init(
    _ law: Law,
    seed: UInt64,
    shrinkRuns: Int,
    isOutOfTime: @escaping () -> Bool = { false },
    observe: @escaping (Event) -> Void = { _ in }
  ) {
    self.law = law
    self.seed = seed
    self.shrinkRuns = shrinkRuns
    self.isOutOfTime = isOutOfTime
    self.observe = observe
  }

  /// Tries cases in the order of their numbers.
  ///
  /// If a listed state was not reached, more cases follow, up to ten times the law's own number.
  ///
  /// - Parameters:
  ///   - wanted: Number of cases to try.
  ///   - isOver: Whether the run must end early.
  /// - Returns: The result of the run.
  mutating func tryCases(_ wanted: Int, isOver: () -> Bool = { false }) -> Report {
    var number = 0
    while wantsMore(than: wanted), !isOver() {
      if let counterexample = tryCase(number) {
        return .falsified(caseCount: statistics.attemptCount + 1, shrunk: counterexample)
      }
      number += 1
      let countMin = max(statistics.caseCount + 1, Self.discardsGrace)
      if statistics.discardedCount > Self.discardsPerCaseMax * countMin {
        return .starved(statistics)
      }
    }
    let missing = unreachedLabels
    if !missing.isEmpty, statistics.caseCount >= law.cases {
      return .unreached(labels: missing, statistics)
    }
    return .passed(statistics)
  }

  /// Whether the run needs more cases.
  private func wantsMore(than wanted: Int) -> Bool {
    if statistics.caseCount < wanted { return true }
    // A run with fewer cases than the law's own does not wait for rare states.
    guard wanted >= law.cases else { return false }
    let (limit, isLarge) = law.cases.multipliedReportingOverflow(by: Self.reachingFactor)
    return statistics.caseCount < (isLarge ? .max : limit) && !unreachedLabels.isEmpty
  }

  /// Listed states that no case reached.
  private var unreachedLabels: [String] {
    law.reaching.filter { label in !statistics.reached.contains { $0.label == label } }
  }

  /// Tries a random case, given its number; returns the shrunk case if the law fails.
  mutating func tryCase(_ number: Int) -> Counterexample? {
    observe(.tries(number))
    choices.startRandom(seed: seed, case: number)
    guard let failure = count(law.attempt(choices)) else { return nil }
    failedCase = number
    return shrunk(choices.tape.values, failure)
  }

  /// Tries a saved sequence; returns the shrunk case if the law fails.
  mutating func trySequence(_ sequence: [UInt64], of number: Int) -> Counterexample? {
    observe(.tries(number))
    choices.startReplay(of: sequence)
    guard let failure = count(law.attempt(choices)) else { return nil }
    return shrunk(choices.tape.values, failure)
  }

  private mutating func count(_ outcome: Outcome) -> Failure? {
    switch outcome {
    case .held: statistics.add(choices)
    case .discarded: statistics.discardedCount += 1
    case .failed(let failure): return failure
    }
    return nil
  }

  private func shrunk(_ sequence: [UInt64], _ failure: Failure) -> Counterexample {
    observe(.shrinks)
    var shrinker = Shrinker(
      law,
      sequence,
      failure,
      choices: choices,
      runs: shrinkRuns,
      isOutOfTime: isOutOfTime
    )
    return shrinker.run()
  }
}
