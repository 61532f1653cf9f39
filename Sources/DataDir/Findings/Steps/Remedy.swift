/// The kind of help that `assay verify` may offer for a problem.
///
/// It follows from the traits of the problem. What really helps depends on the files, so texts
/// without files name only this, and lead to `verify`.
package enum Remedy: Sendable {
  /// Nothing needs to be done.
  case nothing
  /// The data are intact, and the operator removes the cause.
  case removeCause
  /// A repair of the files, or else a new member.
  case repair
  /// A comparison with the other members, because the directory does not show what is right.
  case compare
  /// A choice between histories, which only the operator can make.
  case choose
  /// Commands of the system or of etcd's tools that lose nothing.
  case commands
  /// The deletion of one pair that no server needs.
  case deletePair
  /// A restore of the backup as it is.
  case restoreBackup

  /// What to do, as sentences.
  package var text: String {
    switch self {
    case .nothing: "Nothing needs to be done."
    case .removeCause:
      "The data are intact. Remove the cause; `assay verify` prints the commands if it knows any."
    case .repair:
      "Stop etcd and verify its directory. Name the other members and backups after DIR, if you "
        + "have them; on another host as ssh://HOST/DIR. `assay verify` offers a repair if the files allow one, or else the commands "
        + "that replace the member. `assay repair` shows that plan, and writes nothing yet."
    case .compare:
      "Stop etcd and verify its directory. Name the other members after DIR: only a comparison "
        + "shows what is right."
    case .choose:
      "Stop the members and verify their directories together: name them all after DIR. If they "
        + "hold different histories, `assay verify` lists the keys that only each has, and you "
        + "choose."
    case .commands: "`assay verify` prints the commands that help, with the paths of the directory."
    case .deletePair: "`assay verify` prints the commands that delete the pair, after a copy."
    case .restoreBackup:
      "Fetch the backup again, or take another one. If its pages are intact, `assay verify` "
        + "prints the commands that restore it as it is."
    }
  }

  /// Its class in reports.
  fileprivate var repairClass: RepairClass {
    switch self {
    case .nothing, .removeCause: .none
    case .commands, .deletePair: .safe
    case .repair, .compare, .restoreBackup: .proof
    case .choose: .never
    }
  }
}

/// What a repair may do about a problem.
package enum RepairClass: String, Sendable {
  /// Safe locally: no committed data can be lost.
  case safe
  /// Safe only with a proof from the log, from another member or from a backup.
  case proof
  /// Never automatic: the operator chooses which directories to keep.
  case never
  /// The files need no repair.
  case none
}

extension Problem {
  /// The help for it at its worst, because a directory can show that it matters more than usual.
  package var remedy: Remedy {
    let isDamage = severity > .notice && !traits.isDisjoint(with: [.spoilsDatabase, .spoilsLog])
    return remedy(at: isDamage ? .error : severity)
  }

  /// What a repair may do about it.
  package var repair: RepairClass { remedy.repairClass }

  /// Returns the help for a finding of a severity.
  package func remedy(at severity: Severity) -> Remedy {
    if traits.contains(.leavesDataIntact) { return .removeCause }
    if traits.contains(.hasOwnSteps), self != .unreadableSectors { return .commands }
    if [.backupUnsealed, .backupDigest, .backupSize].contains(self) { return .restoreBackup }
    if layer == .members, severity > .notice {
      return [.rowsDiffer, .revisionsDiffer].contains(self) ? .repair : .choose
    }
    // Every restore leaves the ConfState of its backup in the database, and etcd does not use it.
    if self == .confStateDiffers, severity == .notice { return .nothing }
    if severity == .error || traits.contains(.mendedAsWarning) { return .repair }
    if [.leaseRow, .termLeftover].contains(self) { return .deletePair }
    if [.unreachable, .copiedMember, .schemaFields].contains(self) { return .commands }
    return severity == .notice || traits.contains(.harmlessAsWarning) ? .nothing : .compare
  }
}

extension Finding {
  /// What a repair may do in this case.
  package var repair: RepairClass {
    let isSafe =
      !steps.isEmpty && steps.allSatisfy { $0.losses.isEmpty && !$0.purpose.tellsLossItself }
    return isSafe ? .safe : problem.remedy(at: severity).repairClass
  }

  /// What can be done if no command is known.
  package var repairText: String {
    if let refusal { return refusal }
    return switch problem.remedy(at: severity) {
    case .nothing: "nothing needs to be done"
    case .removeCause: "the files need none"
    case .commands, .deletePair: "possible without losing acknowledged writes"
    case .repair: "needs the whole directory, and perhaps another member or a backup"
    case .compare: "needs another member's WAL, or a backup"
    case .choose: "only you can choose which directories to keep"
    case .restoreBackup: "fetch the backup again, or take another one"
    }
  }
}
