internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import Findings

/// Fits the steps of a recovery to whatever starts etcd, and starts it again when it ends.
///
/// Steps that change a member begin with stopping it. With a deployment, that is a command, and so
/// are the change of its flags and its start. Without one, the operator is asked to.
struct Supervision {
  private var deployment: Deployment?
  /// The data directory that the deployment runs; nil if it was not verified.
  private var root: String?
  /// The peer URLs of the other members.
  private var otherPeerURLs: [String] = []
  /// The manifest of the API server beside that of etcd; nil if there is none.
  private var apiServer: String?
  /// Whether interrupted steps have left that manifest outside the folder of the kubelet.
  private var isAPIServerStopped = false
  /// Why no command can give the deployment the flags of a member that joins; nil if one can.
  private var refusalOfFlags: String?

  /// Removes the mark for which k3s or RKE2 would discard the member; nil if it has none.
  private var tombstone: ShellCommand?
  /// Whether a command can take `--force-new-cluster` away.
  private var canEndForce = false

  /// Whether it is known where the server keeps its log.
  var knowsLog: Bool { deployment?.supervisor != nil || deployment?["wal-dir"] != nil }

  /// Whether a command stops and starts the member.
  var hasSupervisor: Bool { deployment?.supervisor != nil }

  private static let endOfForce: FlagChange = ("force-new-cluster", "")

  /// Knows no deployment.
  init() {}

  /// Knows how the member in a data directory runs.
  ///
  /// - Throws: `FileError` if a file of the deployment cannot be read.
  init(
    _ deployment: Deployment,
    root: String?,
    otherPeerURLs: [String],
    on files: any WritableFileSystem
  ) throws {
    (self.deployment, self.root, self.otherPeerURLs) = (deployment, root, otherPeerURLs)
    tombstone = root.flatMap { deployment.product?.keeping($0, on: files) }
    if case .kubelet(let live, _, _) = deployment.supervisor {
      let path = live.parentDirectory + "/kube-apiserver.yaml"
      isAPIServerStopped = try !files.exists(path) && files.exists(Supervisor.stoppedPath(of: path))
      if try isAPIServerStopped || files.exists(path) { apiServer = path }
    }
    do {
      _ = try deployment.texts(setting: deployment.changes(toJoin: "a=http://a:1"), on: files)
    } catch let error as DeploymentError {
      refusalOfFlags = deployment.doubt ?? error.message
    }
    let edit = Result { try deployment.texts(setting: [Self.endOfForce], on: files) }
    if case .success = edit { canEndForce = true }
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
    var changed = steps.filter(\.purpose.changesMember).compactMap(\.directory)
      .reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
    // A restore raises the revision, so that clients notice by themselves.
    let goesBack = steps.lastIndex { $0.isRepair && !$0.losses.isEmpty }
    if let goesBack, apiServer == nil, !steps[goesBack].command.allWords.contains("--consistent") {
      steps[goesBack].hints.append(.restartClients)
    }
    changed.removeAll { shortenReplacement(of: $0, in: &steps) }
    let restarted = steps.filter(\.purpose.restartsByHand).compactMap(\.directory)
    for directory in changed + restarted.filter({ !changed.contains($0) }) {
      addStart(of: directory, to: &steps)
    }
    let made = steps.filter { $0.purpose == .makeDirectory }.map(\.directory)
    let stops = changed.flatMap { directory in
      // No server has the files of a directory that does not exist.
      (self.stop(directory) + copy(directory)).filter { step in
        !made.contains(directory) || [.stopService, .stopPod(name: "etcd")].contains(step.purpose)
      }.map { $0.on(directory) }
    }
    guard let manifest = apiServer, goesBack != nil || isAPIServerStopped && !changed.isEmpty else {
      return stops + steps
    }
    let (stopped, name) = (Supervisor.stoppedPath(of: manifest), "the API server")
    let stop = RecoveryStep(["mv", manifest, stopped], .stopPod(name: name))
    // It comes back with its etcd, also if a check fails or other members are still to join.
    let started = steps.firstIndex { $0.purpose == .startPod(name: "etcd") }
    let end =
      started.map { $0 + 1 } ?? steps.firstIndex { $0.purpose == .waitUntilServing } ?? steps.count
    steps.insert(RecoveryStep(["mv", stopped, manifest], .startPod(name: name)), at: end)
    return (isAPIServerStopped ? [] : [stop]) + stops + steps
  }

  /// Returns whether the deployment runs a directory.
  func runs(_ directory: String) -> Bool { deployment(of: directory) != nil }

  /// Returns the client URLs of the member in a directory; empty if no deployment shows them.
  func clientURLs(of directory: String) -> [String] { deployment(of: directory)?.clientURLs ?? [] }

  /// Returns the deployment if it runs a directory.
  private func deployment(of directory: String) -> Deployment? {
    directory == root ? deployment : nil
  }

  /// Leaves to `assay member replace` all that it can do; returns whether it stops and starts, too.
  private func shortenReplacement(of directory: String, in steps: inout [RecoveryStep]) -> Bool {
    let all = steps.indices.filter { steps[$0].directory == directory }
    let positions = all.drop { !steps[$0].purpose.replacesMember }
    guard let first = positions.first else { return false }
    let own = deployment(of: directory)
    let isOfProduct = own?.product != nil || RancherProduct(owning: directory) != nil
    guard isOfProduct || own != nil && refusalOfFlags == nil else { return false }
    let isWhole = !isOfProduct && own?.supervisor != nil
    // The command takes the certificates from the deployment itself.
    var command = (own?.certificateOptions ?? []).reduce(steps[first].command) { $0.removing($1) }
    if isWhole { command = command.removing("--no-start") }
    steps[first].command = command.removing("--yes")
      .adding(own?.options ?? []).adding(["--yes"])
    steps[first].hints.removeAll { $0 == .addCertificates && isOfProduct }
    if let names = own?.flagsAgainstJoining, !names.isEmpty, !isOfProduct {
      steps[first].hints.append(.removesFlags(names))
    }
    // Without a supervisor, the step that allows the start stays.
    let keptCount = isWhole || isOfProduct ? 1 : 2
    for position in positions.prefix(keptCount) where steps[position].purpose == .allowJoining {
      steps[position].purpose = .allowStartWithNewFlags
    }
    for position in positions.dropFirst(keptCount).reversed() { steps.remove(at: position) }
    return isWhole && first == all.first
  }

  private func stop(_ directory: String) -> [RecoveryStep] {
    let own = deployment(of: directory)
    let product = own?.product ?? RancherProduct(owning: directory)
    let wait = RecoveryStep(
      ["assay", "member", "wait", directory],
      .waitUntilStopped(product: product?.title, isStopped: own?.supervisor != nil),
      hints: own != nil && own?.supervisor == nil ? [.nameSupervisor] : []
    )
    let purpose: Purpose = own?.isOfKubelet == true ? .stopPod(name: "etcd") : .stopService
    return (own?.stopCommands ?? []).map { RecoveryStep($0, purpose) } + [wait]
  }

  /// Returns the copy that comes before steps which have not been tried under the supervisor.
  private func copy(_ directory: String) -> [RecoveryStep] {
    let untried =
      deployment(of: directory)?.untriedSteps(in: directory)
      ?? RancherProduct(owning: directory)?.untriedSteps(in: directory)
    guard let untried else { return [] }
    return untried.copyCommands.enumerated().map { position, command in
      RecoveryStep(
        command,
        .copyFirst(caution: position == 0 ? untried.caution : "copies the member")
      )
    }
  }

  /// Adds the start of a member after its last change, or makes its supervisor do the start.
  private func addStart(of directory: String, to steps: inout [RecoveryStep]) {
    guard var last = steps.lastIndex(where: { $0.directory == directory }) else { return }
    let own = deployment(of: directory)
    if steps[last].purpose.restartsByHand { return restart(at: last, by: own, in: &steps) }
    let leavesStart = steps[last].command.allWords.contains("--no-start")
    guard !steps[last].purpose.replacesMember || leavesStart else { return }
    var reload: ShellCommand?
    if let cluster = steps[last].flags["initial-cluster"] {
      guard let own else { return }
      if let refusalOfFlags { return steps[0].hints.append(.flagsByHand(reason: refusalOfFlags)) }
      steps.remove(at: last)
      last -= 1
      // The step before allows the start, and must not do so unless the flags have changed.
      steps[last].command = [own.supervisor?.reload, steps[last].command].compactMap { $0 }
        .reduce(own.command(for: own.changes(toJoin: cluster))) { $0.followed(by: .and, $1) }
      steps[last].purpose = .setFlags
    } else if let own, own.forcesNewCluster {
      guard canEndForce else { return steps[last].hints.append(.endForceByHand) }
      last += 1
      steps.insert(RecoveryStep(own.command(for: [Self.endOfForce]), .endForce), at: last)
      // Edit the file in a separate step: `set -e` ignores a failure on the left side of `&&`.
      reload = own.supervisor?.reload
    }
    if let own, let start = own.supervisor?.start {
      steps.insert(
        own.step(reload?.followed(by: .and, start) ?? start, on: directory),
        at: last + 1
      )
    } else {
      steps[last].hints.insert(.thenStart, at: 0)
    }
  }

  /// Lets the supervisor do a start that the plan does by hand.
  private func restart(at position: Int, by own: Deployment?, in steps: inout [RecoveryStep]) {
    let hand = steps[position]
    guard let directory = hand.directory else { return }
    var new = [hand]
    if let product = own?.product ?? RancherProduct(owning: directory) {
      let wait: ShellCommand = ["assay", "member", "wait", directory, "--running"]
      new = [RecoveryStep(wait, .waitUntilRunning(product: product.title)).on(directory)]
    }
    if let own, own.forcesNewCluster, !canEndForce {
      return steps[max(position - 1, 0)].hints.append(.endForceByHand)
    }
    let endsForce = own?.forcesNewCluster == true
    if let own, let supervisor = own.supervisor {
      let reload = endsForce ? supervisor.reload : nil
      new = [
        own.step(reload?.followed(by: .and, supervisor.start) ?? supervisor.start, on: directory)
      ]
    }
    if let tombstone, own != nil {
      new.insert(
        RecoveryStep(
          tombstone,
          .recoverOriginal(how: "keeps the next start from setting the directory aside")
        ),
        at: 0
      )
    }
    // The file is edited in a step of its own: `set -e` ignores a failure on the left side of `&&`.
    if let own, endsForce {
      new.insert(RecoveryStep(own.command(for: [Self.endOfForce]), .endForce), at: 0)
    }
    guard new != [hand] else { return }
    steps.remove(at: position)
    // Before the starts by hand, so that it stays in one block with the earlier steps.
    let first = steps[..<position].lastIndex { !$0.purpose.startsByHand }.map { $0 + 1 } ?? 0
    steps.insert(contentsOf: new, at: first)
  }

  /// Gives a client the certificates of the deployment, and endpoints where no file has them.
  private func withEndpoints(_ generic: RecoveryStep) -> RecoveryStep {
    guard let deployment,
      generic.command.program == "etcdctl" || generic.purpose.replacesMember
        || generic.purpose == .waitUntilServing
    else { return generic }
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

extension Deployment {
  /// Returns the command that changes some flags.
  fileprivate func command(for changes: [FlagChange]) -> ShellCommand {
    ShellCommand(["assay", "member", "flags", path] + unitOption)
      .adding(changes.map { "\($0.name)=\($0.value)" } + ["--in-place"])
  }

  /// Returns the step in which its supervisor starts the member.
  fileprivate func step(_ command: ShellCommand, on directory: String) -> RecoveryStep {
    RecoveryStep(command, isOfKubelet ? .startPod(name: "etcd") : .startService).on(directory)
  }

  /// The `--deployment` and `--unit` options for this deployment.
  var options: [String] { ["--deployment", path] + unitOption }

  fileprivate var unitOption: [String] { unit.map { ["--unit", $0] } ?? [] }
  fileprivate var isOfKubelet: Bool { if case .kubelet = supervisor { true } else { false } }
}
