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
    options: ProgramCheck.options + [picture],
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
    options: ProgramCheck.options,
    examples: [Example("keyindex check 'assay keyindex tree' --cases 10", "our own index")]
  ) { arguments, output in
    let command = arguments.one(program)
    try arguments.probe { try RevisionIndexLaws.probe(program: command) }
    return try ProgramCheck("keyindex", RevisionIndexLaws.laws(program: command), arguments, output)
      .run()
  }
}

private let program = ProgramCheck.program
private let picture = Option.text("html", "FILE", "write a drawing of a broken law for a browser")

extension ParsedArguments {
  /// Asks the program a first question; one that cannot answer at all has broken no law.
  fileprivate func probe(_ question: () throws -> Void) throws(UnreadableInput) {
    do { try question() } catch { throw UnreadableInput("\(one(program)): \(error)") }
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
