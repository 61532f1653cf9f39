internal import ByteCoding
internal import DataDirReading
internal import Findings
internal import RemoteFiles

/// Sends each step to the host of the files that it changes, so that all can run on this one.
///
/// Members have the same path on their hosts, so a step on the wrong host would hit the wrong one.
/// The hosts need not reach each other: what a step reads elsewhere is brought there through this one.
struct OtherHosts {
  /// What `tar` takes of a source.
  struct Source {
    /// A file, or the `member` of a data directory.
    let path: String
    /// Whether it is a data directory.
    let isMember: Bool
    /// Its WAL, if that lies elsewhere.
    let log: String?
  }

  /// How the hosts are reached.
  var shell = RemoteShell()
  /// For the verified paths of this host, how another host names them.
  var ownPaths: [String: String] = [:]
  /// The sources that can be read from here, by the words that name them.
  var sources: [String: Source] = [:]

  /// Returns a step as it is typed on this host, between the steps that bring its sources.
  ///
  /// `root` is the data directory of the report that has the step; nil for a plan of a cluster.
  func fitted(_ step: RecoveryStep, of root: String?) -> [RecoveryStep] {
    if step.purpose == .verifyAll, root == nil { return [step] }
    var fitted = step
    fitted.hints = step.hints.map { hint in
      switch hint {
      case .ifAlone(let command): .ifAlone(sent(command, to: nil).command)
      case .orRestore(let command): .orRestore(sent(command, to: nil).command)
      case _: hint
      }
    }
    let needsRoot = step.command.needsHost || step.purpose == .waitUntilServing
    let directory = step.directory ?? step.runsBeside ?? (needsRoot ? root : nil)
    var (before, after) = ([RecoveryStep](), [RecoveryStep]())
    if let place = directory.flatMap(RemotePath.init), shell.passesInput {
      for word in step.command.allWords where RemotePath(word)?.host != place.host {
        guard let source = sources[word] else { continue }
        let name = hexadecimal(
          SHA256.hash((place.text + word).systemBytes.rawSpan).prefix(8).reduce(0) {
            $0 << 8 | UInt64($1)
          }
        )
        let folder = "/var/tmp/assay-" + name
        let copy = source.isMember ? folder : folder + "/" + source.path.lastName
        fitted.command = fitted.command.replacing(word, with: copy)
        before += copying(source, to: folder, on: place).map {
          RecoveryStep($0, .copySource(path: word))
        }
        after.append(RecoveryStep(shell.running(["rm", "-rf", folder], on: place), .deleteCopies))
      }
    }
    (fitted.command, fitted.sent) = sent(fitted.command, to: directory)
    return before + [fitted] + after
  }

  /// Returns the commands that copy a source into a new folder, which only its owner can read.
  private func copying(_ source: Source, to folder: String, on place: RemotePath) -> [ShellCommand]
  {
    func copy(_ name: String, in origin: String, to target: String) -> ShellCommand {
      let far = RemotePath(origin)
      let pack: ShellCommand = ["tar", "-chf", "-", "-C", far?.path ?? origin, "./" + name]
      let unpack = ShellCommand(["rm", "-rf", target]).followed(
        by: .and,
        ["mkdir", "-m", "700", target]
      )
      .followed(by: .and, ["tar", "-xf", "-", "-C", target])
      return (far.map { shell.running(pack, on: $0) } ?? pack).followed(
        by: .pipe,
        shell.running(unpack, on: place)
      )
    }
    let far = RemotePath(source.path)
    let parent =
      far.map { RemotePath(host: $0.host, path: $0.path.parentDirectory).text }
      ?? source.path.parentDirectory
    return [copy(source.path.lastName, in: parent, to: folder)]
      + (source.log.map { [copy("", in: $0, to: folder + "/member/wal")] } ?? [])
  }

  /// Returns a command with the options that reach the hosts of its paths.
  private func reaching(_ command: ShellCommand) -> ShellCommand {
    let isNeeded = command.allWords.contains { RemotePath($0) != nil } && command.program == "assay"
    return command.adding(isNeeded ? shell.options : [])
  }

  /// Returns a command for the host of a directory, or else of its first path on another host.
  private func sent(_ command: ShellCommand, to directory: String?) -> (
    command: ShellCommand, sent: RecoveryStep.Sent?
  ) {
    let named = directory.map { [$0] } ?? command.allWords
    guard let position = named.lazy.compactMap(RemotePath.init).first else {
      return (reaching(command), nil)
    }
    let there = reaching(
      command.mappingWords { word in
        guard let path = RemotePath(word) else { return ownPaths[word] ?? word }
        return path.host == position.host ? path.path : word
      }
    )
    return (shell.running(there, on: position), RecoveryStep.Sent(there, to: position.text))
  }
}

extension String {
  fileprivate var lastName: String { String(split(separator: "/").last ?? "") }
}

extension ShellCommand {
  /// Whether it is an `etcdctl` command with a loopback endpoint, or with the default one.
  fileprivate var needsHost: Bool {
    let endpoints = allWords.filter { $0.hasPrefix("--endpoints=") }.joined()
    return program == "etcdctl"
      && (endpoints.isEmpty
        || ["://127.", "://localhost", "://[::1]"].contains { endpoints.contains($0) })
  }
}
