internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import Networking

/// The calls of gRPC on one HTTP/2 connection.
///
/// > Source: `doc/PROTOCOL-HTTP2.md`, in grpc/grpc.
final class SocketChannel: RPCChannel {
  private(set) var connection: HTTP2ClientConnection?
  private let responseByteCountMax: Int
  private var changed: ((ChannelChange) -> Void)?
  /// Number of open calls without a time limit, such as watches.
  fileprivate var lastingCount = 0

  init(_ network: SocketNetwork, _ endpoint: String, _ changed: @escaping (ChannelChange) -> Void) {
    (responseByteCountMax, self.changed) = (network.options.responseByteCountMax, changed)
    do throws(NetworkError) {
      connection = network.http.connect(to: try network.options.address(of: endpoint)) {
        switch $0 {
        case .ready: self.changed?(.ready)
        case .draining: self.changed.take()?(.lost("\(endpoint) takes no more calls"))
        case .closed(let error):
          network.channels[ObjectIdentifier(self)] = nil
          self.changed.take()?(.lost("\(error)"))
        }
      }
      network.channels[ObjectIdentifier(self)] = self
    } catch {
      network.loop.post { changed(.lost("\(error)")) }
    }
  }

  func open(_ head: CallHead, _ receive: @escaping (StreamEvent) -> Void) -> any RPCStream {
    var fields = [HTTPField("content-type", "application/grpc"), HTTPField("te", "trailers")]
    if let token = head.token { fields.append(HTTPField("token", token)) }
    if head.requiresLeader { fields.append(HTTPField("hasleader", "true")) }
    if let limit = head.timeoutMilliseconds {
      fields.append(HTTPField("grpc-timeout", RPCTimeout.text(milliseconds: limit)))
    }
    let stream = SocketStream(MessageReader(byteCountMax: responseByteCountMax), receive)
    stream.request = connection?.post(head.path, fields, stream)
    if head.timeoutMilliseconds == nil, let connection {
      stream.lastingOn = self
      lastingCount += 1
      // Watches must not take all streams that the server allows: later calls get a new connection.
      if 2 * lastingCount >= connection.requestCountMax { drain() }
    }
    return stream
  }

  func drain() { connection?.drain() }
}

/// One call.
private final class SocketStream: RPCStream, HTTP2ResponseHandler {
  var request: HTTP2Request?
  /// The channel that counts this call among its lasting ones.
  var lastingOn: SocketChannel?
  private var reader: MessageReader
  private var receive: ((StreamEvent) -> Void)?
  /// How the call ends; nil once the server has reported success.
  private var error: RPCError? = RPCError(.internal, "the server sent no status")

  init(_ reader: MessageReader, _ receive: @escaping (StreamEvent) -> Void) {
    (self.reader, self.receive) = (reader, receive)
  }

  var unsentByteCount: Int { request?.unsentByteCount ?? 0 }
  func send(_ message: [UInt8]) { request?.write(message.framed) }
  func finish() { request?.finish() }
  func setPaused(_ isPaused: Bool) { isPaused ? request?.pause() : request?.resume() }

  func cancel() {
    receive = nil
    request.take()?.cancel()
    lastingOn.take()?.lastingCount -= 1
  }

  func received(fields: [HTTPField]) {
    if let status = fields["grpc-status"] {
      guard status != "0" else { return error = nil }
      let message = String(percentEncoded: fields["grpc-message"] ?? "")
      error = RPCError(Int(status).flatMap(StatusCode.init) ?? .unknown, message)
    } else if let status = fields[":status"], status != "200" {
      let code: StatusCode =
        ["429", "502", "503", "504"].contains(status) ? .unavailable : .unknown
      end(.ended(RPCError(code, "the server answered with HTTP status \(status)")))
    }
  }

  func received(_ bytes: [UInt8]) {
    reader.append(bytes)
    do throws(RPCError) {
      while let receive, let range = try reader.next() {
        receive(.message(Array(reader.bytes[range])))
      }
    } catch {
      end(.ended(error))
    }
  }

  func ended(_ how: HTTP2Request.End) {
    switch how {
    case .complete where error == nil && reader.isInsideMessage:
      end(.ended(RPCError(.internal, "unexpected EOF")))
    case .complete: end(.ended(error))
    case .refused: end(.refused)
    case .failed(let reason): end(.ended(RPCError(.unavailable, "\(reason)")))
    }
  }

  private func end(_ event: StreamEvent) {
    let last = receive
    cancel()
    last?(event)
  }
}
