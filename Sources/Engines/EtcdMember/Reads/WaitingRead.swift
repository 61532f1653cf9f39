internal import AuthCore
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore

/// A read that a client waits for.
struct WaitingRead {
  /// What is read.
  enum Query {
    case range(RangeRequest)
    case txn(TxnRequest)
    case members
    /// The hash of the keys at a revision.
    case hashKV(Int64)
    /// The database, which the caller copies.
    case snapshot
    /// The password of a login, which must be the newest.
    case login(InternalAuthenticateRequest)
    /// The permission to set a password, which a member that lags behind may not know yet.
    case password(InternalRaftRequest.Request)
    /// The renewal of a lease, by a member that must make sure that it leads.
    case renewal(LeaseID)
    /// The leader's keys, compared with what its followers have answered.
    case corruption(KeyValueHash, [HashAnswer])
    /// A downgrade, which depends on the newest version of the cluster.
    case downgrade(DowngradeRequest)

    var isRenewal: Bool { if case .renewal = self { true } else { false } }

    /// Whether the member may answer from what it has applied so far.
    var isSerializable: Bool {
      switch self {
      case .range(let request): request.serializable
      case .txn(let txn): txn.isSerializable
      case .hashKV, .snapshot: true
      case .members, .login, .password, .downgrade, .renewal, .corruption: false
      }
    }
  }

  var query: Query
  /// The request of the client; nil if the member itself reads.
  var call: CallID?
  var user: AuthInfo?
  var deadline: Instant
}

extension TxnRequest {
  /// Whether all its reads are serializable.
  ///
  /// > Source: `isTxnSerializable` in `server/etcdserver/txn`.
  var isSerializable: Bool {
    (success + failure).allSatisfy { operation in
      if case .range(let range) = operation.request { range.serializable } else { false }
    }
  }
}
