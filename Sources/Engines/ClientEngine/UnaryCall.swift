internal import EtcdMessages
internal import GRPCFormat

/// A call with one request and one response, which is repeated where that is safe.
///
/// A read is repeated while servers are unavailable. A write is repeated only if it is certain that
/// no server has carried it out, so it happens at most once.
///
/// > Source: features.md CL-4, CL-7.
final class UnaryCall: Cancellable {
  /// Number of new tokens with which a call is tried.
  private static let loginCountMax = 3

  private let client: ClientCore
  private let method: RPCMethod
  private let request: [UInt8]
  private let options: CallOptions
  private let deadline: Int64?
  private var done: ((Result<[UInt8], CallFailure>) -> Void)?
  private var attempt: Attempt?
  private var timer: (any Cancellable)?
  private var response: [UInt8]?
  private var backoff = Backoff()
  private var loginCount = 0

  init(
    _ client: ClientCore,
    _ method: RPCMethod,
    _ request: [UInt8],
    _ options: CallOptions,
    _ done: @escaping (Result<[UInt8], CallFailure>) -> Void
  ) {
    (self.client, self.method, self.request) = (client, method, request)
    (self.options, self.done, deadline) = (options, done, client.deadline(of: options))
    let limit = client.options.requestByteCountMax
    guard request.count > limit else {
      send()
      return
    }
    let text = "trying to send message larger than max (\(request.count) vs. \(limit))"
    timer = client.network.after(milliseconds: 0) {
      self.end(.failure(CallFailure(RPCError(.resourceExhausted, text), wasSent: false)))
    }
  }

  func cancel() {
    done = nil
    attempt.take()?.cancel()
    timer.take()?.cancel()
  }

  private func send() {
    response = nil
    attempt = Attempt(client, method.path, options, deadline: deadline) { self.handle($0) }
    attempt?.send(request)
    if !method.isStream { attempt?.finish() }
  }

  private func handle(_ outcome: Attempt.Outcome) {
    switch outcome {
    case .message(let message):
      response = message
      attempt?.finish()
    case .ended(let failure):
      if let response, failure == nil || method.isStream { return end(.success(response)) }
      failed(failure ?? CallFailure(RPCError(.internal, "the server sent no response")))
    }
  }

  private func failed(_ failure: CallFailure) {
    if failure.needsNewToken, loginCount < Self.loginCountMax, attempt?.discardToken() == true {
      loginCount += 1
      return send()
    }
    let isSafe = method.isRepeatable || !failure.wasSent || failure.isFromLearner
    // A caller that requires a leader wants to know at once that there is none.
    let isAnswer = options.requiresLeader && failure.error == .noLeader
    let pause = backoff.next(at: client.network.now)
    guard failure.isTemporary, isSafe, !isAnswer, client.network.now + pause < deadline ?? .max
    else { return end(.failure(failure)) }
    timer = client.network.after(milliseconds: pause) { self.send() }
  }

  private func end(_ result: Result<[UInt8], CallFailure>) {
    let last = done
    cancel()
    last?(result)
  }
}

extension ClientCore {
  /// Makes a call until a server answers or refuses it; it must do no harm if it happens twice.
  func insist<Request: RPCRequest>(
    on request: Request,
    _ done: @escaping (Result<Request.Response, RPCError>) -> Void
  ) -> any Cancellable {
    let work = CallSeries()
    func send() {
      work.current = call(request) { [self] result in
        guard case .failure(let failure) = result, failure.isTemporary else {
          return done(result.mapError(\.error))
        }
        work.current = network.after(milliseconds: 100, send)
      }
    }
    send()
    return work
  }
}

/// A series of calls with pauses between them; canceling it ends the current call or pause.
private final class CallSeries: Cancellable {
  var current: (any Cancellable)?

  func cancel() { current.take()?.cancel() }
}
