package import Environment
internal import SystemIO

/// Access of a check to the outside world; tests replace it.
package struct CheckEnvironment {
  /// Environment variables.
  package var variable: (String) -> String?
  /// File system that stores failing cases.
  package var files: any WritableFileSystem
  /// Directory that relative paths start from; nil if there is none.
  package var workingDirectory: String?
  /// Whether a process with this ID is running.
  package var isRunning: (Int) -> Bool
  /// ID of this process.
  package var processID: Int
  /// Seconds since a fixed moment.
  package var seconds: () -> Double
  /// Returns a seed for a run that has none.
  package var seed: () -> UInt64
  /// Prints whole lines for the user.
  package var show: (String) -> Void
  /// Ends the process if a case does not end; nil to wait forever.
  package var watchdog: Watchdog?
  /// Whether a signal has asked the run to end.
  package var isInterrupted: () -> Bool = { false }
  /// The test command that a failure prints; `--filter` is appended to it.
  package var testCommand = "swift test --disable-xctest"
  /// Sets what is printed if the running case traps.
  var printAtTrap: ((String) -> Void)?

  /// Creates an environment.
  package init(
    variable: @escaping (String) -> String?,
    files: any WritableFileSystem,
    workingDirectory: String?,
    isRunning: @escaping (Int) -> Bool,
    processID: Int,
    seconds: @escaping () -> Double,
    seed: @escaping () -> UInt64,
    show: @escaping (String) -> Void
  ) {
    self.variable = variable
    self.files = files
    self.workingDirectory = workingDirectory
    self.isRunning = isRunning
    self.processID = processID
    self.seconds = seconds
    self.seed = seed
    self.show = show
  }

  /// The real environment: this process, its disk and its clock.
  package static var real: CheckEnvironment {
    let start = ContinuousClock.now
    var environment = CheckEnvironment(
      variable: ThisProcess.environment,
      files: DiskFileSystem(),
      workingDirectory: ThisProcess.workingDirectory,
      isRunning: ThisProcess.isRunning,
      processID: ThisProcess.id,
      seconds: { (ContinuousClock.now - start) / .seconds(1) },
      seed: { UInt64.random(in: 0 ... .max) },
      // A failed write is ignored: the error that the check throws has the same text.
      show: { _ = StandardStream.error.write(Array($0.utf8)) }
    )
    environment.watchdog = .shared
    environment.isInterrupted = { Interruption.hasCome }
    environment.printAtTrap = ThisProcess.printAtTrap
    return environment
  }
}
