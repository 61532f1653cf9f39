internal import BoltFormat
internal import BoltStore
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
internal import ProtoWire
package import RepairProof
internal import Replay
internal import SchemaFormat

/// A new database with everything that can be read of a damaged one, and of all other sources.
///
/// It has the consistent index of the newest root page, and the rows that the sources make most
/// likely after that entry.
///
/// The other buckets come from the newest state of the database in which they are whole.
package struct JoinedDatabase: Sendable {
  /// The source with the damaged database.
  let source: SourceReader
  /// Raft index of the last entry that the database has applied.
  package let consistentIndex: UInt64
  /// Raft term of that entry; nil if it is not stored.
  let term: UInt64?
  /// The current revision.
  package let revision: Int64
  /// Where its rows come from.
  package var counts: JoinedRowCounts { rows.counts }
  /// Whether the rows of some key have a gap that no compaction explains.
  var lacksHistory: Bool { rows.lacksHistory }
  /// The keys whose last put or delete is assumed to have succeeded, without proof.
  let guessedKeys: Set<UInt64>
  /// The pairs of all buckets but `key`.
  private(set) var buckets: [EtcdBucket: [[UInt8]: [UInt8]]] = [:]

  private var rows: JoinedRows
  private let root: SalvageTree
  private let compacted: Int64
  private let progress: any ProgressSink

  /// Joins the sources, without writing anything.
  ///
  /// - Parameters:
  ///   - damaged: The source with the damaged database.
  ///   - related: All sources.
  ///   - fileSystem: File system of these.
  ///   - progress: Receives the number of bytes written.
  /// - Throws: ``RepairRefusal`` if no page has the consistent index, `FileError` if a file cannot
  ///   be read.
  /// - Complexity: O(*n*) in the bytes of the files
  package init(
    _ damaged: SourceReader,
    in related: RelatedSources,
    on fileSystem: any FileSystem,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    func trees(of source: SourceReader) throws -> [SalvageTree] {
      guard let path = source.layout.database?.path, try fileSystem.exists(path) else { return [] }
      return try RootSearch(path: path, source.damage, fileSystem: fileSystem).trees()
    }
    let own = try trees(of: damaged)
    guard let root = own.first, let index = root.consistentIndex else {
      throw RepairRefusal.indexUnreadable
    }
    (source, self.root, consistentIndex, self.progress) = (damaged, root, index, progress)
    // The term of the entry has a checksum, and that in the database has none.
    term = root.term.map { damaged.report?.parts?.wal?.term(at: index) ?? $0 }
    compacted = min(root.compactRevision, damaged.damage.compactRevisionMax)
    let history = try related.history().guessed(through: index, in: damaged)
    let end = history.moment(afterEntry: index)
    rows = try JoinedRows(history, of: related, at: end, compacted: compacted, keeping: damaged)
    guessedKeys = history.keys(guessedAt: end, from: try related.history())
    revision = max(rows.lastRevision, compacted)
    let peers = try related.logs.filter { $0 !== damaged }.compactMap { try trees(of: $0).first }
    let level = peers.filter { $0.consistentIndex == index }
    try readBuckets(from: [root] + level + Array(own.dropFirst()))

    try addLeasesOfKeys(
      from: damaged.pairs(of: .lease).isWhole
        ? [] : [damaged, related.own] + related.usable.map(\.source),
      replacesRest: damaged.isDamaged && level.isEmpty
    )
    mendMarks()
  }

  /// Adds missing leases that keys are attached to; etcd panics at a put that keeps such a lease.
  ///
  /// A lease with attached keys is not revoked, so any old copy of its row can be used. With
  /// `replacesRest`, a lease that no source has gets a placeholder.
  private mutating func addLeasesOfKeys(from sources: [SourceReader], replacesRest: Bool) throws {
    guard replacesRest || !sources.isEmpty else { return }
    var missing = Set(try rows.leases().map { UInt64(bitPattern: $0).bigEndianBytes })
    missing.subtract((buckets[.lease] ?? [:]).keys)
    for source in sources where !missing.isEmpty {
      for (id, lease) in try source.knownLeases() where missing.remove(id) != nil {
        buckets[.lease, default: [:]][id] = lease
      }
    }
    for id in missing where replacesRest {
      buckets[.lease, default: [:]][id] = Lease.placeholder(id.rawSpan.bigEndian(at: 0))
    }
  }

  /// Replaces the values of bucket `meta` that are known to be wrong.
  private mutating func mendMarks() {
    if let term, term != root.term {
      buckets[.meta]?[Array(MetaKey.term.rawValue.utf8)] = term.bigEndianBytes
    }
    for mark in [MetaKey.scheduledCompactRev, .finishedCompactRev]
    where compacted < root.compactRevision {
      let value = RevisionKey(revision: Revision(main: compacted)).encoded
      buckets[.meta]?[Array(mark.rawValue.utf8)] = value
    }
  }

  /// Leaves out old rows that would mislead a server; only for a database that it compacts anyway.
  mutating func dropRowsBeforeGaps() { rows.dropRowsBeforeGaps() }

  /// Describes it for a proof.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  package func start() throws -> Claim.Start {
    var start = Claim.Start()
    (start.index, start.revision, start.compaction) = (consistentIndex, revision, compacted)
    (start.rows, start.buckets) = (try rows.hashedRows(), buckets)
    start.reader = { body in
      try rows.forEachRow { at, value in
        body(at, value)
        return true
      }
    }
    return start
  }

  /// Takes each bucket from the first tree in which it is whole, or else the first that has it.
  private mutating func readBuckets(from trees: [SalvageTree]) throws {
    for bucket in EtcdBucket.allCases where bucket != .key {
      var isWhole = false
      // The consistent index and the compaction marks belong to the rows.
      for tree in trees.prefix(bucket == .meta ? 1 : .max) where !isWhole {
        var pairs: [[UInt8]: [UInt8]] = [:]
        guard let found = try tree.forEachPair(of: bucket, { pairs[$0] = $1 }) else { continue }
        isWhole = found
        if isWhole || buckets[bucket] == nil { buckets[bucket] = pairs }
      }
    }
  }
}

// MARK: - Writing

extension JoinedDatabase {
  /// Writes the new database, which the caller makes durable.
  ///
  /// - Parameters:
  ///   - path: Path of the new file; nothing may exist there.
  ///   - fileSystem: File system of the path.
  /// - Returns: The file, to sync it.
  /// - Throws: `FileError` or `MemberFilesError`; the file is then not complete.
  /// - Complexity: O(*n*) in the bytes of the rows
  package func write(
    to path: String,
    on fileSystem: any WritableFileSystem
  ) throws -> any WritableFile {
    progress.begin("write", totalByteCount: root.browser.fileByteCount)
    do {
      return try RebuiltFile.write(
        path,
        pageByteCount: root.browser.pageByteCount,
        on: fileSystem,
        runner: source.runner
      ) { try copy(to: $0) }
    } catch let error as BoltStoreError {
      throw MemberFilesError.database(error)
    }
  }

  /// Passes each part of the database to `send`, until that returns false.
  private func copy(to send: (RebuiltFile.Part) -> Bool) throws {
    var batch = EncodedRows()
    let isComplete = try rows.forEachRow { at, value in
      let key = at.encoded
      progress.advance(byteCount: key.count + value.byteCount)
      batch.append(key: key.rawSpan) { $0.append(value) }
      return !batch.isFull || send(.rows(exchange(&batch, with: EncodedRows())))
    }
    guard isComplete, send(.rows(batch)) else { return }
    var small: [EtcdBucket: [StoredRow]] = [:]
    for bucket in EtcdBucket.allCases where bucket != .key {
      small[bucket] = (buckets[bucket] ?? [:]).map { StoredRow($0, $1) }
        .sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }
    _ = send(.smallBuckets(small))
  }
}

extension Lease {
  /// Returns the row that stands for a lost lease: the same ID, with a TTL of 100 years.
  static func placeholder(_ id: Int64) -> [UInt8] {
    var lease = Lease()
    (lease.id, lease.ttl) = (id, DataLoss.longLeaseSeconds)
    return lease.encoded(as: .gogo)
  }
}
