/// The nodes that an operator keeps running after changes of the voters.
///
/// A removed node may disrupt the others for ever, or lead on as in etcd, so it is shut down once its
/// removal is committed. The others must then serve, unless a correct raft could still need it: one
/// that uses a configuration only once it is applied.
///
/// > Source: Ongaro, "Consensus: Bridging Theory and Practice", §4.1, §4.2.2, §4.2.3.
struct RemainingNodes {
  /// The committed voters, and the nodes that their logs are about to add.
  let ids: Set<UInt64>
  /// Whether these nodes can elect a leader and commit, whenever a change takes effect in them.
  let mustServe: Bool
  /// Whether a leader may send nothing to one of them, which may then depose it again and again.
  let mayBeDisrupted: Bool

  /// Judges a group in which some nodes have failed.
  init(_ referee: NodeReferee, without failed: Set<UInt64>) {
    func record(_ id: UInt64) -> NodeReferee.Record { referee.records[Int(id) - 1] }
    let existing = Set(1...UInt64(referee.records.count)).subtracting(failed)
    var (ids, more) = (Set<UInt64>(), referee.voters.intersection(existing))
    while !more.isEmpty {
      ids.formUnion(more)
      let added = more.flatMap { Self.added(in: record($0).disk, after: referee.commit) }
      more = existing.intersection(added).subtracting(ids)
    }
    // Only a node with the latest log is sure to get the votes of all others.
    let latest = ids.filter { id in ids.allSatisfy { record($0).disk.last <= record(id).disk.last }
    }
    let leaders = ids.filter { record($0).isLeader }
    let haveQuorums = latest.union(leaders).allSatisfy { id in
      record(id).disk.configurations(from: record(id).applied)
        .allSatisfy { $0.hasQuorum(among: ids) }
    }
    mayBeDisrupted = latest.union(leaders).contains { id in
      record(id).disk.configurations(from: record(id).applied).contains { !ids.isSubset(of: $0) }
    }
    // A voter that does not know a node never asks it for a vote, and etcd ignores requests of an
    // earlier term. So nothing tells that node the term, and it catches up only by chance.
    func isOutrun(_ id: UInt64) -> Bool {
      ids.map(record).contains { other in
        other.disk.term > record(id).disk.term
          && other.disk.configurations(from: other.applied).contains { !$0.contains(id) }
      }
    }
    // A node must campaign until its own removal is committed.
    let hasCandidate = latest.contains { id in
      record(id).disk.configurations(from: record(id).applied, upTo: referee.commit)
        .allSatisfy { $0.contains(id) } && !isOutrun(id)
    }
    (self.ids, mustServe) = (
      ids, haveQuorums && hasCandidate && leaders.isSubset(of: referee.voters)
    )
  }

  /// Returns the nodes that the entries of a log add after an index.
  private static func added(in disk: NodeDisk, after index: UInt64) -> Set<UInt64> {
    var (voters, added) = (disk.snapshot.voters, Set<UInt64>())
    for entry in disk.entries {
      guard let next = entry.changing(voters) else { continue }
      if entry.index > index { added.formUnion(next.subtracting(voters)) }
      voters = next
    }
    return added
  }
}
