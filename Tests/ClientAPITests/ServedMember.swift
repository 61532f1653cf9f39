import AuthCore
import ByteCoding
import ClientAPI
import ClusterState
import Environment
import EtcdMember
import EtcdMessages
import GRPCFormat
import MemberDriver
import MemberRunning
import ProtoWire
import SchemaFormat
import Testing

@testable import Networking

/// The only member of a cluster, in memory, with all that its clients see.
///
/// Its event loop runs while a test waits for something, on the test's thread.
final class ServedMember {
  let loop: EventLoop
  let runner: MemberRunner
  let api: ClientAPI
  let files = InMemoryFileSystem()

  init(
    _ options: ClientAPIOptions = ClientAPIOptions(),
    release: String = "3.5.30",
    _ change: (inout MemberOptions) -> Void = { _ in }
  ) throws {
    loop = try EventLoop()
    try files.createDirectory("data")
    let cluster = try InitialCluster(parsing: "default=http://127.0.0.1:2380")
    let version = try #require(SemanticVersion(release))
    let settings = MemberOptions(.found(cluster)) {
      $0.release = version
      $0.heartbeatMilliseconds = 5
      // A timed commit would keep requests waiting at moments that no test can foresee.
      $0.commitMilliseconds = 3_600_000
      $0.clientURLs = ["http://127.0.0.1:2379"]
      $0.hasher = PlainHasher()
      change(&$0)
    }
    runner = try MemberRunner(on: loop, in: files, "data", settings)
    api = ClientAPI(on: loop, runner, options)
    let runner = runner
    try wait { runner.member.isPublished }
  }

  /// Runs the loop until a condition holds.
  func wait(_ condition: @escaping () -> Bool) throws {
    guard !condition() else { return }
    let deadline = loop.now + 10_000
    func lookLater() {
      loop.after(milliseconds: 1) { [loop] in
        condition() || loop.now > deadline ? loop.stop() : lookLater()
      }
    }
    lookLater()
    loop.run()
    try #require(condition(), "nothing happened for 10 seconds")
  }

  /// Begins a call over gRPC.
  func open(_ path: String, _ fields: [HTTPField] = []) -> TestCall {
    let fields = [HTTPField("content-type", "application/grpc")] + fields
    return TestCall(api, HTTPRequest("POST", path, fields: fields, version: .http2))
  }

  /// Calls a method with one request and one response.
  func call<Response: ProtoMessage>(
    _ path: String,
    _ request: some ProtoMessage,
    _ fields: [HTTPField] = []
  ) throws -> Response {
    let call = open("/" + path, fields)
    call.send(request)
    call.end()
    try wait { call.isFinished }
    if let error = call.error { throw error }
    let responses: [Response] = try call.responses()
    return try #require(responses.count == 1 ? responses.first : nil)
  }

  /// Calls a method that fails, and returns its error.
  func error(
    _ path: String,
    _ request: some ProtoMessage,
    _ fields: [HTTPField] = []
  ) throws -> RPCError {
    do {
      let response: RangeResponse = try call(path, request, fields)
      Issue.record("an answer instead of an error: \(response)")
      return RPCError(.unknown, "")
    } catch let error as RPCError {
      return error
    }
  }

  func put(_ key: String, _ value: String, lease: Int64 = 0) throws {
    let put = PutRequest.with {
      ($0.key, $0.value, $0.lease) = (Array(key.utf8), Array(value.utf8), lease)
    }
    let _: PutResponse = try call("etcdserverpb.KV/Put", put)
  }

  /// Turns authentication on; the password of `root` is `p`.
  func enableAuth() throws {
    let service = "etcdserverpb.Auth/"
    let add = AuthUserAddRequest.with { ($0.name, $0.password) = ("root", "p") }
    let _: AuthUserAddResponse = try call(service + "UserAdd", add)
    let grant = AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("root", "root") }
    let _: AuthUserGrantRoleResponse = try call(service + "UserGrantRole", grant)
    let _: AuthEnableResponse = try call(service + "AuthEnable", AuthEnableRequest())
  }

  func get(_ key: String) throws -> String? {
    let response: RangeResponse = try call(
      "etcdserverpb.KV/Range",
      RangeRequest.with { $0.key = Array(key.utf8) }
    )
    return response.kvs.first.map { String(decoding: $0.value, as: UTF8.self) }
  }
}

/// A request to the server, without a connection.
final class TestCall: HTTPExchangeCarrier {
  private var exchange: HTTPExchange?
  private(set) var body: [UInt8] = []
  /// Whether the connection takes what the server writes.
  var isReading = true
  private(set) var isPaused = false

  init(
    _ api: ClientAPI,
    _ request: HTTPRequest,
    at listener: ClientListener = ClientListener(),
    from peer: PeerIdentity = PeerIdentity(address: "127.0.0.1:1")
  ) {
    let exchange = HTTPExchange(request, peer, self)
    self.exchange = exchange
    api.handle(exchange, at: listener)
  }

  // MARK: The client

  func send(_ message: some ProtoMessage) { send(frame(message.encoded(as: .google))) }

  func send(_ bytes: [UInt8]) { exchange?.receive(bytes) }

  func end() { exchange?.receiveEnd() }

  func cancel() { exchange?.close(isComplete: false) }

  var status: Int? { exchange?.response.head?.status }
  var fields: [HTTPField] { exchange?.response.head?.fields ?? [] }
  var text: String { String(decoding: body, as: UTF8.self) }
  var unsentByteCount: Int { exchange?.unsentByteCount ?? 0 }
  var isFinished: Bool { exchange?.response.isFinished ?? true }

  /// The error that the end of the response tells; nil if it tells success.
  var error: RPCError? {
    guard let response = exchange?.response, response.isFinished else { return nil }
    let end = response.trailers + fields
    guard let code = end["grpc-status"].flatMap({ Int($0) }) else {
      return RPCError(.unknown, "no status")
    }
    return StatusCode(rawValue: code).map { RPCError($0, end["grpc-message"] ?? "") }
  }

  /// The responses so far.
  func responses<Response: ProtoMessage>() throws -> [Response] {
    var responses: [Response] = []
    var start = 0
    while start < body.count {
      let length = body[(start + 1)..<(start + 5)].reduce(0) { $0 << 8 | Int($1) }
      let message = Array(body[(start + 5)..<(start + 5 + length)])
      responses.append(try Response(decoding: message.rawSpan))
      start += 5 + length
    }
    return responses
  }

  // MARK: The connection

  func read() {
    guard let exchange, !exchange.response.body.isEmpty else { return }
    body.append(exchange.response.body.span)
    exchange.response.body.removeAll()
    exchange.handler?.drained()
  }

  func produced(_ exchange: HTTPExchange) { if isReading { read() } }
  func pausedOrResumed(_ exchange: HTTPExchange) { isPaused = exchange.isPaused }
  func consumed(_ exchange: HTTPExchange, byteCount: Int) {}
  func cancel(_ exchange: HTTPExchange, _ code: HTTP2ErrorCode) {
    exchange.close(isComplete: false)
  }
}

/// Returns an encoded message behind its flag and length.
func frame(_ message: [UInt8]) -> [UInt8] {
  [0] + (0..<4).map { UInt8(truncatingIfNeeded: message.count >> (24 - 8 * $0)) } + message
}
