internal import ByteCoding
import Dispatch
internal import Foundation
internal import PropertyTesting
internal import ToolDriver

/// A program of somebody else, which answers a script of commands.
///
/// It is started anew for each script, so that no case depends on another. Whatever it does, there
/// is an answer or an error: its time and its output are limited.
struct TestedProgram: Sendable {
  /// Error for a program that does not answer its script.
  struct Fault: Error, Equatable, CustomStringConvertible {
    /// What the program did.
    let description: String
  }

  /// The command that starts it, in the language of the shell.
  let command: String
  /// Time limit for a script, in seconds.
  var secondsMax = 10

  /// Limit for what it prints, in blocks of 512 bytes.
  private static let blockCountMax = 4_096

  /// Returns what the program prints if its standard input is a script.
  ///
  /// - Throws: ``Fault`` if it is ended by a signal or has to be ended.
  func output(for script: String) throws -> String {
    let scratch = try Scratch()
    try scratch.write(Array(script.utf8), to: "script")
    let (process, end) = (Process(), DispatchSemaphore(value: 0))
    process.executableURL = URL(fileURLWithPath: "/bin/sh")
    // The shell limits the output, because nobody reads it before the program has ended.
    let limited = "ulimit -f \(Self.blockCountMax); \(command)"
    let redirected = "{ \(limited)\n} <\"$0/script\" >\"$0/output\" 2>\"$0/errors\""
    process.arguments = ["-c", redirected, scratch.path]
    process.standardInput = FileHandle.nullDevice
    process.terminationHandler = { _ in end.signal() }
    try process.run()
    let isOver = end.wait(timeout: .now() + .seconds(secondsMax)) == .success
    if !isOver {
      // The shell's process group has all that it started.
      kill(-process.processIdentifier, SIGKILL)
      process.waitUntilExit()
    }
    let output = try scratch.text("output")
    if output.utf8.count >= Self.blockCountMax * 512 {
      throw Fault(description: "the program prints without end: \(Self.start(of: output)) …")
    }
    guard isOver else {
      throw Fault(description: "the program has not ended \(secondsMax) s after its last command")
    }
    let status = process.terminationStatus
    // A shell reports the signal that ended its last program as a status above 128.
    let signal = process.terminationReason == .uncaughtSignal ? status : status - 128
    if signal > 0 { throw Fault(description: "the program was ended by signal \(signal)") }
    if output.isEmpty {
      let errors = try scratch.text("errors").split(separator: "\n").last ?? "no error"
      throw Fault(description: "the program prints nothing; status \(status), \(errors)")
    }
    var decoder = TextDecoder()
    return String(decoding: decoder.decode(Array(output.utf8), isLast: true), as: UTF8.self)
  }

  private static func start(of output: String) -> String {
    String(output.prefix(60).prefix { $0 != "\n" })
  }
}
