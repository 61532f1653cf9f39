internal import ByteCoding
internal import DataDirReading
package import Environment
package import EtcdMessages
package import Replay
package import SchemaFormat

/// The keys of a member at one moment, with values that are read when they are asked for.
package struct ExportedKeys {
  /// A key, and where its value is.
  package struct Key: Sendable {
    /// The key.
    package var bytes: [UInt8]
    /// Revision of its last put.
    package var modified: Revision
    /// Place of that row in the database; nil for a replayed state.
    fileprivate var place: RowPlace?
    /// Size of that row in bytes; 0 if `place` is nil.
    fileprivate var byteCount = 0
  }

  /// The current revision at that moment.
  package private(set) var revision: Int64
  /// The keys, in order.
  package private(set) var keys: [Key]
  /// Rows that could not be read and writes that may be missing, one line each.
  package internal(set) var damage: [String] = []
  /// Warnings about the rows of the sources, which a healthy member can have too.
  package internal(set) var warnings: [String] = []
  /// Whether some rows of the database could not be read.
  package private(set) var lacksRows = false
  /// Raft index of the last entry up to that moment; nil if it is not known.
  package private(set) var index: UInt64?
  /// Path of the database that was read, or continued; nil if the log has everything.
  package private(set) var databasePath: String?
  /// The applied entries that may not be committed; nil for none.
  package private(set) var uncertainEntries: ClosedRange<UInt64>?
  /// Whether they were chosen among all keys.
  var isPart = false
  /// Reader for parallel reads, copied by each thread; nil if values must be read through `read`.
  private var rows: RowStream?
  private var read: (Key) throws -> KeyValue?
  private var readBuckets: () throws -> [EtcdBucket: [StoredRow]]

  /// Reads the keys of a database, also of a damaged one.
  ///
  /// - Parameters:
  ///   - path: A database, a backup or a data directory.
  ///   - interval: Which keys.
  ///   - isWanted: Filter for the keys of the interval.
  ///   - asked: Main revision to read at; nil for the current one.
  ///   - files: File system of the path.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `RangeError` for a revision that the database does not have, `FileError` or
  ///   `BoltBrowserError`.
  /// - Complexity: O(*n*) in the bytes of the rows; memory grows with the keys.
  package init(
    ofDatabase path: String,
    _ interval: KeyInterval,
    where isWanted: (RawSpan) -> Bool = { _ in true },
    at asked: Int64? = nil,
    in files: any FileSystem,
    progress: any ProgressSink
  ) throws {
    let browser = try BoltBrowser(opening: path, acceptsOtherPrograms: false, in: files)
    var rows = try RowStream(browser)
    var found: [[UInt8]: Key] = [:]
    try rows.forEach(in: interval, upTo: asked, progress: progress) { row, value in
      guard isWanted(value.extracting(row.view.key)) else { return }
      let bytes = value.array(row.view.key)
      let key = Key(
        bytes: bytes,
        modified: row.at.revision,
        place: row.place,
        byteCount: row.byteCount
      )
      found[bytes] = row.at.isTombstone ? nil : key
    }
    revision = asked ?? rows.currentRevision
    keys = found.values.sorted { $0.bytes.rawSpan.compare($1.bytes.rawSpan) < 0 }
    (damage, lacksRows) = (rows.damage.map(\.line), !rows.damage.isEmpty)
    (index, databasePath) = (asked == nil ? rows.consistentIndex : nil, browser.path)
    self.rows = rows
    read = { key in
      guard let place = key.place else { return nil }
      return try rows.keyValue(at: place)
    }
    readBuckets = { try StoredDatabase(opening: browser.path, in: files).buckets }
  }

  /// Takes the keys of a replayed state.
  package init(
    _ state: ReplayedState,
    _ interval: KeyInterval,
    where isWanted: (RawSpan) -> Bool = { _ in true }
  ) {
    (revision, index, databasePath) = (state.revision, state.index, state.basePath)
    var found: [Key] = []
    state.forEachKey(in: interval) { key, modified in
      if !key.isEmpty, isWanted(key.rawSpan) {
        found.append(Key(bytes: key, modified: modified, place: nil))
      }
    }
    (keys, uncertainEntries) = (found, state.uncertainEntries)
    read = { try state.pair(of: $0.bytes) }
    readBuckets = { try state.buckets() }
    if let reason = state.undecidedDrop { damage = ["writes may be missing: \(reason)"] }
  }

  /// Takes keys with the revisions of their rows, the other buckets, and what reads such a row.
  package init(
    _ rows: [(key: [UInt8], modified: Revision)],
    at revision: Int64,
    buckets: [EtcdBucket: [[UInt8]: [UInt8]]],
    reading row: @escaping (Revision) throws -> KeyValue
  ) {
    self.revision = revision
    keys = rows.map { Key(bytes: $0.key, modified: $0.modified, place: nil) }
      .sorted { $0.bytes.rawSpan.compare($1.bytes.rawSpan) < 0 }
    read = { try row($0.modified) }
    readBuckets = {
      buckets.mapValues {
        $0.map(StoredRow.init).sorted { $0.key.lexicographicallyPrecedes($1.key) }
      }
    }
  }

  /// The same keys with digests for all keys and values; users and roles are left out.
  ///
  /// - Complexity: O(*n* log *n*) in the keys; values are read when they are asked for
  package var redacted: ExportedKeys {
    var copy = self
    // A direct read of the database would bypass the redaction.
    copy.rows = nil
    var originals: [[UInt8]: Key] = [:]
    copy.keys = keys.map { key in
      var redacted = key
      redacted.bytes = Redaction.on.key(key.bytes)
      originals[redacted.bytes] = key
      return redacted
    }.ordered { $0.bytes.lexicographicallyPrecedes($1.bytes) }
    let names = originals
    copy.read = { [read] key in
      try names[key.bytes].flatMap { try read($0) }.map(Redaction.on.pair)
    }
    copy.readBuckets = { [readBuckets] in
      try readBuckets().filter { bucket, _ in ![.auth, .authRoles, .authUsers].contains(bucket) }
    }
    return copy
  }

  /// Returns a key with its value.
  ///
  /// - Throws: `FileError` if its row cannot be read any more.
  package func pair(of key: Key) throws -> KeyValue {
    try Self.require(try read(key), of: key)
  }

  /// Reads key-value pairs and converts each one, in parallel if they come from a database file.
  ///
  /// - Parameters:
  ///   - keys: Some of ``keys``.
  ///   - runner: Runs the conversions.
  ///   - convert: Runs on any thread.
  ///   - consume: Receives the results in the order of the keys, on the calling thread.
  /// - Throws: What `consume` throws, or `FileError` if a row cannot be read any more.
  package func convertPairs<Converted: Sendable>(
    of keys: [Key],
    on runner: some WorkRunner,
    _ convert: @escaping @Sendable (KeyValue) -> Converted,
    consume: (Converted) throws -> Void
  ) throws {
    guard let rows else { return try keys.forEach { try consume(convert(try pair(of: $0))) } }
    let pieces = Self.pieces(of: keys)
    var failure: (any Error)?
    runner.inOrder(pieces.count) { piece in
      var rows = rows
      return keys[pieces[piece]].map { key in
        Result {
          convert(try Self.require(try key.place.flatMap { try rows.keyValue(at: $0) }, of: key))
        }
      }
    } consume: { results in
      do { for result in results { try consume(try result.get()) } } catch { failure = error }
      return failure == nil
    }
    if let failure { throw failure }
  }

  /// Splits keys into ranges with about 256 kB of rows each, which bounds the memory of a thread.
  private static func pieces(of keys: [Key]) -> [Range<Int>] {
    var (pieces, first, byteCount) = ([Range<Int>](), 0, 0)
    for position in keys.indices {
      byteCount += keys[position].byteCount
      guard byteCount >= 256 << 10 || position == keys.count - 1 else { continue }
      pieces.append(first..<position + 1)
      (first, byteCount) = (position + 1, 0)
    }
    return pieces
  }

  private static func require(_ pair: KeyValue?, of key: Key) throws(FileError) -> KeyValue {
    if let pair { return pair }
    let name = printable(key.bytes, limit: 256)
    throw .failed(path: name, operation: "read", reason: "its row is gone")
  }

  /// Returns the rows of all buckets but `key`.
  package func buckets() throws -> [EtcdBucket: [StoredRow]] { try readBuckets() }
}
