internal import ByteCoding
package import Environment
package import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// What the log holds after a snapshot; upstream `ReadAll`.
package struct WALContents: Equatable, Sendable {
  /// Member ID and cluster ID, encoded.
  package var metadata: [UInt8] = []
  /// The last hard state; nil if there is none.
  package var state: HardState?
  /// The entries after the snapshot; not all of them need be committed.
  package var entries: [Entry] = []
  /// Index of the last entry, or of the snapshot if that is higher.
  package var lastIndex: UInt64 = 0
  /// Whether there is a record of the snapshot.
  package var hasSnapshot = false

  /// Reads all records.
  ///
  /// - Parameters:
  ///   - reader: Reads the segments from the one on that the snapshot needs.
  ///   - snapshot: Index and term of the snapshot.
  ///   - acceptsTornEnd: Whether a torn write ends the log without an error.
  /// - Throws: Any error of reading.
  /// - Complexity: O(*n*)
  ///
  /// > Source: formats.md §2.11.
  init(
    _ reader: inout LogReader,
    after snapshot: WALSnapshot,
    acceptsTornEnd: Bool
  ) throws(WALError) {
    var hasMetadata = false
    // Term of the entry at the snapshot's index; nil if there is none.
    var termAtSnapshot: UInt64?
    do throws(WALError) {
      while let record = try reader.next() {
        switch record.type {
        case .entry:
          let entry = try reader.entry(of: record)
          if entry.index <= snapshot.index {
            termAtSnapshot = entry.index == snapshot.index ? entry.term : nil
          }
          try add(entry, after: snapshot.index)
        case .state: state = try reader.state(of: record)
        case .metadata:
          let found = try reader.withData(of: record) { $0.array() }
          guard !hasMetadata || found == metadata else {
            throw .metadataConflict(segment: reader.name)
          }
          metadata = found
          hasMetadata = true
        case .snapshot:
          try check(try reader.snapshot(of: record), against: snapshot, termAtSnapshot)
        case .crc: break
        case let type:
          throw .unknownType(type.rawValue, segment: reader.name, offset: reader.offset)
        }
      }
    } catch .unexpectedEnd where acceptsTornEnd {
      // The caller only reads: the log ends before the torn write.
    }
    // Upstream forgets the snapshot, so that the next segment can have a lower index than this one.
    lastIndex = max(lastIndex, snapshot.index)
  }

  /// Adds an entry, which replaces those from its index on.
  ///
  /// > Deviation: upstream skips an entry that the snapshot contains, even if it replaced later ones.
  /// > If the member stopped before it saved another entry, these come back: uncommitted entries of an
  /// > older term, with which the member could vote for a candidate that lacks committed ones. For the
  /// > same reason, entries do not count here that were written before the record of a snapshot that
  /// > the leader has sent; see ``check(_:against:_:)``.
  private mutating func add(_ entry: Entry, after index: UInt64) throws(WALError) {
    lastIndex = entry.index
    guard entry.index > index else { return entries.removeAll() }
    let place = entry.index - index - 1
    guard place <= UInt64(entries.count) else {
      throw .missingEntries(expected: index + 1 + UInt64(entries.count), found: entry.index)
    }
    entries.removeLast(entries.count - Int(place))
    entries.append(entry)
  }

  /// Checks the record of the snapshot.
  ///
  /// If the log has another entry at its index, the leader has sent the snapshot in place of this
  /// log, and nothing that was written before counts. What was committed is never replaced: the log
  /// of `etcdutl backup` has only the entries after the snapshot, and its record comes last.
  private mutating func check(
    _ found: WALSnapshot,
    against snapshot: WALSnapshot,
    _ termInLog: UInt64?
  ) throws(WALError) {
    guard found.index == snapshot.index else { return }
    guard found.term == snapshot.term else {
      throw .snapshotMismatch(index: found.index, expected: snapshot.term, found: found.term)
    }
    hasSnapshot = true
    guard found.index > 0, termInLog != found.term else { return }
    if termInLog == nil, let state, state.commit > found.index { return }
    entries.removeAll()
    lastIndex = found.index
  }
}

/// Decoding messages; not generic, because only then the fast decoders of these types are used.
extension LogReader {
  fileprivate func entry(of record: Record) throws(WALError) -> Entry {
    try withData(of: record) { (bytes) throws(ProtoError) in try Entry(decoding: bytes) }
  }

  fileprivate func state(of record: Record) throws(WALError) -> HardState {
    try withData(of: record) { (bytes) throws(ProtoError) in try HardState(decoding: bytes) }
  }

  fileprivate func snapshot(of record: Record) throws(WALError) -> WALSnapshot {
    try withData(of: record) { (bytes) throws(ProtoError) in try WALSnapshot(decoding: bytes) }
  }
}

// MARK: - Reading without opening

extension WAL {
  /// Reads the log after a snapshot, and changes nothing; a server may use the log meanwhile.
  ///
  /// - Throws: ``WALError/snapshotNotFound(index:)`` if the log has no record of the snapshot, and
  ///   any error of reading. A torn write at the end is no error.
  ///
  /// > Source: formats.md §2.11; `OpenForRead` and `ReadAll`.
  package static func read(
    _ path: String,
    after snapshot: WALSnapshot = WALSnapshot(index: 0, term: 0),
    in files: any FileSystem,
    _ options: WALOptions = WALOptions()
  ) throws(WALError) -> WALContents {
    var list = try SegmentList(path, in: files)
    try list.removeSegments(before: snapshot.index)
    var reader = try LogReader(list.paths, in: files, options.release.generation)
    let contents = try WALContents(&reader, after: snapshot, acceptsTornEnd: true)
    guard contents.hasSnapshot else { throw .snapshotNotFound(index: snapshot.index) }
    return contents
  }

  /// Returns the snapshot records up to the commit index, in the order of the log.
  ///
  /// A server loads the newest snapshot among these. A later record may be of a snapshot that a
  /// crash left without the hard state that belongs to it.
  ///
  /// > Source: formats.md §2.12; `ValidSnapshotEntries`.
  package static func validSnapshots(
    _ path: String,
    in files: any FileSystem,
    _ options: WALOptions = WALOptions()
  ) throws(WALError) -> [WALSnapshot] {
    let list = try SegmentList(path, in: files)
    var reader = try LogReader(list.paths, in: files, options.release.generation)
    var snapshots: [WALSnapshot] = []
    var commit: UInt64 = 0
    do throws(WALError) {
      while let record = try reader.next() {
        switch record.type {
        case .snapshot: snapshots.append(try reader.snapshot(of: record))
        case .state: commit = try reader.state(of: record).commit
        case _: break
        }
      }
    } catch .unexpectedEnd {
      // A torn write ends the log.
    }
    return snapshots.filter { $0.index <= commit }
  }
}
