internal import BackendStore
internal import ByteCoding
internal import ClusterState
package import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import SnapFormat
package import StoreV2

/// Membership and cluster version.
///
/// Up to 3.5 a member loads the members from the v2 store of its last snapshot. It then applies
/// entries again that the database already contains, but only to the state in memory.
///
/// > Source: formats.md §9.3; `server/etcdserver/server.go`, `applyConfChange`, in etcd.
extension StateMachine {
  /// Applies a membership change.
  ///
  /// A change that is not valid for the membership is rejected and does not change raft's
  /// configuration. The consistent index still advances.
  func applyConfChange(
    _ entry: EntryView,
    _ data: RawSpan,
    isNew: Bool,
    _ applied: inout Applied
  ) throws(ApplyError) {
    let payload: EntryPayload
    do throws(ProtoError) {
      payload = try EntryPayload(decoding: data, type: entry.type)
    } catch {
      throw .undecodable(error.description)
    }
    var joint: ConfChangeV2?
    let change: ConfChange
    switch payload {
    case .confChange(let single): change = single
    case .confChangeV2(let several):
      joint = several
      guard let single = several.single else {
        if isNew { try changeRaft(several) }
        return
      }
      change = single
    case .empty, .request, .v2: return
    }
    applied.requestID = change.id
    guard isNew || entry.index > memoryIndex else { return }
    if keepsLastVoter, change.type == .removeNode, confState.confState.voters == [change.nodeID] {
      return
    }
    inferRules(for: change, at: entry.index)
    var effects = ClusterEffects()
    do throws(MembershipError) {
      let made = try cluster.apply(change, scope: isNew ? .both : .storeV2Only, into: &effects)
      applied.outcome = .answered(.membership(made))
      if case .removed(memberID, _) = made { applied.removedSelf = true }
    } catch {
      guard error.isRefusal else { throw .undecodable(error.text) }
      applied.outcome = .refused(.membership(error))
      return
    }
    try changeRaft(joint ?? ConfChangeV2(change))
    do throws(RequestFailure) {
      try carryOut(effects)
    } catch {
      throw error.applyError
    }
  }

  /// Promotes the learners that raft has as voters.
  ///
  /// 3.5.1 to 3.5.19 do not write a promotion to the member's row. From 3.6 on the rows are all that
  /// a member knows, and it would count its quorum without that voter.
  ///
  /// > Source: `SyncLearnerPromotionIfNeeded` in `server/etcdserver/api/membership/cluster.go`,
  /// > release-3.6; etcd#19557.
  package func promoteStaleLearners() throws(ApplyError) {
    guard !rules.hasV2Store, !cluster.learners.isEmpty else { return }
    let stored: [UInt8]?
    do throws(BackendError) {
      stored = try backend.value(for: Array(MetaKey.confState.rawValue.utf8), in: .meta)
    } catch {
      throw .backend(error)
    }
    guard let stored else { return }
    let voters: [UInt64]
    do throws(RecordError) {
      voters = try ConfStateRecord.parse(stored.rawSpan).voters
    } catch {
      throw .undecodable("confState in the bucket meta: \(error)")
    }
    var effects = ClusterEffects()
    for learner in cluster.learners where voters.contains(learner.id) {
      _ = cluster.promote(learner, .both, &effects)
      staleLearners.append(learner.id)
    }
    confState = try ConfStateTracker(cluster.confState)
    do throws(RequestFailure) {
      try carryOut(effects)
    } catch {
      throw error.applyError
    }
  }

  /// Writes the rows and v2 nodes that follow from a change of the cluster.
  private func carryOut(_ effects: ClusterEffects) throws(RequestFailure) {
    try write(try writtenMemberRows(of: effects.rows))
    guard storeV2 != nil else { return }
    for write in effects.storeWrites {
      // The store rejects a write whose effect is already there.
      do throws(V2Error) { try storeV2?.carryOut(write) } catch { continue }
    }
  }

  /// Changes raft's membership, which the next commit saves.
  private func changeRaft(_ change: ConfChangeV2) throws(ApplyError) {
    try confState.apply(change)
    if rules.savesTerm {
      consistentIndex.setConfState(ConfStateRecord.encode(confState.confState))
    }
  }

  /// Applies a cluster request: member attributes, cluster version or downgrade.
  ///
  /// - Returns: Whether the request was about the cluster.
  @discardableResult
  func applyCluster(
    _ request: InternalRaftRequest.Request,
    isNew: Bool
  ) throws(RequestFailure) -> Bool {
    var effects = ClusterEffects()
    let isOurs: Bool
    do throws(MembershipError) {
      isOurs = try cluster.apply(request, scope: isNew ? .both : .storeV2Only, into: &effects)
    } catch {
      throw .failed(.undecodable(error.text))
    }
    try carryOut(effects)
    if inference != nil { inferProcess(from: effects) }
    return isOurs
  }

  /// Applies a cluster request to the state in memory only; the database already contains it.
  func noteCluster(_ request: InternalRaftRequest.Request) throws(ApplyError) {
    do throws(RequestFailure) {
      try applyCluster(request, isNew: false)
    } catch {
      throw error.applyError
    }
  }

  /// Applies a v2 request.
  func applyV2(
    _ request: V2Request,
    isNew: Bool,
    _ applied: inout Applied
  ) throws(ApplyError) {
    applied.requestID = request.id
    guard isNew || applied.index > memoryIndex else { return }
    do throws(RequestFailure) {
      if try applyCluster(.v2(request), isNew: isNew) { return }
    } catch {
      throw error.applyError
    }
    let clock = V2Time(unixNanoseconds: now.milliseconds &* 1_000_000)
    let time = V2Time(unixNanoseconds: request.time)
    guard let response = storeV2?.apply(request, now: request.method == "SYNC" ? time : clock)
    else { return }
    applied.outcome = .answered(.v2(response))
  }
}

extension V2LiveStore {
  /// Applies entries to this store alone; changes of the membership raise its index, too.
  package mutating func replay(_ payloads: [EntryPayload]) {
    var cluster = RaftCluster(nodes.membership, ClusterRules())
    for payload in payloads {
      var (effects, request) = (ClusterEffects(), InternalRaftRequest.Request?.none)
      do throws(MembershipError) {
        switch payload {
        case .confChange(let change): _ = try cluster.apply(change, into: &effects)
        case .request(let outer): request = outer.request
        case .v2(let inner): request = .v2(inner)
        case .empty, .confChangeV2: break
        }
        if let request, try !cluster.apply(request, into: &effects), case .v2(let own) = request {
          _ = apply(own, now: V2Time(unixNanoseconds: own.time))
        }
      } catch {
        continue
      }
      for write in effects.storeWrites {
        do throws(V2Error) { try carryOut(write) } catch { continue }
      }
    }
  }

  /// Applies a write that records the membership.
  fileprivate mutating func carryOut(_ write: StoreWrite) throws(V2Error) {
    let now = V2Time(unixNanoseconds: 0)
    switch write {
    case .create(let path, let value): _ = try create(path, value: value, now: now)
    case .set(let path, let value): _ = try set(path, value: value, now: now)
    case .update(let path, let value): _ = try update(path, value: value, now: now)
    case .delete(let path): _ = try delete(path, directory: true, recursive: true, now: now)
    }
  }
}

extension RaftCluster {
  /// Creates the cluster from the members in a v2 store; damaged members are left out.
  init(_ membership: V2Membership, _ rules: ClusterRules) {
    self.init(
      rules: rules,
      members: membership.members,
      removed: membership.removed,
      version: membership.version.flatMap { SemanticVersion($0) }
    )
  }

  /// Raft's membership according to the members; a joint configuration is not stored in rows.
  var confState: ConfState {
    ConfState(voters: voters.map(\.id), learners: learners.map(\.id))
  }
}

extension RequestFailure {
  /// The error for a write that cannot be rejected.
  fileprivate var applyError: ApplyError {
    switch self {
    case .failed(let error): error
    case .refused(let refusal): .undecodable(refusal.message)
    }
  }
}
