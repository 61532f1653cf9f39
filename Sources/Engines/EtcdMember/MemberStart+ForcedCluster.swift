internal import Applying
internal import Environment
internal import EtcdMessages
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import WALStore

// `--force-new-cluster`: a member goes on alone, because the others are lost.
extension MemberStart {
  /// Removes all other members, with entries that count as committed.
  ///
  /// Entries that were not committed are dropped: the others might have decided otherwise. The only
  /// voter has committed its whole log, although the commit index there trails. The new entries are
  /// durable before the member starts.
  ///
  /// - Parameters:
  ///   - id: Id of this member.
  ///   - contents: What the log holds; gets the new entries.
  ///   - membership: The membership in the snapshot.
  ///   - applied: Last entry that the database contains, which was committed therefore.
  ///   - log: Gets the new entries.
  /// - Throws: ``MemberError``
  ///
  /// > Source: formats.md §9.4; `server/etcdserver/bootstrap.go`, `bootstrapWALFromSnapshot`, in etcd.
  func forceNewCluster(
    of id: UInt64,
    _ contents: inout WALContents,
    _ membership: ConfState,
    applied: UInt64,
    _ log: WAL
  ) throws(MemberError) {
    guard var state = contents.state else { return }
    state.commit = max(state.commit, applied)
    var (voters, learners) = (Set(membership.voters), Set(membership.learners))
    for entry in contents.entries {
      guard entry.index <= state.commit || voters == [id] else { break }
      state.commit = max(state.commit, entry.index)
      for change in try changes(in: entry) {
        switch change.type {
        case .addNode: voters.insert(change.nodeID)
        case .addLearnerNode: learners.insert(change.nodeID)
        case .removeNode: (_, _) = (voters.remove(change.nodeID), learners.remove(change.nodeID))
        default: break
        }
      }
    }
    contents.entries.removeAll { $0.index > state.commit }
    let members = voters.union(learners)
    var changes: [ConfChange] = []
    if !members.contains(id) {
      let own = MemberRecord(id: id, peerURLs: ["http://localhost:2380"])
      changes.append(.with { ($0.type, $0.nodeID, $0.context) = (.addNode, id, own.encoded) })
    }
    for other in members.sorted() where other != id {
      changes.append(.with { ($0.type, $0.nodeID) = (.removeNode, other) })
    }
    var entries: [Entry] = []
    for change in changes {
      var entry = Entry.proposing(change, as: options.logRelease.generation)
      state.commit += 1
      (entry.term, entry.index) = (state.term, state.commit)
      entries.append(entry)
    }
    try save(entries, in: log)
    contents.entries += entries
    contents.state = state
  }

  private func changes(in entry: Entry) throws(MemberError) -> [ConfChangeSingle] {
    do {
      return try entry.decodedConfChange()?.changes ?? []
    } catch {
      throw .state(.undecodable("\(error)"))
    }
  }

  private func save(_ entries: [Entry], in log: WAL) throws(MemberError) {
    do throws(WALError) {
      try log.save(nil, entries)
      try log.sync()
    } catch {
      throw .log(error)
    }
  }
}
