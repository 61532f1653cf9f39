internal import EtcdMember
internal import EtcdMessages
internal import MemberRunning
internal import Networking

// Watches.
//
// > Source: wire.md §5; features.md §10; `server/etcdserver/api/v3rpc/watch.go`, in etcd.
extension Method {
  static let watch: [Method] = [
    .stream(
      "Watch",
      "/v3/watch",
      of: WatchResponse.self,
      isBidirectional: true,
      open: WatchCall.init
    )
  ]
}

/// A watch stream; a client that reads slowly delays only its own events.
final class WatchCall: StreamHandler {
  private let call: Call
  private var session: WatchSession?
  /// Whether another thread encodes a response; later ones wait until it has been sent.
  private var isEncoding = false
  private var isWaitingForToken = false

  init(_ api: ClientAPI, _ call: Call) {
    self.call = call
    session = api.runner.watch { [unowned self] responses in send(responses) }
    guard call.context.credentials.token != nil else { return }
    // Another member may have issued the token. If it is invalid, each create request is refused.
    isWaitingForToken = true
    call.pauseRequests()
    api.runner.call(.awaitToken, call.context.credentials) { _ in
      // The answer may come before the call knows this handler.
      api.loop.post {
        self.isWaitingForToken = false
        call.resumeRequests()
      }
    }
  }

  func received(_ request: WatchRequest) {
    session?.handle(request, call.context.credentials)
    // Stop reading requests, because their responses would pile up in memory.
    if isEncoding || call.isCongested || session?.isPostponed == true { call.pauseRequests() }
  }

  private func send(_ responses: [WatchResponse]) {
    for response in responses { call.api.callCounts.eventCount += UInt64(response.events.count) }
    var budget = ByteBudget(left: Call.largeByteCount)
    if responses.contains(where: { budget.isExceeded(by: $0) }) {
      isEncoding = true
      call.sendLarge(responses) { [self] in isEncoding = false }
    } else {
      for response in responses { call.broadcast(response) }
    }
    if isEncoding || call.isCongested { session?.pause() }
  }

  func drained() {
    guard !isEncoding else { return }
    session?.resume()
    if !isWaitingForToken { call.resumeRequests() }
  }

  func closed() {
    session?.close()
    session = nil
  }
}
