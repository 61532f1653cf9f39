internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay member`: steps of a recovery that a shell does not do safely.
  static let member = Command(
    group: "member",
    "prepares a member for a recovery",
    discussion: "`assay verify` prints these among its steps.",
    [memberWait, memberSetAside, memberFlags]
  )

  private static let memberWait = Command(
    "wait",
    "waits until no server has a data directory open",
    discussion: """
      It does not stop etcd, and cannot tell whether something will start it again. Exits with 4
      if a server still has the database open when the time is up.
      """,
    arguments: [directory],
    options: [timeout],
    examples: [Example("member wait demo.etcd", "before the files are changed")],
    run: wait
  )

  private static let memberSetAside = Command(
    "set-aside",
    "sets the files of a stopped member aside, so that it can join anew",
    discussion: """
      The old files stay as `member.old`, and a log under --wal-dir beside its directory. Owner
      and symbolic links are kept.

      On an empty directory, etcd with its old flags may found an empty cluster that looks
      healthy. So `member/snap/db` becomes an empty directory, on which etcd does not start.
      Change the flags, and then remove it with rmdir.
      """,
    arguments: [directory],
    options: [.logDirectory],
    examples: [Example("member set-aside demo.etcd", "before it is added to its cluster again")],
    run: setAside
  )

  private static let memberFlags = Command(
    "flags",
    "shows or changes the flags in the file that starts etcd",
    discussion: """
      FILE is a static pod manifest, etcd's configuration file, or an environment file of
      systemd. Alone, it lists the flags; the paths of a container are given as on the host.

      With NAME=VALUE, it prints the file with these flags changed; --in-place writes it, and
      keeps the old one as FILE.old. YAML loses its comments. First move a manifest out of the
      kubelet's folder, where every file is a pod.
      """,
    arguments: [file, assignments],
    options: [inPlace],
    examples: [
      Example("member flags etcd.env initial-cluster-state=existing", "for a member that joins")
    ],
    run: flags
  )
}

private let directory = Argument("DIR", "data directory of a member")
private let timeout = Option.number("timeout", "SECONDS", "how long to wait (default: 120)")
private let file = Argument("FILE", "manifest, configuration file or environment file")
private let assignments = Argument("NAME=VALUE", "a flag without its dashes", count: .any)
private let inPlace = Option.flag("in-place", "change FILE itself")

private func wait(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let layout = try DataDirLayout(arguments.one(directory), on: userFiles)
  for second in 0...(try arguments.integer(timeout) ?? 120) {
    if second > 0 { SystemThread.sleep(seconds: 1) }
    do throws(FileError) {
      try layout.lockDatabase(on: userFiles)?.unlock()
      output.line("no server has \(shown(layout.path)) open")
      return .clean
    } catch {
      guard case .locked = error else { throw error }
      if second == 0 {
        output.remark("a server has \(shown(layout.path)) open; waiting for its end")
      }
    }
  }
  output.remark("it still runs; stop etcd, and whatever restarts it")
  return .errorsFound
}

private func setAside(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let layout = try DataDirLayout(
    arguments.one(directory),
    walDirectory: arguments.text(.logDirectory),
    on: userFiles
  )
  for line in try MemberExchange.setAside(layout, on: userFiles).lines { output.line(line) }
  let allow: ShellCommand = ["rmdir", layout.database?.path ?? ""]
  output.line("etcd does not start here until you allow it: \(allow.text)")
  return .clean
}

private func flags(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let changes = try arguments.all(assignments).map { word in
    guard let equals = word.firstIndex(of: "="), equals > word.startIndex,
      word[..<equals].utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains)
    else { throw UsageError("'\(word)' is not of the form NAME=VALUE") }
    return (name: String(word[..<equals]), value: String(word[equals...].dropFirst()))
  }
  let deployment = try Deployment(arguments.one(file), on: userFiles)
  guard !changes.isEmpty else {
    if arguments.has(inPlace) { throw UsageError("--in-place needs NAME=VALUE") }
    for (name, value) in deployment.flags.sorted(by: { $0.key < $1.key }) {
      output.line(shellWord("--\(name)=\(value)"))
    }
    return .clean
  }
  let text = try deployment.text(setting: changes, on: userFiles)
  guard arguments.has(inPlace) else {
    output.write(String(decoding: text, as: UTF8.self))
    return .clean
  }
  let old = try TextFile.replace(deployment.path, by: text, on: userFiles)
  output.line("changed \(shown(deployment.path)); the old file is \(shown(old))")
  return .clean
}
