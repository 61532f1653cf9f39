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

      The laws are logs, reads, snapshots, changes, transfers and stability. A first raft needs
      only `--law logs`.
      """,
    arguments: [program],
    options: checkOptions + [picture],
    examples: [Example("raft check 'assay raft node' --law logs --cases 10", "our own raft")]
  ) { arguments, output in
    let command = try arguments.command(probedBy: RaftNodeLaws.probe)
    return try hold(RaftNodeLaws.suite(program: command), arguments, output) { name, found in
      guard let path = arguments.text(picture), let part = RaftNodeLaws.Part(rawValue: name),
        let failure = part.failure(
          Choices(replaying: found.choices),
          try RaftNodeLaws.session(program: command)()
        )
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

      The laws are reads, compaction, watches, hashes and restarts.
      """,
    arguments: [program],
    options: checkOptions,
    examples: [Example("keyindex check 'assay keyindex tree' --cases 10", "our own index")]
  ) { arguments, output in
    let command = try arguments.command(probedBy: RevisionIndexLaws.probe)
    return try hold(RevisionIndexLaws.suite(program: command), arguments, output)
  }
}

private let program = Argument("COMMAND", "starts your program; a line for the shell")
private let law = Option.text("law", "NAME", "only this law", isRepeatable: true)
private let cases = Option.number("cases", "N", "random cases of each law (default: 2000)")
private let seed = Option.number("seed", "N", "seed of the cases (default: 1)")
private let picture = Option.text("html", "FILE", "write a drawing of a broken law for a browser")
private let checkOptions = [law, cases, seed]

extension ParsedArguments {
  /// Returns the command; a program that cannot answer at all has broken no law.
  fileprivate func command(probedBy probe: (String) throws -> Void) throws(UnreadableInput)
    -> String
  {
    do { try probe(one(program)) } catch { throw UnreadableInput("\(one(program)): \(error)") }
    return one(program)
  }
}

/// Runs laws until one is broken.
private func hold(
  _ suite: LawSuite,
  _ arguments: ParsedArguments,
  _ output: Output,
  whenBroken: (_ law: String, Counterexample) throws -> Void = { _, _ in }
) throws -> ExitStatus {
  let laws = suite.members.map {
    (name: String($0.name.drop { $0 != " " }.dropFirst()), law: $0.law)
  }
  let wanted = arguments.texts(law)
  for name in wanted where !laws.contains(where: { $0.name == name }) {
    throw UsageError(
      "no law is called '\(name)'; there are \(laws.map(\.name).joined(separator: ", "))"
    )
  }
  let caseCount = try arguments.integer(cases, in: 1...1_000_000_000) ?? 2_000
  let seed = arguments.number(seed) ?? 1
  for (name, law) in laws where wanted.isEmpty || wanted.contains(name) {
    output.progress.begin(name, total: caseCount, in: .things("cases"))
    for number in 0..<caseCount {
      output.progress.advance(by: 1)
      let watch = Stopwatch()
      guard
        let found = law.search(
          seed: seed,
          case: number,
          shrinkRuns: 10_000,
          isOutOfTime: { watch.seconds > 30 }
        )
      else { continue }
      output.line(output.painted("broken", .red) + "  \(name): \(law.statement)")
      for line in found.notes + ["", found.message] { output.line(line) }
      if !found.isRepeatable { output.line("the case failed once, and held when it was repeated") }
      output.line("found in case \(number) of seed \(seed)")
      try whenBroken(name, found)
      return .errorsFound
    }
    output.line(output.painted("holds", .green) + "   \(name): \(law.statement)")
    output.flush()
  }
  return .clean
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
