internal import Applying
internal import AuthCore
internal import ByteCoding
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import Findings
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// The reads and acknowledged writes of a server that was started on damaged or repaired files.
struct SecondLife {
  private let choices: Choices
  private let isAPIServer: Bool
  /// The last acknowledged write of each key.
  private var writes: [Ledger.Item: Ledger.Write] = [:]
  /// The values of failed or timed-out writes, by key; nil for a deletion.
  private var unanswered: [Ledger.Item: [[UInt8]?]] = [:]
  /// The keys that it served in the end.
  private var served = Ledger.State()
  /// The revision with which it started.
  private var firstRevision: Int64 = 0
  private var hasCompacted = false
  /// Whether the database has all writes, because the server ran on after the last one.
  private var isCommitted = false

  /// Whether a key has the value of an acknowledged put of this life.
  var hasPut: Bool { writes.keys.contains { served[$0] != nil } }

  /// Starts the server, lets clients write, and kills it; nil if it does not start.
  ///
  /// With `isAPIServer`, clients act like Kubernetes: each write is a transaction that compares
  /// `mod_revision`, and a compaction is likely.
  init?(on files: inout DamagedFiles, isAPIServer: Bool = false, _ choices: Choices) throws {
    (self.choices, self.isAPIServer) = (choices, isAPIServer)
    var padded = LedgerServer.padded(files.files, "m1/")
    // The zeros of the first life were few, and those of etcd would last.
    if let last = padded.keys.filter({ $0.hasSuffix(".wal") }).max(),
      padded[last]?.suffix(8).allSatisfy({ $0 == 0 }) == true
    {
      padded[last]? += [UInt8](repeating: 0, count: 1 << 17)
    }
    let disk = InMemoryFileSystem(padded)
    let cluster = try InitialCluster(parsing: "m1=http://m1:2380")
    let start = Result {
      try LoneMember(in: disk, "") { options in
        options = MemberOptions(.found(cluster)) {
          ($0.name, $0.segmentByteCount) = ("m1", 1 << 20)
        }
      }
    }
    guard case .success(let server) = start,
      case .success(let first) = Result(catching: { try read(server) })
    else { return nil }
    firstRevision = first
    try choices.steps(choices.bool() ? 0...4 : 5...60) { number in try write(number, to: server) }
    let revision = try read(server)
    hasCompacted = choices.chance(isAPIServer ? 3 : 1, in: 4)
    if hasCompacted {
      choices.note("compact \(revision)")
      _ = Result { try ask(.compaction(.with { $0.revision = revision }), server) }
    }
    isCommitted = choices.bool()
    server.pass(isCommitted ? 1_000 : 0)
    files.replaceMember(by: try disk.leftByKill(as: "m1"))
    _ = Result { try server.member.stop() }
  }

  private func ask(_ request: InternalRaftRequest.Request, _ server: LoneMember) throws
    -> ClientAnswer.Body
  {
    try server.ask(.request(request), Credentials(commonName: "root"))
  }

  /// Notes the keys, and returns the revision.
  @discardableResult
  private mutating func read(_ server: LoneMember) throws -> Int64 {
    let all = RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }
    guard case .applied(.range(let range)) = try ask(.range(all), server) else {
      throw Falsified("the member does not answer a read")
    }
    served = Ledger.State(range.kvs)
    return range.header?.revision ?? 0
  }

  private mutating func write(_ number: Int, to server: LoneMember) throws {
    let key = Array("/k/\(choices.bool() ? "\(choices.int(in: 0...9))" : "late\(number)")".utf8)
    let item = Ledger.Item(.key, key)
    let value = choices.chance(1, in: 8) ? nil : Array("late value \(number)".utf8)
    let put = value.map { value in PutRequest.with { ($0.key, $0.value) = (key, value) } }
    let deletion = DeleteRangeRequest.with { $0.key = key }
    var request: InternalRaftRequest.Request = put.map { .put($0) } ?? .deleteRange(deletion)
    if isAPIServer {
      let known = served[item]?.revision ?? 0
      let compare = Compare.with {
        ($0.key, $0.target, $0.targetUnion) = (key, .mod, .modRevision(known))
      }
      let write = put.map { RequestOp(.put($0)) } ?? RequestOp(.deleteRange(deletion))
      request = .txn(.with { ($0.compare, $0.success) = ([compare], [write]) })
    }
    guard case .success = Result(catching: { try ask(request, server) }),
      case .status(let status) = try server.ask(.status, Credentials(commonName: "root"))
    else { return unanswered[item, default: []].append(value) }
    let revision = try read(server)
    choices.note("\(value == nil ? "delete" : "put") \(item.text): revision \(revision)")
    writes[item] = Ledger.Write(
      index: status.appliedIndex,
      revision: revision,
      items: [item],
      state: [:]
    )
  }

  /// Checks the keys that clients have read, if the WAL lost more writes than the server skipped.
  ///
  /// If the WAL was truncated, the repair must change no key. After other damage, it must name each
  /// changed key as a loss.
  func checkNothingChanged(_ outcome: RepairTrial.Outcome, loggedRevision: Int64, isTruncated: Bool)
    throws
  {
    guard isCommitted, firstRevision - loggedRevision > unanswered.values.joined().count else {
      return
    }
    let changed = outcome.served.differences(from: served, in: [.key], withRevisions: true)
    choices.tally("only the database has some revisions")
    choices.tally("and the result has other keys", if: !changed.isEmpty)
    let wrong = changed.filter { item in
      isTruncated || !outcome.losses.contains { $0.names(item) }
    }
    try choices.hold(wrong.isEmpty, "\(wrong.map(\.text)) are not as clients have read them")
  }

  /// Checks that each key has its last acknowledged value, or is reported as a loss.
  ///
  /// A write before the damage counts only if its entry is among the logged ones.
  func check(_ outcome: RepairTrial.Outcome, of trial: RepairTrial, logged: Set<UInt64>) throws {
    let (ledger, hasAlarm) = (trial.ledger, outcome.served.keys.contains { $0.bucket == .alarm })

    let items = Set(served.keys).union(outcome.served.keys).union(ledger.state.keys)
    for item in items.filter({ $0.bucket == .key }).sorted(by: { $0.text < $1.text }) {
      let (kept, seen) = (outcome.served[item]?.bytes, served[item]?.bytes)
      if outcome.losses.contains(where: { $0.names(item) }) { continue }
      if unanswered[item]?.contains(kept) == true { continue }
      let write = writes[item] ?? ledger.writes[ledger.lastChange(of: item, within: ledger.count)]
      let isDeclared = outcome.grade != .whole && !hasWritten(item, seen)
      let isRight = kept == (writes[item] == nil ? ledger.state[item]?.bytes : seen)
      // Without the first writes, a skipped entry looks like one that was refused, or like a put
      // whose key a range deletion or a revocation has removed before a compaction.
      let mayLookDeleted = kept == nil && (hasCompacted || trial.cluster.compactRevision > 0)
      let mayLookRefused = trial.oracle.couldRefuse || hasAlarm || write.isConditional
      let isHidden =
        !trial.oracle.beginsWithFirstWrite && outcome.losses.isEmpty
        && (mayLookRefused || mayLookDeleted)
      let isKnown =
        writes[item] != nil || kept != seen || logged.contains(write.index) && !isHidden
      try choices.hold(
        isRight || isDeclared || !isKnown,
        "\(item.text) is \(kept == nil ? "missing" : "wrong") and not named; its last write is "
          + "entry \(write.index), at revision \(write.revision); the result has "
          + "\(printable(kept ?? [], limit: 20)), and clients saw \(printable(seen ?? [], limit: 20))"
      )
      let isForeign = seen != nil && !ledger.writes.contains { $0.state[item]?.bytes == seen }
      try choices.hold(
        kept == seen || !isForeign || writes[item] != nil
          || outcome.grade != .whole && !isCommitted,
        "\(item.text) was served from the other history, and its loss is not named"
      )
    }
  }

  /// Checks that each key has its last acknowledged value of both lives, or is reported as a loss.
  func checkEveryKey(_ outcome: RepairTrial.Outcome, of trial: RepairTrial) throws {
    let ledger = trial.ledger
    let items = Set(served.keys).union(outcome.served.keys).union(ledger.state.keys)
    for item in items.filter({ $0.bucket == .key }).sorted(by: { $0.text < $1.text }) {
      let kept = outcome.served[item]?.bytes
      let write = writes[item] ?? ledger.writes[ledger.lastChange(of: item, within: ledger.count)]
      try choices.hold(
        kept == (writes[item] == nil ? ledger.state : served)[item]?.bytes
          || unanswered[item]?.contains(kept) == true
          || outcome.losses.contains { $0.names(item) }
          || outcome.grade != .whole && !hasWritten(item, served[item]?.bytes),
        "\(item.text) is \(kept == nil ? "missing" : "wrong") and not named; its last write is "
          + "entry \(write.index), at revision \(write.revision)"
      )
    }
  }

  /// Checks that a whole result is what the server has last served; any other names its lost puts.
  func checkNothingUnnamed(_ outcome: RepairTrial.Outcome) throws {
    for item in outcome.served.differences(from: served, in: [.key], withRevisions: false)
    where !outcome.losses.contains(where: { $0.names(item) }) {
      try choices.hold(
        unanswered[item]?.contains(outcome.served[item]?.bytes) == true
          || outcome.grade != .whole && !hasWritten(item, served[item]?.bytes),
        "\(item.text) is \(outcome.served[item] == nil ? "missing" : "back or wrong") and not named"
      )
    }
  }

  /// Whether the last request of this life about a key has put a value, so that its WAL has that.
  private func hasWritten(_ item: Ledger.Item, _ value: [UInt8]?) -> Bool {
    writes[item] != nil && value != nil && unanswered[item] == nil
  }
}
