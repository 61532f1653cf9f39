internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import Networking
internal import ProtoWire
internal import SchemaFormat

/// A call through the JSON gateway.
///
/// > Source: wire.md §13, gRPC gateway.
final class GatewayCall: Call, HTTPExchangeHandler {
  private var requests = JSONSplitter()
  /// The response to a unary call.
  private var response: [UInt8]?
  private var hasBegun = false

  init(_ api: ClientAPI, _ method: Method, _ exchange: HTTPExchange) {
    var context = CallContext(exchange, api)
    context.credentials.commonName = nil
    super.init(api, method, context, exchange)
  }

  // MARK: Requests

  func received(_ bytes: [UInt8]) {
    guard isOpen else { return }
    requests.append(bytes)
    if method.isBidirectional { while isOpen, let request = requests.next() { receive(request) } }
    // Base64 makes bytes longer by a third.
    let byteCountMax = 2 * api.requestByteCountMax
    if requests.count > byteCountMax {
      end(.tooLarge(byteCount: requests.count, byteCountMax: byteCountMax))
    }
  }

  func ended() {
    guard isOpen else { return }
    if method.isBidirectional {
      if let rest = requests.takeRest() { receive(rest) }
    } else {
      // What follows the first object is ignored.
      receive(requests.next() ?? requests.takeRest() ?? Array("{}".utf8))
    }
    requestsEnded()
  }

  private func receive(_ json: [UInt8]) {
    do throws(RPCError) {
      let message = try MessageJSON.ofMethods.read(json, as: method.request)
      guard message.count <= api.requestByteCountMax else {
        throw .tooLarge(byteCount: message.count, byteCountMax: api.requestByteCountMax)
      }
      receive(message, message.indices)
    } catch {
      // In etcd, the gateway refuses the text itself; errors of streams have no code then.
      end(method.isStream ? RPCError(.unknown, error.message) : error)
    }
  }

  func cancelled() {
    if isOpen { lost() } else { api.gateway.forget(self) }
  }

  override func closed() { api.gateway.ended() }

  // MARK: Responses

  private var fields: [HTTPField] {
    api.crossOriginFields(exchange) + [HTTPField("content-type", "application/json")]
  }

  override class func encode(_ response: some ProtoMessage, isInStream: Bool) -> [UInt8] {
    var writer = JSONWriter()
    guard isInStream else {
      MessageJSON.ofMethods.write(response, to: &writer)
      return writer.bytes
    }
    writer.beginObject()
    writer.key("result")
    MessageJSON.ofMethods.write(response, to: &writer)
    writer.endObject()
    return writer.bytes + [UInt8(ascii: "\n")]
  }

  override func write(encoded bytes: [UInt8]) {
    guard method.isStream else { return response = bytes }
    begin()
    exchange.write(bytes)
  }

  private func begin() {
    if hasBegun { return }
    hasBegun = true
    let origin = HTTPField("grpc-metadata-content-type", "application/grpc")
    exchange.respond(200, fields + [origin])
  }

  override func finish(_ error: RPCError?) {
    if let error {
      if !hasBegun { exchange.respond(error.httpStatus(api.release), fields) }
      exchange.write(error.json(api.release, isInStream: hasBegun))
    } else {
      begin()
      if let response { exchange.write(response) }
    }
    exchange.finish()
  }
}

extension RPCError {
  /// The HTTP status for the code.
  ///
  /// > Source: wire.md §2, Status codes.
  func httpStatus(_ release: SemanticVersion) -> Int {
    switch code {
    case .canceled: release.minor >= 6 ? 499 : 408
    case .unknown, .internal, .dataLoss: 500
    case .invalidArgument, .outOfRange: 400
    case .failedPrecondition: release.minor >= 5 ? 400 : 412
    case .deadlineExceeded: 504
    case .notFound: 404
    case .permissionDenied: 403
    case .resourceExhausted: 429
    case .unimplemented: 501
    case .unavailable: 503
    case .unauthenticated: 401
    }
  }

  /// The error as the JSON gateway of a release sends it.
  ///
  /// - Parameters:
  ///   - release: The emulated release.
  ///   - isInStream: Whether it follows responses.
  /// - Returns: The text, with a line break if it is in a stream.
  func json(_ release: SemanticVersion, isInStream: Bool = false) -> [UInt8] {
    var writer = JSONWriter()
    writer.beginObject()
    if isInStream {
      writer.key("error")
      writer.beginObject()
    }
    if release.minor >= 6 {
      writer.field("code", code.rawValue)
      writer.field("message", message)
      writer.key("details")
      writer.beginArray()
      writer.endArray()
    } else if isInStream {
      let status = httpStatus(release)
      writer.field("grpc_code", code.rawValue)
      writer.field("http_code", status)
      writer.field("message", message)
      writer.field("http_status", HTTPStatus.reason(status))
    } else {
      writer.field("error", message)
      if release.minor == 4 { writer.field("message", message) }
      writer.field("code", code.rawValue)
      if release.minor > 4 { writer.field("message", message) }
    }
    if isInStream { writer.endObject() }
    writer.endObject()
    return writer.bytes + (isInStream ? [UInt8(ascii: "\n")] : [])
  }
}

/// Limits the number of concurrent JSON calls; the others wait.
///
/// In etcd all of them share one HTTP/2 connection to the member, and thus its limit of streams.
///
/// > Source: drop-in.md §7.
final class GatewayQueue {
  private let openCountMax: Int
  private var openCount = 0
  private var waiting: [GatewayCall] = []
  private var isOpening = false

  init(openCountMax: Int) { self.openCountMax = openCountMax }

  /// Begins a call, or queues it while there are too many.
  func open(_ call: GatewayCall) {
    guard waiting.count < Self.waitingCountMax else {
      return call.finish(RPCError(ClientError.tooManyRequests, call.api.release))
    }
    call.exchange.handler = call
    guard openCount < openCountMax else {
      call.exchange.pause()
      return waiting.append(call)
    }
    openCount += 1
    call.open()
  }

  private static var waitingCountMax: Int { 10_000 }

  /// Notes the end of a call, and begins the next ones.
  func ended() {
    openCount -= 1
    // A call may end while it is opened; a recursion would be as deep as the queue is long.
    guard !isOpening else { return }
    isOpening = true
    defer { isOpening = false }
    while openCount < openCountMax, !waiting.isEmpty {
      let next = waiting.removeFirst()
      openCount += 1
      next.open()
      if !next.isPaused { next.exchange.resume() }
    }
  }

  /// Removes a call from the queue, because its client disconnected.
  func forget(_ call: GatewayCall) { waiting.removeAll { $0 === call } }
}
