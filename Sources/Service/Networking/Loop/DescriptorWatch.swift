/// Does some work on an event loop whenever a descriptor that is not a socket can be read.
package final class DescriptorWatch: EventSource {
  private let loop: EventLoop
  private var descriptor: Int32?
  private let work: () -> Void

  /// Starts to watch; the descriptor must stay open until ``cancel()``.
  ///
  /// - Throws: ``NetworkError/failed(operation:address:reason:)`` if the system has no room for it.
  package init(_ loop: EventLoop, _ descriptor: Int32, _ work: @escaping () -> Void)
    throws(NetworkError)
  {
    (self.loop, self.descriptor, self.work) = (loop, descriptor, work)
    try loop.watch(descriptor, .read, self)
  }

  /// Stops watching; that happens by itself when the other end is gone.
  package func cancel() { if let open = descriptor.take() { loop.unwatch(open) } }

  func ready(_ readiness: Readiness) { readiness.contains(.read) ? work() : cancel() }

  func flush() {}
}
