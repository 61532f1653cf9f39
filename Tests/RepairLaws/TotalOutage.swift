internal import Environment
internal import MemberDriver
package import PropertyTesting
internal import SchemaFormat
internal import SystemIO

/// A cluster of three on disk, in which every member is rolled back or damaged.
///
/// Often no member has every write. A recovery must then answer for those that some file shows as
/// committed: by a commit index, a consistent index, a snapshot file or a row.
package struct TotalOutage: ClusterOutage {
  /// The three members.
  package let names = ["m1", "m2", "m3"]
  /// Some of the backups.
  package let backups: [String]
  /// Empty, because every member is damaged or rolled back.
  package let undamaged: [String] = []
  /// Nil, because no member is known to have every write.
  package let complete: String? = nil
  /// False, because no undamaged quorum is left.
  package let hasMajority = false
  /// The states that have every write which a file shows as committed.
  private var allowed: [Ledger.Write]
  /// The states that have every commit of a WAL from entry 1, up to its first damage.
  private let replayable: [Ledger.Write]
  private let folder: String
  private let choices: Choices

  /// Draws the files, and writes them into a new folder.
  package init(in folder: String, _ choices: Choices) throws {
    let traffic: Traffic = choices.element(of: [.plain, .varied])
    let past: LivedCluster.Past = choices.element(of: [.nothing, .nothing, .thirdLags])
    let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: past)
    var files = DamagedFiles(cluster, choices)
    for member in names { Self.damage(member, in: &files, choices) }
    for path in [folder, ThisProcess.environment("ASSAY_KEEP")] { try path.map(files.write) }

    let traces = try names.map { try Traces(cluster, files, of: $0) }
    let index = traces.map(\.committedIndex).max() ?? 0
    let revision = traces.map(\.lastRevision).max() ?? 0
    // With no row and no entry left, there is nothing to recover.
    if revision == 0, traces.allSatisfy(\.entries.isEmpty) { try choices.discard() }
    choices.note("the files show entry \(index) and revision \(revision)")
    let ledger = cluster.ledger
    let named = cluster.sources.filter { $0.path.hasSuffix(".db") && choices.chance(1, in: 4) }
    backups = named.map(\.path)
    let logged = traces.filter { $0.firstIndex == 1 }.map { min($0.wholeIndex, $0.committedIndex) }
    replayable = Array(ledger.writes[ledger.count(upTo: logged.max() ?? 0)...])
    let count = named.map(\.count).reduce(ledger.count(upTo: index), max)
    allowed = ledger.writes[count...].filter { $0.revision >= revision }
    (self.folder, self.choices) = (folder, choices)
  }

  /// Allows any state that has all that a WAL leads to, because the plan names a loss.
  package mutating func acceptLoss() { allowed = replayable }

  /// Rolls a member back, so that it looks healthy, or damages several of its parts.
  private static func damage(_ member: String, in files: inout DamagedFiles, _ choices: Choices) {
    if choices.bool() { return files.rollBack(member) }
    let ofLog: [FileDamage] = [
      .removeLog, .removeLog, .rollBackLog, .cutLog, .dropRecords, .flipLog, .removeLastSegment,
    ]
    let ofDatabase: [FileDamage] = [.removeDatabase, .rollBackDatabase, .cutDatabase, .zeroPage]
    files.apply(choices.element(of: ofLog), to: member)
    if choices.chance(3, in: 4) { files.apply(choices.element(of: ofDatabase), to: member) }
    if choices.chance(1, in: 4) { files.apply(.removeSnapshots, to: member) }
  }

  /// Starts members, and compares each with the ledger.
  package func checkCluster(of started: [String]) throws {
    let served = try MemberGroup(3).serve(folder, starting: [started])
    for (name, state) in served { try check(state, of: name) }
  }

  /// Starts a single-member cluster on a directory, and compares it with the ledger.
  package func checkLoneMember(in name: String) throws {
    try check(try LedgerServer.lone.serve(directory: "\(folder)/\(name)"), of: name)
  }

  private func check(_ served: Ledger.State, of name: String) throws {
    let buckets = LedgerServer.lone.buckets.subtracting([.alarm, .members])
    let wrong = allowed.map { served.differences(from: $0.state, in: buckets, withRevisions: true) }
    try choices.hold(
      wrong.contains(where: \.isEmpty),
      "\(name) lacks writes that a file shows: \(wrong.first?.map(\.text) ?? [])"
    )
  }
}
