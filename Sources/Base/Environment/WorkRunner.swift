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
  /// Runs two pieces of work at the same time.
  ///
  /// - Returns: What the first gives.
  /// - Throws: The error of the first, or else of the second.
  package func together<Value: Sendable>(
    _ first: @escaping @Sendable () throws -> Value,
    and second: @escaping @Sendable () throws -> Void
  ) throws -> Value {
    var results: [Result<Value?, any Error>] = []
    inOrder(2) { place in
      Result { () throws -> Value? in
        if place == 0 { return try first() }
        try second()
        return nil
      }
    } consume: { result in
      results.append(result)
      return if case .success = result { true } else { false }
    }
    return try results.compactMap { try $0.get() }[0]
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
