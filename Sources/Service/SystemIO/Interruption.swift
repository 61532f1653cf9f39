internal import Glibc
internal import Synchronization

/// SIGINT and SIGTERM as a request to stop, for a program without an event loop.
package enum Interruption {
  private static let isRequested = Atomic(false)

  /// Lets the first such signal set ``hasCome``; a second one ends the process.
  package static func catchSignals() {
    // The handler must not be the first to use the flag, which is initialized lazily.
    isRequested.store(false, ordering: .relaxed)
    var signals = sigset_t()
    unsafe sigemptyset(&signals)
    for number in [SIGINT, SIGTERM] {
      unsafe sigaddset(&signals, number)
      _ = signal(number) { _ in
        Interruption.isRequested.store(true, ordering: .relaxed)
        _ = signal(SIGINT, SIG_DFL)
        _ = signal(SIGTERM, SIG_DFL)
      }
    }
    // The parent may have blocked them.
    unsafe pthread_sigmask(SIG_UNBLOCK, &signals, nil)
  }

  /// Whether a signal has come.
  package static var hasCome: Bool { isRequested.load(ordering: .relaxed) }
}
