internal import DataDirCheck
internal import DataDirReading
internal import Findings

/// `--force-new-cluster` drops the entries after the last commit index in the WAL.
///
/// etcd does not sync a new commit index alone, so a killed member has often applied and acknowledged
/// the first of these entries. Its database keeps their effects.
///
/// > Source: problems.md, "What decides the outcome of an entry".
extension ReplayContext {
  /// Each candidate costs a replay, so only prefixes up to this length, and all entries, are tried.
  private static let triedCountMax = 7

  /// Adds the dropped entries to the survey that the database has applied.
  ///
  /// - Returns: The index of the first; nil if there is none.
  /// - Throws: ``ReplayError`` or `FileError`.
  @discardableResult
  mutating func followDroppedEntries() throws -> UInt64? {
    guard let stored else { return nil }
    var first: UInt64?
    for piece in survey.entries.droppedByForce.suffix(4)
    where piece.firstIndex <= stored.consistentIndex && piece.firstIndex > survey.baseIndex {
      var (best, least) = (self, try misfit(with: stored))
      let all = piece.ordinals.count
      for count in 1...all where least > (0, 0) && (count <= Self.triedCountMax || count == all) {
        var other = self
        other.survey.entries.restore(count, of: piece)
        guard case let found = try other.misfit(with: stored), found < least else { continue }
        (best, least, first) = (other, found, first ?? piece.firstIndex)
      }
      self = best
    }
    return first
  }

  private func misfit(with stored: StoredDatabase) throws -> (different: Int, unproven: Int) {
    let report = try base == .nothing ? replay(Assumptions()).report : replayLater(than: stored)
    return (
      report.differentCount + report.lostWrites.count
        + (report.drift != 0 || report.staleIndex != nil ? 1 : 0),
      report.buckets.reduce(report.rows.unproven) { $0 + $1.counts.unproven }
    )
  }
}

extension DirectoryParts {
  /// W5: the database is right, but the WAL no longer leads to it.
  func findingOfAppliedDrop(at index: UInt64) -> Finding {
    var finding = Finding(
      .overwrittenByForce,
      at: Place(file: backend?.file, index: index),
      observed: "the effect of the old entry \(index)",
      expected: "only the effects of entries that the WAL still has",
      severity: .warning,
      consequence: "this member serves a write that --force-new-cluster has dropped from its WAL; "
        + "a member that joins may not get it"
    )
    finding.refusal = "a lone member needs none; before you add members, `assay restore` it"
    return finding
  }

  /// W5: the database is from before dropped entries, which the member may have applied.
  var findingOfUnappliedDrop: Finding? {
    guard let index = wal?.entries.droppedByForce.last?.firstIndex,
      index > backend?.consistentIndex ?? 0
    else { return nil }
    var finding = Finding(
      .overwrittenByForce,
      at: Place(file: layout.database?.name, index: index),
      observed: "no database that has reached entry \(index)",
      expected: "one that shows whether the old entry \(index) was applied",
      severity: .warning,
      consequence:
        "if the database was deleted or replaced, etcd may start without a write that it "
        + "acknowledged before --force-new-cluster"
    )
    finding.refusal = "`assay repair` names that write, or takes it from a later backup"
    return finding
  }
}
