internal import Applying
internal import BackendStore
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import PropertyTesting
internal import RaftCore
internal import SchemaFormat
internal import WALStore

/// A cluster of real members with simulated disks, network, clocks and clients.
///
/// Time passes from event to event, in milliseconds. A run is a function of its ``Scenario``, and
/// throws ``BrokenClusterLaw`` as soon as it breaks a ``ClusterLaw``.
///
/// > Source: features.md §3; FoundationDB's and TigerBeetle's simulators had the idea.
final class EtcdCluster {
  /// What happens to the process of a member.
  enum HostEvent {
    case message(Message)
    /// The transport reads the database of a snapshot, and sends it.
    case transfer(Message, BackendSnapshot)
    /// A snapshot arrives.
    case snapshot(Message, database: [UInt8])
    /// A client's request arrives; with its position in ``calls``.
    case request(Int, Credentials)
    /// The disk has finished a sync.
    case sync(LogSync)
    case password(PasswordWork)
    /// The apply thread begins its next task.
    case apply
    /// The apply thread or a reader finishes.
    case work(BackgroundWork)
    /// The other members answer with their hashes.
    case hashes(HashInquiry)
    /// The server learns the releases of the other members.
    case versions
    /// Another member refuses a message, because this one was removed.
    case refusal
    case wake
  }

  enum Event {
    case step(Scenario.Step)
    case host(Host, process: Int, HostEvent)
    case start(Host)
    case resume(Host, process: Int)
    case stop(Host, process: Int, Ending)
    /// The partition with this number ends.
    case heal(Int)
    /// The operator checks the cluster.
    case operate
  }

  /// How a process ends.
  enum Ending { case orderly, killed, powerFailure }

  let scenario: Scenario
  let clusterID: UInt64
  /// Milliseconds since the cluster was founded.
  private(set) var now = 0
  var queue = EventQueue<Event>()
  var hosts: [Host] = []
  var network = ClusterNetwork()
  var clients: [Client]
  var operatorState: OperatorState
  /// Whether all faults have ended.
  var isHealthy = false
  /// Whether members that have stopped are started again.
  var restartsMembers = true
  /// Since when all founders serve clients; nil before.
  var calmSince: Int?
  /// Whether a fault or another event has occurred after which requests may time out.
  var isDisturbed = false

  /// All changes of keys that any member has applied.
  var keys = ChangeHistory()
  /// The rest of the state after each entry.
  var states = StateHistory()
  /// All requests, with their answers.
  var calls = CallHistory()
  var leases = LeaseLives()
  /// When each term has got its leader.
  private(set) var elections: [UInt64: Int] = [:]
  var counts = ClusterCounts()
  /// What has happened, for people; nil if it is not wanted.
  var trace: ClusterTrace?

  var settings: ScenarioSettings { scenario.settings }

  /// Prepares a cluster; nothing happens before ``run(until:)``.
  init(_ scenario: Scenario, isTraced: Bool = false) throws {
    self.scenario = scenario
    let settings = scenario.settings
    let urls = settings.peerURLs.enumerated().map { "\(Host.name(at: $0))=\($1)" }
    let cluster = try InitialCluster(parsing: urls.joined(separator: ","))
    clusterID = cluster.id
    clients = (0..<settings.clientCount).map(Client.init)
    operatorState = OperatorState(settings)
    if isTraced { trace = ClusterTrace(settings: "\(settings)") }
    for position in urls.indices {
      let id = cluster.member(named: Host.name(at: position))?.id ?? 0
      hosts.append(Host(at: position, id: id, .found(cluster), settings))
      queue.add(.start(hosts[position]), at: 0)
    }
    for step in scenario.steps { queue.add(.step(step), at: step.time) }
    queue.add(.operate, at: 1_000)
  }

  // MARK: Time

  /// Lets time pass.
  func run(until end: Int) throws {
    while let time = queue.nextTime, time <= end, let (_, event) = queue.next() {
      now = time
      try handle(event)
    }
    now = end
  }

  /// Plans an event for the process that runs on a host now.
  func schedule(_ event: HostEvent, on host: Host, after delay: Int) {
    queue.add(.host(host, process: host.process, event), at: now + delay)
  }

  private func handle(_ event: Event) throws {
    switch event {
    case .step(let step):
      switch step.action {
      case .client(let activity): try perform(activity, Dice(seed: step.seed))
      case .fault(let fault): try inject(fault, Dice(seed: step.seed))
      }
    case .host(let host, let process, let event):
      if host.process == process { try handle(event, on: host) }
    case .start(let host): if restartsMembers { try start(host) }
    case .resume(let host, let process): if host.process == process { try resume(host) }
    case .stop(let host, let process, let ending):
      if host.process == process { try stop(host, ending) }
    case .heal(let number): if number == network.partitionCount { healPartition() }
    case .operate:
      try checkCalm()
      try operate()
    }
  }

  // MARK: Members

  func handle(_ event: HostEvent, on host: Host) throws {
    guard let member = host.member else { return }
    if host.backlog != nil { return host.backlog?.append(event) ?? () }
    member.pass(to: host.clock.instant(at: now))
    switch event {
    case .message(let message):
      if [.app, .heartbeat].contains(message.type) {
        host.heardTerm = max(host.heardTerm, message.term)
      }
      member.receive(message)
    case .transfer(let message, let snapshot): transfer(message, snapshot, from: host)
    case .snapshot(let message, let database): receive(message, database, on: host)
    case .request(let call, let user): try hand(call, of: user, to: host)
    case .sync(let sync): member.syncEnded(sync.run())
    case .password(let work): member.passwordComputed(work.run())
    case .apply: if let work = member.beginApplyWork() { run(work, on: host) }
    case .work(let work):
      work.run()
      member.workEnded(work)
    case .hashes(let inquiry): member.hashesReceived(answers(to: inquiry, of: host), to: inquiry)
    case .versions:
      let peers = member.cluster.members.map { peer($0.id, of: host) }
      member.learnVersions(peers.map { $0?.options.release })
      schedule(.versions, on: host, after: 4_000)
    case .refusal: member.toldOfRemoval()
    case .wake: if let alarm = host.alarm, alarm <= now { host.alarm = nil }
    }
    try carryOutEffects(of: host)
  }

  /// Carries out what a member asks for, and checks what it has applied.
  func carryOutEffects(of host: Host) throws {
    guard let member = host.member else { return }
    while member.hasEffects {
      for effect in member.takeEffects() { try carryOut(effect, of: host) }
    }
    if member.end != nil { try requireAnswers(of: host) }
    if member.end != nil || host.files.hasLostPower { return try stopped(host, by: member.end) }
    try check(member, on: host)
    try readWatches(on: host, member)
    if member.hasEffects { return try carryOutEffects(of: host) }
    trace?.show(member, on: host, at: now)
    let next = max(now, host.clock.time(of: member.nextDeadline))
    guard next < host.alarm ?? .max else { return }
    host.alarm = next
    schedule(.wake, on: host, after: next - now)
  }

  private func carryOut(_ effect: MemberEffect, of host: Host) throws {
    host.promises.note(effect)
    switch effect {
    case .send(let message): send(message, from: host)
    case .sendSnapshot(let message, let snapshot):
      // Requests at the receiver time out if the snapshot contains their entries.
      isDisturbed = true
      try check(message.snapshot, sentBy: host)
      host.transfers.append(snapshot)
      schedule(.transfer(message, snapshot), on: host, after: host.dice.int(in: 1...300))
    case .answer(let call, let result): try answered(Int(call.rawValue), result, by: host)
    case .sync(let sync):
      let isSlow = now < host.slowUntil && host.dice.oneIn(3)
      let duration = host.dice.int(in: isSlow ? 50...2_000 : 1...6)
      trace?.add(.sync, .disk(host.position), "syncs the log", at: now, until: now + duration)
      schedule(.sync(sync), on: host, after: duration)
      if duration.isMultiple(of: 2) { host.member?.syncBegan() }
    case .password(let work): schedule(.password(work), on: host, after: 50)
    case .apply: schedule(.apply, on: host, after: 0)
    case .read(let work):
      counts.add(.backgroundReads)
      run(work, on: host)
    case .askHashes(let inquiry): schedule(.hashes(inquiry), on: host, after: 20)
    case .happened(.leaderChanged(host.id, let term, _)):
      counts.add(.elections)
      elections[term] = now
    case .happened(.snapshotSaved(let index)):
      note(.snapshotsSaved, .disk(host.position), "saves snapshot \(index)")
      try checkSnapshot(at: index, savedBy: host)
    case .happened(.compactionFinished(let revision)):
      note(.compactions, .disk(host.position), "finishes compaction \(revision)")
      // What the compaction has left is read again.
      host.checked = nil
    case .happened, .membersChanged, .stopped: break
    }
  }

  /// Lets another thread of a member work, for a while.
  private func run(_ work: BackgroundWork, on host: Host) {
    let isSlow = now < host.slowUntil && host.dice.oneIn(3)
    let duration = isSlow ? 50...1_500 : !isHealthy && host.dice.oneIn(20) ? 10...150 : 0...4
    schedule(.work(work), on: host, after: host.dice.int(in: duration))
  }

  /// Counts an event, and adds it to the trace.
  func note(_ count: ClusterCount, _ lane: ClusterTrace.Lane, _ text: @autoclosure () -> String) {
    counts.add(count)
    trace?.add(count.isFault ? .fault : .event, lane, text(), at: now)
  }
}

// MARK: - Starting and stopping

extension EtcdCluster {
  func start(_ host: Host) throws {
    guard host.member == nil, !host.isRetired else { return }
    do throws(MemberError) {
      try host.start(at: now)
    } catch {
      counts.add(.failedStarts)
      return try stopped(host, by: error)
    }
    if let member = host.member { try host.promises.require(of: member) }
    if host.member?.machine.store.isCompacting == true { counts.add(.resumedCompactions) }
    updateConnections()
    schedule(.versions, on: host, after: 2_000)
    try carryOutEffects(of: host)
  }

  /// Handles a member that has stopped by itself, which only a fault or its removal may cause.
  private func stopped(_ host: Host, by error: MemberError?) throws {
    if error == .removed { return retire(host) }
    let reason = error?.message ?? "the power is off"
    if host.files.hasLostPower {
      note(.interruptedWrites, .disk(host.position), "is interrupted: \(reason)")
      return try stop(host, host.dice.oneIn(3) ? .killed : .powerFailure)
    }
    try ClusterLaw.keepsRunning.require(host.files.hasFailed, "\(host.name) stops: \(reason)")
    note(.diskErrors, .disk(host.position), "fails: \(reason)")
    try stop(host, .killed)
  }

  /// Ends the process on a host, checks what it leaves on the disk, and plans the next start.
  func stop(_ host: Host, _ ending: Ending) throws {
    guard !host.isRetired else { return }
    let lane = ClusterTrace.Lane.member(host.position)
    if let damage = host.damage {
      try destroy(host, by: damage)
    } else if ending == .powerFailure || host.needsReboot {
      note(.powerFailures, lane, "loses power")
      host.end(leaving: host.crashedDisk())
    } else if ending == .orderly, let member = host.member, !member.isWaitingForSync {
      do throws(MemberError) { try member.stop() } catch { return try stopped(host, by: error) }
      for case .answer(let call, let result) in member.takeEffects() {
        try answered(Int(call.rawValue), result, by: host)
      }
      try requireAnswers(of: host)
      note(.orderlyStops, lane, "is stopped")
      host.end(leaving: host.files.afterKill())
    } else {
      note(.kills, lane, "is killed")
      host.end(leaving: host.files.afterKill())
    }
    trace?.show(nil, on: host, at: now)
    updateConnections()
    guard !host.isRetired else { return }
    try verify(host)
    queue.add(
      .start(host),
      at: now + host.dice.int(in: host.dice.oneIn(2) ? 20...300 : 300...4_000)
    )
  }

  /// Turns off a member that was removed.
  func retire(_ host: Host) {
    note(.removals, .member(host.position), "was removed")
    host.isRetired = true
    host.end(leaving: InMemoryFileSystem())
    trace?.show(nil, on: host, at: now)
    updateConnections()
  }

  /// Checks that `assay verify` finds no error on the disk of a host.
  func verify(_ host: Host) throws {
    // Replays take most of the time, so only some crashes get one; the final disks all do.
    let replays = isHealthy || host.dice.oneIn(4)
    if try DiskCheck(host).requireSound(replays: replays) { counts.add(.verifiedDisks) }
  }
}
