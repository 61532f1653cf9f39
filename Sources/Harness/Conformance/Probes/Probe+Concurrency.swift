internal import ClientEngine
internal import ClientTransport
internal import EtcdMessages
internal import GRPCFormat
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

extension Probe {
  static let linearizable = Probe(.linearizable) { trial in
    try trial.begin()
    let history = try ConcurrentClients(trial).run()
    switch KeySpaceCheck().verdict(on: history) {
    case .linearizable: trial.outcomes[.linearizable] = .holds(checkCount: history.count)
    case .undecided: throw NotApplicable(reason: "the search for an order reached its limit")
    case .notLinearizable(let contradiction):
      trial.shell.lines.append(
        "# Of \(history.count) concurrent requests, these contradict each other."
      )
      trial.shell.lines.append("# If a race is the cause, they may succeed one by one.")
      for operation in contradiction.core.map({ history[$0] }) {
        let answer = operation.answer.map { "\($0)" } ?? ""
        let time = "time \(operation.start) to \(operation.end ?? 0)"
        trial.shell.lines.append("# client \(operation.process), \(time), got: \(answer)")
        switch operation.request {
        case .range(let request): trial.shell.add(request)
        case .put(let request): trial.shell.add(request)
        case .deleteRange(let request): trial.shell.add(request)
        case .txn(let request): trial.shell.add(request)
        case .revoke: break
        }
      }
      throw trial.violation(
        contradiction.reason,
        "an order of the requests that explains all answers"
      )
    }
  }
}

/// Clients on all endpoints that read, write and swap the same few keys.
private final class ConcurrentClients {
  private static let clientCount = 12
  private static let requestCount = 1_500

  private let trial: Trial
  private let dice: Dice
  private var history: [KeySpaceCheck.Action] = []
  /// Counts sent requests and received answers.
  private var time = 0
  private var openCount = 0
  private var failure: CallFailure?
  /// The value that was last sent for each key, which a swap expects.
  private var values: [[UInt8]: [UInt8]] = [:]

  init(_ trial: Trial) { (self.trial, dice) = (trial, Dice(seed: trial.run.options.seed)) }

  /// Returns the history, as if nobody else had written and the first revision were 1.
  func run() throws -> [KeySpaceCheck.Action] {
    let runner = trial.run.runner
    for (number, client) in runner.connect(count: Self.clientCount).enumerated() {
      next(number, client)
    }
    // No write may be under way when the keys are removed.
    runner.finish { openCount == 0 }
    try trial.wait { true }
    if let failure {
      if failure.isTemporary { throw ConformanceError(message: failure.error.message) }
      throw trial.violation(failure.error.text, "success of each concurrent request")
    }
    let writes = Set(history.compactMap { $0.answer?.isWrite == true ? $0.answer?.revision : nil })
    func rank(_ revision: Int64) -> Int64 {
      revision == 0 ? 0 : 1 + Int64(writes.count { $0 <= revision })
    }
    return history.compactMap { old in
      guard let answer = old.answer?.mapping(rank), let end = old.end else { return nil }
      return Operation(
        process: old.process,
        request: old.request,
        answer: answer,
        start: old.start,
        end: end
      )
    }
  }

  private func next(_ number: Int, _ client: ClientCore) {
    guard history.count + openCount < Self.requestCount, failure == nil,
      !trial.run.runner.isInterrupted
    else { return }
    func send<Request: RPCRequest>(
      _ request: Request,
      _ asked: (Request) -> KeySpaceRequest,
      _ answered: @escaping (Request.Response) -> KeySpaceAnswer
    ) {
      (time, openCount) = (time + 1, openCount + 1)
      client.call(request) { [self, start = time, asked = asked(request)] result in
        (time, openCount) = (time + 1, openCount - 1)
        switch result.map(answered) {
        case .success(let answer):
          history.append(
            Operation(process: number, request: asked, answer: answer, start: start, end: time)
          )
        case .failure(let error): failure = error
        }
        next(number, client)
      }
    }
    let key = trial.key(dice.element(of: ["a", "b", "c"]))
    let put = PutRequest.with { ($0.key, $0.value) = (key, Array("v\(time)".utf8)) }
    switch dice.int(in: 0...9) {
    case 0...2:
      values[key] = put.value
      send(put, KeySpaceRequest.put, KeySpaceAnswer.put)
    case 3...5:
      let isSame = Compare.with {
        ($0.key, $0.target, $0.targetUnion) = (key, .value, .value(values[key] ?? put.value))
      }
      let swap = TxnRequest.with { ($0.compare, $0.success) = ([isSame], [RequestOp(.put(put))]) }
      send(swap, KeySpaceRequest.txn, KeySpaceAnswer.txn)
    case 6: send(.with { $0.key = key }, KeySpaceRequest.deleteRange, KeySpaceAnswer.deleteRange)
    default:
      var range = RangeRequest.with { ($0.key, $0.serializable) = (key, dice.oneIn(4)) }
      if dice.oneIn(2) { range.rangeEnd = trial.end }
      send(range, KeySpaceRequest.range, KeySpaceAnswer.range)
    }
  }
}

extension KeySpaceAnswer {
  /// Returns an answer to one of the requests above with other revisions.
  fileprivate func mapping(_ map: (Int64) -> Int64) -> Self {
    let header = ResponseHeader(revision: map(revision ?? 0))
    switch self {
    case .range(var range):
      range.header = header
      for (index, pair) in range.kvs.enumerated() {
        range.kvs[index].createRevision = map(pair.createRevision)
        range.kvs[index].modRevision = map(pair.modRevision)
      }
      return .range(range)
    case .put: return .put(.with { $0.header = header })
    case .deleteRange(let delete):
      return .deleteRange(.with { ($0.header, $0.deleted) = (header, delete.deleted) })
    case .txn(var txn):
      (txn.header, txn.responses) = (
        header, txn.responses.map { _ in ResponseOp(.put(PutResponse())) }
      )
      return .txn(txn)
    case .revoked: return self
    }
  }
}
