internal import ByteCoding
internal import ClientEngine
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import EtcdMessages
internal import ProtoWire

// Each step first looks whether it is done already, and prints a line when it is.
extension Replacement {
  /// Carries out what is left of the plan.
  func carryOut() throws {
    do {
      if !isAdded {
        try stop()
        try removeOld()
        if let product = deployment?.product { return try leave(to: product) }
        if try !directory.isSetAside() { try setAside() }
        try addNew()
      } else if hasOldLog {
        try stop()
        try setAside()
      }
      try directory.write(journal)
      try changeFlags()
      guard request.startsServer else { return try leaveStart() }
      try start()
      try promote()
    } catch let refusal as Refusal {
      throw Refusal(reason: refusal.reason + ". The same command goes on from here")
    }
  }

  private func repeating<Value>(_ step: () throws -> Value) throws -> Value {
    try Refusal.repeating(seconds: request.waitSeconds, on: host, step)
  }

  /// Runs a command of the supervisor, and reads the deployment again, whose manifest may have moved.
  private func run(_ command: ShellCommand) throws {
    try host.run(command, in: directory.root, seconds: request.waitSeconds)
    deployment = try deployment.map {
      try Deployment($0.path, unit: $0.unit, host: host.machine, on: host.files)
    }
  }

  private func stop() throws {
    for command in deployment?.stopCommands ?? [] { try run(command) }
    let seconds = deployment?.supervisor == nil ? 0 : request.waitSeconds
    guard try directory.layout()?.waitUntilStopped(seconds: seconds, on: host) != false else {
      throw Refusal(
        reason: "a server has \(shown(directory.root)) open; stop etcd, and whatever restarts it"
      )
    }
    host.tell("etcd is stopped")
  }

  private func setAside() throws {
    let hasFiles = try directory.layout() != nil
    let paths = try directory.setAside()
    if hasFiles { host.tell("set the old files aside: \(listed(paths.map(shown)))") }
  }

  private func removeOld() throws {
    let old = try repeating(cluster.members).first { $0.id == journal.oldID }
    if let old, let url = try cluster.find(old, at: ownURLs(old))?.url {
      throw Refusal(
        reason: "\(old.title) still answers at \(shown(url)), so it runs on other files than these"
      )
    }
    // The member may have taken writes since the first proof, and been a part of its quorum.
    try prove(try MemberHoldings(directory, progress: host.progress))
    try directory.write(journal)
    guard let old else { return }
    try repeating {
      guard try cluster.members().contains(where: { $0.id == old.id }) else { return }
      try cluster.call(MemberRemoveRequest.with { $0.id = old.id }, at: cluster.endpoints[0])
    }
    let id = hexadecimal(old.id)
    host.tell("removed \(old.title)" + (old.title == id ? "" : ", \(id)"))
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
    guard request.startsServer, let start = deployment?.supervisor?.start else {
      return host.tell("start \(product.title), which adds its member itself")
    }
    try host.run(start, in: old, seconds: request.waitSeconds)
    host.tell("started \(product.title), which adds its member itself")
  }

  private func addNew() throws {
    let new = try repeating {
      let members = try cluster.members()
      if let added = members.first(where: { Set($0.peerURLs) == Set(journal.peerURLs) }) {
        // Under the old id, an empty member would forget its votes and its acknowledged entries.
        guard added.id != journal.oldID, added.name.isEmpty else {
          throw Refusal(reason: "\(added.title) has the peer URL of this member", isTemporary: true)
        }
        return added
      }
      // etcd takes one learner at a time. A voter is safe too, because all other voters run.
      let isLearner =
        journal.isLearner || request.startsServer && !members.contains(where: \.isLearner)
      let addition = MemberAddRequest.with {
        ($0.peerURLs, $0.isLearner) = (journal.peerURLs, isLearner)
      }
      let answer = try cluster.call(addition, at: cluster.endpoints[0])
      guard let added = answer.member else {
        throw Refusal(reason: "the answer names no member", isTemporary: true)
      }
      if !isLearner, otherVoters(members).count == 1 { membersWithoutQuorum = members + [added] }
      return added
    }
    journal.newID = new.id
    host.tell(
      "added \(shown(journal.name)) as a \(new.isLearner ? "learner" : "voter"), \(hexadecimal(new.id))"
    )
    guard membersWithoutQuorum != nil else { return }
    host.tell("the cluster has no quorum now, and serves again once \(shown(journal.name)) runs")
  }

  /// Returns the new member and all members.
  private func currentMembers() throws -> (new: ClusterMember, all: [ClusterMember]) {
    let members = try cluster.members()
    guard let new = members.first(where: { $0.id == journal.newID }) else {
      throw Refusal(reason: "the new member has been removed from the cluster")
    }
    return (new, members)
  }

  private func changeFlags() throws {
    // A member that joins asks any other one for the list, and ends if that differs from its flags.
    let members =
      try membersWithoutQuorum
      ?? repeating {
        let members = try currentMembers().all
        _ = try cluster.reach(otherVoters(members))
        return members
      }
    guard let changes = deployment?.changes(toJoin: initialCluster(of: members)) else { return }
    if try deployment?.texts(setting: changes, on: host.files).isEmpty == false, isAdded {
      try stop()
    }
    guard let deployment else { return }
    try deployment.write(try deployment.texts(setting: changes, on: host.files), on: host)
    if let reload = deployment.supervisor?.reload { try run(reload) }
  }

  private func leaveStart() throws {
    // An earlier run without --no-start has added a learner.
    let new = isAdded && membersWithoutQuorum == nil ? try repeating(currentMembers).new : nil
    let needsPromotion = new?.isLearner == true && !journal.isLearner
    if needsPromotion, let new, try cluster.find(new, at: ownURLs(new)) != nil {
      return try promote()
    }
    if deployment == nil {
      let cluster = initialCluster(of: try membersWithoutQuorum ?? repeating(currentMembers).all)
      host.tell(
        "give etcd these two settings in place of any that it has, as variables or as the flags "
          + "--initial-cluster and --initial-cluster-state; with the old ones it may start a new, "
          + "empty cluster:"
      )
      host.tell(
        "ETCD_INITIAL_CLUSTER=\"\(shown(cluster))\"\nETCD_INITIAL_CLUSTER_STATE=\"existing\""
      )
    }
    let allow: ShellCommand = ["rmdir", directory.database]
    if try directory.isSetAside() {
      host.tell("etcd does not start here until you remove this empty placeholder: \(allow.text)")
    }
    host.tell("then start etcd" + (deployment?.supervisor.map { ": " + $0.start.text } ?? ""))
    if needsPromotion { host.tell("it is a learner: once it runs, the same command promotes it") }
  }

  private func start() throws {
    try directory.allowStart()
    host.tell("allowed etcd to start on the empty directory")
    guard let supervisor = deployment?.supervisor else { return }
    if case .kubelet(_, _, isLive: true) = supervisor { return }
    try run(supervisor.start)
    host.tell("started etcd")
  }

  private func promote() throws {
    let name = shown(journal.name)
    let url = try repeating {
      let new = try currentMembers().new
      try requireNoOtherCluster()
      guard !new.name.isEmpty, let (url, status) = try cluster.find(new, at: ownURLs(new)) else {
        throw Refusal(reason: "\(name) does not answer yet; its log says why", isTemporary: true)
      }
      guard new.isLearner, !journal.isLearner else { return url }
      do {
        try cluster.call(MemberPromoteRequest.with { $0.id = new.id }, at: cluster.endpoints[0])
      } catch var refusal as Refusal {
        refusal.reason = "\(name) has applied entry \(status.raftAppliedIndex); \(refusal.reason)"
        throw refusal
      }
      return url
    }
    host.tell(
      journal.isLearner ? "\(name) runs, and stays a learner" : "\(name) runs, and is a voter"
    )
    if let difference = try hashesDiffer(at: url) { throw Refusal(reason: difference) }
    for alarm in try cluster.status(at: url)?.errors ?? [] {
      host.remark("etcd still reports: \(shown(alarm)); `etcdctl alarm disarm` ends an alarm")
    }
  }

  /// Stops etcd if it has started a cluster of its own, which clients must not take for theirs.
  private func requireNoOtherCluster() throws {
    guard let url = deployment?.clientURLs?.first,
      let id = try cluster.status(at: url)?.header?.clusterID, id != journal.clusterID
    else { return }
    try stop()
    throw Refusal(
      reason:
        "\(shown(url)) is of another cluster, so etcd did not get the changed flags; mend that, and run `assay member set-aside`"
    )
  }

  /// Compares the keys of the new member with those of the others; returns the difference, or nil.
  func hashesDiffer(at url: String) throws -> String? {
    // A learner answers no call for its hash.
    guard !journal.isLearner else { return nil }
    let (revision, count, differing) = try repeating {
      let others = otherVoters(try cluster.members())
      return try cluster.compareHashes(at: url, with: others, seconds: request.waitSeconds)
    }
    guard differing.isEmpty else {
      return "at revision \(revision), the hash of the keys differs from that of "
        + "\(listed(differing.map(\.title))); verify backups of all members together"
    }
    host.tell(
      count == 0
        ? "the hashes are not compared, because no other member runs the same release"
        : "at revision \(revision), its keys have the same hash as on \(counted(count, "other member"))"
    )
    return nil
  }
}
