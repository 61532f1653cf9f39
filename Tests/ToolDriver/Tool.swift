import Foundation
import TestSupport

/// What a finished program left behind.
package struct Run: Equatable, Sendable {
  /// Exit status; 128 and the signal's number if a signal ended it.
  package var status: Int32
  /// Everything it wrote to standard output.
  package var output: String
  /// Everything it wrote to standard error.
  package var errors: String

  /// Creates what a run left behind.
  package init(status: Int32, output: String, errors: String) {
    self.status = status
    self.output = output
    self.errors = errors
  }

  /// Lines of standard error.
  package var errorLines: [Substring] { errors.split(separator: "\n") }
}

/// Runs programs to their end.
package enum Tool {
  /// A program that hangs fails the test that has started it.
  private struct Hang: Error, CustomStringConvertible {
    let description: String
  }

  /// The longest program, a build of the library, takes a third of this.
  private static let minutesMax = 15

  /// The `assay` that was built together with the tests.
  package static let path = path(of: "assay")

  /// Returns the path of a program that was built together with the tests.
  package static func path(of name: String) -> String {
    let bundle = CommandLine.arguments.first { $0.contains(".xctest") }
    let folders = [bundle.map(parent), Repository.path(".build/debug")].compactMap { $0 }
    return folders.map { "\($0)/\(name)" }.first(where: isExecutable) ?? "\(name) is not built"
  }

  /// Runs `assay`.
  package static func assay(_ words: String...) throws -> Run { try run(path, words) }

  /// Runs `assay`.
  package static func assay(_ words: [String]) throws -> Run { try run(path, words) }

  /// Runs a line of shell in which `$ASSAY` is the tool.
  package static func shell(_ line: String) throws -> Run {
    try run("/bin/sh", ["-c", line], environment: ["ASSAY": path])
  }

  /// Runs a program; its output goes through files, so no pipe can fill up.
  package static func run(
    _ program: String,
    _ words: [String],
    environment: [String: String] = [:]
  ) throws -> Run {
    let scratch = try Scratch()
    let process = Process()
    process.executableURL = URL(fileURLWithPath: program)
    process.arguments = words
    process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
    process.standardInput = FileHandle.nullDevice
    let files = try ["output", "errors"].map(scratch.fileHandle)
    (process.standardOutput, process.standardError) = (files[0], files[1])
    let ended = DispatchSemaphore(value: 0)
    process.terminationHandler = { _ in ended.signal() }
    try process.run()
    // Only `waitUntilExit` lets go of the process, and so of its files.
    for file in files { try file.close() }
    let deadline = ContinuousClock.now + .seconds(60 * minutesMax)
    var status = Int32?.none
    while status == nil {
      if ended.wait(timeout: .now() + .milliseconds(100)) == .success {
        status =
          process.terminationStatus + (process.terminationReason == .uncaughtSignal ? 128 : 0)
      } else if .now < deadline {
        status = Self.status(ofZombie: process.processIdentifier)
      } else {
        kill(process.processIdentifier, SIGKILL)
        throw Hang(description: "\(program) \(words) has not ended after \(minutesMax) minutes")
      }
    }
    return Run(
      status: status ?? 0,
      output: try scratch.text("output"),
      errors: try scratch.text("errors")
    )
  }

  /// Returns the status of a child that has ended, and leaves it to be collected; nil if it runs.
  ///
  /// `Process` waits for a socket to close, so it misses the end if another process has inherited that.
  private static func status(ofZombie id: pid_t) -> Int32? {
    var info = unsafe siginfo_t()
    guard unsafe waitid(P_PID, id_t(id), &info, WEXITED | WNOHANG | WNOWAIT) == 0,
      unsafe info._sifields._sigchld.si_pid == id
    else { return nil }
    return unsafe info._sifields._sigchld.si_status + (info.si_code == CLD_EXITED ? 0 : 128)
  }

  /// Whether a program stands at a path.
  package static func isExecutable(_ path: String) -> Bool {
    FileManager.default.isExecutableFile(atPath: path)
  }

  private static func parent(_ path: String) -> String {
    URL(fileURLWithPath: path).deletingLastPathComponent().path
  }
}
