internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

extension Comparison {
  /// Reads the logs of the cluster.
  mutating func readLogs() throws(FileError) {
    for position in grouping.positions where members[position].log != nil {
      logs[position] = try members[position].reader.log()
    }
  }

  /// Groups the logs that agree, finds copies of a member, and writes the summary.
  ///
  /// A group of logs that agree is a history. The directories are described from that of the first
  /// one. That chooses nothing: only the operator can decide which history to keep.
  mutating func compareLogs() throws {
    let newestFirst = grouping.positions.ordered {
      let entries = (members[$0].lastEntry, members[$1].lastEntry)
      return entries.0 == entries.1 ? $0 < $1 : entries.0 > entries.1
    }
    var ways: [[Int]] = []
    for position in newestFirst {
      let fitting = try ways.indices.filter { way in
        try ways[way].allSatisfy { try conflict($0, position) == nil && fork($0, position) == nil }
      }
      // A member from before a fork cannot follow a branch that has removed it.
      let id = members[position].identity?.nodeID
      let own = fitting.first { members[ways[$0][0]].parts.members.contains { $0.id == id } }
      if let way = own ?? fitting.first {
        ways[way].append(position)
      } else {
        ways.append([position])
      }
    }
    guard let main = ways.firstIndex(where: { $0.contains(grouping.positions[0]) }) else { return }
    if ways.count > 1 {
      grouping.keep(ways[main].sorted(), of: members)
      rivals += ways
    }
    for (number, way) in ways.enumerated() where number != main {
      for position in way.sorted() { try reportOtherWay(position, than: ways[main]) }
    }
    findCopies(ways[main])
    summarize(ways[main], wayCount: ways.count)
  }

  private func agreement(_ one: Int, _ other: Int) -> LogAgreement {
    guard let own = logs[one], let others = logs[other] else { return .apart }
    return LogAgreement(members[one], own, members[other], others)
  }

  /// The first index where two logs have different entries although raft allows only one.
  private func conflict(_ one: Int, _ other: Int) throws -> UInt64? {
    let found = agreement(one, other)
    if case .conflict(let index) = found { return index }
    // The agreement is only about the entries that count, and not those before or behind damage.
    guard found == .apart || [one, other].contains(where: { members[$0].log?.soundPart != nil })
    else { return nil }
    return try LogEvidence.conflictingIndex(members[one].reader, members[other].reader)
  }

  /// Returns the revision at which the rows of two members fork, if their WALs do not overlap.
  ///
  /// If compactions have removed these rows, a backup may still have them.
  private func fork(_ one: Int, _ other: Int) throws -> Int64? {
    let both = [members[one], members[other]]
    guard agreement(one, other) == .apart,
      !both.contains(where: { $0.hasForeignDatabase || $0.reader.damage.contradictsLog })
    else { return nil }
    let pair = both.ordered { $0.lastEntry.index < $1.lastEntry.index }.map(\.reader)
    let backups = members.filter { $0.log == nil && $0.hasSoundDatabase }.map(\.reader)
    for source in [pair[1]] + backups {
      let relation = try SourceRelation(pair[0], source)
      guard relation.isFork, case .otherRow(let revision) = relation.evidence else { continue }
      guard source !== pair[1] else { return revision }
      let other = try SourceRelation(pair[1], source)
      if other.kind == .same, other.sharedRevision ?? 0 >= revision { return revision }
    }
    return nil
  }

  private mutating func summarize(_ positions: [Int], wayCount: Int) {
    guard grouping.positions.count > 1 || wayCount > 1 else { return }
    guard wayCount == 1 else {
      report.logMatching = "they differ: \(wayCount) histories"
      return
    }
    let ends = positions.map { members[$0].lastEntry.index }.sorted()
    var text = "the same up to entry \(ends[ends.count - 2])"
    if ends[0] < ends[ends.count - 2] {
      text += ", as far as each goes; the shortest ends at \(ends[0])"
    }
    for position in positions.dropFirst() {
      guard case .uncommittedTail(let index) = agreement(positions[0], position) else { continue }
      tails[position] = index
      text += "; \(members[position].path) has entries from \(index) on that were never committed"
    }
    report.logMatching = text
  }
}

// MARK: Copies

extension Comparison {
  /// Finds directories of a member for which there is a more up-to-date directory.
  private mutating func findCopies(_ positions: [Int]) {
    let newestFirst = positions.ordered { likelihood(of: $0) > likelihood(of: $1) }
      .ordered { members[$0].lastEntry > members[$1].lastEntry }
      .ordered {
        isDamagedOriginal($0, among: positions) && !isDamagedOriginal($1, among: positions)
      }
    for (rank, position) in newestFirst.enumerated() {
      let id = members[position].identity?.nodeID
      let other = newestFirst[..<rank].first { members[$0].identity?.nodeID == id }
      guard let other else { continue }
      let (own, newer) = (members[position], members[other])
      let isSame = own.lastEntry == newer.lastEntry && own.appliedIndex == newer.appliedIndex
      grouping.set(position, isSame ? .sameCopy(of: other) : .olderCopy(of: other))
      add(
        isSame ? .sameCopy : .olderCopy,
        position,
        observed: "member \(id.map { hexadecimal($0) } ?? "") up to entry \(own.lastEntry.index)",
        expected: isSame
          ? "only one directory of this member; \(newer.path) is the same"
          : "up to entry \(newer.lastEntry.index), as in \(newer.path)"
      )
      // etcd starts on `member`, and not on what was set aside beside it.
      if newer.lastEntry > own.lastEntry, newer.isSound, let root = own.parts.layout.rootPath,
        newer.parts.layout.path.hasPrefix(root + "/member.")
      {
        report.findings[report.findings.count - 1].severity = .error
        report.findings[report.findings.count - 1].consequence =
          "etcd starts on these files, and not on the newer ones that were set aside"
      }
    }
  }

  /// Whether a member is damaged, but has reached a higher index than all its copies.
  private func isDamagedOriginal(_ position: Int, among positions: [Int]) -> Bool {
    let own = members[position]
    return !own.isSound
      && positions.allSatisfy {
        $0 == position || members[$0].identity?.nodeID != own.identity?.nodeID
          || members[$0].reachedIndex < own.reachedIndex
      }
  }

  /// Ranks equal copies: the original is a data directory, whose path may have the member's name.
  private func likelihood(of position: Int) -> Int {
    let member = members[position]
    guard member.parts.layout.rootPath != nil else { return 0 }
    let name = member.identity.flatMap { grouping.roster.member($0.nodeID)?.name }
    return member.path.split { "/.:@".contains($0) }.contains { $0 == name?[...] } ? 2 : 1
  }
}

// MARK: Logs with another history

extension Comparison {
  /// Reports a member whose rows have another history, although no entry shows that.
  private mutating func reportFork(of position: Int, from main: [Int]) throws {
    guard let revision = try main.compactMap({ try fork($0, position) }).min() else { return }
    faults[position] = "its rows differ from revision \(revision) on"
    add(
      .rowsDiffer,
      position,
      revision: Place.Row(Revision(main: revision)),
      observed: "other writes than \(paths(main.sorted()))",
      expected: "one history"
    )
  }

  private mutating func reportOtherWay(_ position: Int, than main: [Int]) throws {
    let twin = main.first { members[$0].identity?.nodeID == members[position].identity?.nodeID }
    grouping.set(position, twin.map { .secondHistory(of: $0) } ?? .otherHistory)
    guard let other = try main.first(where: { try conflict($0, position) != nil }),
      let index = try conflict(other, position)
    else { return try reportFork(of: position, from: main) }
    faults[position] = "its WAL differs from entry \(index) on"
    let terms = try [members[position], members[other]].map { member in
      let term =
        try member.reader.log().term(at: index)
        ?? member.log?.snapshots.first { $0.snapshot.index == index }?.snapshot.term
      return term.map { "term \($0)" } ?? "an earlier term"
    }
    add(
      twin == nil ? .logsDiffer : .secondHistory,
      position,
      index: index,
      observed: "an entry of \(terms[0])",
      expected: "the one of \(terms[1]) that \(paths(main.sorted())) "
        + (main.count == 1 ? "has" : "have"),
      consequence: reason([position, other], at: index)
    )
  }

  /// Why the logs of two members differ; nil if neither shows the cause.
  private func reason(_ positions: [Int], at index: UInt64) -> String? {
    let both = positions.map { members[$0] }
    let forced = both.first { member in
      (member.log?.keptEntries ?? []).contains { entry in
        guard case .confChange(let change) = entry.payload else { return false }
        // `member remove` gives its change a request id, and `--force-new-cluster` does not.
        return entry.index >= index && change.type == .removeNode && change.id == 0
      }
    }
    let end = "continued alone; the two can never be joined again"
    if let forced {
      return "\(forced.path) removed the other members, as --force-new-cluster does, and \(end)"
    }
    // If both logs share entries after their restore, the restore did not cause the divergence.
    let restored = both.first { member in
      guard let log = member.log, let start = log.restorePoint else { return false }
      return both.contains { $0.log?.restorePoint == nil }
        || !log.keptEntries.contains { $0.index > start && $0.index < index }
    }
    return restored.map { "\($0.path) was restored from a backup and \(end)" }
  }
}

// MARK: Members that do not belong to the cluster

extension Comparison {
  /// Removed members with the peer URLs of missing voters; empty if the other voters have a quorum.
  private var removedInPlaceOfQuorum: [Int] {
    let positions = members.indices.filter { position in
      grouping.standings[position] == .removed && members[position].parts.layout.rootPath != nil
        && grouping.roster.voters.contains { $0.id == successor(of: position) }
    }
    let count = Set(positions.map(successor)).count
    return grouping.roster.voters.count - count < grouping.roster.quorumCount ? positions : []
  }

  /// Reports members of other clusters and those that were removed.
  mutating func checkStandings() {
    let takesQuorum = removedInPlaceOfQuorum
    for position in members.indices {
      let identity = members[position].identity
      let id = identity.map { hexadecimal($0.nodeID) } ?? ""
      switch grouping.standings[position] {
      case .foreign(let origin):
        add(
          .foreignCluster,
          position,
          observed: "cluster \(identity.map { hexadecimal($0.clusterID) } ?? "")\(origin.text)",
          expected: "cluster \(report.clusterID ?? "") of \(paths(grouping.positions))"
        )
      case .removed:
        // After `--force-new-cluster`, no entry of their own logs has removed the others.
        let isStale =
          electorate.votes(for: position, among: [], and: grouping.roster.removed) != nil
        if isStale { report.staleQuorum.append(position) }
        add(
          .removedMember,
          position,
          observed: "member \(id), which was removed",
          expected: "a member",
          consequence: isStale
            ? "it does not know that: with other removed members it can elect a leader, and serve "
              + "old data as a second cluster" : nil
        )
        if takesQuorum.contains(position) {
          report.findings[report.findings.count - 1].severity = .error
        }
      case .unknown:
        report.addUnproven(
          "whether member \(id) in \(members[position].path) belongs to the cluster:"
            + " the others do not know it"
        )
      case .voter, .learner, .database, .olderCopy, .sameCopy, .secondHistory, .otherHistory:
        continue
      }
    }
  }

  /// Reports a member that was restored while the others continued with the same ids.
  mutating func checkRestores() {
    let originals = grouping.positions.filter { position in
      members[position].log?.isWhole == true && members[position].log?.firstIndex == 1
        && members[position].log?.restorePoint == nil
    }
    guard let original = originals.first(where: { faults[$0] == nil }) else { return }
    for position in grouping.positions {
      guard let index = members[position].log?.restorePoint,
        members[position].lastEntry.index == index,
        members[original].lastEntry.index > index
      else { continue }
      faults[position] = "it was restored from a backup, and the others were not"
      replacedLogs.insert(position)
      add(
        .restoredAlone,
        position,
        index: index,
        observed: "a new WAL from the restore, up to entry \(index)",
        expected:
          "up to entry \(members[original].lastEntry.index), as in \(members[original].path)"
      )
    }
  }

  /// Reports committed entries and votes that are missing on a quorum.
  ///
  /// - Throws: `FileError` if a WAL can no longer be read.
  mutating func checkQuorum() throws {
    let voters = grouping.positions.filter { grouping.standings[$0] == .voter && faults[$0] == nil }
    let check = QuorumCheck(
      voters: voters.map { ($0, members[$0], lastIndex(of: $0)) },
      roster: grouping.roster
    )
    let quorum = "\(grouping.roster.quorumCount) of \(grouping.roster.voters.count) members"
    if let missing = check.missingCommit(mayHave: mayHaveGoneOn), let holder = missing.holders.first
    {
      let indexes = missing.indexes
      add(
        .commitOnMinority,
        holder,
        index: indexes.upperBound,
        observed: "committed entries \(indexes.lowerBound) to \(indexes.upperBound) only in"
          + " \(paths(missing.holders))",
        expected: "in the logs of \(quorum)",
        consequence: voters.count - missing.holders.count >= grouping.roster.quorumCount
          ? nil
          : "a member has lost entries that it had confirmed; the next leader sends them again"
      )
    }
    if members.contains(where: { $0.parts.wal != nil && $0.isRunning }) {
      report.addUnproven(
        "whether a quorum has every committed entry and vote: running members are read at different times"
      )
    } else if let missing = try check.missingVote() {
      let silent =
        missing.suspects.isEmpty
        ? "" : "; \(paths(missing.suspects)) cannot have voted in that term"
      add(
        .voteMissing,
        missing.suspects.first ?? voters[0],
        observed: "at most \(missing.voteCount) votes for a leader of term \(missing.term)",
        expected: "the votes of \(quorum)\(silent)"
      )
    }
  }
}

extension ForeignOrigin {
  /// The origin of the other cluster, as text after its id.
  fileprivate var text: String {
    switch self {
    case .otherToken:
      " with members at the same URLs: restored or created with another --initial-cluster-token"
    case .alone: " with only this member: restored or started without the others"
    case .otherMembers: ""
    }
  }
}
