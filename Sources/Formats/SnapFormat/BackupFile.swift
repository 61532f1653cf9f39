internal import ByteCoding

/// Whether a backup file ends with a SHA-256 digest, judged by the size of the file.
///
/// `etcdctl snapshot save` appends the SHA-256 digest of the database to the file. The size of a
/// bbolt database is a multiple of 512 bytes, so the remainder shows whether there is a digest.
///
///      0                                     n × 512            + 32
///     ┌─────────────────────────────────────┬──────────────────┐
///     │ database                      bytes │ sha256  32 bytes │
///     └─────────────────────────────────────┴──────────────────┘
///
/// > Source: formats.md §4.1; upstream `etcdutl/snapshot/v3_snapshot.go`, `copyAndVerifyDB`.
package enum BackupTrailer: Equatable, Sendable {
  /// The file has a digest after the database.
  case present(databaseByteCount: Int)
  /// The file has no digest: it is a raw copy of a database. Restore needs `--skip-hash-check`.
  case absent
  /// The size is neither that of a database nor that of a backup: bytes are missing or were added.
  case impossible(remainder: Int)

  /// Length of the digest in bytes.
  package static let byteCount = 32
  /// Every page size is a multiple of this number of bytes.
  package static let sectorByteCount = 512

  /// Classifies a file by its size.
  package init(fileByteCount: Int) {
    switch fileByteCount % Self.sectorByteCount {
    case 0: self = .absent
    case Self.byteCount: self = .present(databaseByteCount: fileByteCount - Self.byteCount)
    case let remainder: self = .impossible(remainder: remainder)
    }
  }

  /// Returns a database followed by its digest, as `etcdctl snapshot save` writes it.
  package static func sealed(_ database: [UInt8]) -> [UInt8] {
    database + SHA256.hash(database.rawSpan)
  }
}
