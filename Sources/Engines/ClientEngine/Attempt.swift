internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// One stream to one server, from the wait for a token and a connection to its end.
///
/// Requests can be sent at once; they wait here until the stream is open.
package final class Attempt: RPCStream {
  /// What comes of an attempt.
  package enum Outcome {
    /// An encoded response.
    case message([UInt8])
    /// The end, successful if nil. Nothing follows.
    case ended(CallFailure?)
  }

  private let client: ClientCore
  private let deadline: Int64?
  private var head: CallHead
  private var receive: ((Outcome) -> Void)?
  private var timer: (any Cancellable)?
  private var wait: (any Cancellable)?
  private var endpoint: Balancer.Endpoint?
  private var stream: (any RPCStream)?
  private var early: (messages: [[UInt8]], byteCount: Int) = ([], 0)
  private var isFinished = false
  private var isPaused = false
  /// Which login the token is from; nil if the client did not authenticate for this attempt.
  private var loginNumber: Int?

  init(
    _ client: ClientCore,
    _ path: String,
    _ options: CallOptions,
    deadline: Int64?,
    _ receive: @escaping (Outcome) -> Void
  ) {
    (self.client, self.deadline, self.receive) = (client, deadline, receive)
    head = CallHead(path: path, requiresLeader: options.requiresLeader)
    if let deadline {
      timer = client.network.after(milliseconds: deadline - client.network.now) { self.timeOut() }
    }
    if case .token(let token) = options.caller { head.token = token }
    if options.caller == .client, client.options.user != nil { authenticate() } else { connect() }
  }

  package var unsentByteCount: Int { stream?.unsentByteCount ?? early.byteCount }

  package func send(_ message: [UInt8]) {
    if let stream { return stream.send(message) }
    guard receive != nil else { return }
    early.messages.append(message)
    early.byteCount += message.count + MessageReader.prefixByteCount
  }

  package func finish() {
    isFinished = true
    stream?.finish()
  }

  package func setPaused(_ isPaused: Bool) {
    self.isPaused = isPaused
    stream?.setPaused(isPaused)
  }

  package func cancel() {
    receive = nil
    timer.take()?.cancel()
    wait.take()?.cancel()
    stream.take()?.cancel()
  }

  /// Makes the next attempt authenticate anew; false if the token is not the client's.
  @discardableResult
  func discardToken() -> Bool {
    if let loginNumber { client.login.discard(loginNumber) }
    return loginNumber != nil
  }

  private func authenticate() {
    if let session = client.login.session {
      (head.token, loginNumber) = session
      return connect()
    }
    wait = client.login.begin(with: client) { [self] error in
      if let error { end(CallFailure(error, wasSent: false)) } else { authenticate() }
    }
  }

  private func connect() {
    wait = client.balancer.withChannel { [self] endpoint, channel in
      head.timeoutMilliseconds = deadline.map { $0 - client.network.now }
      let stream = channel.open(head) { self.handle($0) }
      (self.endpoint, self.stream) = (endpoint, stream)
      for message in early.messages { stream.send(message) }
      early = ([], 0)
      if isFinished { stream.finish() }
      if isPaused { stream.setPaused(true) }
    }
  }

  private func handle(_ event: StreamEvent) {
    switch event {
    case .message(let message): receive?(.message(message))
    case .ended(let error): end(error.map { CallFailure($0) })
    case .refused:
      end(CallFailure(RPCError(.unavailable, "the server refused the stream"), wasSent: false))
    }
  }

  private func timeOut() {
    var error = RPCError.deadlineExceeded
    if let problem = client.balancer.problem { error.message += ": " + problem }
    end(CallFailure(error, wasSent: stream != nil))
  }

  private func end(_ failure: CallFailure?) {
    if let endpoint, failure?.isTemporary == true { client.balancer.avoid(endpoint) }
    if failure?.needsNewToken == true { discardToken() }
    let last = receive
    cancel()
    last?(.ended(failure))
  }
}

/// The token of a client; all calls that need a new one share one `Authenticate`.
///
/// > Source: features.md CL-2, CL-7.
final class Login {
  /// The last login, unless it was discarded; it has no token if authentication is off.
  private(set) var session: (token: String?, number: Int)?
  private var count = 0
  private var call: (any Cancellable)?
  private var waiting = WaitingList<(RPCError?) -> Void>()

  /// Authenticates, unless that has begun; `done` gets nil if there is a ``session``.
  func begin(with client: ClientCore, _ done: @escaping (RPCError?) -> Void) -> any Cancellable {
    if call == nil, let user = client.options.user {
      let request = AuthenticateRequest.with { ($0.name, $0.password) = user }
      call = client.call(request, CallOptions(as: .token(nil))) { self.end($0) }
    }
    return waiting.add(done)
  }

  /// Forgets the token of a login, unless there is a later one.
  func discard(_ number: Int) { if number == session?.number { session = nil } }

  func cancel() { call.take()?.cancel() }

  private func end(_ result: Result<AuthenticateResponse, CallFailure>) {
    var error: RPCError?
    count += 1
    switch result {
    case .success(let response): session = (response.token, count)
    case .failure(let failure) where failure.error.message == Self.notEnabled:
      session = (nil, count)
    case .failure(let failure): error = failure.error
    }
    let ended = waiting
    (call, waiting) = (nil, WaitingList())
    while let done = ended.takeFirst() { done(error) }
  }

  private static let notEnabled = "etcdserver: authentication is not enabled"
}
