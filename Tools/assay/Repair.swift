internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import DataDirWriting
internal import SchemaFormat
internal import SystemIO

extension Command {
  /// `assay repair`: makes a directory on which etcd starts from a damaged one.
  static let repair = Command(
    "repair",
    "makes a directory on which etcd starts from a damaged one",
    discussion: """
      Verifies the data directory PATH and plans its repair: the steps, why the result can be
      trusted, and what is lost. Without --output nothing is written.

      With --output DIR it writes the repaired directory, which gets its name only when it is
      complete, synced and verified. PATH is only read, so it remains as a backup. The new
      directory has the same member and cluster ids, and belongs to the owner of PATH.

      --in-place exchanges `member` for a repaired one in one step, and keeps the old one beside
      it as `member.before-repair`. If the disk has no room for a copy of the database, and the
      database does not change, both have the same file until etcd writes to it.

      A torn write is cut off the log. A damaged database goes back to the state before its
      last commit, or is written anew from the log. If the log is damaged where the database
      has its entries already, a new log begins after them.

      If nothing else helps, it salvages: a new database gets every row that can be read. Where
      the database has gaps, old copies in free pages may fill them. The plan counts the rows
      that are certain and those that are only likely, and lists the revisions that are lost.

      PATH can also be a single database or a backup. The result is then a database without a
      checksum. `assay snap restore --accept-loss` and `etcdutl snapshot restore
      --skip-hash-check` make a new member of it.

      OTHER names directories of other members of the cluster. They prove what a damaged log
      has held, and can give their database.

      --peer-urls is for members whose hosts have moved, so that they do not find each other.
      Stop all members, repair each with the same --peer-urls, then start them. While a
      majority runs, use `etcdctl member update` instead.

      If acknowledged writes may be lost, it says which, and writes only with --accept-loss.
      If a proof is missing, it says which one and what to do instead.

      Exits with 0 if there is nothing to repair, 1 if it was repaired, 4 if
      errors remain or nothing was written, and 8 if PATH cannot be read.
      """,
    arguments: [path, others],
    options: [outputDirectory, inPlace, acceptLoss, peerURLs, .logDirectory],
    examples: [
      Example("repair demo.etcd", "shows the plan"),
      Example("repair demo.etcd --output repaired.etcd", "carries it out on a copy"),
      Example("repair backup.db --output repaired.db", "repairs a backup"),
      Example(
        "repair demo.etcd --peer-urls m1=http://10.0.0.1:2380",
        "plans a new peer URL for a member whose host has moved"
      ),
    ],
    run: repairDirectory
  )
}

private let path = Argument("PATH", "data directory of a stopped member, or a database")
private let others = Argument(
  "OTHER",
  "data directories of other members, as proof",
  count: .any
)
private let outputDirectory = Option.text(
  "output",
  "DIR",
  "write the repaired directory or database here; must not exist"
)
private let inPlace = Option.flag(
  "in-place",
  "repair PATH itself, and keep the old member beside it"
)
private let acceptLoss = Option.flag("accept-loss", "write it although data may be lost")
private let peerURLs = Option.text(
  "peer-urls",
  "NAME=URL,...",
  "replace the peer URLs of these members, by name or id"
)

private func repairDirectory(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let isCopied = arguments.has(outputDirectory) || arguments.has(.logDirectory)
  if arguments.has(inPlace), isCopied {
    throw UsageError("--in-place cannot be used together with --output or --wal-dir")
  }
  let source = arguments.one(path)
  let moved = try movedMembers(arguments)
  let planner = RepairPlanner(DiskFileSystem(), runner: ThreadRunner(), progress: output.progress)
  let plan = try planner.plan(
    source,
    walDirectory: arguments.text(.logDirectory),
    others: arguments.all(others),
    peerURLs: moved
  )
  let isFile = plan.report.kind != .dataDir
  if isFile, !moved.isEmpty { throw UsageError("--peer-urls changes only a data directory") }
  if isFile, arguments.has(inPlace) {
    throw UsageError("--in-place repairs only a data directory; use --output FILE")
  }
  for path in plan.unusedPaths {
    output.remark(
      "\(path): proves nothing: it has errors, or is not another member of this cluster"
    )
  }
  switch plan.verdict {
  case .sound:
    output.line(
      isFile
        ? "nothing to repair: \(source) has no error"
        : "nothing to repair: etcd starts on \(source) and serves everything"
    )
    return .clean
  case .refused(let refusal):
    output.line("not repaired: \(refusal.reason)")
    output.line("instead: \(refusal.advice)")
    return .errorsFound
  case .repair(let steps, let promise):
    for (place, step) in steps.enumerated() {
      output.line("\(place + 1). \(step.action)")
      output.line("   because \(step.proof)")
      if let loss = step.loss { output.line("   LOSES \(loss)") }
    }
    output.line("result: \(promise.text)")
    return try carryOut(plan, arguments, output)
  }
}

/// Writes the repaired directory or file, if the arguments ask for it.
private func carryOut(
  _ plan: RepairPlan,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  let source = arguments.one(path)
  let paths = ([source] + arguments.all(others)).map(shellWord).joined(separator: " ")
  var command = "assay repair \(paths)"
  if let urls = arguments.text(peerURLs) { command += " --peer-urls \(shellWord(urls))" }
  if plan.mustMatchOthers {
    output.line("do the same to all members before you start one, or they do not find each other")
  }
  guard !plan.losesData || arguments.has(acceptLoss) else {
    output.line("nothing was written; to accept the loss: \(command) --output DIR --accept-loss")
    return .errorsFound
  }
  let disk = DiskFileSystem()
  let repair = Repair(plan, on: disk, runner: ThreadRunner(), progress: output.progress)
  if let target = arguments.text(outputDirectory) {
    try repair.write(to: target)
    let restore = "assay snap restore \(shellWord(target)) --accept-loss --data-dir DIR"
    let use =
      plan.report.kind != .dataDir
      ? "make a member of it: \(restore)"
      : "start etcd with it in place of \(source)"
    output.line("wrote \(target), synced and verified; \(use)")
  } else if arguments.has(inPlace) {
    let isKept = try repair.replaceMember(room: try disk.availableByteCount(at: source))
    output.line("repaired in place, synced and verified; start etcd as before")
    let member = shellWord(source + "/member")
    output.line(
      isKept
        ? "the old files stay; to put them back:"
        : "the old files stay, but there was no room for a copy of the database; to put them back"
          + " before etcd has started:"
    )
    output.line("mv \(member) \(member).repaired && mv \(member).before-repair \(member)")
  } else {
    output.line("nothing was written; to carry it out: \(command) --output DIR")
    return .errorsFound
  }
  return .repaired
}

/// Returns the members of `--peer-urls` with their new URLs.
private func movedMembers(_ arguments: ParsedArguments) throws(UsageError) -> [MemberRecord] {
  guard let list = arguments.text(peerURLs) else { return [] }
  do throws(InitialClusterError) {
    return try InitialCluster(parsing: list).members.sorted { $0.name < $1.name }
  } catch {
    throw UsageError("--peer-urls: \(error.message)")
  }
}

extension RepairPromise {
  /// What the repaired directory holds, in one line.
  fileprivate var text: String {
    var text = "revision \(revision)"
    if let hashKV { text += ", hash \(hashKV)" }
    if lastIndex > consistentIndex {
      let count = lastIndex - consistentIndex
      text +=
        "; etcd applies \(count == 1 ? "1 later entry" : "\(grouped(count)) later entries")"
        + " of the log when it starts"
    }
    return text
  }
}
