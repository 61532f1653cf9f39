internal import Environment
internal import EtcdMember
internal import PropertyTesting

extension EtcdCluster {
  /// Lets a fault strike some host; the leader's more often than others.
  func inject(_ fault: Fault, _ dice: Dice) throws {
    guard let host = someHost(dice, prefersLeader: dice.oneIn(3)) else { return }
    let duration = dice.int(in: 500...6_000)
    isDisturbed = true
    switch fault {
    case .powerFailure: try stop(host, .powerFailure)
    case .interruptedWrite: host.files.losePower(at: dice.int(in: 1...40))
    case .interruptedSnapshot: host.failsAtNextSnapshot = true
    case .blackout:
      counts.add(.blackouts)
      for host in hosts { try stop(host, .powerFailure) }
    case .kill: if host.member != nil { try stop(host, .killed) }
    case .forcedNewCluster:
      // With other members, it may drop writes that they have acknowledged.
      guard hosts.count == 1, !settings.changesMembers, host.member != nil else { return }
      try stop(host, dice.oneIn(2) ? .killed : .powerFailure)
      host.forcesNewCluster = true
      note(.forcedClusters, .member(host.position), "will force a new cluster")
    case .restart:
      guard host.backlog == nil, let member = host.member else { return }
      queue.add(.stop(host, process: host.process, .orderly), at: now + 50)
      member.prepareToStop()
      try carryOutEffects(of: host)
    case .pause:
      guard host.backlog == nil, host.member != nil else { return }
      host.backlog = []
      counts.add(.pauses)
      trace?.enter(.paused, .member(host.position), "is paused", at: now)
      queue.add(.resume(host, process: host.process), at: now + duration)
    case .partition: partition(around: host, dice)
    case .unreliableNetwork: disturbNetwork(for: duration, dice)
    case .slowDisk:
      host.slowUntil = now + duration
      note(.slowDisks, .disk(host.position), "is slow for \(duration) ms")
    case .failedSync:
      host.needsReboot = true
      fail(.sync, on: host, "input/output error", dice)
    case .fullDisk:
      let operation: InMemoryFileSystem.Operation = dice.element(of: [.write, .create, .truncate])
      fail(operation, on: host, "no space left on device", dice)
    case .clock: disturbClock(of: host, dice)
    case .damage: damage(host, dice)
    }
  }

  /// Returns one of the hosts that are still in use.
  func someHost(_ dice: Dice, prefersLeader: Bool) -> Host? {
    let leaders = hosts.filter { prefersLeader && $0.member?.isLeader == true }
    let candidates = leaders.isEmpty ? hosts.filter { !$0.isRetired } : leaders
    return candidates.isEmpty ? nil : dice.element(of: candidates)
  }

  /// Ends a pause; the process may read from its clients before it hears from other members.
  func resume(_ host: Host) throws {
    guard var events = host.backlog.take() else { return }
    host.resumed = now
    func isRequest(_ event: HostEvent) -> Bool { if case .request = event { true } else { false } }
    if host.dice.oneIn(2) { events = events.filter(isRequest) + events.filter { !isRequest($0) } }
    for event in events { try handle(event, on: host) }
  }

  private func disturbNetwork(for duration: Int, _ dice: Dice) {
    let verb: String
    switch dice.int(in: 0...2) {
    case 0: (network.lossEnd, verb) = (now + duration, "loses")
    case 1: (network.delayEnd, verb) = (now + duration, "delays")
    default: (network.duplicationEnd, verb) = (now + duration, "duplicates")
    }
    trace?.add(.fault, .network, "\(verb) messages for \(duration) ms", at: now)
  }

  private func fail(
    _ operation: InMemoryFileSystem.Operation,
    on host: Host,
    _ reason: String,
    _ dice: Dice
  ) {
    let error = FileError.failed(path: "disk", operation: operation.rawValue, reason: reason)
    let isFrequent = operation == .write || operation == .sync
    host.files.fail(operation, at: isFrequent ? dice.int(in: 1...15) : 1, with: error)
  }

  /// Changes a clock; a server's clock is monotonic, so it goes back only between two processes.
  private func disturbClock(of host: Host, _ dice: Dice) {
    let lane = ClusterTrace.Lane.member(host.position)
    if host.member == nil {
      host.clock.jump(by: -3_600_000)
      note(.clockJumps, lane, "has its clock set back by an hour")
    } else if dice.oneIn(2) {
      let jump = dice.int(in: 100...5_000)
      host.clock.jump(by: jump)
      leases.clockJumped(by: jump)
      note(.clockJumps, lane, "has its clock jump ahead by \(jump) ms")
    } else {
      let rate = dice.int(in: HostClock.rates)
      host.clock.setRate(rate, at: now)
      leases.clockRuns(at: rate)
      note(.clockSkews, lane, "has its clock run at \(rate) %")
    }
  }

  // MARK: Damage

  /// Schedules damage to the disk of a host, if the rules of ``DiskDamage`` allow it.
  private func damage(_ host: Host, _ dice: Dice) {
    guard DiskDamage.isSurvivable(settings), hosts.allSatisfy({ $0.damage == nil }),
      host.member?.isPublished == true
    else { return }
    host.damage = dice.element(of: DiskDamage.allCases)
    if host.damage == .lostSync { host.files.loseNextSync() }
    queue.add(.stop(host, process: host.process, .powerFailure), at: now + dice.int(in: 50...900))
  }

  /// Takes a host out of service, and checks what `assay verify` says about its damaged disk.
  func destroy(_ host: Host, by damage: DiskDamage) throws {
    let intact = host.files.afterKill()
    intact.cancelFaults()
    host.isRetired = true
    host.end(leaving: InMemoryFileSystem())
    let (damaged, path, text) = damage.applied(to: intact, host.dice)
    note(.damagedDisks, .disk(host.position), text)
    counts.add(try DiskCheck(host).requireReport(on: damaged, at: path, text, intact: intact))
  }
}
