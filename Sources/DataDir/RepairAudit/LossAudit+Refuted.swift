package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// The errors and empty passwords that a WAL shows in the database of another source.
///
/// A backup has no WAL, so it looks sound although it has inherited a lost write from the member.
package struct RefutedDatabase: Sendable {
  fileprivate let index: UInt64
  fileprivate let path: String
  fileprivate let buckets: [EtcdBucket: [[UInt8]: [UInt8]]]
  fileprivate let findings: [Finding]

  /// Takes a report on a WAL with the database at `path`; nil if it has no such findings.
  package init?(at path: String, _ report: TargetReport) {
    guard let backend = report.parts?.backend, let index = backend.consistentIndex,
      let wal = report.parts?.wal
    else { return nil }
    // A later leader may have overwritten the entries that are not known to be committed.
    // A kill often loses the last commit index, but an equal term also shows the same entries.
    let isCommitted =
      index <= min(wal.hardState?.commit ?? 0, wal.lastValidIndex)
      || backend.term != nil && backend.term == wal.term(at: index)
    findings = report.groups.flatMap(\.causes).filter {
      $0.problem == .passwordEmpty
        || isCommitted && $0.severity == .error
          && $0.isOne(of: [.writeLost, .rowLost, .rowChanged, .stateChanged])
    }
    guard !findings.isEmpty else { return nil }
    (self.index, self.path) = (index, path)
    buckets = Dictionary(
      uniqueKeysWithValues: [EtcdBucket.lease, .auth, .authUsers, .authRoles].map { bucket in
        (bucket, Dictionary(backend.pairs(bucket).map { ($0.key, $0.value) }) { $1 })
      }
    )
  }
}

extension LossAudit {
  /// Returns the doubts about a result that has the rows or a bucket of a refuted database.
  func refutedParts(of result: RepairResult, _ rows: ResultComparison) -> [DataLoss] {
    refuted.filter { $0.index == result.consistentIndex && result.claim == .latest }.flatMap {
      database in
      EtcdBucket.allCases.compactMap { bucket -> DataLoss? in
        let found = database.findings.filter {
          // It is no loss if this member already has an empty password for that user.
          $0.place.bucket == bucket.rawValue
            && ($0.problem != .passwordEmpty
              || !own.emptyPasswordUsers.contains($0.place.key?.bytes ?? []))
        }
        guard !found.isEmpty else { return nil }
        let keys = found.compactMap(\.place.key?.bytes)
        guard bucket != .key else {
          let original = rows.original.map { rows.sources[$0].witnesses.layout.database?.path }
          return original == database.path
            ? DataLoss(.doubtful, .keptRows(.contradicted), keys: keys) : nil
        }
        return database.buckets[bucket] == result.buckets[bucket] ?? [:]
          ? DataLoss(.mayBeLost, .bucket(bucket), keys: keys) : nil
      }
    }
  }
}

extension TargetReport {
  /// The users who have an empty password, although the WAL gives them another one.
  fileprivate var emptyPasswordUsers: [[UInt8]] {
    findings.filter { $0.problem == .passwordEmpty }.compactMap(\.place.key?.bytes)
  }
}
