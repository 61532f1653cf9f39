internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Buffer for the row that is being written, which reuses its memory for every row.
///
/// Every put writes a row, so for speed it is encoded here and not through ``KeyValue`` and its
/// schema. Tests check that both encodings are equal.
///
/// > Source: formats.md §7.1; `api/mvccpb/kv.proto`, `KeyValue`, in etcd.
struct RowBuffer: Sendable {
  /// The key of the row.
  private(set) var key: [UInt8] = []
  /// The encoded value of the row.
  private(set) var value: [UInt8] = []
  /// Offset of the user's value in ``value``.
  private(set) var valueStart = 0

  /// Sets the key of the row.
  mutating func setKey(_ revision: Revision, isTombstone: Bool = false) {
    RevisionKey(revision: revision, isTombstone: isTombstone).encode(into: &key)
  }

  /// Sets the value of the row for a put.
  ///
  /// - Parameters:
  ///   - state: Create and modification revision, version and lease.
  ///   - key: The user's key.
  ///   - bytes: The user's value.
  ///   - isCopied: Whether the row contains the user's value. If not, it belongs at ``valueStart``.
  mutating func setValue(
    _ state: RowNumbers,
    key: RawSpan,
    value bytes: RawSpan,
    isCopied: Bool = true
  ) {
    value.removeAll(keepingCapacity: true)
    append(0x0a, key)
    append(0x10, state.createRevision)
    append(0x18, state.modRevision)
    append(0x20, state.version)
    if bytes.byteCount > 0 {
      value.append(0x2a)
      appendVarint(UInt64(bytes.byteCount))
    }
    valueStart = value.count
    if isCopied { value.append(bytes) }
    append(0x30, state.lease)
  }

  /// Sets the value of the row for a tombstone, which only contains the key.
  mutating func setValue(tombstoneOf key: RawSpan) {
    value.removeAll(keepingCapacity: true)
    append(0x0a, key)
    valueStart = value.count
  }

  /// Adds the row to a storage, with the user's value taken from its original place.
  func append(_ row: RevisionKey, lease: Int64, value user: RawSpan, to storage: any RowStorage) {
    let bytes = value.rawSpan
    storage.append(
      row,
      lease: lease,
      key: key.rawSpan,
      head: bytes.extracting(0..<valueStart),
      value: user,
      tail: bytes.extracting(valueStart..<bytes.byteCount)
    )
  }

  private mutating func append(_ tag: UInt8, _ bytes: RawSpan) {
    if bytes.byteCount == 0 { return }
    value.append(tag)
    appendVarint(UInt64(bytes.byteCount))
    value.append(bytes)
  }

  private mutating func append(_ tag: UInt8, _ number: Int64) {
    if number == 0 { return }
    value.append(tag)
    appendVarint(UInt64(bitPattern: number))
  }

  @inline(__always)
  private mutating func appendVarint(_ number: UInt64) {
    var rest = number
    while rest >= 0x80 {
      value.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    value.append(UInt8(truncatingIfNeeded: rest))
  }
}

/// The numbers of a key-value pair.
struct RowNumbers: Equatable, Sendable {
  /// Main revision at which the key was created.
  var createRevision: Int64
  /// Main revision of this change.
  var modRevision: Int64
  /// Number of writes since the key was created.
  var version: Int64
  /// Lease that the key is attached to; 0 for none.
  var lease: Int64
}

extension RevisionKey {
  /// Replaces the contents of an array by the encoded key, reusing its memory.
  func encode(into bytes: inout [UInt8]) {
    if bytes.count != 17 { bytes = Array(repeating: 0, count: 17) }
    var fields = bytes.mutableSpan
    for offset in 0..<8 {
      fields[offset] = UInt8(truncatingIfNeeded: revision.main >> (56 - 8 * offset))
      fields[offset + 9] = UInt8(truncatingIfNeeded: revision.sub >> (56 - 8 * offset))
    }
    fields[8] = UInt8(ascii: "_")
    if isTombstone { bytes.append(UInt8(ascii: "t")) }
  }
}

extension KeyValue {
  /// Decodes the value of a row.
  ///
  /// Unknown fields of later versions are dropped, because responses do not have them.
  init(row value: RawSpan) throws(ProtoError) {
    let view = try KeyValueView(decoding: value)
    self.init()
    key = value.array(view.key)
    createRevision = view.createRevision
    modRevision = view.modRevision
    version = view.version
    self.value = value.array(view.value)
    lease = view.lease
  }
}
