internal import ByteCoding

/// Id of a record, which contains a key and its value.
///
/// It stays valid until the key is removed or the tree is rebuilt.
struct RecordID: Hashable, BitwiseCopyable, Sendable {
  /// Offset of the record, in units of eight bytes.
  fileprivate let number: UInt32

  /// Creates the id of the record at an offset.
  ///
  /// - Precondition: the offset is a multiple of eight below 32 GB.
  init(offset: Int) { number = UInt32(offset / 8) }

  /// The id as it is stored in a node.
  var word: UInt32 { number }
  /// Creates an id from the number in a node.
  init(word: UInt32) { number = word }

  /// Byte offset of the record.
  @inline(__always)
  var offset: Int { Int(number) &* 8 }
}

/// Storage for keys and their values: records, one after the other, in one byte array.
///
///      0              52          56                   56 + n
///     ┌──────────────┬───────────┬────────────────────┬─ ─ ┐
///     │ value        │ n     u32 │ key                │    │
///     └──────────────┴───────────┴────────────────────┴─ ─ ┘
///      as in memory   key bytes;                       up to a
///                     top bit: gone                    multiple of 8
///
/// The value is next to its key, so a search waits for memory only once. Records never move, and
/// their space is not reused; a tree with many removed records must be rebuilt.
struct KeyRecords<Value: BitwiseCopyable & Sendable>: Sendable {
  /// Number of keys, without removed ones.
  private(set) var count = 0
  /// Size of the removed records, in bytes.
  private(set) var deadByteCount = 0
  /// The records.
  private(set) var bytes: [UInt8] = []

  /// Creates storage without keys.
  init() {}

  /// Maximum length of a key, in bytes.
  static var keyByteCountMax: Int { Int(UInt32.max >> 1) }
  private static var goneMark: UInt32 { 1 << 31 }
  private static var keyCountOffset: Int { (MemoryLayout<Value>.size + 3) & ~3 }
  private static var keyOffset: Int { keyCountOffset + 4 }

  /// Byte range of a key in `bytes`.
  @inline(__always)
  func keyRange(of id: RecordID) -> Range<Int> {
    let start = id.offset &+ Self.keyOffset
    let count = bytes.load(at: id.offset &+ Self.keyCountOffset, as: UInt32.self) & ~Self.goneMark
    return start..<start &+ Int(count)
  }

  /// The value of a key.
  subscript(id: RecordID) -> Value {
    @inline(__always) get { bytes.load(at: id.offset, as: Value.self) }
    @inline(__always) set { bytes.store(newValue, at: id.offset) }
  }

  /// Adds a key.
  ///
  /// - Precondition: the key is not longer than ``keyByteCountMax``.
  mutating func append(_ key: RawSpan, _ value: Value) -> RecordID {
    precondition(key.byteCount <= Self.keyByteCountMax, "a key of \(key.byteCount) bytes")
    let id = RecordID(offset: bytes.count)
    bytes.append(contentsOf: repeatElement(0, count: Self.keyOffset))
    bytes.store(value, at: id.offset)
    bytes.store(UInt32(key.byteCount), at: id.offset + Self.keyCountOffset)
    bytes.append(key)
    bytes.append(contentsOf: repeatElement(0, count: -bytes.count & 7))
    count += 1
    return id
  }

  /// Marks a record as removed.
  mutating func remove(_ id: RecordID) {
    let byteCount = byteCount(of: id)
    bytes.store(
      UInt32(keyRange(of: id).count) | Self.goneMark,
      at: id.offset + Self.keyCountOffset
    )
    deadByteCount += byteCount
    count -= 1
  }

  /// Whether a record was removed.
  func isGone(_ id: RecordID) -> Bool {
    bytes.load(at: id.offset + Self.keyCountOffset, as: UInt32.self) & Self.goneMark != 0
  }

  /// Size of a record, in bytes.
  func byteCount(of id: RecordID) -> Int { (Self.keyOffset + keyRange(of: id).count + 7) & ~7 }

  /// Reserves memory for a number of bytes.
  mutating func reserveCapacity(_ byteCount: Int) { bytes.reserveLargeCapacity(byteCount) }

  /// Updates the value of every key, in order of insertion.
  ///
  /// - Complexity: O(*n*)
  mutating func updateAll(_ body: (inout Value) -> Void) {
    var next = id(from: 0)
    while let id = next {
      body(&self[id])
      next = self.id(after: id)
    }
  }

  /// The records of all keys, in order of insertion; it keeps a copy of them while it is used.
  var ids: some Sequence<RecordID> {
    sequence(state: id(from: 0)) { next in
      defer { next = next.flatMap(id(after:)) }
      return next
    }
  }

  /// The next record that is not removed; nil after the last.
  @inline(__always)
  func id(after id: RecordID) -> RecordID? { self.id(from: id.offset &+ byteCount(of: id)) }

  /// The first record from an offset on that is not removed; nil if there is none.
  @inline(__always)
  func id(from start: Int) -> RecordID? {
    var offset = start
    while offset < bytes.count {
      let id = RecordID(offset: offset)
      guard isGone(id) else { return id }
      offset += byteCount(of: id)
    }
    return nil
  }
}
