package import Applying
package import AuthCore
package import ClusterState
package import EtcdMessages
package import LeaseCore
package import SchemaFormat

/// The answer to a request of a client.
package struct ClientAnswer: Equatable, Sendable {
  /// Cluster, member, term, and the revision that belongs to the answer.
  package var header: ResponseHeader
  /// What was asked for.
  package var body: Body

  /// Creates an answer.
  package init(header: ResponseHeader, body: Body) { (self.header, self.body) = (header, body) }

  /// The content, by the kind of request.
  package enum Body: Equatable, Sendable {
    /// Answer to a request that went through the log, or to a read of keys.
    case applied(Applied.Response)
    /// The lease lives for so many seconds again; 0 if it does not exist.
    case renewed(ttl: Int64)
    /// How long a lease lives, and its keys if they were asked for; nil if it does not exist.
    case timeToLive(Lessor.TimeToLive?, keys: [[UInt8]])
    /// Ids of the leases.
    case leases([LeaseID])
    /// The members after the change, or now; and the member that was added.
    case members([MemberRecord], added: MemberRecord?)
    /// Hash of the key space.
    case hashKV(HashKVResponse)
    /// Hash of the whole database.
    case hash(UInt32)
    /// The client may have a copy of the database: take it from ``Member/beginSnapshot()``.
    ///
    /// The storage version is nil up to 3.5.
    case snapshot(storageVersion: SemanticVersion?)
    /// The downgrade is possible, begun or canceled; with the current cluster version.
    case downgrade(clusterVersion: String)
    /// State of the member.
    case status(MemberStatus)
    /// The request was carried out and has no result.
    case done
  }
}

/// State of a member, as `etcdctl endpoint status` shows it.
///
/// > Source: wire.md §8, Status.
package struct MemberStatus: Equatable, Sendable {
  /// The emulated release.
  package var version: SemanticVersion
  /// Size of the database file in bytes.
  package var databaseByteCount: Int
  /// Size of its pages in use.
  package var databaseByteCountInUse: Int
  /// Id of the leader; 0 if none is known.
  package var leader: UInt64
  /// Last committed entry that the member knows.
  package var committedIndex: UInt64
  /// Current term.
  package var term: UInt64
  /// Last applied entry.
  package var appliedIndex: UInt64
  /// Whether the member is a learner.
  package var isLearner: Bool
  /// What is wrong: no leader, or alarms.
  package var errors: [String]
  /// The release whose schema the database follows; nil up to 3.5.
  package var storageVersion: SemanticVersion?
  /// Size that the database may reach; -1 for no limit.
  package var quotaByteCount: Int64
  /// The current or last downgrade; nil if there was none.
  package var downgrade: DowngradeRecord?
}

/// Why a member does not carry out a request.
///
/// > Source: wire.md §2; `api/v3rpc/rpctypes/error.go`, in etcd.
package enum ClientError: Error, Equatable, Sendable {
  /// The request was refused when it was checked, or when its entry was applied.
  case refused(ApplyRefusal)
  /// Permission is denied; sent with etcd's internal text and the code `Unknown`.
  ///
  /// Up to 3.5, some requests for maintenance are refused in this way.
  case maintenanceRefused(AuthError)
  /// Too many committed entries wait to be applied.
  case tooManyRequests
  /// No leader is known.
  case noLeader
  /// The leader changed while the request waited.
  case leaderChanged
  /// The request must be sent to the leader; 0 if none is known.
  case notLeader(leader: UInt64)
  /// No answer in time.
  case timeout
  /// No answer in time; the request may have been lost with the last leader.
  case timeoutDueToLeaderFail
  /// No answer in time; this member is not connected with the leader, or as leader with a quorum.
  case timeoutDueToConnectionLost
  /// The other member did not take over leadership in time.
  case timeoutLeaderTransfer
  /// The leader did not apply in time what was committed before a request about a lease.
  case timeoutWaitAppliedIndex
  /// The member stops.
  case stopped
  /// Raft dropped the proposal, for example during a transfer of leadership.
  case proposalDropped
  /// Too few members have started for this membership change.
  case notEnoughStartedMembers
  /// The password cannot be hashed; bcrypt takes at most 72 bytes.
  case passwordTooLong
  /// The password cannot be hashed, because libcrypt takes no NUL byte; etcd accepts it.
  case passwordHasNUL
  /// Too few members are connected for this membership change.
  case unhealthy
  /// The URLs of a new member are not valid.
  case badURLs
  /// The learner's log is too far behind.
  case learnerNotReady
  /// A learner answers only serializable reads and a few other requests.
  case notSupportedForLearner
  /// Leadership cannot be transferred to this member.
  case badLeaderTransferee
  /// The cluster cannot be downgraded in this way now.
  case downgradeRefused(DowngradeError)
  /// The database could not be copied, for this reason; it is unchanged.
  case defragmentationFailed(String)
  /// The member has stopped because of this error.
  case failed(MemberError)

  /// Error text that the client receives.
  package var message: String {
    switch self {
    case .refused(let refusal): refusal.message
    case .maintenanceRefused(let error): error.text
    case .tooManyRequests: "etcdserver: too many requests"
    case .noLeader: "etcdserver: no leader"
    case .leaderChanged: "etcdserver: leader changed"
    case .notLeader: "etcdserver: not leader"
    case .timeout: "etcdserver: request timed out"
    case .timeoutDueToLeaderFail:
      "etcdserver: request timed out, possibly due to previous leader failure"
    case .timeoutDueToConnectionLost:
      "etcdserver: request timed out, possibly due to connection lost"
    case .timeoutLeaderTransfer:
      "etcdserver: request timed out, leader transfer took too long"
    case .timeoutWaitAppliedIndex:
      "etcdserver: request timed out, waiting for the applied index took too long"
    case .stopped: "etcdserver: server stopped"
    case .proposalDropped: "raft proposal dropped"
    case .notEnoughStartedMembers:
      "etcdserver: re-configuration failed due to not enough started members"
    case .passwordTooLong: "bcrypt: password length exceeds 72 bytes"
    case .passwordHasNUL: "bcrypt: password contains a NUL byte"
    case .unhealthy: "etcdserver: unhealthy cluster"
    case .badURLs: "etcdserver: given member URLs are invalid"
    case .learnerNotReady:
      "etcdserver: can only promote a learner member which is in sync with leader"
    case .notSupportedForLearner: "etcdserver: rpc not supported for learner"
    case .badLeaderTransferee: "etcdserver: bad leader transferee"
    case .downgradeRefused(let error): error.text
    case .defragmentationFailed(let reason): reason
    case .failed(let error): error.message
    }
  }

  /// Whether the request may have been carried out all the same, or may still be.
  package var isUncertain: Bool {
    switch self {
    case .timeout, .timeoutDueToLeaderFail, .timeoutDueToConnectionLost, .timeoutLeaderTransfer,
      .stopped, .failed:
      true
    case _: false
    }
  }
}
