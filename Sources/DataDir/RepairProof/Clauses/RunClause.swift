internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The entries after the base have their checksums and no gap, and no WAL has overwritten them.
///
/// `ClusterLog` has joined the pieces. A member of several may keep entries that are overwritten
/// elsewhere, as long as it has not applied them: its leader replaces them.
struct RunClause {
  private let pool: Pool

  init(_ pool: Pool) { self.pool = pool }

  func objections() -> [Objection] {
    let (claim, last) = (pool.claim, pool.claim.lastIndex)
    guard last > claim.start.index else { return [] }
    if let first = pool.run.follows(claim.start.index)
      ? pool.history.failedIndex : claim.start.index + 1
    {
      let keys = pool.served.changed(by: pool.run.writes.after(first - 1).map(\.content))
      return [Objection(.mayBeLost, .entries(first...last), keys: keys)]
    }
    return pool.sources.flatMap { source -> [Objection] in
      guard case .overwrites(let first) = pool.conflict(of: source), let log = source.log,
        claim.result.isAlone || first <= claim.result.consistentIndex
      else { return [] }
      let uncommitted = pool.run.writes.after(first - 1).map(\.content.key)
      return pool.losses(of: log, at: first...max(first, log.lastIndex), .lost) { .entries($0) }
        + [Objection(.doubtful, .keptRows(.uncommitted), keys: Set(uncommitted))]
    }
  }
}

extension Pool {
  /// Returns the keys, leases, users and roles that some entries outside of the run would change.
  func losses(
    of log: LogFacts?,
    at indexes: ClosedRange<UInt64>,
    _ kind: DataLoss.Kind,
    of path: String? = nil,
    as subject: (ClosedRange<UInt64>) -> DataLoss.Subject
  ) -> [Objection] {
    let changes = Dictionary(
      grouping: log?.changes.filter { indexes.contains($0.index) } ?? [],
      by: \.bucket
    )
    let keys = keys(changedBy: log?.writes[indexes] ?? [])
    return [Objection(kind, subject(indexes), keys: keys, of: path)]
      + EtcdBucket.allCases.compactMap { bucket in
        guard let names = changes[bucket]?.compactMap(\.name) else { return nil }
        var objection = Objection(.mayBeLost, bucket, names: Array(Set(names)))
        objection.path = path
        return objection
      }
  }

  /// Returns the keys of the result that some writes would change, by name or by their lease.
  func keys(changedBy writes: ArraySlice<HashedWrite>) -> Set<UInt64> {
    let revoked = Set(writes.filter { $0.kind == .revocation }.map(\.lease)).subtracting([0])
    let leased = revoked.isEmpty ? [] : served.all.filter { revoked.contains($0.lease) }
    return served.changed(by: writes.filter { !$0.isWide }.map(\.content))
      .union(leased.map(\.content.key))
  }
}
