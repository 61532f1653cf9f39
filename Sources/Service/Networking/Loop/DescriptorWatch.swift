/// Runs a callback on the event loop whenever a file descriptor (not a socket) is readable.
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

  /// Stops watching the file descriptor; this is automatic when the other end is closed.
  package func cancel() { if let open = descriptor.take() { loop.unwatch(open) } }

  func ready(_ readiness: Readiness) { readiness.contains(.read) ? work() : cancel() }

  func flush() {}
}
