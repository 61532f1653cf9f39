internal import ClientEngine
internal import EtcdMessages
internal import EtcdSimulation
internal import GRPCFormat
internal import Linearizability
internal import ProtoWire

/// Who sends a request, and to which member.
struct Sender {
  /// Number of the client.
  var client: Int
  var member: LiveMember
  /// The user; that of the member's client is root.
  var caller = CallOptions.Caller.client
  /// Whether the trace shows each request; those of a load are too many.
  var isDrawn = true
}

/// Sends the requests of all clients, and judges what they were told about keys.
final class LiveCalls {
  /// A request about keys; its text is made only if it is evidence.
  private struct Record {
    var action: KeySpaceCheck.Action
    var position: Int
    var time: Int
    var isRefused = false

    var text: String {
      "\(ClusterTrace.text(of: time)) c\(action.process + 1) asks \(LiveMember.name(at: position)): "
        + "\(action.request) → \(action.answer?.description ?? "no answer")"
    }
  }

  private let cluster: LiveCluster
  /// A request is here from its start, because a run may end before its answer comes.
  private var records: [Record] = []
  private var lastTick = 0
  /// Start of the first transaction with a put that was refused for the revision of a read.
  private var firstRefusal = Int.max
  private(set) var openCount = 0
  private(set) var servedCount = 0

  init(_ cluster: LiveCluster) { self.cluster = cluster }

  /// Returns a new, higher number; it orders requests and answers in time.
  func tick() -> Int {
    lastTick += 1
    return lastTick
  }

  /// The revision in the answer to the newest request that has one.
  var lastRevision: Int64 { records.last { $0.action.answer != nil }?.action.answer?.revision ?? 1 }

  /// Returns a value that no other request puts.
  func newValue() -> [UInt8] { Array("v\(tick())".utf8) }

  /// Sends a request about keys, and records what comes of it.
  func send(
    _ request: KeySpaceRequest,
    from sender: Sender,
    _ done: @escaping (Result<KeySpaceAnswer, CallFailure>) -> Void = { _ in }
  ) {
    let place = record(request, from: sender, start: tick())
    func send<Message: RPCRequest>(
      _ message: Message,
      _ answer: @escaping (Message.Response) -> KeySpaceAnswer
    ) {
      call(message, request.description, from: sender, describing: { answer($0).description }) {
        let result = $0.map(answer)
        self.complete(place, with: result)
        done(result)
      }
    }
    switch request {
    case .range(let range): send(range) { .range($0) }
    case .put(let put): send(put) { .put($0) }
    case .deleteRange(let range): send(range) { .deleteRange($0) }
    case .txn(let txn): send(txn) { .txn($0) }
    case .revoke(let lease):
      send(LeaseRevokeRequest.with { $0.id = lease }) {
        .revoked(revision: $0.header?.revision ?? 0)
      }
    }
  }

  /// Asks for a lease, and passes on its id if it is granted.
  func grantLease(seconds: Int, from sender: Sender, _ done: @escaping (Int64) -> Void) {
    let start = tick()
    let grant = LeaseGrantRequest.with { ($0.id, $0.ttl) = (Int64(start), Int64(seconds)) }
    call(grant, InternalRaftRequest.Request.leaseGrant(grant).text, from: sender) { [self] result in
      guard case .success = result else { return }
      // Its expiry is a revocation whose answer nobody gets.
      _ = record(.revoke(lease: grant.id), from: sender, start: start)
      done(grant.id)
    }
  }

  /// Asks for a compaction, and tells when the call is over.
  func compact(
    at revision: Int64,
    isPhysical: Bool,
    from sender: Sender,
    _ done: @escaping () -> Void = {}
  ) {
    let request = CompactionRequest.with { ($0.revision, $0.physical) = (revision, isPhysical) }
    cluster.compactions.insert(revision)
    call(request, InternalRaftRequest.Request.compaction(request).text, from: sender) { _ in done()
    }
  }

  /// Makes a call, and draws it.
  func call<Message: RPCRequest>(
    _ message: Message,
    _ text: @autoclosure @escaping () -> String,
    from sender: Sender,
    describing describe: @escaping (Message.Response) -> String = { _ in "ok" },
    _ done: @escaping (Result<Message.Response, CallFailure>) -> Void
  ) {
    let time = cluster.now
    guard let client = sender.member.client else {
      return done(.failure(CallFailure(RPCError(.unavailable, "is down"), wasSent: false)))
    }
    openCount += 1
    client.call(message, CallOptions(as: sender.caller)) { [self] result in
      openCount -= 1
      if case .success = result { servedCount += 1 }
      guard sender.isDrawn else { return done(result) }
      let (kind, outcome): (ClusterTrace.Kind, String) =
        switch result {
        case .success(let response): (.served, describe(response))
        case .failure(let failure):
          (failure.isUncertain ? .unknown : .refused, failure.error.message)
        }
      let line = "\(sender.text): \(text()) → \(outcome)"
      cluster.trace.add(kind, .client(sender.client), line, at: time, until: cluster.now)
      done(result)
    }
  }

  private func record(_ request: KeySpaceRequest, from sender: Sender, start: Int) -> Int {
    let action = KeySpaceCheck.Action(process: sender.client, request: request, start: start)
    records.append(Record(action: action, position: sender.member.position, time: cluster.now))
    return records.count - 1
  }

  private func complete(_ place: Int, with result: Result<KeySpaceAnswer, CallFailure>) {
    let open = records[place].action
    switch result {
    case .success(let answer):
      cluster.revision = max(cluster.revision, answer.revision ?? 0)
      records[place].action = .init(
        process: open.process,
        request: open.request,
        answer: answer,
        start: open.start,
        end: tick()
      )
    case .failure(let failure):
      records[place].isRefused = !failure.isUncertain
      if case .txn = open.request, failure.error.code == .outOfRange {
        open.request.visitPuts { _ in firstRefusal = min(firstRefusal, open.start) }
      }
    }
  }

  /// Checks all answers and events; returns false if the search for an order gives up.
  ///
  /// The events also tell which of the requests without an answer have taken effect, and in which
  /// order. That keeps the search short when a fault has struck many at once.
  func judge(with watches: Watches) -> Bool {
    let history = records.filter { !$0.isRefused }
    for record in history {
      guard case .put(let put) = record.action.request,
        let revision = record.action.answer?.revision
      else { continue }
      watches.require(put.key, changedAt: revision, by: record.text)
    }
    let actions = history.map(\.action) + watches.reads(at: tick())
    func text(_ place: Int) -> String {
      guard place >= history.count else { return history[place].text }
      let read = actions[place]
      return "an event of a watch implies: \(read.request) → \(read.answer?.description ?? "")"
    }
    // Unless a law is broken, one undecided history ends the run with status 8, so search longer.
    let workMax = (cluster.breaches.isEmpty ? 10 : 1) * KeySpaceCheck.defaultWorkMax
    switch KeySpaceCheck(workMax: workMax).verdict(on: actions) {
    case .linearizable: return true
    case .undecided: return false
    case .notLinearizable(let found):
      let others = found.core.filter { $0 != found.operation }.map { "\n  " + text($0) }
      // A restart or a snapshot makes members equal again, so their files need not show the cause.
      let bug: KnownBug? =
        cluster.members.count == 1
        ? (cluster.killCount > 0 ? .unwrittenEntry : nil)
        : (firstRefusal < actions[found.operation].end ?? .max ? .refusedWrite : nil)
      cluster.report(
        .linearizability,
        "\(text(found.operation)); \(found.reason)\(others.joined())",
        guess: bug
      )
      return true
    }
  }
}

extension Sender {
  /// Whom it asks, and as which user, such as `asks m2 as the guest`.
  var text: String {
    switch caller {
    case .client: "asks \(member.name)"
    case .token(nil): "asks \(member.name) without a token"
    case .token: "asks \(member.name) as the guest"
    }
  }
}

extension InternalRaftRequest.Request {
  /// The request in one line.
  var text: String { InternalRaftRequest(self, header: nil).describe() }
}
