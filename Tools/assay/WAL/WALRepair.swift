internal import AssayKit
internal import ByteCoding
internal import DataDirReading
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
      This is `assay repair` without further sources; `assay repair -h` has the details.

      A torn write is cut off, and nothing is lost. For a WAL that is truncated or damaged
      elsewhere, a new one begins after the last entry of the database. If that may lose
      writes, it says which, and writes only with --accept-loss.

      Without --output or --in-place, it only says what it would do. Stop etcd first.

      Exits with 0 if there is nothing to repair, 1 if the WAL was repaired, 4 if errors
      remain, and 8 if PATH cannot be read.
      """,
    arguments: [path],
    options: [
      outputDirectory, inPlace, .acceptRepairLoss, .noBump, .consistent, .logDirectory, .clauses,
      .writeOut,
    ],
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
private let inPlace = Option.flag(
  "in-place",
  "repair PATH itself, and keep the old member beside it"
)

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
  let member = isLog ? given.parentDirectory : given
  let finished = arguments.has(inPlace) ? try output.finishExchange(in: member) : nil
  let repair = try Assay(disk, progress: output.progress).planRepair(
    of: member,
    using: [],
    walDirectory: arguments.text(.logDirectory) ?? finished?.log?.path,
    goal: RepairGoal {
      ($0.keepsRevision, $0.isConsistent) = (arguments.has(.noBump), arguments.has(.consistent))
    }
  )
  let command: ShellCommand = ["assay", "wal", "repair", given]
  return try RepairRun(
    repair,
    command.adding(repair.plan.goal.options),
    target: target,
    isInPlace: arguments.has(inPlace),
    arguments,
    output
  ).run(hasFinished: finished != nil)
}
