internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import ImplementationLaws
internal import PropertyTesting
internal import Simulation
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay raft check`: holds a raft of any language to the laws.
  static let raftCheck = Command(
    "check",
    "holds a raft of your own to the laws of raft",
    discussion: """
      Starts COMMAND, and drives its nodes with lines of JSON: through elections, partitions, late
      and lost messages, crashes and restarts. What they write and apply is judged by the laws of
      raft; their messages may have any format. A broken law is shrunk and drawn, and the exit
      status is then 4. The manual's page your-implementation.md describes the lines.

      The laws are logs, reads, snapshots, changes, transfers, stability, and together, which
      mixes them. Each says what its cases have reached. A law whose feature the raft does not
      have is "not tried", and the exit status is then 8. A first raft needs only `--law logs`.

      A long run says every 10 seconds how far it is. After Ctrl-C it says what has held so far,
      and exits with 8; while a broken law is shrunk, Ctrl-C prints the smallest case so far.
      """,
    arguments: [program],
    options: checkOptions + [picture],
    examples: [Example("raft check 'assay raft node' --law logs --cases 10", "our own raft")]
  ) { arguments, output in
    let session = RaftNodeLaws.session(program: arguments.one(program))
    try arguments.probe { _ = try session() }
    let check = try ProgramCheck("raft", RaftNodeLaws.laws(session), arguments, output)
    return try check.run { name, found in
      guard let path = arguments.text(picture), let part = RaftNodeLaws.Part(rawValue: name),
        let failure = part.failure(Choices(replaying: found.choices), try session())
      else { return }
      try DiskFileSystem().replace(path, failure.chart().page)
    }
  }

  /// `assay raft node`: our raft behind the lines of `assay raft check`.
  static let raftNode = Command(
    "node",
    "runs raft nodes for the JSON lines of standard input",
    discussion: "This is a program for `assay raft check`, to compare yours with.",
    examples: [Example("raft node < /dev/null", "no line, and no answer")]
  ) { _, output in
    var nodes = ReferenceNodes()
    return try answerLines(on: output) { try nodes.answer($0) }
  }

  /// `assay keyindex check`: holds an index of any language to the laws.
  static let keyIndexCheck = Command(
    "check",
    "holds an index of your own to the laws of compaction",
    discussion: """
      Starts COMMAND, and drives its index with lines of JSON, which the manual's page
      your-implementation.md describes. A broken law is shrunk, and the exit status is then 4.

      The laws are reads, compaction, watches, hashes and restarts. Each says what its cases have
      reached; if they are too few to reach its subject, the exit status is 8.
      """,
    arguments: [program],
    options: checkOptions,
    examples: [Example("keyindex check 'assay keyindex tree' --cases 10", "our own index")]
  ) { arguments, output in
    let command = arguments.one(program)
    try arguments.probe { try RevisionIndexLaws.probe(program: command) }
    return try ProgramCheck("keyindex", RevisionIndexLaws.laws(program: command), arguments, output)
      .run()
  }
}

private let program = Argument("COMMAND", "starts your program; a line for the shell")
private let law = Option.text("law", "NAME", "only this law", isRepeatable: true)
private let cases = Option.number("cases", "N", "random cases of each law (default: 2000)")
private let seed = Option.number("seed", "N", "seed of the cases (default: 1)")
private let picture = Option.text("html", "FILE", "write a drawing of a broken law for a browser")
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
private let checkOptions = [law, cases, seed, replay, shrinking]

extension ParsedArguments {
  /// Asks the program a first question; one that cannot answer at all has broken no law.
  fileprivate func probe(_ question: () throws -> Void) throws(UnreadableInput) {
    do { try question() } catch { throw UnreadableInput("\(one(program)): \(error)") }
  }
}

/// Runs laws for a program until one is broken, and prints the verdicts.
private final class ProgramCheck {
  typealias WhenBroken = (_ law: String, Counterexample) throws -> Void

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
  private let firstSeed: UInt64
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
    (words, self.output) = (["assay", verb, "check", arguments.one(program)], output)
    (laws, isClaimed) = (all.filter { wanted.isEmpty || wanted.contains($0.name) }, !wanted.isEmpty)
    caseCount = try arguments.integer(cases, in: 1...1_000_000_000) ?? 2_000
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
    if let replayed { return try run(replayed, of: laws[0], whenBroken) }
    var status = ExitStatus.clean
    var open: [(law: CountedLaw, search: GuidedSearch)] = []
    for law in laws {
      if !isClaimed, !Interruption.hasCome, let reason = law.lack() {
        status = showUntried(law, ["the program seems to lack this feature: \(reason)"])
        continue
      }
      var search = GuidedSearch(law.law, seed: firstSeed)
      let count = min(caseCount, Self.firstCaseCount)
      guard try holds(law, &search, upTo: count, whenBroken) else {
        return .errorsFound
      }
      if search.caseCount < caseCount, Interruption.hasCome || missing(law, search).isEmpty {
        open.append((law, search))
      } else if showVerdict(law, search) != .clean {
        status = .unreadable
      }
    }
    if !open.isEmpty, !Interruption.hasCome {
      output.line("no law is broken in its first \(Self.firstCaseCount) cases; more follow")
      output.flush()
    }
    for (law, var search) in open {
      guard try holds(law, &search, upTo: caseCount, whenBroken) else {
        return .errorsFound
      }
      if search.caseCount < caseCount {
        status = showInterrupted(law, search)
      } else {
        _ = showVerdict(law, search)
      }
    }
    return status
  }

  private func run(_ choices: [UInt64], of law: CountedLaw, _ whenBroken: WhenBroken) throws
    -> ExitStatus
  {
    guard let found = law.law.replay(choices, isOutOfTime: timer(for: shrinkSeconds ?? 0)) else {
      output.line("this case does not break the law \(law.name)")
      return .clean
    }
    showBroken(law, found)
    if shrinkSeconds != nil { showCommands(law, found) }
    try whenBroken(law.name, found)
    return .errorsFound
  }

  /// Goes on with a search up to a number of cases or an interruption; prints the counterexample if
  /// a case fails.
  private func holds(
    _ law: CountedLaw,
    _ search: inout GuidedSearch,
    upTo count: Int,
    _ whenBroken: WhenBroken
  ) throws -> Bool {
    while search.caseCount < count, !Interruption.hasCome {
      if sinceRemark.seconds >= Self.progressSeconds {
        sinceRemark = Stopwatch()
        let place = (laws.firstIndex { $0.name == law.name } ?? 0) + 1
        output.remark(
          "\(law.name), law \(place) of \(laws.count): \(grouped(search.caseCount)) of "
            + countedGrouped(caseCount, "case")
        )
      }
      let isOutOfTime = timer(for: shrinkSeconds ?? Self.defaultShrinkSeconds)
      guard let found = search.tryNextCase(shrinkRuns: .max, isOutOfTime: isOutOfTime) else {
        continue
      }
      showBroken(law, found)
      output.line("found in case \(search.caseCount - 1) of seed \(firstSeed)")
      showCommands(law, found)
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
  private func missing(_ law: CountedLaw, _ search: GuidedSearch) -> [String] {
    law.events.filter { search.counts[$0.noun] ?? 0 == 0 && search.caseCount >= $0.caseCountMin }
      .map(\.noun)
  }

  /// Returns the counts of the cases so far, and of their events.
  private func reach(of law: CountedLaw, _ search: GuidedSearch) -> String {
    let counts = law.events.map { countedGrouped(search.counts[$0.noun] ?? 0, $0.noun) }
    return "\(countedGrouped(search.caseCount, "case")): \(counts.joined(separator: ", "))"
  }

  private func showInterrupted(_ law: CountedLaw, _ search: GuidedSearch) -> ExitStatus {
    guard search.caseCount > 0 else {
      return showUntried(law, ["interrupted before its first case"])
    }
    output.line(output.painted("held so far", .yellow) + "  \(law.name): \(law.law.statement)")
    output.line("        interrupted after " + reach(of: law, search))
    return .unreadable
  }

  private func showVerdict(_ law: CountedLaw, _ search: GuidedSearch) -> ExitStatus {
    let (reached, missing) = (reach(of: law, search), missing(law, search))
    guard missing.isEmpty else {
      return showUntried(law, [reached, "no case had any \(missing.joined(separator: " or "))"])
    }
    output.line(output.painted("holds", .green) + "   \(law.name): \(law.law.statement)")
    output.line("        " + reached)
    output.flush()
    return .clean
  }

  private func showUntried(_ law: CountedLaw, _ reasons: [String]) -> ExitStatus {
    output.line(output.painted("not tried", .yellow) + "  \(law.name): \(law.law.statement)")
    for reason in reasons { output.line("        " + reason) }
    output.flush()
    return .unreadable
  }

  private func showBroken(_ law: CountedLaw, _ found: Counterexample) {
    output.line(output.painted("broken", .red) + "  \(law.name): \(law.law.statement)")
    for line in found.notes + ["", found.message] { output.line(line) }
    if !found.isRepeatable { output.line("the case failed once, and held when it was repeated") }
  }

  /// Prints how to run a counterexample again, and how to go on if shrinking was cut off.
  private func showCommands(_ law: CountedLaw, _ found: Counterexample) {
    // Zeros follow a sequence anyway.
    let end = found.choices.lastIndex { $0 != 0 }.map { $0 + 1 } ?? 1
    let choices = found.choices.prefix(end).map(String.init).joined(separator: ".")
    let again = words + ["--law", law.name, "--replay", choices]
    output.line("to run it alone: " + again.map(shellWord).joined(separator: " "))
    guard !found.isMinimal else { return }
    output.line(
      "shrinking was cut off after \(countedGrouped(found.shrinkRunCount, "run")), so a smaller case "
        + "may fail too; to go on, add `--shrink 10m` to that command"
    )
  }
}

/// Prints the answer to each line of standard input.
func answerLines(on output: Output, _ answer: ([UInt8]) throws -> [UInt8]) throws -> ExitStatus {
  var input = try TextInput("-")
  input.willWait = output.flush
  while !output.isClosed, let line = try input.nextLine() {
    do {
      if !line.isEmpty { output.write(json: try answer(line)) }
    } catch {
      throw UnreadableInput("line \(input.lineNumber): \(error)")
    }
  }
  return .clean
}
