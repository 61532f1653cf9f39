internal import ClientEngine
internal import EtcdMessages
internal import EtcdSimulation
internal import GRPCFormat
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

/// Sends requests in the shapes that Kubernetes' API server uses, as fast as they are answered.
///
/// Each write is a transaction that compares the revision of its object, and lists come in pages of
/// one revision. Events share a lease. Each step of a scenario starts a few workers for a moment, so
/// the load shrinks with the steps.
final class APIServer {
  private static let workersPerStep = 12
  private static let workMilliseconds = 400
  /// Bounds the requests that a fault of one member leaves without an answer.
  private static let workersPerMemberMax = 64
  /// Bounds what the fastest server writes, which must fit on its disk.
  private static let turnsPerWorkerMax = 30
  private static let compactionKey = Array("compact_rev_key".utf8)

  private let cluster: LiveCluster
  private let calls: LiveCalls
  private let watches: Watches
  private var workerCounts: [Int]
  /// The revision of each object by the last answer about it; 0 or nil if it did not exist.
  private var revisions: [[UInt8]: Int64] = [:]
  /// The lease that new events get; 0 for none.
  private var lease: Int64 = 0
  /// The version of the compactor's key, and the revision of its last round.
  private var compactor: (version: Int64, revision: Int64) = (0, 0)

  init(_ cluster: LiveCluster, _ calls: LiveCalls, _ watches: Watches) {
    (self.cluster, self.calls, self.watches) = (cluster, calls, watches)
    workerCounts = cluster.members.map { _ in 0 }
  }

  /// Keeps a member busy for a moment, and now and then compacts or takes a new lease.
  func work(from sender: Sender, _ dice: Dice) {
    watches.keepCache(on: sender.member, asksForProgress: dice.oneIn(4))
    if dice.oneIn(60) { compact(from: sender) }
    if dice.oneIn(20) { calls.grantLease(seconds: 2, from: sender) { self.lease = $0 } }
    let (start, position) = (cluster.now, sender.member.position)
    let worker = Sender(client: sender.client, member: sender.member, isDrawn: false)
    let count = min(Self.workersPerStep, Self.workersPerMemberMax - workerCounts[position])
    var (leftCount, servedCount) = (count, 0)
    func end() {
      workerCounts[position] -= 1
      leftCount -= 1
      guard leftCount == 0 else { return }
      let text =
        "\(sender.text): reads and writes of objects, \(count) at a time → \(servedCount) served"
      let kind: ClusterTrace.Kind = servedCount > 0 ? .served : .unknown
      cluster.trace.add(kind, .client(sender.client), text, at: start, until: cluster.now)
    }
    func take(turn: Int) {
      guard turn < Self.turnsPerWorkerMax, cluster.now <= start + Self.workMilliseconds else {
        return end()
      }
      readOrWrite(from: worker, dice) { isServed in
        guard isServed else { return end() }
        servedCount += 1
        take(turn: turn + 1)
      }
    }
    workerCounts[position] += count
    for _ in 0..<count { take(turn: 0) }
  }

  private func readOrWrite(from sender: Sender, _ dice: Dice, _ done: @escaping (Bool) -> Void) {
    let resource = dice.element(of: ["pods", "leases", "configmaps", "events"])
    let folder = "/registry/\(resource)/namespace-\(dice.int(in: 1...4))"
    let key = Array("\(folder)/name-\(dice.int(in: 1...16))".utf8)
    // `0` follows `/`.
    var range = RangeRequest.with {
      ($0.key, $0.rangeEnd) = (Array("\(folder)/".utf8), Array("\(folder)0".utf8))
    }
    switch dice.int(in: 1...100) {
    case 1: range.countOnly = true
    case 2...4: range.limit = 6
    case 5...45: (range.key, range.rangeEnd) = (key, [])
    case 46...50: return change(key, by: .deleteRange(.with { $0.key = key }), from: sender, done)
    default:
      var put = PutRequest.with { ($0.key, $0.value) = (key, calls.newValue()) }
      put.value += repeatElement(UInt8(ascii: "."), count: dice.oneIn(50) ? 5_000 : 300)
      if resource == "events" { put.lease = lease }
      return change(key, by: .put(put), from: sender, done)
    }
    read(range, from: sender, done)
  }

  /// Reads all pages of a range, at the revision of the first.
  private func read(_ range: RangeRequest, from sender: Sender, _ done: @escaping (Bool) -> Void) {
    calls.send(.range(range), from: sender) { [self] result in
      guard case .success(.range(let page)) = result else { return done(false) }
      // A page that does not advance is wrong, which the history will show.
      guard page.more, let last = page.kvs.last?.key, !last.lexicographicallyPrecedes(range.key)
      else { return done(true) }
      var next = range
      next.key = last + [0]
      if next.revision == 0 { next.revision = page.header?.revision ?? 0 }
      read(next, from: sender, done)
    }
  }

  /// Changes an object if its revision is the known one, and else learns its revision.
  private func change(
    _ key: [UInt8],
    by write: RequestOp.Request,
    from sender: Sender,
    _ done: @escaping (Bool) -> Void
  ) {
    let isKnown = Compare.with {
      ($0.key, $0.target, $0.targetUnion) = (key, .mod, .modRevision(revisions[key] ?? 0))
    }
    calls.send(.guarded(write, by: isKnown), from: sender) { [self] result in
      if case .failure(let failure) = result, failure.error.code == .notFound { lease = 0 }
      guard case .success(.txn(let response)) = result else { return done(false) }
      if response.succeeded, case .put = write {
        revisions[key] = response.header?.revision
      } else {
        revisions[key] = response.foundPair?.modRevision
      }
      done(true)
    }
  }

  /// Claims a round of compaction; the winner compacts at the revision of the round before.
  private func compact(from sender: Sender) {
    let (key, last) = (Self.compactionKey, compactor)
    let isFirst = Compare.with {
      ($0.key, $0.target, $0.targetUnion) = (key, .version, .version(last.version))
    }
    let put = PutRequest.with { ($0.key, $0.value) = (key, Array("\(last.revision)".utf8)) }
    calls.send(.guarded(.put(put), by: isFirst), from: sender) { [self] result in
      guard case .success(.txn(let response)) = result else { return }
      compactor = (response.foundPair?.version ?? last.version &+ 1, response.header?.revision ?? 0)
      guard response.succeeded, last.revision > 0 else { return }
      calls.compact(at: last.revision, isPhysical: false, from: sender)
    }
  }
}

extension KeySpaceRequest {
  /// A transaction that writes if a condition holds, and else reads the key of the condition.
  fileprivate static func guarded(_ write: RequestOp.Request, by condition: Compare) -> Self {
    let read = RequestOp(.range(.with { $0.key = condition.key }))
    return .txn(
      .with { ($0.compare, $0.success, $0.failure) = ([condition], [RequestOp(write)], [read]) }
    )
  }
}

extension TxnResponse {
  /// What a guarded write has read instead of writing.
  fileprivate var foundPair: KeyValue? {
    if case .range(let range) = responses.first?.response { range.kvs.first } else { nil }
  }
}
