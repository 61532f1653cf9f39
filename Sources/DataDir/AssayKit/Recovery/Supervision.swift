internal import ByteCoding
internal import DataDirReading
internal import Deployments
internal import Environment
internal import Findings

/// Fits the steps of a recovery to whatever starts etcd, and starts it again when it ends.
///
/// Steps that change a member begin with stopping it. With a deployment, that is a command, and so
/// are the change of its flags and its start. Without one, the operator is asked to.
struct Supervision {
  /// What starts the member of a deployment.
  private enum Supervisor {
    /// It runs the manifest at one path, which lies at the other while the pod is stopped.
    case kubelet(live: String, stopped: String, isLive: Bool, hasAPIServer: Bool)
    case systemd
  }

  private var deployment: Deployment?
  /// The data directory to which the deployment belongs.
  private var root: String?
  private var supervisor: Supervisor?
  /// The peer URLs of the other members.
  private var otherPeerURLs: [String] = []

  /// Whether it is known where the server keeps its log.
  var knowsLog: Bool { deployment != nil }

  /// Knows no deployment.
  init() {}

  /// Knows how the member in a data directory runs.
  ///
  /// - Throws: `FileError` if the folder of the deployment cannot be read.
  init(
    _ deployment: Deployment,
    root: String?,
    otherPeerURLs: [String],
    on files: any WritableFileSystem
  ) throws(FileError) {
    (self.deployment, self.root, self.otherPeerURLs) = (deployment, root, otherPeerURLs)
    guard Self.product(owning: deployment.dataDirectory ?? "") == nil else { return }
    guard deployment.form == .staticPod else {
      supervisor = .systemd
      return
    }
    let name = String(deployment.path.split(separator: "/").last ?? "")
    var folder = String(deployment.path.dropLast(name.count))
    folder = try files.realPath(folder.isEmpty ? "." : folder)
    // A manifest beside the folder `manifests` was moved there to stop its pod.
    let isLive = try !files.exists(folder + "/manifests")
    let watched = isLive ? folder : folder + "/manifests"
    let own = name.hasSuffix(".stopped") ? String(name.dropLast(8)) : name
    supervisor = .kubelet(
      live: watched + "/" + own,
      stopped: isLive ? Self.stoppedPath(of: watched + "/" + own) : folder + "/" + name,
      isLive: isLive,
      hasAPIServer: try files.exists(watched + "/kube-apiserver.yaml")
    )
  }

  /// Returns where a manifest lies while its pod is stopped; a kubelet reads all in its own folder.
  private static func stoppedPath(of manifest: String) -> String {
    let parts = manifest.split(separator: "/")
    return "/" + (parts.dropLast(2) + parts.suffix(1)).joined(separator: "/") + ".stopped"
  }

  /// Returns the product that writes the flags of the member in a directory; nil for none.
  private static func product(owning directory: String) -> String? {
    [("k3s", "k3s"), ("rke2", "RKE2")].first { directory.hasSuffix("\($0.0)/server/db/etcd") }?.1
  }

  /// Returns steps with those that stop and start the members.
  ///
  /// - Parameters:
  ///   - generic: The steps.
  ///   - usual: The data directory of those that name none.
  /// - Returns: The complete steps.
  func steps(_ generic: [RecoveryStep], in usual: String?) -> [RecoveryStep] {
    var steps = generic.map { step in
      withEndpoints(step.purpose.changesMember && step.directory == nil ? step.on(usual) : step)
    }
    let changed = steps.filter(\.purpose.changesMember).compactMap(\.directory)
      .reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
    // A restore raises the revision, so that clients notice by themselves.
    let goesBack = steps.contains { $0.isRepair && !$0.losses.allSatisfy(\.isOfTornTail) }
    if goesBack, apiServer == nil { steps[steps.count - 1].hints.append(.restartClients) }
    for directory in changed { addStart(of: directory, to: &steps) }
    let stops = changed.flatMap(stop)
    guard goesBack, let manifest = apiServer else { return stops + steps }
    let (stopped, name) = (Self.stoppedPath(of: manifest), "the API server")
    return [RecoveryStep(["mv", manifest, stopped], .stopPod(name: name))] + stops + steps
      + [RecoveryStep(["mv", stopped, manifest], .startPod(name: name))]
  }

  /// The manifest of the API server beside that of etcd; nil if there is none.
  private var apiServer: String? {
    guard case .kubelet(let live, _, _, hasAPIServer: true) = supervisor else { return nil }
    return "/"
      + (live.split(separator: "/").dropLast() + ["kube-apiserver.yaml"]).joined(separator: "/")
  }

  private func stop(_ directory: String) -> [RecoveryStep] {
    let supervisor = directory == root ? supervisor : nil
    let wait = RecoveryStep(
      ["assay", "member", "wait", directory],
      .waitUntilStopped(product: Self.product(owning: directory), isStopped: supervisor != nil)
    )
    switch supervisor {
    case .kubelet(let live, let stopped, isLive: true, _):
      return [RecoveryStep(["mv", live, stopped], .stopPod(name: "etcd")), wait]
    case .systemd: return [RecoveryStep(["systemctl", "stop", "etcd"], .stopUnit), wait]
    case .kubelet, nil: return [wait]
    }
  }

  /// Adds the start of a member after its last change, or makes its supervisor do the start.
  private func addStart(of directory: String, to steps: inout [RecoveryStep]) {
    guard let last = steps.lastIndex(where: { $0.directory == directory }) else { return }
    let flags = steps[last].flags.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
    let isOwn = directory == root
    guard isOwn, let supervisor, let deployment, flags.isEmpty || !deployment.isIndirect else {
      let isStarted = steps.contains { $0.hints.contains(where: \.isAboutStart) }
      let product =
        Self.product(owning: directory) ?? (isOwn && deployment != nil ? "The pod" : nil)
      if flags.isEmpty, !isStarted { steps[last].hints.insert(.thenStartAsBefore, at: 0) }
      if !flags.isEmpty, let product { steps[0].hints.append(.managed(by: product)) }
      return
    }
    var (start, file) = (RecoveryStep(["systemctl", "start", "etcd"], .startUnit), deployment.path)
    if case .kubelet(let live, let stopped, _, _) = supervisor {
      (start, file) = (RecoveryStep(["mv", stopped, live], .startPod(name: "etcd")), stopped)
    }
    guard !flags.isEmpty else { return steps.insert(start, at: last + 1) }
    steps[last] = start
    let change = ShellCommand(["assay", "member", "flags", file] + flags + ["--in-place"])
    // The flags change before the step that allows a start.
    steps.insert(RecoveryStep(change, .setFlags), at: max(last - 1, 0))
  }

  /// Gives `etcdctl` the certificates of the deployment, and endpoints where no file has them.
  private func withEndpoints(_ generic: RecoveryStep) -> RecoveryStep {
    guard let deployment, generic.command.program == "etcdctl" else { return generic }
    var step = generic
    let urls = otherPeerURLs.compactMap(deployment.clientURL)
    if !urls.isEmpty {
      let option = "--endpoints=" + urls.joined(separator: ",")
      step.command = step.command.replacing("--endpoints=ENDPOINT", with: option)
      step.hints.removeAll { $0 == .replaceEndpoint }
    }
    guard !deployment.certificateOptions.isEmpty else { return step }
    step.command = step.command.adding(deployment.certificateOptions)
    step.hints.removeAll { $0 == .addCertificates }
    return step
  }
}

extension RecoveryStep.Hint {
  fileprivate var isAboutStart: Bool { if case .thenStart = self { true } else { false } }
}
