internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The running members that replace a member have what it has stored, also where no row shows that.
///
/// The base is their database, and the other clauses hold the member's rows and marks to it. No
/// entry of theirs is at hand, and their compaction may hide the member's last writes. A quorum has
/// each committed write all the same (Raft, section 5.4), if its log continues that of the member.
/// That is taken to be so only if the member needed a quorum, has a key in common with it, and no
/// restore or forced start can be seen between the two.
struct RunningQuorumClause {
  private let pool: Pool
  private let quorum: Claim.RunningQuorum
  /// The last revision at which the member's tree has the same put as the base; 0 for none.
  private let shared: Int64
  private var own: SourceFacts { pool.own }
  private var start: Claim.Start { pool.claim.start }

  /// Returns nil if the claim is of a repair.
  init?(_ pool: Pool) {
    guard let quorum = pool.claim.runningQuorum else { return nil }
    (self.pool, self.quorum) = (pool, quorum)
    let row = pool.own.database?.rows.last { $0.isReached && $0.isPut && pool.history.rows.has($0) }
    shared = row?.sum.main ?? 0
  }

  func objections() -> [Objection] {
    let continuesLog = !quorum.mayBeForced && !isSoleVoter && !isBumped && sharesKey
    return laterTerm() + loggedPuts(continuesLog: continuesLog)
      + (continuesLog ? [] : hiddenRows() + usersAndRoles())
  }

  /// Whether a row of the member is a damaged copy of one of the base, and no other write.
  ///
  /// No entry of the member has written it. And an entry has the row of the base, or both have the
  /// same put at a later revision, so that they had not forked by then.
  func isDamaged(_ row: HashedRow, beside theirs: HashedRow, logged: ContentTable) -> Bool {
    row.revision == theirs.revision && row.resembles(theirs)
      && (row.content == theirs.content || !logged.contains(row.content))
      && (row.sum.main < shared || row.content != theirs.content && logged.contains(theirs.content))
  }

  /// Whether the member could commit writes by itself.
  private var isSoleVoter: Bool {
    guard let voters = own.configurations.first?.voterIDs else { return false }
    return voters.count == 1 && (own.memberID == nil || voters == [own.memberID])
  }

  /// Whether the base is more revisions than entries ahead of the member, as only a bump makes it.
  ///
  /// etcd 3.5.0 to 3.5.2 can commit the index of an entry before its revision.
  private var isBumped: Bool {
    var moments: [(index: UInt64, revision: Int64)] = own.log?.isFounding == true ? [(0, 1)] : []
    if let database = own.database, database.showsEnd, let index = database.index {
      moments.append((index, database.revision))
    }
    return moments.contains { index, revision in
      revision < start.revision
        && start.revision - max(revision, 1) - 1 > start.index - min(index, start.index)
    }
  }

  /// Whether the base has a put of the member, or has created a key at the same revision.
  private var sharesKey: Bool {
    guard shared == 0 else { return true }
    let logged = ContentTable(own.log?.writes[...] ?? [], onlyPuts: true)
    return start.rows.contains { logged.contains($0.content) }
      || LiveKeys(own.database?.rows ?? [], where: \.isReached).all.contains {
        pool.served[$0.content.key]?.numbers.createRevision == $0.numbers.createRevision
      }
  }

  /// No log that continues the member's is in an earlier term than one of its committed entries.
  private func laterTerm() -> [Objection] {
    let committed = own.log?.entries[0...own.settledIndex] ?? []
    guard let first = committed.first(where: { $0.term > quorum.term })?.index else { return [] }
    return [Objection(.lost, .entries(first...own.settledIndex))]
  }

  /// The WAL speaks for the committed puts that the member's tree does not show.
  private func loggedPuts(continuesLog: Bool) -> [Objection] {
    let (last, applied) = (own.settledIndex, own.database.flatMap { $0.isWhole ? $0.index : nil })
    guard let log = own.log, case let puts = log.writes[0...last].filter({ $0.kind == .put }),
      puts.last?.index ?? 0 > applied ?? 0
    else { return [] }
    var earlier = EarlierPuts(log, upTo: last, start.rows, compaction: start.compaction)
    earlier.mayRefuse = earlier.mayRefuse || Settings(start.buckets).mayRefuse
    let stored = ContentTable(start.rows)
    let kept = puts.last { stored[$0.content] != nil }
    let isHidden =
      max(kept.flatMap { stored[$0.content] }.map { start.rows[$0].sum.main } ?? 0, 1)
      < start.compaction
    let hidden = isHidden ? puts.after(max(kept?.index ?? 0, applied ?? 0)).first?.index : nil
    let missing = isHidden && kept == nil ? nil : earlier.firstMissingIndex
    guard let first = missing ?? (continuesLog ? nil : hidden) else { return [] }
    let isServed = log.writes[first...last].allSatisfy { pool.served.shows($0.content) }
    return missing == nil && isServed ? [] : [Objection(.mayBeLost, .entries(first...last))]
  }

  /// Returns the member's keys that the compaction hides, and that no later put of both confirms.
  private func hiddenRows() -> [Objection] {
    let rows = LiveKeys(own.database?.rows ?? [], where: \.isReached).all.filter {
      $0.sum.main > shared && $0.sum.main <= start.compaction
    }
    var objection = Objection(.mayBeLost, .rows(of: own.path))
    objection.doubtedKeys = Set(rows.map(\.content.key))
    return rows.isEmpty ? [] : [objection]
  }

  /// These have no revisions, so nothing tells a later change from a loss.
  private func usersAndRoles() -> [Objection] {
    let (ours, theirs) = (Settings(own.database?.buckets ?? [:]), Settings(start.buckets))
    return [EtcdBucket.authUsers, .authRoles].compactMap { bucket in
      let names = ours.differences(from: theirs, in: bucket, withPasswords: false)
        .filter(ours.names(in: bucket).contains)
      return names.isEmpty ? nil : Objection(.mayBeLost, .bucket(bucket), names: names)
    }
  }
}
