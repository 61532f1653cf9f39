internal import SchemaFormat
internal import Synchronization

/// A source, and how far it is of the history that is repaired.
package struct HistorySource: Sendable {
  /// Its rows and entries.
  package let reader: SourceReader
  /// Its rows count up to this revision.
  package var lastRevision = Int64.max
  /// The last entry of this history that its database has applied; nil if its log is another.
  package var appliedIndex: UInt64?
  /// Whether it has all keys, so that the absence of a row is a proof.
  package var hasAllKeys = true
  /// A SHA-256 proves its rows up to this revision to be those of this history.
  package var lastSealedRevision: Int64 = 0

  /// Describes a source that counts in full; the caller narrows that.
  package init(_ reader: SourceReader) {
    (self.reader, appliedIndex) = (reader, reader.consistentIndex)
    if reader.isSealed { lastSealedRevision = .max }
  }
}
