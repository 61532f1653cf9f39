internal import Synchronization

/// Lets only the first of several callers, on any threads, do a piece of work.
package final class Once: Sendable {
  private let isDone = Mutex(false)

  /// Creates an instance whose work is not done.
  package init() {}

  /// Runs `work` at the first call; other calls return when that has ended.
  package func run(_ work: () -> Void) {
    isDone.withLock { isDone in
      if !isDone { work() }
      isDone = true
    }
  }
}
