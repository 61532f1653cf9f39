/// Makes HTTP/2 connections to servers.
package final class HTTP2Client {
  /// Silence after which a server is pinged while requests are open; nil for never.
  package var pingMilliseconds: Int64?
  /// Time that the server has to answer a ping.
  package var pingAnswerMilliseconds: Int64 = 20_000

  let options: HTTPClientOptions
  let lookups: HostLookups
  /// Made for the first secure connection.
  private var credentials: TLSCredentials?

  /// Creates a client whose handlers are called on the loop's thread.
  ///
  /// - Throws: ``NetworkError/missingLibrary(name:package:)``
  package init(_ loop: EventLoop, _ options: HTTPClientOptions) throws(NetworkError) {
    try HTTP2Session.openLibrary()
    self.options = options
    lookups = HostLookups(loop)
  }

  /// Begins to connect; `changed` is never called before this returns.
  package func connect(
    to address: ServerAddress,
    _ changed: @escaping (HTTP2ClientConnection.Change) -> Void
  ) -> HTTP2ClientConnection {
    HTTP2ClientConnection(self, address, changed)
  }

  func beginTLS(with address: ServerAddress) throws(NetworkError) -> TLSSession {
    let credentials =
      if let credentials { credentials } else { try TLSCredentials(options.tls, isServer: false) }
    self.credentials = credentials
    let host = ServerAddress.host(in: address.authority)
    let session = try TLSSession(credentials.current(), host: host)
    session.offerHTTP2()
    return session
  }
}

/// Receives the response to a request over HTTP/2.
package protocol HTTP2ResponseHandler: AnyObject {
  /// The header fields arrived, with `:status`, or the trailers.
  func received(fields: [HTTPField])
  /// A piece of the body arrived.
  func received(_ bytes: [UInt8])
  /// The request is over. Nothing follows.
  func ended(_ end: HTTP2Request.End)
}

/// A request over HTTP/2 whose body is sent piece by piece.
///
/// After its end, all methods do nothing.
package final class HTTP2Request {
  /// How a request ends.
  package enum End {
    /// The whole response has arrived.
    case complete
    /// The server has not processed the request, so it can be sent again.
    case refused
    /// The stream or the connection broke.
    case failed(NetworkError)
  }

  var id: Int32 = 0
  var connection: HTTP2ClientConnection?
  var handler: (any HTTP2ResponseHandler)?
  var output = HTTPOutput()
  /// Whether all of the body so far was sent, and the library waits for more.
  var isWaiting = false
  /// Bytes that arrived during a pause; nil if there is no pause.
  var withheldByteCount: Int?

  /// Number of bytes that were written and not sent yet.
  package var unsentByteCount: Int { output.body.count }

  /// Sends a piece of the body.
  package func write(_ bytes: [UInt8]) {
    guard let connection, !output.isFinished else { return }
    output.body.append(bytes)
    connection.produced(self)
  }

  /// Completes the body.
  package func finish() {
    output.isFinished = true
    connection?.produced(self)
  }

  /// Ends the request at once; its handler is not called again.
  package func cancel() { connection?.cancel(self) }

  /// Makes the server wait, as soon as it has used up the flow-control window.
  package func pause() { withheldByteCount = withheldByteCount ?? 0 }

  /// Lets the server go on.
  package func resume() {
    if let count = withheldByteCount.take() { connection?.consumed(self, byteCount: count) }
  }
}
