internal import EtcdMessages
package import GRPCFormat

/// Settings of a client.
///
/// > Source: features.md CL-1.
package struct ClientOptions: Sendable {
  /// Who the client authenticates as; nil for nobody.
  package var user: (name: String, password: String)?
  /// The prefix of all keys.
  package var namespace = Namespace([])
  /// Time for a call with all its attempts.
  package var timeoutMilliseconds: Int64 = 30_000
  /// Interval at which the endpoints are taken from the member list; nil for never.
  package var syncMilliseconds: Int64?
  /// Maximum size of an encoded request.
  package var requestByteCountMax = 2 << 20
  /// Maximum size of all fragments of a watch response together.
  package var responseByteCountMax = Int(Int32.max)

  /// Creates the default settings.
  package init() {}
}

/// Settings of one call.
package struct CallOptions: Sendable {
  /// How long a call may take.
  package enum TimeLimit: Sendable {
    /// As long as the client's settings say.
    case standard
    /// This long.
    case milliseconds(Int64)
    /// Until it is canceled.
    case unlimited
  }

  /// Who makes a call.
  package enum Caller: Hashable, Sendable {
    /// The user of the client, whose token is renewed when needed.
    case client
    /// The owner of a token, or nobody.
    case token(String?)
  }

  /// How long the call may take.
  package var timeLimit: TimeLimit
  /// Who makes it.
  package var caller: Caller
  /// Whether a member without a leader refuses it.
  package var requiresLeader: Bool

  /// Creates settings.
  package init(
    _ timeLimit: TimeLimit = .standard,
    as caller: Caller = .client,
    requiresLeader: Bool = false
  ) {
    (self.timeLimit, self.caller, self.requiresLeader) = (timeLimit, caller, requiresLeader)
  }

  /// A call without a time limit.
  package static let unlimited = Self(.unlimited)
}

/// Why a call has no response.
package struct CallFailure: Error, Equatable, Sendable {
  /// Code and text.
  package var error: RPCError
  /// Whether a server may have got the request.
  package var wasSent: Bool

  /// Creates a failure.
  package init(_ error: RPCError, wasSent: Bool = true) {
    (self.error, self.wasSent) = (error, wasSent)
  }

  /// Whether a write may have been carried out all the same, or may still be.
  ///
  /// etcd also answers `database space exceeded` after it has applied a write.
  package var isUncertain: Bool {
    let codes: [StatusCode] = [
      .unavailable, .deadlineExceeded, .canceled, .unknown, .internal, .resourceExhausted,
    ]
    return wasSent && codes.contains(error.code)
  }

  /// Whether another server, or the same one later, may answer.
  ///
  /// > Source: wire.md §2.
  package var isTemporary: Bool {
    error.code == .unavailable || error.code == .deadlineExceeded || isFromLearner
      || ["etcdserver: too many requests", "raft proposal dropped"].contains(error.message)
  }

  /// Whether a learner has refused the request without looking at it.
  var isFromLearner: Bool { error.message == "etcdserver: rpc not supported for learner" }

  /// Whether the request was refused because its token is missing, unknown or out of date.
  package var needsNewToken: Bool {
    error.code == .unauthenticated || Self.tokenProblems.contains(error.message)
  }

  private static let tokenProblems = [
    "etcdserver: user name is empty", "etcdserver: revision of auth store is old",
    "auth: user name is empty", "auth: revision in header is old", "auth: invalid auth token",
  ]
}
