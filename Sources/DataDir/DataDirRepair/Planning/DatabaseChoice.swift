internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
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
  /// What a check has found in the file; nil for a database that is written anew.
  var facts: BackendFacts?
  /// Index of the last entry that it has applied.
  let index: UInt64
  /// Term of that entry; nil if the database does not say so, as up to 3.4.
  let term: UInt64?
  /// Its current revision.
  let revision: Int64
  /// HashKV at that revision.
  let hashKV: UInt32?

  /// Uses a verified database; nil if it is damaged, or has no consistent index.
  init?(_ result: TargetReport, _ changes: FileChanges = FileChanges(), _ steps: [RepairStep] = [])
  {
    guard let backend = result.parts?.backend, backend.isWhole, let index = backend.consistentIndex
    else { return nil }
    (self.changes, self.steps, facts) = (changes, steps, backend)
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
  }

  /// Uses the keys of an earlier moment, at a later index and revision.
  init(_ state: EarlierState, _ keys: ExportedKeys, index: UInt64, revision: Int64) {
    let step = RepairStep.earlierKeys(revision: keys.revision, from: keys.databasePath)
    (source, steps) = (.earlier(state), [step])
    (self.index, term, self.revision, hashKV) = (index, nil, revision, nil)
  }

  /// Uses a database that is joined from what can be read.
  init(_ joined: JoinedDatabase) {
    (source, steps) = (.joined(joined), [.join(joined.counts)])
    (index, term, revision, hashKV) = (joined.consistentIndex, joined.term, joined.revision, nil)
  }
}

extension RepairPlan {
  /// Describes what the plan would write, for the audit.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  mutating func result(_ promise: RepairPromise, progress: any ProgressSink) throws -> RepairResult
  {
    var result = RepairResult(
      .own,
      consistentIndex: promise.consistentIndex,
      lastIndex: promise.lastIndex,
      revision: promise.revision
    )
    switch database {
    case .file: try describeFile(in: &result)
    case .joined(let joined): result = joined.result(lastIndex: promise.lastIndex)
    case .earlier(let state):
      let keys = try state.read(in: reader, progress: progress).keys
      result.database = .earlier(revision: keys.revision, index: keys.index)
    case .rebuilt(var rebuild):
      result.database = .replayed
      result.compactRevision = max(rebuild.report.compactRevision, 0)
      result.rowSums = rebuild.takeRowSums()
      result.buckets = rebuild.smallBuckets.mapValues(Self.pairs)
      result.forEachRow = { [rebuild] body in try rebuild.forEachRow { body($0, $1, .log) } }
      database = .rebuilt(rebuild)
    }
    result.newLogStoreIndex = log.map { $0.olderStore?.index ?? 0 }
    let members = log?.membership.members ?? report.parts?.members ?? []
    result.isAlone = report.kind != .dataDir || members.count { !$0.isLearner } <= 1
    return result
  }

  private func describeFile(in result: inout RepairResult) throws {
    let view = ChangedView(base: reader, changes: changes)
    guard let path = report.parts?.layout.database?.path, try view.exists(path) else { return }
    if changes.patches[path] != nil || changes.substitutes[path] != nil {
      result.database = .copied
    } else if report.parts?.backend == nil {
      return
    }
    let stored = try StoredDatabase(try view.open(path), path: path, name: path)
    result.compactRevision = max(stored.scheduledCompactRevision, stored.finishedCompactRevision)
    result.buckets = stored.buckets.mapValues(Self.pairs)
    result.forEachRow = { body in
      var rows = try RowStream(stored.browser)
      try rows.forEach(progress: SilentProgress()) { row, value in
        body(row.at, value, .page)
        return true
      }
    }
  }

  private static func pairs(_ rows: [StoredRow]) -> [[UInt8]: [UInt8]] {
    Dictionary(rows.map { ($0.key, $0.value) }) { $1 }
  }
}
