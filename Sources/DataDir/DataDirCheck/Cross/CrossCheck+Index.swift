internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// C1: how far the database has applied the log.
///
/// `consistent_index` can be above the commit index of the hard state, because a hard state that
/// only advances the commit index is not synced. It must not be above the last entry, and the
/// stored term must be the term of the entry at this index.
///
/// > Source: formats.md §6.2, §7.7; problems.md, law 2.
extension CrossCheck {
  mutating func checkIndex(_ backend: BackendFacts) {
    for key in [MetaKey.consistentIndex, .term] {
      guard let pair = backend.meta(key), pair.value.count != 8 else { continue }
      add(
        .indexMalformed,
        at: backend.place("meta", pair),
        observed: "\(pair.value.count) bytes",
        expected: "8 bytes, big-endian"
      )
    }
    guard let index = backend.consistentIndex else { return checkAbsentIndex(backend) }
    guard let wal else {
      result.unproven.append("consistent index \(index): there is no WAL to compare it with")
      return
    }
    checkRestoredDatabase(backend, index, wal)
    checkReach(backend, index, wal)
    if index <= wal.lastKnownIndex { checkFreePages(backend, wal) }
  }

  /// C1: no free page is from a commit with entries that the log lacks.
  private mutating func checkFreePages(_ backend: BackendFacts, _ wal: WALReport) {
    guard let later = backend.laterIndex(than: wal) else {
      guard let lost = backend.replacedEntries(in: wal) else { return }
      let isOfRoot = backend.freeRoots.contains { $0.index == lost.upperBound && $0.term > 1 }
      return add(
        .commitBeyondLog,
        at: Place(file: backend.file, index: lost.upperBound),
        observed: isOfRoot
          ? "a free page with consistent index \(lost.upperBound), of an earlier term"
          : "a free page with revision \(backend.looseRevision)",
        expected: isOfRoot
          ? "at most \(lost.lowerBound - 1), the last index of that term in the WAL"
          : "only revisions that the entries of the WAL can make"
      )
    }
    add(
      .commitBeyondLog,
      at: Place(file: backend.file, index: later),
      observed: backend.freeRoots.contains { $0.index == later }
        ? "a free page with consistent index \(later)"
        : "a free page with revision \(backend.looseRevision), of entry \(later) or a later one",
      expected: "at most \(wal.lastKnownIndex), the last index of the WAL"
    )
  }

  private mutating func checkAbsentIndex(_ backend: BackendFacts) {
    let snapshotIndex = snap?.loaded?.index ?? 0
    guard backend.isWhole, backend.meta(.consistentIndex) == nil,
      backend.rowCount > 0 || snapshotIndex > 0
    else { return }
    let refuses = snapshotIndex > 0 && snap?.hasDatabaseSnapshot(index: snapshotIndex) == false
    add(
      .indexMissing,
      at: Place(file: backend.file, bucket: "meta", key: Place.Key("consistent_index")),
      observed: "\(backend.rowCount) rows, but no consistent index",
      expected: "the raft index of the last applied entry",
      severity: refuses ? .error : .warning,
      consequence: refuses
        ? "etcd reads it as 0, which is below snapshot \(snapshotIndex), and refuses to start"
        : nil
    )
  }

  private mutating func checkReach(_ backend: BackendFacts, _ index: UInt64, _ wal: WALReport) {
    let place = Place(
      file: backend.file,
      bucket: "meta",
      index: index,
      key: Place.Key(MetaKey.consistentIndex.rawValue)
    )
    if let missing = MissingEntries(wal, consistentIndex: index) {
      // If the log ends in damage, that finding reports the missing entries.
      guard case .clean = wal.tail else { return }
      add(
        .indexBeyondLog,
        at: place,
        observed:
          "consistent index \(index): \(missing.count) entries before it are not in the WAL",
        expected: "at most \(missing.lastIndex), the last index of the WAL",
        consequence: missing.consequence
      )
      return
    }
    guard index > 0 else { return }
    guard let term = backend.term else {
      result.unproven.append("the term of consistent index \(index): the database has no term")
      return
    }
    let snapshot = wal.snapshots.last { $0.snapshot.index == index }
    guard let logged = wal.term(at: index) ?? snapshot?.snapshot.term else {
      result.unproven.append(
        "the term of consistent index \(index): the WAL no longer holds the entry"
      )
      return
    }
    if backend.hasLeftoverTerm {
      // A leftover that is not above the terms of the log does no harm.
      guard term > wal.hardState?.term ?? 0 else { return }
      add(
        .termLeftover,
        at: Place(file: backend.file, bucket: "meta", key: Place.Key(MetaKey.term.rawValue)),
        observed: "term \(term), written by 3.5 before 3.4 or its tools used the database",
        expected: "no term, or term \(logged) of entry \(index)"
      )
    } else if standsStill(term, index, wal) {
      add(
        .termLeftover,
        at: Place(file: backend.file, bucket: "meta", key: Place.Key(MetaKey.term.rawValue)),
        observed: "term \(term), above every term of the WAL",
        expected: "no term, or term \(logged) of entry \(index)",
        severity: .error,
        consequence: "3.5.0 to 3.5.2 never advance the consistent index, and apply the entries "
          + "after \(index) again at every start; if this key is deleted, only the next start "
          + "does so"
      )
    } else if term != logged {
      add(
        .indexTerm,
        at: place,
        observed: "term \(term) in the database",
        expected: "term \(logged) of entry \(index)"
      )
    }
  }

  /// Whether the consistent index no longer advances after a restore, because the database has a
  /// higher term than the log.
  private func standsStill(_ term: UInt64, _ index: UInt64, _ wal: WALReport) -> Bool {
    guard term > wal.hardState?.term ?? 0, wal.lastIndex ?? 0 > index else { return false }
    return wal.isRestored
  }
}

extension WALReport {
  /// Index of the snapshot that a restore made; nil if the log has no record of one.
  package var restorePoint: UInt64? { origin.restoreIndex }

  /// Whether a restore created the log.
  package var isRestored: Bool { restorePoint != nil }

  /// Whether the WAL is known to come from a cluster bootstrap, and not from a restore.
  var showsBootstrap: Bool { origin.showsBootstrap(lastTerm: termRuns.last?.term ?? 0) }

  /// Whether the WAL starts at index 1 and is not from a restore, so it can rebuild the database.
  package var beginsWithoutDatabase: Bool {
    firstIndex.map { $0 == 1 && showsBootstrap } ?? !isRestored
  }

  /// Last index that the log covers: its last entry, or a snapshot that was received later.
  package var lastValidIndex: UInt64 {
    max(lastIndex ?? 0, snapshots.map(\.snapshot.index).max() ?? 0)
  }
}
