internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import RepairAudit
internal import Replay
internal import SchemaFormat

/// A database with which a member can continue.
struct DatabaseChoice {
  /// Where it comes from.
  var source = RepairPlan.DatabaseSource.file
  /// Changes to the file.
  var changes = FileChanges()
  /// Description of the changes.
  var steps: [RepairStep] = []
  /// What is known of its small buckets; nil if they are made for the new log.
  var facts: BackendFacts?
  /// The report on the file; nil for a database that is written anew.
  var report: TargetReport?
  /// Index of the last entry that it has applied.
  let index: UInt64
  /// Term of that entry; nil if the database does not say so, as up to 3.4.
  let term: UInt64?
  /// Its current revision.
  let revision: Int64
  /// HashKV at that revision.
  let hashKV: UInt32?
  /// Whether the file must be raised to ``revision``, as `--bump-revision` does.
  var isBumped = false

  /// Whether it is joined from what can be read.
  var isJoined: Bool { if case .joined = source { true } else { false } }
  /// Whether it has only keys, at a revision that no other member knows.
  var isNewState: Bool { if case .keys = source { true } else { false } }

  /// Returns the byte ranges of free pages with revisions that `entryCount` entries cannot reach.
  ///
  /// etcd gives their revisions to other writes. Left in the file, they would look like a new loss.
  func lostPages(entryCount: UInt64) -> [Range<Int>] {
    guard let facts else { return [] }
    let lost = facts.newerOrphans.filter { UInt64(clamping: $0.last - revision) > entryCount }
    return lost.map { Int($0.page) * facts.pageByteCount..<Int($0.page + 1) * facts.pageByteCount }
  }

  /// Uses a verified database; nil if it is damaged, or has no consistent index.
  init?(_ result: TargetReport, _ changes: FileChanges = FileChanges(), _ steps: [RepairStep] = [])
  {
    guard let backend = result.parts?.backend, backend.isWhole, let index = backend.consistentIndex
    else { return nil }
    (self.changes, self.steps, report, facts) = (changes, steps, result, backend)
    (self.index, term, revision, hashKV) = (
      index, backend.term, backend.revision, result.facts.hashKV
    )
  }

  /// Uses a database that is rebuilt from the log.
  init(_ rebuild: DatabaseRebuild) {
    let report = rebuild.report
    (source, steps) = (
      .rebuilt(rebuild), [.rebuild(through: report.lastIndex, proof: rebuild.proof)]
    )
    (index, term, revision, hashKV) = (
      report.lastIndex, report.term, report.revision, report.hashKV
    )
    facts = BackendFacts(rebuild.smallBuckets.mapValues(\.byKey))
  }

  /// Uses the database with which a restore began the log, at the index that it gave it.
  init(origin changes: FileChanges, _ step: RepairStep, index: UInt64, revision: Int64) {
    (self.changes, steps) = (changes, [step])
    (self.index, term, self.revision, hashKV) = (index, 1, revision, nil)
  }

  /// Uses some keys, at a later index and revision.
  init(_ state: KeptState, _ step: RepairStep, index: UInt64, revision: Int64) {
    (source, steps) = (.keys(state), [step])
    (self.index, term, self.revision, hashKV) = (index, nil, revision, nil)
  }

  /// Uses a database that is joined from what can be read.
  init(_ joined: JoinedDatabase) {
    (source, steps) = (.joined(joined), [.join(joined.counts)])
    facts = BackendFacts(joined.buckets)
    (index, term, revision, hashKV) = (joined.consistentIndex, joined.term, joined.revision, nil)
  }
}

extension BackendFacts {
  /// Creates the facts of a planned database from all its buckets except `key`.
  fileprivate init(_ all: [EtcdBucket: [[UInt8]: [UInt8]]]) {
    self.init(file: "")
    for (bucket, pairs) in all {
      buckets[bucket.rawValue] = pairs.map { BucketPair(key: $0, value: $1, page: 0) }
        .sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }
  }
}

extension RepairPlan {
  /// Describes what the plan would write, for the audit.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  func result(_ promise: RepairPromise) throws -> RepairResult {
    var result = RepairResult(
      consistentIndex: promise.consistentIndex,
      lastIndex: promise.lastIndex,
      revision: promise.revision
    )
    switch database {
    case .file:
      let (view, path) = (
        ChangedView(base: reader, changes: changes), report.parts?.layout.database?.path ?? ""
      )
      let isOwn = changes.patches[path] == nil && changes.substitutes[path] == nil
      result.hasDatabase = !isOwn || report.parts?.backend != nil
      if isOwn { result.hashKV = report.facts.hashKV }
      if result.hasDatabase { try result.read(databaseAt: path, on: view) }
    case .joined(let joined): result = joined.result(lastIndex: promise.lastIndex)
    case .keys(let state):
      let keys = try state.read()
      (result.claim, result.buckets) = (state.claim, try keys.buckets().mapValues(\.byKey))
      result.buckets[.alarm] = nil
      result.forEachRow = { body in
        for key in keys.keys.sorted(by: { $0.modified < $1.modified }) {
          let value = try keys.pair(of: key).encoded(as: .gogo)
          body(RevisionKey(revision: key.modified), value.rawSpan)
        }
      }
    case .rebuilt(let rebuild):
      let compacted = max(rebuild.report.compactRevision, 0)
      (result.compaction, result.rowSums) = ((compacted, compacted), rebuild.rowSums)
      (result.buckets, result.forEachRow) = (
        rebuild.smallBuckets.mapValues(\.byKey), rebuild.forEachRow
      )
    }
    for case .compact(let revision) in edits { result.compaction.scheduled = revision }
    if edits.contains(.disableAuth) { result.isAuthEnabled = false }
    for case .bump(let revision) in edits { result.bump(to: revision) }
    if log == nil, let first = firstIndex ?? report.parts?.wal?.firstIndex {
      result.firstIndex = first
    }
    result.termRuns =
      log.map { $0.entries?.survey.entries.termRuns ?? [] } ?? report.parts?.wal?.termRuns ?? []
    let members = report.parts?.members ?? []
    let voterCount = try log?.remainingVoterCount() ?? members.count { !$0.isLearner }
    let id = report.parts?.owner?.id ?? log?.metadata.nodeID
    let owner = (log?.membership.members ?? members).first { $0.id == id }
    result.removedIDs = log?.membership.removed ?? []
    result.isAlone = report.kind != .dataDir || voterCount <= 1 && owner?.isLearner != true
    return result
  }
}

extension RepairResult {
  /// Adds what `--bump-revision` writes: a row without a key, and a compaction at it.
  fileprivate mutating func bump(to revision: Int64) {
    (compaction.scheduled, witnessRows) = (revision, nil)
    forEachRow = { [earlier = forEachRow] body in
      try earlier(body)
      body(RevisionKey(revision: Revision(main: revision)), RawSpan())
    }
  }
}
