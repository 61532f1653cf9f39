package import DataDirReading

/// Works on the rows and entries that a check reads, so that it need not read the files again.
package protocol CheckFollower: AnyObject {
  /// Returns what the check is to keep of each row; called before anything is read.
  func rowFacts(for layout: DataDirLayout) -> RowFacts

  /// Receives the parts with the database; returns whether it wants the entries of the log.
  func begin(_ parts: DirectoryParts, contents: consuming RowContents?) -> Bool

  /// Receives the next entries; later records may still show that they do not count.
  func take(_ batch: EntryBatch)
}

/// What a walk keeps of each row.
package enum RowFacts: Sendable {
  /// Nothing.
  case none
  /// A ``RowSum``, to compare it with the row of a replay.
  case sums
  /// A ``RowContent``, to find the entry that wrote it.
  case contents
}

/// The rows that a walk could read.
package struct RowContents: Sendable {
  /// The rows in revision order.
  package var rows: [RowContent] = []
  /// False if a leaf has a problem, so that rows may be missing.
  package var isWhole = true
}

/// Lets a check keep the checksum of each row in its parts, and follows nothing else.
package final class RowSumKeeper: CheckFollower {
  /// Creates the follower.
  package init() {}

  package func rowFacts(for layout: DataDirLayout) -> RowFacts { .sums }

  package func begin(_ parts: DirectoryParts, contents: consuming RowContents?) -> Bool { false }

  package func take(_ batch: EntryBatch) {}
}
