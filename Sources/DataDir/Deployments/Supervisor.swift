package import ByteCoding

/// What starts a member, and starts it again when it ends.
package enum Supervisor: Equatable, Sendable {
  /// It runs the manifest at one path, which lies at the other while the pod is stopped.
  case kubelet(live: String, stopped: String, isLive: Bool)
  /// It runs a unit.
  case systemd(unit: String)
  /// It runs a service; `command` names Compose, the project and all its files.
  ///
  /// `container` is the name of the container that the service has; nil if it has none.
  case compose(command: [String], service: String, container: String?)

  /// The commands that stop the member; none if its manifest is moved away already.
  var stop: [ShellCommand] {
    switch self {
    case .kubelet(let live, let stopped, let isLive): isLive ? [["mv", live, stopped]] : []
    case .systemd(let unit): [["systemctl", "stop", unit]]
    case .compose(_, _, let container?): [["docker", "stop", container]]
    case .compose(let command, let service, nil): [ShellCommand(command + ["stop", service])]
    }
  }

  /// The command that makes the supervisor read changed files; nil if it needs none.
  package var reload: ShellCommand? {
    switch self {
    case .kubelet, .compose(_, _, nil): nil
    case .systemd: ["systemctl", "daemon-reload"]
    case .compose(let command, let service, _):
      ShellCommand(command + ["up", "--no-start", "--no-deps", "--pull", "never", service])
    }
  }

  /// The command that starts the stopped member, and does not wait for a quorum.
  ///
  /// A container that exists is started as it is, so it keeps its volumes and its image.
  package var start: ShellCommand {
    switch self {
    case .kubelet(let live, let stopped, _): ["mv", stopped, live]
    // With `Type=notify`, the start of a unit ends only when etcd has a quorum.
    case .systemd(let unit): ["systemctl", "start", unit, "--no-block"]
    case .compose(_, _, let container?): ["docker", "start", container]
    case .compose(let command, let service, nil):
      ShellCommand(command + ["up", "-d", "--no-deps", service])
    }
  }

  /// Returns where a manifest lies while its pod is stopped; a kubelet reads all in its own folder.
  package static func stoppedPath(of manifest: String) -> String {
    (manifest.fileName + ".stopped").below(manifest.folder.folder)
  }
}
