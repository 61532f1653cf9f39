package import EtcdMessages

/// The error of a call: a gRPC status code and a message.
///
/// Clients compare the message, so it is exactly that of etcd.
package struct RPCError: Error, Equatable, Sendable {
  /// The status code.
  package var code: StatusCode
  /// The text.
  package var message: String

  /// Creates an error.
  package init(_ code: StatusCode, _ message: String) {
    (self.code, self.message) = (code, message)
  }
}

extension RPCError {
  /// No leader is known, and the call requires one.
  package static let noLeader = Self(.unavailable, "etcdserver: no leader")
  /// The deadline of the call has passed.
  package static let deadlineExceeded = Self(.deadlineExceeded, "context deadline exceeded")
  /// The client canceled the call.
  package static let canceled = Self(.canceled, "context canceled")
  /// The lease has expired, was revoked, or never existed.
  package static let leaseNotFound = Self(.notFound, "etcdserver: requested lease not found")
  /// The requested revision is compacted.
  package static let compacted = Self(
    .outOfRange,
    "etcdserver: mvcc: required revision has been compacted"
  )
  /// The server is stopping.
  package static let stopped = Self(.unavailable, "etcdserver: server stopped")

  /// A message is longer than its receiver allows.
  package static func tooLarge(byteCount: Int, byteCountMax: Int) -> RPCError {
    let text = "grpc: received message larger than max (\(byteCount) vs. \(byteCountMax))"
    return RPCError(.resourceExhausted, text)
  }
}

extension RPCError: CustomStringConvertible {
  /// The error as Go writes it, which is also the reason of a watch that the server refuses.
  package var description: String { "rpc error: code = \(code.name) desc = \(message)" }

  /// Reads what ``description`` writes; any other text gets the code `Unknown`.
  package init(reason: String) {
    self.init(.unknown, reason)
    for code in StatusCode.allCases {
      let start = RPCError(code, "").description
      if reason.hasPrefix(start) { self = RPCError(code, String(reason.dropFirst(start.count))) }
    }
  }
}

extension StatusCode {
  /// The name in gRPC, such as `InvalidArgument`.
  package var name: String { "\(self)".prefix(1).uppercased() + "\(self)".dropFirst() }
}
