internal import SchemaFormat
internal import Synchronization

/// A source of the history that is repaired.
package struct HistorySource: Sendable {
  /// Its rows and entries.
  package let reader: SourceReader
  /// The last entry of this history that its database has applied; nil if its log is another.
  package var appliedIndex: UInt64?
  /// Whether it has all keys, so that the absence of a row is a proof.
  package var hasAllKeys = true

  /// Describes a source that counts in full; the caller narrows that.
  package init(_ reader: SourceReader) {
    (self.reader, appliedIndex) = (reader, reader.consistentIndex)

  }
}
