/// Runs independent tasks, possibly in parallel, and returns their results in order.
///
/// The order never depends on which task ends first, so the output of a program is the same for any
/// number of threads.
package protocol WorkRunner: Sendable {
  /// Runs `work` for `0..<count`, and calls `consume` with each result in ascending order.
  ///
  /// To limit memory, the number of tasks that run or wait to be consumed is at most a small
  /// multiple of the number of threads.
  ///
  /// - Parameters:
  ///   - count: Number of tasks.
  ///   - work: Computes the result of one task; runs on any thread.
  ///   - consume: Receives the results in order, on the calling thread; returns false to stop.
  func inOrder<Result: Sendable>(
    _ count: Int,
    _ work: @escaping @Sendable (Int) -> Result,
    consume: (Result) -> Bool
  )

  /// Runs a producer, and calls `consume` with each item that it sends, in order.
  ///
  /// To limit memory, the producer is at most a few items ahead. It has ended when this returns.
  ///
  /// - Parameters:
  ///   - produce: Sends the items; runs on any thread, and must end when `send` returns false.
  ///   - consume: Receives the items on the calling thread; returns false to stop.
  func pipe<Item: Sendable>(
    _ produce: @escaping @Sendable (_ send: (Item) -> Bool) -> Void,
    consume: (Item) -> Bool
  )
}

extension WorkRunner {
  /// Runs two pieces of work at the same time, the first on the calling thread.
  ///
  /// - Returns: What the first gives.
  /// - Throws: The error of the first, or else of the second.
  package func together<Value>(
    _ first: () throws -> Value,
    and second: @escaping @Sendable () throws -> Void
  ) throws -> Value {
    var (value, failure) = (Value?.none, (any Error)?.none)
    // Nil starts the first piece, and the outcome of the second follows it.
    pipe { (send: (Result<Void, any Error>?) -> Bool) in
      if send(nil) { _ = send(Result(catching: second)) }
    } consume: { outcome in
      do { if let outcome { try outcome.get() } else { value = try first() } } catch {
        failure = error
      }
      return failure == nil
    }
    if let failure { throw failure }
    guard let value else { preconditionFailure("the runner has dropped an item of its pipe") }
    return value
  }
}

/// Runs all tasks on the calling thread.
package struct SerialRunner: WorkRunner {
  /// Creates the runner.
  package init() {}

  package func inOrder<Result: Sendable>(
    _ count: Int,
    _ work: @escaping @Sendable (Int) -> Result,
    consume: (Result) -> Bool
  ) {
    for piece in 0..<count where !consume(work(piece)) { return }
  }

  package func pipe<Item: Sendable>(
    _ produce: @escaping @Sendable (_ send: (Item) -> Bool) -> Void,
    consume: (Item) -> Bool
  ) {
    produce(consume)
  }
}
