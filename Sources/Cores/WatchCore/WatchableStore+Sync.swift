package import EtcdMessages
internal import ProtoWire

extension WatchableStore {
  // MARK: - Changes of the store

  /// Notifies all synced watchers of a finished transaction.
  ///
  /// - Precondition: `revision` is higher than the current one, and all events have it.
  /// - Complexity: O(*e* log *n* + *m*) for *e* events and *m* notified watchers
  ///
  /// > Source: features.md W-12, W-13; upstream `server/storage/mvcc/watchable_store.go`, `notify`.
  package mutating func notify(revision: Int64, events: [Event]) {
    precondition(revision > currentRevision, "revision \(revision) after \(currentRevision)")
    currentRevision = revision
    guard synced.count > 0 else { return }
    for (serial, batch) in batches(of: events) {
      guard let recipient = watchers[serial]?.advance(past: revision),
        !send(batch.events, to: recipient, revision: revision), let watcher = watchers[serial]
      else { continue }
      synced.remove(serial, watcher.range)
      watchers[serial]?.minRevision = revision + 1
      makeVictim(serial, batch)
    }
  }

  /// Returns the events of one revision for each synced watcher of their keys, oldest watcher first.
  private func batches(of events: [Event]) -> [(WatcherSerial, EventBatch)] {
    guard events.count == 1, let key = events[0].kv?.key else {
      var all: [WatcherSerial: EventBatch] = [:]
      for event in events { add(event, for: synced, to: &all) }
      return all.sorted { $0.key < $1.key }
    }
    // The watchers of a single event share one batch.
    var (shared, serials) = (EventBatch(), [WatcherSerial]())
    shared.append(events[0], options)
    synced.watchers(of: key) { serials.append($0) }
    return serials.sorted().map { ($0, shared) }
  }

  /// Moves to the revision of a snapshot; watchers then read missed events from history.
  ///
  /// > Deviation: a synced watcher continues after the current revision, because it has received
  /// > everything up to it. In upstream it continues after the last event it received, and is
  /// > canceled if that event is now compacted.
  ///
  /// > Source: features.md W-20; upstream `server/storage/mvcc/watchable_store.go`, `Restore`.
  package mutating func restore(revision: Int64) {
    let next = currentRevision + 1
    currentRevision = max(currentRevision, revision)
    for serial in synced.members.sorted() {
      guard let watcher = watchers[serial] else { continue }
      watchers[serial]?.minRevision = max(watcher.minRevision, next)
      watchers[serial]?.state = .unsynced
      unsynced.insert(serial, watcher.range)
    }
    synced = WatcherGroup()
  }

  /// Adds an event to the batch of each watcher that has not received it; returns their number.
  @discardableResult
  private func add(
    _ event: Event,
    for group: WatcherGroup,
    to batches: inout [WatcherSerial: EventBatch]
  ) -> Int {
    guard let kv = event.kv else { return 0 }
    var count = 0
    group.watchers(of: kv.key) { serial in
      guard let watcher = watchers[serial], kv.modRevision >= watcher.minRevision else { return }
      batches[serial, default: EventBatch()].append(event, options)
      count += 1
    }
    return count
  }

  // MARK: - Unsynced watchers and victims

  /// Sends unsynced watchers a batch of events from history.
  ///
  /// One call handles at most ``WatchOptions/watchersPerSync`` watchers, and reads history up to
  /// ``WatchOptions/passCostMax``. The next call continues there, so watchers that are further
  /// behind wait until the end is reached, and cannot keep the others from reaching it.
  ///
  /// A watcher whose next revision is compacted is notified and removed. Each call starts after the
  /// last watcher of the previous call, so that slow watchers do not delay others.
  ///
  /// - Returns: The number of watchers that are still unsynced.
  /// - Complexity: O(*h* log *w* + *w*) for *h* events of history and *w* watchers
  ///
  /// > Source: features.md W-15, W-16; upstream `server/storage/mvcc/watchable_store.go`,
  /// > `syncWatchers`; `server/storage/mvcc/watcher_group.go`, `choose`.
  @discardableResult
  package mutating func syncWatchers<History: WatchHistory>(
    _ history: History
  ) throws(History.Failure) -> Int {
    isCatchingUp = false
    guard unsynced.count > 0 else { return 0 }
    let compactRevision = history.compactRevision
    let chosen = chooseUnsynced(compactRevision).filter { hasRoom($0) }
    let starts = chosen.compactMap { watchers[$0]?.minRevision }.filter { $0 >= compactRevision }
    let first = starts.filter { $0 >= nextPassRevision }.min() ?? starts.min() ?? .max
    var (group, behind) = (WatcherGroup(), Set<WatcherSerial>())
    for serial in chosen {
      guard let watcher = watchers[serial], watcher.minRevision >= compactRevision else { continue }
      if watcher.minRevision < first {
        behind.insert(serial)
      } else {
        group.insert(serial, watcher.range)
      }
    }
    let (batches, next) = try read(history, from: first, for: group)
    if nextPassRevision == 0 { lastPassRevision = currentRevision }
    nextPassRevision = next > lastPassRevision ? 0 : next
    for serial in chosen where !behind.contains(serial) {
      deliver(batches[serial], to: serial, next: next, compactRevision)
    }
    isCatchingUp = group.count > 0
    return unsynced.count
  }

  /// Whether to read history for a watcher: not while its client has many bytes left to read.
  private mutating func hasRoom(_ serial: WatcherSerial) -> Bool {
    guard let stream = watchers[serial]?.stream, let byteCount = streams[stream]?.byteCount,
      byteCount >= options.bufferByteCount
    else { return true }
    streams[stream]?.wasSkipped = true
    return false
  }

  /// Reads whole revisions for one pass, and returns the batches and the first revision not read.
  private func read<History: WatchHistory>(
    _ history: History,
    from first: Int64,
    for group: WatcherGroup
  ) throws(History.Failure) -> (batches: [WatcherSerial: EventBatch], next: Int64) {
    var (cost, last, next) = (0, first, currentRevision + 1)
    var batches: [WatcherSerial: EventBatch] = [:]
    if first <= currentRevision {
      try history.visitEvents(from: first, through: currentRevision) { event in
        let revision = event.kv?.modRevision ?? 0
        if cost >= options.passCostMax, revision > last {
          next = min(next, revision)
          return false
        }
        // Decoding a row takes about as long as copying a kilobyte; its watchers share the result.
        let rowCost = 1_024 + event.byteCount
        cost += rowCost + add(event, for: group, to: &batches) * rowCost / 8
        last = revision
        return true
      }
    }
    return (batches, next)
  }

  /// Selects the watchers for one pass; removes those that were told about a compaction.
  private mutating func chooseUnsynced(_ compactRevision: Int64) -> [WatcherSerial] {
    let all = unsynced.members.sorted()
    let start = all.firstIndex { $0 > lastChosen } ?? 0
    let order = all[start...] + all[..<start]
    let chosen = order.prefix(options.watchersPerSync)
    if let last = chosen.last { lastChosen = last }
    return chosen.filter { serial in
      guard let watcher = watchers[serial], watcher.minRevision < compactRevision else {
        return true
      }
      let isTold = sendCompacted(watcher, compactRevision)
      guard isTold else { return true }
      streams[watcher.stream]?.watchers[watcher.id] = nil
      forget(serial, watcher)
      return false
    }
  }

  /// Sends a watcher its batch, and moves it to its new group.
  private mutating func deliver(
    _ batch: EventBatch?,
    to serial: WatcherSerial,
    next: Int64,
    _ compactRevision: Int64
  ) {
    guard var watcher = watchers[serial] else { return }
    // The buffer was too full for the compaction notice; the next pass tries again.
    if watcher.minRevision < compactRevision { return }
    watcher.minRevision = max(watcher.minRevision, next)
    if let batch, batch.moreRevision != 0 { watcher.minRevision = batch.moreRevision }
    watchers[serial]?.minRevision = watcher.minRevision
    if let batch, !send(batch.events, to: watcher.recipient, revision: currentRevision) {
      unsynced.remove(serial, watcher.range)
      makeVictim(serial, batch)
    } else if watcher.minRevision > currentRevision {
      unsynced.remove(serial, watcher.range)
      makeSynced(serial, watcher)
    }
  }

  private mutating func makeSynced(_ serial: WatcherSerial, _ watcher: Watcher) {
    watchers[serial]?.state = .synced
    synced.insert(serial, watcher.range)
  }

  private mutating func makeVictim(_ serial: WatcherSerial, _ batch: EventBatch) {
    watchers[serial]?.state = .victim(batch)
    victims.insert(serial)
    if let stream = watchers[serial]?.stream { streams[stream]?.victims.append(serial) }
  }

  /// Tries again to deliver the batches of victims.
  ///
  /// - Returns: The number of delivered batches.
  /// - Complexity: O(*v* log *v*) for *v* victims
  ///
  /// > Source: features.md W-17; upstream `server/storage/mvcc/watchable_store.go`, `moveVictims`.
  @discardableResult
  package mutating func moveVictims() -> Int {
    Set(victims.compactMap { watchers[$0]?.stream }).sorted().reduce(0) { $0 + moveVictims(on: $1) }
  }

  /// Does the same for one stream; call it when the client has read all pending responses.
  ///
  /// A client may have more watchers of a key on one stream than the buffer has room for.
  package mutating func moveVictims(on stream: StreamID) -> Int {
    if streams[stream]?.takeSkipped() == true { isCatchingUp = true }
    guard !victims.isEmpty else { return 0 }
    var (rest, movedCount) = (streams[stream]?.victims[...] ?? [], 0)
    defer { streams[stream]?.victims = Array(rest) }
    while streams[stream]?.isFull(options) == false, let serial = rest.popFirst() {
      guard let watcher = watchers[serial], case .victim(let batch) = watcher.state else {
        continue
      }
      // With this batch, the watcher has received everything below `minRevision`.
      _ = send(batch.events, to: watcher.recipient, revision: watcher.minRevision - 1)
      movedCount += 1
      victims.remove(serial)
      if watcher.minRevision > currentRevision {
        makeSynced(serial, watcher)
      } else {
        watchers[serial]?.state = .unsynced
        unsynced.insert(serial, watcher.range)
      }
    }
    if movedCount > 0, unsynced.count > 0 { isCatchingUp = true }
    return movedCount
  }

  // MARK: - Sending

  /// Adds events to the buffer of a watcher's stream; false if the buffer is full.
  ///
  /// If all events are filtered out, nothing is sent, because clients treat an empty response as
  /// progress.
  private mutating func send(_ events: [Event], to recipient: Recipient, revision: Int64) -> Bool {
    let left = recipient.delivery.filter(events)
    guard !left.isEmpty else { return true }
    return enqueue(recipient.id, on: recipient.stream, as: recipient.delivery) {
      $0.header = .with { $0.revision = revision }
      $0.events = left
    }
  }

  private mutating func sendCompacted(_ watcher: Watcher, _ compactRevision: Int64) -> Bool {
    enqueue(watcher.id, on: watcher.stream) {
      $0.header = ResponseHeader()
      $0.compactRevision = compactRevision
      $0.canceled = true
    }
  }

  /// Adds a response to the buffer of a stream; false if the buffer is full.
  mutating func enqueue(
    _ id: WatchID,
    on stream: StreamID,
    as delivery: Delivery = Delivery(),
    _ set: (inout WatchResponse) -> Void
  ) -> Bool {
    guard streams[stream]?.isFull(options) != true else { return false }
    var response = WatchResponse.with { $0.watchID = id.rawValue }
    set(&response)
    var waiting = Waiting(id: id, response: response, delivery: delivery, isControl: false)
    waiting.byteCount = response.events.reduce(0) { $0 + $1.byteCount }
    append(waiting, to: stream)
    return true
  }
}
