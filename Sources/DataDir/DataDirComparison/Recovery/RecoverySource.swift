internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading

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
  package var place: Int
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

  /// Whether a recovery can use the directory.
  package var isUsable: Bool {
    switch method {
    case .directory, .repairedDirectory, .database: true
    case .unusable: false
    }
  }
}

extension RecoverySource {
  /// Ranks directories by what a recovery from them would keep, the best first.
  ///
  /// A member that continues with its directory keeps its whole log, because entries that were not
  /// committed are committed once others follow it. `etcdutl snapshot restore` uses only the
  /// database, which ends at the consistent index.
  ///
  /// - Parameters:
  ///   - places: Directories of one cluster.
  ///   - members: All directories.
  ///   - standings: The standing of each directory.
  ///   - faults: Why a directory must not be used although its own report may be clean, by
  ///     position.
  ///   - repairs: How members can continue that cannot do so as they are, by position.
  ///   - tails: Index of the first entry that was never committed, by position.
  ///   - committedIndex: The highest index that any of them knows to be committed.
  /// - Returns: One source for each directory in `places`.
  static func ranked(
    _ places: [Int],
    of members: [ComparedMember],
    standings: [MemberStanding],
    faults: [Int: String],
    repairs: [Int: MemberRepair],
    tails: [Int: UInt64],
    committedIndex: UInt64
  ) -> [RecoverySource] {
    let trusted = places.filter { faults[$0] == nil }.map { members[$0] }
    let newest = trusted.map(\.lastEntry).max()
    // Entries behind damage cannot be kept, but a client may have been told of them.
    let hidden = trusted.compactMap { $0.log?.entries.laterIndexes?.upperBound }
      .filter { $0 < WALReport.indexBound }
    let last = max(newest?.index ?? 0, committedIndex, hidden.max() ?? 0)
    let sources = places.map { place in
      var source = RecoverySource(
        members[place],
        at: place,
        isVoter: standings[place] == .voter,
        fault: faults[place],
        isRepairable: repairs[place] != nil
      )
      if let tail = tails[place] { source.keptIndex = min(source.keptIndex, tail - 1) }
      source.lostEntryCount = last > source.keptIndex ? last - source.keptIndex : 0
      return source
    }
    return sources.ordered { $0.rank.lexicographicallyPrecedes($1.rank) }
  }

  /// Sort key: usable directories first, then those that keep more, then those that a server can
  /// start on.
  private var rank: [UInt64] {
    [isUsable ? 0 : 1, .max - keptIndex, effort, .max - lastIndex]
  }

  private var effort: UInt64 {
    switch method {
    case .directory: 0
    case .repairedDirectory: 1
    case .database, .unusable: 2
    }
  }

  private init(
    _ member: ComparedMember,
    at place: Int,
    isVoter: Bool,
    fault: String?,
    isRepairable: Bool
  ) {
    self.place = place
    lastIndex = max(member.lastEntry.index, member.appliedIndex)
    lostEntryCount = 0
    keptIndex = 0
    if let fault {
      method = .unusable(fault)
    } else if isRepairable {
      method = .repairedDirectory
      keptIndex = member.lastEntry.index
    } else if isVoter, member.isSound {
      method = .directory
      keptIndex = member.lastEntry.index
    } else if !member.hasSoundDatabase {
      method = .unusable(member.database == nil ? "no database" : "the database is damaged")
    } else {
      method = .database
      keptIndex = member.appliedIndex
    }
  }
}
