internal import ByteCoding
internal import DataDirReading
internal import Deployments
internal import Findings
internal import RemoteFiles

/// Fits the steps of a recovery to whatever starts etcd, and starts it again when it ends.
///
/// Steps that change a member begin with stopping it. With a supervisor, that is a command, and so
/// are the change of its flags and its start. Without one, the operator is asked to.
struct Supervision {
  /// How the member in each data directory is started.
  var starts: [String: MemberStart] = [:]
  /// The deployment that the operator has named, whichever directory it runs; nil for none.
  var named: MemberStart?
  /// The peer URLs of the members beside the first one.
  var otherPeerURLs: [String] = []
  /// The client URLs that the operator has given, for steps that have none.
  var endpoints: String?
  /// The certificates that the operator has given, for steps that have none.
  var certificateOptions: [String] = []

  /// Returns whether a deployment runs a directory.
  func runs(_ directory: String) -> Bool { starts[directory]?.isDeployed == true }

  /// Returns whether it is known where the server of a directory keeps its log.
  func knowsLog(of directory: String) -> Bool {
    (starts[directory].flatMap { $0.isDeployed ? $0 : nil } ?? named)
      .map { $0.start != nil || $0.hasLogDirectory || $0.product != nil } ?? false
  }

  /// Returns steps with those that stop and start the members.
  ///
  /// - Parameters:
  ///   - generic: The steps.
  ///   - usual: The data directory of those that name none.
  /// - Returns: The complete steps.
  func steps(_ generic: [RecoveryStep], in usual: String?) -> [RecoveryStep] {
    var steps = generic.map { step in
      withEndpoints(
        step.purpose.changesMember && step.directory == nil ? step.on(usual) : step,
        usual
      )
    }
    var changed = steps.filter(\.purpose.changesMember).compactMap(\.directory)
      .reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
    // A restore raises the revision, so that clients notice by themselves.
    let goesBack = steps.lastIndex { $0.isRepair && !$0.losses.isEmpty }
    if let goesBack, starts.values.allSatisfy({ $0.apiServer == nil }),
      !steps[goesBack].command.allWords.contains("--consistent")
    {
      steps[goesBack].hints.append(.restartClients)
    }
    let startsAny = !changed.isEmpty || steps.contains { $0.purpose == .waitUntilServing }
    changed.removeAll { shortenReplacement(of: $0, in: &steps) }
    let restarted = steps.filter(\.purpose.restartsByHand).compactMap(\.directory).filter {
      !changed.contains($0)
    }
    for directory in changed + restarted { addStart(of: directory, to: &steps) }
    let made = steps.filter { $0.purpose == .makeDirectory }.map(\.directory)
    var stops = (changed + restarted).compactMap { directory in
      starts[directory]?.reset.map {
        RecoveryStep(ShellCommand($0), .resetStartLimit).on(directory)
      }
    }
    stops += changed.flatMap { directory in
      // No server has the files of a directory that does not exist.
      (stop(directory) + copy(directory)).filter { step in
        !made.contains(directory) || [.stopService, .stopPod(name: "etcd")].contains(step.purpose)
      }.map { $0.on(directory) }
    }
    for (directory, own) in starts.sorted(by: { $0.key > $1.key }) {
      guard let live = own.apiServer, goesBack != nil || own.isAPIServerParked && startsAny else {
        continue
      }
      let (parked, name) = (Supervisor.stoppedPath(of: live), "the API server")
      // It comes back with its etcd, also if a check fails or other members are still to join.
      let end =
        steps.lastIndex { $0.directory == directory }.map { $0 + 1 }
        ?? steps.firstIndex { $0.purpose == .waitUntilServing } ?? steps.count
      steps.insert(
        RecoveryStep(["mv", parked, live], .startPod(name: name)).beside(directory),
        at: end
      )
      if own.isAPIServerParked { continue }
      stops.insert(
        RecoveryStep(["mv", live, parked], .stopPod(name: name)).beside(directory),
        at: 0
      )
    }
    return stops + steps
  }

  /// Leaves to `assay member replace` all that it can do; returns whether it stops and starts, too.
  private func shortenReplacement(of directory: String, in steps: inout [RecoveryStep]) -> Bool {
    let all = steps.indices.filter { steps[$0].directory == directory }
    let positions = all.drop { !steps[$0].purpose.replacesMember }
    guard let first = positions.first, let own = starts[directory],
      own.product != nil || own.isDeployed && own.refusalOfFlags == nil
    else { return false }
    let isWhole = own.start != nil
    // The command takes the certificates from the deployment itself.
    var command = own.certificateOptions.reduce(steps[first].command) { $0.removing($1) }
    if isWhole { command = command.removing("--no-start") }
    steps[first].command = command.removing("--yes").adding(own.options).adding(["--yes"])
    steps[first].hints.removeAll { $0 == .addCertificates && own.product != nil }
    if !own.flagsAgainstJoining.isEmpty, own.product == nil {
      steps[first].hints.append(.removesFlags(own.flagsAgainstJoining))
    }
    // Without a supervisor, the steps that allow the start and that follow it stay.
    for position in positions.dropFirst().reversed() {
      switch steps[position].purpose {
      case _ where isWhole || own.product != nil, .startNewMember: steps.remove(at: position)
      case .allowJoining:
        steps[position].purpose = .allowStartWithNewFlags
        steps[position].hints.insert(.thenStart, at: 0)
      case _: steps[position].command = steps[first].command
      }
    }
    if own.product != nil { steps[first].hints.insert(.thenStart, at: 0) }
    return isWhole && first == all.first
  }

  private func stop(_ directory: String) -> [RecoveryStep] {
    let own = starts[directory] ?? MemberStart()
    let wait = RecoveryStep(
      ["assay", "member", "wait", directory],
      .waitUntilStopped(product: own.product, isStopped: own.start != nil),
      hints: own.isDeployed && own.start == nil && own.product == nil ? [.nameSupervisor] : []
    )
    let purpose: Purpose = own.isOfKubelet ? .stopPod(name: "etcd") : .stopService
    return own.stop.map { RecoveryStep(ShellCommand($0), purpose) } + [wait]
  }

  /// Returns the copy that comes before steps which have not been tried under the supervisor.
  private func copy(_ directory: String) -> [RecoveryStep] {
    guard let untried = starts[directory]?.untriedSteps(in: directory) else { return [] }
    return untried.copyCommands.enumerated().map { position, command in
      RecoveryStep(
        command,
        .copyFirst(caution: position == 0 ? untried.caution : "copies the member")
      )
    }
  }

  /// Adds the start of a member after its last change, or makes its supervisor do the start.
  private func addStart(of directory: String, to steps: inout [RecoveryStep]) {
    let own = starts[directory] ?? MemberStart()
    guard var last = steps.lastIndex(where: { $0.directory == directory && !$0.purpose.promotes }),
      !steps[last].purpose.replacesMember, !steps[last].hints.contains(.thenStart)
    else { return }
    if steps[last].purpose.restartsByHand { return restart(at: last, by: own, in: &steps) }
    if steps[last].flags["initial-cluster"] != nil {
      // `member replace` changes the flags wherever a command can.
      if let reason = own.refusalOfFlags { steps[0].hints.append(.flagsByHand(reason: reason)) }
      return
    }
    if own.forcesNewCluster, !own.canEndForce { return steps[last].hints.append(.endForceByHand) }
    let new = own.preparation(of: directory) + [own.startStep(on: directory)].compactMap { $0 }
    steps.insert(contentsOf: new, at: last + 1)
    last += new.count
    if own.start == nil { steps[last].hints.insert(.thenStart, at: 0) }
  }

  /// Lets the supervisor do a start that the plan does by hand.
  private func restart(at position: Int, by own: MemberStart, in steps: inout [RecoveryStep]) {
    let hand = steps[position]
    guard let directory = hand.directory else { return }
    if own.forcesNewCluster, !own.canEndForce {
      return steps[max(position - 1, 0)].hints.append(.endForceByHand)
    }
    let wait = own.product.map {
      RecoveryStep(
        ["assay", "member", "wait", directory, "--running"],
        .waitUntilRunning(product: $0)
      ).on(directory)
    }
    let new = own.preparation(of: directory) + [own.startStep(on: directory) ?? wait ?? hand]
    guard new != [hand] else { return }
    steps.remove(at: position)
    // Before the starts by hand, so that it stays in one block with the earlier steps.
    let first = steps[..<position].lastIndex { !$0.purpose.startsByHand }.map { $0 + 1 } ?? 0
    steps.insert(contentsOf: new, at: first)
  }

  /// Gives a client the certificates of its host, and endpoints where no file has them.
  private func withEndpoints(_ generic: RecoveryStep, _ usual: String?) -> RecoveryStep {
    guard
      generic.command.program == "etcdctl" || generic.purpose.replacesMember
        || generic.purpose.promotes || generic.purpose == .waitUntilServing
    else { return generic }
    let place = generic.directory ?? generic.runsBeside ?? usual
    let own =
      place.flatMap { runs($0) ? starts[$0] : nil }
      ?? (place.flatMap(RemotePath.init) == nil ? named : nil)
    var step = generic
    let peers = otherPeerURLs.isEmpty ? own?.otherPeerURLs ?? [] : otherPeerURLs
    let urls = endpoints ?? peers.compactMap { own?.clientURL(besides: $0) }.joined(separator: ",")
    if !urls.isEmpty {
      step.command = step.command.replacing("--endpoints=ENDPOINT", with: "--endpoints=" + urls)
      step.hints.removeAll { $0 == .replaceEndpoint }
    }
    let options = certificateOptions.isEmpty ? own?.certificateOptions ?? [] : certificateOptions
    guard !options.isEmpty else { return step }
    step.command = step.command.adding(options)
    step.hints.removeAll { $0 == .addCertificates }
    return step
  }
}

extension MemberStart {
  /// Returns the steps without which a start would undo the recovery.
  fileprivate func preparation(of directory: String) -> [RecoveryStep] {
    let tombstone = keep.map { RecoveryStep(ShellCommand($0), .removeTombstone) }
    // The file is edited in a step of its own: `set -e` ignores a failure on the left side of `&&`.
    let force = forcesNewCluster ? RecoveryStep(command(for: [Self.endOfForce]), .endForce) : nil
    return [force, tombstone].compactMap { $0?.on(directory) }
  }

  /// Returns the step in which its supervisor starts the member; nil if none is known.
  fileprivate func startStep(on directory: String) -> RecoveryStep? {
    guard let start = start.map(ShellCommand.init(_:)) else { return nil }
    let first = forcesNewCluster ? reload.map(ShellCommand.init(_:)) : nil
    let purpose: Purpose = isOfKubelet ? .startPod(name: "etcd") : .startService
    return RecoveryStep(first?.followed(by: .and, start) ?? start, purpose).on(directory)
  }
}
