internal import Applying
internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import Linearizability
internal import ProtoWire

/// A request, and what came of it.
struct ClientCall {
  /// Why it was sent.
  enum Purpose { case plain, lock, guest, administration, probe }
  /// Simulated milliseconds, and the position in the order of all events.
  typealias Moment = (time: Int, tick: Int)

  var request: ClientRequest
  var purpose: Purpose
  /// Number of the client; nil for the operator.
  var client: Int?
  /// Position of the host that was asked.
  var host: Int
  /// The process of that host.
  var process: Int
  var sent: Moment
  /// The last entry that any member had applied by then.
  var appliedIndex: UInt64
  var answered: Moment?
  var result: Result<ClientAnswer, ClientError>?

  var answer: ClientAnswer? { if case .success(let answer) = result { answer } else { nil } }
  var error: ClientError? { if case .failure(let error) = result { error } else { nil } }
  /// Whether the client knows that the request has no effect.
  var isRefused: Bool { error?.isUncertain == false }
  /// When it succeeded; later than everything if it has not.
  var successTick: Int { answer == nil ? .max : answered?.tick ?? .max }
}

/// All requests of a run, in the order in which they were sent.
struct CallHistory {
  private(set) var all: [ClientCall] = []
  private var lastTick = 0

  subscript(number: Int) -> ClientCall { all[number] }

  /// Returns a new, higher number; it orders the events of one millisecond.
  mutating func tick() -> Int {
    lastTick += 1
    return lastTick
  }

  /// Adds a request and returns its number.
  mutating func add(
    _ request: ClientRequest,
    _ purpose: ClientCall.Purpose,
    client: Int?,
    to host: Host,
    at moment: (time: Int, appliedIndex: UInt64)
  ) -> Int {
    let sent = (moment.time, tick())
    all.append(
      ClientCall(
        request: request,
        purpose: purpose,
        client: client,
        host: host.position,
        process: host.process,
        sent: sent,
        appliedIndex: moment.appliedIndex
      )
    )
    return all.count - 1
  }

  mutating func answer(_ number: Int, _ result: Result<ClientAnswer, ClientError>, at time: Int)
    throws
  {
    try ClusterLaw.boundedQueues.require(
      all[number].result == nil,
      "a second answer to \(all[number])"
    )
    all[number].answered = (time, tick())
    all[number].result = result
  }

  /// Checks that one order of the requests explains all answers, and all that the members store.
  func requireLinearizable(with keys: ChangeHistory) throws {
    let calls = all.filter { $0.action != nil }
    // What the members store at a revision enters the history as a read of all keys.
    let everything = RangeRequest.with { ($0.key, $0.rangeEnd, $0.serializable) = ([0], [0], true) }
    let reads = keys.changes.enumerated().map { place, change in
      var response = RangeResponse()
      response.header = .with { $0.revision = Int64(place + 2) }
      (response.kvs, response.count) = (change.pairs, Int64(change.pairs.count))
      return KeySpaceCheck.Action(
        process: 0,
        request: .range(everything),
        answer: .range(response),
        start: change.tick,
        end: change.tick
      )
    }
    func text(_ place: Int) -> String {
      let revision = Int64(place - calls.count + 2)
      return place < calls.count
        ? "\(calls[place])" : "revision \(revision) is \(keys.events(at: revision).text)"
    }
    let evidence: String
    let check = KeySpaceCheck(workMax: KeySpaceCheck.defaultWorkMax + all.count * all.count)
    switch check.verdict(on: calls.compactMap(\.action) + reads) {
    case .linearizable: return
    case .undecided: evidence = "no order was found within the limit of the search"
    case .notLinearizable(let found):
      let others = found.core.filter { $0 != found.operation }.map { "\n  " + text($0) }
      evidence = "\(text(found.operation)); \(found.reason)\(others.joined())"
    }
    throw BrokenClusterLaw(law: .linearizability, evidence: evidence)
  }
}

extension ClientCall {
  /// Whether it only reads, and must see all that was applied anywhere before it was sent.
  var isLinearizableRead: Bool {
    switch request {
    case .request(.range(let range)): !range.serializable
    case .members(let isLinearizable): isLinearizable
    case .downgrade: true
    default: false
    }
  }

  /// The revision at which it has read or changed keys; nil for other requests.
  var revisionOfKeys: Int64? {
    switch keyAnswer {
    case .range(let response): response.header?.revision
    case .put(let response): response.header?.revision
    case .deleteRange(let response): response.header?.revision
    case .txn(let response): response.header?.revision
    default: nil
    }
  }

  /// The call as an operation on keys; a grant stands for the expiry of its lease.
  fileprivate var action: KeySpaceCheck.Action? {
    guard !isRefused, case .request(let asked) = request else { return nil }
    let request: KeySpaceRequest
    switch (asked, answer?.body) {
    case (.range(let range), _): request = .range(range)
    case (.put(let put), _): request = .put(put)
    case (.deleteRange(let range), _): request = .deleteRange(range)
    case (.txn(let txn), _): request = .txn(txn)
    case (.leaseRevoke(let lease), _): request = .revoke(lease: lease.id)
    case (_, .applied(.leaseGrant(let lease))): request = .revoke(lease: lease.id)
    default: return nil
    }
    guard let keyAnswer else { return .init(process: 0, request: request, start: sent.tick) }
    return .init(
      process: 0,
      request: request,
      answer: keyAnswer,
      start: sent.tick,
      end: successTick
    )
  }

  private var keyAnswer: KeySpaceAnswer? {
    switch answer?.body {
    case .applied(.range(let response)): .range(response)
    case .applied(.put(let response)): .put(response)
    case .applied(.deleteRange(let response)): .deleteRange(response)
    case .applied(.txn(let response)): .txn(response)
    case .applied(.leaseRevoke): .revoked(revision: answer?.header.revision ?? 0)
    default: nil
    }
  }
}

extension ClientCall: CustomStringConvertible {
  var lane: ClusterTrace.Lane { client.map { .client($0) } ?? .administrator }

  var description: String { "\(ClusterTrace.text(of: sent.time)) \(lane.name) \(text)" }

  /// Request and result, such as `asks m2: put k1 (2 bytes) → at revision 7 (9 ms)`.
  var text: String {
    let duration = answered.map { " (\($0.time - sent.time) ms)" } ?? ""
    return "asks \(Host.name(at: host)): \(requestText) → \(resultText)\(duration)"
  }

  private var requestText: String {
    switch request {
    case .request(let request): InternalRaftRequest(request, header: nil).describe()
    case .keepAlive(let lease): "lease keep-alive \(hexadecimal(UInt64(lease.rawValue)))"
    case .timeToLive(let lease): "lease timetolive \(hexadecimal(UInt64(lease.id)))"
    case .addMember(let new): "member add \(new.peerURLs[0])\(new.isLearner ? " learner" : "")"
    case .removeMember(let id): "member remove \(hexadecimal(id))"
    case .promoteMember(let id): "member promote \(hexadecimal(id))"
    case .members: "member list"
    case .moveLeader(let id): "move-leader \(hexadecimal(id))"
    case .hashKV(let revision): "hashkv at \(revision)"
    case .downgrade(let request): "downgrade \(request.action == .enable ? "enable" : "cancel")"
    default: "\(request)"
    }
  }

  private var resultText: String {
    switch answer?.body {
    case nil: error?.message ?? "no answer"
    case .renewed(let ttl): "ttl \(ttl)"
    case .applied(.leaseGrant(let lease)): hexadecimal(UInt64(lease.id))
    case .hashKV(let response): String(response.hash)
    default: keyAnswer?.description ?? "ok"
    }
  }
}
