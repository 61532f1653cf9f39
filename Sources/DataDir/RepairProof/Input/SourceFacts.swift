package import DataDirCheck
internal import EtcdMessages
package import Findings
package import SchemaFormat

/// The pairs of every bucket but `key`.
package typealias Buckets = [EtcdBucket: [[UInt8]: [UInt8]]]

/// What was read at one path: a data directory, a backup, or a file that etcd ignores.
package struct SourceFacts: Sendable {
  /// The path.
  package let path: String
  /// Whether it is the directory that is repaired, or a file in it.
  package var isOwn = false
  /// Whether it is a data directory, which should have a WAL.
  package var isDirectory = false
  /// Whether a server had it open, so that it was read at another time than the other sources.
  package var isRunning = false
  /// The member that has stored all that it shows; nil for a backup, or if that is not known.
  package var memberID: UInt64?
  /// Its database, if any page can be read.
  package var database: DatabaseFacts?
  /// Its WAL, if it has a segment.
  package var log: LogFacts?
  /// The start of etcd on its truncated WAL; nil if there was none.
  package var resumption: Resumption?
  /// The writes of the entries that etcd seems to have skipped then.
  package var skippedWrites: [HashedWrite] = []
  /// The highest index that a snapshot file, a digest or `verify` shows as committed.
  package var snapshotIndex: UInt64 = 0
  /// The members after its last committed entry, and after each later change.
  ///
  /// What `--force-new-cluster` has appended counts only once the member has been elected.
  package var configurations: [[MemberRecord]] = []
  /// The raft index up to which ``configurations`` includes every configuration change.
  package var configuredIndex: UInt64 = 0
  /// Whether a client of the v2 API has written to it.
  package var usesV2 = false
  /// The indexes of its snapshot files whose v2 store can be read.
  package var v2Snapshots: [UInt64] = []

  /// Describes a path at which nothing can be read.
  package init(path: String) { self.path = path }

  /// Whether the WAL has puts up to the consistent index, but wrote none of the existing rows.
  package var hasNoRowOfItsLog: Bool {
    guard let log, let database, let index = database.index else { return false }
    let puts = ContentTable(log.writes[...], onlyPuts: true)
    return log.writes[0...index].contains { $0.kind == .put }
      && database.rows.contains(where: \.isPut)
      && !database.rows.contains { puts.contains($0.content) }
  }

  /// Whether its WAL or its database shows a restore.
  var isRestored: Bool { log?.restoreIndex != nil || database?.isAfterRestore == true }

  /// The highest index that it shows as committed.
  var commit: UInt64 { max(log?.commit ?? 0, database?.index ?? 0, snapshotIndex) }

  /// The highest committed index at which the membership is known; damage may hide a later change.
  var configuredCommit: UInt64 { min(commit, configuredIndex) }

  /// The commit index; for the only voter of a cluster, the last index of its WAL if that is higher.
  var settledIndex: UInt64 {
    let isSoleVoter = configurations.first?.voterIDs == [memberID]
    return max(commit, isSoleVoter ? log?.lastIndex ?? 0 : 0)
  }
}

/// What was read of a database.
package struct DatabaseFacts: Sendable {
  /// Path of the file.
  package let path: String
  /// Its rows in revision order; if it is damaged, also those on free pages.
  package var rows: RowList = []
  /// If it is not damaged, the rows on free pages that are later than its tree.
  package var laterRows: RowList = []
  /// The rows that a digest shows to have changed since it was written.
  package var changedRows: RowList = []
  /// The rows whose value has the zeros that a lost page leaves.
  package var zeroedRows: RowList = []
  /// A warning about its rows that does not tell which are wrong; nil for none.
  package var warning: Problem?
  /// Whether every reachable page and row passes.
  package var isWhole = false
  /// Whether every reachable page is well-formed, so that etcd may have served from it.
  package var isReadable = false
  /// Whether the disk has lost writes, so that an overflow page may be an old one.
  package var hasLostWrites = false
  /// Whether a lost write may have left a stale leaf page, whose missing rows look compacted.
  package var mayHaveOldLeaf = false
  /// Whether it has the members that the WAL beside it has at its consistent index.
  package var hasMembersOfLog = true
  /// Why it is not the state of a WAL although its pages pass; nil if nothing says so.
  package var contradiction: Problem?
  /// The parts of its tree without a break; none if its pages may be of different commits.
  package var spans: [ClosedRange<Revision>] = []
  /// The revisions whose rows are neighbors on some page; ascending, and without overlaps.
  package var neighbors: [ClosedRange<Revision>] = []
  /// Its consistent index; nil for an export, or if no root page can be read.
  package var index: UInt64?
  /// The term of that entry; nil up to 3.4.
  package var term: UInt64?
  /// Its current revision.
  package var revision: Int64 = 1
  /// The revisions of the last compaction that was begun, and of the last that has ended.
  package var compaction: (scheduled: Int64, finished: Int64) = (0, 0)
  /// The pairs that can be read.
  package var buckets: Buckets = [:]
  /// The buckets that may lack a pair, or have a wrong one.
  package var damagedBuckets: Set<EtcdBucket> = []
  /// Those of them that the entries of its WAL contradict.
  package var refutedBuckets: Set<EtcdBucket> = []
  /// The root pages of other commits.
  package var freeRoots: [RootMarks] = []
  /// The highest revision of a row whose leaf is lost; 0 for none.
  package var looseRevision: Int64 = 0

  /// Describes a file of which nothing can be read.
  package init(path: String) { self.path = path }

  /// Whether its revision is too high for its consistent index, which happens only after a restore.
  package var isAfterRestore: Bool { revision - 1 > index ?? .max }

  /// The last put of its tree.
  var newestPut: HashedRow? { rows.last { $0.isReached && $0.isIntact && $0.isPut } }

  /// Whether its tree shows that no row follows the last one.
  var showsEnd: Bool { spans.last?.upperBound.main == .max }

  /// The highest revision that any of its pages shows.
  package var lastRevision: Int64 {
    max(revision, rows.last?.sum.main ?? 0, laterRows.last?.sum.main ?? 0, looseRevision)
  }

  /// Whether it has a row, and nothing speaks against the bytes of that copy.
  package func hasIntact(_ row: HashedRow) -> Bool {
    rows.at(row.revision).contains { $0.isIntact && $0.isSame(as: row) } && !zeroedRows.has(row)
  }
}

/// A start of etcd on a truncated WAL.
package struct Resumption: Sendable {
  /// The last entry before the cut.
  let index: UInt64
  /// The entries that only seem to have been skipped, because no `.broken` file shows the cut.
  let unprovenIndexes: ClosedRange<UInt64>?

  /// Describes the start; nil if the WAL shows none.
  package init?(_ wal: WALReport) {
    guard let index = wal.resumedIndex ?? wal.skippedIndexes.map({ $0.lowerBound - 1 }) else {
      return nil
    }
    self.index = index
    unprovenIndexes = wal.resumedIndex == nil ? wal.skippedIndexes : nil
  }
}
