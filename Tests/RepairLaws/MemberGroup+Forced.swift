internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import WALStore

extension MemberGroup {
  /// Kills a member, and changes its WAL as `--force-new-cluster` of etcd 3.5.16 does.
  ///
  /// The removals of the other members overwrite the entries after the last commit index in the
  /// WAL. Our own member keeps those that its database has applied, as later releases do.
  func killAndDropUncommitted(_ place: Int) throws {
    guard let member = members[place] else { return }
    let others = member.cluster.members.map(\.id).filter { $0 != member.id }.sorted()
    crash(place, losingPower: false)
    try appendRemovals(of: others, at: place)
  }

  /// Makes that change to the WAL of a member that does not run.
  func appendRemovals(of others: [UInt64], at place: Int) throws {
    let snapshot = try WAL.validSnapshots("member/wal", in: disks[place]).last ?? WALSnapshot()
    let (log, contents) = try WAL.open("member/wal", after: snapshot, in: disks[place])
    var state = contents.state ?? HardState()
    if contents.entries.allSatisfy({ $0.index <= state.commit || $0.type == .normal }) {
      let removals = others.map { id in
        var entry = Entry.proposing(ConfChange.with { ($0.type, $0.nodeID) = (.removeNode, id) })
        state.commit += 1
        (entry.term, entry.index) = (state.term, state.commit)
        return entry
      }
      try log.save(state, removals)
      try log.sync()
    }
    try log.close()
  }
}
