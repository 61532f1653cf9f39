internal import Applying
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
internal import WALStore

// Requests about members. The strict checks count the members that have started, and those that are
// connected.
//
// > Source: wire.md §7; `server/etcdserver/server.go`, `AddMember` to `PromoteMember`, in etcd.
extension Member {
  func addMember(_ request: MemberAddRequest, _ call: CallID) throws(ClientError) {
    guard let urls = PeerURLs.validated(request.peerURLs) else { throw .badURLs }
    if options.checksReconfiguration, !request.isLearner, !machine.cluster.isReadyToAddVoter {
      throw .notEnoughStartedMembers
    }
    if options.checksReconfiguration, !isHealthyForAddition { throw .unhealthy }
    let new = MemberRecord(
      id: ClusterIDs.member(peerURLs: urls, addedAtSeconds: now.milliseconds / 1_000),
      peerURLs: urls,
      isLearner: request.isLearner,
      isPromote: false
    )
    try propose(request.isLearner ? .addLearnerNode : .addNode, new.id, new, call)
  }

  func removeMember(_ id: UInt64, _ call: CallID) throws(ClientError) {
    let isVoter = machine.cluster.voters.contains { $0.id == id }
    if options.checksReconfiguration, isVoter {
      guard machine.cluster.isReadyToRemoveVoter(id) else { throw .notEnoughStartedMembers }
      guard isHealthy(without: id) else { throw .unhealthy }
    }
    try propose(.removeNode, id, nil, call)
  }

  func updateMember(_ request: MemberUpdateRequest, _ call: CallID) throws(ClientError) {
    guard let urls = PeerURLs.validated(request.peerURLs) else { throw .badURLs }
    let isLearner = machine.isLearner(request.id)
    let new = MemberRecord(
      id: request.id,
      peerURLs: urls,
      isLearner: isLearner,
      isPromote: false
    )
    try propose(.updateNode, new.id, new, call)
  }

  /// Promotes a learner whose log is close to the leader's; only the leader knows.
  func promoteMember(_ id: UInt64, _ call: CallID) throws(ClientError) {
    guard isLeader else { throw .notLeader(leader: leader) }
    guard let member = machine.cluster.member(id) else {
      throw .refused(.membership(.idNotFound))
    }
    guard member.isLearner else { throw .refused(.membership(.memberNotLearner)) }
    let progress = node.raft.tracker.progress
    guard let match = progress[of: id]?.match, let own = progress[of: self.id]?.match,
      RaftCluster.isLearnerReady(match: match, leaderMatch: own)
    else { throw .learnerNotReady }
    if options.checksReconfiguration, !machine.cluster.isReadyToPromoteLearner {
      throw .notEnoughStartedMembers
    }
    var promoted = member
    (promoted.isLearner, promoted.isPromote) = (false, true)
    try propose(.addNode, id, promoted, call)
  }

  /// Counts and logs a membership change that was refused; other requests are ignored.
  func noteRefusal(of request: ClientRequest, _ error: ClientError) {
    switch (request, error) {
    case (_, .notLeader), (_, .refused(.auth)): return
    case (.promoteMember, _): counts.failedPromotions[error.message, default: 0] += 1
    case (.addMember, _), (.removeMember, _): break
    case _: return
    }
    announce(.membershipChangeRefused(request, error))
  }

  /// Proposes a membership change; it is validated when it is applied, because this member may lag.
  private func propose(
    _ type: ConfChangeType,
    _ id: UInt64,
    _ context: MemberRecord?,
    _ call: CallID
  ) throws(ClientError) {
    let change = ConfChange.with {
      ($0.type, $0.nodeID, $0.context) = (type, id, context?.encoded)
      $0.id = requestIDs.next()
    }
    try propose(.proposing(change, as: options.logRelease.generation), change.id, call)
  }

  // MARK: Leadership

  /// Transfers leadership; the client gets its answer when the other member leads.
  func moveLeader(to target: UInt64, _ call: CallID) throws(ClientError) {
    guard isLeader else { throw .notLeader(leader: leader) }
    guard machine.cluster.member(target)?.isLearner == false else { throw .badLeaderTransferee }
    if target == id { return answer(call, .done) }
    if let transfer { answer(transfer.call, .failure(.timeoutLeaderTransfer)) }
    let deadline = now.adding(milliseconds: options.requestMilliseconds)
    transfer = (call, target, deadline)
    transferLeadership(to: target)
  }

  func transferLeadership(to target: UInt64) {
    announce(.transferBegan(to: target))
    node.transferLeadership(to: target)
  }

  /// Answers the client that waits for a transfer, if it has ended or its time is over.
  func checkTransfer() {
    guard let waiting = transfer else { return }
    if leader == waiting.target {
      transfer = nil
      answer(waiting.call, .done)
    } else if waiting.deadline <= now {
      transfer = nil
      answer(waiting.call, .failure(.timeoutLeaderTransfer))
    }
  }

  // MARK: What members tell each other

  /// Publishes the member's name and client URLs after each start, until that is applied.
  ///
  /// > Source: features.md ES-8; formats.md §9.4; `publishV3`, and `publish` up to 3.5.
  func publish() {
    if isPublished { return }
    guard machine.rules.hasV2Store else {
      publication = proposeOwn(
        .clusterMemberAttrSet(
          .with {
            $0.memberID = id
            $0.memberAttributes = .with {
              ($0.name, $0.clientURLs) = (options.name, options.clientURLs)
            }
          }
        )
      )
      return
    }
    let record = MemberRecord(id: id, name: options.name, clientURLs: options.clientURLs)
    publication = proposeV2("/0/members/\(record.idText)/attributes", record.encodedAttributes)
  }

  /// Proposes to set a key of the v2 store.
  @discardableResult
  func proposeV2(_ path: String, _ value: [UInt8]) -> UInt64 {
    let id = requestIDs.next()
    let request = V2Request.with {
      ($0.id, $0.method, $0.path) = (id, "PUT", path)
      $0.val = String(decoding: value, as: UTF8.self)
    }
    proposeOwn(Entry(proposing: request.encoded(as: options.logRelease.generation)))
    return id
  }

  /// Stops, because another member answers that this one was removed.
  ///
  /// > Source: wire.md §11.3.
  package func toldOfRemoval() {
    handle { () throws(MemberError) in stopAfterRemoval() }
  }

  func stopAfterRemoval() {
    answerAll(.stopped)
    end = .removed
    effects.append(.stopped(.removed))
  }
}
