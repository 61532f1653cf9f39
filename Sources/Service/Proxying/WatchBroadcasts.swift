internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// Lets the watchers of a range share watches at the cluster.
///
/// - Invariant: A broadcast has sent no revision that one of its receivers still needs.
///
/// > Source: features.md GP-5 to GP-9, GP-13.
/// >
/// > Deviation: Broadcasts merge only at equal revisions, at the latest with their next event. One
/// > that is behind may still be ended by a compaction, and would take the other's watchers along.
final class WatchBroadcasts {
  /// A watcher of a client.
  final class Receiver: Hashable {
    let request: WatchCreateRequest
    fileprivate let caller: CallOptions.Caller
    /// It needs no events up to this revision.
    fileprivate var revision: Int64
    fileprivate let receive: (WatchOutcome) -> Void
    fileprivate weak var broadcast: Broadcast?

    /// Creates a watcher that gets the events after a revision, and no ``WatchOutcome/created(_:)``.
    init(
      _ request: WatchCreateRequest,
      after revision: Int64,
      as caller: CallOptions.Caller,
      _ receive: @escaping (WatchOutcome) -> Void
    ) {
      (self.request, self.revision, self.caller, self.receive) = (
        request, revision, caller, receive
      )
    }

    static func == (left: Receiver, right: Receiver) -> Bool { left === right }
    func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
  }

  /// One watch at the cluster.
  fileprivate final class Broadcast {
    let range: WatchedRange
    /// Whose token the watch has.
    let caller: CallOptions.Caller
    /// It sends no more events up to this revision.
    var revision: Int64
    var receivers: Set<Receiver> = []
    var watch: (any Cancellable)?

    init(_ range: WatchedRange, for first: Receiver) {
      (self.range, caller, revision) = (range, first.caller, first.revision)
    }
  }

  fileprivate struct WatchedRange: Hashable {
    let key: [UInt8]
    let end: [UInt8]
  }

  /// The highest revision that the proxy has seen.
  private(set) var knownRevision: Int64 = 0
  /// Events that the cluster did not have to send.
  private(set) var savedEventCount = 0
  private let client: ClientCore
  private var broadcasts: [WatchedRange: [Broadcast]] = [:]

  init(_ client: ClientCore) { self.client = client }

  /// Watchers that have no watch of their own at the cluster.
  var savedWatchCount: Int { broadcasts.values.joined().reduce(0) { $0 + $1.receivers.count - 1 } }

  func note(revision: Int64) { knownRevision = max(knownRevision, revision) }

  /// Notes the revision of a linearizable read that was sent when `earlier` was known.
  ///
  /// A lower one shows that the cluster was restored from a backup.
  func note(current: Int64, after earlier: Int64) {
    knownRevision = current < earlier ? current : max(knownRevision, current)
  }

  /// Adds a watcher to the most advanced broadcast at which it misses nothing, or to a new one.
  func add(_ receiver: Receiver) {
    guard receiver.broadcast == nil else { return }
    let range = WatchedRange(key: receiver.request.key, end: receiver.request.rangeEnd)
    let safe = broadcasts[range, default: []].filter { $0.revision <= receiver.revision }
    join(receiver, safe.max { $0.revision < $1.revision } ?? begin(range, for: receiver))
  }

  /// Removes a watcher; if it is added again, it goes on where it was.
  func remove(_ receiver: Receiver) {
    guard let broadcast = receiver.broadcast.take() else { return }
    broadcast.receivers.remove(receiver)
    guard broadcast.receivers.isEmpty else { return }
    broadcast.watch.take()?.cancel()
    broadcasts[broadcast.range]?.removeAll { $0 === broadcast }
    if broadcasts[broadcast.range]?.isEmpty == true { broadcasts[broadcast.range] = nil }
  }

  private func join(_ receiver: Receiver, _ broadcast: Broadcast) {
    receiver.broadcast = broadcast
    broadcast.receivers.insert(receiver)
  }

  private func begin(_ range: WatchedRange, for first: Receiver) -> Broadcast {
    let broadcast = Broadcast(range, for: first)
    let request = WatchCreateRequest.with {
      ($0.key, $0.rangeEnd, $0.startRevision) = (range.key, range.end, first.revision &+ 1)
      ($0.prevKV, $0.progressNotify) = (true, true)
    }
    broadcast.watch = client.watch(request, as: first.caller) { self.handle($0, of: broadcast) }
    broadcasts[range, default: []].append(broadcast)
    return broadcast
  }

  private func handle(_ news: WatchOutcome, of broadcast: Broadcast) {
    switch news {
    case .created: return
    case .events(let events, let header): send(events, header, to: broadcast)
    case .progress(let header): send([], header, to: broadcast)
    case .compacted(let revision): return end(broadcast, news) { $0.revision < revision }
    case .failed: return end(broadcast, news) { $0.caller == broadcast.caller }
    }
    merge(with: broadcast)
  }

  private func send(_ events: [Event], _ header: ResponseHeader, to broadcast: Broadcast) {
    let revision = events.last?.kv?.modRevision ?? header.revision
    broadcast.revision = revision
    note(revision: revision)
    savedEventCount += events.count * (broadcast.receivers.count - 1)
    // A receiver may remove others while it takes its events.
    for receiver in broadcast.receivers
    where receiver.broadcast === broadcast && receiver.revision <= revision {
      let wanted = events.compactMap(receiver.view)
      receiver.revision = revision
      if !wanted.isEmpty { receiver.receive(.events(wanted, header)) }
      if events.isEmpty, receiver.request.progressNotify { receiver.receive(.progress(header)) }
    }
  }

  /// Ends a broadcast; the receivers that its end does not concern go on elsewhere.
  private func end(_ broadcast: Broadcast, _ news: WatchOutcome, concerning: (Receiver) -> Bool) {
    let receivers = broadcast.receivers.sorted { $0.revision < $1.revision }
    for receiver in receivers { remove(receiver) }
    for receiver in receivers where !concerning(receiver) { add(receiver) }
    for receiver in receivers where concerning(receiver) { receiver.receive(news) }
  }

  /// Gives a broadcast that has just had a response the receivers of those at the same revision.
  private func merge(with changed: Broadcast) {
    for other in broadcasts[changed.range, default: []]
    where other !== changed && other.revision == changed.revision && !changed.receivers.isEmpty {
      for receiver in other.receivers {
        remove(receiver)
        join(receiver, changed)
      }
    }
  }
}

extension WatchBroadcasts.Receiver {
  /// Returns an event as this watcher wants it; nil if it does not.
  fileprivate func view(of event: Event) -> Event? {
    guard event.kv?.modRevision ?? 0 > revision,
      !request.filters.contains(event.type == .put ? .noPut : .noDelete)
    else { return nil }
    var event = event
    if !request.prevKV { event.prevKV = nil }
    return event
  }
}
