internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// A watch stream whose responses are kept exactly as the server sent them.
final class RecordedWatches {
  private(set) var responses: [WatchResponse] = []
  private unowned let trial: Trial
  private var stream: Attempt?
  private var failure: CallFailure?
  private var byteCount = 0

  /// Limit for the recorded responses; a correct server stays far below it.
  private static let byteCountMax = 256 << 20

  init(_ trial: Trial, as caller: CallOptions.Caller = .client) {
    self.trial = trial
    let stream = trial.client.open(RPCMethod.watchPath, CallOptions(.unlimited, as: caller)) {
      do throws(CallFailure) { try self.record($0) } catch {
        self.failure = error
        self.stream?.cancel()
      }
    }
    self.stream = stream
    trial.openWork.append(stream)
  }

  private func record(_ outcome: Attempt.Outcome) throws(CallFailure) {
    switch outcome {
    case .message(let bytes):
      byteCount += bytes.count + MemoryLayout<WatchResponse>.stride
      guard byteCount <= Self.byteCountMax else {
        throw CallFailure(.tooLarge(byteCount: byteCount, byteCountMax: Self.byteCountMax))
      }
      responses.append(try WatchResponse(response: bytes))
    case .ended(let failure): throw failure ?? CallFailure(RPCError(.unknown, "end of the stream"))
    }
  }

  func send(_ request: WatchRequest.Request) {
    trial.shell.add(request.message)
    stream?.send(WatchRequest.with { $0.request = request }.encoded(as: .google))
  }

  /// Asks for a watch, and returns the answer.
  @discardableResult
  func create(_ request: WatchCreateRequest) throws -> WatchResponse {
    let start = responses.count
    send(.create(request))
    return try response("the answer to the new watch", from: start, where: \.created)
  }

  /// Waits for a response that must come.
  @discardableResult
  func response(
    _ what: String,
    from start: Int = 0,
    where matches: (WatchResponse) -> Bool
  ) throws -> WatchResponse {
    try wait { responses[start...].contains(where: matches) }
    guard let found = responses[start...].first(where: matches) else {
      throw trial.violation("no such response in \(trial.waitMillisecondsMax) ms", what)
    }
    return found
  }

  /// Waits for a condition, at most for the trial's timeout.
  func wait(until isDone: () -> Bool) throws {
    try trial.wait { isDone() || failure != nil }
    guard let failure else { return }
    if failure.isTemporary { throw ConformanceError(message: "watch: \(failure.error.message)") }
    throw trial.violation(failure.error.text, "a watch stream that stays open")
  }

  /// The events of a watch, response by response.
  func batches(of id: Int64) -> [[Event]] {
    responses.filter { $0.watchID == id && !$0.events.isEmpty }.map(\.events)
  }
}

extension Event {
  var revision: Int64 { kv?.modRevision ?? 0 }
}
