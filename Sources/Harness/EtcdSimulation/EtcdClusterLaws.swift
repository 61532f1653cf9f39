package import PropertyTesting

/// Laws of whole clusters; each checks every ``ClusterLaw``, in scenarios of its own kind.
package enum EtcdClusterLaws {
  /// Returns the law that a cluster keeps its promises to clients, and recovers.
  package static func survival(_ focus: ClusterFocus = .survival) -> Law {
    let (trouble, reaching): (String, [ClusterCount]) =
      switch focus {
      case .survival: ("under any faults", [.powerFailures, .snapshotsSent, .expiries, .locks])
      case .crashes: ("that crashes at any write", [.interruptedWrites, .resumedCompactions])
      case .snapshots: ("whose members need snapshots", [.snapshotsSent, .permitted, .denied])
      case .watches: ("with slow watchers", [.compactedWatches, .resumedWatches, .progress])
      case .leaders: ("whose leaders change", [.pauses, .expiries, .fencedHolders])
      case .members: ("whose members change", [.joins, .promotions, .removals])
      case .damage: ("that loses a disk", [.reportedDamage, .joins])
      }
    return ClusterSimulation(seconds: 12, focus: focus).law(
      "a cluster \(trouble) keeps its promises to clients, and recovers",
      cases: focus == .survival ? 24 : 8,
      reaching: reaching
    )
  }
}
