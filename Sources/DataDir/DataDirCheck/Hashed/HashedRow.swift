internal import ByteCoding
package import EtcdMessages
package import SchemaFormat

/// Hashes of what a put writes, or of the key that a deletion names.
///
/// A row and the entry that made it have the same content. Digests store these hashes, so they
/// never change (digest.md).
package struct WrittenContent: BitwiseCopyable, Hashable, Sendable {
  /// Hash of the key.
  package let key: UInt64
  /// Hash of value and lease, of 48 bits; 0 for a deletion.
  package let value: UInt64

  /// Hashes a put.
  package init(key: RawSpan, value: RawSpan, lease: Int64) {
    let mixed = value.xxh64 &+ UInt64(bitPattern: lease) &* 0x9e37_79b9_7f4a_7c15
    self.init(keyHash: key.sha256Prefix, valueHash: mixed >> 16 | 1)
  }

  /// Hashes a deletion.
  package init(key: RawSpan) { self.init(keyHash: key.sha256Prefix) }

  /// Describes a put that is known by its hashes, or without a value a deletion.
  package init(keyHash: UInt64, valueHash: UInt64 = 0) { (key, value) = (keyHash, valueHash) }

  /// The hash of the empty key, which only the row has that `--bump-revision` writes.
  package static let emptyKey = WrittenContent(key: RawSpan()).key
}

/// The two fields of a row that count the earlier puts of its key.
package struct VersionNumbers: BitwiseCopyable, Equatable, Sendable {
  /// The revision of the put that created the key.
  package var createRevision: Int64
  /// The number of puts since then, including that one.
  package var version: Int64

  /// Creates the numbers; the defaults are those of a key that does not exist.
  package init(createRevision: Int64 = 0, version: Int64 = 0) {
    (self.createRevision, self.version) = (createRevision, version)
  }

  /// Returns the numbers after a further put at a revision.
  package func afterPut(at revision: Int64) -> Self {
    Self(createRevision: version > 0 ? createRevision : revision, version: max(version, 0) &+ 1)
  }
}

/// A row of a database, without its bytes.
package struct HashedRow: BitwiseCopyable, Sendable {
  /// Which B+trees reach a row; stored in one byte, to keep a row at 80 bytes.
  private enum Tree: BitwiseCopyable { case none, current, old, both }

  /// Its revision, and the checksum of its bytes.
  package let sum: RowSum
  /// Its key and value.
  package let content: WrittenContent
  /// The lease of its key; 0 without one.
  package let lease: Int64
  /// Its `create_revision` and `version`.
  package let numbers: VersionNumbers
  /// Up to this revision, a leaf with this row would show any later change of its key.
  package var lastAlive: Int64 = 0
  /// The page with its leaf; 0 if the leaf lies inside another page.
  package var page: UInt32 = 0
  private var tree = Tree.current
  /// Whether its page is damaged, or its value has a sector of zeros.
  package var isTouched = false
  /// Whether it continues in an overflow page that may belong to another leaf.
  package var overflows = false
  /// Whether `verify` has found it wrong.
  package var isRefuted = false

  /// Describes a row with its encoded value.
  package init(_ at: RevisionKey, _ view: KeyValueView, in value: RawSpan) {
    let (head, key) = (at.encoded, value.extracting(view.key))
    let crc = CRC32C.update(CRC32C.checksum(head.rawSpan), value)
    sum = RowSum(at, crc: crc, byteCount: head.count + value.byteCount)
    content =
      at.isTombstone
      ? WrittenContent(key: key)
      : WrittenContent(key: key, value: value.extracting(view.value), lease: view.lease)
    lease = view.lease
    numbers = VersionNumbers(createRevision: view.createRevision, version: view.version)
  }

  /// Describes a row of a digest.
  package init(_ sum: RowSum, _ content: WrittenContent, lease: Int64, _ numbers: VersionNumbers) {
    (self.sum, self.content, self.lease, self.numbers) = (sum, content, lease, numbers)
  }

  /// Whether the row is reachable from the current root of the database.
  package var isReached: Bool {
    get { tree == .current || tree == .both }
    set { tree = newValue ? isOfOldTree ? .both : .current : isOfOldTree ? .old : .none }
  }

  /// Whether the row is reachable from the root of an earlier commit, in an undamaged leaf.
  package var isOfOldTree: Bool {
    get { tree == .old || tree == .both }
    set { tree = newValue ? isReached ? .both : .old : isReached ? .current : .none }
  }

  /// Its revision.
  package var revision: Revision { sum.at.revision }

  /// Whether it deletes its key.
  package var isTombstone: Bool { sum.at.isTombstone }

  /// Whether a client has written it; `--bump-revision` writes a row without a key.
  package var isPut: Bool { !isTombstone && content.key != WrittenContent.emptyKey }

  /// Whether its bytes are as they were written to its page, even if they are the wrong ones.
  package var isReadable: Bool { !isTouched && (isReached || !overflows) }

  /// Whether nothing speaks against its bytes; a later commit may use the overflow of a free page.
  package var isIntact: Bool {
    !isTouched && !isRefuted && (isReached || isOfOldTree || !overflows)
  }
}
