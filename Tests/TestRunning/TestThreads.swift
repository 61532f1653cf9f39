import Foundation
import SystemIO

/// Runs more tests at once than there are cores, for suites that mostly wait for servers.
final class TestThreads: TaskExecutor, @unchecked Sendable {
  /// The threads that `ASSAY_TEST_THREADS` asks for; nil for one on each core.
  static let shared = ThisProcess.environment("ASSAY_TEST_THREADS").flatMap { Int($0) }
    .map(TestThreads.init)

  private let condition = NSCondition()
  private var jobs: [UnownedJob] = []

  private init(count: Int) {
    for _ in 0..<max(count, 1) {
      let thread = Thread { [self] in
        while true { unsafe next().runSynchronously(on: asUnownedTaskExecutor()) }
      }
      thread.stackSize = 8 << 20
      thread.start()
    }
  }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    condition.withLock {
      jobs.append(job)
      condition.signal()
    }
  }

  private func next() -> UnownedJob {
    condition.withLock {
      while jobs.isEmpty { condition.wait() }
      return jobs.removeFirst()
    }
  }
}
