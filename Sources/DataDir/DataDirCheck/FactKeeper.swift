package import DataDirReading
package import WALFormat

/// Sees the bytes that a check reads, to keep what a comparison or a repair would read again.
///
/// Hashing slows a check down. So the keeper is shown only files that are known to be needed, and
/// whoever needs others reads them itself. Its methods are called on the threads that read.
package protocol FactKeeper: Sendable {
  /// Whether the files are needed even if they are healthy.
  var needsHealthyFiles: Bool { get }

  /// Takes the bytes of the database from the header of a page on; they may go on after its end.
  func take(page: UInt64, _ bytes: RawSpan, pageByteCount: Int)

  /// Begins a WAL.
  func beginLog(_ walk: WALWalk)

  /// Takes its next step.
  func take(_ step: DecoderStep, _ window: RawSpan, in segment: SegmentFile)
}

/// When the caller of a check goes on to compare, prove or repair the files.
package enum FactNeed: Sendable { case never, ifDamaged, always }
