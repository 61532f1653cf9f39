internal import Applying
internal import AuthCore
internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import Networking
internal import RaftCore
internal import SchemaFormat

// Requests over plain HTTP.
//
// > Source: wire.md §13; `server/embed/serve.go` and `server/etcdserver/api/etcdhttp`, in etcd.
extension ClientAPI {
  /// Answers a request that is not gRPC.
  func answerHTTP(_ exchange: HTTPExchange, at listener: ClientListener) {
    let request = exchange.request
    guard exchange.peer.isSecure || isTrusted(host: request.authority) else {
      let text = "the host \(request.authority) is not trusted: add it to --host-whitelist\n"
      return answer(exchange, 421, text)
    }
    if request.method == "OPTIONS" {
      exchange.respond(200, crossOriginFields(exchange))
      return exchange.finish()
    }
    switch request.path {
    case "/health": health(exchange)
    case "/metrics":
      get(exchange, type: "text/plain; version=0.0.4; charset=utf-8") { metricsText() }
    case "/debug/vars" where listener.content != .metrics:
      get(exchange, type: "application/json; charset=utf-8") { variables }
    case "/version" where listener.content != .metrics:
      get(exchange, type: "application/json") { runner.member.versions }
    case _ where request.path.hasPrefix("/livez") || request.path.hasPrefix("/readyz"):
      probe(exchange)
    case _ where request.path.hasPrefix("/v2/") && listener.content != .metrics && serveV2 != nil:
      serveV2?(exchange, crossOriginFields(exchange))
    case _
    where request.path.hasPrefix("/v3") && listener.content != .metrics && options.hasGateway:
      // Browsers do not apply CORS to WebSockets.
      let isAllowed = request["origin"] == nil || !crossOriginFields(exchange).isEmpty
      answerJSON(isAllowed ? WebSocket.accept(exchange) ?? exchange : exchange)
    default: answer(exchange, 404, "404 page not found\n")
    }
  }

  private func get(_ exchange: HTTPExchange, type: String, _ body: () -> [UInt8]) {
    guard allowsGet(exchange) else { return }
    answer(exchange, 200, type: type, body())
  }

  /// Refuses every method but GET.
  func allowsGet(_ exchange: HTTPExchange) -> Bool {
    if exchange.request.method == "GET" { return true }
    let allowed = HTTPField("allow", "GET")
    answer(exchange, 405, "Method Not Allowed\n", [allowed])
    return false
  }

  /// Sends a text as the response.
  func answer(
    _ exchange: HTTPExchange,
    _ status: Int,
    _ text: String,
    _ fields: [HTTPField] = []
  ) {
    let isPlain = [HTTPField("x-content-type-options", "nosniff")]
    let type = "text/plain; charset=utf-8"
    answer(exchange, status, type: type, Array(text.utf8), isPlain + fields)
  }

  /// Sends a whole answer.
  func answer(
    _ exchange: HTTPExchange,
    _ status: Int,
    type: String,
    _ body: [UInt8],
    _ fields: [HTTPField] = []
  ) {
    exchange.respond(
      status,
      crossOriginFields(exchange) + [HTTPField("content-type", type)] + fields
    )
    exchange.write(body)
    exchange.finish()
  }

  // MARK: Browsers

  /// The header fields that allow a web page of another origin to read the response (CORS).
  func crossOriginFields(_ exchange: HTTPExchange) -> [HTTPField] {
    let origin = options.origins.contains("*") ? "*" : exchange.request["origin"] ?? ""
    guard origin == "*" || options.origins.contains(origin) else { return [] }
    return [
      HTTPField("access-control-allow-headers", "accept, content-type, authorization"),
      HTTPField("access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE"),
      HTTPField("access-control-allow-origin", origin),
    ]
  }

  /// Whether requests may use this host name, which protects browsers from DNS rebinding.
  private func isTrusted(host authority: String) -> Bool {
    if options.hosts.contains("*") { return true }
    let end = authority.lastIndex { $0 == ":" || $0 == "]" }
    let name = end.map { authority[$0] == ":" ? authority[..<$0] : authority[...$0] }
    return options.hosts.contains(name.map { String($0) } ?? authority)
  }

  // MARK: JSON

  private func answerJSON(_ exchange: HTTPExchange) {
    var path = exchange.request.path
    if path.hasPrefix("/v3beta/") { path = "/v3/" + path.dropFirst("/v3beta/".count) }
    guard let method = Method.byJSONPath[path], method.isServed(at: path, release) else {
      return refuseJSON(exchange, RPCError(.notFound, "Not Found"), 404)
    }
    guard exchange.request.method == "POST" else {
      return refuseJSON(exchange, RPCError(.unimplemented, "Method Not Allowed"), 405)
    }
    if options.usesCertificateNames, runner.member.machine.auth.isEnabled,
      exchange.peer.certificate?.commonName.isEmpty == false
    {
      let text =
        "CommonName of client sending a request against gateway will be ignored and not used "
        + "as expected"
      return answer(exchange, 400, text + "\n")
    }
    gateway.open(GatewayCall(self, method, exchange))
  }

  /// Responds with an error to a request for an unknown method; up to 3.5 as plain text.
  private func refuseJSON(_ exchange: HTTPExchange, _ error: RPCError, _ status: Int) {
    guard release.minor >= 6 else { return answer(exchange, status, error.message + "\n") }
    answer(exchange, error.httpStatus(release), type: "application/json", error.json(release))
  }

  // MARK: Variables

  /// What `/debug/vars` shows.
  private var variables: [UInt8] {
    let raft = runner.member.summary
    var writer = JSONWriter()
    writer.beginObject()
    writer.strings("cmdline", CommandLine.arguments)
    writer.key("raft.status")
    writer.beginObject()
    writer.field("id", String(runner.member.id, radix: 16))
    writer.field("term", raft.term)
    writer.field("commit", raft.committed)
    writer.field("lead", String(runner.member.leader, radix: 16))
    writer.endObject()
    writer.endObject()
    return writer.bytes
  }
}

extension Method {
  /// Whether a release has the method, and serves it at a path of the gateway.
  ///
  /// > Source: wire.md §1.
  fileprivate func isServed(at path: String, _ release: SemanticVersion) -> Bool {
    guard path == "/v3/maintenance/hashkv" else { return since <= release.minor }
    return release >= SemanticVersion(major: 3, minor: 5, patch: 10)
  }
}
