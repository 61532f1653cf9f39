internal import ByteCoding
internal import DataDirReading
internal import Deployments
internal import Environment

/// Stops and starts the etcd of one data directory through its supervisor.
final class MemberService {
  /// How etcd is started, as of the last command; nil if the operator does that.
  private(set) var deployment: Deployment?
  /// The command that starts etcd and what its stop has ended, without waiting; nil if none is known.
  let startCommand: ShellCommand?

  private let directory: MemberDirectory
  private let seconds: Int
  private let host: any MemberHost

  /// Creates the service; one command may take this many seconds.
  init(
    _ deployment: Deployment?,
    _ directory: MemberDirectory,
    seconds: Int,
    on host: any MemberHost
  ) {
    (self.deployment, self.directory) = (deployment, directory)
    (self.seconds, self.host, startCommand) = (seconds, host, deployment?.startCommand)
  }

  /// Whether the manifest lies where a kubelet runs it.
  var isLiveManifest: Bool {
    if case .kubelet(_, _, isLive: true) = deployment?.supervisor { true } else { false }
  }

  /// Stops etcd, and waits for its end.
  func stop() throws {
    if let reset = deployment?.resetCommand { try run(reset) }
    for command in deployment?.stopCommands ?? [] { try run(command) }
    let seconds = deployment?.supervisor == nil ? 0 : seconds
    guard try directory.layout()?.waitUntilStopped(seconds: seconds, on: host) != false else {
      throw Refusal(
        reason: "a server has \(shown(directory.root)) open; stop etcd, and whatever restarts it"
      )
    }
    host.tell("etcd is stopped")
  }

  /// Starts etcd through its supervisor; returns false if no start command was run.
  func start() throws -> Bool {
    guard let startCommand, !isLiveManifest else { return false }
    try run(startCommand)
    return true
  }

  /// Changes flags of the stopped server.
  func change(_ changes: [FlagChange]) throws {
    guard let deployment else { return }
    try deployment.write(try deployment.texts(setting: changes, on: host.files), on: host)
    if let reload = deployment.supervisor?.reload { try run(reload) }
  }

  /// Runs a command, and reads the deployment again, whose manifest may have moved.
  private func run(_ command: ShellCommand) throws {
    try host.run(command, in: directory.root, seconds: seconds)
    deployment = try deployment.map {
      try Deployment($0.path, unit: $0.unit, host: host.machine, on: host.files)
    }
  }
}
