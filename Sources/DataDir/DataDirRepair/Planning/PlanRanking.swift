internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories
internal import ProofReading
internal import RepairProof
internal import SchemaFormat

/// Puts plans into their order: the fewest listed losses, and among equals the proven one.
struct PlanRanking {
  let related: RelatedSources

  /// Returns whether a plan should take the place of one that was found earlier.
  func prefers(_ plan: RepairPlan, to other: RepairPlan) -> Bool {
    let (new, old) = (weights(of: plan), weights(of: other))
    return new.lexicographicallyPrecedes(old)
      || new == old && other.repeatsDowngrade && !plan.repeatsDowngrade
  }

  /// Returns whether a salvage may keep keys that the best plan so far does not.
  func needsSalvage(after least: RepairPlan?, isOwnDatabaseUsable: Bool) throws -> Bool {
    guard let least, let proof = least.proof else { return true }
    // Rows of another history than a proven one are not worth it.
    let isProven = [.base, .link].allSatisfy { proof.outcome(of: $0) == .holds }
    if least.isExactToEnd || isProven && proof.outcome(of: .dissent) == .fails { return false }
    // Nor can it take what etcd has cut off before it used the indexes again.
    let losses = least.losses.filter { loss in
      switch loss.subject {
      case .cutEntries: false
      case .unusedSource: !least.isTiedToLog
      case _: true
      }
    }
    guard !losses.unservedKeys.isEmpty else { return false }
    // A join has weighed the member's own rows and entries already.
    if case .joined = least.database, related.usable.isEmpty, proof.outcome(of: .end) != .fails,
      !least.objections.contains(where: { $0.subject == .anything })
    {
      return false
    }
    // Entries behind a lost write may have had another outcome, so they do not outweigh a proven state.
    let dropsLog = !proof.entries.pieces.contains { $0.log.path == related.own.path }
    // The replay on a restored backup knows best which requests have failed.
    let isReplayed = least.restoresAgain && proof.outcome(of: .base) == .holds
    let isBroken =
      !isReplayed
      && (proof.grade == .unproven || dropsLog || !losses.filter(\.isOfRows).unservedKeys.isEmpty)
    let lacksRowsOfOthers = proof.objections(to: .end).contains {
      if case .revisions = $0.subject { $0.path != related.own.path } else { false }
    }
    return try isBroken && (!isOwnDatabaseUsable || lacksRowsOfOthers)
      || !isReplayed && related.history().lastProvenRevision() ?? 0 > proof.lastRevision
  }

  /// The weights of a plan, the decisive one first; the lower, the better.
  private func weights(of plan: RepairPlan) -> [Int] {
    guard let proof = plan.proof else { return [.max] }
    let open = [Proof.Clause.base, .link].count { proof.outcome(of: $0) != .holds }
    let paths = proof.objections(to: .dissent).compactMap(\.path)
    let dissent = ([related.own] + related.relatives.map(\.source)).filter {
      paths.contains($0.path)
    }.map(weight).reduce(0, +)
    let names = plan.losses.filter { !$0.isOfKeys && $0.subject != .bucket(.members) }.flatMap(
      \.keys
    )
    let doubted = plan.losses.filter { $0.kind == .doubtful }.flatMap(\.keys)
    // An entry that has left no row may have failed, so it counts less than what was served.
    let served = plan.losses.filter { $0.kind != .mayBeLost || $0.subject.indexes == nil }
    return [
      served.unservedKeys.count, plan.losses.unservedKeys.count, proof.grade.rank,
      plan.state == .latest ? 0 : 1, open,
      dissent,
      names.count, doubted.count, -Int(proof.lastRevision),
    ]
  }

  /// A backup with a checksum may show the only member before its damage.
  private func weight(of source: SourceReader) -> Int {
    let isEarlier = source.consistentIndex ?? .max <= related.own.consistentIndex ?? 0
    return source.isSealed && isEarlier && related.own.report?.parts?.members.count == 1 ? 2 : 1
  }
}
