internal import ByteCoding
internal import Findings
internal import RemoteFiles

/// Sends each step to the host of the files that it changes, so that all can be pasted on this one.
///
/// Members have the same path on their hosts, so a step on the wrong host would hit the wrong one.
struct OtherHosts {
  /// How the hosts are reached.
  var shell = RemoteShell()
  /// For the verified paths of this host, how another host names them.
  var ownPaths: [String: String] = [:]

  /// Returns a step, and the commands in its hints, as they are typed on this host.
  ///
  /// `root` is the data directory of the report that has the step; nil for a plan of a cluster.
  func fitted(_ step: RecoveryStep, of root: String?) -> RecoveryStep {
    var sent = step
    if step.purpose == .verifyAll, root == nil { return step }
    if case .restoreMember = step.purpose, step.directory.flatMap(RemotePath.init) == nil {
      // The directory is on this host, wherever the backup is.
      sent.command = reaching(step.command)
    } else {
      sent.command = fitted(
        step.command,
        in: step.directory
          ?? (step.command.needsHost || step.purpose == .waitUntilServing ? root : nil)
      )
    }
    sent.hints = step.hints.map { hint in
      switch hint {
      case .ifAlone(let command): .ifAlone(fitted(command, in: nil))
      case .orRestore(let command): .orRestore(fitted(command, in: nil))
      case _: hint
      }
    }
    return sent
  }

  /// Returns a command with the options that reach the hosts of its paths.
  private func reaching(_ command: ShellCommand) -> ShellCommand {
    let isNeeded = command.allWords.contains { RemotePath($0) != nil } && command.program == "assay"
    return command.adding(isNeeded ? shell.options : [])
  }

  private func fitted(_ command: ShellCommand, in directory: String?) -> ShellCommand {
    let named = directory.map { [$0] } ?? command.allWords
    guard let position = named.lazy.compactMap(RemotePath.init).first else {
      return reaching(command)
    }
    let there = command.mappingWords { word in
      guard let path = RemotePath(word) else { return ownPaths[word] ?? word }
      return path.host == position.host ? path.path : word
    }
    return shell.running(reaching(there), on: position)
  }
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
