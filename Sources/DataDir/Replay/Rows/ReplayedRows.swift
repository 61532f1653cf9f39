internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

/// The rows of a replay: the checksum of each row, and the place of its value in the log.
///
/// So each row needs 40 bytes of memory, however long its value is. The checksum is CRC-32C, as in
/// the log.
final class ReplayedRows: RowStorage {
  /// A row without its value.
  struct Record: BitwiseCopyable {
    /// Key and checksum.
    var sum: RowSum
    /// Place of the log entry that holds the value.
    var place: EntryPlace
    /// Lease of the put; 0 for none.
    var lease: Int64
  }

  /// The encoded bytes of a row.
  struct Original {
    /// Its encoded value.
    var value: [UInt8]
    /// Raft index of the entry that wrote it.
    var index: UInt64
    /// Place of the entry in the log.
    var place: EntryPlace
  }

  /// The rows in the order of their keys.
  private(set) var records: [Record] = []
  /// The entry that is being applied.
  var entry: (index: UInt64, place: EntryPlace) = (0, .none)
  /// Rows whose encoded bytes are kept.
  var wanted: Set<RevisionKey> = []
  /// Tells which further rows are kept, because they are likely to be reported.
  var suspects: SuspectRows?
  /// The encoded bytes of the wanted and the suspect rows that were written.
  private(set) var originals: [RevisionKey: Original] = [:]
  /// Rows that are copied for a new database; nil if none is written.
  private var selection: RemainingRows?
  /// The selected rows since ``takeCopies()``.
  private(set) var copies = EncodedRows()
  /// Whether some rows of the database are unreadable.
  private(set) var lacksRows = false
  /// Tells whether a compaction keeps the tombstones at its own revision; nil if it is unknown.
  ///
  /// > Source: formats.md §7.2: releases do since 3.4.34 and 3.5.16.
  var keepsTombstones: ([RevisionKey]) -> Bool? = { _ in nil }

  /// Whether enough rows were added since the last compaction to pay for the next one.
  ///
  /// A compaction visits all keys, so carrying out each one would take quadratic time.
  var hasGrown: Bool { records.count > compactedCount + compactedCount / 4 + 1_000 }
  /// Number of rows that the last compaction left.
  private var compactedCount = 0

  private let log: EntryLog
  /// Database with the rows from before the first entry; nil if there were none.
  private let base: StoredDatabase?
  /// Values from before the first entry that later puts have kept.
  private var keptValues: [RevisionKey: [UInt8]] = [:]
  /// Cache of the most recently read WAL entry, so that a large transaction is decoded only once.
  ///
  /// `values` maps each key to the values of its puts. Both branches of a transaction can put a key.
  private var lastEntry: (place: EntryPlace, values: [[UInt8]: [[UInt8]]])?
  /// The pair that was read last, in case the next put of its key keeps its value.
  ///
  /// `head` is how the encoded row of that key begins.
  private var lastRead: (head: [UInt8], value: [UInt8], place: EntryPlace)?

  /// Creates storage that begins with the rows of a database, or empty.
  init(_ log: EntryLog, base: StoredDatabase?) {
    self.log = log
    self.base = base
  }

  /// Reserves memory for some rows; an array that grows needs its old memory, too, for a moment.
  func reserveCapacity(_ count: Int) { records.reserveLargeCapacity(count) }

  func restore(_ body: (RevisionKey, RawSpan) throws(KVError) -> Void) throws(KVError) {
    guard let base else { return }
    lacksRows = try !base.restoreRows { row, value throws(KVError) in
      try body(row.at, value)
      let crc = CRC32C.update(CRC32C.checksum(row.at.encoded.rawSpan), value)
      let sum = RowSum(row.at, crc: crc, byteCount: row.byteCount)
      records.append(Record(sum: sum, place: .none, lease: row.view.lease))
    }
  }

  func append(
    _ row: RevisionKey,
    lease: Int64,
    key: RawSpan,
    head: RawSpan,
    value: RawSpan,
    tail: RawSpan
  ) {
    var crc = CRC32C.update(CRC32C.checksum(key), head)
    if value.byteCount > 0 { crc = CRC32C.update(crc, value) }
    if tail.byteCount > 0 { crc = CRC32C.update(crc, tail) }
    var place = entry.place
    if let lastRead, value.isEqual(to: lastRead.value.rawSpan),
      head.byteCount >= lastRead.head.count,
      head.extracting(0..<lastRead.head.count).isEqual(to: lastRead.head.rawSpan)
    {
      place = lastRead.place
      if place == .none { keptValues[row] = lastRead.value }
    }
    let byteCount = key.byteCount + head.byteCount + value.byteCount + tail.byteCount
    let sum = RowSum(row, crc: crc, byteCount: byteCount)
    records.append(Record(sum: sum, place: place, lease: lease))
    if selection?.advance(to: row.revision) == true {
      copies.append(key: key) { bytes in
        bytes.append(head)
        bytes.append(value)
        bytes.append(tail)
      }
    }
    if !wanted.isEmpty && wanted.contains(row) || suspects?.take(sum) == true {
      originals[row] = Original(
        value: head.array() + value.array() + tail.array(),
        index: entry.index,
        place: entry.place
      )
    }
  }

  func compact(at main: Int64, keeping available: RevisionSet) {
    var kept = 0
    var place = 0
    let revisions = available.sorted
    let first = position(
      of: RowSum(RevisionKey(revision: Revision(main: main)), crc: 0, byteCount: 0)
    )
    let tombstones = records[first...].prefix { $0.sum.main == main }.map(\.sum.at)
    let keepsTombstones = keepsTombstones(tombstones.filter(\.isTombstone))
    for index in records.indices {
      let record = records[index]
      if record.sum.main == main, record.sum.at.isTombstone, let keepsTombstones {
        guard keepsTombstones else { continue }
      } else if record.sum.main <= main {
        let revision = record.sum.at.revision
        while place < revisions.count, revisions[place] < revision { place += 1 }
        guard place < revisions.count, revisions[place] == revision else { continue }
      }
      records[kept] = record
      kept += 1
    }
    records.removeLast(records.count - kept)
    compactedCount = kept
  }

  func hash(of scope: HashKVScope) -> UInt32 {
    var hash = CRC32C.checksum(Array("key".utf8).rawSpan)
    for record in records where scope.counts(record.sum.at) {
      // The releases that keep such a tombstone do not hash it.
      if record.sum.at.isTombstone, record.sum.main == scope.compactRevision { continue }
      hash = CRC32C.combine(hash, record.sum.crc, secondByteCount: Int(record.sum.byteCount))
    }
    return hash
  }

  /// Returns the position of a row, or of the next row if there is none.
  ///
  /// - Complexity: O(log *n*)
  func position(of row: RowSum) -> Int {
    records.partitioningIndex { !$0.sum.isBelow(row) }
  }

  /// Returns the record of a row; nil if there is no such row.
  func record(of row: RevisionKey) -> Record? {
    let sum = RowSum(row, crc: 0, byteCount: 0)
    let position = position(of: sum)
    guard position < records.count, records[position].sum.isOfRow(sum) else { return nil }
    return records[position]
  }
}

// MARK: - Copying rows

extension ReplayedRows {
  /// Returns which rows the compactions up to a revision have left.
  ///
  /// - Complexity: O(*n*)
  func remaining(compactRevision: Int64) -> RemainingRows {
    RemainingRows(records.map(\.sum), compactRevision: compactRevision)
  }

  /// Selects the rows to copy.
  func select(_ rows: RemainingRows) {
    selection = rows
    reserveCapacity(rows.sums.count + rows.sums.count / 4)
  }

  /// Removes and returns the copies of the selected rows.
  func takeCopies() -> EncodedRows {
    defer { copies = EncodedRows() }
    return copies
  }

  /// Copies the selected rows from before the first entry.
  ///
  /// - Parameter proceed: Called after each row; returns false to stop.
  /// - Throws: ``ReplayError/unreadableRows(path:)`` if their database is damaged; `FileError`.
  /// - Complexity: O(*n*) in the bytes of that database
  func copyBase(while proceed: () -> Bool) throws {
    guard let base else { return }
    let unreadable = ReplayError.unreadableRows(path: base.name)
    guard !lacksRows, base.damage.isEmpty else { throw unreadable }
    var stream = try RowStream(base.browser)
    try stream.forEach(progress: SilentProgress()) { row, value in
      guard selection?.advance(to: row.at.revision) == true else { return true }
      let key = row.at.encoded
      copies.append(key: key.rawSpan) { $0.append(value) }
      return proceed()
    }
    guard stream.damage.isEmpty else { throw unreadable }
  }
}

// MARK: - Reading values

extension ReplayedRows {
  func value(
    of key: RawSpan,
    at state: IndexedState
  ) throws(KVError) -> (value: [UInt8], lease: Int64) {
    let row = RevisionKey(revision: state.modified)
    guard let record = record(of: row) else { throw .rowMissing(state.modified) }
    let candidates =
      record.place == .none ? baseValue(of: row) : loggedValues(of: key, at: record.place)
    for value in candidates {
      let pair = KeyValue.with {
        $0.key = key.array()
        $0.createRevision = state.created.main
        $0.modRevision = state.modified.main
        $0.version = state.version
        $0.value = value
        $0.lease = record.lease
      }
      let bytes = row.encoded + pair.encoded(as: .gogo)
      guard record.place == .none || CRC32C.checksum(bytes.rawSpan) == record.sum.crc else {
        continue
      }
      let head = KeyValue.with { $0.key = pair.key }.encoded(as: .gogo)
      lastRead = (head, value, record.place)
      return (value, record.lease)
    }
    throw .rowMissing(state.modified)
  }

  /// Returns the value of a row from before the first entry.
  private func baseValue(of row: RevisionKey) -> [[UInt8]] {
    if let kept = keptValues[row] { return [kept] }
    do {
      let value = try base?.value(of: row) ?? []
      return [value.rawSpan.array(try KeyValueView(decoding: value.rawSpan).value)]
    } catch {
      return []
    }
  }

  /// Returns the values that an entry may have written to a key; the checksum selects the right
  /// one.
  private func loggedValues(of key: RawSpan, at place: EntryPlace) -> [[UInt8]] {
    do throws(FileError) {
      if lastEntry?.place != place {
        var values: [[UInt8]: [[UInt8]]] = [:]
        if case .request(let request) = try log.payload(at: place) {
          for put in request.puts { values[put.key, default: []].append(put.value) }
        }
        lastEntry = (place, values)
      }
      return lastEntry?.values[key.array()] ?? []
    } catch {
      return []
    }
  }
}
