internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The steps that give a member a new id and the data of a running cluster.
struct NewMember {
  /// The member.
  let member: MemberRecord
  /// All members that it is going to know.
  let cluster: [MemberRecord]
  /// Its data directory.
  let directory: String
  /// Its `--wal-dir` with the path; empty if it has none.
  let log: [String]
  /// What only the old directory has, as far as the named sources show.
  let losses: [DataLoss]
  /// Whether the directory tells which member it is.
  var isKnown = true
  /// Whether nothing shows that the directory is that of this member.
  var isAssumed = false

  /// Replaces it in a running cluster, or adds it again to one that has removed it.
  ///
  /// These steps need no deployment; ``Supervision`` shortens them if there is one.
  func replacing(_ control: Control, isRemoved: Bool = false) -> [RecoveryStep] {
    let name = member.shownName
    let urls = (member.peerURLs ?? []).joined(separator: ",")
    let command = ShellCommand(["assay", "member", "replace", directory])
      .adding(isKnown ? [] : ["--name", name] + (urls.isEmpty ? [] : ["--peer-urls", urls]))
      .adding(log + control.options)
      .adding((losses.isEmpty ? [] : ["--accept-loss"]) + ["--no-start", "--yes"])
    let purpose: Purpose = isRemoved ? .addRemovedMember(name: name) : .replaceMember(name: name)
    let hints = control.hints + (isAssumed ? [.checkOwner] : [])
    let promotion = RecoveryStep(command, .promoteMember(name: name), hints: control.hints).on(
      directory
    )
    return [RecoveryStep(command, purpose, hints: hints, loses: losses).on(directory)]
      + MemberCommands(member: member, cluster: cluster, directory: directory).join(log: log)
      + (member.isLearner ? [] : [promotion])
  }
}

/// The options with which `etcdctl` and `assay` reach some members.
struct Control {
  /// The options.
  var options: [String]
  /// What the operator must add to them.
  var hints: [RecoveryStep.Hint] = []

  /// `etcdctl` with them.
  var command: ShellCommand { ShellCommand(["etcdctl"] + options) }
}
