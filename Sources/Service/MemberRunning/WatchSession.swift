package import EtcdMember
package import EtcdMessages
internal import WatchCore

/// A stream of watchers that belongs to one client.
package final class WatchSession {
  let id: StreamID
  private weak var runner: MemberRunner?
  private let receive: ([WatchResponse]) -> Void
  private var isPaused = false

  init(_ id: StreamID, _ runner: MemberRunner, _ receive: @escaping ([WatchResponse]) -> Void) {
    (self.id, self.runner, self.receive) = (id, runner, receive)
  }

  /// Handles a request to create or cancel a watcher, or for progress.
  package func handle(_ request: WatchRequest, _ credentials: Credentials = .none) {
    let id = id
    runner?.tell { $0.handle(request, on: id, credentials) }
  }

  /// Whether the next response waits for another thread.
  package var isPostponed: Bool { runner?.member.isPostponed(id) ?? false }

  /// Sends nothing until ``resume()``, because the client reads slowly.
  package func pause() { isPaused = true }

  /// Goes on sending.
  package func resume() {
    guard isPaused else { return }
    isPaused = false
    runner?.resume(self)
  }

  /// Cancels the watchers; nothing is received any more.
  package func close() {
    isPaused = true
    runner?.close(self)
    runner = nil
  }

  /// Passes on the responses that wait for the client.
  func send() {
    guard let member = runner?.member else { return }
    while !isPaused, let responses = member.nextWatchResponse(on: id) { receive(responses) }
  }
}
