internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// Finds the acknowledged writes that a result lacks because etcd has run on lost rows.
///
/// Transactions were then compared with stale data, so the WAL has two outcomes:
///
///     WAL        put a=2 if mod(a)=7     put a=3 if mod(a)=7
///     damaged    (row lost)              a=3
///     right      a=2                     the comparison fails
///
/// Both puts were acknowledged. A key is reported if either outcome is newer than the result.
struct UndoneWrites {
  private let result: RepairResult
  private let own: Witnesses
  private let log: LogWitnesses
  /// The consistent index of the damaged database.
  private let applied: UInt64
  /// The writes up to that index.
  private let writes: LastEntries
  /// The newest row of each key in the damaged database.
  private let served: [UInt64: WitnessRow]
  /// The last write of each key in the result, once it has applied the entries up to ``applied``.
  private let kept: [UInt64: LastWrite]
  /// The revision of the result by then.
  private let revision: Int64

  /// Returns the loss, if there is one.
  ///
  /// - Parameters:
  ///   - comparison: The rows of the result.
  ///   - continued: What the WAL changes in other databases up to ``applied``, by their indexes.
  /// - Returns: The loss of the keys; empty if there are none.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and writes
  static func losses(of comparison: inout ResultComparison, _ continued: [UInt64: ReplayedChanges])
    throws -> [HashedLoss]
  {
    let (own, result) = (comparison.lineage.own, comparison.result)
    guard result.claim == .latest, own.damage.mayHaveMisled, let applied = own.consistentIndex,
      let changes = result.consistentIndex < applied
        ? continued[result.consistentIndex] : ReplayedChanges()
    else { return [] }
    let mayHaveRun = try own.report?.mayStart == true && own.log().comparesAfterRestart
    // It takes another replay to read these rows.
    if comparison.isReplay, !mayHaveRun { return [] }
    try comparison.readResult()
    let audit = try Self(comparison, applied: applied, changes)
    let isOther = comparison.original.map { comparison.sources[$0].witnesses.path != own.path }
    var keys: Set<UInt64> = []
    if comparison.isReplay || isOther == true {
      keys = audit.undoneRows()
    } else if result.consistentIndex == applied {
      keys = Set(continued.values.flatMap(audit.missingWrites))
    }
    if mayHaveRun { keys.formUnion(try audit.undoneDeletions() + audit.undonePendingWrites()) }
    return keys.isEmpty ? [] : [HashedLoss(.changed, .rows(of: own.path), keys: keys)]
  }

  private init(_ comparison: ResultComparison, applied: UInt64, _ changes: ReplayedChanges) throws {
    let (result, own) = (comparison.result, comparison.lineage.own)
    let log = try own.log()
    (self.result, self.own, self.log, self.applied) = (result, own, log, applied)
    writes = LastEntries(log.writes.prefix { $0.index <= applied })
    let reached = try own.rows().rows.lazy.filter(\.isReached)
    served = Dictionary(reached.map { ($0.content.key, $0) }) { $1 }
    let made = LastEntries(log.writes.prefix { $0.index <= result.consistentIndex })
    // The member's WAL may lack later entries, as after it has received a snapshot.
    let hasGap =
      result.consistentIndex > applied && !log.runs.covers(applied + 1...result.consistentIndex)
    let ownRevision = try own.revision()
    kept = comparison.newest.mapValues { position in
      let row = comparison.rows[position]
      let isLater = hasGap && row.sum.main > ownRevision
      return LastWrite(
        row.content,
        lease: row.lease,
        at: row.sum.at,
        index: made.index(making: row) ?? (isLater ? result.consistentIndex : 0)
      )
    }.merging(changes.keys) { $1 }
    revision = changes.revision ?? result.revision
  }

  /// Returns the keys that are newer in the damaged database than in the result.
  ///
  /// If the revisions have shifted, it returns every key that differs.
  private func undoneRows() -> Set<UInt64> {
    var (keys, isShifted) = (Set<UInt64>(), false)
    let isLevel = result.consistentIndex <= applied
    for (key, row) in served where !row.isTouched {
      guard let index = writes.index(making: row) else { continue }
      guard let last = kept[key], let content = last.content else {
        // A later entry may have deleted it.
        if isLevel, !row.isTombstone, !writes.mayDelete(row, after: index) { keys.insert(key) }
        continue
      }
      if content == row.content {
        guard isLevel, row.isIntact, last.revision != row.sum.main, writes.isOnly(content) else {
          continue
        }
        isShifted = true
        keys.insert(key)
      } else if last.index < index,
        last.revision < row.sum.main || writes.isOnly(row.content)
      {
        keys.insert(key)
      }
    }
    guard isShifted else { return keys }
    let live = served.filter { !$1.isTombstone }
    return keys.union(
      Set(live.keys).union(kept.keys).filter { live[$0]?.content != kept[$0]?.content }
    )
  }

  /// Returns the keys that are newer after a replay on a backup than in the result.
  private func missingWrites(of right: ReplayedChanges) -> [UInt64] {
    right.keys.filter { key, write in
      guard write.content != kept[key]?.content else { return false }
      return (kept[key]?.index ?? writes.deletions[key] ?? 0) < write.index
    }.map(\.key)
  }

  /// Returns the keys that a transaction may have deleted, but that still exist in the result.
  ///
  /// After a compaction, the damaged database has no tombstone that proves the deletion.
  private func undoneDeletions() -> [UInt64] {
    let areRevisionsShifted = served.contains { key, row in
      !row.isTouched && kept[key]?.content == row.content && kept[key]?.revision != row.sum.main
        && writes.isOnly(row.content) && kept[key]?.index ?? 0 <= applied
    }
    return log.writes.prefix { $0.index <= applied }.filter { write in
      let key = write.content.key
      guard write.kind == .deletion, write.expectedRevision != nil,
        served[key]?.isTombstone ?? true,
        let last = kept[key], last.content != nil
      else { return false }
      // With shifted revisions, the comparison also fails on a row from after the last start.
      return areRevisionsShifted
        ? last.index < write.index : term(of: last.index) < term(of: write.index)
    }.map(\.content.key)
  }

  /// Returns the keys of pending transactions that need the damaged database to succeed.
  ///
  /// These entries come after the consistent index, and fail on the result. If etcd has restarted
  /// since the lost write, it may have acknowledged them.
  private func undonePendingWrites() throws -> [UInt64] {
    let lost = kept.filter { key, last in
      let row = served[key].flatMap { $0.isTombstone ? nil : $0 }
      return last.index <= applied
        && (last.content == nil ? row != nil : last.revision != row?.sum.main)
    }
    guard let lostTerm = lost.values.map({ term(of: $0.index) }).min() else { return [] }
    var damaged = ModRevisions(try own.rows().rows, at: try own.revision())
    var right = ModRevisions([], at: revision)
    for (key, last) in kept where last.content != nil {
      right.set(key, to: last.revision, lease: last.lease)
    }
    var undone: Set<UInt64> = []
    for write in log.writes.drop(while: { $0.index <= applied }) {
      if write.kind == .put, log.hasAlarm(at: write.index) { continue }
      let key = write.content.key
      let wasMade = damaged.take(write)
      let isMade =
        write.index > result.consistentIndex
        ? right.take(write)
        : kept[key].map { $0.index >= write.index } ?? (write.kind == .deletion ? true : nil)
      if isMade == true {
        undone.remove(key)
      } else if write.expectedRevision != nil, term(of: write.index) > lostTerm,
        // One different outcome shifts all later revisions.
        undone.isEmpty ? wasMade == true && isMade == false : wasMade != false
      {
        undone.insert(key)
      }
    }
    return Array(undone)
  }

  /// Returns the term of an entry; the WAL's first term if the entry is purged.
  private func term(of index: UInt64) -> UInt64 {
    log.term(at: index) ?? log.entries.first?.term ?? 0
  }
}

extension TargetReport {
  /// Whether some patch release starts on the files as they are.
  fileprivate var mayStart: Bool {
    relevantStart.contains { forecast in
      switch forecast.outcome {
      case .servesAll, .lacks, .refusesWrites: true
      case .startsNewCluster, .refuses, .panics: false
      }
    }
  }
}

extension LogWitnesses {
  /// Whether a transaction compares a revision in a later term than the first.
  fileprivate var comparesAfterRestart: Bool {
    guard let first = entries.first, let last = writes.last(where: { $0.expectedRevision != nil })
    else { return false }
    return term(at: last.index) ?? 0 > first.term
  }
}

/// The last entries that write each content, and that delete each key.
private struct LastEntries {
  private var puts: [WrittenContent: (index: UInt64, isOnly: Bool)] = [:]
  private(set) var deletions: [UInt64: UInt64] = [:]
  private var revocations: [Int64: UInt64] = [:]
  private var lastRange: UInt64 = 0

  init(_ writes: some Sequence<WitnessWrite>) {
    for write in writes {
      switch write.kind {
      case .put: puts[write.content] = (write.index, puts[write.content] == nil)
      case .deletion: deletions[write.content.key] = write.index
      case .revocation: revocations[write.lease] = write.index
      case .range: lastRange = write.index
      case .update: break
      }
    }
  }

  /// Returns the index of the last put or delete that matches a row; nil for none.
  func index(making row: WitnessRow) -> UInt64? {
    row.isTombstone ? deletions[row.content.key] : puts[row.content]?.index
  }

  func isOnly(_ content: WrittenContent) -> Bool { puts[content]?.isOnly == true }

  func mayDelete(_ row: WitnessRow, after index: UInt64) -> Bool {
    max(deletions[row.content.key] ?? 0, revocations[row.lease] ?? 0, lastRange) >= index
  }
}
