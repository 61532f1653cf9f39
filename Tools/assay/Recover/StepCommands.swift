internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings
internal import RemoteFiles
internal import SystemIO

/// Turns the steps of a plan into lines for the shell of this host; it decides nothing.
struct StepCommands {
  private let shell: RemoteShell
  /// The path of this program, which need not be on the PATH.
  private let program: String

  init(_ shell: RemoteShell) throws {
    (self.shell, program) = (shell, try DiskFileSystem().realPath("/proc/self/exe"))
  }

  /// Returns the steps, between those that mark the data directories and take all marks away.
  func notes(of option: RecoveryOption, markedAs name: String, removing oldMarks: [String])
    -> RecoveryNotes
  {
    let marks = directories(of: option).map { $0 + "/" + name }
    func each(_ words: [String], _ paths: [String]) -> [RecoveryNotes.Step] {
      paths.map {
        RecoveryNotes.Step(
          command: text(ShellCommand(words + [RemotePath($0)?.path ?? $0]), beside: $0)
        )
      }
    }
    var notes = RecoveryNotes()
    notes.steps =
      each(["touch"], marks) + option.steps.indices.map { step(at: $0, of: option.steps) }
      + each(["rm", "-f"], oldMarks + marks)
    if option.steps.contains(where: { $0.hints.contains(.restartClients) }) {
      notes.lastLines.append("now restart the clients that keep a cache, such as API servers")
    }
    let isChecked = option.steps.contains { $0.purpose == .waitUntilServing }
    notes.lastLines.append(
      isChecked
        ? "recovered: the members serve, and have the same keys"
        : "all steps have run; verify again"
    )
    return notes
  }

  /// Returns what a host lacks for the steps; nil if nothing is known to be missing.
  func firstLack(for option: RecoveryOption) throws -> String? {
    var tests = directories(of: option).map { path in
      (
        place: Optional(path), line: "test -w \(shellWord(RemotePath(path)?.path ?? path))",
        lack: "\(shown(path)) cannot be written; run it as root"
      )
    }
    for step in option.steps where !step.purpose.startsByHand {
      let (place, words) = (step.sent?.path, (step.sent?.command ?? step.command).allWords)
      let host = place.flatMap(RemotePath.init).map { shown($0.host) } ?? "this host"
      if step.hints.contains(.addCertificates) {
        return "the members use TLS; give --cacert, --cert and --key"
      }
      if step.hints.contains(.setPassword) {
        tests.append(
          (
            place, "test -n \"$ETCDCTL_PASSWORD\"",
            "auth is on, and ETCDCTL_PASSWORD is not set on \(host)"
          )
        )
      }
      if words[0] != "assay" {
        tests.append(
          (place, "command -v \(shellWord(words[0]))", "\(host) has no \(shown(words[0]))")
        )
      }
      if case .stopPod = step.purpose {
        let folders = words.dropFirst().map { "test -w " + shellWord($0.parentDirectory) }
        tests.append(
          (
            place, folders.joined(separator: " && "),
            "\(shown(words[1])) cannot be moved on \(host)"
          )
        )
      }
    }
    var tried = Set<String>()
    for test in tests {
      let line = text(["sh", "-c", test.line], beside: test.place)
      if tried.insert(line).inserted, try RecoveryRun.output(of: line) == nil { return test.lack }
    }
    return nil
  }

  /// The data directories that the steps concern, and that exist.
  private func directories(of option: RecoveryOption) -> [String] {
    let missing = option.steps.filter { $0.purpose == .makeDirectory }.map(\.directory)
    return Set(option.steps.compactMap(\.directory)).filter { !missing.contains($0) }.sorted()
  }

  /// Returns the line that runs a command on the host of a path.
  private func text(_ command: ShellCommand, beside path: String?) -> String {
    (path.flatMap(RemotePath.init).map { shell.running(command, on: $0) } ?? command).text
  }

  private func step(at position: Int, of steps: [RecoveryStep]) -> RecoveryNotes.Step {
    let step = steps[position]
    var found = RecoveryNotes.Step(title: steps.label(of: position) + step.purpose.text)
    found.hints = String(step.purposeText.dropFirst(step.purpose.text.count))
    let words = step.command.words ?? []
    let own =
      words.first == "assay"
      ? ShellCommand([program] + words.dropFirst()) : step.command.replacing("assay", with: program)
    found.command = step.sent == nil && !step.purpose.startsByHand ? own.text : step.command.text
    (found.isByHand, found.statusMax) = (
      step.purpose.startsByHand, step.purpose.mayFail ? 254 : step.exitsWithOne ? 1 : 0
    )
    if step.hints.contains(.thenStart) {
      found.request =
        "start etcd\(step.directory.map { " on " + shown($0) } ?? "") now, as you always do"
    }
    switch step.purpose {
    case .startMember:
      found.request = "start it now, as you always do. By hand, with your other flags:"
    case .startNewMember: found.request = "start it now, with these --initial-cluster flags:"
    case .waitUntilStopped, .waitUntilRunning, .waitUntilServing: found.waits = true
    case _:
      found.witness = witness(of: step).map {
        text(["sh", "-c", $0 + " 2>/dev/null; true"], beside: step.sent?.path)
      }
    }
    return found
  }

  /// Returns a line that lists what a step takes away or leaves, if it cannot simply run twice.
  private func witness(of step: RecoveryStep) -> String? {
    let words = (step.sent?.command ?? step.command).allWords
    switch step.purpose {
    case .stopPod, .startPod, .allowJoining, .allowFirstStart, .allowStartWithNewFlags,
      .keepFoundFile:
      return "ls -dF \(shellWord(words[1]))"
    case .repair(_, isInPlace: true), .dropAbsentVoters, .restoreMember:
      // In the middle of an exchange, `member` is no directory; the step then finishes that.
      let root = shellWord(step.directory.map { RemotePath($0)?.path ?? $0 } ?? ".")
      return
        "cd \(root) && { test -d member || test ! -e member || exit 3; } && ls -d member member.before-* member.old*"
    case _: return nil
    }
  }
}
