internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat
internal import MVCCStore
internal import ProtoWire

/// Sends a script to a server and to the model, and compares every answer, state and event.
final class ScriptPlayer {
  /// A watch of the script.
  struct OpenWatch {
    let id: Int64
    let request: WatchCreateRequest
    /// The server's revision when it created the watch.
    let creation: Int64
  }

  let trial: Trial
  let model: ModelStore
  lazy var stream = RecordedWatches(trial)
  var watches: [OpenWatch] = []
  /// The server's revision for each of the model's; others may use those in between.
  private var revisions: [Int64]
  private var highestRevision: Int64
  private var compactRevision: Int64 = 0
  /// The IDs of the script's leases.
  private var leases: [Int64: Int64] = [:]

  private static let leaseSeconds: Int64 = 600
  private static let farFuture: Int64 = 1_000_000_000

  init(_ trial: Trial) throws {
    (self.trial, model, highestRevision) = (trial, try ModelStore(), try trial.begin())
    revisions = [0, highestRevision]
  }

  var observed: AnswerText { AnswerText(shell: trial.shell) }
  var expected: AnswerText { AnswerText(shell: trial.shell, serverRevision: serverRevision) }

  func serverRevision(_ revision: Int64) -> Int64 {
    revision < revisions.count ? revisions[Int(revision)] : revisions[1] + revision - 1
  }

  /// Returns the model's revision for one of a script, which counts backwards.
  private func modelRevision(_ back: Int64) -> Int64 {
    back == 0 ? 0 : back < 0 ? Self.farFuture + 1 : max(1, model.revision + 1 - back)
  }

  func play(_ script: Script) throws {
    for step in script.steps {
      switch step {
      case .keys(let request): try play(request)
      case .compact(let back): try compact(at: modelRevision(back))
      case .grant(let number): try grant(number)
      case .revoke(let number): try leases[number].map(revoke)
      case .timeToLive(let number): try leases[number].map(checkKeys(ofLease:))
      case .watch(let request): try watch(request)
      }
    }
    try checkWatches()
  }

  // MARK: Keys

  private func play(_ step: RequestOp.Request) throws {
    let placed = Namespace(trial.key("")).entering(RequestOp(step)).request ?? step
    var request = placed.mapping(revision: modelRevision) { leases[$0] ?? 0 }
    switch request {
    case .range(var range):
      if try model.hasTies(range) { range.sortTarget = .key }
      request = .range(range)
      trial.law =
        range.revision == 0 ? .range : range.revision <= compactRevision ? .compaction : .history
    case .put: trial.law = .put
    case .deleteRange: trial.law = .delete
    case .txn: trial.law = .txn
    }
    try compare(request)
    if case .range = request { return }
    try checkState()
  }

  private func compare(_ request: RequestOp.Request) throws {
    let result: Result<ResponseOp.Response, RPCError> =
      switch request.mapping(revision: serverRevision, lease: { $0 }) {
      case .range(let range): try trial.send(range).map { .range($0) }
      case .put(let put): try trial.send(put).map { .put($0) }
      case .deleteRange(let delete): try trial.send(delete).map { .deleteRange($0) }
      case .txn(let txn): try trial.send(txn).map { .txn($0) }
      }
    let right = try model.answer(request)
    guard case .success(let response) = result else {
      return try trial.expect(observed(result), expected(right))
    }
    let isChange = revisions.count == model.revision
    if isChange { revisions.append(trial.run.isAlone ? highestRevision + 1 : response.revision) }
    try trial.expect(observed(result), expected(right))
    try check(revision: response.revision, isChange: isChange)
  }

  /// Compares all keys, so that a wrong effect counts against the request that had it.
  private func checkState(at revision: Int64 = 0) throws {
    try trial.unrecorded {
      try compare(
        .range(.with { ($0.key, $0.rangeEnd, $0.revision) = (trial.key(""), trial.end, revision) })
      )
    }
  }

  private func check(revision: Int64, isChange: Bool) throws {
    let (law, least) = (trial.law, highestRevision &+ (isChange ? 1 : 0))
    trial.law = .revisions
    try trial.require(
      trial.run.isAlone ? revision == least : revision >= least,
      "revision \(trial.shell.text(revision: revision)) in the header",
      expected: trial.shell.text(revision: least) + (trial.run.isAlone ? "" : " or higher")
    )
    (trial.law, highestRevision) = (law, revision)
  }

  private func compact(at revision: Int64) throws {
    // The revision before the script may be compacted already.
    guard revision > 1 else { return }
    // A watch that lags behind would rightly be canceled.
    try checkWatches()
    trial.law = .compaction
    let request = CompactionRequest.with {
      ($0.revision, $0.physical) = (serverRevision(revision), true)
    }
    let right = try model.result { try model.store.compact(.with { $0.revision = revision }) }
    try trial.expect(trial.send(request).text, right.text)
    guard case .success = right else { return }
    compactRevision = revision
    for past in [0, revision, revision - 1] { try checkState(at: past) }
  }

  // MARK: Leases

  private func grant(_ number: Int64) throws {
    trial.law = .leaseKeys
    let lease = try trial.call(LeaseGrantRequest.with { $0.ttl = Self.leaseSeconds })
    try trial.expect("TTL \(lease.ttl)", "TTL \(Self.leaseSeconds)")
    let isNew = lease.id != 0 && model.leases.ids.insert(lease.id).inserted
    try trial.require(isNew, "ID \(trial.shell.word(lease: lease.id))", expected: "a new ID")
    leases[number] = lease.id
  }

  private func revoke(_ lease: Int64) throws {
    let keys = model.keys(of: lease)
    // The header of a revocation may have a later revision; only a watch would tell the right one.
    guard trial.run.isAlone || keys.isEmpty else { return }
    trial.law = .leaseKeys
    let right = model.leases.ids.remove(lease) == nil ? RPCError.leaseNotFound.text : "success"
    try trial.expect(trial.send(LeaseRevokeRequest.with { $0.id = lease }).text, right)
    if try model.store.deleteKeys(keys) > 0 {
      highestRevision += 1
      revisions.append(highestRevision)
    }
    try checkState()
  }

  private func checkKeys(ofLease lease: Int64) throws {
    func text(_ ttl: Int64, _ keys: [[UInt8]]) -> String {
      "granted TTL \(ttl), keys: " + observed.list(keys.map(trial.shell.word).sorted())
    }
    trial.law = .leaseKeys
    let right = text(model.leases.exists(lease) ? Self.leaseSeconds : 0, model.keys(of: lease))
    let request = LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (lease, true) }
    var found = try trial.call(request)
    // The leader answers, and it may apply a write later than the member that has confirmed it.
    let end = trial.now + trial.waitMillisecondsMax
    while text(found.grantedTTL, found.keys) != right, trial.now < end {
      try trial.wait(50)
      found = try trial.unrecorded { try trial.call(request) }
    }
    try trial.expect(text(found.grantedTTL, found.keys), right)
  }

  // MARK: Watches

  private func watch(_ step: WatchCreateRequest) throws {
    var request = Namespace(trial.key("")).entering(step)
    if step.startRevision != 0 {
      request.startRevision = serverRevision(
        max(modelRevision(step.startRevision), compactRevision + 1)
      )
    }
    trial.law = .events
    let answer = try stream.create(request)
    let revision = answer.header?.revision ?? 0
    guard !answer.canceled else {
      throw trial.violation("refused: \(answer.cancelReason)", "a watch")
    }
    // A member that lags behind may begin earlier, but none may skip changes that are yet to come.
    let creation = trial.run.isAlone ? min(revision, highestRevision) : revision
    watches.append(OpenWatch(id: answer.watchID, request: request, creation: creation))
  }
}

extension ResponseOp.Response {
  fileprivate var revision: Int64 {
    switch self {
    case .range(let response): response.header?.revision ?? 0
    case .put(let response): response.header?.revision ?? 0
    case .deleteRange(let response): response.header?.revision ?? 0
    case .txn(let response): response.header?.revision ?? 0
    }
  }
}

extension RequestOp.Request {
  /// Returns the request with other revisions and leases.
  fileprivate func mapping(revision: (Int64) -> Int64, lease: (Int64) -> Int64) -> Self {
    switch self {
    case .range(var range):
      for field in [
        \RangeRequest.revision, \.minModRevision, \.maxModRevision, \.minCreateRevision,
        \.maxCreateRevision,
      ] {
        range[keyPath: field] = revision(range[keyPath: field])
      }
      return .range(range)
    case .put(var put):
      put.lease = lease(put.lease)
      return .put(put)
    case .deleteRange: return self
    case .txn(var txn):
      for (index, compare) in txn.compare.enumerated() {
        txn.compare[index].targetUnion =
          switch compare.targetUnion {
          case .createRevision(let given): .createRevision(revision(given))
          case .modRevision(let given): .modRevision(revision(given))
          case .lease(let given): .lease(lease(given))
          case .version, .value, nil: compare.targetUnion
          }
      }
      for branch in [\TxnRequest.success, \.failure] {
        txn[keyPath: branch] = txn[keyPath: branch].compactMap(\.request).map {
          RequestOp($0.mapping(revision: revision, lease: lease))
        }
      }
      return .txn(txn)
    }
  }
}
