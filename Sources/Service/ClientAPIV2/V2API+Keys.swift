internal import Applying
internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import Networking
internal import ProtoWire
internal import RaftCore
internal import SnapFormat
internal import StoreV2
internal import SystemIO

// Keys and directories.
//
// > Source: wire.md §14, Keys; features.md V2-2, V2-3.
extension V2API {
  func serveKey(_ key: String, _ call: V2Call) throws {
    try call.allow("HEAD", "GET", "PUT", "POST", "DELETE")
    call.nameCluster()
    let asked = try KeyRequest(key, call)
    try requireAccess(to: key, isRecursive: asked.request.recursive, call) { [self] in
      var request = asked.request
      if request.wait, request.method == "GET" { return try watch(request, call) }
      counts.received[request.method, default: 0] += 1
      let watch = Stopwatch()
      if request.method == "GET" || request.method == "HEAD" {
        let result = Result { try member.readV2(request.path, recursive: request.recursive) }
        return respond(result, to: asked, call, watch)
      }
      if let ttl = asked.ttl { request.expiration = member.expirationV2(ttl: ttl) }
      propose(request) { [self] in respond($0, to: asked, call, watch) }
    }
  }

  private func respond(
    _ result: Result<V2Event, any Error>,
    to asked: KeyRequest,
    _ call: V2Call,
    _ watch: Stopwatch
  ) {
    switch result {
    case .success(let event):
      counts.succeeded(asked.request.method, seconds: watch.seconds)
      call.fields += indexFields(event.storeIndex)
      let status = event.isCreation ? 201 : 200
      guard asked.omitsNodes else { return call.send(status, event.line) }
      call.send(status, line: .fields(["action": .string(event.action.rawValue)]))
    case .failure(let failure):
      var error =
        failure as? V2Error
        ?? V2Error(.raftInternal, cause: (failure as? ClientError)?.message ?? "")
      error.cause = error.cause.without(V2Path.keys)
      counts.failed[asked.request.method, default: [:]][error.code.httpStatus, default: 0] += 1
      call.fail(error)
    }
  }

  private func indexFields(_ storeIndex: UInt64) -> [HTTPField] {
    [
      HTTPField("x-etcd-index", "\(storeIndex)"),
      HTTPField("x-raft-index", "\(member.summary.committed)"),
      HTTPField("x-raft-term", "\(member.summary.term)"),
    ]
  }

  private func watch(_ request: V2Request, _ call: V2Call) throws {
    // The client may have left while its password was checked.
    guard call.exchange.isOpen else { return }
    let (id, index) = try member.machine.withStoreV2 { store in
      let id = try store.watch(
        request.path,
        recursive: request.recursive,
        stream: request.stream,
        since: request.since
      )
      return (id, store.currentIndex)
    }
    let watch = V2Watch(id, call.exchange, self)
    watches[id] = watch
    call.exchange.handler = watch
    let type = HTTPField("content-type", "application/json")
    call.exchange.respond(200, call.fields + [type] + indexFields(index))
    watch.send()
  }
}

/// A client that waits for events.
///
/// The events of a slow client stay in the store, which ends the watcher when there are too many.
///
/// > Deviation: a stream that got its one event from the history ends; in etcd it stays silent.
///
/// > Source: features.md V2-7, V2-8.
final class V2Watch: HTTPExchangeHandler {
  private let id: V2WatcherID
  private let exchange: HTTPExchange
  private let api: V2API

  private static let unsentByteCountMax = 256 << 10

  init(_ id: V2WatcherID, _ exchange: HTTPExchange, _ api: V2API) {
    (self.id, self.exchange, self.api) = (id, exchange, api)
  }

  /// Sends the pending events, and ends the response if no more can come.
  func send() {
    guard exchange.unsentByteCount < Self.unsentByteCountMax else { return }
    let (events, isActive) = api.member.machine.withStoreV2 {
      ($0.takeEvents(of: id), $0.watcher(id)?.isActive == true)
    }
    if !events.isEmpty { exchange.write(events.flatMap(\.line)) }
    guard !isActive else { return }
    cancelled()
    exchange.finish()
  }

  func ended() {}

  func drained() { send() }

  func cancelled() {
    api.watches[id] = nil
    api.member.machine.withStoreV2 { $0.removeWatcher(id) }
  }
}

extension V2Event {
  /// The event as a line of JSON, with the keys as clients know them.
  fileprivate var line: [UInt8] {
    var event = self
    // Only snapshots have this field.
    event.isRefresh = false
    event.node.key = node.key.without(V2Path.keys)
    if let previous { event.previous?.key = previous.key.without(V2Path.keys) }
    for (position, item) in listed.enumerated() {
      event.listed[position].node.key = item.node.key.without(V2Path.keys)
    }
    return event.encoded + "\n".utf8
  }
}
