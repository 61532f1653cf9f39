internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import Replay

/// A path besides the one that is repaired: another member, an older copy, or a backup.
///
/// A damaged source still gives what is sound in it.
struct Source {
  /// The report on it.
  let report: TargetReport
  /// Its parts.
  let parts: DirectoryParts
  /// How it is related to the history that is repaired.
  let relative: RelatedSource

  /// Describes a source; nil if it was not verified.
  init?(_ relative: RelatedSource) {
    guard let report = relative.source.report, let parts = report.parts else { return nil }
    (self.report, self.parts, self.relative) = (report, parts, relative)
  }

  /// Whether the check found the WAL of this source to be corrupt or truncated.
  var isLogWrong: Bool {
    report.findings.contains { finding in
      finding.severity == .error && (finding.problem.layer == .wal || finding.has(.logEndsEarly))
    }
  }

  /// Whether its database can take the place of another one as it is.
  var hasSoundDatabase: Bool {
    parts.backend?.isWhole == true && !report.concernsDatabase
      && !report.findings.contains {
        $0.severity == .error && $0.isOne(of: [.backupDigest, .backupSize])
      }
  }
}

/// A source whose log proves what another member's log held.
struct PeerLog {
  /// Its parts.
  let parts: DirectoryParts
  /// The report on its log.
  let wal: WALReport
  /// Ids of member and cluster.
  let metadata: MemberMetadata

  /// Examines a source; nil unless it is another member, and its log has no error.
  init?(_ source: Source, for own: DirectoryParts) {
    guard !source.isLogWrong, source.relative.mayShareLog, let wal = source.parts.wal,
      let metadata = wal.metadata,
      metadata.nodeID != own.wal?.metadata?.nodeID
    else { return nil }
    (parts, self.wal, self.metadata) = (source.parts, wal, metadata)
  }

  /// Term and index of the last entry; the greater one is more up to date.
  ///
  /// > Source: Raft, section 5.4.1.
  var lastEntry: (term: UInt64, index: UInt64) {
    let index = wal.entries.lastIndex
    let snapshot = wal.snapshots.last { $0.snapshot.index == index }?.snapshot
    return (wal.term(at: index) ?? snapshot?.term ?? 0, index)
  }
}
