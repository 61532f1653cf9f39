internal import Applying
internal import DataDirCheck
internal import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import SchemaFormat

/// Compares a database with a replay when the replay reaches the database's consistent index.
///
/// 3.4 saves the consistent index only with changes of keys and users. Leases, alarms and members
/// in its database may already include later entries, up to the next such change.
///
/// > Source: formats.md §6.2, §7.4, §7.7.
struct DatabaseProof {
  private let stored: StoredDatabase
  private let rules: ApplyRules
  /// Whether the replay begins with a backup, which may be that of another member.
  private let isAfterBackup: Bool
  /// Reads the rows of the database.
  private let readSums: () throws -> StoredRowSums
  private(set) var rowProof: RowProof?
  /// Revision when the rows were compared.
  private(set) var revision: Int64 = 0
  private var isSettled = false
  private let emptyPasswords = EmptyPasswords()
  /// Whether the database has more live keys than the replay, which means a lost tombstone.
  private var hasSurplusKeys = false
  /// Number of rows that later comparisons of the small buckets may still read.
  private var rowBudget = 50_000_000

  /// Revision of the database, until the replay has passed it; nil if it is not higher than that of
  /// the entries up to the consistent index.
  private var laterRevision: Int64?

  /// The database's consistent index, if its rows are those of a later entry; otherwise nil.
  ///
  /// A server would apply the entries in between again. Up to 3.5.5, a crash can leave this.
  ///
  /// > Source: problems.md, Cross-member inconsistency: etcd#13766, etcd#14685.
  private(set) var staleIndex: UInt64?
  /// Whether the log ends before the consistent index; the database was then compared at that end.
  private(set) var isAtEnd = false
  /// Index at which the rows were compared; nil before that.
  private(set) var index: UInt64?
  /// The other buckets.
  private(set) var buckets: [BucketProof] = []
  /// Revision of the database minus the revision that the log's entries lead to.
  private(set) var drift: Int64 = 0

  init(
    _ stored: StoredDatabase,
    _ rules: ApplyRules,
    isAfterBackup: Bool,
    readSums: @escaping () throws -> StoredRowSums
  ) {
    self.stored = stored
    self.rules = rules
    self.isAfterBackup = isAfterBackup
    self.readSums = readSums
  }

  /// Rows of bucket `key`.
  var rows: RowCounts { rowProof?.counts ?? RowCounts() }

  /// Compares what can be compared after an entry was applied.
  mutating func reach(_ machine: StateMachine, _ rows: ReplayedRows, _ entry: UInt64) throws {
    if index == nil {
      guard entry == stored.consistentIndex else { return }
      try compareRows(machine, rows, last: nil)
      index = entry
      buckets = try compareBuckets(machine)
    } else if let later = laterRevision, machine.revision >= later {
      // The compaction request may come after the last write, so wait until it is applied.
      let hasCompacted = max(machine.compactRevision, 0) >= stored.scheduledCompactRevision
      guard hasCompacted || machine.revision > later else { return }
      laterRevision = nil
      if machine.revision == later { try compareLaterRows(machine, rows, entry) }
    } else if mayMatchLater(machine) {
      try compareLaterBuckets(machine, entry)
    }
    if !isSettled, index != nil, machine.compactRevision >= stored.scheduledCompactRevision {
      try settle(machine, rows)
    }
  }

  /// Returns whether later entries cannot change the result.
  func isFinished(_ machine: StateMachine) -> Bool {
    guard index != nil, isSettled, laterRevision == nil else { return false }
    return !mayMatchLater(machine)
  }

  /// Whether the small buckets differ, and may be those of a later entry.
  private func mayMatchLater(_ machine: StateMachine) -> Bool {
    !isClean && rules.mayLeaveIndexBehind && machine.revision == revision && rowBudget > 0
  }

  /// Compares the small buckets again after an entry that changes no key.
  private mutating func compareLaterBuckets(_ machine: StateMachine, _ entry: UInt64) throws {
    let later = try compareBuckets(machine)
    rowBudget -= later.reduce(1) { $0 + $1.counts.proven + $1.counts.different }
    guard rules.indexFollowsEveryEntry else {
      if Self.differentCount(later) < Self.differentCount(buckets) { buckets = later }
      return
    }
    guard Self.differentCount(later) == 0, drift == 0, rows.different == 0 else { return }
    (buckets, staleIndex, index) = (later, stored.consistentIndex, entry)
  }

  private var isClean: Bool { Self.differentCount(buckets) == 0 }

  private static func differentCount(_ buckets: [BucketProof]) -> Int {
    buckets.reduce(0) { $0 + $1.counts.different }
  }

  /// Whether the database has not applied any entry yet, so that buckets may still be missing.
  private var isNew: Bool { stored.consistentIndex == 0 }

  /// The revision up to which the replay may carry out compactions now.
  var compactionLimit: Int64 { isSettled ? .max : stored.finishedCompactRevision }

  /// Completes the comparison at the end of the log.
  mutating func finish(
    _ machine: StateMachine,
    _ rows: ReplayedRows,
    lastIndex: UInt64
  ) throws {
    if index == nil {
      try compareRows(machine, rows, last: machine.revision)
      index = lastIndex
      isAtEnd = true
      settleBeyond(machine)
    }
    if !isSettled { try settle(machine, rows) }
  }

  private mutating func compareRows(
    _ machine: StateMachine,
    _ rows: ReplayedRows,
    last: Int64?
  ) throws {
    revision = machine.revision
    try machine.finishCompactions(through: compactionLimit)
    let found = try readSums()
    let proof = RowProof(
      of: found,
      against: rows,
      last: last,
      scheduled: stored.scheduledCompactRevision
    )
    rowProof = proof
    guard last == nil else { return }
    if let count = found.keyCount, proof.pending.contains(where: \.isTombstone) {
      hasSurplusKeys = count > machine.keyCount
    }
    let revision = max(
      proof.lastMain,
      stored.scheduledCompactRevision,
      stored.finishedCompactRevision,
      1
    )
    drift = revision - machine.revision
    if drift > 0 { laterRevision = revision }
  }

  /// Compares the rows again at the entry that leads to the database's revision.
  private mutating func compareLaterRows(
    _ machine: StateMachine,
    _ rows: ReplayedRows,
    _ entry: UInt64
  ) throws {
    // If its compaction is unfinished, the database still has rows that this will remove.
    try machine.finishCompactions(through: compactionLimit)
    var proof = RowProof(
      of: try readSums(),
      against: rows,
      last: nil,
      scheduled: stored.scheduledCompactRevision
    )
    try machine.finishCompactions()
    proof.settle { rows.record(of: $0) != nil }
    guard proof.counts.different == 0 else { return }
    rowProof = proof
    staleIndex = stored.consistentIndex
    index = entry
    revision = machine.revision
    drift = 0
    buckets = try compareBuckets(machine)
  }

  private func compareBuckets(_ machine: StateMachine) throws -> [BucketProof] {
    try machine.writeDeferredRows()
    var meaning = RowMeaning(of: stored, machine)
    meaning.mayBeOfOtherMember = isAfterBackup
    // Membership comes from snapshot files, and those as old as the backup may be purged.
    let ignored: [EtcdBucket] = isAfterBackup ? [.members, .membersRemoved, .cluster] : []
    return try BucketProof.buckets.filter { !ignored.contains($0) }.map { bucket in
      let proof = try BucketProof(
        bucket,
        of: stored,
        against: machine.backend,
        meaning,
        emptyPasswords
      )
      return isNew && stored.buckets[bucket, default: []].isEmpty ? BucketProof(bucket) : proof
    }
  }

  private mutating func settle(_ machine: StateMachine, _ rows: ReplayedRows) throws {
    isSettled = true
    guard rowProof?.pending.isEmpty == false else { return }
    try machine.finishCompactions()
    // A compaction removes the rows of a key in order, so it never brings a deleted key back.
    let lacksTombstone = hasSurplusKeys && drift == 0
    rowProof?.settle { rows.record(of: $0) != nil || $0.isTombstone && lacksTombstone }
  }

  /// Decides about rows that only the replay has, if the log ends before the consistent index.
  ///
  /// The entry of the database's last compaction may be missing in the log, but the database has
  /// stored its revision. If that revision is later than the log, it is unknown which rows the
  /// compaction removed.
  private mutating func settleBeyond(_ machine: StateMachine) {
    let scheduled = stored.scheduledCompactRevision
    guard scheduled > machine.compactRevision else { return }
    isSettled = true
    guard scheduled <= machine.revision else {
      rowProof?.settle { _ in false }
      return
    }
    var index = machine.store.index
    let kept = index.compact(at: scheduled)
    rowProof?.settle { kept.contains($0.revision) }
  }
}

extension StateMachine {
  /// Number of keys that exist.
  fileprivate var keyCount: Int {
    var count = 0
    store.index.visitAll(at: revision) { _, _ in count += 1 }
    return count
  }
}
