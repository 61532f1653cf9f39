internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// The steps that give a member a new directory, and set its old one aside.
struct NewMember {
  /// The member.
  let member: MemberRecord
  /// All members that it is going to know.
  var cluster: [MemberRecord]
  /// Its old directory; nil if none was named.
  var old: DataDirLayout?
  /// What only the old directory has, as far as the named sources show.
  let losses: [DataLoss]
  /// Whether the old directory alone does not tell the member's name.
  var needsName = false
  /// Index of the last WAL entry in the old directory; nil if it may still change.
  var lastEntry: UInt64?

  private var name: String { member.shownName }
  private var directory: String { old.map { $0.rootPath ?? $0.path } ?? "\(name).etcd" }

  /// Its commands, in which members without a name have their id instead.
  private var commands: MemberCommands {
    func named(_ member: MemberRecord) -> MemberRecord {
      var member = member
      member.name = member.shownName
      return member
    }
    return MemberCommands(member: named(member), cluster: cluster.map(named), directory: directory)
  }

  /// Replaces it in a running cluster, or adds it again to one that has removed it.
  ///
  /// These steps need no deployment; ``Supervision`` shortens them if there is one.
  func replacing(_ control: Control, isRemoved: Bool = false) -> [RecoveryStep] {
    let command = ShellCommand(["assay", "member", "replace", directory])
      .adding(needsName ? ["--name", member.name] : [])
      .adding((old?.logOption ?? []) + control.options)
      .adding((losses.isEmpty ? [] : ["--accept-loss"]) + ["--no-start", "--yes"])
    let purpose: Purpose = isRemoved ? .addRemovedMember(name: name) : .replaceMember(name: name)
    return [RecoveryStep(command, purpose, hints: control.hints, loses: losses).on(directory)]
      + commands.join(.startNewMember(name: name), isSetAside: true, log: old?.logOption ?? [])
  }

  /// Removes it from a running cluster, in which it keeps another member from being added.
  func removing(_ control: Control) -> RecoveryStep {
    let command = control.command.adding(["member", "remove", member.idText])
    return RecoveryStep(command, .removeMember(name: name), hints: control.hints)
  }

  /// Starts it with an empty directory, if only one member is left and there is no quorum.
  ///
  /// With `--initial-cluster-state existing`, the member gets its old id from the running member,
  /// and then the data. This is safe only because no other member with a longer log is running.
  ///
  /// > Source: `server/etcdserver/server.go`, `NewServer`, no log and an existing cluster.
  var filling: [RecoveryStep] {
    var start = commands.join(
      .startEmptyMember(name: name),
      isSetAside: old != nil,
      log: old?.logOption ?? []
    )
    if old == nil { start[0].losses = losses }
    return setAside(.setAside(member: name)) + start
  }

  /// Writes it as a member of a new cluster.
  ///
  /// > Source: formats.md §4.4.
  func restoring(_ database: String, token: String, above revision: Int64) -> RecoveryStep {
    let command = commands.restore(database, replacing: old, token: token, above: revision)
    return RecoveryStep(command, .restoreMember(name: name), loses: losses)
      .on(old == nil ? nil : directory)
  }

  private func setAside(_ purpose: Purpose) -> [RecoveryStep] {
    old.map { [.setAside($0, endingAt: lastEntry, purpose, loses: losses)] } ?? []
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
