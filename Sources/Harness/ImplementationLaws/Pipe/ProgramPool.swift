internal import ByteCoding
internal import Environment
internal import Synchronization
internal import SystemIO

/// The running copies of a program: each case borrows one, and gives it back unless it has failed.
final class ProgramPool: Sendable {
  /// A program for the time of one case.
  final class Pipe {
    private let pool: ProgramPool
    private var program: PipedProgram?
    private var unsent: [UInt8] = []

    fileprivate init(_ program: PipedProgram, of pool: ProgramPool) {
      (self.program, self.pool) = (program, pool)
    }

    deinit { if let program { pool.idle.withLock { $0.append(program) } } }

    /// Notes a line that has no answer; it is sent with the next one that has.
    func tell(_ operation: String, _ fields: (inout JSONWriter) -> Void) {
      unsent += JSONWriter.line {
        $0.field("op", operation)
        fields(&$0)
      }
    }

    /// Sends a line, and reads its answer.
    func ask<Answer>(
      _ operation: String,
      _ fields: (inout JSONWriter) -> Void,
      reading read: (JSONLine) throws -> Answer
    ) throws -> Answer {
      tell(operation, fields)
      guard let running = program.take() else {
        throw MalformedLine(description: "the program has failed before")
      }
      let answer = try JSONLine.read(try running.answer(to: exchange(&unsent, with: [])), read)
      program = running
      return answer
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
