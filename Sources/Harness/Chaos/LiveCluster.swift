internal import AssayKit
internal import ByteCoding
internal import ClientEngine
internal import ClientTransport
internal import EtcdMessages
internal import EtcdSimulation
internal import Networking
internal import ProtoWire
internal import SystemIO

/// Real servers on loopback, which are started again whenever a fault has ended them.
final class LiveCluster {
  let network: SocketNetwork
  let servers: [Server]
  let traffic: Traffic
  private(set) var members: [LiveMember] = []
  var links = PeerLinks()
  /// Number of network partitions injected so far.
  var partitionCount = 0
  var trace: ClusterTrace
  private(set) var breaches: [Breach] = []
  /// What the present episode has brought about.
  var circumstances: Set<Circumstance> = []
  /// The highest revision that a client has seen.
  var revision: Int64 = 1
  /// The revisions at which clients have asked for a compaction.
  var compactions: Set<Int64> = []
  private(set) var leader: Int?
  /// Whether the run is over, so that timers and answers do nothing.
  private(set) var isClosed = false
  /// An error that ends the run.
  private(set) var failure: (any Error)?
  private(set) var killCount = 0
  /// How often each kind of fault has struck.
  var faultCounts: [LiveFault: Int] = [:]

  private let origin: Int64
  private let flags: [String]
  private let plan: Plan

  /// Prepares a cluster; with two programs, the members take turns.
  init(
    _ plan: Plan,
    _ servers: [Server],
    _ traffic: Traffic,
    in folder: String,
    hasDisks: Bool,
    on network: SocketNetwork
  ) throws {
    (self.network, self.servers, origin) = (network, servers, network.now)
    (self.traffic, self.plan) = (traffic, plan)
    let settings = plan.scenario.settings
    let releases = servers.map { "\($0.release)" }.joined(separator: " and ")
    trace = ClusterTrace(
      settings:
        "members of \(releases): \(settings.memberCount), a snapshot every \(settings.snapshotCount) entries, traffic: \(traffic)"
    )
    // All of 127.0.0.0/8 is loopback; a separate address for each cluster avoids port conflicts.
    let number = ThisProcess.randomSeed()
    let host = "127.\(1 + number % 250).\(number >> 8 & 255).\(1 + number >> 16 % 250)"
    members = try (0..<settings.memberCount).map {
      let server = servers[$0 % servers.count]
      return try LiveMember($0, server, at: host, in: folder, hasDisk: hasDisks, on: network)
    }
    // At the usual cost, logins would take most of the processor time.
    let hashing = traffic == .users ? ["--bcrypt-cost=4"] : []
    flags =
      hashing + [
        "--initial-cluster=" + members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ","),
        "--snapshot-count=\(settings.snapshotCount)", "--heartbeat-interval=50",
        "--election-timeout=500",
        "--strict-reconfig-check=false",
        "--backend-batch-interval=\([100, 1, 10][Int(settings.seed % 3)])ms",
      ]
    for member in members {
      member.proxy.latency = { [weak self, to = member.position] head, isReply in
        guard let self else { return nil }
        return links.latency(of: head, to: to, isReply: isReply, among: members).map(Int64.init)
      }
    }
  }

  /// Milliseconds since the cluster was founded.
  var now: Int { Int(network.now - origin) }

  /// Does some work later, unless the run is over by then.
  func after(_ milliseconds: Int, _ work: @escaping () throws -> Void) {
    _ = network.after(milliseconds: Int64(max(0, milliseconds))) { [self] in
      guard !isClosed else { return }
      do { try work() } catch { failure = failure ?? error }
    }
  }

  /// Notes a breach, unless there is one of its kind.
  ///
  /// It is named after `bug`, or else by the circumstances, or else after `guess`: a bug whose
  /// symptom has other causes, too.
  func report(
    _ law: ClusterLaw,
    _ evidence: String,
    _ bug: KnownBug? = nil,
    guess: KnownBug? = nil,
    symptom: String? = nil
  ) {
    let likely = Circumstance.allCases.filter(circumstances.contains).map { $0.bug(breaking: law) }
    let named = ([bug] + likely + [guess]).compactMap { $0?.of(servers) }.first
    let breach = Breach(law: law, evidence: evidence, bug: named, symptom: symptom)
    if !breaches.contains(where: { $0.kind == breach.kind }) { breaches.append(breach) }
  }

  func hasBroken(_ law: ClusterLaw) -> Bool { breaches.contains { $0.law == law } }

  // MARK: Processes

  func start(_ member: LiveMember) throws {
    guard member.process == nil else { return }
    var flags = flags
    if let flag = member.server.compactionBatchFlag, let limit = plan.compactionBatchLimit {
      flags.append("\(flag)=\(limit)")
    }
    // Under load, the wait for this process at each sync would limit the rate.
    try member.start(flags, isGated: !plan.episodes.isEmpty)
    trace.enter(.candidate, .member(member.position), "starts as \(member.server.release)", at: now)
    poll(member, start: member.startCount)
  }

  /// Asks a member for its status again and again, and notices its end.
  ///
  /// Each try of a member that is starting waits longer, so that a slow one is heard in the end.
  private func poll(_ member: LiveMember, start: Int, milliseconds: Int64 = 150) {
    guard member.startCount == start, let process = member.process else { return }
    if let ending = process.ending { return ended(member, ending) }
    let client =
      (member.isServing ? member.client : nil) ?? member.connect(asRoot: traffic == .users)
    client.call(StatusRequest(), CallOptions(.milliseconds(milliseconds))) { [self] result in
      if case .success(let status) = result, member.startCount == start, member.process != nil {
        note(status, of: member)
      }
      let next = member.isServing || member.isStopping ? 500 : milliseconds * 5 / 4
      after(100) { [self] in poll(member, start: start, milliseconds: next) }
    }
  }

  private func note(_ status: StatusResponse, of member: LiveMember) {
    guard !member.isStopping else { return }
    (member.id, member.isServing, member.isJoining) = (status.header?.memberID ?? 0, true, false)
    member.revision = status.header?.revision ?? 0
    let isLeader = status.leader == member.id
    if isLeader { leader = member.position }
    let kind: ClusterTrace.Kind = isLeader ? .leader : status.leader == 0 ? .candidate : .follower
    let role = isLeader ? "leads" : status.leader == 0 ? "has no leader in" : "follows in"
    if !member.isPaused {
      trace.enter(kind, .member(member.position), "\(role) term \(status.raftTerm)", at: now)
    }
  }

  private func ended(_ member: LiveMember, _ ending: ChildProcess.Ending) {
    let text = "\(member.name) ends with \(ending): \(member.lastWords)"
    if member.id == 0, !member.isJoining {
      return failure = ChaosError(message: "\(member.server.path) does not start; \(text)")
    }
    // A new member gives up if it cannot reach the others, and a removed one ends by itself.
    // etcd also ends if it cannot write.
    let isExpected =
      member.isStopping || member.isJoining || member.isLeaving || member.hasRunOutOfSpace
    let bug = KnownBug(lastMessage: member.lastMessage)
    if !isExpected { report(.keepsRunning, text, bug, symptom: member.lastMessage) }
    stop(member, "has ended", forMilliseconds: isExpected && !member.isLeaving ? 200 : nil)
  }

  func kill(_ member: LiveMember, forMilliseconds pause: Int) {
    guard member.isServing, !member.isLeaving else { return }
    killCount += 1
    faultCounts[.kill, default: 0] += 1
    stop(member, "is killed", forMilliseconds: pause)
  }

  /// Ends a member, and loses what it has not synced; without a disk of its own, it is only killed.
  func cutPower(of member: LiveMember, forMilliseconds pause: Int) {
    guard let disk = member.disk else { return kill(member, forMilliseconds: pause) }
    guard member.isServing, !member.isLeaving else { return }
    killCount += 1
    faultCounts[.powerCut, default: 0] += 1
    // This waits until the other members of a blackout have ended, too.
    stop(member, "loses power", forMilliseconds: pause) { [weak disk] in try disk?.cutPower() }
  }

  /// Ends a member, verifies its directory, and plans its next start unless the pause is nil.
  func stop(
    _ member: LiveMember,
    _ text: String,
    forMilliseconds pause: Int?,
    then harm: @escaping () throws -> Void = {}
  ) {
    member.end()
    trace.add(.fault, .member(member.position), text, at: now)
    trace.enter(.idle, .member(member.position), "is down", at: now)
    after(0) { [self] in
      try harm()
      if !member.isJoining, !member.isLeaving { try verify([member]) }
      if let pause { after(pause) { [self] in if !member.isLeaving { try start(member) } } }
    }
  }

  /// Verifies directories whose servers have ended, and compares them if there are several.
  func verify(_ stopped: [LiveMember]) throws {
    let result = try Assay().verify(stopped.map(\.directory))
    if let reason = result.failures.first { report(.soundDisks, reason) }
    // A member may apply entries that a quorum of others has, before its own WAL has them. If it
    // is stopped in the middle of their commit, their rows are on free pages.
    let ahead =
      ["cross.database-ahead-of-log", "wal.torn-behind-database"]
      + (stopped.count == 1 ? ["bolt.orphan-rows"] : [])
    let errors = result.issues.filter {
      $0.level == .error && !(members.count > 2 && ahead.contains($0.name))
    }
    let known: [String: KnownBug] = [
      "replay.index-too-low": .staleIndex, "replay.writes-skipped": .skippedEntry,
      "replay.refused-write-applied": .refusedWrite, "mvcc.revision-too-low": .lostRevision,
      "replay.surplus-revisions": members.count == 1 ? .unwrittenEntry : .staleIndex,
    ]
    guard let issue = errors.first(where: { known[$0.name] != nil }) ?? errors.first else { return }
    let owner = stopped.first { $0.directory == issue.path }
    // A skipped entry may have changed no key, and then `verify` does not name the bug.
    let isOfKill =
      (issue.name.hasPrefix("replay.") || issue.name == "mvcc.last-writes-missing") && killCount > 0
    report(
      owner == nil ? .agreement : .soundDisks,
      "\(owner?.name ?? "between the members"): \(issue.id) \(issue.title), at \(issue.place)",
      members.count == 1 && ahead.contains(issue.name) ? .unwrittenEntry : nil,
      guess: known[issue.name] ?? (isOfKill ? .skippedEntry : nil),
      symptom: issue.name
    )
  }

  /// Kills all members, and closes their proxies.
  func close() {
    isClosed = true
    for member in members {
      member.end()
      member.proxy.close()
    }
  }
}
