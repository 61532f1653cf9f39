internal import AssayKit
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import Unpacking

extension Command {
  /// `assay member`: steps of a recovery that a shell does not do safely.
  static let member = Command(
    group: "member",
    "replaces a member, or prepares it for a recovery",
    discussion: "`assay verify` prints these among its steps.",
    [memberReplace, memberWait, memberSetAside, memberFlags]
  )

  private static let memberWait = Command(
    "wait",
    "waits until a server has ended, or until members serve",
    discussion: """
      It does not stop etcd, and cannot tell whether something will start it again. Exits with 4
      if a server still has the database open when the time is up.

      With --running, it waits for the opposite: a server that keeps the database open for two
      seconds. That server need not have a quorum.

      With --endpoints instead of DIR, it waits until each of these members serves with a quorum.
      Then it compares the hashes of their keys, also with the other voters that answer, and exits
      with 4 if they differ.
      """,
    arguments: [Argument("DIR", "data directory of a member", count: .optional)],
    options: [timeout, running, ServingMembers.endpoints]
      + Option.connection.filter { $0.name != timeout.name },
    examples: [Example("member wait demo.etcd", "before the files are changed")],
    run: wait
  )

  private static let memberSetAside = Command(
    "set-aside",
    "sets the files of a stopped member aside, so that it can join anew",
    discussion: """
      The old files stay as `member.old`, and a WAL under --wal-dir beside its directory. Owner
      and symbolic links are kept.

      On an empty directory, etcd with its old flags may start a new cluster that looks
      healthy. So `member/snap/db` becomes an empty directory, on which etcd does not start.
      Change the flags, and then remove it with rmdir.

      For a stopped member, the steps of `assay verify` give --last-entry. If they are run again
      after the member has got new entries, it is then left as it is.
      """,
    arguments: [directory],
    options: [.logDirectory, lastEntry],
    examples: [Example("member set-aside demo.etcd", "before it is added to its cluster again")],
    run: setAside
  )

  private static let memberFlags = Command(
    "flags",
    "shows or changes the flags in the file that starts etcd",
    discussion: """
      FILE is a static pod manifest, a unit of systemd, a Compose file, etcd's configuration
      file, or an environment file. Alone, it lists the flags that etcd ends up with; the paths of
      a container are given as on the host. It exits with 4 if the files do not show all of them.

      With NAME=VALUE, it prints the file that decides these flags, with the change; that may be
      a file which FILE names. NAME= takes a flag away. --in-place writes the file, and keeps the
      old one with .old after its name. A change is refused unless it is sure to take effect.
      """,
    arguments: [file, assignments],
    options: [inPlace, .unit],
    examples: [
      Example("member flags etcd.env initial-cluster-state=existing", "for a member that joins")
    ],
    run: flags
  )
}

private let directory = Argument("DIR", "data directory of a member")
private let timeout = Option.number("timeout", "SECONDS", "how long to wait (default: 120)")
private let running = Option.flag("running", "wait until a server has it open")
private let lastEntry = Option.number(
  "last-entry",
  "N",
  "refuse if the WAL ends with another entry"
)
private let file = Argument("FILE", "manifest, unit, Compose, configuration or environment file")
private let assignments = Argument("NAME=VALUE", "a flag without its dashes", count: .any)
private let inPlace = Option.flag("in-place", "write the change")

private func wait(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let seconds = try arguments.integer(timeout) ?? 120
  let host = ThisHost(arguments, output)
  let (path, urls) = (arguments.all(directory).first, arguments.text(ServingMembers.endpoints))
  if let urls, path == nil, !arguments.has(running) {
    return try ServingMembers(urls, on: host).wait(seconds: seconds)
  }
  guard let path, urls == nil else { throw UsageError("name either DIR or --endpoints") }
  // No server has the files of a directory that is empty.
  if !arguments.has(running), try userFiles.exists(path), try !userFiles.exists(path + "/member"),
    try userFiles.list(path).allSatisfy({ DataDirLayout.isLeftover($0.name) })
  {
    output.line("\(shown(path)) is empty, so no server has it open")
    return .clean
  }
  let layout = try DataDirLayout(path, on: userFiles)
  if arguments.has(running) {
    guard try layout.waitUntilRunning(seconds: seconds, on: host) else {
      output.remark(
        "no server has \(shown(layout.path)) open; start etcd, or read why it has ended"
      )
      return .errorsFound
    }
    output.line("a server has \(shown(layout.path)) open")
    return .clean
  }
  guard try layout.waitUntilStopped(seconds: seconds, on: host) else {
    output.remark("it still runs; stop etcd, and whatever restarts it")
    return .errorsFound
  }
  output.line("no server has \(shown(layout.path)) open")
  return .clean
}

extension DataDirLayout {
  /// Waits until no server has the database open; false if one still has when the time is up.
  func waitUntilStopped(seconds: Int, on host: any MemberHost) throws -> Bool {
    for second in 0...seconds {
      if second == 1 { host.remark("a server has \(shown(path)) open; waiting for its end") }
      if second > 0 { try host.sleep(milliseconds: 1_000) }
      do throws(FileError) {
        try lockDatabase(on: host.files)?.unlock()
        return true
      } catch {
        guard case .locked = error else { throw error }
      }
    }
    return false
  }

  /// Waits until a server keeps the database open; false if none has opened it when the time is up.
  fileprivate func waitUntilRunning(seconds: Int, on host: any MemberHost) throws -> Bool {
    var (second, lockedCount) = (0, 0)
    while true {
      // A server that fails at its start holds the lock for a moment, too.
      lockedCount = try isDatabaseLocked(on: host.files) ? lockedCount + 1 : 0
      if lockedCount > 2 { return true }
      if lockedCount == 0, second >= seconds { return false }
      if lockedCount == 0, second == 0 { host.remark("waiting for etcd on \(shown(path))") }
      try host.sleep(milliseconds: 1_000)
      second += 1
    }
  }

  /// Tries only the lock of the database: etcd waits for that one, but fails if its WAL is locked.
  func isDatabaseLocked(on files: any WritableFileSystem) throws(FileError) -> Bool {
    guard let path = lockedDatabase?.path, try files.exists(path),
      try files.status(path).kind == .file
    else { return false }
    do throws(FileError) {
      try files.lock(path, .shared).unlock()
      return false
    } catch {
      guard case .locked = error else { throw error }
      return true
    }
  }
}

private func setAside(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let finished = try output.finishExchange(in: arguments.one(directory))
  let layout = try DataDirLayout(
    arguments.one(directory),
    walDirectory: arguments.text(.logDirectory) ?? finished?.log?.path,
    on: userFiles
  )
  if arguments.has(lastEntry), layout.rootPath == nil {
    throw UsageError("--last-entry needs a data directory with `member` in it")
  }
  let (root, read) = (layout.rootPath ?? layout.path, try DirectoryState(layout, on: userFiles))
  let files = MemberDirectory(root: root, log: layout.outerLogPath, files: userFiles)
  if let expected = try arguments.integer(lastEntry),
    let last = try files.report(progress: output.progress)?.parts?.wal?.lastValidIndex, last > 0,
    last != expected
  {
    output.line(
      "nothing was changed: the WAL ends with entry \(last), not \(expected), so etcd has run here "
        + "since the plan was made; verify all members again"
    )
    return .errorsFound
  }
  if try finished == nil || !files.isSetAside() {
    for line in try MemberExchange.setAside(layout, asRead: read, on: userFiles).lines {
      output.line(line)
    }
  }
  let allow: ShellCommand = ["rmdir", layout.lockedDatabase?.path ?? ""]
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
  let path = arguments.one(file)
  let deployment = try Deployment(path, unit: arguments.text(.unit), host: .current, on: userFiles)
  guard !changes.isEmpty else {
    if arguments.has(inPlace) { throw UsageError("--in-place needs NAME=VALUE") }
    return list(deployment, output)
  }
  let texts = try deployment.texts(setting: changes, on: userFiles)
  if texts.isEmpty { output.remark("the flags have these values already") }
  if arguments.has(inPlace) {
    try deployment.write(texts, on: ThisHost(arguments, output))
    if !texts.isEmpty, let reload = deployment.supervisor?.reload {
      output.line("before etcd starts: \(reload.text)")
    }
    return .clean
  }
  if texts.isEmpty {
    output.write(try userFiles.settings(in: deployment.file, byteCountMax: .max).systemBytes)
  }
  for (changed, text) in texts {
    if changed != path { output.remark("this is \(shown(changed)):") }
    output.write(text)
  }
  return .clean
}

private func list(_ deployment: Deployment, _ output: Output) -> ExitStatus {
  for (name, value) in deployment.flags.sorted(by: { $0.key < $1.key }) {
    output.line(shellWord("--\(name)=\(value)"))
  }
  let doubt = deployment.product == nil ? deployment.doubt : nil
  let gaps =
    deployment.unresolved.map { "the files do not show the value of --\(shown($0)) on this host" }
    + (doubt.map { ["etcd may get other flags, because \($0)"] } ?? [])
  for gap in gaps { output.remark(gap) }
  return gaps.isEmpty ? .clean : .errorsFound
}
