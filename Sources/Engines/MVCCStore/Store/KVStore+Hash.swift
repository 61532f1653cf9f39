internal import BackendStore
internal import ByteCoding
internal import EtcdMessages
internal import KeyIndexing
internal import SchemaFormat

extension KVStore {
  /// Commits pending writes and returns the hash of the whole database.
  ///
  /// Members can have different hashes at the same revision, so this is only useful to compare
  /// copies of one database.
  ///
  /// > Source: formats.md §8.1; `server/storage/mvcc/kvstore.go`, `hash`, in etcd.
  package func hash() throws(KVError) -> (hash: UInt32, revision: Int64) {
    try requireRunning()
    precondition(!isWriting, "a write transaction is open")
    do throws(BackendError) {
      return (try backend.hash(ignoring: rules.hashIgnores), currentRevision)
    } catch {
      throw fail(.backend(error))
    }
  }

  /// Returns the hash of the key space at a revision, on which all members with this revision
  /// agree.
  ///
  /// If a compaction at exactly this revision has stored its hash, that one is returned, with the
  /// compact revision before that compaction.
  ///
  /// - Parameter asked: The revision; 0 for the current one. A negative revision has no rows.
  /// - Returns: The hash, with the revisions it was computed for.
  /// - Throws: ``KVRefusal/compacted`` and ``KVRefusal/futureRevision``.
  /// - Complexity: O(*n*) in the rows up to the revision
  ///
  /// > Source: formats.md §8.2; `server/storage/mvcc/kvstore.go`, `hashByRev`, in etcd.
  package func hashKV(at asked: Int64 = 0) throws(KVError) -> KeyValueHash {
    switch try planHashKV(at: asked) {
    case .finished(let hash): return hash
    case .unfinished(let rest):
      do throws(KVError) { return try rest(backend) } catch { throw fail(error) }
    }
  }

  /// Plans ``hashKV(at:)``, and throws its errors; no row of the backend is read yet.
  package func planHashKV(at asked: Int64) throws(KVError) -> PlannedRead<KeyValueHash> {
    try requireRunning()
    if asked > 0 {
      if let kept = compactionHashes.hash(at: asked) { return .finished(kept) }
      let isGone =
        rules.hashesAtCompactRevision ? asked < compactRevision : asked <= compactRevision
      guard !isGone else { throw .refused(.compacted) }
      guard asked <= currentRevision else { throw .refused(.futureRevision) }
    }
    let revision = asked == 0 ? currentRevision : asked
    let (compacted, kept, rules) = (compactRevision, index.unsortedKeep(at: revision), rules.index)
    // Sorting the revisions takes longer than collecting them.
    let scope = {
      HashKVScope(
        revision: revision,
        compactRevision: compacted,
        kept: RevisionSet(kept),
        rules: rules
      )
    }
    let hash: PlannedRead<UInt32> =
      if let storage { .finished(storage.hash(of: scope())) } else {
        .unfinished { rows throws(KVError) in try Self.hash(rows, in: scope()) }
      }
    return hash.map { KeyValueHash(hash: $0, compactRevision: compacted, revision: revision) }
  }

  private static func hash(
    _ rows: any BufferedReader,
    in scope: HashKVScope
  ) throws(KVError) -> UInt32 {
    var hash = CRC32C.checksum(Array("key".utf8).rawSpan)
    var failure: KVError?
    try withBackend { () throws(BackendError) in
      try rows.visit(.key, from: [], to: nil, limit: .max) { key, value in
        do throws(KVError) {
          let row = try RevisionKey(row: key)
          guard row.revision.main <= scope.revision else { return false }
          if scope.counts(row) { hash = CRC32C.update(CRC32C.update(hash, key), value) }
          return true
        } catch {
          failure = error
          return false
        }
      }
    }
    if let failure { throw failure }
    return hash
  }

  /// Stores the hash of a finished compaction.
  func keepHash(of job: CompactionJob) {
    compactionHashes.insert(
      KeyValueHash(
        hash: job.hash,
        compactRevision: job.previousRevision,
        revision: job.revision
      )
    )
  }
}
