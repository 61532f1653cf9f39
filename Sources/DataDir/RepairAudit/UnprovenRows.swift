internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

/// What the sources do not prove of a result: the state of its keys, and the bytes of its rows.
///
/// A key is right if the only version that it can have had is the one in the result. Every other key
/// is named. Revisions that no source shows are declared, because they may have changed any key.
struct UnprovenRows {
  private let comparison: ResultComparison
  private let history: KnownHistory
  private var rows: [WitnessRow] { comparison.rows }
  private var result: RepairResult { comparison.result }

  /// Prepares the check, after the rows of the result have been read.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  init(_ comparison: ResultComparison) throws {
    (self.comparison, history) = (comparison, try comparison.lineage.history())
  }

  /// Returns the losses.
  func losses() throws -> [HashedLoss] {
    var doubts = doubtfulRows()
    var losses = comparison.isJoined ? try unprovenKeys(&doubts) : []
    losses += DataLoss.Doubt.allCases.compactMap { doubt in
      doubts[doubt].map { HashedLoss(.doubtful, .keptRows(doubt), keys: $0) }
    }
    return losses
  }

  // MARK: Keys

  /// The point in the history that the result stands for, and whether its revision is certain.
  private var moment: (KnownHistory.Moment, isExact: Bool) {
    guard result.claim == .latest else {
      return (history.moment(atRevision: comparison.bounds.last), true)
    }
    let applied = history.moment(afterEntry: result.consistentIndex)
    let isExact = applied.revisions == result.revision...result.revision
    guard result.isAlone, result.lastIndex <= result.consistentIndex else {
      return (applied, isExact)
    }
    // No entry follows, so a row that is newer than the consistent index is no loss.
    return (history.moment(applied, from: min(result.revision, history.lastRevision)), isExact)
  }

  /// Compares each key with the versions that it can have had.
  private func unprovenKeys(_ doubts: inout [DataLoss.Doubt: Set<UInt64>]) throws -> [HashedLoss] {
    let (moment, isExact) = moment
    let holes = holes
    var lost = (spans: holes, keys: Set<UInt64>())
    var unknown = (spans: unknownRevisions(at: moment, isExact: isExact), keys: Set<UInt64>())
    for key in history.keys where key != WrittenContent.emptyKey {
      let position = comparison.newest[key].flatMap { rows[$0].isTombstone ? nil : $0 }
      let state = history.state(of: key, at: moment)
      let others = state.versions.filter { $0.content != position.map { rows[$0].content } }
      // If only a deletion is in question, the origin of the row says best why.
      if let position, others.allSatisfy({ $0.origin == .hiddenDeletion }), !others.isEmpty,
        case let support = comparison.support[position],
        support.votes == 0 || comparison.sources.count > 1
      {
        let doubt: DataLoss.Doubt =
          support.votes > 0 ? .olderSource : support.hasPlace ? .freePage : .inferred
        doubts[doubt, default: []].insert(key)
      } else if others.count == state.versions.count, !state.isCutShort {
        lost.keys.insert(key)
        lost.spans += others.map(\.revisions).filter { $0.count == 1 && $0.lowerBound > 1 }
      } else if !others.isEmpty || state.isCutShort {
        unknown.keys.insert(key)
        // If the key may never have existed, the revision in doubt is that of its row.
        let created = position.map { rows[$0].sum.main...rows[$0].sum.main }
        unknown.spans += others.prefix(1).map { other in
          let span = other.origin == .nothing ? created ?? other.revisions : other.revisions
          return max(span.lowerBound, 2)...max(span.upperBound, 2)
        }
      }
    }
    // Such a history proves nothing, so each last write counts that the result does not have.
    if try history.isContradictory
      || comparison.hasSkippedEntries(besides: lost.keys.union(unknown.keys))
    {
      unknown.keys.formUnion(try comparison.keysWithoutLastWrite())
      unknown.spans = [2 ... .max]
    }
    if lost.spans.isEmpty { unknown.keys.formUnion(lost.keys) }
    if unknown.spans.isEmpty, !unknown.keys.isEmpty { unknown.spans = [2 ... .max] }
    let open = unknown.spans.map {
      $0.lowerBound...($0.upperBound < .max / 4 ? $0.upperBound : .max)
    }
    let rest = open.merged().flatMap { $0.subtracting(holes) }
    let older = comparison.newest.values.count {
      rows[$0].sum.main <= holes.last?.upperBound ?? 0 && !rows[$0].isTombstone
        && rows[$0].content.key != WrittenContent.emptyKey
    }
    unknown.keys.formUnion(
      try comparison.keysOfUnprovenRows(in: (rest + holes).merged(), of: \.mayHaveLaterRows)
    )
    if !rest.isEmpty { unknown.keys.formUnion(try comparison.keysFromBeforeRepair()) }
    if rest.isEmpty { lost.keys.formUnion(unknown.keys) }
    let losses = [
      HashedLoss(.lost, .revisions(lost.spans.merged(), olderKeyCount: older), keys: lost.keys),
      HashedLoss(.mayBeLost, .unreadableRows(rest), keys: unknown.keys),
    ]
    return zip(losses, [lost.spans, rest]).filter { !$1.isEmpty }.map(\.0)
  }

  /// Returns the revisions whose changes the result may lack without any source showing them.
  private func unknownRevisions(at moment: KnownHistory.Moment, isExact: Bool) -> [ClosedRange<
    Int64
  >] {
    guard !history.isContradictory else { return [2 ... .max] }
    var spans = history.unknownRevisions(before: moment)
    guard result.claim == .latest else { return spans }
    // If the revision is not certain, later entries may be applied twice, or get other revisions.
    if !isExact {
      spans.append(min(moment.revisions.lowerBound, result.revision) + 1 ... .max)
    }
    // One leaf is stale, so others may be; in the compacted range, missing rows leave no gap.
    if comparison.lineage.own.damage.hasOldLeaf, comparison.bounds.compacted > 1 {
      spans.append(2...comparison.bounds.compacted)
    }
    return spans
  }

  /// Revisions above the compaction that lack a change; each has some, numbered from zero.
  private var holes: [ClosedRange<Int64>] {
    let compacted = max(comparison.bounds.compacted, 1)
    var (holes, last) = ([ClosedRange<Int64>](), Revision(main: compacted, sub: .max - 1))
    // The revisions that `--bump-revision` skips never had a change.
    let bumps = Set(rows.lazy.filter { $0.content.key == WrittenContent.emptyKey }.map(\.revision))
    for revision in (rows.map(\.revision) + comparison.compactedAtStart).sorted()
    where revision.main > compacted && revision != last {
      defer { last = revision }
      if bumps.contains(revision) { continue }
      let end = RowSpan.lastMissing(between: last, revision)
      if end > 0 { holes.append(min(last.main + 1, end)...end) }
    }
    return holes.merged()
  }

  // MARK: Rows

  /// Returns the doubts about rows that clients can read, each with the keys whose newest row it is.
  private func doubtfulRows() -> [DataLoss.Doubt: Set<UInt64>] {
    var found: [DataLoss.Doubt: Set<UInt64>] = [:]
    for (position, row) in rows.enumerated() {
      let isNewest = comparison.newest[row.content.key] == position
      guard isNewest || row.sum.main > comparison.bounds.compacted, let doubt = doubt(at: position)
      else { continue }
      found[doubt, default: []].formUnion(isNewest ? [row.content.key] : [])
    }
    return found
  }

  /// Returns why the bytes of a row may be wrong.
  private func doubt(at position: Int) -> DataLoss.Doubt? {
    let (row, support) = (rows[position], comparison.support[position])
    if support.doubt == .disputed { return .disputed }
    guard !support.isReplayed, support.votes < 2,
      row.content.key != WrittenContent.emptyKey
    else { return nil }
    // The copy of another member's database may have a flipped bit that only this WAL shows.
    if history.isUnlogged(row) { return .contradicted }
    guard comparison.original ?? 0 == 0 else { return nil }
    guard !comparison.isJoined else { return history.doubt(about: row) }
    if support.overflows, comparison.lineage.own.damage.mayBeUnwritten,
      history.doubt(about: row) != nil
    {
      return .unwritten
    }
    if support.votes > 0 || support.isOnFreePage { return nil }
    // A replay has made the row, or a database has it with a finding.
    if history.isWritten(row) { return support.doubt == .contradicted ? .contradicted : nil }
    return support.doubt ?? .contradicted
  }
}
