internal import Networking

/// The whole response to a request; status 0 if there is none or it is too long.
struct PeerResponse {
  var status = 0
  var fields: [HTTPField] = []
  var body: [UInt8] = []
}

/// Collects the answer to a request.
final class ReplyCollector: HTTPResponseHandler {
  /// Longest answer that is read, in bytes.
  private static let byteCountMax = 64 << 20

  private var reply = PeerResponse()
  private var isTooLong = false
  private let done: (PeerResponse) -> Void

  init(_ done: @escaping (PeerResponse) -> Void) { self.done = done }

  func responded(_ status: Int, _ fields: [HTTPField]) {
    (reply.status, reply.fields) = (status, fields)
  }

  func received(_ bytes: [UInt8]) {
    isTooLong = isTooLong || reply.body.count + bytes.count > Self.byteCountMax
    if !isTooLong { reply.body += bytes }
  }

  func ended(_ error: NetworkError?) { done(error == nil && !isTooLong ? reply : PeerResponse()) }
}
