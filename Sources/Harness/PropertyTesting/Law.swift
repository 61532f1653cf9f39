/// A statement that must hold for every case, with a body that tests it.
///
/// The body draws a case from its ``Choices``, performs it, and throws if the statement does not
/// hold: with ``Choices/hold(_:_:)`` or with any other error.
public struct Law: Sendable {
  /// The law in words.
  public let statement: String
  /// Number of cases in a run, unless the run sets another.
  public let cases: Int
  /// Labels of states that some case of a run must reach.
  ///
  /// A case reports a state with ``Choices/sometimes(_:if:)``. If a run of at least ``cases`` cases
  /// has missed a state, it continues up to ten times ``cases``, and then ends as
  /// ``Report/unreached(labels:_:)``.
  public let reaching: [String]
  /// Tests the law on one case.
  let body: @Sendable (Choices) throws -> Void

  /// Creates a law.
  ///
  /// - Parameters:
  ///   - statement: The law in words, as the report prints it.
  ///   - cases: Number of cases in a run, unless the run sets another.
  ///   - reaching: Labels of states that some case must reach.
  ///   - body: Tests the law on one case; it may depend on its choices only.
  public init(
    _ statement: String,
    cases: Int = 200,
    reaching: [String] = [],
    _ body: @escaping @Sendable (Choices) throws -> Void
  ) {
    precondition(cases > 0, "a law of \(cases) cases")
    self.statement = statement
    self.cases = cases
    self.reaching = reaching
    self.body = body
  }

  /// Runs the law without output and without saving anything; equal settings give equal reports.
  public func run(_ settings: RunSettings) -> Report {
    var run = LawRun(self, seed: settings.seed, shrinkRuns: settings.shrinkRuns)
    return run.tryCases(settings.cases)
  }

  /// Tests the law on one case and shrinks the case if it fails; nil if the law holds.
  ///
  /// Shrinking ends after a number of runs, or as soon as `isOutOfTime` returns true.
  package func search(
    seed: UInt64,
    case number: Int,
    shrinkRuns: Int,
    isOutOfTime: @escaping () -> Bool = { false }
  ) -> Counterexample? {
    var run = LawRun(self, seed: seed, shrinkRuns: shrinkRuns, isOutOfTime: isOutOfTime)
    return run.tryCase(number)
  }

  /// Searches for a case that fails, as ``run(_:)`` does.
  public func search(seed: UInt64, cases: Int) -> Report {
    run(RunSettings(seed: seed, cases: cases))
  }
}

/// Running a law as a test.
extension Law {
  /// Runs the law as a test: prints one line if it holds, throws the whole report if it fails.
  ///
  /// The run ends after the law's number of cases or after a minute. A case that failed in an
  /// earlier run is tried first, unless a seed is given. Environment variables control a run: `ASSAY_SEED` repeats one,
  /// `ASSAY_CASES` and `ASSAY_TIME` (seconds for each law) make it longer, `ASSAY_CASE` runs a
  /// single case of a seed, and `ASSAY_FAILURES` is the folder for failing cases.
  ///
  /// - Parameters:
  ///   - fileID: File of the test, for the command that repeats a case.
  ///   - function: Name of the test.
  /// - Throws: ``LawFailure`` if the law fails, ``InvalidVariable`` for an unusable variable.
  public func check(fileID: String = #fileID, function: String = #function) throws {
    try check(in: .real, fileID: fileID, function: function)
  }

  /// Runs the law as a test in a given environment.
  package func check(
    in environment: CheckEnvironment,
    fileID: String = #fileID,
    function: String = #function
  ) throws {
    let filter = ReportText.filter(fileID: fileID, function: function)
    var check = try LawCheck(
      self,
      in: environment,
      again: .test(environment.testCommand, filter: filter)
    )
    try check.run()
  }
}
