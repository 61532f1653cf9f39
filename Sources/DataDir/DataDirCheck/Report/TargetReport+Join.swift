internal import ByteCoding
internal import DataDirReading
internal import Findings
internal import SchemaFormat

extension TargetReport {
  /// What stays unproven until the log is replayed.
  package static let unreplayed =
    "whether the rows match the entries of the WAL: `assay verify` checks it without --no-replay (C2)"

  /// Combines the results for database, log and snapshots into facts, findings and summaries.
  mutating func join(_ walk: BoltWalk?, _ wal: WALReport?, _ snap: SnapReport?) {
    if let wal {
      summaries.append((.wal, wal.summaryLine))
      facts.walFirstIndex = wal.firstIndex
      facts.walLastIndex = wal.lastIndex
      covered.recordCount = wal.recordCount
    }
    if let snap {
      summaries.append((.snap, snap.summaryLine))
      for text in snap.unproven { addUnproven(text) }
    }
    if let walk { take(walk, wal) }
    guard kind == .dataDir || wal == nil else { return }
    let cross = CrossCheck(backend: walk?.facts, wal: wal, snap: snap).run()
    add(cross.findings)
    for text in cross.unproven { addUnproven(text) }
    facts.etcdVersion = cross.facts.etcdVersion
    facts.clusterID = cross.facts.clusterID
    facts.memberID = cross.facts.memberID
    facts.term = cross.facts.term ?? walk?.facts.term
    facts.commit = cross.facts.commit
    facts.snapshotIndex = cross.facts.snapshotIndex
    if let walk, let wal {
      summarizeCross(walk.facts, wal)
      addUnproven(Self.unreplayed)
    }
  }

  mutating func take(_ walk: BoltWalk, _ wal: WALReport?) {
    add(walk.findings)
    covered.pageCount = walk.reachedPageCount + walk.searchedPageCount
    facts.pages = walk.highWaterMark
    facts.consistentIndex = walk.facts.consistentIndex
    summaries.append((.bolt, walk.summaryLine))
    for bucket in walk.facts.truncatedBuckets.sorted() {
      addUnproven("the rest of bucket \"\(bucket)\": it is too large to be kept in memory")
    }
    guard let rows = walk.rows else {
      addUnproven("the rows: bucket \"key\" could not be read")
      return
    }
    covered.rowCount = rows.rowCount
    let mvcc = MVCCCheck(backend: walk.facts, rows: rows, wal: wal).run()
    add(mvcc.findings)
    for text in mvcc.unproven { addUnproven(text) }
    facts.revision = walk.facts.revision
    facts.compactRevision = mvcc.compactRevision
    facts.rows = rows.rowCount
    facts.keys = walk.facts.keyCount
    // If a row could not be read, the hash would be wrong.
    facts.hashKV = walk.isWhole ? mvcc.hashKV : nil
    summaries.append((.mvcc, mvcc.summaryLine))
  }

  private mutating func summarizeCross(_ backend: BackendFacts, _ wal: WALReport) {
    guard let index = backend.consistentIndex else { return }
    let place =
      wal.term(at: index).map { "is in the WAL at term \($0)" } ?? "is not among the WAL's entries"
    summaries.append((.cross, "consistent index \(index) \(place)"))
    guard let last = wal.lastIndex, last > index, index &+ 1 >= wal.firstIndex ?? 0 else { return }
    let count = last - index
    let later = count == 1 ? "1 later entry is" : "\(grouped(count)) later entries are"
    summaries.append((.cross, "\(later) applied at start"))
  }
}
