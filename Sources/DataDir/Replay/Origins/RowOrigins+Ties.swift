internal import Histories
internal import SchemaFormat

extension RowOrigins {
  /// A row and the range of writes that may have written it.
  struct Search: Equatable {
    /// Key of the row.
    var at: RevisionKey
    /// Numbers of the writes that may have written it.
    var writes: ClosedRange<Int64>
  }

  /// The result of comparing the rows with the log.
  struct Verdict: Equatable {
    /// Number of rows that match a write in the log.
    var proven = 0
    /// Number of rows that are older than the log, or cannot be decided.
    var unproven = 0
    /// Rows that match no write, although the log must have the entry that wrote them.
    var damaged: [Search] = []
    /// First revision from which on the log has every entry; nil if unknown.
    var firstMain: Int64?
  }

  /// Compares the rows with the log, after all entries were added.
  ///
  /// - Parameters:
  ///   - revision: Revision after the last entry; nil if the log does not reach the database's last
  ///     one.
  ///   - isFounding: Whether the log has the first entry of the cluster, and no row is older.
  ///   - admitsAll: Whether the database has neither auth nor an alarm.
  /// - Returns: The numbers of rows, and where to search for the entries of damaged rows.
  /// - Complexity: O(*n*)
  func verdict(revision: Int64?, isFounding: Bool, admitsAll: Bool = false) -> Verdict {
    let ties = trustedTies(revision: revision, isFounding: isFounding, admitsAll: admitsAll)
    var verdict = Verdict()
    verdict.firstMain = ties.all.first?.revision
    for row in rows {
      if isMade(row) {
        verdict.proven += 1
      } else if !row.at.isTombstone, let writes = ties.entries(making: row.main),
        Int64(lastUpdates[row.key] ?? 0) < writes.lowerBound
      {
        verdict.damaged.append(Search(at: row.at, writes: writes))
      } else {
        verdict.unproven += 1
      }
    }
    return verdict
  }

  /// Returns the positions of the puts after the last tie that no entry so far writes.
  func unmadeTail(isFounding: Bool, admitsAll: Bool) -> [Int] {
    guard
      let last = trustedTies(revision: nil, isFounding: isFounding, admitsAll: admitsAll).all.last
    else { return [] }
    return rows.indices.reversed().prefix { rows[$0].main > last.revision }.filter {
      !rows[$0].at.isTombstone && lastUpdates[rows[$0].key] == nil && !isMade(rows[$0])
    }
  }

  /// Returns the ties without those at the beginning of a log that may be wrong.
  ///
  /// A write that cannot have failed has made a row, so its tie is right, and so are the later ones.
  private func trustedTies(revision: Int64?, isFounding: Bool, admitsAll: Bool) -> Ties {
    // The next revision would be created by the next write.
    var candidates: [Ties.Tie] = []
    if let revision, revision < .max { candidates.append((revision + 1, Int64(writeCount) + 1)) }
    // Tombstones are no ties: a range or a lease may have deleted the key, and the key's own
    // deletion may have had no effect.
    for row in rows.reversed()
    where row.twin == 0 && row.write != 0 && row.write != Self.ambiguous && !row.at.isTombstone {
      candidates.append((row.main, Int64(row.write)))
    }
    var ties = Ties(candidates)
    let doubtfulCount = ties.all.prefix(isFounding ? 0 : Self.doubtfulTieCount).prefix { tie in
      let place = Int(tie.entry) - 1
      return !admitsAll || mayHaveRefusals || place >= arePlainPuts.count || !arePlainPuts[place]
    }.count
    ties.all.removeFirst(doubtfulCount)
    return ties
  }

  /// Number of ties at the beginning of a log that may be wrong and are ignored.
  private static var doubtfulTieCount: Int { 3 }
}
