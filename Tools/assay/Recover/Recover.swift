internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings
internal import RemoteFiles
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay recover`: carries out the plan of `assay verify`.
  static let recover = Command(
    "recover",
    "carries out the plan of verify, up to a cluster that serves",
    discussion: """
      It verifies the paths as `assay verify` does, shows the steps of the plan, asks, and runs
      them. Name the directory of each member, also an empty one, and any backups. A plan that may
      lose something needs --accept-loss. The old files of each member stay beside the new ones.

      It stops and starts etcd as a static pod, a unit of systemd or a service of Compose. Otherwise
      it says which member to stop or start, and waits for that. It ends with a check that the
      members agree. A path ssh://[USER@]HOST/PATH is recovered on that host; the hosts need not
      reach each other.

      If it is interrupted or a step fails, run the same command again: it goes on where it was.

      --from takes all named members back to a backup, as one new cluster.

      Exits with 0 if nothing needs to be done, 1 if it has come to its end, 4 if it has only shown
      the steps, has refused or has stopped, and 8 if a path cannot be read.
      """,
    arguments: [.verifiedPaths],
    options: [
      yes, dryRun, acceptLoss, chosen, backup, .othersLost, .logDirectory, .deployment, .unit,
      .newest, endpoints,
    ]
      + certificates + Option.hosts,
    examples: [
      Example("recover demo.etcd", "shows the steps, and asks"),
      Example("recover demo.etcd --from backup.db --dry-run", "the commands of a restore"),
    ],
    alwaysWritesInPlace: true,
    run: recoverPaths
  )
}

private let yes = Option.flag("yes", "run the steps without asking")
private let dryRun = Option.flag("dry-run", "print the steps as commands, and run none")
private let acceptLoss = Option.flag("accept-loss", "run them although data may be lost")
private let chosen = Option.number("option", "N", "take this option of the plan (default: 1)")
private let backup = Option.text("from", "FILE", "take all named members back to this backup")
private let endpoints = Option.text("endpoints", "URL,...", "client URLs, if no file shows them")
private let certificates = Option.connection.filter { ["cacert", "cert", "key"].contains($0.name) }

private func recoverPaths(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  if arguments.has(dryRun) { try arguments.refuse([yes], with: "--dry-run") }
  let given = arguments.all(.verifiedPaths)
  let paths = [try DiskFileSystem().realPath(".")] + given
  // A step of an earlier run may still move the files, so they are not verified before it is looked for.
  if let earlier = try NotesFolder.find(by: marks(in: given)) {
    return try goOn(with: earlier, arguments, output)
  }
  // If the last run was killed after it removed its marker files, do not restore a second time.
  let unmarked = try NotesFolder.find(on: paths)
  if let unmarked, unmarked.notes.hasEnded { return try goOn(with: unmarked, arguments, output) }
  let result = try verification(arguments, output)
  if let earlier = try NotesFolder.find(by: result.recoveryMarks) {
    return try goOn(with: earlier, arguments, output)
  }
  for line in result.notes + result.remarks + result.failures {
    output.remark("assay recover: \(line)")
  }
  guard !result.hasUnreadPath else {
    if !result.targets.isEmpty {
      output.remark(
        "assay recover: nothing was changed, because that path may have more data; leave it out if it is lost for good"
      )
    }
    return .unreadable
  }
  guard let option = try option(of: result, arguments, output) else {
    return result.isSound && !arguments.has(backup) && result.plan.options.isEmpty
      ? .clean : .errorsFound
  }
  if arguments.has(dryRun) || !option.isRunnable {
    RecoveryPlan(result.plan.way, "", options: [option]).lines(output.form()).dropFirst().forEach {
      output.line($0)
    }
    for warning in result.plan.warnings { output.line(warning) }
    if !arguments.has(dryRun) { output.line("these steps need you, so none was run") }
    return .errorsFound
  }
  output.line("Plan\(option.grade.map { " (\($0.text))" } ?? ""): \(option.title)")
  for text in option.lossTexts.map({ "LOSES " + $0 }) + result.plan.warnings {
    output.form().wrap(text, after: "    ", then: "      ").forEach { output.line($0) }
  }
  guard option.losses.isEmpty || arguments.has(acceptLoss) else {
    output.line("nothing was changed; to accept the loss, add --accept-loss")
    return .errorsFound
  }
  // A run that was killed before it created a marker file changed nothing. Overwrite its notes.
  let folder = try unmarked?.folder ?? NotesFolder()
  let commands = try StepCommands(userFiles.remote.shell)
  var notes = commands.notes(of: option, markedAs: folder.markName, removing: result.recoveryMarks)
  (notes.paths, notes.request) = (paths, request(arguments))
  if let lack = try commands.firstLack(for: option) {
    output.line("nothing was changed: \(lack)")
    return .errorsFound
  }
  return try askAndRun(notes, in: folder, arguments, output)
}

/// Returns the options that choose the steps.
private func request(_ arguments: ParsedArguments) -> String {
  "--from \(arguments.text(backup) ?? "") --option \(arguments.text(chosen) ?? "1")"
}

/// Returns the marks in those of some paths that can be listed; `verify` tells of the others.
private func marks(in paths: [String]) -> [String] {
  paths.flatMap { path -> [String] in
    guard case .success(let entries) = Result(catching: { try userFiles.list(path) }) else {
      return []
    }
    return entries.map(\.name).filter { $0.hasPrefix(DataDirLayout.recoveryMarkPrefix) }
  }
}

private func goOn(
  with earlier: (folder: NotesFolder, notes: RecoveryNotes),
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  guard
    earlier.notes.request == request(arguments) || !arguments.has(backup) && !arguments.has(chosen)
  else {
    output.line(
      "another recovery of these members is unfinished; to give it up, remove \(shown(earlier.folder.path))"
    )
    return .errorsFound
  }
  output.line("an earlier run has stopped; what is left:")
  if earlier.notes.hasEnded { output.line("to take its marks away") }
  return try askAndRun(earlier.notes, in: earlier.folder, arguments, output)
}

private func verification(_ arguments: ParsedArguments, _ output: Output) throws -> Verification {
  var (assay, options) = (Assay(userFiles, progress: output.progress), VerifyOptions())
  assay.frozenFiles = frozenFiles
  (options.deployment, options.unit) = (arguments.text(.deployment), arguments.text(.unit))
  (options.walDirectory, options.backup) = (arguments.text(.logDirectory), arguments.text(backup))
  (options.areOthersLost, options.takesNewest) = (
    arguments.has(.othersLost), arguments.has(.newest)
  )
  options.endpoints = arguments.text(endpoints)
  options.certificateOptions = certificates.compactMap { option in
    arguments.text(option).map { "--\(option.name)=\($0)" }
  }
  let given = arguments.all(.verifiedPaths)
  let isNamed = !given.isEmpty || options.deployment ?? options.unit != nil
  let paths = isNamed ? given : try options.takeMemberOfThisHost(output)
  var result = try assay.verify(paths, options: options)
  result.checkLeaders(LeaderCheck(output: output).hasLeader)
  return result
}

/// Returns the option to follow; without one, it prints the report and returns nil.
private func option(of result: Verification, _ arguments: ParsedArguments, _ output: Output) throws
  -> RecoveryOption?
{
  let options = result.plan.options
  if options.isEmpty, !result.recoveryMarks.isEmpty {
    return RecoveryOption(
      "take away the marks of a recovery whose notes are not on this host",
      nil,
      steps: []
    )
  }
  guard !options.isEmpty, !result.plan.isConflict || arguments.has(chosen) else {
    result.planLines(output.form()).forEach { output.line($0) }
    return nil
  }
  return options[(try arguments.integer(chosen, in: 1...options.count) ?? 1) - 1]
}

private func askAndRun(
  _ notes: RecoveryNotes,
  in folder: NotesFolder,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  for step in notes.steps.dropFirst(notes.next) where !step.title.isEmpty {
    output.form().wrap(step.title + step.hints, after: "", then: "    ").forEach { output.line($0) }
    if arguments.has(dryRun) { output.line("  " + step.command) }
  }
  if !arguments.has(yes), !arguments.has(dryRun) {
    output.write("Run these steps? [y/N] ")
    output.flush()
  }
  guard try arguments.has(yes) || !arguments.has(dryRun) && isAnswerYes() else {
    output.line("no step was run")
    return .errorsFound
  }
  var run = RecoveryRun(notes, in: folder, output)
  return try run.toItsEnd() ? .repaired : .errorsFound
}

private func isAnswerYes() throws -> Bool {
  let answer = String(decoding: try SequentialInput("-").next(), as: UTF8.self)
  return ["y", "yes"].contains(answer.split(whereSeparator: \.isWhitespace).first?.lowercased())
}
