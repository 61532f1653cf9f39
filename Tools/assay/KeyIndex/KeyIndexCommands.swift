internal import Environment
internal import ImplementationLaws
internal import KeyIndexing
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay keyindex`: the MVCC index.
  static let keyindex = Command(
    group: "keyindex",
    "runs the MVCC index",
    [keyIndexExec, keyIndexCheck, keyIndexTree]
  )

  private static let keyIndexTree = Command(
    "tree",
    "runs an index of many keys for the JSON lines of standard input",
    discussion: "This is a program for `assay keyindex check`, to compare yours with.",
    options: [rulesOption],
    examples: [Example("keyindex tree --rules 3.4.23 < /dev/null", "the index of an old release")]
  ) { arguments, output in
    var index = ReferenceIndexes(rules: try rules(arguments))
    return try answerLines(on: output) { try index.answer($0) }
  }

  private static let keyIndexExec = Command(
    "exec",
    "runs a script of operations on one key",
    discussion: """
      A script has one operation per line. Each is printed with its answer after " => ".
      Answers that are already in the script are ignored.

        case N                 start again with a key that was never written
        put M.S                write the key at main revision M, sub revision S
        tombstone M.S          delete the key
        get N                  show the key as of main revision N
        since N                list revisions from N on, the last one of each main revision
        keep N                 list the revisions that HashKV at N counts
        compact N              compact at N; show which revisions stay, and the index
        restore C.S M.S V      start from a row: created at C.S, modified at M.S, version V
        restore-tombstone M.S  start from the row of a deletion

      Blank lines and lines that begin with # are printed unchanged. An invalid operation is
      answered with an error, and the exit status is then 4.
      """,
    arguments: [script],
    options: [rulesOption],
    examples: [
      Example("keyindex exec history.txt", "the script with its answers"),
      Example("keyindex exec history.txt --rules 3.5.9", "as etcd 3.5.9 would answer"),
    ],
    run: runScript
  )
}

private let script = Argument("FILE", "script of operations; - for standard input")
private let rulesOption = Option.text(
  "rules",
  "VERSION",
  "release of etcd to follow, such as 3.4.33 (default: the newest)"
)

private func runScript(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let rules = try rules(arguments)
  let path = arguments.one(script)
  var transcript = KeyIndexTranscript(rules: rules)
  var status = ExitStatus.clean
  var input = try TextInput(path)
  input.willWait = output.flush
  while !output.isClosed, let line = try input.nextLine() {
    let answer = transcript.answer(line[...])
    output.line(answer.line)
    guard let complaint = answer.complaint else { continue }
    output.remark("\(path):\(input.lineNumber): \(complaint)")
    status = .errorsFound
  }
  return status
}

private func rules(_ arguments: ParsedArguments) throws(UsageError) -> KeyIndexRules {
  guard let text = arguments.text(rulesOption) else { return .latest }
  // `3.5` means 3.5.0.
  let full = text.split(separator: ".").count == 2 ? text + ".0" : text
  guard let version = SemanticVersion(full) else {
    throw UsageError("option '--rules' takes a version such as 3.5.9, not '\(text)'")
  }
  return KeyIndexRules(of: version)
}
