internal import Applying
internal import AuthCore
internal import ClusterState
package import EtcdMember
internal import EtcdMessages
package import GRPCFormat
internal import LeaseCore
internal import MVCCStore
package import SchemaFormat

// The errors of a member with their status codes.
//
// > Source: wire.md §2; `api/v3rpc/rpctypes/error.go` and `server/etcdserver/api/v3rpc/util.go`,
// > `togRPCError`, in etcd.
extension RPCError {
  /// Creates the error that a release of etcd sends for an error of the member.
  package init(_ error: ClientError, _ release: SemanticVersion) {
    switch error {
    case .refused(let refusal): self.init(refusal)
    // etcd returns client errors here, which gRPC sends with the code `Unknown`.
    case .tooManyRequests, .notEnoughStartedMembers: self.init(.unknown, error.message)
    case .noLeader, .leaderChanged, .unhealthy, .timeout, .timeoutDueToLeaderFail,
      .timeoutDueToConnectionLost, .timeoutWaitAppliedIndex, .stopped:
      self.init(.unavailable, error.message)
    case .notLeader, .learnerNotReady, .badLeaderTransferee:
      self.init(.failedPrecondition, error.message)
    case .notSupportedForLearner: self.init(unavailableBefore36: error.message, release)
    case .badURLs: self.init(.invalidArgument, error.message)
    case .maintenanceRefused, .proposalDropped, .passwordTooLong, .passwordHasNUL,
      .timeoutLeaderTransfer, .defragmentationFailed:
      self.init(.unknown, error.message)
    case .downgradeRefused(let error): self.init(error, release)
    case .failed: self = .stopped
    }
  }

  /// Creates an error with the code `FailedPrecondition`, which was `Unavailable` up to 3.5.
  private init(unavailableBefore36 message: String, _ release: SemanticVersion) {
    let isExact = release >= SemanticVersion(major: 3, minor: 6)
    self.init(isExact ? .failedPrecondition : .unavailable, message)
  }

  private init(_ error: DowngradeError, _ release: SemanticVersion) {
    switch error {
    case .wrongVersionFormat, .invalidTargetVersion: self.init(.invalidArgument, error.text)
    case .clusterVersionUnavailable: self.init(unavailableBefore36: error.text, release)
    case .inProcess, .noInflight: self.init(.failedPrecondition, error.text)
    }
  }

  private init(_ refusal: ApplyRefusal) {
    switch refusal {
    case .kv(let refusal): self.init(refusal.code, refusal.message)
    case .lease(let error): self.init(error)
    case .auth(let error): self.init(error.code, error.clientText)
    case .noSpace: self.init(.resourceExhausted, refusal.message)
    case .corrupt: self.init(.dataLoss, refusal.message)
    case .membership(let error): self.init(error)
    }
  }

  private init(_ error: LeaseError) {
    switch error {
    case .leaseNotFound: self.init(.notFound, Self.leaseNotFound.message)
    case .leaseExists: self.init(.failedPrecondition, "etcdserver: lease already exists")
    case .ttlTooLarge: self.init(.outOfRange, "etcdserver: too large lease TTL")
    case .notPrimary, .malformedRow: self.init(.unknown, error.description)
    }
  }

  private init(_ error: MembershipError) {
    switch error {
    case .idRemoved, .idNotFound: self.init(.notFound, "etcdserver: member not found")
    case .idExists: self.init(.failedPrecondition, "etcdserver: member ID already exist")
    case .peerURLExists: self.init(.failedPrecondition, "etcdserver: Peer URLs already exists")
    case .memberNotLearner:
      self.init(.failedPrecondition, "etcdserver: can only promote a learner member")
    case .tooManyLearners:
      self.init(.failedPrecondition, "etcdserver: too many learner members in cluster")
    case .malformedContext, .foreignContext, .unknownType, .unknownMember, .malformedVersion:
      self.init(.unknown, error.text)
    }
  }
}

extension AuthError {
  /// The status code of the error.
  fileprivate var code: StatusCode {
    switch self {
    case .rootUserNotExist, .rootRoleNotExist, .userAlreadyExist, .userNotFound, .roleAlreadyExist,
      .roleNotFound, .roleNotGranted, .permissionNotGranted, .authNotEnabled:
      .failedPrecondition
    case .userEmpty, .roleEmpty, .permissionNotGiven, .authFailed, .authOldRevision,
      .invalidAuthMgmt:
      .invalidArgument
    case .permissionDenied: .permissionDenied
    case .invalidAuthToken: .unauthenticated
    case .noPasswordUser, .verifyOnly: .unknown
    }
  }
}
