internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import Networking
internal import ProtoWire
internal import SystemIO

/// The metadata of a call.
struct CallContext {
  /// Who calls.
  var credentials = Credentials.none
  /// Whether the call fails while no leader is known.
  var requiresLeader = false
  /// Version of the API that the client was made for.
  var clientVersion = "unknown"
  /// Deadline of the call by the event loop's clock; nil without one.
  var deadline: Int64?
}

/// A call of a client: one request and response, or streams of them.
///
/// Subclasses implement the transport: gRPC or JSON. After the end of the call, all methods do
/// nothing, because the member may answer when the client is gone.
class Call {
  let api: ClientAPI
  let method: Method
  let context: CallContext
  let exchange: HTTPExchange
  /// Position among the open calls.
  var position = 0
  /// Whether the call can still be answered.
  private(set) var isOpen = false
  /// Called when the call ends, with or without an error.
  var onClose: (() -> Void)?
  /// The last request to the member; it is canceled if the call ends with an error.
  var memberCall: CallID?
  private var stream: (any StreamHandler)?
  private var hasRequest = false
  /// When the call began, by the event loop's clock.
  private var start: Int64 = 0
  /// Runs since the call began, if calls are measured.
  private var watch: Stopwatch?

  init(_ api: ClientAPI, _ method: Method, _ context: CallContext, _ exchange: HTTPExchange) {
    (self.api, self.method, self.context, self.exchange) = (api, method, context, exchange)
  }

  // MARK: For the transport

  /// Begins the call, or ends it with an error if the member cannot answer it now.
  final func open() {
    isOpen = true
    start = api.loop.now
    if api.options.measuresCalls { watch = Stopwatch() }
    api.calls.add(self)
    api.callCounts.started(self)
    if let refusal = api.refusal(of: self) { return end(refusal) }
    switch method.kind {
    case .unary: break
    case .serverStream(let open), .bidirectionalStream(let open): stream = open(api, self)
    }
  }

  /// Handles an encoded request.
  final func receive(_ bytes: [UInt8], _ range: Range<Int>) {
    guard isOpen else { return }
    api.callCounts.received(method)
    do throws(ProtoError) {
      switch method.kind {
      case .unary(let serve):
        if !takeOnlyRequest() { return }
        try serve(api, self, bytes, range)
      case .serverStream:
        if !takeOnlyRequest() { return }
        try stream?.receive(bytes, range)
      case .bidirectionalStream: try stream?.receive(bytes, range)
      }
    } catch {
      end(RPCError(.internal, "grpc: error unmarshalling request: \(error)"))
    }
  }

  /// Ends the call if there was more than one request where one is expected.
  private func takeOnlyRequest() -> Bool {
    if hasRequest { end(RPCError(.internal, "grpc: more than one request for \(method.path)")) }
    hasRequest = true
    return isOpen
  }

  /// Notes that no more requests will come.
  final func requestsEnded() {
    guard isOpen else { return }
    switch method.kind {
    case .unary, .serverStream:
      if !hasRequest { end(RPCError(.internal, "grpc: no request for \(method.path)")) }
    case .bidirectionalStream: stream?.ended()
    }
  }

  /// Notes that all responses were sent.
  final func drained() { stream?.drained() }

  /// Notes that the client canceled the call or disconnected.
  final func lost() { close(.canceled) }

  // MARK: For the services

  /// Sends a response.
  final func send(_ response: some ProtoMessage) {
    guard isOpen else { return }
    api.callCounts.sent(method)
    write(encoded: Self.encode(response, isInStream: method.isStream))
  }

  /// Encodes large responses on another thread, sends them, and calls `done` if the call is open.
  ///
  /// Nothing else may be sent meanwhile.
  final func sendLarge(_ responses: [some ProtoMessage], done: @escaping () -> Void) {
    guard isOpen else { return }
    let (transport, isInStream) = (Self.self, method.isStream)
    api.runner.readers.run {
      responses.map { transport.encode($0, isInStream: isInStream) }
    } done: { [self] encodings in
      guard isOpen else { return }
      for bytes in encodings {
        api.callCounts.sent(method)
        write(encoded: bytes)
      }
      done()
    }
  }

  /// Sends a response that many other calls may get, too.
  final func broadcast(_ response: WatchResponse) {
    guard isOpen else { return }
    api.callCounts.sent(method)
    write(shared: response)
  }

  /// Ends the call: successfully, or with an error.
  final func end(_ error: RPCError? = nil) {
    guard isOpen else { return }
    close(error)
    finish(error)
  }

  private func close(_ error: RPCError?) {
    guard isOpen else { return }
    isOpen = false
    api.calls.remove(self)
    if error != nil, let memberCall { api.runner.cancel(memberCall) }
    api.callCounts.ended(method, error?.code)
    if let watch { api.callCounts.measured(method, seconds: watch.seconds) }
    let milliseconds = api.loop.now - start
    if !method.isStream, milliseconds >= api.options.slowMilliseconds {
      api.log(
        .warn,
        "request stats",
        [
          "time spent": .milliseconds(milliseconds), "remote": .string(exchange.peer.address),
          "response type": .string(method.path),
        ]
      )
    }
    stream?.closed()
    stream = nil
    onClose?()
    onClose = nil
    closed()
  }

  /// Whether the client reads slowly; a stream should pause until ``StreamHandler/drained()``.
  final var isCongested: Bool { exchange.unsentByteCount >= Self.unsentByteCountMax }

  /// Whether the service has paused the requests.
  private(set) final var isPaused = false

  /// Takes no more requests until ``resumeRequests()``.
  final func pauseRequests() {
    isPaused = true
    exchange.pause()
  }

  /// Takes requests again.
  final func resumeRequests() {
    isPaused = false
    exchange.resume()
  }

  /// Number of bytes of responses that may wait to be sent before a stream pauses.
  private static var unsentByteCountMax: Int { 256 << 10 }

  /// Size above which a response is encoded on another thread.
  static var largeByteCount: Int { 2 << 20 }

  // MARK: Transport

  /// Encodes a response, on any thread.
  class func encode(_ response: some ProtoMessage, isInStream: Bool) -> [UInt8] { [] }
  /// Writes a response.
  func write(encoded bytes: [UInt8]) {}
  /// Writes a response whose encoding is worth keeping.
  func write(shared response: WatchResponse) {
    write(encoded: Self.encode(response, isInStream: true))
  }
  /// Writes the status.
  func finish(_ error: RPCError?) {}
  /// Called once when the call is over, before the status is written.
  func closed() {}
}

/// The calls that are being answered.
struct OpenCalls {
  /// The calls, in no order.
  private(set) var all: [Call] = []

  mutating func add(_ call: Call) {
    call.position = all.count
    all.append(call)
  }

  mutating func remove(_ call: Call) {
    let last = all.removeLast()
    guard last !== call else { return }
    all[call.position] = last
    last.position = call.position
  }
}
