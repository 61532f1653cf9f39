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

  /// Returns the paths with a conflict; without any, those of which one of the `parts` has one.
  func conflictingPaths(among named: [TargetReport], _ parts: [[SourceReader]]) throws -> [String] {
    let forks = related.relatives.filter { $0.rivalPath == nil }
    // A member with the entries of a fork is of that, although it has nothing to compare with this one.
    let conflicting = try related.relatives.filter { relative in
      try relative.relation.isConflict
        || forks.contains { fork in
          guard case .otherRow(let revision) = fork.relation.evidence,
            case let relation = try SourceRelation(fork.source, relative.source),
            case .sameEntry = relation.evidence
          else { return false }
          return try relative.source.revision() >= revision
            && relative.relation.sharedRevision ?? 0 < revision
        }
    }.map(\.source.path)
    let partly = zip(named, parts).filter { $1.contains { conflicting.contains($0.path) } }.map(
      \.0.path
    )
    return partly.contains(where: conflicting.contains)
      ? partly.filter(conflicting.contains) : partly
  }

  /// Says whether the plan uses a path; `parts` are the sources that were read from it.
  func use(
    of other: TargetReport,
    _ parts: [SourceReader]
  ) -> SourceUse {
    let paths = [other.path] + parts.map(\.path)
    let givesEntries = plan.proof?.entries.pieces.contains { $0.log.path == other.path } == true
    if paths.contains(where: mending.paths.contains) || givesEntries && other.parts == nil {
      return SourceUse(path: other.path, isUsed: true)
    }
    if parts.contains(where: { $0.path != other.path }) {
      return use(ofParts: parts, at: other.path)
    }
    let relative = related.relatives.first { $0.source.path == other.path }
    let reason =
      other.parts == nil
      ? "it has no whole record that fills a gap in the member's WAL"
      : parts.isEmpty ? "it is what is repaired" : "it has the history that --keep gives up"
    return relative.map(use)
      ?? SourceUse(path: other.path, isUsed: false, reason: reason)
  }

  /// Says what the plan makes of a member whose WAL and database are two sources.
  private func use(ofParts parts: [SourceReader], at path: String) -> SourceUse {
    let uses = related.relatives.filter { relative in parts.contains { $0 === relative.source }
    }
    .map(use)
    let reasons = uses.compactMap { use in use.reason.map { "\(shown(use.path)): \($0)" } }
    return SourceUse(
      path: path,
      isUsed: uses.contains(where: \.isUsed),
      reason: reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    )
  }

  /// Says what the plan makes of a source.
  private func use(of relative: RelatedSource) -> SourceUse {
    let path = relative.source.path
    var reason = relative.remark
    if plan.goal.goesOnAlone, plan.proof?.laggingPaths.contains(path) == true {
      reason =
        "it is behind, and the plan assumes that its member never got further; if it is an old "
        + "copy, leave it out, because that member may have later writes"
    }
    return SourceUse(
      path: path,
      isUsed: !relative.relation.isConflict,
      reason: reason,
      isUntold: relative.relation.kind == .unknown
    )
  }
}
