internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The result reaches every mark: each sign, in any source, that a later entry or row once existed.
///
/// No mark is disbelieved for its size. A WAL whose end is missing is a mark without bound, unless
/// the WALs of the other members meet every quorum. A member that stays one of several needs only
/// its own marks, and those that no quorum has without it: its leader sends the rest.
struct EndClause {
  private let pool: Pool
  private let logs: IntactLogs
  private var last: UInt64 { pool.claim.lastIndex }

  init(_ pool: Pool, _ logs: IntactLogs) { (self.pool, self.logs) = (pool, logs) }

  func objections() -> [Objection] {
    switch pool.claim.result.state {
    case .mixed: return [.anything]
    case .earlier(let revision, _):
      let later = Objection(.lost, .revisions([min(revision, .max - 1) + 1 ... .max]))
      let hadAlarm = !pool.history.settings.names(in: .alarm).isEmpty
      return [later] + (hadAlarm ? [Objection(.mayBeLost, .bucket(.alarm))] : [])
    case .latest:
      var found = pool.sources.flatMap { entries(of: $0) + rows(of: $0) }
      if !logs.hasOwn, !logs.areOthersEnough { found += missingEnd() }
      let usesV2 = pool.sources.contains(where: \.usesV2)
      return found + (usesV2 && !found.isEmpty ? [Objection(.mayBeLost, .v2Keys)] : [])
    }
  }

  /// Returns what may have followed where the member's WAL has lost its end.
  private func missingEnd() -> [Objection] {
    let earlier = pool.own.resumption.map {
      Objection(.mayBeLost, .truncatedWrites(after: $0.index))
    }
    if let earlier, pool.own.log?.end == .cutEarlier { return [earlier] }
    let known = pool.sources.filter(\.isOwn).map(pool.lastMark).reduce(last, max)
    return [earlier, Objection(.mayBeLost, .entriesAfter(min(known, .max - 1)))].compactMap { $0 }
  }

  private func isOfMember(_ source: SourceFacts) -> Bool {
    source.path == pool.own.path || source.memberID != nil && source.memberID == pool.own.memberID
  }

  /// Returns the last entry that a source requires of the result.
  private func mark(of source: SourceFacts) -> UInt64 {
    let mark = pool.lastMark(of: source)
    guard !pool.claim.result.isAlone else { return mark }
    if isOfMember(source) {
      return logs.othersKeep(after: last, through: mark) ? min(source.commit, mark) : mark
    }
    if !logs.hasOwn, logs.sources.contains(where: { $0.path == source.path }) { return mark }
    return logs.showsOwnIsOld(source) ? source.commit : 0
  }

  private func entries(of source: SourceFacts) -> [Objection] {
    var reached = last
    if case .overwrites(let first) = pool.conflict(of: source), !pool.claim.result.isAlone {
      reached = first - 1
    }
    guard case let mark = mark(of: source), mark > reached else { return [] }
    // A start after the loss has used indexes again, for entries without a write.
    let written = pool.run.writes.last?.index ?? pool.run.entries.first(where: \.isUnique)?.index
    let term = written.flatMap(pool.run.entry)?.term ?? .max
    let reused = source.isOwn ? pool.run.entries.first { $0.term > term }?.index : nil
    // If a restored member's WAL is not truncated, the `.snap` file may be from the old cluster.
    let mayBeLeft =
      source.log?.restoreIndex != nil && source.log?.isTruncated == false
      && source.v2Snapshots.contains(mark)
      && max(source.log?.lastIndex ?? 0, source.database?.index ?? 0) <= reached
    let entries = min(reused ?? .max, reached + 1)...mark
    return [Objection(mayBeLeft ? .mayBeLost : .lost, .entries(entries), of: source.path)]
  }

  private func rows(of source: SourceFacts) -> [Objection] {
    let isRequired =
      pool.claim.result.isAlone || source.path == pool.own.path
      || pool.claim.isNewest && source.isDirectory
    guard isRequired, let database = source.database, database.lastRevision > pool.revision else {
      return []
    }
    let revisions = [pool.revision + 1...database.lastRevision]
    return [Objection(.lost, .revisions(revisions), of: source.path)]
  }
}
