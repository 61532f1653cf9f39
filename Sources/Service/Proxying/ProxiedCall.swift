internal import ByteCoding
internal import ClientAPI
internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import Networking
internal import ProtoWire

/// A call of a client to the proxy; after its end, all methods do nothing.
final class ProxiedCall: HTTPExchangeHandler {
  /// Token, time limit and demand for a leader, to be passed on.
  let options: CallOptions
  var onRequest: (([UInt8]) -> Void)?
  var onLastRequest: (() -> Void)?
  /// Called when all responses have left.
  var onDrained: (() -> Void)?
  /// What the cluster does for this call; canceled at its end.
  var work: (any Cancellable)?
  private(set) var isOpen = true
  private let exchange: HTTPExchange
  private var reader: MessageReader
  private var cleanups: [() -> Void] = []

  init(_ exchange: HTTPExchange, requestByteCountMax: Int) {
    let request = exchange.request
    let limit = request["grpc-timeout"].flatMap(RPCTimeout.milliseconds)
    self.exchange = exchange
    reader = MessageReader(for: request, byteCountMax: requestByteCountMax)
    options = CallOptions(
      limit.map { .milliseconds($0) } ?? .unlimited,
      as: .token(request["token"] ?? request["authorization"]),
      requiresLeader: request["hasleader"] == "true"
    )
    exchange.handler = self
  }

  var path: String { exchange.request.path }

  /// Whether the client reads so slowly that nothing more should be sent until ``onDrained``.
  var isCongested: Bool { exchange.unsentByteCount >= 4 << 20 }

  /// Adds work for the end of the call.
  func onClose(_ cleanup: @escaping () -> Void) { cleanups.append(cleanup) }

  // MARK: Requests

  /// Decodes and handles each request.
  func receive<Request: ProtoMessage>(_ handle: @escaping (Request) -> Void) {
    onRequest = { [self] bytes in
      do throws(ProtoError) { handle(try Request(decoding: bytes.rawSpan)) } catch {
        end(RPCError(.internal, "grpc: error unmarshalling request: \(error)"))
      }
    }
  }

  /// Decodes and handles the only request.
  func receiveOne<Request: ProtoMessage>(_ handle: @escaping (Request) -> Void) {
    onLastRequest = { [self] in end(RPCError(.internal, "grpc: no request for \(path)")) }
    receive { [self] (request: Request) in
      (onRequest, onLastRequest) = (nil, nil)
      handle(request)
    }
  }

  /// Makes the client wait with further requests, or lets it go on.
  func setReading(_ reads: Bool) { reads ? exchange.resume() : exchange.pause() }

  func received(_ bytes: [UInt8]) {
    guard isOpen else { return }
    reader.append(bytes)
    do throws(RPCError) {
      while let range = try reader.next() { onRequest?(Array(reader.bytes[range])) }
    } catch {
      end(error)
    }
  }

  func ended() { onLastRequest?() }
  func drained() { onDrained?() }
  func cancelled() { close() }

  // MARK: Responses

  func send(_ message: [UInt8]) { if isOpen { exchange.write(frame: message.framed) } }
  func send(_ response: some ProtoMessage) { send(response.encoded(as: .google)) }

  func end(with result: Result<some ProtoMessage, CallFailure>) {
    switch result {
    case .success(let response):
      send(response)
      end(nil)
    case .failure(let failure): end(failure.error)
    }
  }

  func end(_ error: RPCError?) {
    if isOpen { exchange.finishCall(error) }
    close()
  }

  private func close() {
    (isOpen, onRequest, onLastRequest, onDrained) = (false, nil, nil, nil)
    work.take()?.cancel()
    while let cleanup = cleanups.popLast() { cleanup() }
  }
}

/// Ends the streams that require a leader when the cluster has none, or cannot be reached.
///
/// > Source: features.md GP-10.
final class LeaderMonitor {
  private let client: ClientCore
  private var calls: [ObjectIdentifier: ProxiedCall] = [:]
  private var isRunning = false

  /// Like a member, it waits for three checks in a row, so that an election ends no stream.
  private static let failureCountMax = 3

  init(_ client: ClientCore) { self.client = client }

  func add(_ call: ProxiedCall) {
    guard call.options.requiresLeader else { return }
    calls[ObjectIdentifier(call)] = call
    call.onClose { self.calls[ObjectIdentifier(call)] = nil }
    if !isRunning { check(afterFailures: 0) }
  }

  private func check(afterFailures count: Int) {
    if count == Self.failureCountMax { for call in calls.values { call.end(.noLeader) } }
    isRunning = !calls.isEmpty
    guard isRunning else { return }
    _ = client.network.after(milliseconds: 1_000) { [self] in
      client.call(MemberListRequest(), CallOptions(.milliseconds(1_000), requiresLeader: true)) {
        let isLost = if case .failure(let failure) = $0 { failure.isTemporary } else { false }
        self.check(afterFailures: isLost ? count + 1 : 0)
      }
    }
  }
}
