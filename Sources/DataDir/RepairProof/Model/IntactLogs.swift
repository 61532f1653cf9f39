internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// Which WALs of a claim show their end and reach every mark of their member.
///
/// `KnownEnds` tells whether these meet every quorum.
struct IntactLogs {
  /// The directories whose WAL has its end, and reaches every mark of its member.
  let sources: [SourceFacts]
  /// The members after the last committed entry, and after each later change.
  let configurations: [[MemberRecord]]
  /// Whether a WAL has a configuration change that ``configurations`` lacks, as after corruption.
  ///
  /// The voters are then unknown, so no quorum can be proven.
  private let hasUnreadChange: Bool
  private let pool: Pool
  /// The directory of each member that goes furthest; the repaired one stands for its member.
  private let members: [SourceFacts]
  /// If the run has no request to tell them by, the other directories whose WAL has its end.
  private let withSameEnd: [SourceFacts]

  init(_ pool: Pool) {
    self.pool = pool
    let (own, isAlone) = (pool.own, pool.claim.result.isAlone)
    let others = pool.sources.filter {
      $0.isDirectory && $0.log != nil && $0.memberID != own.memberID && !$0.isOwn
        && pool.isOfHistory($0)
    }
    let furthest = others.ordered { $0.log?.lastIndex ?? 0 > $1.log?.lastIndex ?? 0 }
    members = furthest.reduce(into: [own]) { found, next in
      if !found.contains(where: { $0.memberID == next.memberID }) { found.append(next) }
    }
    let hasRequest = pool.run.entries.contains(where: \.isUnique)
    withSameEnd = pool.sources.filter { [members] source in
      !hasRequest && source.isDirectory && source.log?.end.isKnown == true
        && !members.contains { $0.memberID == source.memberID }
    }
    let history = pool.sources.filter {
      $0.path == own.path || $0.log != nil && pool.isOfHistory($0)
    }
    let directories = history.filter {
      ($0.path == own.path || $0.isDirectory) && !$0.configurations.isEmpty
    }
    configurations = Self.configurations(in: directories)
    let configured = directories.map(\.configuredIndex).max() ?? 0
    hasUnreadChange = history.contains {
      $0.log?.entries.after(configured).contains(where: \.changesMembers) == true
    }
    let dropsVoters = isAlone && configurations.contains { $0.voterIDs.count > 1 }
    sources = members.filter { member in
      guard let log = member.log else {
        return !member.isDirectory && member.database?.index != nil
      }
      let files = pool.sources.filter {
        $0.path == member.path || $0.memberID != nil && $0.memberID == member.memberID
      }
      // etcd itself drops the records behind a torn write, and a quorum has them if they count.
      // If its disk has lost writes of the database, the tear may hide more: such a WAL vouches for
      // no other voter.
      let vouches = !member.isOwn || dropsVoters
      return log.end.isKnown
        && (!vouches || log.end != .torn || member.database?.isWhole == true)
        && files.allSatisfy { pool.lastMark(of: $0) <= log.lastIndex }
        && pool.lastAppliedEntry(of: member) <= log.lastIndex
        && !(member.isOwn && member.database?.lastRevision ?? 0 > pool.history.revision
          && pool.history.isComplete && pool.claim.lastIndex >= log.lastIndex)
    }
  }

  /// Returns the last committed configuration, and the pending ones of all WALs.
  ///
  /// A pending change may be committed although no file records that commit.
  private static func configurations(in directories: [SourceFacts]) -> [[MemberRecord]] {
    let known = directories.ordered { $0.configuredCommit > $1.configuredCommit }
    guard let newest = known.first else { return [] }
    let longer = known.dropFirst().filter { $0.configuredIndex > newest.configuredCommit }
    return newest.configurations + longer.flatMap { $0.configurations.dropFirst() }
  }

  /// Whether the member's own WAL has all that it ever stored.
  var hasOwn: Bool { sources.first?.isOwn == true && !pool.sources.contains(where: showsOwnIsOld) }

  /// Whether the WALs of the other members meet every quorum, as those of a running quorum do.
  var areOthersEnough: Bool { pool.claim.runningQuorum != nil || meetEveryQuorum(withOwn: false) }

  /// Returns whether the other members have an intact copy of each entry that may be committed.
  func othersKeep(after last: UInt64, through mark: UInt64) -> Bool {
    guard pool.claim.runningQuorum == nil else { return true }
    let others = sources.filter { !$0.isOwn }.compactMap(\.log)
    let bound = min(mark, others.map(\.lastIndex).max() ?? 0)
    return areOthersEnough
      && (bound <= last || (last + 1...bound).subtracting(others.flatMap(\.runs)).isEmpty)
  }

  /// Whether all intact WALs meet every quorum.
  var areEnough: Bool { meetEveryQuorum(withOwn: true) }

  /// The other members that lack a committed entry, if the WALs of the rest are not enough.
  var laggingPaths: [String] {
    let commit = members.map(\.commit).max() ?? 0
    let lagging = sources.filter { !$0.isOwn && $0.log?.lastIndex ?? 0 < commit }
    let voterCount = configurations.first?.voterIDs.count ?? 0
    return areEnough && sources.count - lagging.count < voterCount - voterCount / 2
      ? lagging.map(\.path) : []
  }

  /// Returns whether a source shows a commit that has no quorum without the member's own WAL,
  /// although that ends before it.
  func showsOwnIsOld(_ source: SourceFacts) -> Bool {
    let voters = (source.configurations.first ?? configurations.first ?? []).voterIDs
    return source.commit > pool.own.log?.lastIndex ?? 0 && counts(source)
      && KnownEnds(sources + withSameEnd).oldCopyCount(among: voters, commit: source.commit) > 0
  }

  /// Whether the commit index of a source can be set beside the WALs.
  private func counts(_ source: SourceFacts) -> Bool {
    pool.lastMark(of: source) > 0 && !pool.sources.contains(where: \.isRunning)
      && (source.isDirectory || pool.claim.result.isAlone)
  }

  private func meetEveryQuorum(withOwn: Bool) -> Bool {
    let commit = pool.sources.filter(counts).map(\.commit).max() ?? 0
    let ends = KnownEnds(sources.filter { withOwn || !$0.isOwn })
    return !configurations.isEmpty && !hasUnreadChange
      && configurations.allSatisfy { ends.meetEveryQuorum(of: $0.voterIDs, commit: commit) }
  }
}

extension KnownEnds {
  fileprivate init(_ sources: [SourceFacts]) {
    self.init(
      sources.map {
        Member(id: $0.memberID, lastIndex: $0.log?.lastIndex ?? .max, isTakenAsCurrent: $0.isOwn)
      }
    )
  }
}

extension [MemberRecord] {
  var voterIDs: [UInt64?] { filter { !$0.isLearner }.map(\.id) }
}

extension Pool {
  /// Returns the highest index that a source shows to have existed in this log.
  ///
  /// An overwritten entry is no mark, and neither is the index that a restore has replaced.
  func lastMark(of source: SourceFacts) -> UInt64 {
    if case .restored(let backup, _) = claim.base, backup.path == source.path, !source.isOwn {
      return 0
    }
    if case .overwritten = conflict(of: source) { return source.commit }
    let roots = source.database?.freeRoots ?? []
    let behindTear = claim.result.isAlone ? source.log?.lastReadIndex ?? 0 : 0
    return roots.map(\.index).reduce(
      max(source.commit, source.log?.lastIndex ?? 0, behindTear),
      max
    )
  }

  /// Returns an entry that a member has applied at least, by the last row on its pages.
  ///
  /// A damaged database may have no index, or an old one, and yet rows that its WAL cannot have made.
  /// Each revision after the first takes an entry, and the base has applied all of its own.
  fileprivate func lastAppliedEntry(of source: SourceFacts) -> UInt64 {
    guard let database = source.database, !database.isWhole || !database.laterRows.isEmpty else {
      return 0
    }
    let revision = min(database.lastRevision, history.revision)

    return history.entry(making: revision) ?? overlap.maker(of: revision)?.index
      ?? min(UInt64(clamping: revision - 1), claim.start.index)
  }
}

extension LogFacts {
  /// The last entry that it has or commits; behind a tear, a client may have got an answer for it.
  var lastReadIndex: UInt64 { max(entries.last?.index ?? 0, committed.last?.upperBound ?? 0) }
}
