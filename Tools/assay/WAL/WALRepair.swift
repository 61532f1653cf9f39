internal import AssayKit
internal import ByteCoding
internal import DataDirRepair
internal import DataDirWriting
internal import Environment
internal import Findings
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay wal repair`: repairs a torn or truncated log.
  static let walRepair = Command(
    "repair",
    "repairs a torn or truncated WAL",
    discussion: """
      This is `assay repair`, limited to the WAL: the database stays as it is. A torn tail is
      cut off, and damaged segments that a snapshot covers are moved aside; the old segments
      are kept as NAME.broken. For a WAL that is truncated or damaged elsewhere, a new one
      begins after the last entry of the database. If that may lose writes, it says which, and
      writes only with --accept-loss.

      After a power cut, the torn tail is a write that no client was told had succeeded. If
      there was no power cut, acknowledged writes may be lost with it: first compare with
      another member, with `assay verify PATH OTHER`.

      Without --output or --in-place, it only says what it would do. With --output, it copies
      all of PATH to a new directory DIR, which gets this name only after it was written,
      synced and verified. Stop etcd first: nothing is written while etcd has the database
      locked.

      If any error would remain, nothing is written: the report says which error, and what to
      do instead.

      Exits with 0 if there is nothing to repair, 1 if the WAL was repaired, 4 if errors
      remain, and 8 if PATH cannot be read.
      """,
    arguments: [path],
    options: [outputDirectory, inPlace, .acceptRepairLoss, .logDirectory, .clauses, .writeOut],
    examples: [
      Example("wal repair demo.etcd", "shows what a repair would do"),
      Example("wal repair demo.etcd --output repaired.etcd", "writes a repaired copy"),
    ],
    run: repairLog
  )
}

private let path = Argument("PATH", "data directory, member directory or its wal directory")
private let outputDirectory = Option.text(
  "output",
  "DIR",
  "write the repaired directory here; must not exist"
)
private let inPlace = Option.flag("in-place", "repair PATH itself, after saving the old segments")

private func repairLog(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let target = arguments.text(outputDirectory)
  if target != nil, arguments.has(inPlace) {
    throw UsageError("--output and --in-place cannot be used together")
  }
  let disk = userFiles
  let given = arguments.one(path).trimmingSlashes
  // The database beside a log decides what may be done to it.
  let isLog =
    try given.split(separator: "/").last == "wal" && disk.exists(given.parentDirectory + "/snap")
  let repair = try Assay(disk, progress: output.progress).planRepair(
    of: isLog ? given.parentDirectory : given,
    using: [],
    walDirectory: arguments.text(.logDirectory),
    goal: RepairGoal { $0.scope = .log }
  )
  let command: ShellCommand = ["assay", "wal", "repair", given]
  var run = RepairRun(
    repair,
    command,
    target: target,
    isInPlace: arguments.has(inPlace),
    arguments,
    output
  )
  run.cut = try LogCut(repair.plan, on: disk)
  return try run.run()
}
