internal import ClientEngine
internal import Environment
internal import EtcdMessages
internal import EtcdSimulation
internal import GRPCFormat
internal import PropertyTesting
internal import ProtoWire
internal import SystemIO

// The simulator's faults, as far as they can strike a real process: a damaged disk becomes a replaced
// member, and a slow disk a short pause, because only episodes have gates. Members without disks of
// their own are killed instead of losing power.
extension LiveCluster {
  /// Returns a member that answers; the leader more often than others.
  func someMember(_ dice: Dice) -> LiveMember? {
    let (number, prefersLeader) = (dice.int(in: 0...419), dice.oneIn(4))
    let serving = members.filter { $0.isServing && !$0.isLeaving }
    return serving.first { prefersLeader && $0.position == leader }
      ?? (serving.isEmpty ? nil : serving[number % serving.count])
  }

  /// Lets a fault strike; some need requests of their own.
  func inject(_ fault: Fault, _ dice: Dice, under workload: Workload) {
    guard let member = someMember(dice) else { return }
    let duration = dice.int(in: 200...2_000)
    switch fault {
    case .kill: kill(member, forMilliseconds: duration / 2)
    case .powerFailure, .forcedNewCluster: cutPower(of: member, forMilliseconds: duration / 2)
    case .fullDisk where member.disk != nil:
      fillDisk(of: member, for: duration, dice, under: workload)
    case .fullDisk, .failedSync:
      // The writes are applied but not committed, and nothing is committed after them.
      workload.load(member, dice)
      after(dice.int(in: 5...40)) { [self] in
        defragment(member) { [self] in kill(member, forMilliseconds: duration / 4) }
      }
    case .interruptedSnapshot where members.count > 2:
      leaveBehind(member, dice, under: workload)
    case .partition where members.count > 2 && dice.oneIn(4):
      leaveBehind(member, dice, under: workload)
    case .interruptedWrite, .interruptedSnapshot:
      workload.load(member, dice)
      if dice.oneIn(3) { after(dice.int(in: 2...10)) { [self] in defragment(member) } }
      after(dice.int(in: 3...60)) { [self, isKill = dice.oneIn(2)] in
        if isKill { return kill(member, forMilliseconds: duration / 4) }
        // The machines of a cluster often share their power.
        for struck in dice.oneIn(3) ? members : [member] {
          cutPower(of: struck, forMilliseconds: duration / 4)
        }
      }
    case .blackout:
      workload.load(member, dice)
      after(dice.int(in: 20...60)) { [self] in
        for member in members { cutPower(of: member, forMilliseconds: duration / 2) }
      }
    case .restart, .clock: restart(member)
    case .pause: pause(member, for: duration)
    case .slowDisk: pause(member, for: duration / 8)
    case .partition: partition(around: member, for: duration, dice)
    case .unreliableNetwork: partition(around: member, for: duration / 10, dice)
    case .damage: replace(member)
    }
  }

  func defragment(_ member: LiveMember, then done: @escaping () -> Void = {}) {
    trace.add(.event, .disk(member.position), "is defragmented", at: now)
    member.client?.call(DefragmentRequest(), CallOptions(.milliseconds(5_000))) { [self] result in
      if case .success = result { after(0, done) }
    }
  }

  /// Fills a member's disk for a while, and asks for writes that need space.
  private func fillDisk(
    of member: LiveMember,
    for duration: Int,
    _ dice: Dice,
    under workload: Workload
  ) {
    guard !member.hasRunOutOfSpace else { return }
    member.hasRunOutOfSpace = true
    faultCounts[.fullDisk, default: 0] += 1
    trace.add(.fault, .disk(member.position), "is full", at: now)
    after(0) { [self] in
      guard member.hasRunOutOfSpace else { return }
      try member.disk?.fill()
      workload.load(member, dice)
      if dice.oneIn(3) { defragment(member) }
    }
    after(duration) { [self, start = member.startCount] in
      guard member.startCount == start else { return }
      try member.disk?.free()
      trace.add(.event, .disk(member.position), "has space again", at: now)
    }
  }

  /// Stops a member in an orderly way; it starts again with the newest program.
  private func restart(_ member: LiveMember) {
    guard let newest = servers.last, !member.isPaused else { return }
    (member.server, member.isStopping, member.isServing) = (newest, true, false)
    faultCounts[.restart, default: 0] += 1
    trace.add(.fault, .member(member.position), "is asked to stop", at: now)
    member.process?.send(.terminate)
    // A server waits for its open watches.
    member.client?.close()
    after(8_000) { [self, start = member.startCount] in
      if member.startCount == start, member.process != nil {
        stop(member, "is killed", forMilliseconds: 0)
      }
    }
  }

  /// Pauses a member for some milliseconds; until it is resumed if these are nil.
  func pause(_ member: LiveMember, for duration: Int?) {
    guard !member.isPaused else { return }
    member.isPaused = true
    faultCounts[.pause, default: 0] += 1
    member.process?.send(.stop)
    trace.enter(.paused, .member(member.position), "is paused", at: now)
    if let duration { after(duration) { [self] in resume(member) } }
  }

  func resume(_ member: LiveMember) {
    member.isPaused = false
    member.process?.send(.resume)
  }

  /// Cuts a member with watchers off until it needs a snapshot from the leader.
  ///
  /// etcd keeps 5,000 entries in memory for members that lag, but after a start only those since
  /// its last snapshot. So the others write enough for a snapshot, and are killed.
  private func leaveBehind(_ member: LiveMember, _ dice: Dice, under workload: Workload) {
    let others = members.filter { $0 !== member }
    workload.watches.attach(to: member)
    workload.load(member, dice)
    after(100) { [self] in
      cut(member, from: nil, for: 2_000)
      after(1_100) { for other in others { workload.load(other, dice) } }
      after(1_500) { [self] in
        for other in others where links.isCut?(member.position, other.position) == true {
          kill(other, forMilliseconds: 0)
        }
      }
    }
  }

  private func partition(around member: LiveMember, for duration: Int, _ dice: Dice) {
    guard members.count > 1 else { return }
    let other = members[(member.position + dice.int(in: 1...members.count - 1)) % members.count]
    cut(member, from: dice.oneIn(3) ? other : nil, for: duration)
  }

  /// Cuts the link between two members; all links of the first if the second is nil.
  ///
  /// Without a duration, that lasts until the network is healed.
  func cut(_ member: LiveMember, from other: LiveMember?, for duration: Int?) {
    partitionCount += 1
    faultCounts[.partition, default: 0] += 1
    links.isCut = { [own = member.position, other = other?.position] from, to in
      (from == own || to == own) && (other == nil || from == other || to == other)
    }
    let text = "cuts \(member.name) off from \(other?.name ?? "the others")"
    trace.enter(.partition, .network, text, at: now)
    guard let duration else { return }
    after(duration) { [self, number = partitionCount] in if number == partitionCount { heal() } }
  }

  /// Delays the bytes from one member to another, also those under way; nil holds them all back.
  func slowDown(from sender: LiveMember, to receiver: LiveMember, by milliseconds: Int?) {
    let link = [sender.position, receiver.position]
    if links.latencies.updateValue(milliseconds ?? .max, forKey: link) == nil {
      faultCounts[.slowLink, default: 0] += 1
    }
    let text = milliseconds.map { "delays by \($0) ms" } ?? "holds back"
    trace.add(.fault, .network, "\(text) what \(sender.name) sends to \(receiver.name)", at: now)
  }

  func heal() {
    links = PeerLinks()
    trace.enter(.idle, .network, "is whole", at: now)
  }

  /// Removes a member, and adds it again with an empty directory.
  func replace(_ member: LiveMember) {
    // A new member of an older release than the others would be refused.
    guard members.count > 2, let newest = servers.last,
      members.allSatisfy({ !$0.isLeaving && !$0.isJoining })
    else { return }
    member.isLeaving = true
    faultCounts[.replacement, default: 0] += 1
    stop(member, "loses its disk", forMilliseconds: nil)
    administer(MemberRemoveRequest.with { $0.id = member.id }, unless: "not found") { [self] in
      administer(MemberAddRequest.with { $0.peerURLs = [member.peerURL] }, unless: "already exists")
      { [self] in
        try ScratchFolder.removeTree(member.directory)
        (member.server, member.id, member.isLeaving, member.isJoining) = (newest, 0, false, true)
        trace.add(.event, .administrator, "has removed and added \(member.name)", at: now)
        try start(member)
      }
    }
  }

  /// Retries a request until it succeeds, or its error shows that an earlier attempt succeeded.
  private func administer(
    _ request: some RPCRequest,
    unless text: String,
    _ done: @escaping () throws -> Void
  ) {
    guard let client = someMember(Dice(seed: UInt64(now)))?.client else {
      return after(200) { [self] in administer(request, unless: text, done) }
    }
    client.call(request) { [self] result in
      if case .failure(let failure) = result, !failure.error.message.contains(text) {
        return after(200) { [self] in administer(request, unless: text, done) }
      }
      after(0, done)
    }
  }
}
