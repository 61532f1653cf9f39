internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// Compares the rows of a result with those of every source: none may vanish.
struct ResultComparison {
  /// What the sources say of a row of the result.
  struct Support {
    /// How many trees have the same bytes; a sealed one counts twice.
    var votes: UInt8 = 0
    /// Whether the replay, or a free page, has the same bytes.
    var (isReplayed, isOnFreePage) = (false, false)
    /// Whether any page has a row at its revision.
    var hasPlace = false
    /// Whether the row continues in an overflow page that may be stale.
    var overflows = false
    /// What speaks against it.
    var doubt: DataLoss.Doubt?
  }

  /// A row of a source that the result lacks or has otherwise.
  struct Difference {
    var source: Int
    var row: WitnessRow
    /// Position of the result's row at the same revision; nil if there is none.
    var position: Int?
  }

  let result: RepairResult
  let replay: ReplayedLog?
  let lineage: Lineage
  /// The sources of this history, the member itself first.
  private(set) var sources: [HistorySource] = []
  /// Checksums of the result's rows, in order.
  private(set) var sums: [RowSum] = []
  /// The rows themselves; empty until they are needed, because a replay is slow.
  private(set) var rows: [WitnessRow] = []
  /// Position of the newest row of each key.
  private(set) var newest: [UInt64: Int] = [:]
  /// Lease IDs in the result, except the placeholders that a repair creates for lost leases.
  private(set) var leases: Set<Int64> = []
  var support: [Support] = []
  /// The revisions of outdated rows that the result leaves out, because it compacts at its start.
  var compactedAtStart: [Revision] = []
  /// Whether the rows are exactly those of the replay.
  private(set) var isReplay = false
  /// The source without damage that has exactly these rows after the same entry; nil for none.
  private(set) var original: Int?
  /// Whether no key and no row is lost or in doubt, up to the revision of the result.
  private(set) var isProven = true
  /// Number of keys whose newest row the member's own pages have, and the result has not.
  ///
  /// It is 0 if these pages belong to another history, so that the planner does not salvage them.
  private(set) var droppedKeyCount = 0
  private(set) var differences: [Difference] = []
  /// Sources that the result has rows of, although nothing proves that they are of this history.
  private var unprovenPaths: [String] = []

  /// The revision of the state, and the one up to which only the last row of each key is kept.
  let bounds: (last: Int64, compacted: Int64)

  /// Whether the rows were put together from several places, so that any of them may be missing.
  var isJoined: Bool {
    guard case .earlier(_, let index) = result.claim else { return !isCopy }
    let isSound = lineage.own.report?.verdict != .errors && !lineage.own.isDamaged
    return index == nil && (!isSound || sources.count > 1)
  }

  /// Whether the rows are those of the replay or of a sound database, so that none can be missing.
  var isCopy: Bool { isReplay || original != nil }

  /// Whether it has rows of a source that may be of another history.
  var isUnproven: Bool { !unprovenPaths.isEmpty }

  /// Whether the result is a complete backup, whose last rows may be from another history.
  private var isStateOfTiedBackup: Bool {
    guard case .earlier(let revision, _) = result.claim else { return false }
    return lineage.relatives.contains { relative in
      relative.isTiedBackup && unprovenPaths == [relative.source.path]
        && relative.source.report?.facts.revision == revision
    }
  }

  /// Whether another directory with this log has exactly these rows.
  var isOfOtherDirectory: Bool {
    original.map { $0 > 0 && sources[$0].witnesses.layout.kind == .dataDir } ?? false
  }

  /// Whether the result rests on the member's own pages.
  var usesOwnPages: Bool { result.claim == .latest && !isReplay && original ?? 0 == 0 }

  /// Whether two or more rows differ in size from the WAL replay; corruption keeps a row's size.
  ///
  /// A result at an earlier revision keeps only the latest row of each key. If its newest row comes
  /// from the member's database, the older rows of that database are compared too.
  private func differsFromReplay() throws -> Bool {
    guard let replay, let last = sums.last else { return false }
    let own = try lineage.own.rows()
    let endsInOwnRow =
      support.last?.isReplayed == false
      && own.copies(at: last.at.revision).contains { $0.sum.isEqual(to: last) }
    let differingCount = replay.rowSums.count { sum in
      if let position = position(of: sum) { return sums[position].byteCount != sum.byteCount }
      guard endsInOwnRow else { return false }
      let copies = own.copies(at: sum.at.revision).filter(\.isIntact)
      return !copies.isEmpty && copies.allSatisfy { $0.sum.byteCount != sum.byteCount }
    }
    return differingCount > 1
  }

  /// Reads the result and the sources.
  init(_ result: RepairResult, _ lineage: Lineage, _ replay: ReplayedLog?) throws {
    (self.result, self.lineage, self.replay) = (result, lineage, replay)
    // A compaction that only the result has begun has not removed anything.
    let begun = lineage.relatives.map(\.source.compactRevision).reduce(
      lineage.own.compactRevision,
      max
    )
    let compacted = max(result.compaction.finished, min(result.compaction.scheduled, begun))
    bounds =
      if case .earlier(let last, _) = result.claim { (last, last) } else {
        (result.revision, compacted)
      }
    if let known = result.rowSums { sums = known } else { try readResult() }
    support = Array(repeating: Support(), count: sums.count)
    if let replay {
      let count = replay.rowSums.count { sum in
        guard let position = position(of: sum), isSame(position, sum) else { return false }
        support[position].isReplayed = true
        return true
      }
      isReplay =
        count == sums.count && count == replay.rowSums.count
        && replay.index == result.consistentIndex
    }
    try compare(HistorySource(lineage.own))
    try compareRelatives()
    if try restsOnCopiedDatabase() {
      unprovenPaths.append(lineage.own.layout.database?.path ?? lineage.own.path)
    }
    if unprovenPaths.isEmpty, let path = try baseOfEarlierRepair() { unprovenPaths.append(path) }
    let isTouched = support.contains { $0.doubt == .damagedPage || $0.doubt == .contradicted }
    if original == nil, !isReplay, !isTouched, let older = try lineage.own.olderState(),
      older.consistentIndex == result.consistentIndex, try older.rows().rows.count == sums.count
    {
      let before = (sources, support, differences)
      try compare(HistorySource(older))
      // Both trees can lead to the same page, which has only one vote.
      for place in support.indices {
        support[place].votes = max(before.1[place].votes, min(support[place].votes, 1))
      }
      if original == nil { (sources, support, differences) = before }
      if lineage.own.damage.hasOldLeaf { original = nil }
    }
  }

  /// Whether the result has rows of a database that was copied under a restored WAL without a proof.
  private func restsOnCopiedDatabase() throws -> Bool {
    let own = lineage.own
    let isOrigin =
      try result.consistentIndex < own.report?.parts?.backend?.consistentIndex ?? 0
      && !own.isDamaged
      && result.consistentIndex == own.log().restoreIndex
      && !differences.contains { $0.source == 0 }
    let isJoinedWithLog = result.claim != .latest && isJoined && own.damage.skippedRestore != nil
    let isUntracedBackup =
      try result.claim != .latest && own.report?.parts?.backend?.hasTrailer == true
      && own.consistentIndex ?? 0 > own.log().runs.last?.upperBound ?? .max
      && bounds.last == own.revision() && own.hasNoRowOfItsLog()
    return try (isOrigin || isJoinedWithLog || isUntracedBackup)
      && OriginFit(own, under: own)?.isProven != true
  }

  /// Returns the path of the source that replaces the database of an earlier repair, or nil.
  ///
  /// That repair may have lost or guessed rows, and later transactions have compared with its result.
  /// Files from before it have the same consistent index, but not always the same rows.
  private func baseOfEarlierRepair() throws -> String? {
    let own = lineage.own
    let index = result.consistentIndex
    guard result.claim == .latest, result.isAlone, own.consistentIndex ?? 0 < index,
      let base = sources.dropFirst().map(\.witnesses).first(where: { $0.consistentIndex == index }),
      try own.log().repairIndex == index
    else { return nil }
    return try own.wasRepaired(keeping: base) ? nil : base.path
  }

  /// Compares the further sources, and notes the unproven ones that the result rests on.
  private mutating func compareRelatives() throws {
    // Among several members, the others tell whether a source is of their cluster.
    let isUnproven = { [sums, result] (relative: Lineage.Relative) in
      try relative.isUnproven || relative.isAdopted && result.isAlone
        || relative.mayBeWhole && relative.source.consistentIndex == result.consistentIndex
          && relative.source.rows().rows.elementsEqual(sums) { $0.sum.isEqual(to: $1) }
    }
    for relative in lineage.relatives where try relative.lastRevision > 0 && !isUnproven(relative) {
      try compare(try lineage.source(relative))
    }
    // Several backups can have the rows of the result; its other buckets tell which one it is.
    // A mixture has the buckets of no single source, so the order of the paths decides.
    let unproven = try lineage.relatives.filter(isUnproven).map {
      ($0, result.claim == .mixed ? 0 : try differenceCount(of: $0.source))
    }
    for (relative, _) in unproven.ordered(by: { $0.1 < $1.1 }) {
      var source = try lineage.source(relative)
      // Even if other sources confirm this backup's rows, its leases, users and alarms are unproven.
      let isOrigin =
        try relative.use == .origin(isProven: false)
        && (original == nil || isRivalOfCopiedBackup(relative.source))
        && result.consistentIndex == lineage.own.log().restoreIndex
      if try isOrigin
        || givesRows(relative.source, after: relative.isAdopted ? 0 : relative.lastRevision)
      {
        unprovenPaths.append(relative.source.path)
        source.lastRevision = .max
        if relative.mayBeWhole { source.appliedIndex = result.consistentIndex }
      }
      if source.lastRevision > 0 { try compare(source) } else { try dispute(by: relative) }
    }
  }

  /// Whether a backup has the revision of the one that was copied over `db`, and other leases or users.
  private func isRivalOfCopiedBackup(_ source: Witnesses) throws -> Bool {
    try original == 0 && lineage.own.damage.skippedRestore != nil
      && source.revision() == result.revision
      && !OriginBuckets(source).isSame(as: OriginBuckets(lineage.own))
  }

  /// Counts the buckets that differ between a source and the result, plus one if the revision does.
  private func differenceCount(of source: Witnesses) throws -> Int {
    let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles, .alarm]
    return try buckets.count { try source.pairs(of: $0).pairs != result.buckets[$0] ?? [:] }
      + (source.revision() == result.revision ? 0 : 1)
  }

  /// Marks rows as disputed if an unproven source has a different value that may be the right one.
  private mutating func dispute(by relative: Lineage.Relative) throws {
    guard case .similarRow = relative.kinship.witness else { return }
    for row in try relative.source.rows().rows where row.isIntact {
      guard let position = position(of: row.sum), !isSame(position, row.sum),
        !support[position].isReplayed, support[position].votes < 2
      else { continue }
      support[position].doubt = .disputed
    }
  }

  /// Whether the result has rows of a source, after a revision, that no other has.
  private func givesRows(_ source: Witnesses, after revision: Int64) throws -> Bool {
    try source.rows().rows.contains { row in
      guard row.sum.main > revision, let position = position(of: row.sum), isSame(position, row.sum)
      else { return false }
      return support[position].votes == 0 && !support[position].isReplayed
    }
  }

  mutating func readResult() throws {
    guard rows.isEmpty else { return }
    let rows = try result.rows()
    (self.rows, sums) = (rows, rows.map(\.sum))
    let old = try lineage.own.pairs(of: .lease).pairs
    let real = (result.buckets[.lease] ?? [:]).filter { id, row in
      old[id] == row || Lease(ifValid: row)?.ttl != DataLoss.longLeaseSeconds
    }
    leases = Set(real.keys.map { Int64(bitPattern: $0.rawSpan.bigEndian(at: 0)) })
    newest = Dictionary(rows.indices.lazy.map { (rows[$0].content.key, $0) }) { $1 }
  }

  /// Whether a row has a lease that the result does not have.
  func hasEndedLease(at position: Int) -> Bool {
    rows[position].lease != 0 && !leases.contains(rows[position].lease)
  }

  /// The fields of a row; none if it does not decode, which the check of the result then reports.
  static func view(_ value: RawSpan) -> KeyValueView {
    KeyValueView(ifValid: value) ?? KeyValueView()
  }

  /// Returns the position of the result's row at a revision, tombstone or not.
  private func position(of sum: RowSum) -> Int? {
    let revision = sum.at.revision
    let place = sums.partitioningIndex { $0.at.revision >= revision }
    return place < sums.count && sums[place].at.revision == revision ? place : nil
  }

  private func isSame(_ position: Int, _ sum: RowSum) -> Bool {
    sums[position].isOfRow(sum) && sums[position].isEqual(to: sum)
  }

  private mutating func compare(_ source: HistorySource) throws {
    let witnesses = source.witnesses
    let (all, before) = (try witnesses.rows().rows, differences.count)
    for row in all.prefix(while: { $0.sum.main <= source.lastRevision })
    where !source.givenUp.contains(row.revision) {
      let position = position(of: row.sum)
      if let position { support[position].hasPlace = true }
      guard let position, isSame(position, row.sum) else {
        differences.append(Difference(source: sources.count, row: row, position: position))
        continue
      }
      support[position].overflows = row.overflows
      if !row.isIntact {
        let doubt: DataLoss.Doubt = row.isTouched ? .damagedPage : .freePage
        support[position].doubt = row.isRefuted ? .contradicted : support[position].doubt ?? doubt
      } else if row.isReached {
        let votes =
          Int(support[position].votes) + (row.sum.main <= source.lastSealedRevision ? 2 : 1)
        support[position].votes = UInt8(clamping: votes)
      } else {
        support[position].isOnFreePage = true
      }
    }
    let isWhole = try witnesses.isSound() && source.hasAllKeys && all.count == sums.count
    if isWhole, differences.count == before, original == nil,
      source.appliedIndex ?? 0 == result.consistentIndex,
      all.last?.sum.main ?? 0 <= source.lastRevision
    {
      original = sources.count
    }
    sources.append(source)
  }

  /// Returns the losses of rows.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  mutating func losses() throws -> [HashedLoss] {
    if !isReplay { try readResult() }
    // The entries that a server is still to apply may come out otherwise on such rows.
    let later = isUnproven ? try lineage.own.log().writes : []
    var keys = later.filter { [result] in $0.index > result.consistentIndex }.map(\.content.key)
    // Any other backup may be the right one.
    for other in lineage.relatives where isUnproven && other.use == .origin(isProven: false) {
      keys += try other.source.rows().rows.map(\.content.key)
    }
    if isUnproven, lineage.own.damage.skippedRestore != nil {
      keys += try lineage.own.rows().rows.filter(\.isReached).map(\.content.key)
    }
    var losses = unprovenPaths.map {
      HashedLoss(.doubtful, .unprovenSource($0), keys: Set(newest.keys).union(keys))
    }
    if try isUnproven && !isStateOfTiedBackup || usesOwnPages && lineage.own.isRootSuspect() {
      isProven = false
      losses.append(HashedLoss(.mayBeLost, .unreadableRows([2 ... .max])))
    }
    if result.claim != .latest, isJoined, try differsFromReplay() { isProven = false }
    if result.claim == .mixed {
      let open = HashedLoss(.mayBeLost, .unreadableRows([2 ... .max]), keys: try unsureKeys())
      return losses + [open, HashedLoss(.doubtful, .mixedTimes)]
    }
    var vanished = try VanishedRows(&self)
    try disputeDeletedKeys()
    isProven = isProven && vanished.firstRevision ?? .max > bounds.last
    droppedKeyCount = vanished.hasForeignRows ? 0 : vanished.ownKeyCount
    if case .earlier(let revision, let index) = result.claim {
      let later = try keysChanged(after: revision, index: index)
      losses.append(
        HashedLoss(.lost, .revisions([revision + 1 ... .max], olderKeyCount: 0), keys: later)
      )
      if let foreign = foreignKeys() {
        losses.append(HashedLoss(.lost, .rows(of: lineage.own.path), keys: foreign))
        // etcd skips the entries up to the consistent index, so their state may never have existed.
        if lineage.own.consistentIndex ?? 0 >= index ?? 0 { isProven = false }
      }
    }
    if isReplay { vanished.addOwn(try changesBeyondDatabase()) }
    losses += vanished.losses(of: self) + (try entriesWithOtherOutcomes())
    guard !isReplay || support.contains(where: { $0.doubt == .disputed }) else { return losses }
    try readResult()
    let unproven = try UnprovenRows(self).losses()
    isProven = isProven && unproven.allSatisfy { $0.subject == .keptRows(.version) }
    // Transactions compare only a key's latest version, so disputed old versions cannot affect them.
    let mayMislead = unproven.contains { !$0.keys.isEmpty || $0.subject != .keptRows(.disputed) }
    guard result.claim == .latest, result.consistentIndex < result.lastIndex, mayMislead,
      case let compared = try keysOfLaterComparisons(), !compared.isEmpty
    else { return losses + unproven }
    let range = result.consistentIndex + 1...result.lastIndex
    return losses + unproven + [HashedLoss(.mayBeLost, .entries(range), keys: compared)]
  }
}
