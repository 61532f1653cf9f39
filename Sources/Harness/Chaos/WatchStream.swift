internal import ClientEngine
internal import EtcdMessages
internal import EtcdSimulation
internal import ProtoWire

/// A watch of all keys.
final class LiveWatch {
  let name: String
  let start: Int64
  /// The revision whose events must come next.
  var next: Int64
  /// Whether it has ended, or has broken a law.
  var isOver = false
  /// Its id in its stream; nil until the server has confirmed it.
  fileprivate var id: Int64?
  /// Whether it was begun before any request for progress, so that each answer is about it, too.
  fileprivate var hearsProgress = true

  fileprivate init(_ name: String, from start: Int64) {
    (self.name, self.start, next) = (name, start, start)
  }
}

/// One stream of watches at one member; it hands each response to the watches that it is about.
final class WatchStream {
  private(set) var watches: [LiveWatch] = []
  /// Whether its watches ask for previous values, and it ends if its member has no leader.
  private let isOfCache: Bool
  private let sender: Sender
  private let cluster: LiveCluster
  /// The client through which it was opened.
  private weak var client: ClientCore?
  private var attempt: Attempt?
  private var hasAskedForProgress = false

  /// The id in an answer to a request for progress.
  private static let allWatches: Int64 = -1

  init(
    from sender: Sender,
    in cluster: LiveCluster,
    isOfCache: Bool,
    check: @escaping (WatchResponse, LiveWatch) -> Void
  ) {
    (self.sender, self.cluster, self.isOfCache) = (sender, cluster, isOfCache)
    client = sender.member.client
    let options = CallOptions(.unlimited, requiresLeader: isOfCache)
    attempt = client?.open(RPCMethod.watchPath, options) { [self] outcome in
      guard case .message(let bytes) = outcome,
        case .success(let response) = Result(catching: { try WatchResponse(response: bytes) })
      else { return end() }
      for watch in receivers(of: response) where !watch.isOver {
        if response.canceled || response.compactRevision != 0 {
          watch.isOver = true
        } else if response.created {
          watch.id = response.watchID
        } else {
          check(response, watch)
        }
      }
      if watches.count == 1, watches[0].isOver { end() }
    }
  }

  /// Whether it has not ended, and its member has not been started anew.
  var isOpen: Bool { attempt != nil && client != nil && client === sender.member.client }

  /// Adds a watch.
  func watch(from start: Int64) {
    let place = "at \(sender.member.name) from revision \(start)"
    cluster.trace.add(.event, .client(sender.client), "watches \(place)", at: cluster.now)
    let watch = LiveWatch("the watch of c\(sender.client + 1) \(place)", from: start)
    (watch.hearsProgress, watch.isOver) = (!hasAskedForProgress, attempt == nil)
    watches.append(watch)
    var request = WatchCreateRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
    (request.startRevision, request.prevKV, request.progressNotify) = (start, isOfCache, isOfCache)
    send(.create(request))
  }

  func askForProgress() {
    hasAskedForProgress = true
    send(.progress(WatchProgressRequest()))
  }

  /// Stops reading, so that the server must wait as soon as the window of HTTP/2 is full.
  func setPaused(_ isPaused: Bool) { attempt?.setPaused(isPaused) }

  func end() {
    for watch in watches { watch.isOver = true }
    attempt.take()?.cancel()
  }

  private func send(_ request: WatchRequest.Request) {
    attempt?.send(WatchRequest.with { $0.request = request }.encoded(as: .google))
  }

  private func receivers(of response: WatchResponse) -> [LiveWatch] {
    // The server confirms watches in the order in which they were asked for.
    if response.created { return Array(watches.filter { $0.id == nil && !$0.isOver }.prefix(1)) }
    let isProgress = response.events.isEmpty && !response.canceled && response.compactRevision == 0
    // A progress notification is about the watches that the server has confirmed before it.
    if isProgress, response.watchID == Self.allWatches {
      return watches.filter { $0.id != nil && $0.hearsProgress }
    }
    return watches.count == 1 && !isProgress
      ? watches : watches.filter { $0.id == response.watchID }
  }
}
