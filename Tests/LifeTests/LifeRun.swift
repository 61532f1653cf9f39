import ClientEngine
import EtcdMessages
import Foundation
import PropertyTesting
import ProtoWire
import ToolDriver

/// Carries out a life with real servers, and judges each directory whenever its server has stopped.
final class LifeRun {
  private let scratch: Scratch
  private let choices: Choices
  private var judge: Judge
  /// The members of the cluster.
  private var servers: [LiveServer] = []
  /// Whether a downgrade was enabled; a new member may then be refused.
  private var isDowngrading = false
  /// Number of servers so far, which gives each a new name.
  private var serverCount = 0
  /// Learners that never start, and how often one was moved.
  private var absent: (ids: [UInt64], moveCount: Int) = ([], 0)

  init(_ choices: Choices, keepingFailuresIn folder: String?) throws {
    scratch = try Scratch()
    self.choices = choices
    judge = Judge(choices: choices, keptFolder: folder)
  }

  /// Runs a life to its end.
  func live(_ life: Life) throws {
    defer { for server in servers { server.stop(isKilled: true) } }
    do {
      try takeSteps(of: life)
    } catch let failure as ServerFailure {
      try judge.keep(servers.map(\.directory), failure.description)
      throw failure
    }
  }

  private func takeSteps(of life: Life) throws {
    choices.note("\(life.founders.count) × \(life.founders[0])")
    judge.mayDiverge = life.mayDiverge
    servers = life.founders.map(newServer)
    for server in servers { try server.start(nil, [initialCluster]) }
    for server in servers { try server.waitUntilReady() }
    for step in life.steps {
      choices.note("\(step)")
      try take(step)
    }
    choices.note(life.endsWithKill ? "kill all" : "stop all")
    try stopAll(isKilled: life.endsWithKill)
    try judge.look(at: servers[0].directory)
    choices.sometimes("a life is lived to its end")
  }

  private func newServer(_ launch: Life.Launch) -> LiveServer {
    serverCount += 1
    return LiveServer("m\(serverCount)", in: scratch.path, launch)
  }

  private var initialCluster: String {
    "--initial-cluster=" + servers.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
  }

  private func take(_ step: Life.Step) throws {
    let first = servers[0]
    switch step {
    case .request(let request, let user, let member):
      if case .txn = request { judge.hasTransactions = true }
      if case .leaseGrant = request { judge.hasLeases = true }
      let isAnswered = send(request, as: user, to: servers[member % servers.count])
      choices.sometimes(isAnswered ? "a request is answered" : "a request is refused")
    case .compact(let before):
      let revision = first.call(StatusRequest())?.header?.revision ?? 0
      first.call(CompactionRequest.with { $0.revision = revision - before })
    case .putV2(let depth):
      let url = first.clientURL + "/v2/keys" + String(repeating: "/d", count: depth) + "/k"
      _ = try Tool.run("/usr/bin/curl", ["-s", "--noproxy", "*", "-m2", "-XPUT", "-dvalue=v", url])
    case .addLearner(let number):
      let add = MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = ([unusedURL(number)], true) }
      if let id = first.call(add)?.member?.id { absent.ids.append(id) }
    case .moveLearner:
      guard let id = absent.ids.last else { return }
      absent.moveCount += 1
      let url = unusedURL(2 + absent.moveCount)
      first.call(MemberUpdateRequest.with { ($0.id, $0.peerURLs) = (id, [url]) })
    case .removeLearner: removeAbsent(Array(absent.ids.prefix(1)))
    case .join(let launch, let asLearner): try join(launch, asLearner: asLearner)
    case .defragment(let member): servers[member % servers.count].call(DefragmentRequest())
    case .restart(let member, let isKilled, let launch):
      try restart(servers[member % servers.count], isKilled: isKilled, launch)
    case .downgrade(let launch): try downgrade(to: launch)
    case .forceNewCluster(let isKilled):
      try stopAll(isKilled: isKilled)
      (servers, absent.ids) = ([first], [])
      try first.start(nil, ["--force-new-cluster"])
      try first.waitUntilReady()
    case .restore(let bumpsRevision): try restore(bumpsRevision: bumpsRevision)
    }
  }

  private func restart(_ server: LiveServer, isKilled: Bool, _ launch: Life.Launch) throws {
    try stop(server, isKilled: isKilled)
    try server.start(launch)
    try server.waitUntilReady()
  }

  private func downgrade(to launch: Life.Launch) throws {
    let version = "3.\(launch.release.minor).0"
    let enable = DowngradeRequest.with { ($0.action, $0.version) = (.enable, version) }
    guard servers.allSatisfy({ $0.launch.release.minor == launch.release.minor + 1 }),
      servers[0].call(enable) != nil
    else { return }
    isDowngrading = true
    // The servers migrate their databases within some seconds.
    for _ in 0..<100 {
      guard servers.allSatisfy({ $0.call(StatusRequest())?.storageVersion == version }) else {
        Thread.sleep(forTimeInterval: 0.1)
        continue
      }
      for server in servers { try restart(server, isKilled: false, launch) }
      return choices.tally("a cluster is downgraded")
    }
  }

  /// A peer URL of a learner that never starts: a socket that does not exist.
  private func unusedURL(_ number: Int) -> String { "unix://absent-\(number):0" }

  private func removeAbsent(_ ids: [UInt64]) {
    for id in ids where servers[0].call(MemberRemoveRequest.with { $0.id = id }) != nil {
      absent.ids.removeAll { $0 == id }
    }
  }

  private func send(_ request: RequestDraw.Request, as user: String, to server: LiveServer) -> Bool
  {
    func call(_ request: some RPCRequest) -> Bool { server.call(request, as: user) != nil }
    return (request.message as? any RPCRequest).map { call($0) } ?? false
  }

  private func join(_ launch: Life.Launch, asLearner: Bool) throws {
    // A new member must be told all members, and must not be ahead of the cluster version.
    removeAbsent(absent.ids)
    guard servers.count < 3, !isDowngrading,
      servers.allSatisfy({ $0.launch.release.minor == launch.release.minor }),
      servers[0].call(MemberListRequest())?.members.count == servers.count
    else { return }
    let server = newServer(launch)
    let add = MemberAddRequest.with { ($0.peerURLs, $0.isLearner) = ([server.peerURL], asLearner) }
    guard let id = servers[0].call(add)?.member?.id else { return }
    servers.append(server)
    try server.start(nil, [initialCluster, "--initial-cluster-state=existing"])
    try server.waitUntilReady()
    if asLearner { servers[0].call(MemberPromoteRequest.with { $0.id = id }) }
  }

  private func restore(bumpsRevision: Bool) throws {
    let (old, backup) = (servers[0], scratch.path("backup-\(serverCount).db"))
    let release = old.launch.release
    func run(_ program: String, _ words: [String]) throws -> Bool {
      try Tool.run("\(release.folder)/\(program)", words, environment: ["ETCDCTL_API": "3"]).status
        == 0
    }
    let save = ["--endpoints=\(old.clientURL)", "snapshot", "save", backup]
    guard try run("etcdctl", save) || run("etcdctl", save + ["--user=root:\(RequestDraw.password)"])
    else { return }
    try judge.verify([backup])
    try stopAll(isKilled: false)
    let new = newServer(old.launch)
    (servers, absent.ids) = ([new], [])
    let canBump = (release.minor, release.patch) >= (5, 10)
    let words =
      [
        "snapshot", "restore", backup, "--name=\(new.name)", "--data-dir=\(new.directory)",
        initialCluster, "--initial-advertise-peer-urls=\(new.peerURL)",
      ] + (bumpsRevision && canBump ? ["--bump-revision=1000", "--mark-compacted"] : [])
    guard try run(release.minor < 5 ? "etcdctl" : "etcdutl", words) else {
      throw ServerFailure(description: "\(backup) cannot be restored")
    }
    try judge.verify([new.directory])
    try new.start()
    try new.waitUntilReady()
  }

  /// Stops a member; its directory must be sound, and have the hash that it has last reported.
  private func stop(_ server: LiveServer, isKilled: Bool) throws {
    // For revision 0, etcd answers with the hash that it has kept of a compaction at 0.
    let revision = isKilled ? nil : server.call(StatusRequest())?.header?.revision
    let said = revision.flatMap { last in server.call(HashKVRequest.with { $0.revision = last }) }
    let isCurrent = said?.header?.revision == revision
    halt(server, isKilled: isKilled)
    try judge.verify([server.directory], said: isCurrent ? said : nil)
  }

  private func halt(_ server: LiveServer, isKilled: Bool) {
    let release = server.launch.release
    if isKilled, release.minor == 5, release.patch < 6 { judge.mayHaveStaleIndex = true }
    server.stop(isKilled: isKilled)
  }

  private func stopAll(isKilled: Bool) throws {
    guard servers.count > 1 else { return try stop(servers[0], isKilled: isKilled) }
    for server in servers { halt(server, isKilled: isKilled) }
    try judge.verify(servers.map(\.directory))
  }
}
