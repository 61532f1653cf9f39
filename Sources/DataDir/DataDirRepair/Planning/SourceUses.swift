internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import RepairProof

/// Says what a plan makes of each further path, and why it does not use all of one.
struct SourceUses {
  let plan: RepairPlan
  let related: RelatedSources
  let mending: StraySegments

  /// Returns the last revision whose writes the result keeps, without any revision bump.
  private func lastKeptRevision() throws -> Int64 {
    if case .earlier(let revision, _) = plan.state { return revision }
    if let jump = plan.jump { return jump.lastRevisionMax }
    guard plan.state == .latest, case .repair(_, let promise) = plan.verdict else {
      return try related.history().lastRevision
    }
    return promise.revision
      + Int64(clamping: promise.lastIndex - min(promise.lastIndex, promise.consistentIndex))
  }

  /// Says whether the plan uses a path; `parts` are the sources that were read from it.
  func use(
    of other: TargetReport,
    _ parts: [SourceReader]
  ) throws -> SourceUse {
    let paths = [other.path] + parts.map(\.path)
    let givesEntries = plan.proof?.entries.pieces.contains { $0.log.path == other.path } == true
    if paths.contains(where: mending.paths.contains) || givesEntries && other.parts == nil {
      return SourceUse(path: other.path, isUsed: true)
    }
    if parts.contains(where: { $0.path != other.path }) {
      return try use(ofParts: parts, at: other.path)
    }
    let relative = related.relatives.first { $0.source.path == other.path }
    let reason =
      other.parts == nil
      ? "it has no whole record that fills a gap in the member's WAL" : "it is what is repaired"
    return try relative.map { try use(of: $0) }
      ?? SourceUse(path: other.path, isUsed: false, reason: reason)
  }

  /// Says what the plan makes of a member whose WAL and database are two sources.
  private func use(ofParts parts: [SourceReader], at path: String) throws
    -> SourceUse
  {
    let uses = try related.relatives.filter { relative in parts.contains { $0 === relative.source }
    }
    .map { try use(of: $0) }
    let reasons = uses.compactMap { use in use.reason.map { "\(shown(use.path)): \($0)" } }
    return SourceUse(
      path: path,
      isUsed: uses.contains(where: \.isUsed),
      reason: reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    )
  }

  /// Says what the plan makes of a source.
  private func use(of relative: RelatedSource) throws -> SourceUse {
    let path = relative.source.path
    var isUsed = relative.use == .everything || relative.use == .origin(isProven: true)
    if case .joined(let joined) = plan.database, joined.counts.others > 0 {
      isUsed = isUsed || relative.lastRevision > 0
    }
    let file = relative.source.layout.database?.path
    isUsed = isUsed || plan.changes.substitutes.values.contains { $0 == file }
    isUsed = isUsed || plan.losses.contains { $0.subject == .unprovenSource(path) }
    let count = isUsed ? 0 : try relative.keysAfterFork().count
    if !isUsed, plan.joinsKeys { isUsed = try relative.addsRows(to: related.own) }
    var reason = relative.remark
    if case .rows = relative.use, count > 0 {
      reason? += "; the result lacks its writes to \(countedGrouped(count, "key")) since then"
    } else if relative.use == .nothing, count > 0 {
      reason? += "; the result lacks its writes to \(countedGrouped(count, "key"))"
    } else if !isUsed, relative.use == .origin(isProven: false),
      plan.report.findings.contains(where: { $0.problem == .databaseUnrestored })
    {
      reason? += "; if it was, add --keep wal"
    } else if plan.losesData, try relative.mayBeRestored(),
      case let end = try relative.source.revision(),
      try end > lastKeptRevision()
    {
      reason? += "; it goes on to revision \(end), so if it is, a restore of it keeps more"
    } else if plan.goal.goesOnAlone, plan.proof?.laggingPaths.contains(path) == true {
      reason =
        "it is behind, and the plan assumes that its member never got further; if it is an old "
        + "copy, leave it out, because that member may have later writes"
    }
    return SourceUse(
      path: path,
      isUsed: isUsed,
      reason: reason,
      isUntold: relative.use == .unproven
    )
  }
}
