internal import Environment
internal import EtcdMember
internal import MemberDriver
package import PropertyTesting
internal import SchemaFormat
internal import SystemIO

/// A cluster of three on disk, in which at least one member has every write.
package struct PartialOutage: ClusterOutage {
  private static let names = ["m1", "m2", "m3"]

  /// The three members.
  package var names: [String] { Self.names }
  /// The members whose files are as the server has left them.
  package let undamaged: [String]
  /// A member that has every write.
  package let complete: String?
  /// Whether they are a quorum that can go on as it is.
  package let hasMajority: Bool
  private let ledger: Ledger
  private let folder: String
  private let choices: Choices

  /// Draws the files, and writes them into a new folder.
  ///
  /// If the cluster was restored, a member may have a database from before the restore.
  package init(in folder: String, _ choices: Choices, isRestored: Bool = false) throws {
    let past: LivedCluster.Past = choices.element(
      of: isRestored ? [.restored, .forked] : [.nothing, .thirdLags, .firstIsDeposed]
    )
    let traffic: Traffic = choices.element(of: [.plain, .varied])
    let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: past)
    let behind = past == .thirdLags ? "m3" : past == .firstIsDeposed ? "m1" : nil
    let complete = choices.element(of: Self.names.filter { $0 != behind })
    var (files, others) = (DamagedFiles(cluster, choices), Self.names.filter { $0 != complete })
    if choices.bool() { others = [choices.element(of: others)] }
    // Damage to one part alone nearly always has a simple repair.
    let ofLog = FileDamage.allCases.filter { !FileDamage.ofDatabase.contains($0) } + [.removeLog]
    var (mayLookOlder, hasOtherHistory) = (false, false)
    for member in others {
      if isRestored, choices.bool() {
        let backup = choices.element(of: ["origin.db"] + (past == .forked ? ["abandoned.db"] : []))
        files.replaceDatabase(of: member, by: backup)
        hasOtherHistory = hasOtherHistory || backup == "abandoned.db"
        continue
      }
      var plans = [[FileDamage.ofDatabase, ofLog], [FileDamage.allCases], [[.removeDatabase]]]
      if choices.bool() {
        files.rollBack(member)
        (mayLookOlder, plans) = (true, plans + [[], [[.cutLog]], [[.removeDatabase]]])
      }
      for kinds in choices.element(of: plans) {
        let damage = choices.element(of: kinds)
        files.apply(damage, to: member)
        mayLookOlder = mayLookOlder || damage != .removeLog && ofLog.contains(damage)
      }
    }
    // A WAL from entry 1 has every write without the database.
    if !isRestored,
      cluster.files.keys.contains(where: {
        $0.hasPrefix(complete) && $0.hasSuffix("0-0000000000000000.wal")
      }),
      choices.chance(1, in: 3)
    {
      files.apply(.removeDatabase, to: complete)
      others.append(complete)
    }
    for path in [folder, ThisProcess.environment("ASSAY_KEEP")] { try path.map(files.write) }
    undamaged = Self.names.filter { !others.contains($0) }
    // A lagging member and a truncated WAL together look like a rollback of the majority.
    // Only the operator chooses between histories.
    hasMajority =
      undamaged.count == 2 && !(mayLookOlder && undamaged.contains(behind ?? ""))
      && !hasOtherHistory
    (self.complete, ledger, self.folder, self.choices) = (complete, cluster.ledger, folder, choices)
  }

  /// Starts members, the complete one last, and compares each with the ledger.
  package func checkCluster(of started: [String]) throws {
    let waves = [started.filter { $0 != complete }, started.filter { $0 == complete }]
    for (name, state) in try MemberGroup(3).serve(folder, starting: waves) {
      // A member that catches up raises its own alarm when it applies a refused put.
      try check(state, of: name, without: .alarm)
    }
  }

  /// Starts a single-member cluster on a directory, and compares it with the ledger.
  package func checkLoneMember(in name: String) throws {
    let served = try LedgerServer.lone.serve(directory: "\(folder)/\(name)")
    try check(served, of: name, without: .members)
  }

  private func check(_ served: Ledger.State, of name: String, without bucket: EtcdBucket) throws {
    let buckets = LedgerServer.lone.buckets.subtracting([bucket])
    let wrong = served.differences(from: ledger.state, in: buckets, withRevisions: true)
    try choices.hold(wrong.isEmpty, "\(name) serves \(wrong.map(\.text)) wrongly")
  }
}
