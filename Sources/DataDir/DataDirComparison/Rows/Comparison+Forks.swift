internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// A backup, and how it is related to the damaged data directories.
private struct JudgedBackup {
  /// Index of the backup among the compared paths.
  let place: Int
  /// How the backup is related to each data directory.
  let relatives: [Lineage.Relative]

  /// Whether a data directory is proven to have the same history as the backup.
  var fits: Bool { relatives.contains { $0.use == .everything && !$0.isAdopted } }

  /// The last revision that a directory without a conflict shares with it; 0 for none.
  var sharedRevision: Int64 {
    relatives.filter { !$0.kinship.isConflict && !$0.isFromBeforeRepair }
      .compactMap(\.kinship.sharedRevision).max() ?? 0
  }

  /// Whether the two backups diverge, and the data directories match this one rather than `other`.
  func isFollowed(insteadOf other: JudgedBackup, _ kinship: Kinship) -> Bool {
    guard kinship.isConflict else { return false }
    if fits, !other.fits { return true }
    guard case .otherRow(let fork) = kinship.witness else { return false }
    return other.sharedRevision < fork && fork <= sharedRevision
  }
}

/// Finds the forks of damaged members, which the comparison of WALs and of whole databases misses.
extension Comparison {
  /// Leaves out the backups of an abandoned history if all data directories have damaged databases.
  ///
  /// Otherwise only the backups would be compared, and the older ones could outvote the right one.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func setAsideAbandonedBackups() throws {
    let directories = members.filter { $0.parts.layout.kind == .dataDir }
    guard members.count > 2,
      directories.allSatisfy({ $0.database?.isWhole != true || $0.hasLostDatabase })
    else { return }
    let backups = try members.enumerated().compactMap { place, backup -> JudgedBackup? in
      guard backup.parts.layout.isSealable, backup.hasSoundDatabase else { return nil }
      let lineages = try directories.map { try Lineage($0.witnesses, [backup.witnesses]) }
      return JudgedBackup(place: place, relatives: lineages.flatMap(\.relatives))
    }
    // A member whose files end before a fork fits both sides, so the other members decide.
    for backup in backups where backup.fits {
      guard
        let (other, relative) = zip(directories, backup.relatives).first(
          where: \.1.kinship.isConflict
        ),
        try members[backup.place].firstOwnRow(relative.kinship, with: other) != nil,
        try directories.allSatisfy({ try !Kinship($0.witnesses, other.witnesses).isConflict })
      else { continue }
      faults[backup.place] = "it has another history than \(other.path)"
    }
    let usable = backups.filter { faults[$0.place] == nil }
    guard let best = usable.max(by: { $0.sharedRevision < $1.sharedRevision }),
      best.sharedRevision > 0
    else { return }
    for backup in usable where backup.place != best.place {
      let kinship = try Kinship(members[best.place].witnesses, members[backup.place].witnesses)
      if !backup.fits, backup.relatives.contains(where: \.isFromBeforeRepair) {
        faults[backup.place] = "it is from before a repair of the cluster"
      } else if best.isFollowed(insteadOf: backup, kinship) {
        faults[backup.place] = "it has another history than \(members[best.place].path)"
      }
    }
  }

  /// Makes a separate history of each damaged directory whose rows have forked from the sound ones.
  ///
  /// It may be the only one with the current data, and the sound members may be old copies. Beside
  /// a sound quorum, a member that has its id is replaced instead, and the step names its keys.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func separateForkedDirectories(from trusted: [Int]) throws {
    guard let newest = newestDatabase(of: trusted), newest.hasSoundDatabase else { return }
    let soundCount = trusted.count { grouping.standings[$0] == .voter && members[$0].isSound }
    let damaged = trusted.filter { place in
      soundCount < grouping.roster.quorumCount && members[place].database?.isWhole != true
        && !members[place].hasForeignDatabase && !members[place].witnesses.damage.contradictsLog
    }
    for place in members.indices where isDirectoryWithoutID(place) || damaged.contains(place) {
      let source = members[place].witnesses
      let kinship = try Kinship(newest.witnesses, source)
      // A restore with --bump-revision compacts the rows in which the two would differ.
      let isBumped =
        try kinship.kind == .same && source.isBumped(since: newest.witnesses, needsProof: true)
      guard !rivals.contains([place]),
        isBumped || kinship.kind == .forked || kinship.isConflict && listsKnownMember(place),
        let first = try members[place].firstOwnRow(kinship, with: newest)
      else { continue }
      addRival(place)
      guard faults[place] == nil else { continue }
      faults[place] = "its rows differ from revision \(first.main) on"
      add(
        .rowsDiffer,
        place,
        revision: Place.Row(first),
        observed: "other writes than \(newest.path)",
        expected: "one history"
      )
    }
  }

  /// Makes a separate history of the forked backups, unless a quorum of voters contradicts them.
  ///
  /// A damaged voter whose files end before the fork fits both sides. The sound member may then be
  /// an old copy, so a repair from it could lose the current data, which only the backups have.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func separateForkedBackups() throws {
    let voters = grouping.places.filter { grouping.standings[$0] == .voter }.map { members[$0] }
    guard voters.contains(where: { !$0.isSound }) else { return }
    let knownCount = max(rivals.count, 1)
    for (place, member, fork) in try forkedBackups()
    where faults[place] != nil && !rivals.joined().contains(place) {
      let backup = members[place]
      let kinships = try voters.map { try Kinship($0.witnesses, backup.witnesses) }
      guard kinships.count(where: \.isConflict) < grouping.roster.quorumCount,
        zip(voters, kinships).contains(where: { !$0.isSound && !$1.isConflict }),
        try backup.firstOwnRow(fork, with: member) != nil
      else { continue }
      let group = try rivals.indices.dropFirst(knownCount).first { number in
        try rivals[number].allSatisfy {
          try !Kinship(members[$0].witnesses, backup.witnesses).isConflict
        }
      }
      if let group { rivals[group].append(place) } else { addRival(place) }
    }
  }

  /// Makes a separate history of the backups, if the members have begun anew.
  ///
  /// A wiped member founds a cluster with its old id. If it has lost its rows, or the backups have
  /// compacted theirs, only its WAL shows that the backups have all the earlier keys.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func separateBackupsOfEarlierCluster() throws {
    let logs = grouping.places.map { members[$0] }
    guard rivals.isEmpty, !logs.isEmpty, logs.allSatisfy({ $0.log?.beginsWithoutDatabase == true })
    else { return }
    let backups = members.indices.filter {
      members[$0].parts.layout.isSealable && members[$0].hasSoundDatabase && hasComparableRows($0)
    }
    // A backup of the new cluster shows that the operator has meant to keep it.
    guard
      try backups.allSatisfy({ place in try logs.contains(where: members[place].isOfClusterBefore) }
      )
    else { return }
    for place in backups where members[place].database?.revision ?? 1 > 1 {
      addRival(place)
      faults[place] = "it has another history than \(paths(grouping.places))"
      add(
        .rowsDiffer,
        place,
        observed: "other writes than the WAL of \(paths(grouping.places))",
        expected: "one history",
        consequence: "the members lack the keys of this backup, as after a start on an empty "
          + "directory; if it is of an abandoned history, verify again without it"
      )
    }
  }

  /// Whether a path is a data directory whose WAL, and so whose member id, is lost.
  func isDirectoryWithoutID(_ place: Int) -> Bool {
    grouping.standings[place] == .database && members[place].parts.layout.kind == .dataDir
  }

  /// Returns the keys that a group's first data directory has written since it left all other groups.
  ///
  /// - Returns: The keys; nil if no such write can be read.
  /// - Throws: `FileError` if a file can no longer be read.
  func keysWritten(by group: [Int], afterForkFrom others: [[Int]]) throws -> [[UInt8]]? {
    let sources = group.map { members[$0].witnesses }
    guard let own = sources.first(where: { $0.layout.kind == .dataDir }) else { return nil }
    let found = try others.map {
      try Lineage(members[$0[0]].witnesses, [own]).relatives[0].keysAfterFork()
    }
    let keys = found.dropFirst().reduce(found.first ?? []) { $0.intersection($1) }
      .subtracting([WrittenContent.emptyKey])
    return keys.isEmpty ? nil : try own.names(ofKeys: keys)
  }
}

extension ComparedMember {
  /// Returns whether this backup is from before a member whose WAL begins with its first write.
  fileprivate func isOfClusterBefore(_ member: ComparedMember) throws -> Bool {
    let kinship = try Kinship(member.witnesses, witnesses)
    let hasRows = member.database?.isWhole == true && member.database?.isUnused == false
    if kinship.kind == .unrelated, !hasRows { return true }
    // An entry makes at most one revision.
    let writeCount = try member.witnesses.log().writes.count
    guard writeCount > 0, database?.revision ?? 1 > writeCount + 1, kinship.witness != .otherCluster
    else { return false }
    return kinship.kind == .unrelated
      || kinship.kind == .untold && appliedIndex <= member.lastEntry.index
  }

  /// Returns the revision of the first row after a fork; nil if corruption may explain the conflict.
  ///
  /// Corruption usually changes one row, and the rows after it still match the other source.
  fileprivate func firstOwnRow(_ kinship: Kinship, with other: ComparedMember) throws -> Revision? {
    let (theirs, shared) = (try other.witnesses.rows(), kinship.sharedRevision ?? 0)
    let later = try witnesses.rows().rows.filter { $0.isIntact && $0.sum.main > shared }
    let unshared = later.filter { row in
      !theirs.copies(at: row.revision).contains { $0.isSame(as: row) }
    }
    // Two histories can write the same value at one revision, such as when a lease expires.
    guard (later.count - unshared.count) * 8 < later.count else { return nil }
    if case .otherRow = kinship.witness, hasSoundDatabase { return unshared.first?.revision }
    // The other database may have compacted rows that its WAL still has.
    let logged = Set(try other.witnesses.log().writes.lazy.map(\.content))
    let own = unshared.filter { !$0.isTombstone && !logged.contains($0.content) }
    return own.count > 1 ? own[0].revision : nil
  }
}
