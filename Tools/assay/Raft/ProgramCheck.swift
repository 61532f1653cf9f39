internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import ImplementationLaws
internal import PropertyTesting
internal import SystemIO

private let law = Option.text("law", "NAME", "only this law", isRepeatable: true)
private let cases = Option.number("cases", "N", "random cases of each law (default: 2000)")
private let duration = Option.text("for", "TIME", "instead, share 90s, 10m or 2h among the laws")
private let jobs = Option.number("jobs", "N", "run N copies of the program at once (default: 1)")
private let seed = Option.number("seed", "N", "seed of the cases (default: 1)")
private let junit = Option.text("junit", "FILE", "also write the verdicts as JUnit XML")
private let replay = Option.text(
  "replay",
  "CASE",
  "run only the case that a broken law has printed"
)
private let shrinking = Option.text(
  "shrink",
  "TIME",
  "time for shrinking (default: 30s; with --replay, none)"
)

/// Runs laws for a program until one is broken, and prints the verdicts.
final class ProgramCheck {
  typealias WhenBroken = (_ law: String, Counterexample) throws -> Void

  static let program = Argument("COMMAND", "starts your program; a line for the shell")
  static let options = [law, cases, duration, jobs, seed, junit, replay, shrinking]

  /// Every law runs this many cases before any law runs more.
  private static let firstCaseCount = 100
  private static let defaultShrinkSeconds = 30.0
  /// Seconds between two progress messages.
  private static let progressSeconds = 10.0

  private let words: [String]
  private let laws: [CountedLaw]
  /// Whether the user has named the laws, and so claims that the program has their features.
  private let isClaimed: Bool
  private let caseCount: Int
  /// The time for all laws; nil if each has its number of cases.
  private let seconds: Double?
  private let jobCount: Int
  private let firstSeed: UInt64
  private let junitPath: String?
  private var report: JUnitReport
  private let sinceStart = Stopwatch()
  private let replayed: [UInt64]?
  /// The time for shrinking; nil if the user has given none.
  private let shrinkSeconds: Double?
  private let output: Output
  private var sinceRemark = Stopwatch()

  init(_ verb: String, _ all: [CountedLaw], _ arguments: ParsedArguments, _ output: Output) throws {
    let wanted = arguments.texts(law)
    for name in wanted where !all.contains(where: { $0.name == name }) {
      throw UsageError(
        "no law is called '\(name)'; there are \(all.map(\.name).joined(separator: ", "))"
      )
    }
    (words, self.output) = (["assay", verb, "check", arguments.one(Self.program)], output)
    (laws, isClaimed) = (all.filter { wanted.isEmpty || wanted.contains($0.name) }, !wanted.isEmpty)
    seconds = try arguments.timeSeconds(duration)
    if seconds != nil { try arguments.refuse([cases, replay], with: "'--for'") }
    caseCount =
      try arguments.integer(cases, in: 1...1_000_000_000) ?? (seconds == nil ? 2_000 : .max)
    jobCount = try arguments.integer(jobs, in: 1...1_024) ?? 1
    (junitPath, report) = (arguments.text(junit), JUnitReport("\(verb) check"))
    firstSeed = arguments.number(seed) ?? 1
    shrinkSeconds = try arguments.timeSeconds(shrinking)
    replayed = try arguments.text(replay).map { text in
      guard wanted.count == 1 else { throw UsageError("option '--replay' needs one '--law'") }
      return try text.split(separator: ".", omittingEmptySubsequences: false).map {
        guard let choice = UInt64($0) else {
          throw UsageError("option '--replay' takes numbers with dots between them, not '\(text)'")
        }
        return choice
      }
    }
  }

  func run(whenBroken: WhenBroken = { _, _ in }) throws -> ExitStatus {
    Interruption.catchSignals()
    let status = try replayed.map { try run($0, of: laws[0], whenBroken) } ?? search(whenBroken)
    for law in laws where !report.has(law.name) {
      report.add(law.name, .unfinished, ["the run has ended at a broken law"])
    }
    if let junitPath { try report.write(to: junitPath, on: DiskFileSystem()) }
    return status
  }

  private func search(_ whenBroken: WhenBroken) throws -> ExitStatus {
    var status = ExitStatus.clean
    var open: [(law: CountedLaw, search: ParallelSearch)] = []
    for (place, law) in laws.enumerated() {
      if !isClaimed, !Interruption.hasCome, let reason = law.lack() {
        status = showUntried(law, ["the program seems to lack this feature: \(reason)"])
        continue
      }
      let search = ParallelSearch(law.law, firstSeed: firstSeed, jobCount: jobCount)
      let count = min(caseCount, Self.firstCaseCount)
      guard try holds(law, search, upTo: count, oneOf: laws.count - place, whenBroken) else {
        return .errorsFound
      }
      if search.caseCount < count || count < caseCount && missing(law, search).isEmpty {
        open.append((law, search))
      } else if showVerdict(law, search) != .clean {
        status = .unreadable
      }
    }
    if !open.isEmpty, !Interruption.hasCome, seconds == nil {
      output.line("no law is broken in its first \(Self.firstCaseCount) cases; more follow")
      output.flush()
    }
    for (place, (law, search)) in open.enumerated() {
      guard try holds(law, search, upTo: caseCount, oneOf: open.count - place, whenBroken) else {
        return .errorsFound
      }
      if Interruption.hasCome, search.caseCount < caseCount {
        status = showInterrupted(law, search)
      } else if showVerdict(law, search) != .clean {
        status = .unreadable
      }
    }
    return status
  }

  private func run(_ choices: [UInt64], of law: CountedLaw, _ whenBroken: WhenBroken) throws
    -> ExitStatus
  {
    guard let found = law.law.replay(choices, isOutOfTime: timer(for: shrinkSeconds ?? 0)) else {
      output.line("this case does not break the law \(law.name)")
      report.add(law.name, .held, ["1 case"])
      return .clean
    }
    showBroken(law, found, shrinkSeconds == nil ? [] : commands(law, found))
    try whenBroken(law.name, found)
    return .errorsFound
  }

  /// Goes on with a search up to a number of cases, its share of the time that is left, or an
  /// interruption; prints the counterexample if a case fails.
  private func holds(
    _ law: CountedLaw,
    _ search: ParallelSearch,
    upTo count: Int,
    oneOf lawCount: Int,
    _ whenBroken: WhenBroken
  ) throws -> Bool {
    let start = sinceStart.seconds
    let end = start + ((seconds ?? .infinity) - start) / Double(lawCount)
    while search.caseCount < count, !Interruption.hasCome, sinceStart.seconds < end {
      if sinceRemark.seconds >= Self.progressSeconds {
        sinceRemark = Stopwatch()
        let place = (laws.firstIndex { $0.name == law.name } ?? 0) + 1
        let progress =
          seconds == nil
          ? "\(grouped(search.caseCount)) of \(countedGrouped(caseCount, "case"))"
          : countedGrouped(search.caseCount, "case")
        output.remark("\(law.name), law \(place) of \(laws.count): \(progress)")
      }
      let find = search.run(
        upTo: count,
        seconds: min(Self.progressSeconds - sinceRemark.seconds, end - sinceStart.seconds),
        shrinkSeconds: shrinkSeconds ?? Self.defaultShrinkSeconds
      )
      guard let (found, number, seed) = find else { continue }
      showBroken(law, found, ["found in case \(number) of seed \(seed)"] + commands(law, found))
      try whenBroken(law.name, found)
      return false
    }
    return true
  }

  /// Returns a check for the timeout of shrinking; the first call starts the clock.
  private func timer(for seconds: Double) -> () -> Bool {
    var watch: Stopwatch?
    return {
      if watch == nil { watch = Stopwatch() }
      return Interruption.hasCome || watch?.seconds ?? 0 >= seconds
    }
  }

  /// Returns the events that the cases so far should have had, and did not.
  private func missing(_ law: CountedLaw, _ search: ParallelSearch) -> [String] {
    law.events.filter { search.count(of: $0.noun) == 0 && search.caseCount >= $0.caseCountMin }
      .map(\.noun)
  }

  /// Returns the counts of the cases so far, and of their events.
  private func reach(of law: CountedLaw, _ search: ParallelSearch) -> String {
    let counts = law.events.map { countedGrouped(search.count(of: $0.noun), $0.noun) }
    return "\(countedGrouped(search.caseCount, "case")): \(counts.joined(separator: ", "))"
  }

  /// Returns a line with the freedoms of the driver that no case has used; none if each was.
  private func unused(_ law: CountedLaw, _ search: ParallelSearch) -> [String] {
    let unused = law.freedoms.filter { search.count(of: $0) == 0 }
    return unused.isEmpty ? [] : ["never reached: " + unused.joined(separator: ", ")]
  }

  private func showInterrupted(_ law: CountedLaw, _ search: ParallelSearch) -> ExitStatus {
    guard search.caseCount > 0 else {
      return showUntried(law, ["interrupted before its first case"])
    }
    let lines = ["interrupted after " + reach(of: law, search)] + unused(law, search)
    show(output.painted("held so far", .yellow), law, .unfinished, lines)
    return .unreadable
  }

  private func showVerdict(_ law: CountedLaw, _ search: ParallelSearch) -> ExitStatus {
    guard search.caseCount > 0 else { return showUntried(law, ["the time was over"]) }
    let (reached, missing) = (reach(of: law, search), missing(law, search))
    guard missing.isEmpty else {
      return showUntried(law, [reached, "no case had any \(missing.joined(separator: " or "))"])
    }
    show(output.painted("holds", .green) + " ", law, .held, [reached] + unused(law, search))
    return .clean
  }

  private func showUntried(_ law: CountedLaw, _ reasons: [String]) -> ExitStatus {
    show(output.painted("not tried", .yellow), law, .unfinished, reasons)
    return .unreadable
  }

  private func showBroken(_ law: CountedLaw, _ found: Counterexample, _ end: [String]) {
    let doubt = found.isRepeatable ? [] : ["the case failed once, and held when it was repeated"]
    show(
      output.painted("broken", .red),
      law,
      .broken,
      found.notes + ["", found.message] + doubt + end
    )
  }

  private func show(
    _ word: String,
    _ law: CountedLaw,
    _ verdict: JUnitReport.Verdict,
    _ lines: [String]
  ) {
    output.line("\(word)  \(law.name): \(law.law.statement)")
    for line in lines { output.line(verdict == .broken ? line : "        " + line) }
    output.flush()
    report.add(law.name, verdict, lines)
  }

  /// Returns how to run a counterexample again, and how to go on if shrinking was cut off.
  private func commands(_ law: CountedLaw, _ found: Counterexample) -> [String] {
    // Zeros follow a sequence anyway.
    let end = found.choices.lastIndex { $0 != 0 }.map { $0 + 1 } ?? 1
    let choices = found.choices.prefix(end).map(String.init).joined(separator: ".")
    let again = words + ["--law", law.name, "--replay", choices]
    let cutOff =
      "shrinking was cut off after \(countedGrouped(found.shrinkRunCount, "run")), so a smaller case "
      + "may fail too; to go on, add `--shrink 10m` to that command"
    return ["to run it alone: " + again.map(shellWord).joined(separator: " ")]
      + (found.isMinimal ? [] : [cutOff])
  }
}
