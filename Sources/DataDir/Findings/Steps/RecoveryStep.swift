package import ByteCoding
internal import DataDirReading

/// A command of a recovery, with what it does and what it loses.
package struct RecoveryStep: Equatable, Sendable {
  /// What the operator must know besides the purpose.
  package enum Hint: Equatable, Sendable {
    /// No client URL is known, so the command has a placeholder.
    case replaceEndpoint
    /// Clients need certificates.
    case addCertificates
    /// No later step of these starts the server again.
    case thenStart
    /// The data directory of the member was not named.
    case useOwnDirectory
    /// Nothing shows that the directory is that of the member.
    case checkOwner
    /// What keeps the data instead, if the cluster is gone.
    case ifAlone(ShellCommand)
    /// An alternative for a removed member: restore its keys into a new cluster.
    case orRestore(ShellCommand)
    /// The directory has no log, and nothing tells whether the server keeps it elsewhere.
    case unlessLogIsElsewhere
    /// The command logs in as `root`, and has no password.
    case setPassword
    /// The start command would use etcd's default client URLs.
    case addClientURLs
    /// The revision may go back.
    case restartClients
    /// Why no command changes the flags in the deployment.
    case flagsByHand(reason: String)
    /// The deployment has `--force-new-cluster`, and no command can take that away.
    case endForceByHand
    /// The flags that are taken out of the deployment.
    case removesFlags([String])
    /// The deployment does not show what stops and starts the member.
    case nameSupervisor
    /// No backup was named, and one may have what is lost.
    case nameBackups
    /// The database and the WAL have different histories, and the repair keeps one of them.
    case chooseHistory(kept: HistoryPart)
    /// The same choice, for a database that etcd has made from the WAL of a restore alone.
    case chooseRestoredData(kept: HistoryPart)
    /// They may have different histories, but nothing proves it.
    case mayChooseHistory
    /// The member has no rows, and nothing proves that a named backup belongs to its WAL.
    case vouchForBackup
    /// The member seems to be alone, but the entries that add others may be lost.
    case unlessOthersJoined
    /// The disk is too full for the new files.
    case needsRoom
    /// The other members must start later, or they could elect a leader that lacks the last entries.
    case othersStartLater(newest: String)

    /// Whether it names another way, which the text form shows on a line of its own.
    fileprivate var isChoice: Bool {
      switch self {
      case .nameBackups, .needsRoom, .chooseHistory,
        .chooseRestoredData, .mayChooseHistory,
        .vouchForBackup, .unlessOthersJoined:
        true
      case _: false
      }
    }
  }

  /// A command of another host.
  package struct Sent: Equatable, Sendable {
    /// A path such as `ssh://HOST/DIR`.
    package let path: String
    /// The command as it is typed on that host.
    package let command: ShellCommand

    /// Creates it.
    package init(_ command: ShellCommand, to path: String) {
      (self.command, self.path) = (command, path)
    }
  }

  /// The command, with the paths, names and ids of the directory.
  package var command: ShellCommand
  /// What it does.
  package var purpose: Purpose
  /// What else to know.
  package var hints: [Hint]
  /// What is lost by running it.
  package var losses: [DataLoss]
  /// The data directory that it changes, or on which it starts a server; nil for none.
  package var directory: String?
  /// The host of that directory, as its path or the member's peer URL has it; nil if unknown.
  package var host: String?
  /// The data directory on whose host it runs, if it has no ``directory``; nil for this host.
  package var runsBeside: String?
  /// The path whose host runs it, and the command as it is typed there; nil if it runs here.
  package var sent: Sent?
  /// The flags that a server needs for this start, whatever else starts it.
  package var flags: [String: String] = [:]

  /// Creates a step.
  package init(
    _ command: ShellCommand,
    _ purpose: Purpose,
    hints: [Hint] = [],
    loses losses: [DataLoss] = []
  ) {
    self.command = command
    self.purpose = purpose
    self.hints = hints
    self.losses = losses
  }

  /// Returns the step as one that concerns a data directory.
  package func on(_ directory: String?) -> RecoveryStep {
    var step = self
    step.directory = directory
    return step
  }

  /// Returns the step as one that runs on the host of a data directory, and does not change that.
  package func beside(_ directory: String?) -> RecoveryStep {
    var step = self
    step.runsBeside = directory
    return step
  }

  /// Whether its command ends with 1 if it succeeds.
  package var exitsWithOne: Bool { isRepair || purpose == .dropAbsentVoters }

  /// Whether the step is `assay repair`.
  package var isRepair: Bool { if case .repair = purpose { true } else { false } }
  /// Whether the command names a key of the database.
  package var namesKey: Bool { if case .deleteKey = purpose { true } else { false } }
}

extension RecoveryStep {
  /// The purpose and the hints.
  package var purposeText: String { ([purpose.text + hintText] + choices).joined(separator: ". ") }

  private var hintText: String { hints.filter { !$0.isChoice }.map(\.text).joined() }
  private var choices: [String] { hints.filter(\.isChoice).map(\.text) }

  /// The losses as the object of "loses"; nil if there are none.
  package var lossText: String? {
    let texts = losses.map { $0.clause + $0.keyNote }
    return texts.isEmpty ? nil : texts.joined(separator: ", and ")
  }

  /// The command as a plan has it: a server goes to the background, so that later steps can run.
  package var pastedText: String {
    switch purpose {
    case .startMember(let name), .startNewMember(let name):
      "nohup \(command.text) >>\(shellWord(name.replacing("/", with: "_") + ".log")) 2>&1 &"
    case _: command.text
    }
  }

  /// Returns the purpose as a comment of the shell, and the command.
  ///
  /// A plan lists the losses above all its steps.
  func lines(_ form: ReportForm, label: String, isLast: Bool) -> [String] {
    let onFailure =
      exitsWithOne
      ? " || test $? = 1" : purpose.mayFail ? " || true" : command.isList ? " || exit" : ""
    let status = exitsWithOne && isLast ? " (status 1 means success)" : ""
    return form.wrap(label + purpose.text + status + hintText, after: "  # ", then: "  # ")
      + choices.flatMap { form.wrap($0, after: "  # ", then: "  #   ") }
      + ["  " + pastedText + (isLast ? "" : onFailure)]
  }

}

extension RecoveryStep.Hint {
  /// Whether the command is not complete, or no command does all that the step needs.
  var needsOperator: Bool {
    switch self {
    case .replaceEndpoint, .useOwnDirectory, .flagsByHand, .endForceByHand, .needsRoom: true
    case _: false
    }
  }

  /// The hint as a sentence, if it bears on whether to follow the plan at all; otherwise nil.
  var caution: String? {
    switch self {
    case .unlessLogIsElsewhere, .checkOwner, .ifAlone, .orRestore:
      text.dropFirst(2).prefix(1).uppercased() + text.dropFirst(3)
    case _: isChoice ? text : nil
    }
  }
  /// The hint as it follows the purpose.
  package var text: String {
    switch self {
    case .replaceEndpoint: "; replace ENDPOINT by the client URL of one of them"
    case .addCertificates: " (add --cacert, --cert and --key)"
    case .setPassword: " (export ETCDCTL_PASSWORD first)"
    case .addClientURLs:
      ". No file shows its client URLs, so add --listen-client-urls and --advertise-client-urls"
    case .thenStart: "; then start etcd as before"
    case .useOwnDirectory:
      ". Its directory was not named: if its etcd has another --data-dir, use that in these steps"
    case .othersStartLater(let newest):
      ". Start no other member before that: the last entries are only in \(newest), and another "
        + "leader would drop them"
    case .checkOwner:
      ". No file shows which member had this directory: check that the name is right"
    case .ifAlone(let command): "; if the other members are lost, do this instead: \(command.text)"
    case .orRestore(let command): "; or, for a cluster with new ids: \(command.text)"
    case .unlessLogIsElsewhere:
      ". If etcd runs with --wal-dir, do none of this: verify again with that option, or with "
        + "--deployment"
    case .restartClients: "; afterwards restart the clients that keep a cache, such as API servers"
    case .flagsByHand(let reason):
      ". Give the flags of the last command to whatever starts etcd; no command does that here: "
        + reason
    case .endForceByHand:
      ". Then take --force-new-cluster out of the flags by hand, and only then start etcd"
    case .removesFlags(let names):
      ". It takes \(listed(names.map { "--" + $0 })) out of the flags, for a member that joins"
    case .nameBackups:
      "If you have a backup, name it after the directory: the loss may then be smaller"
    case .chooseHistory(kept: .database):
      "This plan acts as --keep database. That is right if etcd has run on a truncated WAL: etcd has "
        + "answered none of the writes that it skipped. If db was copied or restored from elsewhere, "
        + "or is damaged, --keep wal is right"
    case .chooseHistory(kept: .wal):
      "This plan acts as --keep wal. That is right if db was copied here by mistake. If etcd has run "
        + "on a truncated WAL, or db was restored on purpose, --keep database is right"
    case .chooseRestoredData(kept: .database):
      "This keeps only what etcd serves now. Accept that only if the backup that was restored is "
        + "lost: with it as a further path, a repair brings its keys back"
    case .chooseRestoredData(kept: .wal):
      "This applies the WAL to the backup again. Transactions that have compared with the empty "
        + "database can then come out otherwise; --keep database keeps what etcd serves now"
    case .mayChooseHistory:
      "If the database is a copy from another cluster or an abandoned history, this repair can mix "
        + "its keys with those of the WAL. Only then add --keep database or --keep wal"
    case .vouchForBackup:
      "Nothing proves that the WAL continues a backup. If you know that it does, name only that "
        + "backup and add --keep wal"
    case .unlessOthersJoined:
      "The files show no other voter. If the cluster has some, do not repair this member alone, or "
        + "it serves other data than they do: verify with their directories, or use `assay member "
        + "replace`"
    case .needsRoom:
      "The disk is full: first free the size of the database and 150 MB more, or write to another "
        + "disk with --output NEW instead of --in-place"
    case .nameSupervisor:
      ". Nothing is found that runs this file; if systemd does, name its unit with --unit"
    }
  }
}

/// Returns lines for a shell as a block that stops at its first failure, also when it is pasted.
///
/// The block is a subshell, so the operator's own shell stays open and keeps its options.
package func shellBlock(_ lines: [String], indent: String) -> [String] {
  [indent + "(set -e"] + lines + [indent + ")"]
}

extension [RecoveryStep] {

  /// Returns the number of one of several steps, and its host if they concern several directories.
  package func label(of position: Int) -> String {
    let number = count > 1 ? "\(position + 1). " : ""
    guard
      let directory = self[position].directory
        ?? self[position].runsBeside.flatMap({ $0.hasPrefix("ssh://") ? $0 : nil }),
      contains(where: { $0.directory ?? directory != directory })
    else { return number }
    let isSpread = Set(compactMap(\.host)).count > 1 && !directory.hasPrefix("ssh://")
    let host = self[position].host.flatMap { isSpread ? " (\(shown($0)))" : nil } ?? ""
    return number + "on the host of \(shown(directory))\(host): "
  }

}
