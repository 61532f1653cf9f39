internal import Applying
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import ProtoWire
internal import RaftCore
package import SchemaFormat

// The cluster version, and downgrades.
//
// > Source: features.md ES-24; wire.md §17; `server/etcdserver/version`, in etcd.
extension Member {
  /// Proposes a cluster version that fits all servers; nil stands for one that did not answer.
  ///
  /// The leader's server asks the others every 4 seconds. A downgrade ends once all of them have its
  /// target version.
  ///
  /// > Source: `monitorClusterVersions`, `monitorDowngrade`.
  package func learnVersions(_ servers: [SemanticVersion?]) {
    handle { () throws(MemberError) in
      guard isLeader else { return }
      let monitor = VersionMonitor(machine.cluster)
      if monitor.hasReachedTarget(servers: servers) {
        proposeOwn(.downgradeInfoSet(DowngradeInfoSetRequest()))
        announce(.downgraded(version: clusterVersionText))
      }
      guard let version = monitor.decideClusterVersion(servers: servers) else { return }
      if machine.cluster.version == nil {
        // A new cluster is asked every 20 ms, which can be less than the time of a commit.
        if let last = versionProposal, last.version == version, last.term == node.raft.term,
          now.milliseconds(since: last.time) < 4_000
        {
          return
        }
        versionProposal = (version, node.raft.term, now)
      }
      if machine.rules.hasV2Store {
        proposeV2("/0/version", Array(version.description.utf8))
      } else {
        proposeOwn(.clusterVersionSet(.with { $0.ver = version.description }))
      }
    }
  }

  /// Checks, begins or cancels a downgrade of the cluster.
  ///
  /// > Source: `server/etcdserver/v3_server.go`, `Downgrade`; since 3.6, nobody is told that there was
  /// > nothing to cancel.
  func downgrade(_ request: DowngradeRequest, _ call: CallID) throws(ClientError) {
    let proposal: DowngradeInfoSetRequest?
    do throws(DowngradeError) {
      proposal = try VersionMonitor(machine.cluster).propose(request)
    } catch .noInflight where !machine.rules.hasV2Store {
      proposal = nil
    } catch {
      throw .downgradeRefused(error)
    }
    guard let proposal else { return answer(call, .downgrade(clusterVersion: clusterVersionText)) }
    try propose(.downgradeInfoSet(proposal), call, nil)
  }

  /// The cluster version as clients see it, such as `3.5.0` and later `3.6`; empty if undecided.
  var clusterVersionText: String {
    guard let version = machine.cluster.version else { return "" }
    return machine.rules.hasV2Store ? version.description : version.majorMinor
  }

  /// Stops a member that is older than the cluster version, and saves a snapshot before a downgrade.
  ///
  /// The older release that is started next must not find entries that it does not know.
  ///
  /// > Deviation: During a downgrade, 3.5 does not start unless it has the target version.
  ///
  /// > Source: `membership/cluster.go`, `SetVersion`; `ClusterVersionSet` in
  /// > `server/etcdserver/apply/backend.go`, in etcd.
  func checkClusterVersion(since earlier: SemanticVersion?) throws(MemberError) {
    guard let version = machine.cluster.version, version != earlier else { return }
    if VersionMonitor(machine.cluster).refuses(server: options.release) {
      throw .serverTooOld(options.release, cluster: version)
    }
    announce(.versionChanged(version, previous: earlier))
    if let earlier, version < earlier, !machine.rules.hasV2Store { snapshotSchedule.demand() }
    try updateStorageVersion()
  }

  /// Migrates the schema of the database to the cluster version.
  ///
  /// > Source: features.md ES-24; formats.md §6.2; `monitorStorageVersion`.
  func updateStorageVersion() throws(MemberError) {
    guard !machine.rules.hasV2Store, !snapshotSchedule.isDue,
      let version = VersionMonitor(machine.cluster).decideStorageVersion(machine.storageVersion)
    else { return }
    try withState { () throws(ApplyError) in try machine.migrate(to: version) }
  }
}
