package import BackendStore
package import EtcdMember
package import RaftCore

/// The connections of a member with the others.
package protocol PeerLink: AnyObject {
  /// Sends a message; it may be lost.
  func send(_ message: Message)
  /// Sends a snapshot with its database, and reports to ``EtcdMember/Member/snapshotSent(to:isReceived:)``.
  func send(_ message: Message, with database: BackendSnapshot)
  /// Asks members for their hashes, and reports to ``EtcdMember/Member/hashesReceived(_:to:)``.
  func ask(_ inquiry: HashInquiry)
  /// Connects to the members as they are now.
  func membersChanged()
  /// Forwards a request to the leader.
  ///
  /// - Parameters:
  ///   - request: A request for which ``ClientRequest/isForLeader`` is true.
  ///   - leader: Id of the leader.
  ///   - credentials: Who asks.
  ///   - done: Receives the answer; nil if the leader gave none, and it is worth another try.
  func forward(
    _ request: ClientRequest,
    to leader: UInt64,
    _ credentials: Credentials,
    _ done: @escaping (Result<ClientAnswer.Body, ClientError>?) -> Void
  )
}

extension ClientRequest {
  /// Whether a member that does not lead asks the leader.
  package var isForLeader: Bool {
    switch self {
    case .keepAlive, .timeToLive, .promoteMember: true
    default: false
    }
  }
}
