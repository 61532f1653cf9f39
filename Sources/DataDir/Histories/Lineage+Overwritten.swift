internal import ByteCoding
internal import DataDirCheck

/// A leader that was cut off keeps entries that were never committed, and that its successor overwrites.
///
/// > Source: Raft, section 5.3.
extension Lineage {
  /// Returns the first entry of the member's WAL that another source proves to be overwritten.
  ///
  /// - Throws: `FileError` if a WAL cannot be read.
  package func firstOverwrittenIndex() throws -> UInt64? {
    try logs.dropFirst().compactMap { source in
      let (log, other) = (try own.log(), try source.log())
      let commit = max(log.committed.upperBound, (own.consistentIndex ?? 0) &+ 1)
      let applied = try source.isSound() ? source.consistentIndex ?? .max : .max
      return log.entries[log.entries.partitioningIndex { $0.index >= commit }...].first { entry in
        // Terms never fall, so an earlier commit of a higher term is a proof, too.
        let term = other.committedTerm(at: min(entry.index, other.committed.upperBound &- 1))
        return term ?? 0 > entry.term || entry.index >= applied && source.term ?? 0 > entry.term
      }?.index
    }.min()
  }
}
