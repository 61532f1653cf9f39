package import SchemaFormat

/// One decoded row of bucket `key`; its user key is in the ``RowBatch`` of the row.
package struct ScannedRow: Sendable {
  /// Revision of the row, and whether it is a tombstone.
  package var at: RevisionKey
  /// `create_revision` of the value; 0 in a tombstone.
  package var createRevision: Int64
  /// `mod_revision` of the value; 0 in a tombstone.
  package var modRevision: Int64
  /// `version` of the value; 0 in a tombstone.
  package var version: Int64
  /// Lease attached; 0 for none.
  package var lease: Int64
  /// Range of the user key in ``RowBatch/keys``.
  package var keyRange: Range<Int>
  /// Hash of the user key, for ``KeyTable``.
  package var keyHash: UInt64
  /// Size of the user value in bytes.
  package var valueByteCount: Int
  /// Size of the row in bytes: revision key and encoded value.
  package var byteCount: Int
  /// CRC-32C of revision key and encoded value; set only on pages with compacted rows.
  package var crc: UInt32
  /// CRC-32C of the user value; set only on request.
  package var valueCRC: UInt32 = 0
  /// Page of the row.
  package var page: UInt64
  /// Position of the row on the page.
  package var item: Int

  /// Main revision.
  package var main: Int64 { at.revision.main }
}

/// A run of rows with the checksum of all their bytes.
package struct RowSegment: Sendable {
  /// Range of the rows in the batch.
  package var rows: Range<Int>
  /// CRC-32C of all pairs' bytes.
  package var crc: UInt32
  /// Number of bytes that the checksum covers.
  package var byteCount: Int
  /// Whether each row has a checksum of its own.
  package var hasRowChecksums: Bool
}

/// Rows of neighboring pages, in revision order.
package struct RowBatch: Sendable {
  /// The rows.
  package var rows: [ScannedRow] = []
  /// User keys of all rows, one after the other.
  package var keys: [UInt8] = []
  /// Checksums over runs of rows; they cover every row once, in order.
  package var segments: [RowSegment] = []

  /// Creates an empty batch.
  package init() {}
}
