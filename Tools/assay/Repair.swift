internal import AssayKit
internal import ByteCoding
internal import ClusterState
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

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

      If that is not enough, a new database gets every row that can be read, and the lost ones
      from the log, from OTHER and from free pages. Sectors that the disk cannot read count as
      damage.

      PATH can also be a single database or a backup. The result is then a database without a
      checksum. `assay snap restore --accept-loss` and `etcdutl snapshot restore
      --skip-hash-check` make a new member of it.

      OTHER names directories of other members, and backups. All that is sound in them is used:
      they prove what a damaged log has held, and give rows or a whole database. A backup that
      reaches into the log loses nothing.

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
    options: [outputDirectory, inPlace, .acceptRepairLoss, peerURLs, .logDirectory, .writeOut],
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

private let path = Argument("PATH", "data directory of a stopped member, or a database")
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
  let isCopied = arguments.has(outputDirectory) || arguments.has(.logDirectory)
  if arguments.has(inPlace), isCopied {
    throw UsageError("--in-place cannot be used together with --output or --wal-dir")
  }
  let moved = try movedMembers(arguments)
  let repair = try Assay(userFiles, progress: output.progress).planRepair(
    of: arguments.one(path),
    using: arguments.all(others),
    walDirectory: arguments.text(.logDirectory),
    peerURLs: moved,
    scope: .everything
  )
  let isFile = repair.plan.report.kind != .dataDir
  if isFile, !moved.isEmpty { throw UsageError("--peer-urls changes only a data directory") }
  if isFile, arguments.has(inPlace) {
    throw UsageError("--in-place repairs only a data directory; use --output FILE")
  }
  if arguments.has(inPlace) { try remarkOnLink(in: repair.plan.path, output) }
  let command = ShellCommand(["assay", "repair", arguments.one(path)] + arguments.all(others))
    .adding(arguments.text(peerURLs).map { ["--peer-urls", $0] } ?? [])
  let target = arguments.text(outputDirectory)
  return try RepairRun(
    repair,
    command,
    target: target,
    isInPlace: arguments.has(inPlace),
    arguments,
    output
  ).run()
}

/// Says where a repair in place would write, if that is outside of the directory.
private func remarkOnLink(in directory: String, _ output: Output) throws {
  guard try userFiles.exists(directory + "/member") else { return }
  let real = try userFiles.realPath(directory + "/member")
  guard try real != userFiles.realPath(directory) + "/member" else { return }
  output.remark("member is a link, which stays; any repair is made in \(shown(real))")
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
