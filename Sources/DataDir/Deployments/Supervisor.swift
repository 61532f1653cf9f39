package import ByteCoding

/// What starts a member, and starts it again when it ends.
package enum Supervisor: Equatable, Sendable {
  /// It runs the manifest at one path, which lies at the other while the pod is stopped.
  case kubelet(live: String, stopped: String, isLive: Bool)
  /// It runs a unit.
  case systemd(unit: String)
  /// It runs a service of a file.
  case compose(file: String, service: String)

  /// The commands that stop the member; none if its manifest is moved away already.
  var stop: [ShellCommand] {
    switch self {
    case .kubelet(let live, let stopped, let isLive): isLive ? [["mv", live, stopped]] : []
    case .systemd(let unit): [["systemctl", "stop", unit]]
    case .compose(let file, let service): [["docker", "compose", "-f", file, "stop", service]]
    }
  }

  /// The command that makes the supervisor read changed files; nil if it needs none.
  package var reload: ShellCommand? {
    if case .systemd = self { ["systemctl", "daemon-reload"] } else { nil }
  }

  /// The command that starts the stopped member.
  package var start: ShellCommand {
    switch self {
    case .kubelet(let live, let stopped, _): ["mv", stopped, live]
    case .systemd(let unit): ["systemctl", "start", unit]
    case .compose(let file, let service): ["docker", "compose", "-f", file, "up", "-d", service]
    }
  }

  /// Returns where a manifest lies while its pod is stopped; a kubelet reads all in its own folder.
  package static func stoppedPath(of manifest: String) -> String {
    (manifest.fileName + ".stopped").below(manifest.folder.folder)
  }
}
