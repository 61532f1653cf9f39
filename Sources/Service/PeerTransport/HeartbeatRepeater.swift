internal import Networking
internal import Synchronization
internal import SystemIO

/// Repeats a member's last heartbeats, or its responses to them, while its thread is busy.
///
/// One large request, such as the deletion of a million keys, can take longer than an election
/// timeout. etcd's raft runs on meanwhile. Here, a second thread keeps the others from electing a
/// new leader. It sends only copies of earlier messages, which raft must expect from any network.
///
/// It gives up after ``busySecondsMax``, and is silent while the member waits for a sync of its
/// log: a member that hangs must lose leadership.
final class HeartbeatRepeater: Sendable {
  /// A raft message as a single request.
  struct Post: Sendable {
    let request: HTTPRequest
    let address: ServerAddress
    let body: [UInt8]
  }

  private struct State {
    var posts: [Post] = []
    var sinceUpdate = Stopwatch()
    var isWaitingForLog = false
    var isStarted = false
    var isClosed = false
  }

  /// Longest time for which it repeats; after that, the others close the member's silent streams.
  private static var busySecondsMax: Double { Double(PeerOptions.silenceMilliseconds) / 1_000 }

  private let state = Mutex(State())
  private let intervalMilliseconds: Int64
  private let requests: HTTPClientOptions

  /// Creates a repeater; its thread starts with the first post.
  init(intervalMilliseconds: Int64, _ requests: HTTPClientOptions) {
    (self.intervalMilliseconds, self.requests) = (intervalMilliseconds, requests)
  }

  /// Sets what to repeat; the member counts as busy if it does not call this for two intervals.
  func update(_ posts: [Post]) {
    let starts = state.withLock {
      ($0.posts, $0.sinceUpdate) = (posts, Stopwatch())
      return !posts.isEmpty && !exchange(&$0.isStarted, with: true)
    }
    if starts { SystemThread { self.run() }?.detach() }
  }

  func setWaitingForLog(_ isWaiting: Bool) { state.withLock { $0.isWaitingForLog = isWaiting } }

  /// Ends the thread.
  func close() { state.withLock { $0.isClosed = true } }

  private var duePosts: [Post] {
    state.withLock {
      let seconds = $0.sinceUpdate.seconds
      let isBusy = seconds * 1_000 > Double(2 * intervalMilliseconds)
      return isBusy && seconds < Self.busySecondsMax && !$0.isWaitingForLog ? $0.posts : []
    }
  }

  private func run() {
    // Without descriptors for a loop, a long request costs an election, and nothing else.
    guard case .success(let loop) = Result(catching: { try EventLoop() }) else { return }
    let client = HTTPClient(loop, requests)
    var unanswered: Set<ServerAddress> = []
    while !state.withLock({ $0.isClosed }) {
      for post in duePosts where unanswered.insert(post.address).inserted {
        let reply = ReplyCollector { _ in unanswered.remove(post.address) }
        client.send(post.request, to: post.address, body: post.body, reply)
      }
      loop.after(milliseconds: intervalMilliseconds) { loop.stop() }
      loop.run()
    }
    client.closeKept()
    loop.dropWork()
  }
}
