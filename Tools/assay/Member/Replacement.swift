internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Deployments
internal import Environment
internal import EtcdMessages
internal import SchemaFormat
internal import WALFormat

/// The replacement of one member: which member it is, whether it may go, and how far an earlier run came.
///
/// A run trusts the notes only for names and ids. What is left to do follows from the member list
/// and the directory, so a run may be killed between any two steps.
///
/// ``MemberRemoval`` and ``MemberJoin`` take the steps.
///
/// > Source: etcd's operations guide, "Runtime reconfiguration"; etcd's design of the learner.
final class Replacement {
  /// What the operator has asked for.
  struct Request {
    /// The name of the member; nil to take it from its files or its deployment.
    var name: String?
    /// Its peer URLs; nil to take them from there, or from the cluster.
    var peerURLs: [String]?
    /// Client URLs of the other members; empty to take them from there too.
    var endpoints: [String]
    /// Client URLs that are tried after those from there; they may be of this member.
    var lastEndpoints: [String] = []
    /// Whether etcd is started too.
    var startsServer: Bool
    /// Whether the files may hold what the others lack.
    var acceptsLoss: Bool
    /// How long the members are given to answer before anything is changed.
    var proofSeconds: Int
    /// How long one step may take.
    var waitSeconds: Int
  }

  let directory: MemberDirectory
  let request: Request
  let cluster: RunningCluster
  let host: any MemberHost
  let service: MemberService
  /// The member and its ids.
  var notes: ReplacementNotes
  /// Whether an earlier run has added the new member.
  private(set) var isAdded = false
  private let old: OldMember
  /// Compares the files with the cluster.
  private lazy var losses = LossCheck(name: notes.name, cluster, request)
  /// Whether the cluster lacks the member of the files, and no earlier run has removed it.
  private let wasDropped: Bool
  /// Whether `--force-new-cluster` may have done that.
  private let mayBeForced: Bool
  private var deployment: Deployment? { service.deployment }

  /// Reads the files, and finds the member in the running cluster.
  init(
    _ directory: MemberDirectory,
    _ deployment: Deployment?,
    _ request: Request,
    on host: any MemberHost
  ) throws {
    (self.directory, self.request, self.host) = (directory, request, host)
    service = MemberService(deployment, directory, seconds: request.waitSeconds, on: host)
    let old = try OldMember(directory, progress: host.progress)
    let earlier = try directory.notes.read()
    let peers = old.others.compactMap(\.peerURLs?.first) + (deployment?.otherPeerURLs ?? [])
    let known =
      (earlier?.endpoints ?? []) + old.others.flatMap(\.clientURLs)
      + peers.compactMap { deployment?.clientURL(besides: $0) } + request.lastEndpoints
    guard !(request.endpoints + known).isEmpty else {
      throw UsageError("no client URL of another member is known; give --endpoints")
    }
    // The id in the notes outlives a later restore, so it counts only while the files have none.
    let cluster = RunningCluster(
      id: old.ids?.clusterID ?? earlier?.clusterID,
      endpoints: request.endpoints.isEmpty ? known : request.endpoints,
      from: host
    )
    (self.old, self.cluster) = (old, cluster)
    let members = try Self.withoutChange {
      try Refusal.repeating(seconds: request.proofSeconds, on: host, cluster.members)
    }
    let name = request.name ?? deployment?["name"] ?? old.owner?.name ?? earlier?.name
    let urls = deployment?.peerURLs ?? old.owner?.peerURLs ?? earlier?.peerURLs
    let seat = try Self.seat(
      in: members,
      id: old.ids?.nodeID,
      name: name,
      peerURLs: urls ?? request.peerURLs
    )
    let id = old.ids?.nodeID
    wasDropped =
      id != nil && !members.contains { $0.id == id } && (earlier == nil || earlier?.newID == id)
    mayBeForced = (wasDropped || seat == nil && earlier == nil) && !old.knowsRemoval
    try Self.requireCurrentURLs(in: deployment, of: seat)
    let knownURLs = deployment?.peerURLs ?? seat?.peerURLs ?? urls
    if let given = request.peerURLs, let knownURLs, Set(given) != Set(knownURLs) {
      throw UsageError(
        "--peer-urls: the member has \(listed(knownURLs.map(shown))); leave the option out"
      )
    }
    guard let peerURLs = knownURLs ?? request.peerURLs,
      let name = [name, seat?.name].compactMap({ $0 }).first(where: { !$0.isEmpty })
    else {
      throw Refusal(
        reason: "the files do not tell which member this is; give "
          + (old.lacksLog ? "--wal-dir if etcd runs with it, or else " : "")
          + (name == nil ? "--name" : "--peer-urls") + " or --deployment"
      )
    }
    notes = ReplacementNotes {
      ($0.clusterID, $0.oldID) = (cluster.id ?? 0, seat?.id ?? 0)
      ($0.name, $0.peerURLs) = (name, peerURLs)
      $0.isLearner = seat?.isLearner ?? earlier?.isLearner ?? old.owner?.isLearner ?? false
      $0.endpoints = members.filter { $0.id != seat?.id }.flatMap(\.clientURLs)
    }
    if let seat, let earlier, earlier.clusterID == cluster.id { try resume(earlier, at: seat) }
  }

  /// Finds out how far an earlier run came.
  private func resume(_ earlier: ReplacementNotes, at seat: ClusterMember) throws {
    // The answer to the addition can have been lost, and the notes then lack the new id.
    let isUnnoted = try seat.id != earlier.oldID && seat.name.isEmpty && directory.isSetAside()
    isAdded = seat.id == earlier.newID || isUnnoted
    if isAdded {
      (notes.oldID, notes.newID) = (earlier.oldID, seat.id)
      notes.isFinished = earlier.isFinished && !isUnnoted
    }
    // A learner may have been promoted since.
    if isAdded || seat.id == earlier.oldID {
      notes.isLearner = earlier.isLearner && seat.isLearner
    }
  }

  /// Refuses a deployment that still advertises the peer URL from before a `member update`.
  ///
  /// etcd ignores that flag after its first start, so the member has worked with it.
  private static func requireCurrentURLs(in deployment: Deployment?, of seat: ClusterMember?) throws
  {
    guard let advertised = deployment?.peerURLs, let known = seat?.peerURLs,
      let listened = deployment?["listen-peer-urls"]?.split(separator: ",").map(String.init),
      known.contains(where: listened.contains), !advertised.contains(where: listened.contains)
    else { return }
    throw Refusal(
      reason:
        "the member listens at \(listed(known.map(shown))), where the cluster knows it, but its "
        + "--initial-advertise-peer-urls has \(listed(advertised.map(shown))); correct that flag "
        + "first. Nothing was changed"
    )
  }

  /// Returns the member that has this id, name or URL; nil if the cluster has none.
  private static func seat(
    in members: [ClusterMember],
    id: UInt64?,
    name: String?,
    peerURLs: [String]?
  )
    throws -> ClusterMember?
  {
    let byURL = members.filter { !Set($0.peerURLs).isDisjoint(with: peerURLs ?? []) }
    var found = members.filter { $0.id == id || byURL.contains($0) }
    let named = members.filter { !$0.name.isEmpty && $0.name == name }
    // Several members can have one name, so a name decides only if nothing else does.
    if found.isEmpty || named.count == 1 { found += named.filter { !found.contains($0) } }
    guard found.count <= 1 else {
      throw Refusal(
        reason: "the files, the name and the peer URL lead to \(listed(found.map(\.title))); "
          + "they must all be of one member. If the files were copied from another one, run "
          + "`assay member set-aside` on them first. Nothing was changed"
      )
    }
    return found.first
  }

  /// Says of a refusal that it comes before any change.
  private static func withoutChange<Value>(_ work: () throws -> Value) throws -> Value {
    do {
      return try work()
    } catch let refusal as Refusal {
      throw Refusal(reason: refusal.reason + ". Nothing was changed")
    }
  }

  /// Proves that the member may be replaced, and prints the steps; false if none is left.
  func showPlan() throws -> Bool {
    if notes.isFinished, try isSound() { return false }
    if let deployment {
      try deployment.requireServerURL(on: host.files)
      let changes = deployment.changes(toJoin: initialCluster(of: []))
      if deployment.product == nil { _ = try deployment.texts(setting: changes, on: host.files) }
    }
    if !isAdded { try directory.requireMovable(asWhole: deployment?.product != nil) }
    let name = shown(notes.name)
    if old.lacksLog, directory.log == nil, deployment == nil {
      host.tell(
        "\(shown(directory.root)) has no WAL; if etcd runs with --wal-dir, give that, or the old WAL "
          + "stays and etcd does not start"
      )
    }
    if isAdded {
      if hasOldLog { _ = try Self.withoutChange { try prove(old) } }
      host.tell(
        "an earlier run has added \(name) as \(hexadecimal(notes.newID)); what is left:"
      )
    } else {
      let proof = try Self.withoutChange { try prove(old) }
      for line in proof.cluster + proof.files { host.tell(line) }
    }
    if wasDropped, notes.oldID != 0, !isAdded {
      host.tell(
        "these files are of an earlier member, which was removed; \(name) is now "
          + "\(hexadecimal(notes.oldID)), so go on only if its files are lost"
      )
    }
    for (place, step) in plan.enumerated() { host.tell("\(place + 1). \(step)") }
    return true
  }

  /// Carries out what is left of the plan.
  func carryOut() throws {
    notes.isFinished = false
    try Self.withoutChange {
      try HostCheck(directory, deployment).requireRights(toMove: !isAdded || hasOldLog)
    }
    if !isAdded { try MemberRemoval(self).run() }
    do {
      try MemberJoin(self).run()
    } catch let refusal as Refusal {
      throw Refusal(reason: refusal.reason + ". The same command goes on from here")
    }
  }

  /// Returns whether the member that an earlier run has added to its end runs, and has the same keys.
  ///
  /// A member that has failed since then is replaced once more.
  private func isSound() throws -> Bool {
    try Refusal.repeating(seconds: request.proofSeconds, on: host) {
      let members = try cluster.members()
      guard let new = members.first(where: { $0.id == notes.newID }), !new.name.isEmpty,
        new.isLearner == notes.isLearner
      else { return false }
      if case .success(let found) = try find(new),
        case .same(let line) = try comparison.of(
          found,
          with: try cluster.reach(otherVoters(members))
        )
      {
        host.tell(line)
        host.tell(
          "\(shown(notes.name)) has been replaced, and runs; to replace it once more, stop it first"
        )
        return true
      }
      (isAdded, notes.oldID, notes.newID) = (false, new.id, 0)
      return false
    }
  }

  /// Compares the keys of running members.
  var comparison: LiveComparison { LiveComparison(cluster, seconds: request.waitSeconds) }

  /// Whether an earlier run has left the log of the removed member, because it did not know where.
  var hasOldLog: Bool { isAdded && old.ids?.nodeID == notes.oldID }

  /// Returns where the old or the new member answers on this host, or why it does not.
  func find(_ member: ClusterMember) throws -> Result<RunningMember, Refusal> {
    let urls = (deployment?.clientURLs ?? []) + member.clientURLs
    return try cluster.find(member, at: urls, as: try cluster.guest())
  }

  /// Returns the voters besides the old and the new member.
  func otherVoters(_ members: [ClusterMember]) -> [ClusterMember] {
    members.filter { !$0.isLearner && $0.id != notes.oldID && $0.id != notes.newID }
  }

  /// Returns `--initial-cluster` for the new member among others.
  func initialCluster(of members: [ClusterMember]) -> String {
    let others = members.filter { $0.id != notes.newID }
    // etcd takes equal names for one member with several URLs, and compares only the URLs.
    let names = others.map(\.nameOrID) + [notes.name]
    let urls = others.flatMap { member in
      let name =
        names.count { $0 == member.nameOrID } > 1 ? hexadecimal(member.id) : member.nameOrID
      return member.peerURLs.map { "\(name)=\($0)" }
    }
    return (urls + notes.peerURLs.map { "\(notes.name)=\($0)" }).joined(separator: ",")
  }

  /// Throws unless the others can do without the member and its files; returns what was shown of both.
  func prove(_ old: OldMember) throws -> (cluster: [String], files: [String]) {
    let name = shown(notes.name)
    let (others, agreement) = try Refusal.repeating(seconds: request.proofSeconds, on: host) {
      let members = try cluster.members()
      let (voters, voterCount) = (otherVoters(members), members.count { !$0.isLearner })
      guard voters.count > voterCount / 2 else {
        throw Refusal(
          reason: "without \(name), \(voters.count) of \(voterCount) voters are no quorum; "
            + "`assay verify` says what helps instead"
        )
      }
      let others = try cluster.reach(voters)
      return (others, try comparison.requireAgreement(of: others))
    }
    if !isAdded {
      try HostCheck(directory, deployment).requireRoom(for: others.map(\.status.dbSize).max() ?? 0)
    }
    let leader = others.first(where: \.isLeader) ?? others[0]
    let kept = try losses.check(old, against: leader, mayBeForced: mayBeForced)

    let quorum =
      "cluster \(hexadecimal(notes.clusterID)) has a quorum without \(name): "
      + listed(others.map(\.member.title))
    return ([quorum] + agreement, kept)
  }

  /// The steps as the operator reads them.
  private var plan: [String] {
    let (name, root) = (shown(notes.name), shown(directory.root))
    let stop = (deployment?.stopCommands ?? []).map(\.text).joined(separator: " && ")
    var steps = [stop.isEmpty ? "checks that etcd has ended" : "stops etcd: \(stop)"]
    if notes.oldID != 0 { steps.append("removes \(name), \(hexadecimal(notes.oldID))") }
    steps.append("sets the files in \(root) aside")
    let start = request.startsServer ? service.startCommand?.text : nil
    if deployment?.product != nil { return steps }
    steps.append("adds \(name) as a learner, at \(shown(notes.peerURLs.joined(separator: ",")))")
    if isAdded { steps = hasOldLog ? ["sets the old WAL aside, with the files in \(root)"] : [] }
    if let deployment {
      let names = deployment.changes(toJoin: "").map {
        ($0.name.hasPrefix("initial") ? "--" : "no --") + $0.name
      }
      steps.append(
        "gives \(shown(deployment.path)) the flags of a member that joins: \(listed(names))"
      )
    }
    guard let start else { return steps }
    return steps + [
      "starts etcd: \(start)", "waits for the learner, compares its keys, and promotes it",
    ]
  }
}
