internal import ByteCoding
package import DataDirCheck
package import EtcdMessages
package import SchemaFormat

/// Hashes of what a put writes, or of the key that a deletion names.
///
/// A row and the entry that made it have the same content.
package struct WrittenContent: BitwiseCopyable, Hashable, Sendable {
  /// Hash of the key.
  package let key: UInt64
  /// Hash of value and lease; 0 for a deletion.
  package let value: UInt64

  /// Hashes a put.
  package init(key: RawSpan, value: RawSpan, lease: Int64) {
    self.key = key.tableHash
    self.value = (value.tableHash ^ UInt64(bitPattern: lease) &* 0x9e37_79b9_7f4a_7c15) | 1
  }

  /// Hashes a deletion.
  package init(key: RawSpan) { (self.key, value) = (key.tableHash, 0) }
}

/// A row of a database, without its bytes.
package struct WitnessRow: BitwiseCopyable, Sendable {
  /// Its revision, and the checksum of its bytes.
  package let sum: RowSum
  /// Its key and value.
  package let content: WrittenContent
  /// A hash of the lease of its key; 0 without one.
  package let leaseHash: UInt16
  /// Whether the tree of the database leads to it.
  package internal(set) var isReached = true
  /// Whether the tree of an earlier commit leads to it, and its leaf is whole.
  var isOfOldTree = false
  /// Whether its page is damaged, or its value has a sector of zeros.
  package internal(set) var isTouched = false
  /// Whether it goes on in an overflow page, which has no header that shows whose it is.
  package internal(set) var overflows = false
  /// Whether `verify` has found it wrong.
  package internal(set) var isRefuted = false

  /// Describes a row with its encoded value.
  package init(_ at: RevisionKey, _ view: KeyValueView, in value: RawSpan) {
    let (head, key) = (at.encoded, value.extracting(view.key))
    let crc = CRC32C.update(CRC32C.checksum(head.rawSpan), value)
    sum = RowSum(at, crc: crc, byteCount: head.count + value.byteCount)
    content =
      at.isTombstone
      ? WrittenContent(key: key)
      : WrittenContent(key: key, value: value.extracting(view.value), lease: view.lease)
    leaseHash = Self.hash(ofLease: view.lease)
  }

  /// Returns the hash of a lease.
  package static func hash(ofLease id: Int64) -> UInt16 {
    id == 0 ? 0 : UInt16(UInt64(bitPattern: id) % 65_521) + 1
  }

  /// Whether its key has a lease.
  package var isLeased: Bool { leaseHash != 0 }

  /// Its revision.
  package var revision: Revision { sum.at.revision }

  /// Whether it deletes its key.
  package var isTombstone: Bool { sum.at.isTombstone }

  /// Whether nothing speaks against its bytes; a later commit may use the overflow of a free page.
  package var isIntact: Bool {
    !isTouched && !isRefuted && (isReached || isOfOldTree || !overflows)
  }
}
