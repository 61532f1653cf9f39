/// Settings of an HTTP client.
package struct HTTPClientOptions: Sendable {
  /// Time limit for connecting.
  package var connectMilliseconds: Int64 = 5000
  /// Time limit for receiving the next bytes of a response; nil for no limit.
  package var silenceMilliseconds: Int64?
  /// How long an idle connection is kept for the next request.
  package var keepMilliseconds: Int64 = 90_000
  /// Maximum number of idle connections to each server.
  package var keptConnectionCountMax = 4
  /// Time limit for the server to accept more bytes; nil for no limit.
  package var stallMilliseconds: Int64?
  /// IP address that connections come from; nil for the system's choice.
  package var localAddress: String?
  /// Certificates and checks for secure addresses.
  package var tls = TLSOptions()
  /// Bytes of header fields of one response.
  package var headerByteCountMax = 1 << 16

  /// Creates the default options.
  package init() {}
}

/// Sends requests over HTTP/1.1 and reuses connections.
package final class HTTPClient {
  private let loop: EventLoop
  private let options: HTTPClientOptions
  private let lookups: HostLookups
  /// Made for the first secure connection.
  private var credentials: TLSCredentials?
  /// Idle connections; the most recently used one is last.
  private var kept: [ServerAddress: [HTTPClientConnection]] = [:]

  /// Creates a client whose handlers are called on the loop's thread.
  package init(_ loop: EventLoop, _ options: HTTPClientOptions = HTTPClientOptions()) {
    self.loop = loop
    self.options = options
    lookups = HostLookups(loop)
  }

  /// Sends a request with its whole body.
  ///
  /// - Returns: The call, whose handler learns of the response after this method has returned.
  @discardableResult
  package func send(
    _ request: HTTPRequest,
    to address: ServerAddress,
    body: [UInt8] = [],
    _ handler: any HTTPResponseHandler
  ) -> HTTPCall {
    let call = HTTPCall(request, address, body: body, handler)
    start(call)
    return call
  }

  /// Begins a request whose body is sent piece by piece, until ``HTTPCall/finish()``.
  ///
  /// - Returns: The call.
  package func open(
    _ request: HTTPRequest,
    to address: ServerAddress,
    _ handler: any HTTPResponseHandler
  ) -> HTTPCall {
    let call = HTTPCall(request, address, body: nil, handler)
    start(call)
    return call
  }

  /// Closes the idle connections.
  package func closeKept() {
    for connection in kept.values.joined() { connection.close(.closed) }
  }

  private func start(_ call: HTTPCall) {
    if let connection = kept[call.address]?.popLast() {
      return connection.start(call, isKept: true)
    }
    dial(call)
  }

  private func dial(_ call: HTTPCall) {
    call.dialer = Dialer(lookups, call.address, options) { [self] result in
      call.dialer = nil
      do throws(NetworkError) {
        let connection = try Connection(loop, result.get())
        connection.stallMilliseconds = options.stallMilliseconds
        let client = HTTPClientConnection(connection, call.address, options, self)
        connection.handler = client
        client.start(call, isKept: false)
        if call.address.isSecure { secure(connection, call.address) }
      } catch {
        call.end(error)
      }
    }
  }

  private func secure(_ connection: Connection, _ address: ServerAddress) {
    do throws(NetworkError) {
      if credentials == nil { credentials = try TLSCredentials(options.tls, isServer: false) }
      guard let context = try credentials?.current() else { return }
      connection.secure(try TLSSession(context, host: ServerAddress.host(in: address.authority)))
    } catch {
      connection.close(error)
    }
  }

  /// Keeps a connection whose response is complete, unless there are enough.
  func keep(_ connection: HTTPClientConnection) {
    if kept[connection.address, default: []].count < options.keptConnectionCountMax {
      kept[connection.address, default: []].append(connection)
    } else {
      connection.close(.closed)
    }
  }

  /// Forgets a connection that was closed.
  func forget(_ connection: HTTPClientConnection) {
    kept[connection.address]?.removeAll { $0 === connection }
    if kept[connection.address]?.isEmpty == true { kept[connection.address] = nil }
  }

  /// Sends a request again, because the server had closed the idle connection.
  func repeatOnNewConnection(_ call: HTTPCall) { dial(call) }
}

/// Takes the response to a request.
package protocol HTTPResponseHandler: AnyObject {
  /// Status and fields arrived.
  func responded(_ status: Int, _ fields: [HTTPField])
  /// A piece of the response's body arrived.
  func received(_ bytes: [UInt8])
  /// All output was sent.
  func drained()
  /// The response is complete, or failed. Nothing follows.
  func ended(_ error: NetworkError?)
}

extension HTTPResponseHandler {
  /// Does nothing by default.
  package func drained() {}
}

/// A request that was sent to a server.
package final class HTTPCall {
  let request: HTTPRequest
  let address: ServerAddress
  /// The part of the request's body that was not sent yet.
  var body = ByteQueue()
  var isFinished: Bool
  /// Whether the body's length is known, because all of it was given at once.
  let isWhole: Bool
  /// The whole body, for a request that may be repeated.
  let wholeBody: [UInt8]
  fileprivate(set) var isPaused = false
  fileprivate(set) var handler: (any HTTPResponseHandler)?
  fileprivate var dialer: Dialer?
  /// The connection, while the request is being sent or answered.
  var connection: HTTPClientConnection?

  fileprivate init(
    _ request: HTTPRequest,
    _ address: ServerAddress,
    body: [UInt8]?,
    _ handler: any HTTPResponseHandler
  ) {
    self.request = request
    self.address = address
    self.handler = handler
    isWhole = body != nil
    isFinished = isWhole
    wholeBody = body ?? []
  }

  /// Sends a piece of the request's body.
  package func write(_ bytes: [UInt8]) {
    guard handler != nil, !isFinished else { return }
    body.append(bytes)
    connection?.flushLater()
  }

  /// Completes the request.
  package func finish() {
    isFinished = true
    connection?.flushLater()
  }

  /// Cancels the request; ``HTTPResponseHandler/ended(_:)`` is called before this returns.
  package func cancel() {
    dialer?.cancel()
    dialer = nil
    connection?.close(.cancelled)
    end(.cancelled)
  }

  /// Stops receiving the response's body, which makes the server wait.
  package func pause() {
    isPaused = true
    connection?.pausedOrResumed()
  }

  /// Continues to receive the response's body.
  package func resume() {
    isPaused = false
    connection?.pausedOrResumed()
  }

  /// Number of bytes that were written and not sent yet.
  package var unsentByteCount: Int { body.count }

  /// Calls the handler's `ended`, once.
  func end(_ error: NetworkError?) {
    connection = nil
    let last = handler
    handler = nil
    last?.ended(error)
  }
}
