internal import ByteCoding
internal import Environment
internal import Synchronization
internal import SystemIO

/// The running copies of a program: each case borrows one, and gives it back unless it has failed.
final class ProgramPool: Sendable {
  /// A program for the time of one case.
  final class Pipe {
    private let pool: ProgramPool
    private let program: PipedProgram
    private var hasFailed = false
    private var unsent: [UInt8] = []
    /// Answers that were received and not read yet.
    private var answers: [Result<[UInt8], PipedProgram.Fault>] = []
    /// Number of lines whose answers have not been received yet.
    private var questionCount = 0

    fileprivate init(_ program: PipedProgram, of pool: ProgramPool) {
      (self.program, self.pool) = (program, pool)
      _ = program.takeErrorLines()
    }

    deinit { if !hasFailed { pool.idle.withLock { [program] in $0.append(program) } } }

    /// Returns the end of what the program has printed on standard error in this case, with a heading.
    func errorReport() -> [String] {
      let lines = program.takeErrorLines()
      return lines.isEmpty ? [] : ["the end of its standard error:"] + lines.map { "  " + $0 }
    }

    /// Runs the first questions to a program; an error has the end of its standard error.
    func probe<Value>(_ questions: () throws -> Value) throws -> Value {
      do { return try questions() } catch {
        // The error already quotes the first line.
        let report = errorReport()
        guard report.count > 2 else { throw error }
        throw MalformedLine(description: (["\(error)"] + report).joined(separator: "\n"))
      }
    }

    /// Notes a line that has no answer; it is sent with the next one that has.
    func tell(_ operation: String, _ fields: (inout JSONWriter) -> Void) {
      unsent += JSONWriter.line {
        $0.field("op", operation)
        fields(&$0)
      }
    }

    /// Queues a line that has an answer; ``answer(reading:)`` returns the answers in order.
    func ask(_ operation: String, _ fields: (inout JSONWriter) -> Void) {
      tell(operation, fields)
      questionCount += 1
    }

    /// Sends a line, and reads its answer.
    func ask<Answer>(
      _ operation: String,
      _ fields: (inout JSONWriter) -> Void,
      reading read: (JSONLine) throws -> Answer
    ) throws -> Answer {
      ask(operation, fields)
      return try answer(reading: read)
    }

    /// Returns the next answer.
    ///
    /// It sends all queued lines in one write, because waking the program is the slow part.
    func answer<Answer>(reading read: (JSONLine) throws -> Answer) throws -> Answer {
      while questionCount > 0, !hasFailed {
        questionCount -= 1
        let lines = exchange(&unsent, with: [])
        answers.append(Result { () throws(PipedProgram.Fault) in try program.answer(to: lines) })
        if case .failure = answers.last { hasFailed = true }
      }
      guard !answers.isEmpty else {
        throw MalformedLine(description: "the program has failed before")
      }
      do {
        return try JSONLine.read(try answers.removeFirst().get(), read)
      } catch {
        (hasFailed, answers) = (true, [])
        throw error
      }
    }
  }

  private let command: String
  private let idle = Mutex<[PipedProgram]>([])

  init(_ command: String) { self.command = command }

  func lend() throws(FileError) -> Pipe {
    if let program = idle.withLock({ $0.popLast() }) { return Pipe(program, of: self) }
    return Pipe(try PipedProgram(command), of: self)
  }
}
