internal import AssayKit
internal import RemoteFiles
internal import SystemIO

extension Command {
  /// `assay remote`: the far end of a path such as `ssh://HOST/PATH`.
  static let remote = Command(
    "remote",
    "is started by assay on another host, for a path ssh://HOST/PATH",
    discussion: """
      Answers requests on standard input until that ends: it verifies paths, and reads files.
      It writes no file, but it reads any that its user may read. Both ends must be of the same
      version. There is no reason to start it by hand, except to see that ssh finds it.
      """,
    examples: [Example("remote", "prints its version, and waits for requests")]
  ) { _, _ in
    var server = RemoteServer(HostService())
    try server.run(version: Version.current)
    return .clean
  }
}

extension Option {
  fileprivate static let rsh = Option.text(
    "rsh",
    "COMMAND",
    "reach hosts with this instead of ssh (or $ASSAY_RSH)"
  )
  fileprivate static let remoteAssay = Option.text(
    "remote-assay",
    "COMMAND",
    "start assay there with this (or $ASSAY_REMOTE)"
  )

  /// The options for paths on other hosts.
  static let hosts = [rsh, remoteAssay]
}

extension ParsedArguments {
  /// Returns how other hosts are reached, by the options or else by the environment.
  func remoteShell() throws(UsageError) -> RemoteShell {
    func words(_ option: Option, _ variable: String) throws(UsageError) -> [String] {
      let command = text(option) ?? ThisProcess.environment(variable) ?? ""
      guard let words = RemoteShell.words(of: command) else {
        throw UsageError("\(has(option) ? "--" + option.name : variable): a quote is not closed")
      }
      return words
    }
    var shell = RemoteShell()
    shell.transport = try words(.rsh, "ASSAY_RSH")
    shell.program = try words(.remoteAssay, "ASSAY_REMOTE")
    return shell
  }
}
