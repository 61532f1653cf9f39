package import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Findings
internal import SchemaFormat

/// Recoveries that need running members.
extension RecoveryFacts {
  /// Removes the member from its cluster and adds it again with an empty directory.
  package var replaceMember: [RecoveryStep]? {
    guard isReplaceable, let owner else { return nil }
    guard let addition = addWithEmptyDirectory(owner) else { return nil }
    let removal = controlOfOthers.adding(["member", "remove", owner.idText])
    let hints = hintsForOthers + [goOnAlone].compactMap { $0.map(RecoveryStep.Hint.ifAlone) }
    return [RecoveryStep(removal, .removeThisMember, hints: hints)] + addition
  }

  /// Plans to make the member the only one of its cluster; nil without a data directory.
  package var goOnAlone: ShellCommand? {
    root.map { ShellCommand(["assay", "repair", $0, "--alone"]).adding(parts.layout.logOption) }
  }

  /// Adds a member again that the cluster removed; its id cannot be used again.
  var addAgain: [RecoveryStep]? {
    guard let owner = parts.removedOwner, !members.isEmpty else { return nil }
    return addWithEmptyDirectory(owner)
  }

  /// Adds a member to the cluster and starts it with an empty directory.
  private func addWithEmptyDirectory(_ owner: MemberRecord) -> [RecoveryStep]? {
    guard let root else { return nil }
    let own = completed(owner)
    let others = members.filter { $0.id != own.id }
    let commands = MemberCommands(
      member: own,
      cluster: (others + [own]).ordered { $0.id < $1.id },
      directory: root
    )
    let isRemoved = others.count == members.count
    let urls = (own.peerURLs ?? []).joined(separator: ",")
    var aside = RecoveryStep.setAside(
      parts.layout,
      isRemoved ? .setRemovedAside : .setAside(member: nil)
    )
    if isRemoved { aside.hints = [goOnAlone].compactMap { $0.map(RecoveryStep.Hint.ifAlone) } }
    if isRemoved, isDatabaseSound {
      aside.hints.append(.orRestore(ShellCommand.restore(root, to: root + ".restored")))
    }
    return [
      aside,
      RecoveryStep(
        controlOfOthers.adding(["member", "add", own.name, "--peer-urls=" + urls]),
        .addThisMember,
        hints: (isRemoved ? hintsForOthers : []) + [.repeatUntilHealthy]
      ),
    ] + commands.join(.startThisMember, isSetAside: true)
  }

  /// `etcdctl` for the other members.
  ///
  /// Up to 3.5, only the log and the snapshot files have the client URLs, and they may be damaged.
  private var controlOfOthers: ShellCommand {
    reachableOthers.isEmpty ? control(at: ["ENDPOINT"]) : control(reachableOthers)
  }

  /// What the operator must add to that command.
  private var hintsForOthers: [RecoveryStep.Hint] {
    (reachableOthers.isEmpty ? [.replaceEndpoint] : []) + certificateHints
  }

  /// Makes the owner of a copy the only member of its cluster.
  var startCopy: [RecoveryStep]? {
    guard let root else { return nil }
    return [RecoveryStep(["etcd", "--data-dir", root, "--force-new-cluster"], .startCopy)]
  }

  /// Removes the voters that never started, if no other voter can have a write that this one lacks.
  var dropAbsentVoters: [RecoveryStep]? {
    let started = members.filter { !$0.isLearner && !parts.absentVoters.contains($0) }
    guard let goOnAlone, isLogSound, let owner, started == [owner] else { return nil }
    return [RecoveryStep(goOnAlone.adding(["--in-place"]), .dropAbsentVoters)]
  }

  /// Makes a new cluster from the database of a copy, because a start with its log would drop
  /// writes.
  var restoreCopy: [RecoveryStep]? {
    guard parts.isCopy, isDatabaseSound, let root, let backend = parts.backend,
      let database = parts.layout.database?.path
    else { return nil }
    let command = ShellCommand.restore(database, to: root + ".restored")
    return [RecoveryStep(command, .restoreCopy(revision: backend.revision))]
  }

  /// Frees space in a cluster that refuses writes because its quota is exceeded.
  var makeSpace: [RecoveryStep]? {
    guard let backend = parts.backend else { return nil }
    let one = control(owner.map { [$0] } ?? [])
    var steps: [RecoveryStep] = []
    if backend.revision > backend.finishedCompactRevision ?? 0 {
      steps.append(
        RecoveryStep(
          one.adding(["compact", "\(backend.revision)"]),
          .compact,
          hints: certificateHints,
          loses: .history(before: backend.revision)
        )
      )
    }
    return steps + [
      RecoveryStep(control(members).adding(["defrag"]), .defragmentCluster),
      RecoveryStep(one.adding(["alarm", "disarm"]), .disarm),
    ]
  }
}
