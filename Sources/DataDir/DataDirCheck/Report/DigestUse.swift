package import ByteCoding
internal import DataDirReading

/// What the comparison of a database with a digest has shown.
package struct DigestUse: Equatable, Sendable {
  /// Path of the digest.
  package let path: String
  /// Number of rows that it proves.
  package let rowCount: Int
  /// Whether it shows an error, which a repair can only mend if it is given the digest, too.
  package let isError: Bool
  /// Why it is not of this history, as a clause; nil if nothing speaks against that.
  package let doubt: String?
  /// Whether the digest is ahead of the member, and no row shows that their histories forked.
  package var mayShowLoss = false
  /// The last entry that the digest of another member shows; 0 if it is of another history.
  package var lastIndexOfPeer: UInt64 = 0

  /// Describes a comparison.
  package init(path: String, rowCount: Int, isError: Bool, doubt: String?) {
    (self.path, self.rowCount, self.isError, self.doubt) = (path, rowCount, isError, doubt)
  }

  /// The result as a clause.
  package var text: String {
    let proven = "\(shown(path)) proves \(countedGrouped(rowCount, "version")) of keys"
    return proven + (doubt.map { ", but \($0)" } ?? "")
  }

  /// Writes the fields of an element of `digests`.
  package func writeFields(to writer: inout JSONWriter) {
    writer.field("path", path)
    writer.field("rows", rowCount)
    writer.field("reason", doubt)
  }
}
