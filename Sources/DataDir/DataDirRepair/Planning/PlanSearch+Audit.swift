internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import RepairAudit
internal import SchemaFormat

/// Adds the losses to a proposal, and the steps without which etcd would not serve its result.
extension PlanSearch {
  /// Gives a plan the losses that the audit finds in what it is going to write.
  func audit(_ plan: inout RepairPlan) throws -> LossAudit.Verdict {
    guard case .repair(let steps, let promise) = plan.verdict else {
      preconditionFailure("the proposal for \(plan.path) is no repair")
    }
    var result = try plan.result(promise)
    if result.isAuthEnabled, !result.hasRootUser, lineage.own.isDamaged {
      plan.verdict = .repair(steps + [.disableAuth], promise)
      plan.edits.append(.disableAuth)
      result.isAuthEnabled = false
    }
    if let step = downgradeStep(for: result), case .repair(let steps, _) = plan.verdict,
      !plan.repeatsDowngrade
    {
      plan.verdict = .repair(steps + [step], promise)
    }
    if result.isAlone, let reason = try objectionToBeingAlone() {
      throw reason
    }
    let verdict = try auditor.verdict(on: result)
    (plan.audit, plan.losses, plan.outvotedKeys) = (auditor, verdict.losses, verdict.outvotedKeys)
    if !result.isAlone, let loss = plan.losses.first(where: \.splitsCluster) {
      throw RepairRefusal.wouldDiffer(loss)
    }
    return verdict
  }

  /// Returns the step for a database that is from before a downgrade in the WAL; otherwise nil.
  ///
  /// etcd compares its own version with that of the cluster before it applies any entry.
  ///
  /// > Source: `membership.MustDetectDowngrade`.
  private func downgradeStep(for result: RepairResult) -> RepairStep? {
    let value = result.buckets[.cluster]?[Array(ClusterKey.clusterVersion.rawValue.utf8)]
    let entries = (parts.wal?.keptEntries ?? []).filter {
      $0.index > result.consistentIndex && $0.index <= result.lastIndex
    }
    // A restore can also lower the version, and then the older release starts.
    guard entries.contains(where: { $0.payload.kind == .downgradeInfoSet }),
      let stored = value.flatMap({ SemanticVersion(parsing: $0.rawSpan) }),
      let last = entries.compactMap(\.payload.clusterVersion).last.flatMap({ SemanticVersion($0) }),
      last < stored
    else { return nil }
    return .repeatDowngrade(from: stored.majorMinor, to: last.majorMinor)
  }
}
