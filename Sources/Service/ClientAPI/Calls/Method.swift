internal import ByteCoding
internal import GRPCFormat
internal import ProtoWire

/// A method of a service, whether it is called over gRPC or as JSON.
struct Method: Sendable {
  /// Answers a call with one request.
  typealias Serve =
    @Sendable (ClientAPI, Call, [UInt8], Range<Int>) throws(ProtoError) -> Void
  /// Begins to answer a call whose requests or responses are streams.
  typealias Open = @Sendable (ClientAPI, Call) -> any StreamHandler

  /// How a call is answered.
  enum Kind: Sendable {
    /// One request, one response.
    case unary(Serve)
    /// One request, any number of responses.
    case serverStream(Open)
    /// Any number of both.
    case bidirectionalStream(Open)
  }

  /// Full name of the service, such as `etcdserverpb.KV`.
  var service = ""
  /// Position in ``all``.
  var number = 0
  /// Name of the method, such as `Range`.
  let name: String
  /// Paths of the JSON gateway.
  let jsonPaths: [String]
  /// Minor version of the first release 3.x that has the method.
  var since = 0
  /// Whether a learner answers it.
  var allowsLearner = false
  let request: any ProtoMessage.Type
  let response: any ProtoMessage.Type
  let kind: Kind

  /// Path of the method in gRPC.
  var path: String { "/\(service)/\(name)" }

  /// Describes a method with one request and one response.
  static func unary<Request: ProtoMessage, Response: ProtoMessage>(
    _ name: String,
    _ jsonPaths: String...,
    since: Int = 0,
    allowsLearner: Bool = false,
    serve: @escaping @Sendable (ClientAPI, Request, Reply<Response>) -> Void
  ) -> Self {
    let kind = Kind.unary { (api, call, bytes, range) throws(ProtoError) in
      serve(api, try Request(decoding: bytes, range), Reply(call: call))
    }
    return Self(
      name: name,
      jsonPaths: jsonPaths,
      since: since,
      allowsLearner: allowsLearner,
      request: Request.self,
      response: Response.self,
      kind: kind
    )
  }

  /// Describes a method whose responses, and perhaps requests, are streams.
  static func stream<Handler: StreamHandler>(
    _ name: String,
    _ jsonPaths: String...,
    of response: any ProtoMessage.Type,
    isBidirectional: Bool = false,
    since: Int = 0,
    allowsLearner: Bool = false,
    open: @escaping @Sendable (ClientAPI, Call) -> Handler
  ) -> Self {
    let erased: Open = { open($0, $1) }
    return Self(
      name: name,
      jsonPaths: jsonPaths,
      since: since,
      allowsLearner: allowsLearner,
      request: Handler.Request.self,
      response: response,
      kind: isBidirectional ? .bidirectionalStream(erased) : .serverStream(erased)
    )
  }
}

/// Answers one call whose requests or responses are streams.
protocol StreamHandler<Request>: AnyObject, SendableMetatype {
  /// Type of the requests.
  associatedtype Request: ProtoMessage
  /// A request arrived.
  func received(_ request: Request)
  /// No more requests will come.
  func ended()
  /// All responses have left, and more can be sent.
  func drained()
  /// The call is over; nothing can be sent any more.
  func closed()
}

extension StreamHandler {
  func ended() {}
  func drained() {}

  /// Decodes a request and handles it.
  func receive(_ bytes: [UInt8], _ range: Range<Int>) throws(ProtoError) {
    received(try Request(decoding: bytes, range))
  }
}

extension ProtoMessage {
  /// Decodes a message that lies in a range of some bytes.
  fileprivate init(decoding bytes: [UInt8], _ range: Range<Int>) throws(ProtoError) {
    self.init()
    // A request is nested one level deeper in its log entry, where it must be readable, too.
    var reader = ProtoReader(range: range, depth: 1)
    try merge(&reader, bytes.rawSpan)
  }
}

/// Sends the response to a unary call.
struct Reply<Response: ProtoMessage> {
  let call: Call

  /// Sends the response and ends the call.
  func send(_ response: Response) {
    call.send(response)
    call.end()
  }

  /// Ends the call with an error.
  func fail(_ error: RPCError) { call.end(error) }
}
