internal import ClientEngine
internal import Synchronization

/// Values that arrive from the cluster, for one reader.
///
/// The server waits for a reader that falls behind, so memory stays bounded. The work behind a feed
/// ends when the feed is released or the reading task is canceled.
public final class Feed<Element: Sendable>: AsyncSequence, AsyncIteratorProtocol, Sendable {
  private let thread: ClientThread
  private let sink: Sink
  private let values: AsyncThrowingStream<Element, any Error>

  /// Receives the values on the client's thread.
  final class Sink: Sendable {
    fileprivate let number: Int
    fileprivate let unreadCount = Atomic(0)
    private let output: AsyncThrowingStream<Element, any Error>.Continuation
    private let send: @Sendable (@escaping ClientThread.Job) -> Void

    /// Number of unread values at which the server is made to wait.
    fileprivate static var unreadCountMax: Int { 16 }

    fileprivate init(
      _ output: AsyncThrowingStream<Element, any Error>.Continuation,
      _ thread: ClientThread
    ) {
      (self.output, number) = (output, thread.takeNumber())
      send = { [weak thread] in thread?.send($0) }
      output.onTermination = { [send, number] _ in
        send { $0.running.removeValue(forKey: number)?.work.cancel() }
      }
    }

    func yield(_ value: Element) {
      if unreadCount.add(1, ordering: .relaxed).newValue == Self.unreadCountMax { updatePause() }
      output.yield(value)
    }

    func finish(_ error: EtcdError? = nil) { output.finish(throwing: error) }

    fileprivate func updatePause() {
      send { [self] worker in
        let isFull = unreadCount.load(ordering: .relaxed) >= Self.unreadCountMax
        (worker.running[number]?.work as? any Pausable)?.setPaused(isFull)
      }
    }
  }

  /// Starts work on the client's thread.
  init(on thread: ClientThread, _ start: @escaping @Sendable (ClientCore, Sink) -> any Cancellable)
  {
    let (values, output) = AsyncThrowingStream.makeStream(of: Element.self)
    let sink = Sink(output, thread)
    (self.thread, self.sink, self.values) = (thread, sink, values)
    let isSent = thread.send { worker in
      let abort = { sink.finish(.closed(isUncertain: true)) }
      worker.running[sink.number] = (start(worker.core, sink), abort)
    }
    if !isSent { sink.finish(.closed(isUncertain: false)) }
  }

  deinit { cancel() }

  /// Ends the feed; values that have arrived can still be read.
  public func cancel() { sink.finish() }

  /// Returns the feed itself, because each value is read once.
  public func makeAsyncIterator() -> Feed { self }

  /// Waits for the next value; nil at the end.
  ///
  /// - Throws: ``EtcdError``, or `CancellationError` if the task is canceled.
  public func next() async throws -> Element? {
    var iterator = values.makeAsyncIterator()
    guard let value = try await iterator.next() else {
      try Task.checkCancellation()
      return nil
    }
    if sink.unreadCount.subtract(1, ordering: .relaxed).oldValue == Sink.unreadCountMax {
      sink.updatePause()
    }
    return value
  }

  /// Waits for a value that must come.
  func value() async throws -> Element {
    guard let value = try await next() else { throw CancellationError() }
    return value
  }
}

extension Feed.Sink {
  /// Passes on the result of a call.
  func pass(_ result: Result<Element, CallFailure>) {
    switch result {
    case .success(let value): yield(value)
    case .failure(let failure): finish(EtcdError(failure))
    }
  }
}
