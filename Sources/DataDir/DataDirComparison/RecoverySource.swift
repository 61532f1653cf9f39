internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
package import Findings
internal import Histories
internal import SchemaFormat

/// What a recovery from one directory keeps and loses.
package struct RecoverySource: Equatable, Sendable {
  /// How the directory can be used for a recovery.
  package enum Method: Equatable, Sendable {
    /// A server starts on the directory, and the other members are filled from it.
    case directory
    /// The same, once the commands that repair the directory were run.
    case repairedDirectory
    /// A new cluster is restored from its database.
    case database
    /// The directory cannot be used, for this reason.
    case unusable(String)
  }

  /// Position of the directory on the command line.
  package var position: Int
  /// How the directory can be used for a recovery.
  package var method: Method
  /// Raft index of the last entry that the cluster has after the recovery.
  package var keptIndex: UInt64
  /// Raft index of the last entry that the directory holds, committed or not.
  package var lastIndex: UInt64
  /// Number of entries that the recovery loses although a member has them.
  package var lostEntryCount: UInt64
  /// Seconds in which these entries were written, by the Lease objects of Kubernetes; nil if
  /// unknown.
  package var lostSeconds: Int64?
  /// The revision of a database whose index may be that of another WAL, as before a restore.
  fileprivate var onlyRevision: Int64?
  /// The last entry that any file shows, if a quorum has lost the ends of its WALs; otherwise nil.
  fileprivate var lastKnownIndex: UInt64?
  /// Whether the voters missing from the command line form a quorum, and may have newer entries.
  fileprivate var isOfMinority = false
  /// The entries at the end of its WAL that a later leader has replaced; nil if there are none.
  fileprivate var tail: ClosedRange<UInt64>?

  /// Whether a recovery can use the directory.
  package var isUsable: Bool {
    switch method {
    case .directory, .repairedDirectory, .database: true
    case .unusable: false
    }
  }

  /// The entries that a recovery would lose; nil if none.
  private var lostEntries: ClosedRange<UInt64>? {
    lostEntryCount > 0 ? keptIndex + 1...keptIndex + lostEntryCount : nil
  }

  /// What a recovery from the directory loses.
  package var losses: [DataLoss] {
    guard let onlyRevision else {
      let later = lastKnownIndex.map { DataLoss(.mayBeLost, .entriesAfter($0)) }
      return [lostEntries.map { DataLoss(.lost, .entries($0)) }, later].compactMap { $0 }
    }
    return [
      DataLoss(.lost, .revisions([min(onlyRevision, .max - 1) + 1 ... .max]))
    ]
  }

  /// Whether its indexes are those of the cluster's WAL.
  package var hasIndexes: Bool { onlyRevision == nil }

  /// What the directory lacks, as text after "which".
  package var lossClause: String {
    if let onlyRevision { return "lacks all that was written after revision \(onlyRevision)" }
    guard let lostEntries else {
      return lastKnownIndex.map { "may lack entries after \($0)" }
        ?? (isOfMinority ? "has all that these files show" : "has every entry")
    }
    return "lacks \(DataLoss.text(ofEntries: lostEntries))"
      + (lostSeconds.map { " (written in \($0) s, by the Lease objects of Kubernetes)" } ?? "")
  }
}

extension Comparison {
  /// Ranks directories by what a recovery from them would keep, the best first.
  ///
  /// A member that continues with its directory keeps its whole log, because entries that were not
  /// committed are committed once others follow it. `etcdutl snapshot restore` uses only the
  /// database, which ends at the consistent index.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func rankSources() throws {
    // The ranking compares raft indexes, so it needs at least one WAL.
    guard !grouping.positions.isEmpty else { return }
    let (standings, voterCount) = (grouping.standings, grouping.roster.voters.count)
    let positions = members.indices.filter { position in
      grouping.positions.contains(position)
        || standings[position] == .database && hasComparableRows(position)
    }
    let backup = report.laterBackup.flatMap { $0.isProven ? $0 : nil }
    let backupIndex = backup.map { members[$0.position].appliedIndex } ?? 0
    let committed = max(committedIndex, backupIndex)
    let trusted = positions.filter { faults[$0] == nil }.map { members[$0] }
    let newest = trusted.map(\.lastEntry).max()
    let log = try ClusterLog(positions.compactMap { try LogFacts(members[$0].reader) })
    // A client may have been told of the entries behind damage, too.
    let hidden = trusted.filter { $0.log?.isWhole == false }.compactMap {
      $0.wal(in: log)?.lastIndex
    }
    .filter { $0 < WALReport.indexBound }
    let received = trusted.flatMap(\.parts.unusedDatabases).map(\.index)
    report.snapshotIndex = trusted.map(\.snapshotIndex).max() ?? 0
    let saved = received.filter { $0 < WALReport.indexBound }
    let stored = grouping.positions.map { members[$0].committedIndex } + [backupIndex]
    let known = (stored + hidden + saved).reduce(newest?.index ?? 0, max)
    try checkLaterCommits(after: known, in: trusted, log)
    let last = report.laterMembers.map(\.index).reduce(
      max(known, committed, report.snapshotIndex),
      max
    )
    let logs = positions.map { members[$0] }.filter { $0.log != nil }
    let voters = positions.filter { standings[$0] == .voter }
    let applied = try trusted.filter { try $0.log == nil && $0.isIndexed(like: logs) }
    let shown = applied.map(\.appliedIndex) + report.laterMembers.map(\.index)
    let isEndUnknown = mayHaveLostEnd(voters, in: log, commit: shown.reduce(committed, max))
    let sources = try positions.map { position in
      var source = RecoverySource(
        members[position],
        at: position,
        isVoter: standings[position] == .voter,
        fault: faults[position]
      )
      if source.method == .database, try !members[position].isIndexed(like: logs) {
        (source.keptIndex, source.onlyRevision) = (0, members[position].database?.revision)
        if let fork = try members[position].forkRevision(from: logs) {
          source.method = .unusable("it has another history from revision \(fork) on")
        }
      }
      if let tail = tails[position] {
        source.keptIndex = min(source.keptIndex, tail - 1)
        source.tail = tail...max(tail, members[position].lastEntry.index)
      }
      source.lostEntryCount = last > source.keptIndex ? last - source.keptIndex : 0
      if isEndUnknown { source.lastKnownIndex = last }
      source.isOfMinority = voterCount - voters.count > voterCount / 2
      return source
    }
    report.sources = sources.ordered { $0.rank.lexicographicallyPrecedes($1.rank) }
  }

  /// Whether a quorum of the voters may have had entries after all that the files show.
  private func mayHaveLostEnd(_ voters: [Int], in log: ClusterLog, commit: UInt64) -> Bool {
    let known = voters.compactMap { position -> KnownEnds.Member? in
      let member = members[position]
      guard let wal = member.wal(in: log), wal.end.isKnown, !replacedLogs.contains(position),
        member.reader.report?.marks(isAlone: false).contains(where: { $0 > wal.lastIndex }) != true
      else { return nil }
      return KnownEnds.Member(id: member.identity?.nodeID, lastIndex: wal.lastIndex)
    }
    let ids = grouping.roster.voters.map(\.id)
    guard KnownEnds(known).meetEveryQuorum(of: ids, commit: 0) else {
      return known.count < voters.count
    }
    // Running members are read one after the other, so the first ones seem to be old copies.
    return !members.contains(where: \.isRunning)
      && !KnownEnds(known).meetEveryQuorum(of: ids, commit: commit)
  }
}

extension RecoverySource {
  /// Sort key: usable directories first, then those that keep more, then those that a server can
  /// start on.
  fileprivate var rank: [UInt64] {
    [
      isUsable ? 0 : 1, .max - keptIndex, effort, .max - UInt64(clamping: onlyRevision ?? 0),
      .max - lastIndex,
    ]
  }

  private var effort: UInt64 {
    switch method {
    case .directory: 0
    case .repairedDirectory: 1
    case .database, .unusable: 2
    }
  }

  fileprivate init(_ member: ComparedMember, at position: Int, isVoter: Bool, fault: String?) {
    self.position = position
    lastIndex = max(member.lastEntry.index, member.appliedIndex)
    lostEntryCount = 0
    keptIndex = 0
    if let fault {
      method = .unusable(fault)
    } else if isVoter, member.isSound {
      method = .directory
      keptIndex = member.lastEntry.index
    } else if member.hasLostDatabase {
      method = .unusable("the database is empty")
    } else if !member.hasSoundDatabase {
      method = .unusable(member.databaseFault)
    } else {
      method = .database
      keptIndex = member.appliedIndex
    }
  }
}

extension ComparedMember {
  /// Returns its WAL, with what those of the other members prove of it.
  fileprivate func wal(in log: ClusterLog) -> LogFacts? {
    log.wal(at: parts.layout.wal?.path ?? path)
  }
  /// The revision at which it has another row than these members; nil if any of them may agree.
  fileprivate func forkRevision(from logs: [ComparedMember]) throws -> Int64? {
    let forks = try logs.compactMap { member -> Int64? in
      if case .otherRow(let revision) = try SourceRelation(member.reader, reader).evidence {
        revision
      } else {
        nil
      }
    }
    return forks.count == logs.count ? forks.min() : nil
  }

  /// Whether its consistent index refers to these members' WAL; a restore resets the raft index.
  func isIndexed(like logs: [ComparedMember]) throws -> Bool {
    guard log == nil else { return !hasForeignDatabase }
    return try logs.contains { try SourceRelation($0.reader, reader).sharesLog }
  }
}

extension MembersReport {
  /// Whether a quorum may have lost the ends of its WALs, and with them acknowledged writes.
  package var isEndUnknown: Bool { sources.contains { $0.lastKnownIndex != nil } }

  /// Whether all voters are named, and enough of their WALs are whole to show the last commit.
  package var provesEnd: Bool {
    voterCount > 1 && Set(members.compactMap(\.seat)).count >= voterCount && !isEndUnknown
  }

  /// Ranks a directory by what it has once it is repaired without a loss.
  ///
  /// - Parameters:
  ///   - position: Position of the directory.
  ///   - lastIndex: The last entry of its repaired log.
  package mutating func noteRepair(of position: Int, upTo lastIndex: UInt64) {
    guard let rank = sources.firstIndex(where: { $0.position == position }) else { return }
    var source = sources[rank]
    let newest = source.keptIndex + source.lostEntryCount
    (source.method, source.lostSeconds, source.onlyRevision) = (.repairedDirectory, nil, nil)
    (source.keptIndex, source.lastIndex) = (lastIndex, lastIndex)
    // The overwritten entries stay in its WAL, unless the repair copies the newest member's WAL.
    if let tail = source.tail, lastIndex == tail.upperBound || lastIndex != newest {
      source.keptIndex = min(lastIndex, tail.lowerBound - 1)
    }
    source.lostEntryCount = newest - min(newest, source.keptIndex)
    (sources[rank], members[position].source) = (source, source)
    sources = sources.ordered { $0.rank.lexicographicallyPrecedes($1.rank) }
  }
}
