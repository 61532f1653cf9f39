internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
internal import SchemaFormat

/// Compares the directories of several members after each was verified.
///
/// Only members of one cluster can be compared, so the cluster ids come first. Then it compares
/// logs, rows and other buckets, and ranks the directories for a recovery. It works on the
/// hashes of rows and entries, and reads files only to describe a difference.
package struct MemberComparer {
  let fileSystem: any FileSystem
  let progress: any ProgressSink

  /// Creates a comparer.
  package init(_ fileSystem: any FileSystem, progress: any ProgressSink = SilentProgress()) {
    (self.fileSystem, self.progress) = (fileSystem, progress)
  }

  /// Compares the directories and databases at several paths.
  ///
  /// - Parameter sources: The paths, each with the report of `verify`.
  /// - Returns: The comparison; nil if fewer than two paths have a database or a log.
  /// - Throws: `FileError` if a file can no longer be read.
  /// - Complexity: O(*n*) in the bytes of all logs and databases
  package func compare(_ sources: [SourceReader]) throws -> MembersReport? {
    let directories = sources.compactMap(\.report).filter { $0.kind == .dataDir }
    let versions = Set(directories.compactMap(\.facts.forecastVersion))
    var members = try sources.compactMap { try ComparedMember($0, beside: versions) }
    guard members.count > 1 else { return nil }
    let unrestored = members.filter(\.isFromBeforeRestore)
    for position in members.indices
    where try unrestored.contains(where: members[position].hasReceived) {
      (members[position].hasForeignDatabase, members[position].isFromBeforeRestore) = (true, true)
    }
    for position in members.indices where members[position].hasImpossibleIndex(beside: members) {
      members[position].hasForeignDatabase = true
    }
    // If any member is running, a digest that was saved to a file may be out of date.
    for position in members.indices where members.contains(where: \.isRunning) {
      members[position].isOutdated = members[position].reader.report?.origin?.isConnected == false
    }
    var state = Comparison(members)
    try state.readLogs()
    try state.compareLogs()
    state.report.electorate = Electorate(members, roster: state.grouping.roster)
    state.checkStandings()
    state.checkRestores()
    try state.checkQuorum()
    state.checkWipedMembers()
    state.checkElections()
    try state.checkRestoredDatabases()
    try state.setAsideAbandonedBackups()
    try compareRows(&state)
    state.checkRevisions()
    try state.checkDroppedWrites()
    try compareBuckets(&state)
    try state.compareHistories()
    try state.checkCutEntries()
    state.checkLogsAlone()
    try state.checkBackups()
    try state.checkForkedBackups()
    try state.checkRevisionAfterRestore()
    try state.findSalvagedIndexes()
    try state.rankSources()
    try addTimes(&state)
    state.report.usesV2 = try state.grouping.positions.contains { try members[$0].reader.usesV2() }
    try state.finish()
    return state.report
  }
}

extension MemberComparer {
  /// Adds the time in which the entries were written that a recovery would lose.
  private func addTimes(_ state: inout Comparison) throws(FileError) {
    let sources = state.report.sources
    let whole = state.grouping.positions.filter { state.faults[$0] == nil }
    guard sources.contains(where: { $0.isUsable && $0.lostEntryCount > 0 }),
      let newest = whole.max(by: { state.members[$0].lastEntry < state.members[$1].lastEntry }),
      let part = state.members[newest].parts.layout.wal, !state.members[newest].reader.isFar
    else { return }
    let last = state.members[newest].lastEntry.index
    let clock = try LeaseClock(
      at: [last] + sources.filter(\.isUsable).map(\.keptIndex),
      in: try WALDirectory(fileSystem: fileSystem, path: part.path),
      on: fileSystem,
      progress: progress
    )
    for position in sources.indices
    where sources[position].lostEntryCount > 0 && sources[position].hasIndexes {
      guard let end = clock.seconds[last], let start = clock.seconds[sources[position].keptIndex]
      else { continue }
      let (seconds, isTooLong) = end.subtractingReportingOverflow(start)
      if !isTooLong { state.report.sources[position].lostSeconds = seconds }
    }
  }
}

/// State of a running comparison.
struct Comparison {
  /// The directories.
  let members: [ComparedMember]
  /// The standing of each directory in the cluster.
  var grouping: ClusterGrouping
  /// The cluster's logs, by position.
  var logs: [Int: HashedLog] = [:]
  /// Why a directory must not be used although its own report may be clean, by position.
  var faults: [Int: String] = [:]
  /// Positions of the members that were restored or wiped while others kept their WAL.
  var replacedLogs: Set<Int> = []
  /// Index of the first entry that was never committed, by position.
  var tails: [Int: UInt64] = [:]
  /// Lower bound of the applied index of each damaged database, from its rows; by position.
  var salvagedIndexes: [Int: UInt64] = [:]
  /// Groups of directories that hold different histories; a directory counts in its last group.
  var rivals: [[Int]] = []
  /// Positions of the members that count as a separate history because their rows differ.
  var differingRows: Set<Int> = []
  /// Number of these groups that share the first group's history, but differ in a row.
  var disputedCopyCount = 0
  /// Keys that a directory with a fault has, and the cluster lacks or has otherwise, by position.
  var ownKeys: [Int: [[UInt8]]] = [:]
  /// The lowest revision so far at which rows differ.
  var firstRevision: Revision?
  /// The report so far.
  var report = MembersReport()

  var electorate: Electorate { report.electorate }

  /// Groups the directories by cluster.
  init(_ members: [ComparedMember]) {
    self.members = members
    grouping = ClusterGrouping(members)
    report.clusterID = grouping.clusterID.map { hexadecimal($0) }
  }

  /// Adds a finding about a directory.
  mutating func add(
    _ problem: Problem,
    _ position: Int,
    index: UInt64? = nil,
    revision: Place.Row? = nil,
    key: Place.Key? = nil,
    observed: String,
    expected: String,
    consequence: String? = nil
  ) {
    report.findings.append(
      Finding(
        problem,
        at: Place(file: members[position].path, index: index, revision: revision, key: key),
        observed: observed,
        expected: expected,
        consequence: consequence
      )
    )
  }

  /// Paths of some directories, such as `m1, m2 and m3`.
  func paths(_ positions: some Sequence<Int>) -> String {
    listed(positions.map { members[$0].path })
  }

  /// The highest committed index of all members.
  var committedIndex: UInt64 { committedIndex(of: grouping.positions) }

  /// The highest committed index that each running member must have.
  ///
  /// The commit index of a running member is ignored, because it grows while we read the members.
  /// If a quorum is running, stopped members are ignored too: they may have stopped just now.
  var committedIndexAtRest: UInt64 {
    let running = grouping.positions.filter { members[$0].isRunning }
    return running.count { grouping.standings[$0] == .voter } >= grouping.roster.quorumCount
      ? 0 : committedIndex(of: grouping.positions.filter { !running.contains($0) })
  }

  /// Returns whether a directory may have got an entry after it was read.
  func mayHaveGoneOn(_ position: Int, to index: UInt64) -> Bool {
    members[position].isOutdated || members[position].isRunning && index > committedIndexAtRest
  }

  private func committedIndex(of positions: [Int]) -> UInt64 {
    (positions.map { members[$0].committedIndex } + salvagedIndexes.values).max() ?? 0
  }

  /// Marks members that have no database, and whose log cannot give one.
  ///
  /// A server would start on such a log, and serve only what its entries make.
  mutating func checkLogsAlone() {
    let hasUnloggedRows = grouping.positions.contains { members[$0].hasUnloggedRows }
    for position in grouping.positions where faults[position] == nil {
      let member = members[position]
      guard member.isSound, member.database?.isUnused ?? true,
        hasUnloggedRows || member.log?.beginsWithoutDatabase == false
      else { continue }
      faults[position] = "no database, and its WAL cannot give one"
    }
  }

  /// The voter or learner whose place a directory has: by its id, or for a stranger by its URL.
  func seat(of position: Int) -> UInt64? {
    guard let id = members[position].identity?.nodeID else { return nil }
    guard case .foreign = grouping.standings[position] else {
      return grouping.standings[position].isMember ? id : nil
    }
    return successor(of: position)
  }

  /// The member that has the peer URL of a directory, and whose own directory is not named.
  func successor(of position: Int) -> UInt64? {
    guard let id = members[position].identity?.nodeID else { return nil }
    let urls = Set(ClusterRoster([members[position]]).member(id)?.peerURLs ?? [])
    return grouping.roster.members.first { member in
      !urls.isDisjoint(with: member.peerURLs ?? [])
        && !grouping.positions.contains { members[$0].identity?.nodeID == member.id }
    }?.id
  }

  /// Completes the report.
  ///
  /// - Throws: `FileError` if a database can no longer be read.
  mutating func finish() throws {
    report.roster = grouping.roster.members
    report.committedIndex = committedIndex
    report.committedIndexAtRest = committedIndexAtRest
    report.members = try members.indices.map { position in
      let member = members[position]
      let record = member.identity.flatMap { grouping.roster.member($0.nodeID) }
      return MembersReport.Member(
        path: member.path,
        standing: grouping.standings[position],
        memberID: member.identity.map { hexadecimal($0.nodeID) },
        name: record.flatMap { $0.name.isEmpty ? nil : $0.name },
        lastTerm: member.lastEntry.term,
        lastIndex: max(member.lastEntry.index, member.appliedIndex),
        salvagedIndex: salvagedIndexes[position],
        isFromBeforeRestore: member.isFromBeforeRestore,
        revision: member.database?.revision,
        lastRowRevision: isDirectoryWithoutID(position) ? try member.reader.lastRowRevision() : 0,
        source: report.sources.first { $0.position == position },
        seat: seat(of: position),
        isSound: member.isSound && faults[position] == nil,
        hasNewLog: replacedLogs.contains(position),
        isUnused: try member.isUnused(),
        ownKeys: ownKeys[position] ?? []
      )
    }
    report.findings = report.findings.ordered { $0.problem.id < $1.problem.id }
  }
}
