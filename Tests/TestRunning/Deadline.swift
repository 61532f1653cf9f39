import Glibc
import Synchronization
import SystemIO
package import Testing

/// Ends a run in which no test has ended for a long time, and names the tests that are left.
///
/// A time limit of Swift Testing only cancels the task, which a blocked test does not notice.
package struct Deadline: SuiteTrait, TestTrait, TestScoping {
  /// Longer than the limit of `Tool.run`, which can also name the program.
  private static let patience = Duration.seconds(
    ThisProcess.environment("ASSAY_HANG_SECONDS").flatMap { Int($0) } ?? 16 * 60
  )
  private static let state = Mutex((running: [String: Int](), lastChange: ContinuousClock.now))
  private static let watching: Void = {
    _ = SystemThread {
      while true {
        SystemThread.sleep(seconds: 1)
        let (running, lastChange) = state.withLock { $0 }
        let names = running.filter { $0.value > 0 }.keys.sorted()
        guard !names.isEmpty, .now > lastChange + patience else { continue }
        let lines = names.map { "this test has not ended: \($0)\n" }
        _ = StandardStream.error.write(Array(lines.joined().utf8))
        _exit(1)
      }
    }
  }()

  package var isRecursive: Bool { true }

  package func provideScope(
    for test: Test,
    testCase: Test.Case?,
    performing function: @Sendable () async throws -> Void
  ) async throws {
    try await withTaskExecutorPreference(TestThreads.shared) {
      try await Self.watch("\(test.sourceLocation): \(test.displayName ?? test.name)", function)
    }
  }

  /// Runs work, and ends the process with its name if it hangs.
  package static func watch(_ name: String, _ work: () async throws -> Void) async rethrows {
    func count(_ change: Int) {
      state.withLock { state in
        state.running[name, default: 0] += change
        state.lastChange = .now
      }
    }
    _ = watching
    count(1)
    defer { count(-1) }
    try await work()
  }
}

extension Trait where Self == Deadline {
  /// Every suite has it, which `TidyTests` checks.
  package static var deadline: Self { Self() }
}
