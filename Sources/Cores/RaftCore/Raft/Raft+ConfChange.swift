package import EtcdMessages

extension Raft {
  /// Applies a committed membership change.
  ///
  /// - Returns: The new membership, which later snapshots must contain.
  /// - Throws: ``RaftError/confChange(_:)``.
  ///
  /// > Source: raft-interaction.md §4.4, §6.
  package mutating func apply(_ change: ConfChangeV2) throws(RaftError) -> ConfState {
    do throws(ConfChangeError) {
      return adopt(try changed(by: change))
    } catch {
      throw .confChange(error)
    }
  }

  private func changed(by change: ConfChangeV2) throws(ConfChangeError) -> ConfChanger {
    var changer = ConfChanger(tracker, lastIndex: log.lastIndex)
    if change.leavesJoint {
      try changer.leaveJoint()
    } else if change.entersJoint {
      try changer.enterJoint(autoLeave: change.autoLeaves, change.changes)
    } else {
      try changer.simple(change.changes)
    }
    return changer
  }

  /// Adopts a new membership, then commits, replicates or steps down as needed.
  mutating func adopt(_ changer: ConfChanger) -> ConfState {
    trace(.applyConfChange(changer.config.voters.incoming.ids))
    tracker.adopt(changer)
    note { .switchedConfiguration($0.tracker.config) }
    let confState = tracker.config.confState
    let own = tracker.progress[of: id]
    isLearner = own?.isLearner == true
    if own == nil || isLearner, state == .leader {
      // A leader may remove or demote itself. Unless it must step down at once, it continues to
      // lead, so that the others learn that the change is committed.
      if config.stepDownOnRemoval { becomeFollower(term: term, lead: Message.none) }
      return confState
    }
    // The rest applies only to a leader of a group that has voters.
    guard state == .leader, !confState.voters.isEmpty else { return confState }
    if maybeCommit() {
      // The quorum may be smaller now, so that more entries are committed.
      broadcastAppend()
    } else {
      // Probe new members at once, instead of after the next heartbeat.
      for position in tracker.progress.indices where tracker.progress[position].id != id {
        _ = maybeSendAppend(position, evenIfEmpty: false)
      }
    }
    if leadTransferee != Message.none, !tracker.config.voters.contains(leadTransferee) {
      leadTransferee = Message.none
    }
    return confState
  }
}
