internal import BoltFormat
package import Environment

/// Runs a script against a database and writes a transcript with all answers.
///
/// Each command is repeated with ` => ` and its answer. An answer of several lines follows below,
/// indented by two spaces. Comments and blank lines are kept. A transcript can be used as a script
/// again: text after ` =>`, and indented lines below it, are ignored.
///
///     create-bucket pods => ok
///     put pods a 1 => ok
///     get pods a => 1
///     commit => ok
///     pages =>
///       bucket / depth=1 pages=1
///         leaf count=1 overflow=0 [pods/]
///       bucket pods depth=1 pages=0 inline
///         leaf count=1 overflow=0 [a]
///
/// The first command that writes begins a transaction, which `commit` or `rollback` ends. Until
/// then, reads see its changes. If a command fails, the answer is `error: ` with bbolt's error
/// text.
package final class ScriptRunner {
  /// Result of the commands so far, worst last.
  package enum Outcome: Int, Comparable, Sendable {
    /// All lines were valid, and every check was clean.
    case clean
    /// A line was invalid, or the database is damaged.
    case errorsFound
    /// The file system returned an error.
    case failed

    package static func < (left: Outcome, right: Outcome) -> Bool { left.rawValue < right.rawValue }
  }

  /// Result of the commands so far.
  package internal(set) var outcome = Outcome.clean

  /// The database, which stays open until the script has ended.
  var database: Database
  /// The open write transaction, if any.
  var writer: Transaction?
  /// Fill percent for buckets where the script does not set one; nil for bbolt's default.
  let fillPercent: Double?

  private let open: () throws(BoltStoreError) -> Database
  private let write: (String) -> Void
  private var lineNumber = 0
  /// Whether indented lines are answers of an earlier run, to be ignored.
  private var isBelowAnswer = false

  /// Opens the database, and creates it if there is none.
  ///
  /// - Parameters:
  ///   - path: Path of the file.
  ///   - files: File system of the file.
  ///   - options: The options of the database.
  ///   - fillPercent: Fill percent for buckets where the script does not set one.
  ///   - write: Receives each line of the transcript.
  /// - Throws: The errors of ``Database/open(_:in:_:)``.
  package init(
    _ path: String,
    in files: any WritableFileSystem,
    _ options: BoltOptions,
    fillPercent: Double? = nil,
    write: @escaping (String) -> Void
  ) throws(BoltStoreError) {
    open = { () throws(BoltStoreError) in try Database.open(path, in: files, options) }
    database = try open()
    self.fillPercent = fillPercent
    self.write = write
  }

  /// Runs the next line of the script and writes its answer.
  package func take(_ line: some StringProtocol) {
    lineNumber += 1
    let isIndented = line.hasPrefix("  ") || line.hasPrefix("\t")
    var text = Substring(line).trimmed
    if isBelowAnswer, isIndented { return }
    isBelowAnswer = false
    guard let first = text.first, first != "#" else { return write(String(text)) }
    if let answer = text.firstAnswer {
      text = text[..<answer].trimmed
      isBelowAnswer = true
    }
    do throws(ScriptError) {
      let command = try ScriptCommand(parsing: text)
      run(command, AnswerWriter(command: String(text), write: write))
    } catch {
      outcome = max(outcome, .errorsFound)
      write("\(text) => error: line \(lineNumber): \(error.message)")
    }
  }

  /// Ends the script and closes the file.
  ///
  /// An open transaction is rolled back, which counts as an error.
  package func finish() {
    if let writer {
      writer.rollback()
      self.writer = nil
      write("# the script ended inside a transaction: rolled back")
      outcome = max(outcome, .errorsFound)
    }
    do throws(BoltStoreError) {
      try database.close()
    } catch {
      preconditionFailure("a transaction is open at the end of a script: \(error.message)")
    }
  }

  private func run(_ command: ScriptCommand, _ transcript: AnswerWriter) {
    do throws(BoltStoreError) {
      if let answer = try answer(to: command, transcript) { transcript.answer(answer) }
    } catch {
      note(error)
      transcript.fail(error.message)
    }
  }

  /// Updates the outcome after an error.
  private func note(_ error: BoltStoreError) {
    switch error {
    case .file, .poisoned, .databaseNotOpen: outcome = .failed
    case _ where !error.isMisuse: outcome = max(outcome, .errorsFound)
    default: break
    }
  }

  /// Closes the database and opens it again.
  func reopen() throws(BoltStoreError) {
    writer?.rollback()
    writer = nil
    try database.close()
    database = try open()
  }
}

/// Writes the answer to one command.
struct AnswerWriter {
  private let command: String
  private let write: (String) -> Void
  private final class State { var hasLines = false }
  private let state = State()

  init(command: String, write: @escaping (String) -> Void) {
    self.command = command
    self.write = write
  }

  /// Writes an answer of one line.
  func answer(_ text: String) { write("\(command) => \(text)") }

  /// Writes one line of a longer answer.
  func line(_ text: String) {
    if !state.hasLines { write("\(command) =>") }
    state.hasLines = true
    write("  \(text)")
  }

  /// Ends a longer answer, which may have no lines.
  func endLines() {
    if !state.hasLines { write("\(command) =>") }
  }

  /// Writes the error that prevented or interrupted the answer.
  func fail(_ message: String) {
    if state.hasLines { line("error: \(message)") } else { answer("error: \(message)") }
  }
}

extension Substring {
  /// The text without surrounding white space.
  fileprivate var trimmed: Substring {
    var text = drop { $0.isWhitespace }
    while text.last?.isWhitespace == true { text.removeLast() }
    return text
  }

  /// Position of the ` =>` that separates the command from an earlier answer.
  fileprivate var firstAnswer: Index? {
    var rest = self[...]
    while let arrow = rest.firstIndex(of: "=") {
      if self[arrow...].hasPrefix("=>"), arrow > startIndex,
        ScriptWord.isSpace(self[index(before: arrow)])
      {
        return arrow
      }
      rest = rest[rest.index(after: arrow)...]
    }
    return nil
  }
}

extension BoltStoreError {
  /// Whether the error is about the request and not about the file.
  fileprivate var isMisuse: Bool {
    switch self {
    case .transactionClosed, .transactionNotWritable, .bucketNotFound, .bucketExists,
      .bucketNameRequired, .keyRequired, .keyTooLarge, .valueTooLarge, .incompatibleValue,
      .writerOpen, .transactionsOpen, .databaseReadOnly:
      true
    default: false
    }
  }
}

extension ScriptRunner {
  /// Writes all visible buckets and items as commands that would create them.
  ///
  /// - Complexity: O(*n*) in the items, without recursion
  func showContents(
    of transaction: Transaction,
    _ transcript: AnswerWriter
  ) throws(BoltStoreError) {
    var cursors = [try transaction.cursor()]
    var path: ScriptCommand.BucketPath = []
    var reached: Set<UInt64> = []
    try cursors[0].first()
    while let item = cursors[cursors.count - 1].item {
      let bucket = cursors[cursors.count - 1].bucket
      try cursors[cursors.count - 1].next()
      if let value = item.value {
        let words = [ScriptText.path(path), ScriptText.word(item.key), ScriptText.word(value)]
        transcript.line("\(ScriptVerb.put.rawValue) " + words.joined(separator: " "))
      } else if let inside = try bucket.bucket(named: item.key) {
        // A bucket that contains itself would never end.
        guard inside.rootPage == 0 || reached.insert(inside.rootPage).inserted else {
          throw .pageReachedTwice(page: PageID(inside.rootPage))
        }
        path.append(item.key)
        transcript.line("\(ScriptVerb.createBucket.rawValue) \(ScriptText.path(path))")
        if inside.sequence != 0 {
          let words = [ScriptText.path(path), String(inside.sequence)]
          transcript.line("\(ScriptVerb.sequence.rawValue) " + words.joined(separator: " "))
        }
        cursors.append(try inside.cursor())
        try cursors[cursors.count - 1].first()
      }
      while cursors.count > 1, !cursors[cursors.count - 1].isOnItem {
        cursors.removeLast()
        path.removeLast()
      }
    }
    transcript.endLines()
  }
}
