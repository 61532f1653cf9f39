internal import Applying
internal import BackendStore
internal import BoltStore
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import LeaseCore
internal import SchemaFormat

/// A replay that has ended, and can proceed.
///
/// A repair that writes the database anew from the log first has to know what the log leads to. If
/// the directory was verified before, that replay already tells most of it.
package struct FinishedReplay {
  private(set) var context: ReplayContext
  /// The rules that were applied.
  let candidate: ReplayContext.Candidate
  /// What the replay found.
  var report: ReplayReport
  /// The replay; nil if it was given up to free memory.
  private(set) var run: ReplayRun?
  private var lastBuckets: [EtcdBucket: [StoredRow]] = [:]
  private var lastRows: RemainingRows?

  init(
    _ context: ReplayContext,
    _ candidate: ReplayContext.Candidate,
    _ report: ReplayReport,
    _ run: ReplayRun
  ) {
    self.context = context
    self.candidate = candidate
    self.report = report
    self.run = run
  }

  /// Frees most of the memory; the replay cannot proceed then.
  package mutating func giveUpRun() throws {
    lastBuckets = try smallBuckets()
    if !context.endsWithDatabase { lastRows = remainingRows() }
    run = nil
    context.verified?.rowSums = []
  }

  /// Returns whether another state of the database has a row with the same wrong contents.
  ///
  /// A row never changes once it is written, so that state differs from the log, too.
  ///
  /// - Parameters:
  ///   - other: A file with the other state.
  ///   - path: Its path, for errors.
  /// - Returns: Whether it has such a row; false if it cannot be read as a database.
  /// - Throws: `FileError` if a file cannot be read.
  package func hasSameDamage(as other: any ReadableFile, path: String) throws -> Bool {
    let changed = report.mismatches.filter { $0.kind == .changed }
    guard let stored = context.stored, !changed.isEmpty else { return false }
    do {
      let other = try StoredDatabase(other, path: path, name: stored.name)
      return try changed.contains { try stored.value(of: $0.at) == other.value(of: $0.at) }
    } catch is BoltBrowserError {
      return false
    }
  }

  /// Returns the rows of all buckets but `key`, as of the last entry.
  func smallBuckets() throws -> [EtcdBucket: [StoredRow]] {
    try run?.smallBuckets() ?? lastBuckets
  }

  /// Returns which rows of bucket `key` are left after the last entry.
  ///
  /// - Precondition: If the replay was part of a check, it was not given up.
  func remainingRows() -> RemainingRows {
    guard let rows = run?.remainingRows() ?? lastRows else {
      preconditionFailure("the replay of the check of \(context.path) was given up")
    }
    return rows
  }
}

/// One replay under one set of rules.
///
/// Compactions are carried out at once, except one that the database has begun and not finished:
/// its rows stay until they were compared with the database.
final class ReplayRun {
  private let context: ReplayContext
  private let rules: ApplyRules
  private let machine: StateMachine
  private let rows: ReplayedRows
  private let files = InMemoryFileSystem()
  private var report: ReplayReport
  private var proof: DatabaseProof?
  /// The segment that was read last; a replay that proceeds goes on there.
  private var segmentStart = EntryLog.SegmentStart()
  /// Whether an entry could not be applied.
  private var isStopped = false
  /// Whether to stop when the database's last entry was applied, and the rows were compared.
  private var endsWithDatabase: Bool

  /// Prepares a replay.
  init(_ context: ReplayContext, _ candidate: ReplayContext.Candidate) throws {
    self.context = context
    endsWithDatabase = context.endsWithDatabase
    rules = candidate.rules
    var firstIndex: UInt64 = 1
    var base: StoredDatabase?
    if case .database(let file, let index) = context.base {
      firstIndex = index &+ 1
      let stored = try StoredDatabase(
        try context.files.open(file.path),
        path: file.path,
        name: file.name
      )
      do throws(BackendError) {
        try stored.copySmallBuckets(to: "db", in: files)
      } catch {
        throw ReplayError.failed(path: file.path, index: index, .backend(error))
      }
      base = stored
    }
    rows = ReplayedRows(context.log, base: base)
    report = ReplayReport(path: context.path, firstIndex: firstIndex)
    do throws(ApplyError) {
      var options = context.options(candidate)
      // The database has only the small buckets. With a server's map it would start at 16 MiB.
      options.backend.storage.initialMapByteCount = 0
      machine = try StateMachine(in: files, path: "db", options, storage: rows)
    } catch {
      throw ReplayError.failed(path: context.path, index: firstIndex &- 1, error)
    }
    if let stored = context.stored, context.base == .nothing {
      proof = DatabaseProof(stored, rules) { try context.rowSums(of: stored) }
    }
  }

  /// Applies the entries and returns the report.
  func run() throws -> ReplayReport {
    report.commit = context.survey.commit
    report.base = context.base.text
    report.rules = "etcd \(rules.version.majorMinor)"
    try proof?.reach(machine, rows, 0)
    try applyEntries(after: baseIndex, through: context.lastIndex) { entry, data, place in
      try self.apply(entry, data, at: place)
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
    if report.lastIndex < last, !isStopped {
      try machine.finishCompactions()
      try applyEntries(after: report.lastIndex, through: last) { entry, data, place in
        try self.apply(entry, data, at: place)
      }
    }
    try reportState()
    return report
  }

  /// Returns the rows of all buckets but `key`, as of the last entry.
  func smallBuckets() throws -> [EtcdBucket: [StoredRow]] {
    try machine.commit()
    return try StoredDatabase(try files.open("db"), path: "db", name: "db").buckets
  }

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
    try rows.copyBase(while: sendIfFull)
    guard wantsMore else { return false }
    // The first database may be in the middle of a compaction.
    try machine.finishCompactions()
    try applyEntries(after: baseIndex, through: last) { entry, data, _ in
      do throws(ApplyError) {
        _ = try machine.apply(entry, data, isAnswered: false)
        try machine.finishCompactions()
      } catch {
        throw ReplayError.failed(path: context.path, index: entry.index, error)
      }
      return sendIfFull()
    }
    return wantsMore && send(rows.takeCopies())
  }

  /// Applies the entries up to an index, and keeps the contents of some rows that they write.
  ///
  /// - Returns: The wanted rows that were written.
  func originals(
    of wanted: Set<RevisionKey>,
    upTo last: UInt64
  ) throws -> [RevisionKey: ReplayedRows.Original] {
    rows.wanted = wanted
    try applyEntries(after: baseIndex, through: last) { entry, data, _ in
      _ = try machine.apply(entry, data, isAnswered: false)
      return true
    }
    return rows.originals
  }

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
  private func apply(_ entry: EntryView, _ data: RawSpan, at place: EntryPlace) throws -> Bool {
    do throws(ApplyError) {
      _ = try machine.apply(entry, data, isAnswered: false)
    } catch .undecodable(let reason) {
      report.faults.append(
        "\(context.log.text(place)): entry \(entry.index) cannot be applied: \(reason)"
      )
      isStopped = true
      return false
    } catch {
      throw ReplayError.failed(path: context.path, index: entry.index, error)
    }
    guard entry.index >= report.firstIndex else { return true }
    report.lastIndex = entry.index
    report.term = entry.term
    try proof?.reach(machine, rows, entry.index, term: entry.term)
    if proof?.wantsCompaction(of: machine) ?? true { try machine.finishCompactions() }
    return !endsWithDatabase || proof?.isFinished(machine) != true
  }

  private func finish() throws {
    if report.term == 0 { report.term = context.survey.lastTerm }
    try proof?.finish(machine, rows, lastIndex: report.lastIndex)
    try reportState()
    addFaults()
    guard let proof else { return }
    report.provenIndex = proof.index
    report.endsBeforeDatabase = proof.isAtEnd
    report.rows = proof.rows
    report.mismatches = proof.rowProof?.mismatches ?? []
    report.unpairedCount = proof.rowProof?.unpairedCount ?? 0
    report.buckets = proof.buckets
    report.drift = proof.drift
    report.staleIndex = proof.staleIndex
    report.faults += proof.faults
    if let remark = proof.remark { report.remarks.append(remark) }
  }

  private func reportState() throws {
    report.revision = machine.revision
    report.compactRevision = machine.compactRevision
    report.leaseCount = machine.leaseCount
    report.memberCount = machine.memberCount
    guard !endsWithDatabase else { return }
    try machine.finishCompactions()
    report.hashKV = try machine.hashKV()
  }

  private func addFaults() {
    report.faults += context.survey.passedDamage.map { "\($0); the log continues after it" }
    switch context.survey.ending {
    case .log: break
    case .damage(let place, let observed):
      let text = "\(place.file) offset \(place.offset): the log is damaged: \(observed)"
      if context.survey.isTorn { report.remarks.append(text) } else { report.faults.append(text) }
    case .gap(let place, let observed):
      report.faults.append("\(place.file) offset \(place.offset): the log is invalid: \(observed)")
    }
    if !context.endsWithDatabase, min(context.survey.commit, context.lastIndex) > report.lastIndex {
      report.faults.append(
        "entry \(context.survey.commit) was committed, but the log ends at \(report.lastIndex)"
      )
    }
  }
}
