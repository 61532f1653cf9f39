/// The whole response to a request; status 0 if there is none or it is too long.
package struct HTTPReply {
  /// The status code.
  package var status = 0
  /// The header fields.
  package var fields: [HTTPField] = []
  /// The body.
  package var body: [UInt8] = []

  /// Creates the value for a missing response.
  package init() {}
}

/// Collects the answer to a request.
package final class ReplyCollector: HTTPResponseHandler {
  /// Longest answer that is read, in bytes.
  private static let byteCountMax = 64 << 20

  private var reply = HTTPReply()
  private var isTooLong = false
  private let done: (HTTPReply) -> Void

  /// Creates a collector that calls `done` once.
  package init(_ done: @escaping (HTTPReply) -> Void) { self.done = done }

  package func responded(_ status: Int, _ fields: [HTTPField]) {
    (reply.status, reply.fields) = (status, fields)
  }

  package func received(_ bytes: [UInt8]) {
    isTooLong = isTooLong || reply.body.count + bytes.count > Self.byteCountMax
    if !isTooLong { reply.body += bytes }
  }

  package func ended(_ error: NetworkError?) {
    done(error == nil && !isTooLong ? reply : HTTPReply())
  }
}
