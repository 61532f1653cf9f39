internal import SchemaFormat

extension RowOrigins {
  /// A revision and the write that created it.
  struct Tie: Equatable {
    /// Main revision.
    var main: Int64
    /// Number of the write.
    var write: Int64
  }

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
    verdict.firstMain = ties.first?.main
    var next = 0
    for row in rows {
      while next < ties.count, ties[next].main < row.main { next += 1 }
      if isMade(row) {
        verdict.proven += 1
      } else if !row.at.isTombstone, !updatedKeys.contains(row.key),
        let writes = writes(of: row, ties, next)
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
    guard let last = trustedTies(revision: nil, isFounding: isFounding, admitsAll: admitsAll).last
    else { return [] }
    return rows.indices.reversed().prefix { rows[$0].main > last.main }.filter {
      !rows[$0].at.isTombstone && !updatedKeys.contains(rows[$0].key) && !isMade(rows[$0])
    }
  }

  /// Returns the ties without those at the beginning of a log that may be wrong.
  ///
  /// A write that cannot have failed has made a row, so its tie is right, and so are the later ones.
  func trustedTies(revision: Int64?, isFounding: Bool, admitsAll: Bool = false) -> [Tie] {
    let all = ties(revision: revision)
    let doubtful = all.prefix(isFounding ? 0 : Self.doubtfulTieCount).prefix { tie in
      let place = Int(tie.write) - 1
      return !admitsAll || mayHaveRefusals || place >= arePlainPuts.count || !arePlainPuts[place]
    }
    return Array(all.dropFirst(doubtful.count))
  }

  /// Number of ties at the beginning of a log that may be wrong and are ignored.
  private static var doubtfulTieCount: Int { 3 }

  /// Returns the writes between the two ties around a row; nil if a tie is missing.
  private func writes(of row: Row, _ ties: [Tie], _ next: Int) -> ClosedRange<Int64>? {
    guard next < ties.count else { return nil }
    let above = ties[next]
    if above.main == row.main { return above.write...above.write }
    guard next > 0 else { return nil }
    let below = ties[next - 1]
    if above.main - below.main == above.write - below.write {
      let write = below.write + row.main - below.main
      return write...write
    }
    return below.write + 1...above.write - 1
  }

  /// Returns the revisions whose writes are known, ascending.
  ///
  /// A row from before the log can match a later write that had no effect, such as a transaction
  /// that creates a key only if it does not exist. Such a false tie is usually visible: it would
  /// need more revisions than there were writes. It is then left out. Only at the beginning of the
  /// log a false tie can remain.
  private func ties(revision: Int64?) -> [Tie] {
    var ties: [Tie] = []
    // The next revision would be created by the next write.
    if let revision, revision < .max {
      ties.append(Tie(main: revision + 1, write: Int64(writeCount) + 1))
    }
    // Tombstones are no ties: a range or a lease may have deleted the key, and the key's own
    // deletion may have had no effect.
    for row in rows.reversed()
    where row.twin == 0 && row.write != 0 && row.write != Self.ambiguous && !row.at.isTombstone {
      let tie = Tie(main: row.main, write: Int64(row.write))
      if let above = ties.last {
        let revisions = above.main - tie.main
        guard revisions > 0, above.write - tie.write >= revisions else { continue }
      }
      ties.append(tie)
    }
    return ties.reversed()
  }
}
