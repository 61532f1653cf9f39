package import SchemaFormat

/// The revision of a row, and hashes of its key, value and lease.
package struct RowContent: BitwiseCopyable, Sendable {
  /// Main revision.
  package let main: Int64
  /// Sub revision shifted left by one; the lowest bit is set for a tombstone.
  private let subAndMark: Int64
  /// Hash of the user key.
  package let key: UInt64
  /// Hash of key, value and lease, or of the deletion of the key.
  package let hash: UInt64

  /// Describes a row by the hash of its key, and by that of its put unless it is a tombstone.
  package init(_ at: RevisionKey, key: UInt64, put: UInt64) {
    main = at.revision.main
    subAndMark = at.revision.sub &<< 1 | (at.isTombstone ? 1 : 0)
    (self.key, hash) = (key, at.isTombstone ? Self.deletion(of: key) : put)
  }

  /// Creates the hashes of a scanned row; the scan must have computed `valueCRC`.
  package init(_ row: ScannedRow) {
    let put = Self.put(row.keyHash, row.valueCRC, row.valueByteCount, lease: row.lease)
    self.init(row.at, key: row.keyHash, put: put)
  }

  /// Key of the row.
  package var at: RevisionKey {
    let revision = Revision(main: main, sub: subAndMark &>> 1)
    return RevisionKey(revision: revision, isTombstone: subAndMark & 1 == 1)
  }

  /// Returns the hash of a put.
  package static func put(
    _ keyHash: UInt64,
    _ valueCRC: UInt32,
    _ valueByteCount: Int,
    lease: Int64
  ) -> UInt64 {
    var hash = keyHash &+ UInt64(valueCRC) &* 0x9e37_79b9_7f4a_7c15
    hash = (hash ^ hash &>> 29) &* 0xbf58_476d_1ce4_e5b9
    hash = (hash &+ UInt64(bitPattern: Int64(valueByteCount))) ^ UInt64(bitPattern: lease)
    return (hash ^ hash &>> 32) &* 0x94d0_49bb_1331_11eb
  }

  /// Returns the hash of a deletion.
  package static func deletion(of keyHash: UInt64) -> UInt64 { ~keyHash }
}
