internal import Environment
internal import Synchronization
internal import SystemIO

/// Runs laws on all cores: each once, or in turns until the time is over.
///
/// A turn is an ordinary check of one law with a seed of its own. A case that fails, or that ends the
/// process, is therefore kept for the next run.
final class LawRounds: Sendable {
  /// What is known of one law.
  private struct Standing: Sendable {
    /// The law's name in its suite.
    let name: String
    let law: Law
    var statistics = Statistics()
    /// The report, if the law does not hold.
    var failure: String?
    /// Whether it has had all its cases, in a run without `--for`.
    var hasWholeTurn = false

    /// Multiple of a law's own cases within which each state that it names must be reached.
    private static let reachingFactor = 10

    /// States that the law names and no case reached.
    var unreached: [String] {
      law.reaching.filter { label in !statistics.reached.contains { $0.label == label } }
    }

    /// Whether states are missing after more than enough cases.
    var isShallow: Bool {
      statistics.caseCount / Self.reachingFactor >= law.cases && !unreached.isEmpty
    }
  }

  /// All laws, and how many turns began.
  private struct State: Sendable {
    var standings: [Standing]
    var turnCount = 0
  }

  /// A turn: a law's place in the list, and the seed of its cases.
  private struct Turn {
    var place: Int
    var seed: UInt64
  }

  /// Longest turn in seconds, if laws run in turns.
  private static let turnSecondsMax = 2.0

  private let options: LawOptions
  private let command: String
  private let output: LawOutput
  private let environment: @Sendable () -> CheckEnvironment
  private let seed: UInt64
  private let threads: ThreadRunner
  /// Length of a turn in seconds; nil if each law has one turn without a limit.
  private let turnSeconds: Double?
  private let state: Mutex<State>
  private let start = ContinuousClock.now

  /// Prepares a run.
  ///
  /// - Parameters:
  ///   - laws: The laws, each once.
  ///   - options: How many cases, or how much time, they get.
  ///   - command: The command that starts the program, for those that repeat a case.
  ///   - environment: Returns the environment of a check; called on each thread.
  ///   - output: Where reports go.
  init(
    _ laws: [LawSuite.Member],
    _ options: LawOptions,
    command: String,
    in environment: @escaping @Sendable () -> CheckEnvironment,
    _ output: LawOutput
  ) {
    self.options = options
    self.command = command
    self.output = output
    self.environment = environment
    seed = options.seed ?? environment().seed()
    threads = ThreadRunner(workerCount: options.jobCount)
    // In a short run, too, each law has some turns.
    let share = Double(threads.workerCount) / Double(3 * laws.count)
    turnSeconds = options.seconds.map { min(Self.turnSecondsMax, $0 * share) }
    state = Mutex(
      State(standings: laws.map { Standing(name: $0.name, law: $0.law.named($0.name)) })
    )
  }

  /// Runs the laws and prints what came of them.
  ///
  /// - Returns: The exit status of a ``LawProgram``.
  func run() -> Int32 {
    threads.inOrder(threads.workerCount) { _ in
      while let turn = self.nextTurn() { self.take(turn) }
    } consume: { _ in
      true
    }
    output.progress?("")
    return summarize()
  }

  /// Returns the next turn; nil if the run is over.
  private func nextTurn() -> Turn? {
    if environment().isInterrupted() { return nil }
    return state.withLock { state in
      let count = state.standings.count
      guard let seconds = options.seconds else {
        guard state.turnCount < count else { return nil }
        defer { state.turnCount += 1 }
        return Turn(place: state.turnCount, seed: seed)
      }
      guard elapsed < seconds else { return nil }
      for _ in 0..<count {
        let (round, place) = state.turnCount.quotientAndRemainder(dividingBy: count)
        state.turnCount += 1
        guard state.standings[place].failure == nil else { continue }
        return Turn(place: place, seed: seed &+ UInt64(round))
      }
      return nil
    }
  }

  /// Checks a law for one turn.
  private func take(_ turn: Turn) {
    let (name, law) = state.withLock { state in
      (state.standings[turn.place].name, state.standings[turn.place].law)
    }
    var environment = environment()
    environment.variable = variable(environment.variable, seed: turn.seed)
    environment.seed = { turn.seed }
    environment.show = { _ in }
    var statistics = Statistics()
    var failure: String?
    do {
      var check = try LawCheck(
        law,
        in: environment,
        again: .program(command, law: name),
        shrinkRuns: options.shrinkRuns ?? RunSettings.defaultShrinkRuns
      )
      statistics = try check.run()
    } catch let error as LawFailure {
      // A turn is too short to reach every rare state; the whole run is judged at its end.
      if options.seconds != nil || environment.isInterrupted(),
        case .unreached(_, let reached) = error.report
      {
        statistics = reached
      } else {
        failure = error.description
      }
    } catch {
      failure = "\(error)"
    }
    let isWhole = options.seconds == nil && !environment.isInterrupted()
    state.withLock { state in
      state.standings[turn.place].statistics.add(statistics)
      state.standings[turn.place].hasWholeTurn = isWhole
      guard let failure, state.standings[turn.place].failure == nil else { return }
      state.standings[turn.place].failure = failure
      output.progress?("")
      output.print(failure + "\n")
    }
    showProgress()
  }

  /// Returns the variables of a check, as the options say.
  private func variable(
    _ outer: @escaping (String) -> String?,
    seed: UInt64
  ) -> (String) -> String? {
    { [options, turnSeconds] name in
      switch name {
      case "ASSAY_SEED": options.seed == nil ? nil : ReportText.seed(seed)
      case "ASSAY_CASES": options.caseCount.map { String($0) }
      case "ASSAY_CASE": options.caseNumber.map { String($0) }
      case "ASSAY_TIME": turnSeconds.map { String($0) }
      default: outer(name)
      }
    }
  }

  // MARK: - Output

  private var elapsed: Double { (ContinuousClock.now - start) / .seconds(1) }

  private func showProgress() {
    guard let progress = output.progress else { return }
    let (caseCount, failureCount) = state.withLock { state in
      (
        state.standings.reduce(0) { $0 + $1.statistics.caseCount },
        state.standings.count { $0.failure != nil }
      )
    }
    var line = "\(Int(elapsed)) s"
    if let seconds = options.seconds { line += " of \(Int(seconds)) s" }
    line += ", \(ReportText.counted(caseCount, "case"))"
    if failureCount > 0 { line += ", \(ReportText.counted(failureCount, "law")) broken" }
    progress(line)
  }

  /// Prints each law with the states it reached; returns the exit status.
  private func summarize() -> Int32 {
    let standings = state.withLock { $0.standings }
    let isInterrupted = environment().isInterrupted()
    var junit = JUnitReport("laws")
    for standing in standings {
      let (word, verdict) = verdict(on: standing, isInterrupted: isInterrupted)
      output.print("\(word)  \(standing.law.statement)")
      let lines = standing.failure == nil ? reach(of: standing) : []
      for line in lines { output.print("         \(line)") }
      junit.add(standing.name, verdict, standing.failure.map { [$0] } ?? lines)
    }
    output.print("\nseed \(ReportText.seed(seed)), \(ReportText.duration(elapsed))")
    let untried = standings.filter { standing in
      options.seconds != nil && standing.failure == nil && standing.statistics.caseCount == 0
    }
    var isComplete = untried.isEmpty && !isInterrupted
    if isInterrupted {
      output.complain("laws: interrupted")
    } else if !untried.isEmpty {
      let names = untried.map(\.name).joined(separator: ", ")
      output.complain("laws: not tried, since the time was over: \(names)")
    }
    do throws(FileError) {
      if let path = options.junitPath { try junit.write(to: path, on: environment().files) }
    } catch {
      output.complain("laws: \(error.message)")
      isComplete = false
    }
    if standings.contains(where: { $0.failure != nil || $0.isShallow }) { return LawProgram.failed }
    return isComplete ? 0 : LawProgram.incomplete
  }

  /// Returns how many cases a law has had, and which states they have reached.
  private func reach(of standing: Standing) -> [String] {
    let statistics = standing.statistics
    let shares = (statistics.tallies + statistics.reached).map {
      "\(ReportText.percent($0.caseCount, of: statistics.caseCount)) \($0.label)"
    }
    return [ReportText.cases(statistics)] + shares
      + standing.unreached.map { "never reached: \($0)" }
  }

  /// Returns what came of a law, also as a word of seven columns.
  private func verdict(on standing: Standing, isInterrupted: Bool) -> (String, JUnitReport.Verdict)
  {
    if standing.failure != nil { return ("broken ", .broken) }
    if standing.isShallow { return ("shallow", .broken) }
    if standing.statistics.caseCount == 0 { return ("untried", .unfinished) }
    return isInterrupted && !standing.hasWholeTurn ? ("so far ", .unfinished) : ("holds  ", .held)
  }
}

extension Law {
  /// Returns the law with its name before its statement, because some have the same statement.
  fileprivate func named(_ name: String) -> Law {
    Law("\(name): \(statement)", cases: cases, reaching: reaching, body)
  }
}
