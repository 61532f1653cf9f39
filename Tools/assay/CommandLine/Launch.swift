internal import AssayKit
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import RemoteFiles
internal import SystemIO
internal import Unpacking

/// The files that verbs read and write; a stored backup on the command line appears unpacked.
let userFiles = UnpackingFileSystem(version: Version.current)
/// The same files for verbs that only read; a running member stands still once it is frozen.
let frozenFiles = FrozenFileSystem(userFiles)

/// One run of the tool, from the command line to an exit status.
struct Launch {
  private let output: Output
  private let setCrashMessage: (String) -> Void
  private var command: Command
  private var path: String

  /// Prepares a run at the root of a command tree.
  ///
  /// - Parameters:
  ///   - root: The command tree.
  ///   - output: Takes results and remarks.
  ///   - setCrashMessage: Is told the line to print if the process traps from then on.
  init(_ root: Command, _ output: Output, setCrashMessage: @escaping (String) -> Void) {
    self.output = output
    self.setCrashMessage = setCrashMessage
    command = root
    path = root.name
  }

  /// Finds the verb, parses its arguments and runs it.
  ///
  /// - Returns: Exit status of the process.
  mutating func run(_ words: [String]) -> ExitStatus {
    announceTraps(isWritingInPlace: false)
    do {
      return try descend(words[...])
    } catch let error as UsageError {
      output.remark("\(path): \(error.message) (see '\(path) -h')")
      return .usage
    } catch {
      output.remark("\(path): \(message(of: error))")
    }
    return .unreadable
  }

  private mutating func descend(_ words: ArraySlice<String>) throws -> ExitStatus {
    var rest = words
    while true {
      switch command.body {
      case .verb(let run):
        var parser = ArgumentParser(command, rest)
        let arguments = try parser.parse()
        if arguments.has(.redact) { output.redaction = .on }
        if arguments.has(.help) { return showHelp() }
        announceTraps(isWritingInPlace: command.writesInPlace(arguments))
        userFiles.remote.shell = try arguments.remoteShell()
        unpackSources(arguments)
        let outputs = command.options.filter { ["output", "html"].contains($0.name) }
        try command.keepOutsideSources(outputs.flatMap(arguments.texts), arguments)
        return try run(arguments, output)
      case .group(let verbs):
        guard let word = rest.popFirst(), word != "-h", word != "--help" else { return showHelp() }
        let isRoot = path == Command.assay.name
        if word == "help" { return try showHelp(of: rest) }
        if isRoot, word == "--version" || word == "version" { return showVersion() }
        try enter(word, of: verbs)
      }
    }
  }

  /// Says whose fault a trap is, and what it means for the files.
  private func announceTraps(isWritingInPlace: Bool) {
    let files =
      isWritingInPlace
      ? "The command writes in place and may be half done, so verify its files before you use them."
      : "The files that it read are untouched."
    setCrashMessage("\(path): this crash is a bug in assay; please report it. \(files)")
  }

  private func unpackSources(_ arguments: ParsedArguments) {
    let sources = command.arguments.filter { WordKind.of($0) == .source }.flatMap(arguments.all)
    for source in sources + arguments.texts(.source) {
      guard let remark = userFiles.unpack(source, progress: output.progress) else { continue }
      output.remark("\(path): \(remark)")
    }
  }

  private mutating func enter(_ word: String, of verbs: [Command]) throws(UsageError) {
    guard let verb = verbs.first(where: { $0.isCalled(word) }) else {
      let kind = word.hasPrefix("-") ? "option" : "verb"
      throw UsageError("unknown \(kind) '\(word)'" + didYouMean(meant(by: word, among: verbs)))
    }
    command = verb
    path += " " + verb.name
  }

  /// Returns suggestions for an unknown word: verbs of that name in the groups, or else the nearest
  /// spelling.
  private func meant(by word: String, among verbs: [Command]) -> [String] {
    let below = verbs.flatMap { group in
      group.verbs.filter { $0.isCalled(word) }.map { "\(group.name) \($0.name)" }
    }
    guard below.isEmpty else { return below }
    return [nearestSpelling(of: word, in: verbs.map(\.name))].compactMap { $0 }
  }

  /// Shows the help of a verb: `help wal dump` is the same as `wal dump -h`.
  private mutating func showHelp(of words: ArraySlice<String>) throws(UsageError) -> ExitStatus {
    for word in words where !word.hasPrefix("-") { try enter(word, of: command.verbs) }
    return showHelp()
  }

  private func showHelp() -> ExitStatus {
    for line in HelpText(path: path, command).lines { output.line(line) }
    return .clean
  }

  private func showVersion() -> ExitStatus {
    output.line("assay \(Version.current)")
    if let commit = ThisProcess.commit { output.line("commit \(commit)") }
    return .clean
  }
}

/// Returns the line that users get for an error.
func message(of error: any Error) -> String {
  (error as? FileError)?.messageWithHint ?? (error as? any DescribedError)?.message ?? "\(error)"
}

extension Command {
  /// Throws if an output lies inside a directory of etcd that a command line reads.
  ///
  /// A folder that only holds such a directory, or backups, can take outputs.
  func keepOutsideSources(_ outputs: [String], _ given: ParsedArguments) throws {
    let outputs = try outputs.filter { try userFiles.exists($0.trimmingSlashes.parentDirectory) }
    guard !outputs.isEmpty else { return }
    var paths = given.texts(.logDirectory)
    // `kube get --all` has a source in the place of its resource.
    for source in arguments.flatMap(given.all) + given.texts(.source) {
      // The verb says why a source cannot be read.
      guard
        case .success(let layout) = Result(catching: { try DataDirLayout(source, on: userFiles) })
      else { continue }
      // A part can be a link to another disk.
      paths += [layout.path] + [layout.wal, layout.snap].compactMap { $0?.path }
      // A new file beside a single database is harmless, but not one among its WAL.
      let folder = try userFiles.realPath(layout.path).parentDirectory
      if folder.hasSuffix("/member/snap") { paths.append(folder.parentDirectory + "/wal") }
    }
    let existing = try paths.filter(userFiles.exists)
    for output in outputs { try userFiles.require(output, outside: existing) }
  }
}
