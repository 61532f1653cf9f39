internal import Glibc

/// An operating system thread.
package struct SystemThread {
  private let handle: pthread_t

  /// Starts a thread; nil if the system cannot create one.
  package init?(_ body: @escaping @Sendable () -> Void) {
    let box = unsafe Unmanaged.passRetained(Body(body))
    var started = pthread_t()
    let code = unsafe pthread_create(
      &started,
      nil,
      { argument in
        guard let argument = unsafe argument else { return nil }
        unsafe Unmanaged<Body>.fromOpaque(argument).takeRetainedValue().run()
        return nil
      },
      box.toOpaque()
    )
    guard code == 0 else {
      unsafe box.release()
      return nil
    }
    handle = started
  }

  /// Waits for the thread to end.
  package func join() { pthread_join(handle, nil) }

  /// Detaches the thread.
  package func detach() { pthread_detach(handle) }

  /// Suspends the calling thread for a number of seconds.
  package static func sleep(seconds: UInt32) { _ = Glibc.sleep(seconds) }

  /// Lets the calling thread sleep for less than a second.
  package static func sleep(milliseconds: UInt32) { _ = usleep(milliseconds * 1_000) }

  /// Passes a closure through the C interface.
  private final class Body {
    let run: @Sendable () -> Void
    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
  }
}
