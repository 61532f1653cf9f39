internal import AssayKit
internal import ByteCoding
internal import Environment
internal import Explaining
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay explain`: explains a message or a finding, and says what to do.
  static let explain = Command(
    "explain",
    "explains messages of etcd and findings, and what to do",
    discussion: """
      TEXT is a line of etcd's log, a panic with or without its stack trace, an error message
      of a tool or of Kubernetes, the id or name of a finding, or the path of a log file.
      Without TEXT, or with -, the log is read from standard input. Its format does not matter,
      nor do the numbers, ids, paths and times in a message.

      In a log, each kind of message is explained once: first those that ended the server,
      the latest first, then the others by severity. Harmless ones are only listed. What
      every member logs until its start succeeds, and after a signal to stop, is left out.

      Replace the words in capitals in the commands: DIR is the data directory, NEW a
      directory that does not exist yet, ENDPOINT the client URL of a working member,
      ENDPOINTS those of all members, and NAME, URL and ID the name, peer URL and id of a
      member. FILE, HOST, PORT and PEER, a peer URL, are those that the message names.

      Exits with 0 if it has an explanation, and with 8 if the cause is not known.
      """,
    arguments: [text],
    options: [.writeOut],
    examples: [
      Example("explain 'walpb: crc mismatch'", "a message"),
      Example("explain W8", "the findings of verify with this id"),
      Example("explain wal.torn-tail", "one of them, by its name"),
      Example("explain < etcd.log", "the messages in a log that need attention"),
      Example("explain -w json discovery: cluster is full", "a message, as JSON for scripts"),
    ],
    run: explainText
  )
}

private let text = Argument("TEXT", "message, finding id or log file (default: stdin)", count: .any)

private func explainText(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let words = arguments.all(text)
  let subjects = words.compactMap { Catalogue.subject(named: $0) }
  var reading = Reading()
  if !words.isEmpty, subjects.count == words.count {
    reading.answers = subjects.map { Answer($0) }
  } else {
    reading = try read(words, output)
  }
  switch arguments.writeOut {
  case .json: output.json { reading.write(version: Version.current, to: &$0) }
  case .simple, .table:
    for line in reading.lines(output.form()) { output.line(line) }
  }
  return reading.isUnderstood ? .clean : .unreadable
}

/// Reads standard input, a log file or the text of the command line.
private func read(_ words: [String], _ output: Output) throws -> Reading {
  var explainer = LogExplainer()
  if let path = words.isEmpty ? "-" : try logFile(words) {
    var input = try TextInput(path)
    if input.isTerminal { output.remark("Paste the text, then press Enter and Ctrl-D.") }
    while let piece = try input.nextPiece() { explainer.take(piece) }
  } else {
    explainer.take(words.joined(separator: " ").systemBytes)
  }
  return explainer.finish()
}

/// Returns the path of the log file; nil if the words are a message.
private func logFile(_ words: [String]) throws -> String? {
  guard words.count == 1, let word = words.first else { return nil }
  if SequentialInput.isPipe(word) { return word }
  do throws(FileError) {
    if try userFiles.status(word).kind != .directory { return word }
  } catch {
    // A message may hold a path, but then it has spaces, too.
    let isPath = word.contains("/") || word.hasSuffix(".log") || word.hasSuffix(".gz")
    guard isPath, !word.contains(" ") else { return nil }
    throw error
  }
  throw UnreadableInput("\(word) is a directory: run 'assay verify \(shellWord(word))'")
}
