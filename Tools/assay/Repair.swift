internal import AssayKit
internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import DataDirWriting
internal import Environment
internal import RemoteFiles
internal import Unpacking

extension Command {
  /// `assay repair`: makes a directory on which etcd starts from a damaged one.
  static let repair = Command(
    "repair",
    "makes a directory on which etcd starts from a damaged one",
    discussion: """
      Verifies the data directory PATH and plans its repair: the steps, why the result can be
      trusted, and what is lost. Without --output or --in-place nothing is written.

      With --output DIR it writes the repaired directory, which gets its name only when it is
      complete, synced and verified. PATH is only read, so it remains as a backup. The new
      directory has the same member and cluster ids, and belongs to the owner of PATH.

      --in-place exchanges `member` for a repaired one in one step, and keeps the old one beside
      it as `member.before-repair`; a WAL under --wal-dir likewise. If the disk has no room for
      a copy of the database, and the database does not change, both have the same file until
      etcd writes to it. If it is interrupted, run it again.

      A torn write is cut off the WAL. A damaged database goes back to the state before its
      last commit, or is written anew from the WAL. If the WAL is damaged where the database
      has its entries already, a new WAL begins after them.

      If that is not enough, a new database gets every row that can be read, and the lost ones
      from the WAL, from OTHER and from free pages. Sectors that the disk cannot read count as
      damage.

      PATH can also be a single database or a backup. The result is then a database without a
      checksum. `assay restore --accept-loss` and `etcdutl snapshot restore
      --skip-hash-check` make a new member of it.

      OTHER names directories of other members, backups, or folders of them. They prove what a
      damaged WAL has held, and give rows or a whole database.
      Each counts only as far as its rows and entries show that it is of the history
      of PATH. Any WAL of that history, or a segment from lost+found, fills the holes of its WAL.
      A file of `assay digest` shows which values have changed, and which writes are lost.
      Of a sound member at ssh://[USER@]HOST/PATH, only the rows that are needed are fetched.

      If acknowledged writes may be lost, the revision goes forward by a billion, so that clients
      with a cache notice; --no-bump keeps it. If the result that keeps the most data may mix
      times, the plan also shows the newest state that the cluster really had. --consistent
      writes that one.

      --keep is for a database that has another history than the WAL, as after a copy of `db`.
      The result has the keys of only that part, and the loss lists those of the other one.
      With --keep wal, name only backups that the WAL continues: the result begins with one.

      --alone is for the survivor of a lost quorum: it becomes the only member of its cluster,
      and starts with its usual flags. Then add new members one by one.

      --revision, --index and --before-delete take the only member of a cluster back to an
      earlier state, also from behind a compaction. The later writes are the loss.

      --peer-urls is for members whose hosts have moved, so that they do not find each other.
      Stop all members, repair each with the same --peer-urls, then start them. While a
      majority runs, use `etcdctl member update` instead.

      The result is compared with all sources. If anything is lost, changed or in doubt, it says
      which keys, and writes only with --accept-loss; -w json lists all of them.
      If a proof is missing, it says which one and what to do instead.

      Exits with 0 if there is nothing to repair, 1 if it was repaired, 4 if
      errors remain or nothing was written, and 8 if PATH cannot be read.
      """,
    arguments: [path, others],
    options: [
      outputDirectory, inPlace, .acceptRepairLoss, .noBump, .consistent, alone, keep, .clauses,
    ]
      + Option.moments
      + [peerURLs, .logDirectory, .deployment, .unit, .writeOut] + Option.hosts,
    examples: [
      Example("repair demo.etcd", "shows the plan"),
      Example("repair demo.etcd --output repaired.etcd", "carries it out on a copy"),
      Example("repair demo.etcd backup.db -w json", "the plan with a backup, as JSON for scripts"),
      Example("repair backup.db --output repaired.db", "repairs a backup"),
      Example(
        "repair demo.etcd --peer-urls m1=http://10.0.0.1:2380",
        "plans a new peer URL for a member whose host has moved"
      ),
    ],
    run: repairDirectory
  )
}

private let path = Argument(
  "PATH",
  "data directory of a stopped member, or a database",
  count: .optional
)
private let alone = Option.flag("alone", "make it the only member of its cluster")
private let keep = Option.choice("keep", ["database", "wal"], "keep only the history of this part")
private let others = Argument(
  "OTHER",
  "other members and backups, as further sources",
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
private let peerURLs = Option.text(
  "peer-urls",
  "NAME=URL,...",
  "replace the peer URLs of these members, by name or id"
)

private func repairDirectory(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  if arguments.has(inPlace) { try arguments.refuse([outputDirectory], with: "--in-place") }
  if arguments.has(.consistent) { try arguments.refuse(Option.moments, with: "--consistent") }
  let given = arguments.all(path) + arguments.all(others)
  var options = RepairOptions()
  (options.deployment, options.unit) = (arguments.text(.deployment), arguments.text(.unit))
  if given.isEmpty, options.deployment ?? options.unit == nil {
    throw UsageError("missing argument PATH")
  }
  (options.walDirectory, options.point) = (arguments.text(.logDirectory), try arguments.point())
  (options.goesOnAlone, options.isConsistent) = (arguments.has(alone), arguments.has(.consistent))
  options.keptHistory = arguments.text(keep).map { $0 == "wal" ? .wal : .database }
  options.peerURLs = try movedMembers(arguments)
  options.keepsRevision = arguments.has(.noBump)
  if arguments.has(inPlace), let place = given.first.flatMap(RemotePath.init),
    options.deployment ?? options.unit == nil
  {
    throw UsageError("another host is only read; run this on \(shown(place.host)), or use --output")
  }
  let assay = Assay(userFiles, progress: output.progress)
  var finished: ReplacedMember?
  if arguments.has(inPlace) {
    let member = try assay.member(
      among: given,
      walDirectory: options.walDirectory,
      arguments.deployment()
    )
    finished = try output.finishExchange(in: member.path)
    options.walDirectory = options.walDirectory ?? finished?.log?.path
  }

  let repair: PlannedRepair
  do throws(AssayError) {
    repair = try assay.planRepair(given, options: options)
  } catch {
    let ofMembers =
      error == .needsDirectory ? [peerURLs, alone, .consistent, keep] + Option.moments : []
    try arguments.refuse(ofMembers, with: "a single database")
    throw error
  }
  for remark in repair.remarks { output.remark(remark) }
  let isFile = repair.plan.report.kind != .dataDir
  if isFile, arguments.has(inPlace) {
    throw UsageError("--in-place repairs only a data directory; use --output FILE")
  }
  if arguments.has(inPlace) { try remarkOnLink(in: repair.plan.path, output) }
  let command = repair.plan.goal.command(for: given, in: nil)
  let target = arguments.text(outputDirectory)
  return try RepairRun(
    repair,
    command,
    target: target,
    isInPlace: arguments.has(inPlace),
    arguments,
    output
  ).run(hasFinished: finished != nil)
}

/// Says where a repair in place would write, if that is outside of the directory.
private func remarkOnLink(in directory: String, _ output: Output) throws {
  guard try userFiles.exists(directory + "/member") else { return }
  let real = try userFiles.realPath(directory + "/member")
  guard try real != userFiles.realPath(directory) + "/member" else { return }
  output.remark("member is a link, which stays; any repair is made in \(shown(real))")
}

/// Returns the text of `--peer-urls`, which must be understood.
private func movedMembers(_ arguments: ParsedArguments) throws(UsageError) -> String? {
  guard let list = arguments.text(peerURLs) else { return nil }
  do throws(InitialClusterError) {
    _ = try InitialCluster(parsing: list)
    return list
  } catch {
    throw UsageError("--peer-urls: \(error.message)")
  }
}
