internal import ByteCoding
internal import ClientEngine
package import ClientTransport
internal import EtcdMessages
internal import GRPCFormat
internal import Monitoring
package import Networking
internal import ProtoWire

// > Source: features.md GP-1.
extension GRPCProxy {
  /// Answers a request that is not gRPC: health and metrics, of the proxy and of the cluster.
  ///
  /// - Parameters:
  ///   - exchange: The request.
  ///   - http: Fetches the metrics of a member.
  ///   - sockets: Tells the address of that member.
  package func serve(_ exchange: HTTPExchange, _ http: HTTPClient, _ sockets: SocketOptions) {
    guard exchange.request.method == "GET" else {
      return exchange.answer(405, "Method Not Allowed")
    }
    switch exchange.request.path {
    case "/health", "/proxy/health": checkHealth(exchange)
    case "/proxy/metrics": exchange.answer(200, type: Self.metricsType, metrics.bytes)
    case "/metrics": fetchMetrics(exchange, from: client.endpoints[...], http, sockets)
    default: exchange.answer(404, "404 page not found")
    }
  }

  /// The proxy is healthy if the cluster answers a linearizable read, even with a refusal.
  private func checkHealth(_ exchange: HTTPExchange) {
    let read = RangeRequest.with { ($0.key, $0.countOnly) = (Array("health".utf8), true) }
    client.call(read, CallOptions(.milliseconds(1_000))) { result in
      var reason = ""
      if case .failure(let failure) = result, !failure.needsNewToken,
        failure.error.code != .permissionDenied
      {
        reason = "GET ERROR:\(failure.error.message)"
      }
      var writer = JSONWriter()
      writer.beginObject()
      writer.field("health", "\(reason.isEmpty)")
      writer.field("reason", reason)
      writer.endObject()
      exchange.answer(reason.isEmpty ? 200 : 503, type: "application/json", writer.bytes)
    }
  }

  private func fetchMetrics(
    _ exchange: HTTPExchange,
    from endpoints: ArraySlice<String>,
    _ http: HTTPClient,
    _ sockets: SocketOptions
  ) {
    guard let endpoint = endpoints.first else { return exchange.answer(502, "no endpoint answers") }
    let askNext = { self.fetchMetrics(exchange, from: endpoints.dropFirst(), http, sockets) }
    let reply = ReplyCollector {
      $0.status == 200 ? exchange.answer(200, type: Self.metricsType, $0.body) : askNext()
    }
    do {
      http.send(HTTPRequest("GET", "/metrics"), to: try sockets.address(of: endpoint), reply)
    } catch {
      askNext()
    }
  }

  private static let metricsType = "text/plain; version=0.0.4; charset=utf-8"

  private var metrics: MetricsText {
    var text = MetricsText()
    for (name, help, value) in [
      ("cache_keys", "Responses in the cache.", cache.count),
      ("cache_hits", "Serializable reads answered from the cache.", cache.hitCount),
      ("cache_misses", "Serializable reads sent to the cluster.", cache.missCount),
      ("watchers_coalescing", "Watchers that share another's watch.", broadcasts.savedWatchCount),
    ] {
      text.gauge("etcd_grpc_proxy_\(name)_total", help, value)
    }
    text.counter(
      "etcd_grpc_proxy_events_coalescing_total",
      "Events that the cluster did not have to send.",
      broadcasts.savedEventCount
    )
    return text
  }
}

extension HTTPExchange {
  fileprivate func answer(_ status: Int, _ line: String) {
    answer(status, type: "text/plain; charset=utf-8", Array((line + "\n").utf8))
  }

  fileprivate func answer(_ status: Int, type: String, _ body: [UInt8]) {
    respond(status, [HTTPField("content-type", type)])
    write(body)
    finish()
  }
}
