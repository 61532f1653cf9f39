internal import Environment

/// Runs pieces of work on several threads and returns the results in order.
///
/// Each call starts its own threads and waits for them before it returns, even if `consume` stops
/// early. Calls can therefore be nested. At most two pieces per thread are in progress or waiting.
package struct ThreadRunner: WorkRunner {
  /// Maximum number of items that wait between a producer and its consumer.
  private static let pipedCountMax = 8

  /// Maximum number of threads per call.
  package let workerCount: Int

  /// Creates a runner.
  ///
  /// - Parameter workerCount: Maximum number of threads; nil for the processors that the process may use.
  package init(workerCount: Int? = nil) {
    self.workerCount = max(1, workerCount ?? ThisProcess.processorCount)
  }

  package func inOrder<Result: Sendable>(
    _ count: Int,
    _ work: @escaping @Sendable (Int) -> Result,
    consume: (Result) -> Bool
  ) {
    let wanted = min(workerCount, count)
    guard wanted > 1 else { return SerialRunner().inOrder(count, work, consume: consume) }
    let window = OrderedWindow<Result>(pieceCount: count, capacity: 2 * wanted)
    let threads = (0..<wanted).compactMap { _ in
      SystemThread {
        while let piece = window.claim() { window.put(work(piece), for: piece) }
      }
    }
    guard !threads.isEmpty else { return SerialRunner().inOrder(count, work, consume: consume) }
    for piece in 0..<count where !consume(window.take(piece)) { break }
    window.stop()
    for thread in threads { thread.join() }
  }

  package func pipe<Item: Sendable>(
    _ produce: @escaping @Sendable (_ send: (Item) -> Bool) -> Void,
    consume: (Item) -> Bool
  ) {
    guard workerCount > 1 else { return produce(consume) }
    // Nil follows the last item.
    let window = OrderedWindow<Item?>(pieceCount: .max, capacity: Self.pipedCountMax)
    let thread = SystemThread {
      func send(_ item: Item?) -> Bool {
        guard let piece = window.claim() else { return false }
        window.put(item, for: piece)
        return true
      }
      produce(send)
      _ = send(nil)
    }
    guard let thread else { return produce(consume) }
    var piece = 0
    while let item = window.take(piece), consume(item) { piece += 1 }
    window.stop()
    thread.join()
  }
}
