package import ClientEngine
package import ClientTransport
package import Environment
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire
internal import SystemIO

/// Puts load on a cluster from one thread, and measures the latencies.
///
/// A client stops at its first error, so that a full or failing cluster is not hammered.
package final class LoadGenerator {
  private let runner: ClientRunner
  private let options: LoadOptions
  private let progress: any ProgressSink
  private let connections: [ClientCore]
  private let value: [UInt8]
  private var leases: [Int64] = []
  private var hasKeys = false

  /// One timed run of requests.
  private final class Round {
    var result: LoadResult
    var sentCount = 0
    /// Answers that are still to come.
    var openCount = 0
    private let clock = Stopwatch()

    init(_ workload: Workload) { result = LoadResult(workload: workload) }

    var now: Int { Int(clock.seconds * 1e6) }

    func note(_ failure: CallFailure?, sentAt start: Int) {
      (openCount, result.microseconds) = (openCount - 1, now)
      guard let failure else { return result.latencies.add(result.microseconds - start) }
      result.errors[failure.error.message, default: 0] += 1
    }
  }

  /// Connects to the endpoints of a runner.
  ///
  /// - Throws: ``CallFailure`` if one does not answer.
  package init(
    _ runner: ClientRunner,
    _ options: LoadOptions,
    _ progress: any ProgressSink = SilentProgress()
  ) throws(CallFailure) {
    (self.runner, self.options, self.progress) = (runner, options, progress)
    connections = runner.connect(count: min(options.connectionCount, options.clientCount))
    value = Array(SecretLetters.make(count: options.valueByteCount).utf8)
    for client in connections { _ = try runner.call(read(0), with: client).get() }
  }

  /// Runs a workload.
  ///
  /// - Throws: ``CallFailure`` if its keys, leases or watches cannot be created.
  package func run(_ workload: Workload) throws(CallFailure) -> LoadResult {
    switch workload {
    case .put: return measure(workload, put)
    case .range, .serializable:
      if !hasKeys { try prepare(options.keyCount, put) { _ in } }
      hasKeys = true
      return measure(workload) { self.read($0, isSerializable: workload == .serializable) }
    case .txn: return measure(workload, txn)
    case .watch: return try measureWatches()
    case .lease: return try measureRenewals()
    }
  }

  /// Removes the leases, and the keys unless they are to stay.
  package func cleanUp() throws(CallFailure) {
    let prefix = Array(options.prefix.utf8)
    let all = DeleteRangeRequest.with {
      ($0.key, $0.rangeEnd) = (prefix, KeyInterval.end(ofPrefix: prefix))
    }
    if !options.keepsKeys {
      try runner.remove(all, with: Array(connections.prefix(runner.endpoints.count)))
    }
    runner.isInterrupted = false
    let revocations = exchange(&leases, with: []).map { id in LeaseRevokeRequest.with { $0.id = id }
    }
    try prepare(revocations.count, { revocations[$0] }) { _ in }
  }

  // MARK: Requests

  private func key(_ number: Int) -> [UInt8] {
    let digits = String(number).utf8
    var key: [UInt8] = []
    key.reserveCapacity(options.prefix.utf8.count + options.keyByteCount)
    key += options.prefix.utf8
    key += repeatElement(UInt8(ascii: "0"), count: max(0, options.keyByteCount - digits.count))
    key += digits
    return key
  }

  private func put(_ number: Int) -> PutRequest {
    .with { ($0.key, $0.value) = (key(number % options.keyCount), value) }
  }

  private func read(_ number: Int, isSerializable: Bool = false) -> RangeRequest {
    let first = number % max(1, options.keyCount - options.rangeKeyCount + 1)
    return .with {
      ($0.key, $0.serializable) = (key(first), isSerializable)
      if options.rangeKeyCount > 1 { $0.rangeEnd = key(first + options.rangeKeyCount - 1) + [0] }
    }
  }

  private func txn(_ number: Int) -> TxnRequest {
    let put = put(number)
    return .with {
      ($0.compare, $0.success) = ([.isCreated(put.key, at: 0)], [RequestOp(.put(put))])
      $0.failure = $0.success
    }
  }

  // MARK: Rounds

  private func connection(_ client: Int) -> ClientCore { connections[client % connections.count] }

  private func begin(_ workload: Workload) -> Round {
    let total = options.total == .max ? 0 : options.total
    progress.begin(workload.rawValue, total: total, in: .things("requests"))
    return Round(workload)
  }

  /// Counts requests that are about to be sent, and returns the time; nil if the round is over.
  private func admit(_ count: Int, to round: Round) -> Int? {
    let now = round.now
    guard round.sentCount < options.total, now / 1_000 < options.milliseconds ?? .max,
      !runner.isInterrupted
    else { return nil }
    round.sentCount += count
    round.openCount += count
    progress.advance(by: count)
    return now
  }

  /// Sends requests that are not measured, many at once.
  private func prepare<Request: RPCRequest>(
    _ count: Int,
    _ request: @escaping (Int) -> Request,
    _ take: @escaping (Request.Response) -> Void
  ) throws(CallFailure) {
    var (numbers, openCount) = (0..<count, 0)
    var failure: CallFailure?
    func next() {
      guard failure == nil, !runner.isInterrupted, let number = numbers.popFirst() else { return }
      openCount += 1
      connection(number).call(request(number)) { result in
        openCount -= 1
        do throws(CallFailure) { take(try result.get()) } catch { failure = error }
        next()
      }
    }
    for _ in 0..<200 { next() }
    runner.finish { openCount == 0 }
    if let failure { throw failure }
  }

  /// Measures calls; their responses are not decoded, which leaves more time to the server.
  private func measure(_ workload: Workload, _ request: @escaping (Int) -> some RPCRequest)
    -> LoadResult
  {
    let (round, method) = (begin(workload), request(0).method)
    func next(_ client: ClientCore) {
      guard let start = admit(1, to: round) else { return }
      client.call(method, request(round.sentCount - 1).encoded(as: .google)) { result in
        if case .failure(let failure) = result { return round.note(failure, sentAt: start) }
        round.note(nil, sentAt: start)
        next(client)
      }
    }
    for client in 0..<options.clientCount { next(connection(client)) }
    runner.finish { round.openCount == 0 }
    return round.result
  }

  private func measureRenewals() throws(CallFailure) -> LoadResult {
    let grant = LeaseGrantRequest.with { $0.ttl = 86_400 }
    try prepare(options.clientCount - leases.count, { _ in grant }) { self.leases.append($0.id) }
    let round = begin(.lease)
    var streams: [Attempt] = []
    for (client, lease) in leases.enumerated() {
      let request = LeaseKeepAliveRequest.with { $0.id = lease }.encoded(as: .google)
      var start = admit(1, to: round)
      let stream = connection(client).open(RPCMethod.keepAlivePath) { [self] outcome in
        guard let sent = start else { return }
        round.note(outcome.failure, sentAt: sent)
        start = outcome.failure == nil ? admit(1, to: round) : nil
        if start != nil { streams[client].send(request) }
      }
      if start != nil { stream.send(request) }
      streams.append(stream)
    }
    return finish(round, streams)
  }

  private func measureWatches() throws(CallFailure) -> LoadResult {
    var (round, start, putCount) = (Round(.watch), 0, 0)
    var isMeasuring = false
    func next() {
      guard isMeasuring, round.openCount == 0, round.result.errors.isEmpty,
        let now = admit(options.clientCount, to: round)
      else { return }
      (start, putCount) = (now, putCount + 1)
      connections[0].call(put(0)) { result in
        putCount -= 1
        guard case .failure(let failure) = result else { return }
        round.note(failure, sentAt: now)
        round.openCount = 0
      }
    }
    // From the next revision on, because a member that lags behind would report earlier puts.
    let revision = try runner.call(read(0), with: connections[0]).get().header?.revision ?? 0
    let create = WatchCreateRequest.with { ($0.key, $0.startRevision) = (key(0), revision &+ 1) }
    let streams = (0..<options.clientCount).map { client in
      let stream = connection(client).open(RPCMethod.watchPath) { outcome in
        round.note(outcome.failure, sentAt: start)
        next()
      }
      stream.send(WatchRequest.with { $0.request = .create(create) }.encoded(as: .google))
      return stream
    }
    round.openCount = streams.count
    let problems = finish(round, []).errors
    (round, isMeasuring) = (begin(.watch), true)
    round.result.errors = problems
    next()
    defer { runner.finish { putCount == 0 } }
    return finish(round, streams)
  }

  /// Waits for the answers on streams, as long as some arrive, and closes the streams.
  private func finish(_ round: Round, _ streams: [Attempt]) -> LoadResult {
    let timeout = connections[0].options.timeoutMilliseconds
    while round.openCount > 0, !runner.isInterrupted {
      let last = round.result.microseconds
      runner.wait(milliseconds: timeout) { round.openCount <= 0 }
      guard round.result.microseconds == last, !runner.isInterrupted else { continue }
      round.result.errors[RPCError.deadlineExceeded.message, default: 0] += round.openCount
      break
    }
    for stream in streams { stream.cancel() }
    return round.result
  }
}

extension Attempt.Outcome {
  /// Why a stream that should stay open has ended; nil for a message.
  fileprivate var failure: CallFailure? {
    guard case .ended(let failure) = self else { return nil }
    return failure ?? CallFailure(RPCError(.unknown, "the server ended the stream"))
  }
}
