internal import Applying
internal import BackendStore
internal import BoltStore
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import KeyIndexing
internal import LeaseCore
internal import MVCCStore
internal import SchemaFormat

/// One replay under one set of assumptions.
///
/// A compaction that the database has begun and not finished waits until the rows were compared.
final class ReplayRun {
  private var context: ReplayContext
  private let arbiter: DatabaseArbiter
  private let machine: StateMachine
  private let rows: ReplayedRows
  private let files = InMemoryFileSystem()
  private var report: ReplayReport
  private var proof: DatabaseProof?
  /// The segment that was read last; a replay that proceeds goes on there.
  private var segmentStart = EntryLog.SegmentStart()
  /// Number of entries so far.
  private(set) var entryCount = 0
  /// Number of bytes in these entries.
  private(set) var byteCount = 0
  /// Whether to stop when the database's last entry was applied, and the rows were compared.
  private var endsWithDatabase: Bool

  /// Prepares a replay, which compares the database if it begins with an earlier state.
  init(_ context: ReplayContext, _ assumptions: Assumptions) throws {
    self.context = context
    endsWithDatabase = context.endsWithDatabase
    arbiter = DatabaseArbiter(assumptions, following: context.stored)
    let base = try context.base.open(in: context.files)
    let firstIndex = (base?.consistentIndex ?? 0) + 1
    do throws(BackendError) {
      try base?.copySmallBuckets(to: "db", in: files)
    } catch {
      let path = base?.browser.path ?? context.path
      throw ReplayError.failed(path: path, index: firstIndex - 1, .backend(error))
    }
    rows = ReplayedRows(context.log, base: base)
    report = ReplayReport(firstIndex: firstIndex)
    do throws(ApplyError) {
      var options = context.options
      // The database has only the small buckets. With a server's map it would start at 16 MiB.
      options.backend.storage.initialMapByteCount = 0
      machine = try StateMachine(in: files, path: "db", options, storage: rows, arbiter: arbiter)
    } catch {
      throw ReplayError.failed(path: context.path, index: firstIndex &- 1, error)
    }
    if let stored = context.stored {
      rows.keepsTombstones = { [unowned machine] tombstones in
        machine.mayDropTombstones ? stored.keeps(tombstones) : true
      }
    }
    if let backend = context.verified?.backend {
      rows.reserveCapacity(backend.rowCount + backend.rowCount / 4)
      machine.store.reserveCapacity(keyCount: backend.keyCount)
    }
    if let stored = context.stored, context.base.leadsToDatabase {
      proof = DatabaseProof(stored, machine.rules, isAfterBackup: base != nil) {
        try context.rowSums(of: stored)
      }
      rows.suspects = context.verified.map {
        SuspectRows(stored: $0.rowSums, compacted: stored.scheduledCompactRevision)
      }
    }
  }

  /// Applies the entries and returns the report.
  func run() throws -> ReplayReport {
    try begin()
    return try run(in: context, from: EntryLog.Cursor())
  }

  /// Compares a database that has applied no entry.
  func begin() throws { try proof?.reach(machine, rows, 0) }

  /// Applies the entries after those that it was given since ``begin()``, and returns the report.
  ///
  /// - Parameters:
  ///   - final: The context, now with the survey of the whole log.
  ///   - cursor: How far it has come.
  /// - Returns: The report.
  /// - Throws: ``ReplayError`` or `FileError`.
  func run(in final: ReplayContext, from cursor: EntryLog.Cursor) throws -> ReplayReport {
    (context, segmentStart) = (final, cursor.start)
    if cursor.isBehind(context.survey) {
      try applyEntries(after: max(baseIndex, cursor.lastIndex), through: context.lastIndex) {
        try self.apply($0, $1, at: $2)
      }
    }
    try finish()
    return report
  }

  /// Applies the entries after those of a finished replay, too.
  ///
  /// - Parameter last: Index of the last entry to apply; not less than that of the report.
  /// - Returns: The report, now with the hash.
  /// - Throws: ``ReplayError`` or `FileError`.
  func proceed(through last: UInt64) throws -> ReplayReport {
    endsWithDatabase = false
    if report.lastIndex < last, !report.isStopped {
      try applyEntries(after: report.lastIndex, through: last) { entry, data, place in
        try self.apply(entry, data, at: place)
      }
    }
    try reportState()
    return report
  }

  /// Returns the rows of all buckets but `key`, as of the last entry.
  ///
  /// A row that means the same as that of the database has the database's bytes. So a password that
  /// a member of 3.4 has hashed itself is kept.
  func smallBuckets() throws -> [EtcdBucket: [StoredRow]] {
    try machine.commit()
    var buckets = try StoredDatabase(opening: "db", in: files).buckets
    guard let stored = context.stored else { return buckets }
    let meaning = RowMeaning(of: stored, machine)
    for bucket in BucketProof.buckets {
      buckets[bucket] = buckets[bucket]?.map { row in
        guard let old = stored.value(row.key, in: bucket),
          meaning.canKeep(old, for: row.value, in: bucket)
        else { return row }
        return StoredRow(row.key, old)
      }
    }
    return buckets
  }

  /// The passwords that the entries so far have set without a hash.
  var plainPasswords: [[UInt8]: PlainPassword] { machine.plainPasswords }

  /// Returns which rows of bucket `key` are left after the last entry.
  func remainingRows() -> RemainingRows { rows.remaining(compactRevision: machine.compactRevision) }

  /// Applies the entries up to an index, and hands on the rows that are left after them.
  ///
  /// - Parameters:
  ///   - remaining: Which rows are left, as an earlier replay has found.
  ///   - last: Index of the last entry to apply.
  ///   - send: Receives the rows in revision order, in at least one call; returns false to stop.
  /// - Returns: False if `send` has stopped the replay.
  /// - Throws: ``ReplayError`` or `FileError`.
  func copy(
    _ remaining: RemainingRows,
    through last: UInt64,
    to send: (EncodedRows) -> Bool
  ) throws -> Bool {
    var wantsMore = true
    func sendIfFull() -> Bool {
      if rows.copies.isFull { wantsMore = send(rows.takeCopies()) }
      return wantsMore
    }
    rows.select(remaining)
    machine.store.reserveCapacity(keyCount: remaining.sums.count)
    try rows.copyBase(while: sendIfFull)
    guard wantsMore else { return false }
    try applyEntries(after: baseIndex, through: last) { entry, data, _ in
      do throws(ApplyError) {
        _ = try machine.apply(entry, data, isAnswered: false)
        if rows.hasGrown { try machine.finishCompactions() }
      } catch {
        throw ReplayError.failed(path: context.path, index: entry.index, error)
      }
      return sendIfFull()
    }
    try machine.finishCompactions()
    return wantsMore && send(rows.takeCopies())
  }

  /// Applies the entries up to an index, and keeps the contents of some rows that they write.
  ///
  /// - Returns: The wanted rows that were written.
  func originals(
    of wanted: Set<RevisionKey>,
    upTo last: UInt64
  ) throws -> [RevisionKey: ReplayedRows.Original] {
    (rows.wanted, rows.suspects) = (wanted, nil)
    try applyEntries(after: baseIndex, through: last) { entry, data, _ in
      _ = try machine.apply(entry, data, isAnswered: false)
      if rows.hasGrown { try machine.finishCompactions() }
      return rows.originals.count < wanted.count
    }
    return rows.originals
  }

  /// The contents of the first rows that the database lacks or has otherwise, as far as they were kept.
  var suspectRows: [RevisionKey: ReplayedRows.Original] { rows.originals }

  /// Index of the last entry that the initial state contains.
  ///
  /// Members and the v2 store may come from an older snapshot than the database.
  private var baseIndex: UInt64 { context.snapshot?.index ?? report.firstIndex &- 1 }

  /// Calls `body` with each entry of a range, until it returns false.
  private func applyEntries(
    after first: UInt64,
    through last: UInt64,
    _ body: (EntryView, RawSpan, EntryPlace) throws -> Bool
  ) throws {
    var failure: (any Error)?
    let isAsSurveyed = try context.log.forEach(
      of: context.survey,
      from: &segmentStart,
      progress: context.progress
    ) { entry, data, place in
      guard entry.index > first else { return true }
      guard entry.index <= last else { return false }
      rows.entry = (entry.index, place)
      do {
        return try body(entry, data, place)
      } catch {
        failure = error
        return false
      }
    }
    if let failure { throw failure }
    if !isAsSurveyed { throw UnexpectedEntries() }
  }

  // The database and its transactions refer to each other; closing it breaks the reference cycle.
  deinit { _ = Result { try machine.close() } }

  /// Applies an entry; returns false if the replay ends with it.
  func apply(_ entry: EntryView, _ data: RawSpan, at place: EntryPlace) throws -> Bool {
    rows.entry = (entry.index, place)
    let revision = machine.revision
    entryCount &+= 1
    byteCount &+= data.byteCount
    do throws(ApplyError) {
      _ = try machine.apply(entry, data, isAnswered: false)
    } catch .undecodable {
      report.isStopped = true
      return false
    } catch {
      throw ReplayError.failed(path: context.path, index: entry.index, error)
    }
    guard entry.index >= report.firstIndex else { return true }
    report.lastIndex = entry.index
    report.term = entry.term
    if let last = arbiter.decisions.last, last.doubt.index == entry.index,
      last.doubt.kind.isDroppedRange, machine.revision > revision
    {
      report.refusedWrites.append(entry.index)
    }
    try proof?.reach(machine, rows, entry.index)
    if rows.hasGrown { try machine.finishCompactions(through: proof?.compactionLimit ?? .max) }
    return !endsWithDatabase || proof?.isFinished(machine) != true
  }

  private func finish() throws {
    if report.term == 0 { report.term = context.survey.lastTerm }
    try proof?.finish(machine, rows, lastIndex: report.lastIndex)
    try reportState()
    report.decisions = arbiter.decisions
    guard let proof else { return }
    report.provenIndex = proof.index
    report.refusedWrites.removeAll { $0 > proof.index ?? 0 }
    report.endsBeforeDatabase = proof.isAtEnd
    report.rows = proof.rows
    report.mismatches = proof.rowProof?.mismatches ?? []
    report.unpairedCount = proof.rowProof?.unpairedCount ?? 0
    report.buckets = proof.buckets
    (report.drift, report.provenRevision) = (proof.drift, proof.revision)
    report.staleIndex = proof.staleIndex
  }

  private func reportState() throws {
    report.revision = machine.revision
    report.compactRevision = machine.compactRevision
    guard !endsWithDatabase else { return }
    try machine.finishCompactions()
    report.hashKV = try machine.hashKV()
  }
}
