internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SnapFormat

extension TargetReport {
  /// Whether a server had the files open, and so may have gone on since they were read.
  package var isRunning: Bool { findings.contains { $0.problem == .inUse } }

  /// How the WAL ends; nil without a segment.
  package var logEnd: WALEnd? {
    guard let wal = parts?.wal, !wal.segments.isEmpty else { return nil }
    return wal.end(isBehind: marks(isAlone: false).contains { $0 > wal.lastKnownIndex })
  }

  /// Indexes of entries that are known to have existed.
  ///
  /// - Parameter isAlone: Whether the member is the only voter. Another one may have received a
  ///   snapshot without ever using it.
  /// - Returns: The indexes, in no order.
  package func marks(isAlone: Bool) -> [UInt64] {
    let isOwn = !findings.contains { $0.problem == .databaseUnrestored }
    var marks = [isOwn ? parts?.backend?.consistentIndex ?? 0 : 0]
    marks += findings.filter { $0.isOne(of: [.behindDigest, .laterDatabase]) }.compactMap(
      \.place.index
    )
    if let wal = parts?.wal {
      marks.append(isAlone ? wal.lastKnownIndex : wal.hardState?.commit ?? 0)
      if isAlone { marks += wal.segments.map { max($0.firstIndexInName, 1) - 1 } }
      if isAlone, isOwn, let later = parts?.backend?.laterIndex(than: wal) { marks.append(later) }
    }
    for file in parts?.snap?.files ?? [] where isAlone {
      // The name counts only if the file is damaged: it has no checksum.
      if case .snapshot(_, let index) = file.kind { marks.append(file.metadata?.index ?? index) }
    }
    marks.append(parts?.snap?.lastUsedIndex ?? 0)
    return marks
  }
}
