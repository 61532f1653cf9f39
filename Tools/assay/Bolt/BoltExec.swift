internal import BoltFormat
internal import BoltStore
internal import ByteCoding
internal import Environment
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay bolt exec`: runs a script of reads and writes.
  static let boltExec = Command(
    "exec",
    "runs a script that reads and writes a database",
    discussion: """
      Runs the commands of SCRIPT or standard input, one per line, and prints each with
      ` => ` and its answer; longer answers follow on indented lines. FILE must be a bolt
      database that no other process has open. A new one is created with --create, or if the
      script creates a bucket.

      \(commands)

      B is a bucket; a/b is bucket b inside bucket a. Names, keys and values are text, "text
      with spaces", or 0x and hex digits. Lines that begin with # are comments. Text after
      ` =>` and indented lines are answers of an earlier run and are skipped, so the output
      can be run again as a script. The output of dump can be run, too.

      The first change begins a transaction. Later commands see its changes until commit or
      rollback, but check and pages read the newest commit. A transaction that is still open
      at the end is rolled back, and the exit status is 4, because its changes are lost.

      If the database refuses a command, the answer is `error: ` and bbolt's message. An
      invalid line is answered with `error: ` and its line number, and the script continues.
      After an invalid line, or a check that is not OK, the exit status is 4.
      """,
    arguments: [file, script],
    options: [create, pageSize, freelist, noFreelistSync, fillPercent, release],
    examples: [
      Example("bolt exec --create new.db script.txt", "runs a script on a new database"),
      Example("bolt exec --create new.db --page-size 512 < script.txt", "the same on small pages"),
    ],
    alwaysWritesInPlace: true,
    run: runScript
  )
}

private let file = Argument("FILE", "bolt database")
private let create = Option.flag("create", "create FILE if it does not exist")
private let script = Argument(
  "SCRIPT",
  "file of commands; - or nothing for standard input",
  count: .optional
)
private let pageSize = Option.number("page-size", "BYTES", "page size of a new database")
private let freelist = Option.choice(
  "freelist",
  FreelistPolicy.allCases.map(\.rawValue),
  "how free pages are managed in memory (default: array)"
)
private let noFreelistSync = Option.flag(
  "no-freelist-sync",
  "do not write the freelist to the file; etcd does not, either"
)
private let fillPercent = Option.text(
  "fill-percent",
  "F",
  "fill pages up to F, from 0.1 to 1 (default: 0.5)"
)

private let release = Option.choice(
  "bbolt",
  BoltRelease.allCases.map(\.rawValue),
  "bbolt release to behave like (default: the newest)"
)

/// The commands of a script as the help lists them.
private let commands: String = {
  let rows = ScriptVerb.allCases.map { verb in
    (verb.operands.isEmpty ? verb.rawValue : "\(verb.rawValue) \(verb.operands)", verb.summary)
  }
  let width = rows.map(\.0.count).max() ?? 0
  return rows.map { name, summary in
    "  \(name)\(String(repeating: " ", count: width - name.count))  \(summary)"
  }.joined(separator: "\n")
}()

private func runScript(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let path = arguments.one(file)
  var input = try TextInput(arguments.all(script).first ?? "-")
  input.willWait = output.flush
  let options = try options(arguments)
  let fillPercent = try share(arguments.text(fillPercent))
  var firstLines: [String] = []
  if try !arguments.has(create) && !DiskFileSystem().exists(path) {
    guard let lines = try linesUpToNewBucket(&input) else {
      throw UnreadableInput("\(path): no such file; --create creates a new database")
    }
    output.remark("\(path): no such file, so a new database is created")
    firstLines = lines
  }
  let runner: ScriptRunner
  do throws(BoltStoreError) {
    runner = try ScriptRunner(
      path,
      in: DiskFileSystem(),
      options,
      fillPercent: fillPercent,
      write: { output.line($0) }
    )
  } catch {
    throw UnreadableInput(opening(path, error))
  }
  for line in firstLines { runner.take(line) }
  while !output.isClosed, let line = try input.nextText() { runner.take(line) }
  runner.finish()
  return switch runner.outcome {
  case .clean: .clean
  case .errorsFound: .errorsFound
  case .failed: .unreadable
  }
}

/// Reads a script up to its first `create-bucket`; nil if there is none.
///
/// Somebody who types the script waits for an answer, so there it must be the first command.
private func linesUpToNewBucket(_ input: inout TextInput) throws -> [String]? {
  var lines: [String] = []
  while lines.count < 10_000, let line = try input.nextText() {
    lines.append(line)
    let verb = line.split(whereSeparator: \.isWhitespace).first ?? "#"
    if verb == ScriptVerb.createBucket.rawValue { return lines }
    if input.isTerminal, !verb.hasPrefix("#") { break }
  }
  return nil
}

private func options(_ arguments: ParsedArguments) throws -> BoltOptions {
  var options = BoltOptions()
  if let byteCount = try arguments.integer(pageSize) {
    guard PageSize.isSupported(byteCount) else {
      let sizes = "\(PageSize.byteCountMin) to \(PageSize.byteCountMax)"
      throw UsageError("--page-size takes a power of two from \(sizes), not \(byteCount)")
    }
    options.pageByteCount = byteCount
  }
  if let policy = arguments.text(freelist).flatMap(FreelistPolicy.init) {
    options.freelistPolicy = policy
  }
  if let release = arguments.text(release).flatMap(BoltRelease.init) { options.release = release }
  options.noFreelistSync = arguments.has(noFreelistSync)
  return options
}

private func share(_ text: String?) throws -> Double? {
  guard let text else { return nil }
  guard let share = Double(text), BoltLimits.fillPercents.contains(share) else {
    throw UsageError("--fill-percent takes a number from 0.1 to 1, not '\(text)'")
  }
  return share
}

/// Returns the message for a database that cannot be opened.
private func opening(_ path: String, _ error: BoltStoreError) -> String {
  switch error {
  case .file(let error): error.message
  case .invalidDatabase:
    "\(path): not a bolt database; give the script after it, or on standard input"
  default: "\(path): \(error.message)"
  }
}
