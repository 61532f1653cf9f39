internal import ByteCoding
package import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
package import SchemaFormat
internal import SnapFormat

/// The contents of a repaired directory or database, without a word on where they come from.
package struct RepairResult {
  /// Which state of the cluster a result is said to be; the audit tests that.
  package enum Claim: Equatable, Sendable {
    /// The one after the last entry that it has applied.
    case latest
    /// The keys of an earlier revision, with the index of that moment if it is known.
    case earlier(revision: Int64, index: UInt64?)
    /// None: each key has its newest value that can be read.
    case mixed
  }

  /// Calls a body with the key and the encoded value of each row, in order.
  package typealias Rows = (_ body: (RevisionKey, RawSpan) -> Void) throws -> Void

  /// Which state it is said to be.
  package var claim = Claim.latest
  /// Index of the last entry that the database has applied.
  package var consistentIndex: UInt64
  /// Index of the first entry of the log; if it has none, of the one that comes next.
  package var firstIndex: UInt64
  /// Index of the last entry of the log.
  package var lastIndex: UInt64
  /// Terms of the entries of the log; they may go on after ``lastIndex``.
  package var termRuns: [TermRun] = []
  /// Current revision of the database.
  package var revision: Int64
  /// The revisions of its last compaction that was begun, and that was finished; 0 for none.
  package var compaction: (scheduled: Int64, finished: Int64) = (0, 0)
  /// Its HashKV; nil if that is not known.
  package var hashKV: UInt32?
  /// Whether there is a database; a server can make one from a whole log.
  package var hasDatabase = true
  /// The rows of bucket `key`.
  package var forEachRow: Rows = { _ in }
  /// Checksums of these rows, if they are known without reading the rows.
  package var rowSums: [RowSum]?
  /// Describes these rows, if that is quicker than to read them with ``forEachRow``.
  package var witnessRows: (() throws -> [WitnessRow])?
  /// The pairs of the other buckets.
  package var buckets: [EtcdBucket: [[UInt8]: [UInt8]]] = [:]
  /// Number of keys of the v2 API in the snapshot that a server loads; nil if that is not known.
  package var v2KeyCount: Int?
  /// Whether the member is the only voter, so that nobody sends it what it lacks.
  package var isAlone = true
  /// Ids of the members that count as removed.
  package var removedIDs: [UInt64] = []

  /// Describes a result without rows, and with a log that begins after its database.
  package init(consistentIndex: UInt64, lastIndex: UInt64, revision: Int64) {
    (self.consistentIndex, self.lastIndex, self.revision) = (consistentIndex, lastIndex, revision)
    firstIndex = consistentIndex &+ 1
  }

  /// Reads the result from files that were verified.
  ///
  /// - Throws: `FileError` if they cannot be read.
  package init(_ report: TargetReport, on fileSystem: any FileSystem, runner: any WorkRunner) throws
  {
    let (parts, index) = (report.parts, report.parts?.backend?.consistentIndex ?? 0)
    self.init(
      consistentIndex: index,
      lastIndex: parts?.wal?.lastValidIndex ?? index,
      revision: parts?.backend?.revision ?? 1
    )
    (firstIndex, termRuns) = (parts?.wal?.firstIndex ?? lastIndex &+ 1, parts?.wal?.termRuns ?? [])
    (hashKV, hasDatabase) = (report.facts.hashKV, parts?.backend != nil)
    isAlone = report.kind != .dataDir || parts?.needsOthers != true
    removedIDs = parts?.membership(at: index).removed ?? []
    let loaded = parts?.snap?.candidates.first { $0.metadata?.index == parts?.snap?.loaded?.index }
    v2KeyCount = loaded?.store?.customLeafCount
    guard let path = parts?.layout.database?.path, hasDatabase else { return }
    try read(databaseAt: path, on: fileSystem, runner: runner)
    if parts?.rowSums.count == parts?.backend?.rowCount { rowSums = parts?.rowSums }
  }

  /// Takes rows, buckets and compaction from a database without damage.
  ///
  /// - Throws: `FileError` if it cannot be read.
  package mutating func read(
    databaseAt path: String,
    on fileSystem: any FileSystem,
    runner: any WorkRunner = SerialRunner()
  ) throws {
    let layout = try DataDirLayout(path, on: fileSystem)
    let file = try Witnesses(layout, on: fileSystem, runner: runner, progress: SilentProgress())
    compaction = (file.compactRevision, file.finishedCompactRevision)
    for bucket in EtcdBucket.allCases where bucket != .key {
      buckets[bucket] = try file.pairs(of: bucket).pairs
    }
    forEachRow = { body in try file.forEachRow { row, _, value in body(row.sum.at, value) } }
    witnessRows = {
      var rows: [WitnessRow] = []
      try file.forEachRow { row, _, _ in rows.append(row) }
      return rows
    }
  }
}

extension RepairResult {
  /// The result with the raft index of the old files; a rollback or salvage raises that index by one.
  var withoutSkippedIndex: RepairResult {
    guard claim != .latest, consistentIndex > 0 else { return self }
    var copy = self
    copy.consistentIndex -= 1
    (copy.firstIndex, copy.lastIndex) = (consistentIndex, copy.consistentIndex)
    return copy
  }

  /// Whether auth is on.
  package var isAuthEnabled: Bool {
    get { buckets[.auth]?[Array(AuthKey.authEnabled.rawValue.utf8)] == [1] }
    set { buckets[.auth]?[Array(AuthKey.authEnabled.rawValue.utf8)] = [newValue ? 1 : 0] }
  }

  /// Whether the user `root` exists, and has the role `root`.
  package var hasRootUser: Bool {
    let row = buckets[.authUsers]?[Array(AuthKey.rootName.utf8)]
    return row.flatMap { AuthUser(ifValid: $0) }?.roles.contains(AuthKey.rootName) == true
  }

  /// Whether a `lease` row has the short TTL that a repair gives to a lost lease.
  func isShortLease(_ row: [UInt8]) -> Bool {
    claim != .latest && Lease(ifValid: row)?.ttl == DataLoss.shortLeaseSeconds
  }

  /// Returns the rows of bucket `key`, without their bytes.
  func rows() throws -> [WitnessRow] {
    if let witnessRows { return try witnessRows() }
    var rows: [WitnessRow] = []
    try forEachRow { rows.append(WitnessRow($0, ResultComparison.view($1), in: $1)) }
    return rows
  }

  /// Returns those of its keys that were not written for the longest time, in key order.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the keys
  package func oldestKeys(count: Int) throws -> [[UInt8]] {
    var written: [[UInt8]: Revision] = [:]
    try forEachRow { at, value in
      written[value.array(ResultComparison.view(value).key)] = at.isTombstone ? nil : at.revision
    }
    written[[]] = nil
    return written.sorted { $0.value < $1.value }.prefix(count).map(\.key)
      .sorted { $0.lexicographicallyPrecedes($1) }
  }
}

/// What the log of a member leads to when it is applied from its first entry on.
package struct ReplayedLog: Sendable {
  /// Checksums of the rows, in order.
  let rowSums: [RowSum]
  /// Index of the last entry that was applied.
  let index: UInt64
  /// The pairs of all buckets but `key`.
  let buckets: [EtcdBucket: [[UInt8]: [UInt8]]]

  /// Describes a replay.
  package init(rowSums: [RowSum], index: UInt64, buckets: [EtcdBucket: [[UInt8]: [UInt8]]]) {
    (self.rowSums, self.index, self.buckets) = (rowSums, index, buckets)
  }
}
