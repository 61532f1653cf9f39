package import ByteCoding
package import Environment

/// What a plan must know of how one member is stopped and started.
///
/// It is a plain value, so that another host can send it. Its commands run only on that host.
package struct MemberStart: Equatable, Sendable {
  /// The `--deployment` and `--unit` options; empty if no deployment is known.
  package var options: [String] = []
  /// The name of the member; nil if the deployment does not show it.
  package var name: String?
  /// The URLs that it advertises to clients.
  package var clientURLs: [String] = []
  /// The URLs that it advertises to its peers.
  package var peerURLs: [String] = []
  /// The peer URLs of the other members in `--initial-cluster`.
  package var otherPeerURLs: [String] = []
  /// The options with which a client gets past the TLS of the members.
  package var certificateOptions: [String] = []
  /// Whether it has `--initial-cluster-state existing`.
  package var joinsExisting = false
  /// Whether it has `--wal-dir`.
  package var hasLogDirectory = false

  /// The words of the commands that stop it.
  package var stop: [[String]] = []
  /// Those of the command that starts it; nil if no supervisor is known.
  package var start: [String]?
  /// Those of the command that makes the supervisor read changed files.
  package var reload: [String]?
  /// Those of the command that resets a limit on starts.
  package var reset: [String]?
  /// Whether a kubelet runs it.
  package var isOfKubelet = false
  /// The manifest of the API server beside that of etcd; nil if there is none.
  package var apiServer: String?
  /// The manifests of these two that lie outside the folder of the kubelet.
  package var parkedPaths: [String] = []

  /// The flags with which it cannot join a cluster.
  package var flagsAgainstJoining: [String] = []
  /// Why no command can give it the flags of a member that joins; nil if one can.
  package var refusalOfFlags: String?
  /// Whether it starts with `--force-new-cluster`.
  package var forcesNewCluster = false
  /// Whether a command can take that flag away.
  package var canEndForce = false

  /// The title of k3s or RKE2, if one of them runs it.
  package var product: String?
  /// The words of the command without which that product would discard the files.
  package var keep: [String]?
  /// The supervisor under which no step has been tried; nil if they have.
  package var untriedSupervisor: String?

  /// The change that takes `--force-new-cluster` away.
  package static let endOfForce: FlagChange = ("force-new-cluster", "")

  /// Knows nothing.
  package init() {}

  /// Takes what a deployment, if there is one, and the files around a data directory show.
  ///
  /// - Throws: `FileError` if a file of the deployment cannot be read.
  package init(_ deployment: Deployment?, of directory: String, on files: any WritableFileSystem)
    throws
  {
    let owner = deployment?.product ?? RancherProduct(owning: directory, on: files)
    (product, keep) = (owner?.title, owner?.keeping(directory, on: files)?.words)
    untriedSupervisor = deployment?.untriedSteps(in: directory)?.supervisor ?? product
    guard let deployment else { return }
    (options, name) = (deployment.options, deployment["name"])
    (clientURLs, peerURLs) = (deployment.clientURLs ?? [], deployment.peerURLs ?? [])
    (otherPeerURLs, certificateOptions) = (deployment.otherPeerURLs, deployment.certificateOptions)
    joinsExisting = deployment["initial-cluster-state"] == "existing"
    hasLogDirectory = deployment["wal-dir"] != nil
    (stop, start) = (deployment.stopCommands.map(\.allWords), deployment.startCommand?.words)
    (reload, reset) = (deployment.supervisor?.reload?.words, deployment.resetCommand?.words)
    if case .kubelet(let live, let stopped, let isLive) = deployment.supervisor {
      let path = "kube-apiserver.yaml".below(live.folder)
      let isParked = try !files.exists(path) && files.exists(Supervisor.stoppedPath(of: path))
      if try isParked || files.exists(path) { apiServer = path }
      isOfKubelet = true
      parkedPaths = (isLive ? [] : [stopped]) + (isParked ? [Supervisor.stoppedPath(of: path)] : [])
    }
    (flagsAgainstJoining, forcesNewCluster) = (
      deployment.flagsAgainstJoining, deployment.forcesNewCluster
    )
    do {
      _ = try deployment.texts(setting: deployment.changes(toJoin: "a=http://a:1"), on: files)
    } catch let error as DeploymentError {
      refusalOfFlags = deployment.doubt ?? error.message
    }
    let edit = Result { try deployment.texts(setting: [Self.endOfForce], on: files) }
    if case .success = edit { canEndForce = true }
  }

  /// Whether a deployment is known.
  package var isDeployed: Bool { !options.isEmpty }

  /// Whether the manifest of the API server lies outside the folder of the kubelet.
  package var isAPIServerParked: Bool {
    apiServer.map(Supervisor.stoppedPath).map(parkedPaths.contains) ?? false
  }

  /// Returns what goes with the steps for its directory; nil if they have run under the supervisor.
  package func untriedSteps(in directory: String) -> UntriedSteps? {
    untriedSupervisor.map { UntriedSteps(supervisor: $0, directory: directory) }
  }

  /// Returns the client URL of another member, by the distance between the ports of this one.
  package func clientURL(besides peerURL: String) -> String? {
    Deployment.clientURL(besides: peerURL, like: (clientURLs.first, peerURLs.first))
  }

  /// Returns the command that changes some flags.
  package func command(for changes: [FlagChange]) -> ShellCommand {
    ShellCommand(["assay", "member", "flags"] + options.dropFirst())
      .adding(changes.map { "\($0.name)=\($0.value)" } + ["--in-place"])
  }

}

extension MemberStart: JSONRecord {
  package static var blank: Self { Self() }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("options", &options)
    fields("name", &name)
    fields("clientURLs", &clientURLs)
    fields("peerURLs", &peerURLs)
    fields("otherPeerURLs", &otherPeerURLs)
    fields("certificateOptions", &certificateOptions)
    fields("joinsExisting", &joinsExisting)
    fields("hasLogDirectory", &hasLogDirectory)
    fields("stop", &stop)
    fields("start", &start)
    fields("reload", &reload)
    fields("reset", &reset)
    fields("isOfKubelet", &isOfKubelet)
    fields("apiServer", &apiServer)
    fields("parkedPaths", &parkedPaths)
    fields("flagsAgainstJoining", &flagsAgainstJoining)
    fields("refusalOfFlags", &refusalOfFlags)
    fields("forcesNewCluster", &forcesNewCluster)
    fields("canEndForce", &canEndForce)
    fields("product", &product)
    fields("keep", &keep)
    fields("untriedSupervisor", &untriedSupervisor)
  }
}
