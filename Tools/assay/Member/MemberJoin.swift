internal import AssayKit
internal import ByteCoding
internal import ClientEngine
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import EtcdMessages
internal import ProtoWire

/// The second half of a replacement: from the old files of a removed member to a new voter.
///
/// Each step first looks whether it is done already, and prints a line when it is.
final class MemberJoin {
  private let replacement: Replacement
  private var hasRestarted = false
  private var cluster: RunningCluster { replacement.cluster }
  private var directory: MemberDirectory { replacement.directory }
  private var service: MemberService { replacement.service }
  private var host: any MemberHost { replacement.host }
  private var request: Replacement.Request { replacement.request }
  private var notes: ReplacementNotes { replacement.notes }
  private var name: String { shown(notes.name) }

  init(_ replacement: Replacement) { self.replacement = replacement }

  /// Carries out what is left.
  func run() throws {
    if !replacement.isAdded {
      if let product = service.deployment?.product { return try leave(to: product) }
      if try !directory.isSetAside() { try setAside() }
      try addNew()
    } else if replacement.hasOldLog {
      try service.stop()
      try setAside()
    }
    try directory.notes.write(notes)
    try changeFlags()
    if request.startsServer {
      try start()
      try promote()
    } else if try !leaveStart() {
      return
    }
    replacement.notes.isFinished = true
    try directory.notes.write(notes)
  }

  private func repeating<Value>(_ step: () throws -> Value) throws -> Value {
    try Refusal.repeating(seconds: request.waitSeconds, on: host, step)
  }

  private func setAside() throws {
    let hasFiles = try directory.layout() != nil
    let paths = try directory.setAside()
    if hasFiles { host.tell("set the old files aside: \(listed(paths.map(shown)))") }
  }

  /// Moves the whole directory away; the product then joins with a new name, and promotes its learner.
  private func leave(to product: RancherProduct) throws {
    let root = try host.files.realPath(directory.root)
    let old = try host.files.freeName(root + ".old")
    let owner = try host.files.details(root)
    try host.files.rename(root, to: old)
    // k3s and RKE2 cannot create their directory through a dangling symbolic link.
    if try host.files.realPath(directory.root.parentDirectory) != root.parentDirectory
      || !root.hasSuffix("/etcd")
    {
      try host.files.createDirectory(root)
      if let owner { try host.files.setOwnership(of: root, to: owner) }
    }
    try host.files.syncDirectory(root.parentDirectory)
    host.tell("set the old files aside: \(shown(old))")
    host.tell("start \(product.title), which adds its member itself")
  }

  private func addNew() throws {
    let new = try repeating {
      let members = try cluster.members()
      if let added = members.first(where: { Set($0.peerURLs) == Set(notes.peerURLs) }) {
        // Under the old id, an empty member would forget its votes and its acknowledged entries.
        guard added.id != notes.oldID, added.name.isEmpty else {
          throw Refusal(reason: "\(added.title) has the peer URL of this member", isTemporary: true)
        }
        return added
      }
      // etcd takes one learner at a time. A voter is safe too if the others are a quorum without it.
      let isLearner =
        notes.isLearner || !members.contains(where: \.isLearner)
        || replacement.otherVoters(members).count == 1
      let addition = MemberAddRequest.with {
        ($0.peerURLs, $0.isLearner) = (notes.peerURLs, isLearner)
      }
      let answer = try cluster.call(addition, at: cluster.endpoints[0])
      guard let added = answer.member else {
        throw Refusal(reason: "the answer names no member", isTemporary: true)
      }
      return added
    }
    replacement.notes.newID = new.id
    host.tell("added \(name) as a \(new.isLearner ? "learner" : "voter"), \(hexadecimal(new.id))")
  }

  /// Returns the new member and all members.
  private func currentMembers() throws -> (new: ClusterMember, all: [ClusterMember]) {
    let members = try cluster.members()
    guard let new = members.first(where: { $0.id == notes.newID }) else {
      throw Refusal(reason: "the new member has been removed from the cluster")
    }
    return (new, members)
  }

  private func otherVoters() throws -> [RunningMember] {
    try cluster.reach(replacement.otherVoters(try cluster.members()))
  }

  private func changeFlags() throws {
    // A member that joins asks any other one for the list, and ends if that differs from its flags.
    let members = try repeating {
      let members = try currentMembers().all
      _ = try cluster.reach(replacement.otherVoters(members))
      return members
    }
    guard let deployment = service.deployment else { return }
    let changes = deployment.changes(toJoin: replacement.initialCluster(of: members))
    if try !deployment.texts(setting: changes, on: host.files).isEmpty, replacement.isAdded {
      try service.stop()
    }
    try service.change(changes)
  }

  /// Says how to start etcd; returns whether nothing is left for a further run.
  private func leaveStart() throws -> Bool {
    let (new, members) = try repeating(currentMembers)
    let needsPromotion = new.isLearner && !notes.isLearner
    // The operator has allowed the start, so the learner runs, or is about to.
    if needsPromotion, replacement.isAdded, try !directory.isSetAside() {
      try promote()
      return true
    }
    if service.deployment == nil {

      host.tell(
        "give etcd these two settings in place of any that it has, as variables or as the flags "
          + "--initial-cluster and --initial-cluster-state; with the old ones it may start a new, "
          + "empty cluster:"
      )
      host.tell(
        "ETCD_INITIAL_CLUSTER=\"\(shown(replacement.initialCluster(of: members)))\"\n"
          + "ETCD_INITIAL_CLUSTER_STATE=\"existing\""
      )
    }
    let allow: ShellCommand = ["rmdir", directory.database]
    if try directory.isSetAside() {
      host.tell("etcd does not start here until you remove this empty placeholder: \(allow.text)")
    }
    host.tell("then start etcd" + (service.startCommand.map { ": " + $0.text } ?? ""))
    if needsPromotion { host.tell("it is a learner: once it runs, the same command promotes it") }
    return !needsPromotion
  }

  private func start() throws {
    if try directory.isSetAside() {
      try directory.allowStart()
      host.tell("allowed etcd to start on the empty directory")
    }
    if try service.start() { host.tell("started etcd") }
  }

  /// Waits for the new member, and makes it a voter only if it has the keys of the others.
  private func promote() throws {
    let new = try compare()
    if new.member.isLearner, !notes.isLearner {
      try repeating {
        guard try currentMembers().new.isLearner else { return }
        // Most releases forward a promotion to the leader without the caller's identity.
        guard let leader = try otherVoters().first(where: \.isLeader) else {
          throw Refusal(reason: "no other voter is the leader", isTemporary: true)
        }
        try cluster.call(MemberPromoteRequest.with { $0.id = new.member.id }, at: leader.url)
      }
    }
    host.tell(
      notes.isLearner ? "\(name) runs, and stays a learner" : "\(name) runs, and is a voter"
    )
    for alarm in new.status.errors {
      host.remark("etcd still reports: \(shown(alarm)); `etcdctl alarm disarm` ends an alarm")
    }
  }

  /// Returns the new member, once it has caught up and is found equal to the others.
  private func compare() throws -> RunningMember {
    try repeating {
      let (new, voters) = (try findNew(), try otherVoters())
      if !voters.isEmpty { _ = try replacement.comparison.requireAgreement(of: voters) }
      switch try compare(new, with: voters) {
      case .same(let line): host.tell(line)
      case .different(let line):
        throw Refusal(
          reason: line + (new.member.isLearner ? ", so \(name) stays a learner; " : "; ")
            + "\(LiveComparison.advice). \(anew)"
        )
      }
      return new
    }
  }

  /// Restarts a learner once if it refuses a new token.
  ///
  /// After it has got a snapshot, etcd 3.5.0 to 3.5.4 accepts no simple token until its next start.
  ///
  /// > Source: `Recover` in `server/auth/store.go`, in etcd.
  private func compare(_ new: RunningMember, with voters: [RunningMember]) throws
    -> LiveComparison.Outcome
  {
    do {
      return try replacement.comparison.of(new, with: voters)
    } catch let refusal as Refusal where refusal.isOfToken && !hasRestarted {
      let cause = "\(name) accepts no token, as etcd before 3.5.5 does after a snapshot"
      guard request.startsServer else { throw Refusal(reason: "\(cause); restart it") }
      hasRestarted = true
      host.tell("\(cause); restarting it")
      try service.stop()
      try start()
      throw refusal
    }
  }

  /// How to give up on the new member.
  private var anew: String { "To replace it once more, remove \(shown(directory.notes.path))" }

  private func findNew() throws -> RunningMember {
    var new = try currentMembers().new
    let hasRun = !new.name.isEmpty
    new.name = notes.name
    try requireNoOtherCluster()
    switch try replacement.find(new) {
    case .success(let found): return found
    case .failure(var refusal):
      refusal.reason +=
        try directory.isInUse()
        ? "; etcd runs, and may still be catching up or not reach its peers"
        : "; no server has \(shown(directory.root)) open, so etcd has not started or has ended"
      if hasRun { refusal.reason += ". \(anew)" }
      // From 3.6 on, a member that has got a snapshot may open its client port only after a further
      // entry. In an idle cluster none comes, so this request makes one that changes nothing.
      if try directory.isInUse() {
        _ = try host.result(of: AlarmRequest(), at: cluster.endpoints[0], CallOptions())
      }
      throw refusal
    }
  }

  /// Stops etcd if it has started a cluster of its own, which clients must not take for theirs.
  private func requireNoOtherCluster() throws {
    guard let url = service.deployment?.clientURLs?.first,
      case .success(let status) = try cluster.status(at: url, as: .token(nil)),
      let id = status.header?.clusterID, id != notes.clusterID
    else { return }
    try service.stop()
    throw Refusal(
      reason: "\(shown(url)) is of another cluster, so etcd did not get the changed flags; mend "
        + "that, and run `assay member set-aside`"
    )
  }
}
