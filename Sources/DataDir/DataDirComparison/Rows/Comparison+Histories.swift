internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Histories
internal import SchemaFormat

extension Comparison {
  /// Finds the keys that only one directory, or only one history, has.
  ///
  /// A member that was restored or founded apart from the others is a history of its own as soon as
  /// it has such a key.
  mutating func compareHistories() throws {
    // A database that is only assumed to be from before a restore may have later writes.
    let trusted = grouping.positions.filter { position in
      faults[position] == nil
        && (!members[position].isFromBeforeRestore
          || members[position].reader.damage.skippedRestore != nil)
    }
    for position in members.indices where !trusted.contains(position) {
      guard seat(of: position) != nil else {
        if try isCopyWithOwnData(position, besides: trusted) { addRival(position) }
        continue
      }
      let own = members[position].database?.isWhole == true ? members[position] : nil
      let keys = try self.keys(onlyIn: own, besides: [trusted])
      self.ownKeys[position] = keys
      let isApart =
        !grouping.positions.contains(position)
        || members[position].lastEntry.term <= 1 && members[position].hasSoundDatabase
      if isApart, keys?.isEmpty != true { addRival(position) }
    }
    for position in trusted where !members[position].hasSoundDatabase {
      ownKeys[position] = try keysAfterFork(of: position, besides: trusted)
    }
    for position in grouping.positions where try mayBeRestoredSinceCopy(position) {
      rivals = (rivals.isEmpty ? [grouping.positions] : rivals) + [[position]]
    }
    try separateForkedDirectories(from: trusted)
    try separateForkedBackups()
    try separateBackupsOfEarlierCluster()
    if disputedCopyCount > 0, rivals.count == disputedCopyCount + 1 { return try compareCopies() }
    try moveLaterBackups()
    try placeDatabases()
    let groups = rivalGroups
    guard groups.count > 1, !grouping.positions.isEmpty else { return }
    for group in groups {
      let others = groups.filter { $0 != group }
      let (source, entries) = (
        members[group[0]].reader, try unappliedEntries(of: group, besides: others)
      )
      var found =
        try keys(onlyIn: newestDatabase(of: group), besides: others).map {
          try $0 + keys(of: entries, in: source)
        }
        ?? entriesAfterFork(of: group, from: others).map { try keys(of: $0, in: source) }
      // A backup in the group may be older than its damaged directory.
      if found == nil || newestDatabase(of: group)?.parts.layout.isSealable == true,
        let written = try keysWritten(by: group, afterForkFrom: others)
      {
        found = (found ?? []) + written
      }
      if try isEarlierState(group, of: others) { found = [] }
      let ownKeys = found.map { Set($0).sorted { $0.lexicographicallyPrecedes($1) } }
      let ownBuckets =
        try buckets(onlyIn: group, besides: others)
        + source.log().buckets(changedBy: entries.contains)
      try addHistory(group, keys: ownKeys, buckets: EtcdBucket.allCases.filter(ownBuckets.contains))
      let lacked = try others.compactMap {
        try keys(onlyIn: newestDatabase(of: $0), besides: [group])
      }
      report.histories[report.histories.count - 1].deletedKeys = try keys(
        deletedBy: group,
        among: Set(lacked.joined()),
        of: others
      )
      if lacked.count == others.count {
        report.histories[report.histories.count - 1].lackedKeyCount = Set(lacked.joined()).count
      }
    }
  }

  /// Returns those keys of the other groups that a group has written since the fork, and lacks.
  private func keys(deletedBy group: [Int], among theirs: Set<[UInt8]>, of others: [[Int]]) throws
    -> [[UInt8]]
  {
    guard !theirs.isEmpty, let live = try newestDatabase(of: group)?.reader.liveRows(at: .max)
    else { return [] }
    let written = try keysWritten(by: group, afterForkFrom: others) ?? []
    let deleted = try Set(
      newestDatabase(of: group)?.reader.rows().rows.filter(\.isTombstone).map(\.content.key) ?? []
    )
    .union(members[group[0]].reader.log().writes.filter { $0.kind == .deletion }.map(\.content.key))
    return written.filter { key in
      let hash = WrittenContent(key: key.rawSpan).key
      return theirs.contains(key) && live[hash] == nil && deleted.contains(hash)
    }.sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Returns whether a group has the same history as another group, and is only behind it.
  private func isEarlierState(_ group: [Int], of others: [[Int]]) throws -> Bool {
    let own = members[group[0]]
    guard let last = try own.reader.log().entries.last(where: { $0.hash != 0 }),
      group.allSatisfy({ faults[$0] == nil && !differingRows.contains($0) && members[$0].isSound })
    else { return false }
    return try others.map { members[$0[0]] }.contains { other in
      try other.lastEntry > own.lastEntry && !SourceRelation(own.reader, other.reader).isConflict
        && other.reader.log().entry(at: last.index)?.hash == last.hash
    }
  }

  /// Returns the keys that a damaged database has written after its fork from the other members.
  private func keysAfterFork(of position: Int, besides trusted: [Int]) throws -> [[UInt8]]? {
    let own = members[position].reader
    let sound = trusted.filter { members[$0].hasSoundDatabase && members[$0].log != nil }
    guard let newest = newestDatabase(of: sound)?.reader,
      // Damage can look like a fork, so also require that its WAL ends in an older term.
      members[position].lastEntry.term < newest.report?.parts?.wal?.termRuns.last?.term ?? 0,
      case let relation = try SourceRelation(newest, own), relation.isFork
    else { return nil }
    let (served, shared) = (try newest.liveRows(at: .max), relation.sharedRevision ?? 0)
    let known = ContentTable(try newest.log().writes[...])
    let rows = try own.rows().rows.filter {
      $0.isIntact && $0.sum.main > shared && !$0.isTombstone && !known.contains($0.content)
        && served[$0.content.key]?.content != $0.content
    }
    return try own.names(ofKeys: Set(rows.map(\.content.key)))
      .sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Whether a damaged, restored member has writes that its seemingly newer copy may lack.
  ///
  /// A restore resets the raft index, so the copy with the higher index may be the older one.
  private func mayBeRestoredSinceCopy(_ position: Int) throws -> Bool {
    let own = members[position]
    guard case .olderCopy(let other) = grouping.standings[position], !own.isSound,
      own.log?.isRestored == true, !rivals.contains([position]),
      let last = try own.reader.log().writes.last(where: { $0.kind == .put }),
      case let copy = members[other].reader
    else { return false }
    return try !copy.log().writes.contains { $0.content == last.content }
      && !SourceRelation(own.reader, copy).sharesLog
  }

  /// Whether a directory only looks like an older copy of a member, and has data that all others lack.
  private func isCopyWithOwnData(_ position: Int, besides trusted: [Int]) throws -> Bool {
    guard case .olderCopy = grouping.standings[position], faults[position] != nil,
      members[position].database?.isWhole == true, !rivals.joined().contains(position)
    else { return false }
    return try keys(onlyIn: members[position], besides: [trusted])?.isEmpty == false
      || !buckets(onlyIn: [position], besides: [trusted]).isEmpty
  }

  /// Finds the keys whose rows differ between copies of one history; later writes do not count.
  private mutating func compareCopies() throws {
    let groups = rivalGroups
    guard groups.count > 1, !grouping.positions.isEmpty else { return }
    report.isOneHistory = true
    let sources = groups.map { newestDatabase(of: $0)?.reader }
    for (group, source) in zip(groups, sources) {
      let keys = try source.map { own in
        let others = sources.compactMap { $0 }.filter { $0 !== own }
        return Set(try others.flatMap { try own.rows(differingFrom: $0) }.map(own.name))
      }
      try addHistory(group, keys: keys?.sorted { $0.lexicographicallyPrecedes($1) }, buckets: [])
    }
  }

  private mutating func addHistory(_ group: [Int], keys: [[UInt8]]?, buckets: [EtcdBucket]) throws {
    // The index of a backup may be from before a restore.
    let all = group.map { members[$0] }
    let indexed = try all.filter { try $0.isIndexed(like: all.filter { $0.log != nil }) }
    report.histories.append(
      MembersReport.History(
        paths: all.map(\.path),
        lastIndex: (indexed.isEmpty ? all : indexed).map {
          max($0.lastEntry.index, $0.appliedIndex)
        }
        .max() ?? 0,
        revision: newestDatabase(of: group)?.database?.revision,
        ownKeys: keys,
        ownBuckets: buckets
      )
    )
  }

  /// Puts each database without a WAL into the history of its member, or else of other backups.
  ///
  /// As a history of its own, it would hide the keys that only the two have.
  private mutating func placeDatabases() throws {
    for position in members.indices where grouping.standings[position] == .database {
      let groups = rivalGroups
      let isApart = groups.contains([position])
      let isLeftOut = !groups.joined().contains(position)
      guard groups.count > 1, isApart || isLeftOut else { continue }
      // A backup that a WAL has refuted may be corrupt, so it only joins a directory without a WAL.
      let takesAny = isApart || members[position].parts.layout.kind == .dataDir
      let own = try groups.filter { group in
        // A database with conflicting rows must not join the group that it conflicts with.
        try !(faults[position] != nil && group.contains(where: hasComparableRows))
          && group.contains {
            try $0 != position && (takesAny || isDirectoryWithoutID($0))
              && SourceRelation(members[$0].reader, members[position].reader).sharesLog
          }
      }
      let withMembers = own.filter { !$0.allSatisfy { members[$0].parts.layout.isSealable } }
      let ofBackups = try own.first { group in
        try !group.contains {
          try SourceRelation(members[$0].reader, members[position].reader).isConflict
        }
      }
      if withMembers.count <= 1, let group = withMembers.first ?? ofBackups {
        rivals.append(group + [position])
      }
    }
  }

  /// Moves a backup that is newer than its group's members to a group that has its revisions.
  ///
  /// Otherwise members that were restored from an older backup would seem to have its keys.
  private mutating func moveLaterBackups() throws {
    for (position, backup) in members.enumerated() where backup.parts.layout.isSealable {
      let groups = rivalGroups
      let newest = groups.map { newestDatabase(of: $0.filter { members[$0].log != nil }) }
      guard let own = groups.firstIndex(where: { $0.contains(position) }),
        let revision = backup.database?.revision,
        newest[own]?.database?.revision ?? .max < revision,
        let other = try newest.firstIndex(where: { member in
          guard let member, member.database?.revision ?? 0 >= revision else { return false }
          return try SourceRelation(member.reader, backup.reader).kind == .same
        })
      else { continue }
      rivals.append(groups[other] + [position])
    }
  }

  /// Returns the sorted keys of `own` that are missing or different in every group of `others`.
  ///
  /// - Returns: The keys; nil if a group has no database that can be read.
  private func keys(onlyIn own: ComparedMember?, besides others: [[Int]]) throws -> [[UInt8]]? {
    guard let own = own?.reader, !others.isEmpty else { return nil }
    let live = try own.liveRows(at: .max)
    var rows = RowList(try own.rows().rows).keeping {
      $0.isReached && live[$0.content.key]?.isSame(as: $0) == true
    }
    for group in others where !rows.isEmpty {
      guard let other = newestDatabase(of: group)?.reader else { return nil }
      let (theirs, pending) = (try other.liveRows(at: .max), try own.keysAppliedByOne(of: other))
      rows = rows.keeping {
        theirs[$0.content.key]?.isSame(as: $0) != true && !pending.contains($0.content.key)
      }
    }
    return try rows.map(own.name)
      .sorted { $0.lexicographicallyPrecedes($1) }
  }

  /// Returns which of the lease, user and role buckets have an item that only this group has.
  private func buckets(onlyIn group: [Int], besides others: [[Int]]) throws -> [EtcdBucket] {
    guard let own = newestDatabase(of: group)?.reader else { return [] }
    let theirs = others.compactMap { newestDatabase(of: $0)?.reader }
    return try [EtcdBucket.lease, .authUsers, .authRoles].filter { bucket in
      let known = try theirs.map { try $0.pairs(of: bucket).pairs }
      // The value of a lease changes with its remaining time.
      return try own.pairs(of: bucket).pairs.contains { key, value in
        !known.isEmpty
          && !known.contains { $0[key].map { bucket == .lease || $0 == value } == true }
      }
    }
  }

  /// Returns the indexes of this group's unapplied WAL entries that no other group has.
  ///
  /// A killed member has acknowledged such writes, and applies them again when it starts.
  private func unappliedEntries(of group: [Int], besides others: [[Int]]) throws -> Set<UInt64> {
    let applied = newestDatabase(of: group)?.appliedIndex ?? 0
    let foreign = try entryHashes(of: others)
    let entries = try members[group[0]].reader.log().entries
    return Set(entries.filter { $0.index > applied && !foreign.contains($0.hash) }.map(\.index))
  }

  /// Returns the indexes of a group's entries after the last one that another group has, too.
  ///
  /// - Returns: The indexes; nil if the WALs share no entry, or if one of these entries is missing.
  private func entriesAfterFork(of group: [Int], from others: [[Int]]) throws -> Set<UInt64>? {
    let (member, foreign) = (members[group[0]], try entryHashes(of: others))
    let log = try member.reader.log()
    guard let shared = log.entries.last(where: { $0.hash != 0 && foreign.contains($0.hash) }),
      let run = log.runs.last, run.contains(shared.index), run.upperBound >= member.appliedIndex
    else { return nil }
    return Set((shared.index...run.upperBound).dropFirst())
  }

  private func entryHashes(of groups: [[Int]]) throws -> Set<UInt64> {
    Set(try groups.joined().flatMap { try members[$0].reader.log().entries.map(\.hash) })
  }

  /// Returns the keys written by the entries at the given indexes.
  private func keys(of own: Set<UInt64>, in source: SourceReader) throws -> [[UInt8]] {
    let log = try source.log()
    let writes = log.writes.filter {
      own.contains($0.index) && $0.kind != .range && $0.kind != .revocation
    }
    let hashes = Set(writes.map(\.content.key)).union(try source.keys(inWideDeletionsAt: own))
    return try source.names(ofKeys: hashes)
  }

  /// Notes that a directory holds another history than the rest of the cluster.
  mutating func addRival(_ position: Int) {
    if rivals.isEmpty { rivals = [members.indices.filter(hasComparableRows)] }
    rivals.append([position])
    if grouping.positions.contains(position) { differingRows.insert(position) }
  }

  /// The directories of each history, the most up to date first, in the order of the command line.
  fileprivate var rivalGroups: [[Int]] {
    rivals.indices.map { number in
      rivals[number].filter { position in
        !rivals[(number + 1)...].contains { $0.contains(position) }
      }
      .ordered { members[$0].lastEntry > members[$1].lastEntry }
    }
    .filter { !$0.isEmpty }.ordered { $0.min() ?? 0 < $1.min() ?? 0 }
  }

  /// The one of some directories whose database has come furthest; nil if none is whole.
  ///
  /// A database of another WAL is skipped, unless its rows are why the member is a separate history.
  func newestDatabase(of positions: [Int]) -> ComparedMember? {
    positions.filter { !members[$0].hasForeignDatabase || differingRows.contains($0) }
      .map { members[$0] }.filter { $0.database?.isWhole == true && !$0.hasLostDatabase }
      .max { ($0.database?.revision ?? 0) < ($1.database?.revision ?? 0) }
  }
}

extension SourceReader {
  /// Returns the keys that have some hashes; a digest has only the hashes.
  ///
  /// - Throws: `FileError` if a file can no longer be read.
  func names(ofKeys hashes: Set<UInt64>) throws -> [[UInt8]] {
    let names =
      report?.origin?.isConnected == false
      ? [:] : try SourceLookup(RelatedSources(self, [])).keys(hashes)
    return hashes.map { names[$0] ?? Self.name(ofHash: $0) }
  }

  /// Returns the keys that differ only because one database has not yet applied shared entries.
  fileprivate func keysAppliedByOne(of other: SourceReader) throws -> Set<UInt64> {
    let both = [self, other].ordered { $0.consistentIndex ?? 0 < $1.consistentIndex ?? 0 }
    guard let first = both[0].consistentIndex else { return [] }
    let (behind, ahead) = (try both[0].log(), try both[1].log())
    let shared = behind.entries.drop { $0.index <= first }.prefix { entry in
      ahead.entry(at: entry.index).map { $0.term == entry.term && $0.hash == entry.hash } == true
    }
    guard let last = shared.last?.index, shared.first?.index == first + 1,
      ahead.committed.contains(first + 1)
    else { return [] }
    let pending = behind.writes.filter { $0.index > first && $0.index <= last }
    // After the fork, a key can still come out otherwise.
    let later = (behind.writes + ahead.writes).filter { $0.index > last }
    return try both[0].keys(inWideDeletionsAt: Set(pending.map(\.index)))
      .union(pending.map(\.content.key)).subtracting(later.map(\.content.key))
  }

  /// Returns the rows that differ in `other`, or are missing there although not compacted.
  fileprivate func rows(differingFrom other: SourceReader) throws -> [HashedRow] {
    let (theirs, last) = (try other.rows(), try other.revision())
    let live = Set(try liveRows(at: .max).all.map(\.revision))
    return try rows().rows.filter { row in
      guard row.isReached, row.sum.main <= last else { return false }
      let copies = theirs.copies(at: row.revision).filter(\.isReached)
      guard copies.isEmpty else { return !copies.contains { $0.isSame(as: row) } }
      // Compaction keeps the latest row of a live key, so `other` must have that row.
      return try row.sum.main > other.compactRevision
        || live.contains(row.revision) && other.compactRevision <= revision()
    }
  }
}
