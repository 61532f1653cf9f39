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
  let delivery: Delivery
  /// Next revision to send to the watcher.
  ///
  /// Everything below it was delivered, is pending in the stream, or was not requested.
  var minRevision: Int64
  /// Requested start revision; 0 for the next revision.
  let startRevision: Int64
  var state: State
  /// Whether to send progress at the next tick; nil if the client did not request it.
  var isProgressDue: Bool?

  var recipient: Recipient { Recipient(stream: stream, id: id, delivery: delivery) }

  /// Moves on to the next revision; nil if the watcher does not want the events of this one.
  mutating func advance(past revision: Int64) -> Recipient? {
    guard revision >= minRevision else { return nil }
    minRevision = revision + 1
    return recipient
  }
}

/// The fields of a watcher that sending needs; unlike a ``Watcher``, it is cheap to copy.
struct Recipient {
  let stream: StreamID
  let id: WatchID
  let delivery: Delivery
}

/// How a client wants the events of a watcher.
package struct Delivery: Equatable, Sendable {
  var omitsPuts = false
  var omitsDeletes = false
  /// Whether to add the previous key-value pairs.
  package var prevKV = false
  /// Whether a response may be split into fragments.
  package var allowsFragments = false
  /// Whether the watcher gets progress notifications.
  var reportsProgress = false

  /// Returns the events that pass the filters.
  func filter(_ events: [Event]) -> [Event] {
    guard omitsPuts || omitsDeletes else { return events }
    return events.filter { $0.type == .put ? !omitsPuts : !omitsDeletes }
  }
}

extension Delivery {
  init(_ request: WatchCreateRequest) {
    self.init(
      omitsPuts: request.filters.contains(.noPut),
      omitsDeletes: request.filters.contains(.noDelete),
      prevKV: request.prevKV,
      allowsFragments: request.fragment,
      reportsProgress: request.progressNotify
    )
  }
}

/// A pending response in a stream.
struct Waiting: Equatable, Sendable {
  /// Id of the watcher.
  let id: WatchID
  /// The response, without previous key-value pairs and before it is split into fragments.
  var response: WatchResponse
  /// Stored here because the watcher may be removed before the response is sent.
  var delivery = Delivery()
  /// Whether this responds to a request; then it is accepted even if the buffer is full.
  let isControl: Bool
  /// Size of the keys and values of its events.
  var byteCount = 0
}

/// A watch stream with its pending responses.
///
/// Events and responses to requests are in one queue. So no event is sent before its watcher's
/// creation is confirmed or after its cancellation, and progress is sent only after the events that
/// it covers.
///
/// Two methods that only read are mutating, so that a ``SlotTable`` does not copy the stream.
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
  /// Whether it is in the store's list of streams with new responses.
  var isReady = false
  /// Size of the keys and values of the pending events.
  private(set) var byteCount = 0
  /// Watchers whose batches wait for room in the buffer, oldest first; some may be removed.
  var victims: [WatcherSerial] = []
  /// Whether a pass has skipped one of its watchers, because the buffer was full.
  var wasSkipped = false
  /// The watcher whose progress notification did not fit last time; it comes first next time.
  var firstWithoutProgress: WatcherSerial?

  /// Pending responses, in order.
  var waiting: ArraySlice<Waiting> { queue[head...] }
  var eventCount: Int { queue.count - head - controlCount }

  /// See ``WatchableStore/unpreparedEventCount(on:)``.
  mutating func unpreparedEventCount() -> Int {
    guard head < queue.count, queue[head].delivery.prevKV || queue[head].delivery.allowsFragments
    else { return 0 }
    return queue[head].response.events.count
  }

  /// Whether the buffer takes no more events.
  mutating func isFull(_ options: WatchOptions) -> Bool {
    eventCount >= options.bufferCount || byteCount >= options.bufferByteCount
  }

  /// Sets ``isReady``, and returns whether it was not set before.
  mutating func markReady() -> Bool { !exchange(&isReady, with: true) }

  /// Returns ``wasSkipped``, and resets it.
  mutating func takeSkipped() -> Bool { exchange(&wasSkipped, with: false) }

  mutating func append(_ item: Waiting) {
    byteCount += item.byteCount
    queue.append(item)
    if item.isControl { controlCount += 1 }
  }

  /// Removes the next response; see ``WatchOptions/sentCountMax``.
  mutating func next(sentCountMax: Int) -> Waiting? {
    guard head < queue.count else { return nil }
    let item = queue[head]
    if item.isControl { controlCount -= 1 }
    byteCount -= item.byteCount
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
    byteCount = queue.reduce(0) { $0 + $1.byteCount }
  }
}
