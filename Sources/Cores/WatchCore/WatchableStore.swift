package import EtcdMessages
internal import ProtoWire

/// All watchers of a member, and the events that they have not yet received.
///
/// The store calls ``notify(revision:events:)`` for each finished transaction. A *synced* watcher
/// receives every event when it happens. An *unsynced* watcher is behind, and ``syncWatchers(_:)``
/// sends it events from history. A *victim* has a batch that did not fit into the buffer of its
/// stream, and ``moveVictims()`` tries again to deliver it. The caller must call both functions
/// regularly, and take responses from streams as fast as the client reads them.
///
/// Each watcher has the guarantees that upstream names as follows. *Ordered*: events are ordered by
/// revision. *Unique*: no event appears twice. *Atomic*: all events of a revision arrive together.
/// *Reliable*: no event is missing. *Bookmarkable*: after a progress notification, all events up to
/// its revision have been delivered. *Resumable*: a broken watch can continue after the last
/// revision it received.
///
/// - Invariant: A watcher is synced, unsynced or a victim. A synced watcher has received all its
///   events up to the current revision.
///
/// > Source: features.md §10; formats.md §7.6; wire.md §5; upstream
/// > `server/storage/mvcc/watchable_store.go`, `watchableStore`.
package struct WatchableStore: Sendable {
  /// Limits for watchers and streams.
  package let options: WatchOptions
  /// Revision of the last transaction passed to ``notify(revision:events:)``.
  package internal(set) var currentRevision: Int64
  var watchers = SlotTable<WatcherSerial, Watcher>()
  var synced: WatcherGroup
  var unsynced: WatcherGroup
  var victims: Set<WatcherSerial> = []
  var streams = SlotTable<StreamID, WatchStream>()
  /// Streams that got a response since ``takeReadyStreams()`` was called.
  private var readyStreams: [StreamID] = []
  /// Last watcher that a pass has handled; the next pass starts after it.
  var lastChosen = WatcherSerial(number: 0, slot: 0)
  /// First revision that the last pass did not read; 0 if it has read to the end.
  var nextPassRevision: Int64 = 0
  /// Revision at which the current scan of the history ends; a scan takes one or more passes.
  var lastPassRevision: Int64 = 0
  /// Whether ``syncWatchers(_:)`` should be called again soon, because watchers can make progress.
  package internal(set) var isCatchingUp = false

  /// Creates a store without watchers, at the current revision of the key space.
  package init(options: WatchOptions = WatchOptions(), revision: Int64) {
    self.options = options
    currentRevision = revision
    synced = WatcherGroup()
    unsynced = WatcherGroup()
  }

  /// Whether any watcher of a stream is not synced.
  package func hasLagging(on stream: StreamID) -> Bool {
    streams[stream]?.watchers.values.contains { watchers[$0]?.state != .synced } ?? false
  }

  /// Number of all watchers, of unsynced ones and of victims.
  package var counts: (watchers: Int, unsynced: Int, victims: Int) {
    (watchers.count, unsynced.count, victims.count)
  }

  /// Number of events that wait in the buffers of all streams.
  ///
  /// - Complexity: O(*n*) in the streams and their responses
  package var pendingEventCount: Int {
    streams.keys.reduce(0) { count, id in
      streams[id]?.waiting.reduce(count) { $0 + $1.response.events.count } ?? count
    }
  }

  // MARK: - Streams

  /// Opens a stream.
  package mutating func openStream() -> StreamID { streams.insert(WatchStream()) }

  /// Closes a stream and removes its watchers; its pending responses are lost.
  package mutating func closeStream(_ stream: StreamID) {
    let serials = streams[stream]?.watchers.values.sorted() ?? []
    if streams[stream]?.isReady == true { readyStreams.removeAll { $0 == stream } }
    streams.remove(stream)
    for serial in serials { remove(serial) }
  }

  /// Returns the streams that got a response since the last call, in ascending order.
  package mutating func takeReadyStreams() -> [StreamID] {
    guard !readyStreams.isEmpty else { return [] }
    defer { readyStreams.removeAll(keepingCapacity: true) }
    for stream in readyStreams { streams[stream]?.isReady = false }
    return readyStreams.sorted()
  }

  /// Appends a response to the queue of a stream.
  mutating func append(_ waiting: Waiting, to stream: StreamID) {
    streams[stream]?.append(waiting)
    markReady(stream)
  }

  /// Makes ``takeReadyStreams()`` return a stream.
  package mutating func markReady(_ stream: StreamID) {
    if streams[stream]?.markReady() == true { readyStreams.append(stream) }
  }

  // MARK: - Requests

  /// Handles a client's request on a stream; requests of unknown type are ignored.
  package mutating func handle(_ request: WatchRequest, on stream: StreamID) {
    switch request.request {
    case .create(let request): create(request, on: stream)
    case .cancel(let request): cancel(WatchID(request.watchID), on: stream)
    case .progress: requestProgress(on: stream)
    case nil: break
    }
  }

  /// Creates a watcher, and responds with its id or with an error.
  ///
  /// - Returns: The watcher's id; nil if the request was rejected.
  ///
  /// > Source: features.md W-2, W-3; upstream `server/etcdserver/api/v3rpc/watch.go`, `recvLoop`;
  /// > `server/storage/mvcc/watcher.go`, `Watch`.
  @discardableResult
  package mutating func create(_ request: WatchCreateRequest, on stream: StreamID) -> WatchID? {
    guard streams[stream] != nil else { return nil }
    do throws(WatchError) {
      guard request.startRevision >= 0 else { throw .compacted }
      let range = try WatchRange(request)
      var id = WatchID(request.watchID)
      if id == .automatic {
        id = nextID(on: stream)
      } else if streams[stream]?.watchers[id] != nil {
        throw .watcherDuplicateID
      }
      answer(id, on: stream) { $0.created = true }
      insert(request, range, id, stream)
      return id
    } catch {
      refuse("\(error)", on: stream)
      return nil
    }
  }

  /// Rejects a create request with a reason; for the caller's permission check.
  package mutating func refuse(_ reason: String, on stream: StreamID) {
    answer(.invalid, on: stream) {
      $0.created = true
      $0.canceled = true
      $0.cancelReason = reason
    }
  }

  private mutating func nextID(on stream: StreamID) -> WatchID {
    var next = streams[stream]?.nextID ?? 0
    while streams[stream]?.watchers[WatchID(next)] != nil { next += 1 }
    streams[stream]?.nextID = next + 1
    return WatchID(next)
  }

  private mutating func insert(
    _ request: WatchCreateRequest,
    _ range: WatchRange,
    _ id: WatchID,
    _ stream: StreamID
  ) {
    let isSynced = request.startRevision == 0 || request.startRevision > currentRevision
    let first = isSynced ? max(currentRevision + 1, request.startRevision) : request.startRevision
    let watcher = Watcher(
      stream: stream,
      id: id,
      range: range,
      delivery: Delivery(request),
      minRevision: first,
      startRevision: request.startRevision,
      state: isSynced ? .synced : .unsynced,
      isProgressDue: request.progressNotify ? true : nil
    )
    let serial = watchers.insert(watcher)
    streams[stream]?.watchers[id] = serial
    if isSynced { synced.insert(serial, range) } else { unsynced.insert(serial, range) }
  }

  /// Removes a watcher and responds to the client; an unknown id gets no response.
  ///
  /// > Deviation: pending events of the watcher are dropped, because upstream's client ignores them
  /// > anyway.
  ///
  /// - Returns: Whether the watcher existed.
  @discardableResult
  package mutating func cancel(_ id: WatchID, on stream: StreamID) -> Bool {
    guard let serial = streams[stream]?.watchers[id] else { return false }
    remove(serial)
    answer(id, on: stream) { $0.canceled = true }
    return true
  }

  private mutating func remove(_ serial: WatcherSerial) {
    guard let watcher = watchers[serial] else { return }
    streams[watcher.stream]?.drop(watcher.id)
    streams[watcher.stream]?.watchers[watcher.id] = nil
    forget(serial, watcher)
  }

  /// Removes a watcher from the store and its group.
  mutating func forget(_ serial: WatcherSerial, _ watcher: Watcher) {
    synced.remove(serial, watcher.range)
    unsynced.remove(serial, watcher.range)
    victims.remove(serial)
    watchers.remove(serial)
  }

  private mutating func answer(
    _ id: WatchID,
    on stream: StreamID,
    _ set: (inout WatchResponse) -> Void
  ) {
    let revision = currentRevision
    var response = WatchResponse.with {
      $0.header = .with { $0.revision = revision }
      $0.watchID = id.rawValue
    }
    set(&response)
    append(Waiting(id: id, response: response, isControl: true), to: stream)
  }
}

extension WatchableStore {
  /// Throws if a group, a watcher or a stream violates an invariant.
  ///
  /// - Complexity: O(*n*)
  package func checkInvariants() throws(BrokenWatchInvariant) {
    try synced.checkInvariants()
    try unsynced.checkInvariants()
    let grouped = synced.count + unsynced.count + victims.count
    try hold(grouped == watchers.count, "\(watchers.count) watchers, \(grouped) in groups")
    for serial in watchers.keys {
      guard let watcher = watchers[serial] else { continue }
      let name = "watcher \(watcher.id.rawValue) of stream \(watcher.stream.number)"
      switch watcher.state {
      case .synced: try hold(synced.contains(serial), "\(name) is not in the synced group")
      case .unsynced: try hold(unsynced.contains(serial), "\(name) is not in the unsynced group")
      case .victim(let batch):
        try hold(victims.contains(serial), "\(name) is not among the victims")
        try hold(!batch.events.isEmpty, "\(name) is a victim without events")
      }
      try hold(watcher.minRevision >= watcher.startRevision, "\(name) starts before its revision")
      let known = streams[watcher.stream]?.watchers[watcher.id]
      try hold(known == serial, "\(name) is not known to its stream")
    }
    for id in streams.keys {
      let eventCount = streams[id]?.eventCount ?? 0
      try hold(eventCount <= options.bufferCount, "stream \(id.number) holds \(eventCount)")
    }
  }

  /// Throws if the current revision or a watcher's next revision has decreased.
  ///
  /// - Complexity: O(*n* log *n*)
  package func checkStep(from earlier: WatchableStore) throws(BrokenWatchInvariant) {
    try hold(currentRevision >= earlier.currentRevision, "the revision decreased")
    for serial in watchers.keys {
      guard let now = watchers[serial], let before = earlier.watchers[serial] else { continue }
      try hold(
        now.minRevision >= before.minRevision,
        "watcher \(now.id.rawValue) went back from \(before.minRevision) to \(now.minRevision)"
      )
    }
  }
}

extension WatchableStore {
  /// Answers a progress request, if all watchers of the stream are synced.
  ///
  /// > Source: wire.md §5; upstream `server/storage/mvcc/watchable_store.go`, `progressIfSync`, since
  /// > 3.4.25 and 3.5.8.
  package mutating func requestProgress(on stream: StreamID) {
    let serials = streams[stream]?.watchers.values.sorted() ?? []
    let isInOrder = serials.allSatisfy {
      hasStarted($0) && watchers[$0]?.state == .synced
    }
    guard !serials.isEmpty, isInOrder else { return }
    sendProgress(.invalid, on: stream)
  }

  /// Sends progress notifications to the watchers of a stream that requested them.
  ///
  /// Watchers that received events since the last call are skipped.
  ///
  /// The caller must call this every ``WatchOptions/progressMilliseconds``.
  ///
  /// > Source: features.md W-6; upstream `server/etcdserver/api/v3rpc/watch.go`, `sendLoop`.
  package mutating func tickProgress(on stream: StreamID) {
    let serials = streams[stream]?.watchers.values.sorted() ?? []
    let skipped = streams[stream]?.firstWithoutProgress.take()
    let start = skipped.flatMap { serials.firstIndex(of: $0) } ?? 0
    for serial in serials[start...] + serials[..<start] {
      guard let watcher = watchers[serial], let isDue = watcher.isProgressDue else { continue }
      if isDue, watcher.state == .synced, hasStarted(serial) {
        let isSent = sendProgress(watcher.id, on: stream)
        if !isSent, streams[stream]?.firstWithoutProgress == nil {
          streams[stream]?.firstWithoutProgress = serial
        }
      }
      watchers[serial]?.isProgressDue = true
    }
  }

  /// Sends progress notifications on all streams; see ``tickProgress(on:)``.
  package mutating func tickProgress() {
    for stream in streams.keys { tickProgress(on: stream) }
  }

  /// Whether the current revision has reached a watcher's start revision.
  private func hasStarted(_ serial: WatcherSerial) -> Bool {
    guard let watcher = watchers[serial] else { return false }
    return watcher.startRevision <= currentRevision
  }

  /// Returns false if the buffer is full; as in upstream, the notification is then dropped.
  @discardableResult
  private mutating func sendProgress(_ id: WatchID, on stream: StreamID) -> Bool {
    let revision = currentRevision
    return enqueue(id, on: stream) { $0.header = .with { $0.revision = revision } }
  }
}
