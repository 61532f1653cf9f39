internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Digests of the valid entries of a log, to compare logs.
///
/// `ValidEntries` has decided which entries those are.
///
/// A digest covers the term, type and data of an entry. It does not cover records, checksums and
/// segments, because they differ between members. It takes eight bytes for each entry.
struct EntryDigests: Sendable {
  /// An entry that grants or revokes a lease.
  struct LeaseChange: Equatable, Sendable {
    /// Raft index.
    var index: UInt64
    /// Lease id.
    var lease: Int64
  }

  /// An entry that may have raised the revision.
  struct RevisionChange: Equatable, Sendable {
    /// Raft index.
    var index: UInt64
    /// Whether it must have raised the revision, unless an alarm or a missing permission refused
    /// it.
    var isCertain: Bool
  }

  /// Raft index of the first digest.
  private(set) var firstIndex: UInt64 = 1
  /// Digests of consecutive entries.
  private(set) var digests: [UInt64] = []
  /// Changes of leases after the requested index, those of overwritten entries included.
  private(set) var leaseChanges: [LeaseChange] = []

  /// Entries after the requested index that may have raised the revision.
  private(set) var revisionChanges: [RevisionChange] = []

  /// The indexes of the entries; nil without entries.
  var indexes: ClosedRange<UInt64>? {
    digests.isEmpty ? nil : firstIndex...firstIndex + UInt64(digests.count - 1)
  }

  /// The digest of an entry.
  ///
  /// - Precondition: `index` is one of ``indexes``.
  subscript(index: UInt64) -> UInt64 { digests[Int(index - firstIndex)] }

  /// Reads a log.
  ///
  /// - Parameters:
  ///   - log: The report on the log.
  ///   - directory: The segments.
  ///   - index: Index of the first entry that is needed.
  ///   - appliedIndex: Changes of leases and revisions are collected after this index.
  ///   - fileSystem: The file system of the log.
  ///   - runner: Runs the work, a segment at a time.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError` if a segment cannot be read.
  /// - Complexity: O(*n*) in the bytes of the segments that are needed
  init(
    of log: WALReport,
    _ directory: WALDirectory,
    from index: UInt64,
    changesAfter appliedIndex: UInt64,
    in fileSystem: any FileSystem,
    runner: some WorkRunner,
    progress: any ProgressSink
  ) throws(FileError) {
    // A segment is needed unless the next one begins at or before the index.
    let start = directory.segments.indices.dropLast().first { place in
      directory.segments[place + 1].name.firstIndex > index
    }
    let needed = (start ?? directory.segments.count - 1)..<directory.segments.count
    // The report is that of the directory unless a server has changed it since.
    guard !directory.segments.isEmpty, log.segments.indices.contains(needed.lowerBound) else {
      return
    }
    let skippedCount = log.segments[needed.lowerBound].earlierEntryCount
    var records: [UInt64] = []
    progress.begin(
      "wal",
      totalByteCount: needed.reduce(0) { $0 + directory.segments[$1].byteCount }
    )
    var failure: FileError?
    runner.inOrder(needed.count) { piece in
      let place = needed.lowerBound + piece
      return SegmentDigests.read(
        directory.segments[place],
        isFirst: place == 0,
        changesAfter: appliedIndex,
        in: fileSystem,
        progress
      )
    } consume: { result in
      switch result {
      case .success(let segment):
        records += segment.digests
        leaseChanges += segment.leaseChanges
        revisionChanges += segment.revisionChanges
        return true
      case .failure(let error):
        failure = error
        return false
      }
    }
    if let failure { throw failure }
    for piece in log.entries.pieces {
      let read = piece.ordinals.clamped(to: skippedCount..<skippedCount + records.count)
      guard !read.isEmpty else { continue }
      if digests.isEmpty {
        firstIndex = piece.firstIndex + UInt64(read.lowerBound - piece.ordinals.lowerBound)
      }
      digests += records[read.lowerBound - skippedCount..<read.upperBound - skippedCount]
    }
  }
}

/// The digests of one segment.
private struct SegmentDigests: Sendable {
  /// The digest of each entry record; 0 for one that is no entry.
  var digests: [UInt64] = []
  var leaseChanges: [EntryDigests.LeaseChange] = []
  var revisionChanges: [EntryDigests.RevisionChange] = []

  static func read(
    _ segment: SegmentFile,
    isFirst: Bool,
    changesAfter appliedIndex: UInt64,
    in fileSystem: any FileSystem,
    _ progress: any ProgressSink
  ) -> Result<SegmentDigests, FileError> {
    var digests = SegmentDigests()
    do throws(FileError) {
      var reader = try SegmentReader(
        fileSystem: fileSystem,
        path: segment.path,
        seed: isFirst ? 0 : nil,
        progress: progress
      )
      try reader.forEach { step, window in
        guard case .record(let record) = step, record.kind == .entry else { return true }
        digests.take(window.extracting(record.data ?? 0..<0), changesAfter: appliedIndex)
        return true
      }
      return .success(digests)
    } catch {
      return .failure(error)
    }
  }

  private mutating func take(_ data: RawSpan, changesAfter appliedIndex: UInt64) {
    let entry: EntryView
    do throws(ProtoError) {
      entry = try EntryView(decoding: data)
    } catch {
      // `verify` has reported it.
      digests.append(0)
      return
    }
    let payload = data.extracting(entry.data ?? 0..<0)
    var hasher = Hasher()
    hasher.combine(entry.term)
    hasher.combine(entry.type.rawValue)
    hasher.combine(Self.hash(of: payload, entry.type))
    digests.append(UInt64(truncatingIfNeeded: hasher.finalize()))
    if entry.index > appliedIndex { takeChange(payload, entry) }
  }

  /// Hashes the data of an entry, or the meaning of a membership change.
  ///
  /// Each founder of a cluster writes the first entries itself. Up to 3.6 they have the fields that
  /// are zero, too; since 3.7 they do not.
  private static func hash(of payload: RawSpan, _ type: EntryType) -> UInt64 {
    guard type == .confChange else { return payload.tableHash }
    do throws(ProtoError) {
      let change = try ConfChange(decoding: payload)
      let same = ConfChange.with {
        ($0.id, $0.type, $0.nodeID) = (change.id, change.type, change.nodeID)
        $0.context = change.context ?? []
      }
      let bytes = same.encoded(as: .gogo)
      return bytes.rawSpan.tableHash
    } catch {
      return payload.tableHash
    }
  }

  private mutating func takeChange(_ payload: RawSpan, _ entry: EntryView) {
    do throws(ProtoError) {
      let kind = try EntryPayload.validate(payload, type: entry.type)
      if kind.mayRaiseRevision {
        let isCertain = kind == .put && UnconditionalPut(decoding: payload) != nil
        revisionChanges.append(
          EntryDigests.RevisionChange(index: entry.index, isCertain: isCertain)
        )
      }
      guard kind == .leaseGrant || kind == .leaseRevoke,
        case .request(let request) = try EntryPayload(decoding: payload, type: entry.type)
      else { return }
      if case .leaseGrant(let grant) = request.request {
        leaseChanges.append(EntryDigests.LeaseChange(index: entry.index, lease: grant.id))
      } else if case .leaseRevoke(let revoke) = request.request {
        leaseChanges.append(EntryDigests.LeaseChange(index: entry.index, lease: revoke.id))
      }
    } catch {
      // `verify` has reported it.
      return
    }
  }
}
