internal import Environment

/// The run of a law as a test, controlled by the environment and by the files of earlier runs.
struct LawCheck {
  /// Time limit for the cases of a law in seconds, unless a variable sets another.
  static let defaultSeconds = 60.0
  /// Time limit for shrinking, in seconds.
  static let shrinkSeconds = 60.0

  private let law: Law
  private let environment: CheckEnvironment
  private let variables: CheckVariables
  private let seed: UInt64
  private let again: ReplayCommand
  private let shrinkRuns: Int
  /// Files kept from one run to the next.
  private var keeper: CaseKeeper
  /// Number under which the watchdog knows this check.
  private var watchNumber = 0

  /// Prepares a check.
  ///
  /// - Throws: ``InvalidVariable``.
  init(
    _ law: Law,
    in environment: CheckEnvironment,
    again: ReplayCommand,
    shrinkRuns: Int = RunSettings.defaultShrinkRuns
  ) throws(InvalidVariable) {
    self.law = law
    self.environment = environment
    self.again = again
    self.shrinkRuns = shrinkRuns
    variables = try CheckVariables(environment.variable)
    seed = variables.seed ?? environment.seed()
    keeper = CaseKeeper(law.statement, in: environment, folder: variables.failures)
  }

  /// Runs the law and prints one line if it holds.
  ///
  /// - Returns: The statistics of the cases that were drawn.
  /// - Throws: ``LawFailure``.
  @discardableResult
  mutating func run() throws(LawFailure) -> Statistics {
    let (statement, again) = (law.statement, again)
    watchNumber =
      environment.watchdog?.begin { seed, number in
        "law does not end for case \(number) of seed \(ReportText.seed(seed)): \(statement)\n"
          + "  \(again.text(seed: seed, caseNumber: number))\n"
      } ?? 0
    defer {
      environment.watchdog?.end(watchNumber)
      environment.printAtTrap?("")
    }
    if let number = variables.onlyCase { return try runAlone(number) }
    if variables.seed == nil {
      try tryLeftover()
      try trySaved()
    }
    return try tryCases()
  }

  /// Runs a single case, given its number; saved files do not change.
  private mutating func runAlone(_ number: Int) throws(LawFailure) -> Statistics {
    var run = newRun()
    if let counterexample = run.tryCase(number) {
      let origin = Origin(seed: seed, caseNumber: number)
      throw falsified(counterexample, from: origin, run.statistics, isSaved: false)
    }
    let end = run.statistics.discardedCount > 0 ? "discards" : "holds for"
    show("law \(end) case \(number) of seed \(ReportText.seed(seed)): \(law.statement)")
    return run.statistics
  }

  /// Tries the case that an earlier run saved; removes it if the law now holds for it.
  private mutating func trySaved() throws(LawFailure) {
    guard let saved = keeper.saved() else { return }
    let marker = keeper.mark(seed: saved.seed)
    defer { keeper.unmark(marker) }
    var run = newRun(marker: marker)
    guard let counterexample = run.trySequence(saved.choices, of: saved.caseNumber) else {
      return keeper.forget()
    }
    let origin = Origin(seed: saved.seed, caseNumber: saved.caseNumber, isSaved: true)
    throw falsified(counterexample, from: origin, run.statistics)
  }

  /// Tries the case during which an earlier process ended.
  private mutating func tryLeftover() throws(LawFailure) {
    guard let leftover = keeper.takeLeftover() else { return }
    let origin = Origin(seed: leftover.seed, caseNumber: leftover.caseNumber)
    let replay = again.text(seed: leftover.seed, caseNumber: leftover.caseNumber)
    // Printed before the case is tried, because the process may end again.
    let moment = leftover.wasShrinking ? "while shrinking it" : "in the middle of it"
    let seed = ReportText.seed(leftover.seed)
    show(
      "law starts with case \(leftover.caseNumber) of seed \(seed), since an earlier run ended "
        + "\(moment): \(law.statement)\n  \(replay)"
    )
    let marker = keeper.mark(seed: leftover.seed)
    defer { keeper.unmark(marker) }
    var run = newRun(
      seed: leftover.seed,
      shrinkRuns: leftover.wasShrinking ? 0 : nil,
      marker: marker
    )
    guard let counterexample = run.tryCase(leftover.caseNumber) else { return }
    throw falsified(counterexample, from: origin, run.statistics)
  }

  /// Tries cases until one fails or there are enough.
  private mutating func tryCases() throws(LawFailure) -> Statistics {
    let marker = keeper.mark(seed: seed)
    defer { keeper.unmark(marker) }
    var run = newRun(marker: marker)
    let start = environment.seconds()
    let limit = variables.seconds ?? (variables.cases == nil ? Self.defaultSeconds : .infinity)
    let wanted = variables.seconds == nil ? variables.cases ?? law.cases : Int.max
    let (clock, isInterrupted) = (environment.seconds, environment.isInterrupted)
    let report = run.tryCases(wanted) { clock() - start >= limit || isInterrupted() }
    let words = text(run.statistics)
    switch report {
    case .passed(let statistics):
      let duration = ReportText.duration(clock() - start)
      let isShort = variables.seconds == nil && statistics.caseCount < wanted
      let end = isShort ? ", stopped short of \(ReportText.counted(wanted, "case"))" : ""
      let shares = ReportText.shares(statistics).map { "; \($0)" } ?? ""
      show(
        "law holds: \(law.statement) (\(ReportText.cases(statistics)) in \(duration)\(end), "
          + "seed \(ReportText.seed(seed))\(shares))"
      )
      return statistics
    case .falsified(_, let counterexample):
      let origin = Origin(seed: seed, caseNumber: run.failedCase ?? 0)
      throw falsified(counterexample, from: origin, run.statistics)
    case .unreached(let labels, _):
      throw failure(report, words.unreached(labels))
    case .starved:
      throw failure(report, words.starved)
    }
  }

  private func newRun(
    seed: UInt64? = nil,
    shrinkRuns: Int? = nil,
    marker: RunMarker? = nil
  ) -> LawRun {
    let (clock, isInterrupted) = (environment.seconds, environment.isInterrupted)
    var shrinkingSince: Double?
    var number = 0
    let (watchdog, watchNumber, seed) = (environment.watchdog, watchNumber, seed ?? self.seed)
    let (printAtTrap, statement, again) = (environment.printAtTrap, law.statement, again)
    return LawRun(
      law,
      seed: seed,
      shrinkRuns: shrinkRuns ?? self.shrinkRuns,
      isOutOfTime: {
        clock() - (shrinkingSince ?? clock()) > Self.shrinkSeconds || isInterrupted()
      },
      observe: { event in
        do throws(FileError) {
          switch event {
          case .tries(let next):
            number = next
            printAtTrap?(
              "the law traps: \(statement)\n  \(again.text(seed: seed, caseNumber: number))\n"
            )
            watchdog?.enter(number, seed: seed, of: watchNumber)
            try marker?.enter(number)
          case .shrinks:
            shrinkingSince = clock()
            watchdog?.enter(
              number,
              seed: seed,
              of: watchNumber,
              extraSeconds: Self.shrinkSeconds
            )
            try marker?.enter(number, isShrinking: true)
          }
        } catch {
          // The marker file is optional; the run goes on without it.
        }
      }
    )
  }

  /// Saves a failed case and creates its report.
  private mutating func falsified(
    _ counterexample: Counterexample,
    from origin: Origin,
    _ statistics: Statistics,
    isSaved: Bool = true
  ) -> LawFailure {
    if isSaved { keeper.save(counterexample, from: origin) }
    let report = Report.falsified(
      caseCount: statistics.attemptCount + 1,
      shrunk: counterexample
    )
    return failure(report, text(statistics).falsified(counterexample, from: origin))
  }

  private func failure(_ report: Report, _ words: String) -> LawFailure {
    let remarks = keeper.remarks.map { "\n  \($0)" }.joined()
    return LawFailure(statement: law.statement, report: report, description: words + remarks)
  }

  private func text(_ statistics: Statistics) -> FailureText {
    FailureText(
      statement: law.statement,
      statistics: statistics,
      seed: seed,
      again: again
    )
  }

  /// Prints a line with the remarks under it.
  private func show(_ line: String) {
    environment.show(([line] + keeper.remarks.map { "  \($0)" }).joined(separator: "\n") + "\n")
  }
}
