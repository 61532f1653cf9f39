internal import SystemIO

/// Runs work on other threads, in order of arrival, and returns the results to an event loop.
///
/// Threads start when they are needed. The caller limits how much work it adds.
package final class ThreadPool {
  private struct Job {
    let work: @Sendable () -> any Sendable
    let done: (any Sendable) -> Void
  }

  private let threadCountMax: Int
  /// Each thread with the receiver of its result; nil while it is idle.
  private var threads: [(thread: WorkerThread, done: ((any Sendable) -> Void)?)] = []
  private var jobs: [Job] = []
  private var results: Mailbox<(position: Int, value: any Sendable)>?

  /// Creates a pool, on the thread of the loop.
  package init(on loop: EventLoop, threadCountMax: Int) {
    self.threadCountMax = threadCountMax
    results = loop.mailbox { [weak self] position, value in
      self?.threads[position].done.take()?(value)
      self?.startJobs()
    }
  }

  deinit { for (thread, _) in threads { thread.end() } }

  /// Whether more than two jobs for each thread are waiting.
  package var isCongested: Bool { jobs.count > 2 * threadCountMax }

  /// Runs `work` on a thread of the pool, then `done` on the thread of the loop.
  package func run<Value: Sendable>(
    _ work: @escaping @Sendable () -> Value,
    done: @escaping (Value) -> Void
  ) {
    jobs.append(Job(work: work) { if let value = $0 as? Value { done(value) } })
    startJobs()
  }

  private func startJobs() {
    while let results, !jobs.isEmpty, let position = idleThread() {
      let job = jobs.removeFirst()
      threads[position].done = job.done
      threads[position].thread.run { [work = job.work] in results.send((position, work())) }
    }
  }

  private func idleThread() -> Int? {
    if let position = threads.firstIndex(where: { $0.done == nil }) { return position }
    guard threads.count < threadCountMax else { return nil }
    threads.append((WorkerThread(), nil))
    return threads.count - 1
  }
}
