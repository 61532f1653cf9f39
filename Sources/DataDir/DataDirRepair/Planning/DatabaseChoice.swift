internal import ByteCoding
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
  /// Whether it is made from the member's own WAL, which may then stay.
  var isOfOwnLog = false

  /// Whether it is joined from what can be read.
  var isJoined: Bool { if case .joined = source { true } else { false } }
  /// Whether it has only keys, at a revision that no other member knows.
  var isNewState: Bool { if case .keys = source { true } else { false } }

  /// Returns the byte ranges of free pages with indexes or revisions that a WAL does not reach.
  ///
  /// etcd gives these to other writes. Left in the file, they would look like a new loss.
  func lostPages(after lastIndex: UInt64) -> [Range<Int>] {
    guard let facts else { return [] }
    let entryCount = lastIndex - min(index, lastIndex)
    let rows = facts.newerOrphans.filter { UInt64(clamping: $0.last - revision) > entryCount }
    let roots = facts.freeRoots.filter { $0.index > lastIndex && $0.page > 0 }
    return (rows.map(\.page) + roots.map(\.page)).map {
      Int($0) * facts.pageByteCount..<Int($0 + 1) * facts.pageByteCount
    }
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

  /// Uses the database that a plan promises.
  init(_ promise: RepairPromise) {
    (index, term, revision, hashKV) = (promise.consistentIndex, nil, promise.revision, nil)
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

extension DatabaseChoice {
  /// Returns the findings against this database when it is checked with the member's WAL.
  ///
  /// A backup has no WAL, so it looks sound although it has inherited a lost write from the member.
  ///
  /// - Parameters:
  ///   - checked: The report on this database beside the WAL.
  ///   - own: The report on the member as it is.
  /// - Returns: The findings.
  func faults(in checked: TargetReport, beyond own: TargetReport) -> [Finding] {
    guard let wal = checked.parts?.wal else { return [] }
    // A later leader may have overwritten the entries that are not known to be committed.
    // A kill often loses the last commit index, but an equal term also shows the same entries.
    let isCommitted =
      index <= min(wal.hardState?.commit ?? 0, wal.lastValidIndex)
      || term != nil && term == wal.term(at: index)
    let ownUsers = own.findings.filter { $0.problem == .passwordEmpty }.map(\.place.key?.bytes)
    return checked.rootFindings.filter { finding in
      finding.problem == .passwordEmpty && !ownUsers.contains(finding.place.key?.bytes)
        || isCommitted && finding.problem == .outcomesUnknown
        || isCommitted && finding.severity == .error
          && finding.isOne(of: [.writeLost, .rowLost, .rowChanged, .stateChanged])
    }
  }
}
