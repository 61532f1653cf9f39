internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import RepairProof
internal import SchemaFormat

/// Guesses which of two plans with a loss is the better one; it has no say in their grades.
struct PlanRanking {
  let related: RelatedSources

  /// Returns whether a plan should take the place of one that was found earlier.
  func prefers(_ plan: RepairPlan, to other: RepairPlan) -> Bool {
    let (new, old) = (weight(of: plan), weight(of: other))
    // The backups that a restore may have begun with are proposed in the order of their fit.
    if plan.losesData, plan.restoresAgain, other.restoresAgain { return new.0 < old.0 }
    return new < old || new == old && other.repeatsDowngrade && !plan.repeatsDowngrade
  }

  /// How much a plan loses.
  ///
  /// If two lose as much for certain, a database without gaps is better. Then it counts how many
  /// sources have other values.
  private func weight(of plan: RepairPlan) -> (Double, Int, Int, Double) {
    let untold = related.relatives.filter { $0.use == .unproven }.map(\.source.path)
    let foreign = (related.foreignPaths + untold).flatMap {
      [DataLoss.Subject.rows(of: $0), .unusedSource($0)]
    }
    // Learners that must go only because the revision jumps are no reason against a plan.
    let isSplit = plan.losses.contains { $0.splitsCluster && $0.subject != .bucket(.members) }
    let ignored = foreign + (isSplit ? [] : [.bucket(.members)])
    let sizes = DataLoss.sizes(of: plan.losses.filter { !ignored.contains($0.subject) })
    let hasGaps = plan.proof?.objections(to: .base).contains {
      if case .unreadableRows = $0.subject { true } else { false }
    }
    return (
      sizes.certain, hasGaps == true ? 1 : 0, plan.proof.map(dissentWeight) ?? 0, sizes.possible
    )
  }

  /// Whether a loss says that a sound member is not what it seems.
  ///
  /// Nothing is written or given up, so other voters do not matter, nor a value that a second
  /// member confirms.
  func isDoubt(_ loss: DataLoss, by proof: Proof) -> Bool {
    switch loss.subject {
    case .keptRows(.disputed):
      !related.logs.dropFirst().contains {
        $0.layout.kind == .dataDir && $0.report?.parts?.backend?.isWhole == true
          && !dissenters(proof).contains($0.path)
      }
    case .bucket: loss.kind != .mayBeLost
    case .writesOfOthers, .v2Keys, .leasesOfKeys, .truncatedWrites: false
    case _: true
    }
  }

  private func dissentWeight(_ proof: Proof) -> Int {
    let all = [related.own] + related.relatives.map(\.source)
    return all.filter { dissenters(proof).contains($0.path) }.map(weight).reduce(0, +)
  }

  private func dissenters(_ proof: Proof) -> [String] {
    proof.objections(to: .dissent).filter { $0.subject == .keptRows(.disputed) }.compactMap(\.path)
  }

  /// A backup with a checksum may show the only member before its damage.
  private func weight(of source: SourceReader) -> Int {
    let isEarlier = source.consistentIndex ?? .max <= related.own.consistentIndex ?? 0
    return source.isSealed && isEarlier && related.own.report?.parts?.members.count == 1 ? 2 : 1
  }
}
