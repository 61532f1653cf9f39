internal import Applying
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import ProtoWire
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// Says of a plan what a ``Proof`` can check: which base and which entries lead to its files.
struct ClaimMaker {
  let pool: SourcePool
  /// Verifies a database that is no named source.
  let open: (_ path: String) throws -> SourceReader?
  /// Whether the operator names only the backup that the WAL continues, as `--keep wal` says.
  var isVouchedFor = false
  /// Whether the member's result is that of its whole cluster.
  var isNewest = false
  /// The member's database before its last commit; nil if that is not proposed.
  var older: SourceReader?
  /// What the member's WAL shows to be wrong in other databases, by their paths.
  var findings: [String: [Finding]] = [:]

  private var own: SourceReader { pool.related.own }

  /// Returns the claim of a plan, as it was before any compaction was added.
  ///
  /// - Throws: `FileError` or `ReplayError` if a source cannot be read.
  func claim(of plan: RepairPlan, _ promise: RepairPromise) throws -> Claim {
    var claim = Claim(try plan.result(promise))
    claim.isNewest = isNewest
    let choices = plan.applyChoices
    switch plan.uncompacted ?? plan.database {
    case .file: try describeKeptFile(of: plan, promise, into: &claim)
    case .rebuilt(let rebuild):
      try setBase(
        to: try rebuild.basePath.flatMap { try source(at: $0, in: pool.related) },
        into: &claim
      )
      (claim.result.rows, claim.result.buckets) = (
        rebuild.rowSums, rebuild.smallBuckets.mapValues(\.byKey)
      )
      claim.result.compaction = max(rebuild.report.compactRevision, 0)
    case .joined(let joined):
      (claim.base, claim.start) = (.database(try pool.facts(of: joined.source)), try joined.start())
      claim.takeStartAsResult()
    case .keys(let state): try describeKeys(of: state, into: &claim)
    }
    for edit in plan.edits { edit.apply(to: &claim.result.buckets) }
    claim.log = try plan.log?.entries.pieces.last?.log ?? log(for: claim)
    (claim.options, claim.arbiter) = (
      choices.options, { [choices, index = claim.start.index] in choices.arbiter(after: index) }
    )
    return claim
  }

  private func source(at path: String, in related: RelatedSources) throws -> SourceReader? {
    try ([related.own] + related.relatives.map(\.source)).first { $0.layout.database?.path == path }
      ?? open(path)
  }

  /// Begins with the tree of a source, or without one with the empty state.
  private func setBase(to source: SourceReader?, into claim: inout Claim) throws {
    guard let source else {
      // Most rows of the replay are those that the member has, and need no memory of their own.
      return claim.start.rows = RowList(sharing: [try own.rows().rows])
    }
    let path = source.layout.database?.path ?? ""
    claim.begin(with: source, try pool.facts(of: source), findings: findings[path] ?? [])
  }

  private func describeKeptFile(
    of plan: RepairPlan,
    _ promise: RepairPromise,
    into claim: inout Claim
  )
    throws
  {
    let path = own.layout.database?.path ?? ""
    let other = try plan.changes.substitutes[path].flatMap { try source(at: $0, in: pool.related) }
    // Only the step back to the commit before patches the database.
    try setBase(to: other ?? (plan.changes.patches[path] == nil ? own : older), into: &claim)
    // Writes that the disk has lost from the last commit may be missing in the one before, too.
    if case .database(var facts) = claim.base, other == nil, plan.changes.patches[path] != nil,
      own.damage.isMixed, let wal = own.report?.parts?.wal
    {
      facts.database?.noteLostWrites(beside: wal)
      claim.base = .database(facts)
    }
    if case .database(let facts) = claim.base, plan.restoresAgain {
      (claim.base, claim.start.index) = (
        .restored(facts, isVouchedFor: isVouchedFor), promise.consistentIndex
      )
    }
    for case .bump(let revision) in plan.edits { claim.start.bump(to: revision) }
    // A database that has applied no entry is made anew from the WAL.
    if claim.start.index == 0, claim.start.rows.isEmpty, plan.report.kind == .dataDir {
      claim.base = .empty
    }
    claim.takeStartAsResult()
  }

  private func describeKeys(of state: KeptState, into claim: inout Claim) throws {
    var kept = Claim.Start()
    (kept.revision, kept.compaction) = (state.revision, state.revision)
    (kept.rows, kept.buckets) = (state.rows, state.buckets)
    // The kept keys are the result; the first state follows from their origin.
    claim.start = kept
    claim.takeStartAsResult()
    claim.result.state = state.state
    switch state.origin {
    case .files(let related, let path):
      claim.start = Claim.Start()
      try setBase(
        to: try path.flatMap { try source(at: $0, in: related) },
        into: &claim
      )
    case .salvage: claim.base = .salvage
    }
  }

  /// Returns the WAL with the last entry of a result that gets no entries from another one.
  private func log(for claim: Claim) throws -> LogFacts? {
    var last = claim.result.lastIndex
    if case .earlier(_, let index) = claim.result.state { last = index ?? claim.start.index }
    guard claim.result.state != .mixed else { return nil }
    var logs = try pool.log().wals
    if last == claim.start.index, case .database(let base) = claim.base {
      logs = [base.log].compactMap { $0 } + logs
    }
    logs = logs.filter { $0.runs.holds(last) && $0.reader != nil }
    let keepsLog = claim.result.newLog == nil
    return logs.first { keepsLog || last == claim.start.index || $0.commit >= last } ?? logs.first
  }
}

extension Claim.Start {
  /// Adds what `--bump-revision` writes: a row without a key, and a compaction at it.
  fileprivate mutating func bump(to revision: Int64) {
    let at = RevisionKey(revision: Revision(main: revision))
    (self.revision, compaction) = (revision, revision)
    rows.append(HashedRow(at, KeyValueView(), in: RawSpan()))
    reader = { [earlier = reader] body in
      try earlier(body)
      body(at, RawSpan())
    }
  }
}

extension DatabaseChange {
  /// Makes the change to leases or to auth.
  fileprivate func apply(to buckets: inout Buckets) {
    switch self {
    case .disableAuth: buckets[.auth]?[Array(AuthKey.authEnabled.rawValue.utf8)] = [0]
    case .addLeases(let ids):
      for id in ids { buckets[.lease, default: [:]][id.bigEndianBytes] = Lease.placeholder(id) }
    case .delete(let deletion):
      if let bucket = EtcdBucket(rawValue: deletion.bucket) { buckets[bucket]?[deletion.key] = nil }
    case .compact, .bump, .setPosition, .replaceMembers: break
    }
  }
}

extension RepairPlan {
  /// The release and the flags with which its entries are applied.
  var applyChoices: ApplyChoices {
    if case .rebuilt(let rebuild) = database { return rebuild.choices }
    let id = report.parts?.wal?.metadata?.nodeID ?? 0
    return ApplyChoices(minor: report.facts.minor ?? 5, memberID: id)
  }
  /// Describes the WAL and the members that it would write.
  fileprivate func result(_ promise: RepairPromise) throws -> RepairResult {
    var result = RepairResult(
      consistentIndex: promise.consistentIndex,
      lastIndex: promise.lastIndex
    )
    let members = report.parts?.members ?? []
    let voterCount = try log?.remainingVoterCount() ?? members.count { !$0.isLearner }
    let id = report.parts?.owner?.id ?? log?.metadata.nodeID
    let owner = (log?.membership.members ?? members).first { $0.id == id }
    result.isAlone = report.kind != .dataDir || voterCount <= 1 && owner?.isLearner != true
    result.memberID = log?.metadata.nodeID
    result.newLog = log?.state
    result.dropsLearners = !goal.goesOnAlone && log?.dropsMemberChanges == true
    return result
  }
}
