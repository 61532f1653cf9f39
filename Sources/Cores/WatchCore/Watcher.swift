internal import EtcdMessages

/// A watcher of a key or a range of keys.
///
/// > Source: upstream `server/storage/mvcc/watchable_store.go`, `watcher`.
struct Watcher: Sendable {
  /// State of a watcher.
  enum State: Equatable, Sendable {
    /// It has received everything, and receives each new event at once.
    case synced
    /// It is behind, and receives events from history.
    case unsynced
    /// It has a batch that did not fit into the buffer of its stream.
    case victim(EventBatch)
  }

  let stream: StreamID
  let id: WatchID
  let range: WatchRange
  let request: WatchCreateRequest
  /// Next revision to send to the watcher.
  ///
  /// Everything below it was delivered, is pending in the stream, or was not requested.
  var minRevision: Int64
  /// Requested start revision; 0 for the next revision.
  let startRevision: Int64
  var state: State
  /// Whether to send progress at the next tick; nil if the client did not request it.
  var isProgressDue: Bool?

  /// Whether the watcher's filters remove an event.
  func filters(_ event: Event) -> Bool {
    guard !request.filters.isEmpty else { return false }
    let isPut = event.type == .put
    let type = isPut ? WatchFilterType.noPut : .noDelete
    return request.filters.contains(type)
  }
}

/// A pending response in a stream.
struct Waiting: Equatable, Sendable {
  /// Id of the watcher.
  let id: WatchID
  /// The response, without previous key-value pairs and before it is split into fragments.
  var response: WatchResponse
  /// Whether to add the previous key-value pairs; stored here because the watcher may be removed.
  var prevKV = false
  /// Whether the response may be split into fragments.
  var isCut = false
  /// Whether its watcher gets progress notifications.
  var reportsProgress = false
  /// Whether this responds to a request; then it is accepted even if the buffer is full.
  let isControl: Bool
}

/// A watch stream with its pending responses.
///
/// Events and responses to requests are in one queue. So no event is sent before its watcher's
/// creation is confirmed or after its cancellation, and progress is sent only after the events that
/// it covers.
///
/// > Deviation: upstream uses two channels, and holds events back until the creation is confirmed.
///
/// > Source: features.md W-1, W-5, W-9; upstream `server/storage/mvcc/watcher.go`, `watchStream`;
/// > `server/etcdserver/api/v3rpc/watch.go`, `serverWatchStream`.
struct WatchStream: Sendable {
  var watchers: [WatchID: WatcherSerial] = [:]
  var queue: [Waiting] = []
  /// Index of the first pending response in `queue`.
  private var head = 0
  private(set) var controlCount = 0
  var nextID: Int64 = 0

  /// Pending responses, in order.
  var waiting: ArraySlice<Waiting> { queue[head...] }
  var eventCount: Int { queue.count - head - controlCount }

  mutating func append(_ item: Waiting) {
    queue.append(item)
    if item.isControl { controlCount += 1 }
  }

  /// Removes the next response; see ``WatchOptions/sentCountMax``.
  mutating func next(sentCountMax: Int) -> Waiting? {
    guard head < queue.count else { return nil }
    let item = queue[head]
    if item.isControl { controlCount -= 1 }
    head += 1
    if head == queue.count {
      queue.removeAll(keepingCapacity: true)
      head = 0
    } else if head > sentCountMax, head > queue.count / 2 {
      queue.removeFirst(head)
      head = 0
    }
    return item
  }

  /// Removes the pending events of a removed watcher.
  mutating func drop(_ id: WatchID) {
    queue.removeFirst(head)
    head = 0
    queue.removeAll { $0.id == id && !$0.isControl }
  }
}
