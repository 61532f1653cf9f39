internal import BackendStore
internal import ByteCoding
internal import KeyIndexing
internal import SchemaFormat

extension KVStore {
  /// Schedules a compaction; from then on, reads below the revision are rejected.
  ///
  /// The scheduled revision is durable when this returns. Call ``compactBatch(_:)`` to delete the
  /// old revisions in batches.
  ///
  /// - Throws: ``KVRefusal/compacted`` and ``KVRefusal/futureRevision``.
  ///
  /// > Source: formats.md §7.4; `server/storage/mvcc/kvstore.go`, `updateCompactRev`, in etcd.
  package func compact(at revision: Int64) throws(KVError) {
    try requireRunning()
    precondition(!isWriting, "a write transaction is open")
    let before = marks
    do throws(CompactionRefusal) {
      try marks.schedule(revision, currentRevision: currentRevision)
    } catch {
      switch error {
      case .compacted: throw .refused(.compacted)
      case .future: throw .refused(.futureRevision)
      }
    }
    do throws(BackendError) {
      try consistentIndex.write(to: backend) { batch throws(BackendError) in
        try batch.put(revision, as: .scheduledCompactRev)
      }
      try backend.forceCommit()
    } catch {
      throw fail(.backend(error))
    }
    compactions.append(
      CompactionJob(
        revision: revision,
        previousRevision: before.compactRevision,
        previousHadEnded: before.scheduled == before.finished
      )
    )
  }

  /// Schedules a compaction again that a crash interrupted.
  func resumeCompaction() throws(KVError) {
    guard let revision = marks.interrupted else { return }
    let before = marks
    // Releases that count a scheduled compaction start at or above its revision. Older ones may
    // start below it, and then ignore the compaction, as upstream does.
    do throws(CompactionRefusal) {
      try marks.schedule(revision, currentRevision: currentRevision)
    } catch {
      return
    }
    compactions.append(
      CompactionJob(
        revision: revision,
        previousRevision: before.compactRevision,
        previousHadEnded: false
      )
    )
  }

  /// Whether a scheduled compaction is not finished.
  package var isCompacting: Bool { !compactions.isEmpty }

  /// Whether the compaction at a revision has deleted all its rows.
  ///
  /// A client that compacts with `physical` waits for this.
  package func hasCompacted(at revision: Int64) -> Bool { (marks.finished ?? -1) >= revision }

  /// Runs one batch of the oldest scheduled compaction.
  ///
  /// Each batch is a critical section, and keys can be read and written between batches. The caller
  /// keeps the interval between two batches of rows, 10 ms in etcd.
  ///
  /// - Parameter pace: Size of the batch.
  /// - Returns: Whether a compaction is still unfinished.
  /// - Throws: The error that stopped the store.
  /// - Complexity: O(*m* log *n*) in the size of the batch
  ///
  /// > Source: formats.md §7.4; `kvstore_compaction.go`, `scheduleCompaction`, in etcd.
  @discardableResult
  package func compactBatch(_ pace: CompactionPace = CompactionPace()) throws(KVError) -> Bool {
    try requireRunning()
    precondition(!isWriting, "a write transaction is open")
    guard var job = compactions.first else { return false }
    switch job.phase {
    case .index(let key, var available):
      // The job must not keep a second reference to the array while it grows.
      job.phase = .index(from: key, available: [])
      compactions[0] = job
      let next = index.compact(
        at: job.revision,
        from: key,
        keyCountMax: max(1, pace.keyCountMax),
        into: &available
      )
      if let next {
        job.phase = .index(from: next, available: available)
      } else {
        let first = RevisionKey(revision: Revision(main: 0)).encoded
        job.phase = .rows(from: first, available: RevisionSet(consume available))
      }
      compactions[0] = job
      return true
    case .rows(let first, let available):
      let isFinished: Bool
      if let storage {
        try compact(storage, job, available)
        isFinished = true
      } else {
        isFinished = try compactRows(&job, from: first, available, max(1, pace.rowCountMax))
      }
      if isFinished {
        compactions.removeFirst()
        marks.finish(job.revision)
        if rules.hashesCompactions, job.previousHadEnded, storage == nil { keepHash(of: job) }
      } else {
        compactions[0] = job
      }
      return isCompacting
    }
  }

  /// Whether the next batch works on the index, and so deletes no row.
  package var isCompactingIndex: Bool {
    if case .index = compactions.first?.phase { true } else { false }
  }

  /// Runs the scheduled compactions up to a revision to their end.
  ///
  /// A compaction removes all that earlier ones would. If the rows are not in the backend, no hash
  /// of a compaction is kept, so only the last one runs.
  package func finishCompactions(through revision: Int64) throws(KVError) {
    if storage != nil {
      compactions.removeFirst(max(0, compactions.prefix { $0.revision <= revision }.count - 1))
    }
    while let job = compactions.first, job.revision <= revision { try compactBatch() }
  }

  /// Deletes the unavailable rows if they are not in the backend.
  private func compact(
    _ storage: any RowStorage,
    _ job: CompactionJob,
    _ available: RevisionSet
  ) throws(KVError) {
    storage.compact(at: job.revision, keeping: available)
    do throws(BackendError) {
      try backend.write { batch throws(BackendError) in
        try batch.put(job.revision, as: .finishedCompactRev)
      }
    } catch {
      throw fail(.backend(error))
    }
  }

  /// Deletes the unavailable rows of one batch.
  ///
  /// - Returns: Whether this was the last batch.
  private func compactRows(
    _ job: inout CompactionJob,
    from first: [UInt8],
    _ available: RevisionSet,
    _ rowCountMax: Int
  ) throws(KVError) -> Bool {
    let scope = HashKVScope(
      revision: job.revision,
      compactRevision: job.previousRevision,
      kept: available,
      rules: rules.index
    )
    var rowCount = 0
    var last: RevisionKey?
    var failure: KVError?
    var hash = job.hash
    let revision = job.revision
    do throws(BackendError) {
      try backend.write { batch throws(BackendError) in
        var doomed: [[UInt8]] = []
        let end = RevisionKey(revision: Revision(main: revision &+ 1)).encoded
        try batch.visit(.key, from: first, to: Array(end[..<8]), limit: rowCountMax) { key, value in
          do throws(KVError) {
            let row = try RevisionKey(row: key)
            rowCount += 1
            last = row
            if scope.counts(row) { hash = CRC32C.update(CRC32C.update(hash, key), value) }
            if !available.contains(row.revision) { doomed.append(key.array()) }
            return true
          } catch {
            failure = error
            return false
          }
        }
        guard failure == nil else { return }
        for key in doomed { try batch.delete(key, in: .key) }
        counts.compactedRows += UInt64(doomed.count)
        let isLast = rowCount < rowCountMax
        if isLast { try batch.put(revision, as: .finishedCompactRev) }
      }
      if failure == nil, rowCount == rowCountMax { try backend.forceCommit() }
    } catch {
      throw fail(.backend(error))
    }
    if let failure { throw fail(failure) }
    job.hash = hash
    if let last {
      let next = Revision(main: last.revision.main, sub: last.revision.sub &+ 1)
      job.phase = .rows(from: RevisionKey(revision: next).encoded, available: available)
    }
    return rowCount < rowCountMax
  }
}

extension BatchTransaction {
  /// Writes the scheduled or finished compact revision.
  fileprivate func put(_ main: Int64, as key: MetaKey) throws(BackendError) {
    let revision = RevisionKey(revision: Revision(main: main))
    try put(revision.encoded, for: key.nameBytes, in: .meta)
  }
}
