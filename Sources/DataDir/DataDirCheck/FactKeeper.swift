package import DataDirReading
package import WALFormat

/// Receives the bytes that a check reads, so that a comparison or repair need not read them again.
///
/// Hashing slows a check down. So the keeper receives only files that are known to be needed;
/// other files are read again later. Its methods are called on the reading threads.
package protocol FactKeeper: Sendable {
  /// Whether the files are needed even if they are healthy.
  var needsHealthyFiles: Bool { get }

  /// Receives a database page; the bytes start at its header and may include later pages.
  func take(page: UInt64, _ bytes: RawSpan, pageByteCount: Int)

  /// Is called before the first step of a WAL.
  func beginLog(_ walk: WALWalk)

  /// Receives the next step of the WAL decoder.
  func take(_ step: DecoderStep, _ window: RawSpan, in segment: SegmentFile)
}

/// In which cases the caller of a check needs the hashes, to compare, prove or repair the files.
package enum FactNeed: Sendable { case never, ifDamaged, always }
