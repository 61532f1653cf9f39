internal import ClientAPI
package import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
package import Networking
internal import ProtoWire

/// Settings of a gRPC proxy.
package struct ProxyOptions: Sendable {
  /// Name of the proxy in the member list.
  package var name = ""
  /// Where clients reach the proxy; if empty, they get the member list of the cluster.
  package var advertisedURL = ""
  /// The prefix below which proxies register; if set, they are the member list.
  package var resolverPrefix = ""
  /// Seconds for which the registration outlives the proxy; 0 not to register.
  package var resolverTTL: Int64 = 0
  /// Whether a serializable read never shows an older revision than an earlier response did.
  package var ordersSerializableReads = false

  /// Creates the default settings.
  package init() {}
}

/// A proxy in front of a cluster, which saves it reads, watches and renewals.
///
///     HTTPServer ─▶ ProxiedCall ─┬▶ RangeCache ──────┬▶ ClientCore ─▶ cluster
///                                ├▶ WatchBroadcasts ─┤
///                                ├▶ SharedRenewals ──┤
///                                └───────────────────┘
///
/// Each request reaches the cluster with the token of its client.
///
/// > Source: features.md §22.
package final class GRPCProxy {
  let client: ClientCore
  let options: ProxyOptions
  let broadcasts: WatchBroadcasts
  var cache = RangeCache()
  private let renewals: SharedRenewals
  private let leader: LeaderMonitor

  /// A server may close a connection, which all clients share, because of a longer field.
  private static let tokenByteCountMax = 16 << 10

  /// Creates a proxy that uses the endpoints and the namespace of a client.
  package init(_ client: ClientCore, _ options: ProxyOptions) {
    (self.client, self.options) = (client, options)
    broadcasts = WatchBroadcasts(client)
    renewals = SharedRenewals(client)
    leader = LeaderMonitor(client)
    if options.resolverTTL > 0 { register() }
  }

  /// Answers a call of gRPC.
  package func serve(call exchange: HTTPExchange) {
    let call = ProxiedCall(exchange, requestByteCountMax: client.options.requestByteCountMax)
    if case .token(let token?) = call.options.caller, token.utf8.count > Self.tokenByteCountMax {
      return call.end(RPCError(.unauthenticated, "etcdserver: invalid auth token"))
    }
    switch exchange.request.path {
    case RangeRequest().method.path: call.receiveOne { self.read($0, call) }
    case PutRequest().method.path: write(call) { (put: PutRequest) in [.key(put.key)] }
    case DeleteRangeRequest().method.path:
      write(call) { (delete: DeleteRangeRequest) in
        [KeyInterval(key: delete.key, rangeEnd: delete.rangeEnd)]
      }
    case TxnRequest().method.path: write(call) { (txn: TxnRequest) in txn.writtenKeys }
    case CompactionRequest().method.path: write(call) { (_: CompactionRequest) in [.all] }
    case LeaseRevokeRequest().method.path: write(call) { (_: LeaseRevokeRequest) in [.all] }
    case RPCMethod.watchPath:
      ProxiedWatchStream(call, client, broadcasts).start()
      leader.add(call)
    case RPCMethod.keepAlivePath:
      renewals.serve(call)
      leader.add(call)
    case MemberListRequest().method.path where !options.advertisedURL.isEmpty:
      call.receiveOne { (_: MemberListRequest) in self.listProxies(call) }
    case LeaseTimeToLiveRequest().method.path: forward(call, LeaseTimeToLiveRequest.self)
    case LockRequest().method.path: forward(call, LockRequest.self)
    case UnlockRequest().method.path: forward(call, UnlockRequest.self)
    case CampaignRequest().method.path: forward(call, CampaignRequest.self)
    case ProclaimRequest().method.path: forward(call, ProclaimRequest.self)
    case ResignRequest().method.path: forward(call, ResignRequest.self)
    case LeaderRequest().method.path: forward(call, LeaderRequest.self)
    case RPCMethod.observePath: forward(call, LeaderRequest.self, LeaderResponse.self)
    case "/etcdserverpb.KV/RangeStream": forward(call, RangeRequest.self, RangeStreamResponse.self)
    default: forwardUnread(call)
    }
  }

  // MARK: Keys

  /// Answers a read from the cache if it is serializable, or else from the cluster.
  private func read(_ request: RangeRequest, _ call: ProxiedCall) {
    let known = broadcasts.knownRevision
    let oldest = options.ordersSerializableReads ? known : 0
    let question = RangeCache.Question(request, call.options.caller)
    if request.serializable, let response = cache.response(to: question, at: client.network.now),
      response.revision >= oldest
    {
      return call.end(with: .success(response))
    }
    call.work = client.call(request, call.options) { [self, clearings = cache.clearCount] result in
      guard case .success(let response) = result else { return call.end(with: result) }
      if request.serializable, response.revision < oldest {
        var current = request
        current.serializable = false
        return read(current, call)
      }
      broadcasts.note(current: response.revision, after: request.serializable ? 0 : known)
      cache.forgetWrites(after: broadcasts.knownRevision)
      if clearings == cache.clearCount { cache.add(response, to: question, at: client.network.now) }
      call.end(with: result)
    }
  }

  /// Forwards a write, and removes what it touches from the cache, even if its client is gone.
  private func write<Request: RPCRequest>(
    _ call: ProxiedCall,
    touching keys: @escaping (Request) -> [KeyInterval]
  ) where Request.Response: HeadedResponse {
    call.receiveOne { [self] (request: Request) in
      call.onClose { [self] in for keys in keys(request) { cache.remove(keys) } }
      call.work = client.call(request, call.options) { [self] result in
        if case .success(let response) = result {
          cache.noteWrite(at: response.revision)
          broadcasts.note(revision: response.revision)
        }
        call.end(with: result)
      }
    }
  }

  // MARK: Other calls

  private func forward<Request: RPCRequest>(_ call: ProxiedCall, _ request: Request.Type) {
    if !Request().method.isRepeatable { call.onClose { self.cache.remove(.all) } }
    forward(call, request, Request.Response.self)
  }

  /// Forwards a call with one request, within the namespace.
  private func forward<Request: ProtoMessage, Response: ProtoMessage>(
    _ call: ProxiedCall,
    _: Request.Type,
    _: Response.Type
  ) {
    let namespace = client.options.namespace
    call.receiveOne { [self] (request: Request) in
      let stream = relay(call) { bytes throws(CallFailure) in
        namespace.leaving(try Response(response: bytes)).encoded(as: .google)
      }
      stream.send(namespace.entering(request).encoded(as: .google))
      stream.finish()
    }
  }

  /// Forwards a call without keys as it is.
  private func forwardUnread(_ call: ProxiedCall) {
    // An unknown method of another service might lead out of the namespace.
    let names = call.path.split(separator: "/", omittingEmptySubsequences: false)
    guard names.count == 3, Self.keylessServices.contains(names[1]), names[2].utf8.count <= 100,
      names[2].allSatisfy(\.isLetter)
    else { return call.end(RPCError(.unimplemented, "unknown method \(call.path)")) }
    if names[1] == "etcdserverpb.Auth", names[2] != "Authenticate" {
      call.onClose { self.cache.remove(.all) }
    }
    let stream = relay(call) { $0 }
    let limit = client.options.requestByteCountMax
    call.onLastRequest = stream.finish
    call.onRequest = { bytes in
      if stream.unsentByteCount <= limit { return stream.send(bytes) }
      call.end(RPCError(.resourceExhausted, "the cluster does not take the requests"))
    }
  }

  private static let keylessServices: Set<Substring> = [
    "etcdserverpb.Lease", "etcdserverpb.Cluster", "etcdserverpb.Maintenance", "etcdserverpb.Auth",
    "grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection",
    "grpc.reflection.v1alpha.ServerReflection",
  ]

  /// Opens the same call at the cluster, whose responses go to the client at the client's pace.
  private func relay(
    _ call: ProxiedCall,
    _ convert: @escaping ([UInt8]) throws(CallFailure) -> [UInt8]
  ) -> Attempt {
    let stream = client.open(call.path, call.options) { outcome in
      switch outcome {
      case .message(let bytes):
        do throws(CallFailure) { call.send(try convert(bytes)) } catch { call.end(error.error) }
        if call.isCongested { (call.work as? Attempt)?.setPaused(true) }
      case .ended(let failure): call.end(failure?.error)
      }
    }
    call.work = stream
    call.onDrained = { stream.setPaused(false) }
    return stream
  }
}

extension HeadedResponse {
  /// The revision in the header.
  var revision: Int64 { header?.revision ?? 0 }
}
