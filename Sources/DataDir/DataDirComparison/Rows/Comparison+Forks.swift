internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import SchemaFormat

/// A backup, and how it is related to the damaged data directories.
private struct JudgedBackup {
  /// Index of the backup among the compared paths.
  let position: Int
  /// How the backup is related to each data directory.
  let relations: [SourceRelation]

  /// Whether a data directory is proven to have the same history as the backup.
  var fits: Bool { relations.contains(where: \.sharesLog) }

  /// The last revision that a directory without a conflict shares with it; 0 for none.
  var sharedRevision: Int64 {
    relations.filter { !$0.isConflict }.compactMap(\.sharedRevision).max() ?? 0
  }

  /// Whether the two backups diverge, and the data directories match this one rather than `other`.
  func isFollowed(insteadOf other: JudgedBackup, _ relation: SourceRelation) -> Bool {
    guard relation.isConflict else { return false }
    if fits, !other.fits { return true }
    guard case .otherRow(let fork) = relation.evidence else { return false }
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
    let backups = try members.enumerated().compactMap { position, backup -> JudgedBackup? in
      guard backup.parts.layout.isSealable, backup.hasSoundDatabase else { return nil }
      let relations = try directories.map { try SourceRelation($0.reader, backup.reader) }
      return JudgedBackup(position: position, relations: relations)
    }
    // A member whose files end before a fork fits both sides, so the other members decide.
    for backup in backups where backup.fits {
      guard
        let (other, relation) = zip(directories, backup.relations).first(where: \.1.isConflict),
        try members[backup.position].firstOwnRow(relation, with: other) != nil,
        try directories.allSatisfy({ try !SourceRelation($0.reader, other.reader).isConflict })
      else { continue }
      faults[backup.position] = "it has another history than \(other.path)"
    }
    let usable = backups.filter { faults[$0.position] == nil }
    guard let best = usable.max(by: { $0.sharedRevision < $1.sharedRevision }),
      best.sharedRevision > 0
    else { return }
    for backup in usable where backup.position != best.position {
      let relation = try SourceRelation(
        members[best.position].reader,
        members[backup.position].reader
      )
      if best.isFollowed(insteadOf: backup, relation) {
        faults[backup.position] = "it has another history than \(members[best.position].path)"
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
    let damaged = trusted.filter { position in
      soundCount < grouping.roster.quorumCount && members[position].database?.isWhole != true
        && !members[position].hasForeignDatabase && !members[position].reader.damage.contradictsLog
    }
    for position in members.indices
    where isDirectoryWithoutID(position) || damaged.contains(position) {
      let source = members[position].reader
      let relation = try SourceRelation(newest.reader, source)
      // A restore with --bump-revision compacts the rows in which the two would differ.
      let isBumped =
        try relation.kind == .same && source.isBumped(since: newest.reader, needsProof: true)
      guard !rivals.contains([position]),
        isBumped || relation.isFork || relation.isConflict && listsKnownMember(position),
        let first = try members[position].firstOwnRow(relation, with: newest)
      else { continue }
      addRival(position)
      guard faults[position] == nil else { continue }
      faults[position] = "its rows differ from revision \(first.main) on"
      add(
        .rowsDiffer,
        position,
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
    let voters = grouping.positions.filter { grouping.standings[$0] == .voter }.map { members[$0] }
    guard voters.contains(where: { !$0.isSound }) else { return }
    let knownCount = max(rivals.count, 1)
    for (position, member, fork) in try forkedBackups()
    where faults[position] != nil && !rivals.joined().contains(position) {
      let backup = members[position]
      let relations = try voters.map { try SourceRelation($0.reader, backup.reader) }
      guard relations.count(where: \.isConflict) < grouping.roster.quorumCount,
        zip(voters, relations).contains(where: { !$0.isSound && !$1.isConflict }),
        try backup.firstOwnRow(fork, with: member) != nil
      else { continue }
      let group = try rivals.indices.dropFirst(knownCount).first { number in
        try rivals[number].allSatisfy {
          try !SourceRelation(members[$0].reader, backup.reader).isConflict
        }
      }
      if let group { rivals[group].append(position) } else { addRival(position) }
    }
  }

  /// Makes a separate history of the backups, if the members have begun anew.
  ///
  /// A wiped member founds a cluster with its old id. If it has lost its rows, or the backups have
  /// compacted theirs, only its WAL shows that the backups have all the earlier keys.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  mutating func separateBackupsOfEarlierCluster() throws {
    let logs = grouping.positions.map { members[$0] }
    guard rivals.isEmpty, !logs.isEmpty, logs.allSatisfy({ $0.log?.beginsWithoutDatabase == true })
    else { return }
    let backups = members.indices.filter {
      members[$0].parts.layout.isSealable && members[$0].hasSoundDatabase && hasComparableRows($0)
    }
    // A backup of the new cluster shows that the operator has meant to keep it.
    guard
      try backups.allSatisfy({ position in
        try logs.contains(where: members[position].isOfClusterBefore)
      }
      )
    else { return }
    for position in backups where members[position].database?.revision ?? 1 > 1 {
      addRival(position)
      faults[position] = "it has another history than \(paths(grouping.positions))"
      add(
        .rowsDiffer,
        position,
        observed: "other writes than the WAL of \(paths(grouping.positions))",
        expected: "one history",
        consequence: "the members lack the keys of this backup, as after a start on an empty "
          + "directory; if it is of an abandoned history, verify again without it"
      )
    }
  }

  /// Whether a path is a data directory whose WAL, and so whose member id, is lost.
  func isDirectoryWithoutID(_ position: Int) -> Bool {
    grouping.standings[position] == .database && members[position].parts.layout.kind == .dataDir
  }

  /// Returns the keys that a group's first data directory has written since it left all other groups.
  ///
  /// - Returns: The keys; nil if no such write can be read.
  /// - Throws: `FileError` if a file can no longer be read.
  func keysWritten(by group: [Int], afterForkFrom others: [[Int]]) throws -> [[UInt8]]? {
    let sources = group.map { members[$0].reader }
    guard let own = sources.first(where: { $0.layout.kind == .dataDir }) else { return nil }
    let found = try others.map {
      try RelatedSource(own, beside: members[$0[0]].reader).keysAfterFork()
    }
    let keys = found.dropFirst().reduce(found.first ?? []) { $0.intersection($1) }
      .subtracting([WrittenContent.emptyKey])
    return keys.isEmpty ? nil : try own.names(ofKeys: keys)
  }
}

extension ComparedMember {
  /// Returns whether this backup is from before a member whose WAL begins with its first write.
  fileprivate func isOfClusterBefore(_ member: ComparedMember) throws -> Bool {
    let relation = try SourceRelation(member.reader, reader)
    let hasRows = member.database?.isWhole == true && member.database?.isUnused == false
    let isUnrelated = relation.isConflict && !relation.isFork
    if isUnrelated, !hasRows { return true }
    // An entry makes at most one revision.
    let writeCount = try member.reader.log().writes.count
    guard writeCount > 0, database?.revision ?? 1 > writeCount + 1,
      relation.evidence != .otherCluster
    else { return false }
    return isUnrelated || relation.kind == .unknown && appliedIndex <= member.lastEntry.index
  }

  /// Returns the revision of the first row after a fork; nil if corruption may explain the conflict.
  ///
  /// Corruption usually changes one row, and the rows after it still match the other source.
  fileprivate func firstOwnRow(_ relation: SourceRelation, with other: ComparedMember) throws
    -> Revision?
  {
    let (theirs, shared) = (try other.reader.rows(), relation.sharedRevision ?? 0)
    let later = try reader.rows().rows.filter { $0.isIntact && $0.sum.main > shared }
    let unshared = later.filter { row in
      !theirs.copies(at: row.revision).contains { $0.isSame(as: row) }
    }
    // Two histories can write the same value at one revision, such as when a lease expires.
    guard (later.count - unshared.count) * 8 < later.count else { return nil }
    if case .otherRow = relation.evidence, hasSoundDatabase { return unshared.first?.revision }
    // The other database may have compacted rows that its WAL still has.
    let logged = Set(try other.reader.log().writes.lazy.map(\.content))
    let own = unshared.filter { !$0.isTombstone && !logged.contains($0.content) }
    return own.count > 1 ? own[0].revision : nil
  }
}
