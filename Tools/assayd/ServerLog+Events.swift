internal import ByteCoding
internal import EtcdMember
internal import SystemIO

extension ServerLog {
  /// Writes what has happened to a member, in etcd's words.
  ///
  /// > Source: drop-in.md §3.
  func note(_ event: MemberEvent, of member: UInt64) {
    let id = String(member, radix: 16)
    switch event {
    case .leaderChanged(0, let term):
      self(.warn, "\(id) lost leader at term \(term)", ["local-member-id": .string(id)])
    case .leaderChanged(let leader, let term):
      let leader = String(leader, radix: 16)
      self(
        .info,
        "\(id) elected leader \(leader) at term \(term)",
        ["local-member-id": .string(id)]
      )
    case .snapshotSaved(let index):
      self(.info, "saved snapshot to disk", ["snapshot-index": .number("\(index)")])
    case .compactionFinished(let revision):
      self(.info, "finished scheduled compaction", ["compact-revision": .number("\(revision)")])
    case .slowTransfer(let byteCount, let time):
      self(
        .warn,
        "snapshotting taking too long to transfer",
        ["taking": .string("\(time)ms"), "bytes": .number("\(byteCount)")]
      )
    case .compactionHashesChecked: self(.info, "finished compaction hash check")
    case .downgraded(let version):
      self(.info, "the cluster has been downgraded", ["cluster-version": .string(version)])
    }
  }
}
