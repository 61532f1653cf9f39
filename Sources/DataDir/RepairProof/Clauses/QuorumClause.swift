internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// No other member relies on something that the result has forgotten, or has writes that it lacks.
///
/// A member that stays one of several keeps its vote, or the WALs of the others meet every quorum
/// and show all terms. If voters are dropped, intact WALs meet every quorum of the last committed
/// configuration, and of each later one.
struct QuorumClause {
  private let pool: Pool
  private let logs: IntactLogs
  private var result: RepairResult { pool.claim.result }

  init(_ pool: Pool, _ logs: IntactLogs) { (self.pool, self.logs) = (pool, logs) }

  func objections() -> [Objection] {
    guard pool.own.isDirectory else { return [] }
    return result.isAlone ? droppedVoters() + droppedLearners() : vote()
  }

  private func vote() -> [Objection] {
    guard let new = result.newLog else { return [] }
    let keeps = { (old: HardState) in
      new.term > old.term || new.term == old.term && (new.vote == old.vote || old.vote == 0)
    }
    // A vote for itself keeps the member from voting again in the highest term that the others know.
    let isCovered =
      logs.areOthersEnough && new.vote != 0
      && logs.sources.allSatisfy { $0.isOwn || $0.log?.vote?.term ?? .max <= new.term }
    return pool.own.log?.vote.map(keeps) == true || isCovered
      ? [] : [Objection(.mayBeLost, .told("the member's last vote"))]
  }

  private func droppedVoters() -> [Objection] {
    guard !logs.configurations.isEmpty else { return [Objection(.mayBeLost, .bucket(.members))] }
    let others = logs.configurations.joined().filter { !$0.isLearner && $0.id != pool.own.memberID }
    guard !others.isEmpty, !logs.areEnough else { return [] }
    let unseen = others.filter { other in !logs.sources.contains { $0.memberID == other.id } }
    var seen: Set<String> = []
    let names = (unseen.isEmpty ? others : unseen).map(\.shownName).filter {
      seen.insert($0).inserted
    }
    return [Objection(.mayBeLost, .writesOfOthers(names))] + uncommittedWrites()
  }

  /// Returns the last writes of the result, if no file shows that a quorum has stored them.
  ///
  /// They are kept, because a member learns of a commit later than the client does.
  private func uncommittedWrites() -> [Objection] {
    let commit = pool.sources.filter(pool.isOfHistory).map(\.commit).max() ?? 0
    let keys = pool.run.writes.after(commit).filter { !$0.isWide }.map(\.content.key)
    return keys.isEmpty ? [] : [Objection(.uncommitted, about: Set(keys))]
  }

  private func droppedLearners() -> [Objection] {
    let ids = (logs.configurations.last ?? []).filter(\.isLearner).map(\.id)
    return !result.dropsLearners
      ? [] : [Objection(.lost, .bucket(.members), names: ids.map { Array(hexadecimal($0).utf8) })]
  }
}
