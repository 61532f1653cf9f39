internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import KeyIndexing
internal import MVCCStore
internal import ProtoWire
internal import SchemaFormat

/// Takes the rows of a replay, and keeps their hashes.
final class HashingStorage: RowStorage {
  /// The rows of the first state, and those that the entries have made.
  private(set) var rows: RowList
  /// Whether an entry has read a value that was not kept.
  private(set) var lacksValue = false
  /// Rows to reserve memory for; a range delete or a lease revocation can add more.
  let rowCountMax: Int
  private let start: Claim.Start
  /// The current value and lease of each key; nil if they are not kept.
  private var values: [[UInt8]: (value: [UInt8], lease: Int64)]?
  private var readError: (any Error)?
  private var buffer: [UInt8] = []

  init(_ start: Claim.Start, writeCount: Int, keepsValues: Bool) {
    (self.start, values) = (start, keepsValues ? [:] : nil)
    (rows, rowCountMax) = (start.rows, start.rows.count + writeCount)
    rows.reserveCapacity(adding: writeCount)
  }

  /// Throws if the rows of the first state could not be read.
  func throwReadError() throws { if let readError { throw readError } }

  func restore(_ body: (RevisionKey, RawSpan) throws(KVError) -> Void) throws(KVError) {
    var failure: KVError?
    do {
      try start.reader { at, value in
        do throws(KVError) { try body(at, value) } catch { failure = error }
        if values != nil, let view = KeyValueView(ifValid: value) { keep(view, in: value) }
      }
    } catch {
      (readError, failure) = (error, .rowMissing(Revision(main: start.revision)))
    }
    if let failure { throw failure }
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
    swap(&bytes, &buffer)
    bytes.removeAll(keepingCapacity: true)
    bytes.append(head)
    bytes.append(value)
    bytes.append(tail)
    let view = KeyValueView(ifValid: bytes.rawSpan) ?? KeyValueView()
    rows.append(HashedRow(row, view, in: bytes.rawSpan))
    if values != nil { keep(view, in: bytes.rawSpan) }
    buffer = bytes
  }

  private func keep(_ view: KeyValueView, in row: RawSpan) {
    values?[row.array(view.key)] = (row.array(view.value), view.lease)
  }

  func value(of key: RawSpan, at state: IndexedState) throws(KVError) -> (
    value: [UInt8], lease: Int64
  ) {
    if let found = values?[key.array()] { return found }
    lacksValue = true
    throw .rowMissing(state.modified)
  }

  /// A row that a later compaction removes is still compared with the sources.
  func compact(at main: Int64, keeping available: RevisionSet) {}

  /// No entry depends on the hash.
  func hash(of scope: HashKVScope) -> UInt32 { 0 }
}
