internal import DataDirCheck
internal import Findings
internal import Histories
internal import SchemaFormat

// Decides between undamaged sources that differ in a row which no entry proves.

extension ResultComparison {
  /// The sources on one side of a difference.
  private struct Side {
    var memberCount = 0
    /// The consistent indexes of the backups with a checksum.
    var backups: [UInt64] = []

    var votes: Int { memberCount + 2 * backups.count }

    /// Whether these sources prove that the others are damaged.
    ///
    /// The checksum of a backup shows only what the member had at that time, and a flipped bit gets
    /// into all its later backups. So these never outvote an earlier one.
    func outvotes(_ other: Side) -> Bool {
      memberCount > max(other.memberCount, 1)
        || votes > max(other.votes, 1) && backups.min() ?? .max <= other.backups.min() ?? .max
    }
  }

  /// Whether enough sources have the row of the result to prove that another version is damage.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  func outvotes(_ rival: WitnessRow, at position: Int) throws -> Bool {
    guard support[position].votes >= 2 else { return false }
    let both = [sums[position], rival.sum]
    let voters = try voters(on: both)
    let holders = try both.map { sum in try voters.filter { try has($0, sum) } }
    return try side(of: holders[0], at: both[0].main).outvotes(
      side(of: holders[1], at: both[1].main)
    )
      && !mayBeInherited(from: holders[0], against: holders[1])
  }

  /// Returns the keys that change because other sources outvote this member's intact-looking rows.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the keys
  func outvotedKeys() throws -> Set<UInt64> {
    let own = lineage.own
    guard result.claim == .latest, !isReplay, !lineage.relatives.isEmpty else { return [] }
    let (stored, last) = (try own.rows(), try own.revision())
    // An older database has rows that the member has since overwritten and compacted.
    let showsAll =
      try own.report?.verdict != .errors && own.isSound()
      && own.consistentIndex ?? 0 <= result.consistentIndex
    var keys: Set<UInt64> = []
    for (position, row) in rows.enumerated() where row.sum.main <= last {
      let copy = stored.copies(at: row.revision).first(where: \.isReached)
      guard copy.map({ $0.isIntact && !$0.sum.isEqual(to: row.sum) }) ?? showsAll else { continue }
      if !row.isTombstone, newest[row.content.key] == position { keys.insert(row.content.key) }
      // The member may have another key at this revision, which then goes away.
      if let key = copy?.content.key, key != row.content.key,
        newest[key].map({ rows[$0].revision < row.revision }) ?? true
      {
        keys.insert(key)
      }
    }
    return keys
  }

  /// Returns the sources that have a vote on some versions of a row.
  ///
  /// An earlier repair may have mended the member's row, which older backups still have wrong.
  private func voters(on versions: [RowSum]) throws -> [HistorySource] {
    guard try versions.contains(where: { try has(sources[0], $0) }) else { return sources }
    return try sources.filter {
      try !$0.witnesses.isSealed || !lineage.own.isRepaired(since: $0.witnesses)
    }
  }

  /// Whether only backups have this row, and they may have been taken from a corrupt member.
  ///
  /// A backup proves that the row of a member without errors has changed only if it is an earlier
  /// state of that very member. It does not say which member of a cluster it was taken from.
  private func mayBeInherited(from holders: [HistorySource], against others: [HistorySource]) throws
    -> Bool
  {
    func isAlone(_ source: Witnesses) throws -> Bool {
      try source.pairs(of: .members).pairs.count <= 1
    }
    func age(_ source: Witnesses) throws -> (Int64, UInt64) {
      (try source.revision(), source.consistentIndex ?? 0)
    }
    guard holders.allSatisfy(\.witnesses.isSealed) else { return false }
    return try others.map(\.witnesses).contains { member in
      guard !member.isSealed, !member.isDamaged, member.report?.verdict != .errors else {
        return false
      }
      return try !isAlone(member)
        || !holders.contains { try isAlone($0.witnesses) && age($0.witnesses) <= age(member) }
    }
  }

  /// Marks keys as disputed if the result has them and an undamaged source shows them as deleted.
  ///
  /// Below the compact revision, a stale leaf page can bring back deleted rows undetected.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n* log *n*) in the keys, for each source
  mutating func disputeDeletedKeys() throws {
    guard result.claim == .latest, original != nil, !isReplay, sources.count > 1 else { return }
    let witnesses = try sources.filter { source in
      try source.hasAllKeys && source.witnesses.isSound()
        && source.witnesses.compactRevision <= min(source.lastRevision, result.revision)
    }
    for position in newest.values
    where !rows[position].isTombstone && rows[position].content.key != WrittenContent.emptyKey {
      let sum = sums[position]
      let lacking = try witnesses.filter { source in
        try sum.main <= source.witnesses.compactRevision
          && source.witnesses.rows().copies(at: sum.at.revision).isEmpty
      }
      guard !lacking.isEmpty, case let voters = try voters(on: [sum]),
        case let against = voters.filter({ voter in
          lacking.contains { $0.witnesses === voter.witnesses }
        }),
        !against.isEmpty,
        try !side(of: voters.filter { try has($0, sum) }, at: sum.main)
          .outvotes(side(of: against, at: sum.main))
      else { continue }
      support[position].doubt = .disputed
    }
  }

  private func has(_ source: HistorySource, _ sum: RowSum) throws -> Bool {
    try sum.main <= source.lastRevision
      && source.witnesses.rows().copies(at: sum.at.revision).contains {
        $0.isIntact && $0.isReached && $0.sum.isEqual(to: sum)
      }
  }

  private func side(of sources: [HistorySource], at revision: Int64) -> Side {
    let backups = sources.filter { revision <= $0.lastSealedRevision }
    // Both trees of the member's database can lead to the same page.
    let members = Set(sources.filter { revision > $0.lastSealedRevision }.map(\.witnesses.path))
    return Side(
      memberCount: members.count,
      backups: backups.map { $0.witnesses.consistentIndex ?? 0 }
    )
  }
}
