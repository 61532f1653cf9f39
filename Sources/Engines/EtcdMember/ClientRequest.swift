package import EtcdMessages
package import LeaseCore
internal import MVCCStore

/// Identifies a request of a client until it is answered; whoever drives the member chooses it.
package struct CallID: RawRepresentable, BitwiseCopyable, Hashable, Sendable {
  package let rawValue: UInt64

  package init(rawValue: UInt64) { self.rawValue = rawValue }

  /// Creates an id.
  package init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// What a client can ask of a member, apart from watching.
///
/// > Source: wire.md §1.
package enum ClientRequest: Equatable, Sendable {
  /// A request about keys, leases, users or alarms, in the form in which the log holds it.
  ///
  /// Ranges and transactions that only read do not go through the log.
  case request(InternalRaftRequest.Request)
  /// Renews a lease.
  case keepAlive(LeaseID)
  /// Asks how long a lease still lives.
  case timeToLive(LeaseTimeToLiveRequest)
  /// Lists the leases.
  case leases
  /// Adds a member.
  case addMember(MemberAddRequest)
  /// Removes a member.
  case removeMember(UInt64)
  /// Changes the peer URLs of a member.
  case updateMember(MemberUpdateRequest)
  /// Turns a learner into a voter.
  case promoteMember(UInt64)
  /// Lists the members; linearizable or from the member's own state.
  case members(linearizable: Bool)
  /// Asks for the hash of the key space at a revision; 0 for the current one.
  case hashKV(revision: Int64)
  /// Asks for the hash of the whole database.
  case hash
  /// Asks for a copy of the database; see ``Member/beginSnapshot()``.
  case snapshot
  /// Transfers leadership to a member.
  case moveLeader(UInt64)
  /// Checks, begins or cancels a downgrade of the cluster.
  case downgrade(DowngradeRequest)
  /// Waits until the member has applied the entry that creates the client's simple token.
  case awaitToken
  /// Asks for the status of the member.
  case status
  /// Rewrites the database without free pages.
  case defragment
}

/// Who asks.
package struct Credentials: Equatable, Sendable {
  /// Token that `Authenticate` has returned.
  package var token: String?
  /// Common name of the client's certificate.
  package var commonName: String?
  /// Whether the server itself asks, or a member that has checked the user.
  package private(set) var isServer = false

  /// Creates credentials.
  package init(token: String? = nil, commonName: String? = nil) {
    self.token = token
    self.commonName = commonName
  }

  /// No credentials.
  package static let none = Self()

  /// May do everything: for health checks, and for requests that other members forward.
  package static let server = {
    var server = Self()
    server.isServer = true
    return server
  }()
}

extension ClientRequest {
  /// Whether the request only reads keys, so that it can be repeated.
  package var isRead: Bool {
    switch self {
    case .request(.range): true
    case .request(.txn(let txn)): txn.isReadOnly
    default: false
    }
  }
}
