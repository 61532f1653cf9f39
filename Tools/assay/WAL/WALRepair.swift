internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import SystemIO

extension Command {
  /// `assay wal repair`: cuts a torn tail off the log.
  static let walRepair = Command(
    "repair",
    "cuts off a torn write at the end of a log",
    discussion: """
      Checks the whole directory first: database, snapshots and log. Two things can be
      repaired: a torn tail of the log is cut off, and damaged segments that etcd no longer
      needs, because a snapshot covers them, are moved aside. The old segments are kept as
      NAME.broken.

      After a power cut, the torn tail is a write that no client was told had succeeded. If
      there was no power cut, acknowledged writes may be lost with it: first compare with
      another member, with `assay verify PATH OTHER`.

      Without --output or --in-place, it only says what it would do. With --output, it copies
      all of PATH to a new directory DIR, which gets this name only after it was written,
      synced and verified. Stop etcd first: nothing is written while etcd has the database
      locked.

      If any error would remain, nothing is written: the report says which error, and what to
      do instead.

      Exits with 0 if there is nothing to repair, 1 if the log was repaired, 4 if errors
      remain, and 8 if PATH cannot be read.
      """,
    arguments: [path],
    options: [outputDirectory, inPlace, .logDirectory],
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
  let disk = DiskFileSystem()
  let plan = try WALRepairPlan(
    disk,
    path: arguments.one(path),
    walDirectory: arguments.text(.logDirectory),
    runner: ThreadRunner(),
    progress: output.progress
  )
  let isRepaired = output.describe(plan)
  guard !plan.isRefused else { return .errorsFound }
  if let target {
    try WALRepair(disk, plan).write(to: target)
    output.line("wrote \(target), synced and verified")
  } else if arguments.has(inPlace) {
    try WALRepair(disk, plan).repairInPlace()
    if isRepaired { output.line("repaired in place, synced and verified") }
  } else {
    output.line("nothing was written; give --output DIR or --in-place")
    return isRepaired ? .errorsFound : .clean
  }
  return isRepaired ? .repaired : .clean
}

extension Output {
  /// Prints the plan; returns whether the log needs a repair that is possible.
  fileprivate func describe(_ plan: WALRepairPlan) -> Bool {
    if let log = plan.report.parts?.wal { line("wal     \(log.summaryLine)") }
    switch plan.verdict {
    case .clean:
      line("the log ends cleanly; nothing to repair")
      return false
    case .refused(let refusal):
      switch refusal.reason {
      case .logAlone: line("not repaired: whether the log may be cut depends on the database")
      case .error(let finding):
        line("not repaired, because this error would remain:")
        for text in finding.lines(form()) { line(text) }
      case .start(let forecast):
        line(
          "not repaired, because etcd \(forecast.release) would still \(forecast.outcome.phrase)"
        )
      }
      line("instead: \(refusal.advice)")
      return false
    case .repair(let changes):
      if let cut = changes.cut {
        line(
          "\(cut.segment.fileName): keep \(grouped(cut.keptByteCount)) bytes,"
            + " cut off \(grouped(cut.droppedByteCount)) after offset \(cut.keptByteCount)"
        )
        let last = plan.report.parts?.wal?.lastValidIndex ?? 0
        line("keeps entries up to \(last); if there was no power cut, later writes may be lost:")
        line("first compare with another member, with `assay verify PATH OTHER`")
      }
      for segment in changes.superseded {
        line("\(segment.fileName): moved aside; a snapshot covers all that it held")
      }
      line("the old segments are kept as NAME.broken")
      return true
    }
  }
}

extension StartOutcome {
  /// The outcome as a phrase that follows "would".
  fileprivate var phrase: String {
    switch self {
    case .servesAll: "serve everything"
    case .lacks(let lack): "fail after its start: it \(lack.text)"
    case .refusesWrites(let alarm): "refuse writes: \(alarm.text)"
    case .startsNewCluster: "start alone as a new cluster"
    case .refuses(let message): "refuse to start: \(message)"
    case .panics(let message): "panic: \(message)"
    }
  }
}
