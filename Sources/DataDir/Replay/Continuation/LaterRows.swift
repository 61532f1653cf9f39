internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

/// Rows that entries write after those of a database, until the caller has stored them.
///
/// Compactions of the log are only scheduled: as after a crash, the next server carries them out when
/// it starts. So no row of the database has to be deleted.
final class LaterRows: RowStorage {
  /// The new rows in revision order, with their encoded values.
  private(set) var rows: [StoredRow] = []
  /// Number of bytes in ``rows``.
  private(set) var byteCount = 0
  /// Whether a row of the database could not be read.
  private(set) var isIncomplete = false

  /// The last compaction that was carried out; the caller has to delete the rows.
  private(set) var compaction: DatabaseContinuation.Compaction?

  /// The database with all rows that are not in ``rows``.
  private var base: StoredDatabase

  /// Creates storage that begins with the rows of a database.
  init(after base: StoredDatabase) { self.base = base }

  /// Forgets the new rows, which a database now contains.
  func rowsWereStored(in database: StoredDatabase) {
    base = database
    rows = []
    byteCount = 0
  }

  func restore(_ body: (RevisionKey, RawSpan) throws(KVError) -> Void) throws(KVError) {
    isIncomplete = try !base.restoreRows { row, value throws(KVError) in try body(row.at, value) }
  }

  func append(
    _ row: RevisionKey,
    lease: Int64,
    key: RawSpan,
    head: RawSpan,
    value: RawSpan,
    tail: RawSpan
  ) {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(head.byteCount + value.byteCount + tail.byteCount)
    for part in [head.array(), value.array(), tail.array()] { bytes += part }
    let encoded = row.encoded
    byteCount += encoded.count + bytes.count
    rows.append(StoredRow(encoded, bytes))
  }

  func value(
    of key: RawSpan,
    at state: IndexedState
  ) throws(KVError) -> (value: [UInt8], lease: Int64) {
    let row = RevisionKey(revision: state.modified)
    let bytes = if let new = newValue(of: row) { new } else { try baseValue(of: row) }
    do throws(ProtoError) {
      let view = try KeyValueView(decoding: bytes.rawSpan)
      return (bytes.rawSpan.array(view.value), view.lease)
    } catch {
      throw .rowValue(error, at: row)
    }
  }

  private func newValue(of row: RevisionKey) -> [UInt8]? {
    let key = row.encoded
    let low = rows.partitioningIndex { !$0.key.lexicographicallyPrecedes(key) }
    return low < rows.count && rows[low].key == key ? rows[low].value : nil
  }

  private func baseValue(of row: RevisionKey) throws(KVError) -> [UInt8] {
    do throws(FileError) {
      let value = try base.value(of: row)
      if !value.isEmpty { return value }
    } catch {
      isIncomplete = true
    }
    throw .rowMissing(row.revision)
  }

  func compact(at main: Int64, keeping available: RevisionSet) {
    compaction = DatabaseContinuation.Compaction(revision: main, available: available)
  }

  func hash(of scope: HashKVScope) -> UInt32 {
    preconditionFailure("the rows of a database are hashed by its checker")
  }
}
