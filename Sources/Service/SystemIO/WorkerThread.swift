internal import Glibc

/// A thread that does pieces of work one after the other.
///
/// `lock` protects all state, so the class is safe to share between threads.
@safe package final class WorkerThread: @unchecked Sendable {
  private let lock = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  /// Signaled when work has come or the thread is to end.
  private let changed = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private var queue: [@Sendable () -> Void] = []
  private var isFinished = false
  private var thread: SystemThread?

  /// Starts the thread.
  package init() {
    unsafe pthread_mutex_init(lock, nil)
    unsafe pthread_cond_init(changed, nil)
    thread = SystemThread { [self] in
      while let work = next() { work() }
    }
  }

  deinit {
    unsafe pthread_cond_destroy(changed)
    unsafe pthread_mutex_destroy(lock)
    unsafe changed.deallocate()
    unsafe lock.deallocate()
  }

  /// Adds a piece of work.
  ///
  /// Without a thread, because the system could not create one, it is done at once.
  package func run(_ work: @escaping @Sendable () -> Void) {
    guard thread != nil else { return work() }
    locked { queue.append(work) }
    // Outside the lock, or the thread would wake up only to wait for it.
    unsafe pthread_cond_signal(changed)
  }

  /// Waits until all work is done, and ends the thread.
  package func finish() {
    takeNoMore()
    thread?.join()
    thread = nil
  }

  /// Ends the thread when all work is done, without waiting for it.
  package func end() {
    takeNoMore()
    thread?.detach()
    thread = nil
  }

  private func takeNoMore() {
    locked {
      isFinished = true
      unsafe pthread_cond_signal(changed)
    }
  }

  /// Waits for the next piece of work; returns nil after the last one.
  private func next() -> (@Sendable () -> Void)? {
    locked {
      while queue.isEmpty, !isFinished { unsafe pthread_cond_wait(changed, lock) }
      return queue.isEmpty ? nil : queue.removeFirst()
    }
  }

  private func locked<Value>(_ body: () -> Value) -> Value {
    unsafe pthread_mutex_lock(lock)
    defer { unsafe pthread_mutex_unlock(lock) }
    return body()
  }
}

/// Passes a value that is not `Sendable` to another thread.
///
/// The sender must make sure that the two threads do not use the same state at once.
package struct Handover<Value>: @unchecked Sendable {
  /// The value.
  package let value: Value

  /// Wraps a value.
  package init(_ value: Value) { self.value = value }
}
