internal import EtcdMember
internal import EtcdMessages
package import GRPCFormat
package import Networking
internal import ProtoWire

/// A call over gRPC.
///
/// > Source: `doc/PROTOCOL-HTTP2.md`, in grpc/grpc.
final class GRPCCall: Call, HTTPExchangeHandler {
  private var reader: MessageReader

  init(_ api: ClientAPI, _ method: Method, _ exchange: HTTPExchange) {
    reader = MessageReader(for: exchange.request, byteCountMax: api.requestByteCountMax)
    super.init(api, method, CallContext(exchange, api), exchange)
  }

  // MARK: Requests

  func received(_ bytes: [UInt8]) {
    guard isOpen else { return }
    api.callCounts.receivedByteCount += UInt64(bytes.count)
    reader.append(bytes)
    do throws(RPCError) {
      while isOpen, let range = try reader.next() { receive(reader.bytes, range) }
    } catch {
      end(error)
    }
  }

  func ended() {
    if reader.isInsideMessage { return end(RPCError(.internal, "unexpected EOF")) }
    requestsEnded()
  }

  func cancelled() { lost() }

  // MARK: Responses

  override class func encode(_ response: some ProtoMessage, isInStream: Bool) -> [UInt8] {
    response.framed
  }

  override func write(shared response: WatchResponse) {
    if response == api.lastBroadcast.response { return write(encoded: api.lastBroadcast.frame) }
    let frame = response.framed
    if frame.count <= api.requestByteCountMax { api.lastBroadcast = (response, frame) }
    write(encoded: frame)
  }

  override func write(encoded frame: [UInt8]) {
    api.callCounts.sentByteCount += UInt64(frame.count)
    exchange.write(frame: frame)
  }

  override func finish(_ error: RPCError?) { exchange.finishCall(error) }
}

extension HTTPExchange {
  /// Whether the request is a call of gRPC.
  package var isCall: Bool {
    request.version == .http2 && request["content-type"]?.hasPrefix("application/grpc") == true
  }

  /// Sends a message that has its length prefix.
  package func write(frame: [UInt8]) {
    if !hasResponded { respond(200, Self.callFields) }
    write(frame)
  }

  /// Ends a call, successfully or with an error.
  package func finishCall(_ error: RPCError?) {
    let trailers = error?.trailers ?? Self.success
    if hasResponded { return finish(trailers) }
    respond(200, Self.callFields + trailers)
    finish()
  }

  private static let callFields = [HTTPField("content-type", "application/grpc")]
  private static let success = [HTTPField("grpc-status", "0")]
}

extension RPCError {
  /// The trailers `grpc-status` and `grpc-message`.
  var trailers: [HTTPField] {
    [
      HTTPField("grpc-status", String(code.rawValue)),
      HTTPField("grpc-message", message.percentEncoded),
    ]
  }
}
