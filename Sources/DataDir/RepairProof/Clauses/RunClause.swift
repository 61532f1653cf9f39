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
      return [Objection(.mayBeLost, .entries(first...last))]
    }
    return pool.sources.flatMap { source -> [Objection] in
      guard case .overwrites(let first) = pool.conflict(of: source), let log = source.log,
        claim.result.isAlone || first <= claim.result.consistentIndex
      else { return [] }
      let keys = Set(pool.run.writes.after(first - 1).map(\.content.key))
      return [
        Objection(.lost, .entries(first...max(first, log.lastIndex)), of: source.path),
        Objection(.uncommitted, about: keys),
      ]
    }
  }
}
