internal import ByteCoding
internal import DataDirReading
package import SchemaFormat

/// Place of a finding; fields that are unknown or do not apply are nil.
package struct Place: Equatable, Sendable {
  /// Path relative to the directory that was checked.
  package var file: String?
  /// Byte offset in the file.
  package var offset: Int?
  /// Page number in the database.
  package var page: UInt64?
  /// Element on the page.
  package var item: Int?
  /// Bucket name, nested ones joined by `/`.
  package var bucket: String?
  /// Raft index.
  package var index: UInt64?
  /// Revision of the row.
  package var revision: Row?
  /// User key or bucket key.
  package var key: Key?

  /// Creates a place.
  package init(
    file: String? = nil,
    offset: Int? = nil,
    page: UInt64? = nil,
    item: Int? = nil,
    bucket: String? = nil,
    index: UInt64? = nil,
    revision: Row? = nil,
    key: Key? = nil
  ) {
    self.file = file
    self.offset = offset
    self.page = page
    self.item = item
    self.bucket = bucket
    self.index = index
    self.revision = revision
    self.key = key
  }
}

extension Place {
  /// The revision of a row of bucket `key`.
  package enum Row: Equatable, Sendable, CustomStringConvertible {
    /// The whole key of the row.
    case at(RevisionKey)
    /// Only the main revision is known.
    case within(main: Int64)

    /// Names a revision without saying whether it is a deletion.
    package init(_ revision: Revision) {
      self = .at(RevisionKey(revision: revision, isTombstone: false))
    }

    /// The main revision.
    package var main: Int64 {
      switch self {
      case .at(let key): key.revision.main
      case .within(let main): main
      }
    }

    /// The key of the row; nil if only the main revision is known.
    package var key: RevisionKey? { if case .at(let key) = self { key } else { nil } }

    package var description: String { key?.description ?? "\(main)" }
  }

  /// A key, and how it is printed.
  package enum Key: Equatable, Sendable, CustomStringConvertible {
    /// A key that is printed as text, up to a number of bytes.
    case text([UInt8], limit: Int = 64)
    /// A key that is printed as its bucket defines it, such as the id of a lease.
    case decoded([UInt8], in: EtcdBucket)
    /// Words in the place of a key that is unknown or redacted.
    case words(String)

    /// Creates a key that is a name.
    package init(_ name: String) { self = .text(Array(name.utf8)) }

    /// The bytes; nil if there are only words.
    package var bytes: [UInt8]? {
      switch self {
      case .text(let bytes, _), .decoded(let bytes, _): bytes
      case .words: nil
      }
    }

    package var description: String {
      switch self {
      case .text(let bytes, let limit): printable(bytes, limit: limit)
      case .decoded(let bytes, let bucket):
        BackendRow.keyText(bytes.rawSpan, bucket: bucket.rawValue)
      case .words(let words): words
      }
    }
  }
}
