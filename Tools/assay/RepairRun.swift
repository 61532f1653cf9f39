internal import AssayKit
internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import DataDirWriting
internal import Deployments
internal import Findings
internal import RemoteFiles
internal import SystemIO
internal import Unpacking

extension Option {
  /// `--accept-loss` of the verbs that repair.
  static let acceptRepairLoss = Option.flag("accept-loss", "write it although data may be lost")
  /// `--no-bump` of the verbs that go back to an earlier state.
  static let noBump = Option.flag(
    "no-bump",
    "keep the revision, although clients may have seen later ones"
  )
  /// `--consistent` of the verbs that repair.
  static let consistent = Option.flag("consistent", "keep only a state that the cluster really had")
  /// `-v` of these verbs.
  static let clauses = Option.flag("verbose", shorthand: "v", "also list the clauses of the proof")
}

/// Shows a planned repair, and carries it out if the command line asks for that.
struct RepairRun {
  private let repair: PlannedRepair
  /// The command without the options that write.
  private let command: ShellCommand
  private let target: String?
  private let isInPlace: Bool
  private let acceptsLoss: Bool
  private let isJSON: Bool
  private let isVerbose: Bool
  private let output: Output
  init(
    _ repair: PlannedRepair,
    _ command: ShellCommand,
    target: String?,
    isInPlace: Bool,
    _ arguments: ParsedArguments,
    _ output: Output
  ) {
    (self.repair, self.target, self.isInPlace, self.output) = (repair, target, isInPlace, output)
    self.command = command.adding(arguments.text(.logDirectory).map { ["--wal-dir", $0] } ?? [])
    (acceptsLoss, isJSON) = (arguments.has(.acceptRepairLoss), arguments.writeOut == .json)
    isVerbose = arguments.has(.clauses)
  }

  /// Runs it; `hasFinished` tells whether this run has finished an interrupted one.
  func run(hasFinished: Bool) throws -> ExitStatus {
    for source in repair.plan.sources {
      guard let reason = source.reason else { continue }
      output.remark("\(shown(source.path)): \(source.isUsed ? "" : "not used: ")\(reason)")
    }
    let isCarriedOut = repair.outcome == .possible && acceptsLoss && (isInPlace || target != nil)
    for line in isCarriedOut ? repair.resultLines : repair.lines { tell(line) }
    if isVerbose { repair.clauseLines.forEach(tell) }
    // The plan is shown before the long work begins.
    output.flush()
    let written = try carryOut()
    if isJSON {
      output.json { writer in
        writer.beginObject()
        repair.writeFields(to: &writer)
        writer.field("written", written)
        writer.endObject()
      }
    }
    if repair.outcome == .sound { return hasFinished ? .repaired : .clean }
    return written == nil ? .errorsFound : .repaired
  }

  private func tell(_ line: String) { if !isJSON { output.line(line) } }

  /// Returns the path that was written; nil for none.
  private func carryOut() throws -> String? {
    guard repair.outcome == .possible else { return nil }
    if repair.plan.mustMatchOthers {
      tell("do the same to all members before you start one, or they do not find each other")
    }
    let isOwnDirectory = repair.plan.report.kind == .dataDir && RemotePath(repair.plan.path) == nil
    // Suggest `--in-place` where that is possible, as `verify` does.
    let offersInPlace =
      target == nil && !isInPlace && isOwnDirectory && !userFiles.isUnpacked(repair.plan.path)
    if offersInPlace {
      repair.quorumLines.forEach(tell)
      tell("--in-place keeps the old files; --output NEW instead writes a repaired copy")
    }
    let copying = command.adding(
      isInPlace || offersInPlace ? ["--in-place"] : ["--output", target ?? "NEW"]
    )
    guard !repair.losesData || acceptsLoss else {
      tell("nothing was written; to accept the loss: \(copying.text) --accept-loss")
      return nil
    }
    if let target {
      try repair.write(to: target, acceptsLoss: true)
      let restore = ShellCommand.restore(target, to: "DIR").adding(["--accept-loss"])
      let use =
        repair.plan.report.kind == .dataDir
        ? (RemotePath(repair.plan.path).map { "copy it to \(shown($0.host)) with its owner, and " }
          ?? "") + "start etcd with it in place of \(shown(repair.plan.path))"
        : "make a member of it: \(restore.text)"
      tell("wrote \(shown(target)), synced and verified; \(use)")
      if repair.plan.report.kind == .dataDir { clientLines.forEach(tell) }
      repair.plan.report.parts?.layout.logAdvice(forCopy: target).forEach(tell)
    } else if isInPlace {
      try repairInPlace()
    } else {
      tell(
        "nothing was written; to carry it out: \(copying.text)"
          + (repair.losesData ? " --accept-loss" : "")
      )
      return nil
    }
    if repair.losesData,
      repair.plan.report.findings.contains(where: { $0.problem == .behindDigest })
    {
      tell("write a new digest under another name: the old one goes on showing the lost writes")
    }
    return target ?? repair.plan.path
  }

  private func repairInPlace() throws {
    let member = try repair.replaceMember(acceptsLoss: true)
    try output.removeTombstone(in: repair.plan.path)
    let after = clientLines + repair.quorumLines + member.lines

    for line in ["repaired in place, synced and verified; \(startAdvice)"] + after { tell(line) }
  }

  /// Says whether the disk has room for a start; the repair is done, so a failure here is no error.
  private var startAdvice: String {
    do {
      let log = repair.plan.report.parts?.layout.outerLogPath
      let layout = try DataDirLayout(repair.plan.path, walDirectory: log, on: userFiles)
      return try SpaceShortage(layout, on: userFiles).map {
        "\($0.advice) before you start etcd, or it stops with \"no space left on device\""
      } ?? "start etcd as before"
    } catch {
      return "check the free space, which cannot be read (\(error)), and start etcd as before"
    }
  }

  /// The advice for clients that may have seen writes which the repair loses; otherwise empty.
  private var clientLines: [String] {
    repair.losesData ? ["then restart the clients that keep a cache, such as API servers"] : []
  }
}

extension DataDirLayout {
  /// Says how to start a copy of a member that runs with `--wal-dir`; empty for any other.
  func logAdvice(forCopy target: String) -> [String] {
    guard kind == .dataDir, let old = outerLogPath else { return [] }
    return [
      "also put \(shown(target + "/member/wal")) in place of \(shown(old)), or start etcd without "
        + "--wal-dir: the copy needs its own WAL"
    ]
  }
}

extension Output {
  /// Removes the file for which k3s or RKE2 would discard the new files of a data directory.
  func removeTombstone(in path: String) throws {
    guard let product = RancherProduct(owning: path),
      let file = product.keeping(path, on: userFiles)?.allWords.last
    else { return }
    try userFiles.remove(file)
    try userFiles.syncDirectory(path)
    remark("removed \(shown(file)), for which \(product.title) would set the directory aside")
  }

  /// Finishes the exchange that a killed run has left in a data directory.
  ///
  /// - Returns: Where everything is; nil if `member` has the files that it had before that run.
  @discardableResult
  func finishExchange(in path: String) throws -> ReplacedMember? {
    guard RemotePath(path) == nil, !userFiles.isUnpacked(path),
      try PendingExchange(in: path, on: userFiles) != nil
    else { return nil }
    guard let replaced = try PendingExchange.finish(in: path, on: userFiles) else {
      remark(
        "\(shown(path)): an interrupted run had not changed `member` yet; its new files are deleted"
      )
      return nil
    }
    remark(
      "\(shown(path)): finished the exchange of an interrupted run; `member` has its new files"
    )
    replaced.lines.forEach(remark)
    return replaced
  }
}

extension ReplacedMember {
  /// Where the old files are, and the command that puts them back.
  var lines: [String] {
    let links = linkedPaths.map { "a symbolic link now leads to \(shown($0)), on the same disk" }
    let kept =
      isOldKept
      ? "the old files stay; delete them once you have a new backup. To undo this, and all later "
        + "writes, stop etcd and run:"
      : "the old files stay, but there was no room for a copy of the database; to put them back"
        + " before etcd has started:"
    let undo = [member, log].compactMap { $0 }.map { part in
      // Without `test -d`, a second run would move `member` away, and etcd would start empty.
      ShellCommand(["test", "-d", part.oldPath])
        .followed(by: .and, ["mv", "-T", part.path, part.undonePath])
        .followed(by: .and, ["mv", "-T", part.oldPath, part.path]).text
    }
    return links + [kept] + undo
  }
}
