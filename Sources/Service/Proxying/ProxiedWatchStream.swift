internal import ClientAPI
internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire
internal import WatchCore

/// The watch stream of one client of the proxy.
///
/// > Source: features.md GP-8 to GP-11, GP-14; wire.md §5.
/// >
/// > Deviation: etcd's proxy cancels the stream of a slow client. Here its watchers leave their
/// > broadcasts, and go on from the same revisions when the client has caught up.
final class ProxiedWatchStream {
  private let call: ProxiedCall
  private let client: ClientCore
  private let broadcasts: WatchBroadcasts
  private var watchers: [Int64: WatchBroadcasts.Receiver] = [:]
  private var nextID: Int64 = 0
  /// Requests are answered in order, because clients match the answers by that.
  private var waiting: ArraySlice<WatchRequest> = []
  private var isStalled = false
  /// The IDs of cluster and member, for responses that the proxy makes up.
  private var header = ResponseHeader()

  /// The size at which a server with default settings splits a response.
  private static let fragmentByteCount = 2 << 20

  init(_ call: ProxiedCall, _ client: ClientCore, _ broadcasts: WatchBroadcasts) {
    (self.call, self.client, self.broadcasts) = (call, client, broadcasts)
  }

  func start() {
    call.receive { [self] (request: WatchRequest) in
      waiting.append(request)
      answerRequests()
    }
    call.onDrained = { [self] in
      guard isStalled else { return }
      isStalled = false
      for watcher in watchers.values { broadcasts.add(watcher) }
      answerRequests()
    }
    call.onClose { [self] in
      for watcher in watchers.values { broadcasts.remove(watcher) }
      (watchers, waiting) = ([:], [])
    }
  }

  private func answerRequests() {
    while call.work == nil, !isStalled, let request = waiting.popFirst() {
      switch request.request {
      case .create(let create): check(create)
      case .cancel(let cancel): end(cancel.watchID, WatchResponse())
      // No revision is known up to which all broadcasts are complete.
      case .progress, nil: break
      }
    }
    if waiting.isEmpty { waiting = [] }
    call.setReading(waiting.isEmpty)
  }

  /// Asks the cluster for its revision, and whether the client may read the range.
  private func check(_ request: WatchCreateRequest) {
    let (key, end) = (request.key.isEmpty ? [0] : request.key, request.rangeEnd)
    guard end.isEmpty || end == [0] || key.lexicographicallyPrecedes(end) else {
      return refuse("mvcc: watcher range is empty")
    }
    guard request.startRevision >= 0 else { return refuse(RPCError.compacted.message) }
    guard request.watchID == 0 || watchers[request.watchID] == nil else {
      return refuse("mvcc: duplicate watch ID provided on the WatchStream")
    }
    // A server checks the permissions for both branches, and reads nothing for the one not taken.
    let range = RangeRequest.with { ($0.key, $0.rangeEnd, $0.countOnly) = (key, end, true) }
    create(request, after: TxnRequest.with { $0.failure = [RequestOp(.range(range))] }) { [self] in
      // A full database refuses every transaction.
      guard $0.code == .resourceExhausted else { return refuse($0.description) }
      create(request, after: range) { self.refuse($0.description) }
    }
  }

  private func create<Read: RPCRequest>(
    _ request: WatchCreateRequest,
    after read: Read,
    refused: @escaping (RPCError) -> Void
  ) where Read.Response: HeadedResponse {
    call.work = client.call(read, call.options) { [self, known = broadcasts.knownRevision] result in
      call.work = nil
      switch result {
      case .success(let response):
        header = response.header ?? header
        broadcasts.note(current: response.revision, after: known)
        create(request)
      case .failure(let failure) where failure.isTemporary: call.end(failure.error)
      case .failure(let failure): refused(failure.error)
      }
      answerRequests()
    }
  }

  private func create(_ request: WatchCreateRequest) {
    var id = request.watchID
    if id == 0 {
      while watchers[nextID] != nil { nextID += 1 }
      (id, nextID) = (nextID, nextID + 1)
    }
    let start = request.startRevision == 0 ? broadcasts.knownRevision : request.startRevision - 1
    let watcher = WatchBroadcasts.Receiver(request, after: start, as: call.options.caller) {
      self.receive($0, for: id)
    }
    watchers[id] = watcher
    if !isStalled { broadcasts.add(watcher) }
    send(.with { $0.created = true }, to: id)
  }

  private func refuse(_ reason: String) {
    send(.with { ($0.created, $0.canceled, $0.cancelReason) = (true, true, reason) }, to: -1)
  }

  private func receive(_ news: WatchOutcome, for id: Int64) {
    switch news {
    case .created: break
    case .events(let events, let header):
      send(.with { ($0.header, $0.events) = (header, events) }, to: id)
    case .progress(let header): send(.with { $0.header = header }, to: id)
    case .compacted(let revision): end(id, .with { $0.compactRevision = revision })
    case .failed(let error)
    where CallFailure(error).needsNewToken || error.code == .permissionDenied:
      // The token has expired since the watch began. The client gets a new one, and resumes.
      call.end(RPCError(.unavailable, "the watch cannot be resumed: \(error.message)"))
    case .failed(let error): end(id, .with { $0.cancelReason = error.description })
    }
  }

  private func end(_ id: Int64, _ details: WatchResponse) {
    guard let watcher = watchers.removeValue(forKey: id) else { return }
    broadcasts.remove(watcher)
    var response = details
    response.canceled = true
    send(response, to: id)
  }

  private func send(_ content: WatchResponse, to id: Int64) {
    var response = content
    header.revision = broadcasts.knownRevision
    (response.header, response.watchID) = (content.header ?? header, id)
    if watchers[id]?.request.fragment == true {
      for part in response.fragments(byteCountMax: Self.fragmentByteCount) { call.send(part) }
    } else {
      call.send(response)
    }
    guard call.isCongested, !isStalled else { return }
    isStalled = true
    for watcher in watchers.values { broadcasts.remove(watcher) }
  }
}
